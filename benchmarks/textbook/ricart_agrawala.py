"""Invariant inference benchmark for `benchmarks/lemmas.py`: Ricart-Agrawala."""

from quorate import Bool, Map, Model, Node, Param, Set, action, invariant, require


class RicartAgrawala(Model):
    """A node requests the lock from all peers. A peer replies unless it holds the lock or has the requester's reply."""

    nodes = Param(3, minimum=1, maximum=64)
    N = Node(nodes)
    requested = Map(N, Set(N), init=set())
    replied = Map(N, Set(N), init=set())
    holds = Map(N, Bool(), init=False)

    @action(a=N, b=N)
    def request(self, a, b):
        require(a != b and b not in self.requested[a])
        self.requested[a].add(b)

    @action(a=N, b=N)
    def reply(self, a, b):
        require(b in self.requested[a] and b not in self.replied[a] and not self.holds[b] and a not in self.replied[b])
        self.requested[a].discard(b)
        self.replied[a].add(b)

    @action(a=N)
    def enter(self, a):
        require(all(b in self.replied[a] for b in self.N if b != a))
        self.holds[a] = True

    @action(a=N)
    def leave(self, a):
        require(self.holds[a])
        self.holds[a] = False
        self.replied[a].clear()

    @invariant
    def alone(self):
        return all(a == b for a in self.N for b in self.N if self.holds[a] and self.holds[b])
