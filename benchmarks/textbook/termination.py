"""Invariant inference benchmark for `benchmarks/lemmas.py`: termination."""

from quorate import Bool, Int, Map, Model, Node, Param, action, invariant, require


class Termination(Model):
    """Dijkstra's token-based termination detection in a ring (EWD 840)."""

    nodes = Param(3, minimum=1, maximum=64)
    Place = Node(nodes, symmetric=False)
    active = Map(Place, Bool(), init=True)
    black = Map(Place, Bool(), init=False)
    position = Int(0, nodes - 1, init=0)
    token_black = Bool(init=True)

    @action(n=Place)
    def probe(self, n):
        require(n.index == 0 and self.position == 0 and (self.token_black or self.black[n]))
        self.position = self.nodes - 1
        self.token_black = False
        self.black[n] = False

    @action(n=Place)
    def pass_token(self, n):
        require(n.index != 0 and self.position == n.index and (not self.active[n] or self.black[n] or self.token_black))
        self.position -= 1
        self.token_black = self.token_black or self.black[n]
        self.black[n] = False

    @action(n=Place, to=Place)
    def wake(self, n, to):
        require(self.active[n] and n != to)
        self.active[to] = True
        self.black[n] = self.black[n] or to.index > n.index

    @action(n=Place)
    def rest(self, n):
        self.active[n] = False

    @invariant
    def detects_rightly(self):
        return all(
            not self.active[k]
            for n in self.Place
            for k in self.Place
            if n.index == 0 and self.position == 0 and not self.token_black and not self.black[n] and not self.active[n]
        )
