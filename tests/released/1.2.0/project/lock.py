"""Clients compete for a lock."""

from quorate import Bool, Map, Model, Node, Param, action, invariant, require


class Lock(Model):
    clients = Param(3, minimum=2)
    Client = Node(clients)
    holds = Map(Client, Bool(), init=False)
    waits = Map(Client, Bool(), init=False)

    @action(c=Client)
    def request(self, c):
        self.waits[c] = True

    @action(c=Client)
    def acquire(self, c):
        require(self.waits[c] and self.is_free())
        self.waits[c] = False
        self.holds[c] = True

    @action(c=Client)
    def release(self, c):
        self.holds[c] = False

    def is_free(self):
        return not any(self.holds[other] for other in self.Client)

    @invariant
    def mutual_exclusion(self):
        return all(a == b or not (self.holds[a] and self.holds[b]) for a in self.Client for b in self.Client)

    @invariant
    def holder_does_not_wait(self):
        return not any(self.holds[c] and self.waits[c] for c in self.Client)


class AlwaysFree(Lock):
    """A client takes the lock without looking."""

    def is_free(self):
        return True
