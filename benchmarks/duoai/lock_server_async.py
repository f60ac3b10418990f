"""A reimplementation of the lock_server_async protocol from the DuoAI benchmark suite."""

from quorate import Bool, Map, Message, Model, Network, Node, Param, Set, action, invariant, receive, require


class LockServerAsync(Model):
    """A server grants locks by messages."""

    nodes = Param(2, minimum=1, maximum=64)
    locks = Param(1, minimum=1, maximum=64)

    Client = Node(nodes)
    Resource = Node(locks)

    Lock = Message(src=Client, lock=Resource)
    Grant = Message(dst=Client, lock=Resource)
    Unlock = Message(src=Client, lock=Resource)

    free = Map(Resource, Bool(), init=True)
    holds = Map(Client, Set(Resource), init=set())
    network = Network(Lock, Grant, Unlock)

    @action(c=Client, k=Resource)
    def ask(self, c, k):
        self.network.send(self.Lock(src=c, lock=k))

    @receive(Lock)
    def grant(self, m):
        require(self.free[m.lock])
        self.free[m.lock] = False
        self.network.discard(m)
        self.network.send(self.Grant(dst=m.src, lock=m.lock))

    @receive(Grant)
    def enter(self, m):
        self.network.discard(m)
        self.holds[m.dst].add(m.lock)

    @action(c=Client, k=Resource)
    def leave(self, c, k):
        require(k in self.holds[c])
        self.holds[c].discard(k)
        self.network.send(self.Unlock(src=c, lock=k))

    @receive(Unlock)
    def release(self, m):
        self.network.discard(m)
        self.free[m.lock] = True

    @invariant
    def mutual_exclusion(self):
        return all(
            c == d
            for k in self.Resource
            for c in self.Client
            for d in self.Client
            if k in self.holds[c] and k in self.holds[d]
        )
