"""Invariant inference benchmark for `benchmarks/lemmas.py`: broadcast."""

from quorate import Bool, Map, Message, Model, Network, Node, Param, action, invariant, receive, require


class Broadcast(Model):
    """The sender may equivocate. Each node echoes the first value it receives and delivers a majority's echo."""

    nodes = Param(3, minimum=1, maximum=64)
    values = Param(2, minimum=1, maximum=64)
    majority = nodes // 2 + 1
    N = Node(nodes)
    Value = Node(values)
    Echo = Message(src=N, value=Value)
    Ready = Message(src=N, value=Value)
    echoed = Map(N, Bool(), init=False)
    delivered = Map(N, Value | None, init=None)
    network = Network(Echo, Ready)

    @action(n=N, v=Value)
    def echo(self, n, v):
        require(not self.echoed[n])
        self.echoed[n] = True
        self.network.send(self.Echo(src=n, value=v))

    @action(n=N, v=Value)
    def ready(self, n, v):
        require(sum(1 for k in self.N if self.Echo(src=k, value=v) in self.network) >= self.majority)
        self.network.send(self.Ready(src=n, value=v))

    @receive(Ready, n=N)
    def deliver(self, m, n):
        self.delivered[n] = m.value

    @invariant
    def agreement(self):
        return all(
            self.delivered[a] is None or self.delivered[b] is None or self.delivered[a] == self.delivered[b]
            for a in self.N
            for b in self.N
        )
