"""A reimplementation of the toy_consensus_epr and toy_consensus_forall protocols from the DuoAI benchmark suite."""

from quorate import Map, Model, Node, Option, Param, Set, action, invariant, require


class ToyConsensus(Model):
    """Each node casts one globally visible vote, and a value with a majority is decided."""

    nodes = Param(3, minimum=1, maximum=64)
    values = Param(2, minimum=1, maximum=64)
    majority = nodes // 2 + 1

    Voter = Node(nodes)
    Value = Node(values)

    vote = Map(Voter, Option(Value), init=None)
    decided = Set(Value, init=set())

    @action(n=Voter, v=Value)
    def cast_vote(self, n, v):
        require(self.vote[n] is None)
        self.vote[n] = v

    @action(v=Value)
    def decide(self, v):
        require(sum(1 for n in self.Voter if self.vote[n] == v) >= self.majority)
        self.decided.add(v)

    @invariant
    def agreement(self):
        return all(v == w for v in self.decided for w in self.decided)
