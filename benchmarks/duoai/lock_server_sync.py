"""A reimplementation of the lock_server_sync protocol from the DuoAI benchmark suite."""

from quorate import Bool, Map, Model, Node, Param, Set, action, invariant, require


class LockServerSync(Model):
    """Clients connect to servers, and each server accepts one client at a time."""

    clients = Param(3, minimum=1, maximum=64)
    servers = Param(2, minimum=1, maximum=64)

    Client = Node(clients)
    Server = Node(servers)

    free = Map(Server, Bool(), init=True)
    linked = Map(Server, Set(Client), init=set())

    @action(c=Client, s=Server)
    def connect(self, c, s):
        require(self.free[s])
        self.linked[s].add(c)
        self.free[s] = False

    @action(c=Client, s=Server)
    def disconnect(self, c, s):
        require(c in self.linked[s])
        self.linked[s].discard(c)
        self.free[s] = True

    @invariant
    def one_at_a_time(self):
        return all(c == d for s in self.Server for c in self.linked[s] for d in self.linked[s])
