"""Invariant inference benchmark for `benchmarks/lemmas.py`: token ring."""

from quorate import Bool, Map, Message, Model, Network, Node, Param, action, invariant, receive, require


class TokenRing(Model):
    """A token circulates in a ring, and only its holder may work."""

    nodes = Param(3, minimum=1, maximum=64)
    Place = Node(nodes, symmetric=False)
    Token = Message(dst=Place)
    started = Bool(init=False)
    has = Map(Place, Bool(), init=False)
    working = Map(Place, Bool(), init=False)
    network = Network(Token, duplicates=False, capacity=2)

    @action(n=Place)
    def start(self, n):
        require(not self.started and n.index == 0)
        self.started = True
        self.has[n] = True

    @action(n=Place)
    def enter(self, n):
        require(self.has[n])
        self.working[n] = True

    @action(n=Place, to=Place)
    def hand_on(self, n, to):
        require(self.has[n] and to.index == (n.index + 1) % self.nodes)
        self.has[n] = False
        self.working[n] = False
        self.network.send(self.Token(dst=to))

    @receive(Token)
    def take(self, m):
        self.has[m.dst] = True

    @invariant
    def alone(self):
        return sum(1 for n in self.Place if self.working[n]) <= 1
