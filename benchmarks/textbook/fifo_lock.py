"""Invariant inference benchmark for `benchmarks/lemmas.py`: FIFO lock."""

from quorate import Bool, Map, Message, Model, Network, Node, Param, Seq, action, invariant, receive, require


class FifoLock(Model):
    """A lock server with a queue of waiting clients."""

    clients = Param(3, minimum=1, maximum=64)
    Client = Node(clients)
    Grant = Message(dst=Client)
    Release = Message(src=Client)
    line = Seq(Client, clients, init=())
    asked = Map(Client, Bool(), init=False)
    holds = Map(Client, Bool(), init=False)
    network = Network(Grant, Release, duplicates=False, capacity=3)

    @action(c=Client)
    def ask(self, c):
        require(not self.asked[c])
        self.asked[c] = True
        if len(self.line) == 0:
            self.network.send(self.Grant(dst=c))
        self.line.append(c)

    @receive(Grant)
    def take(self, m):
        self.holds[m.dst] = True

    @action(c=Client)
    def release(self, c):
        require(self.holds[c])
        self.holds[c] = False
        self.network.send(self.Release(src=c))

    @receive(Release)
    def hand_on(self, m):
        self.asked[m.src] = False
        self.line.pop(0)
        if len(self.line) > 0:
            self.network.send(self.Grant(dst=self.line[0]))

    @invariant
    def alone(self):
        return sum(1 for c in self.Client if self.holds[c]) <= 1
