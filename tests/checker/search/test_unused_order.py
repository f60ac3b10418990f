"""Tests that ordered nodes are treated as symmetric only where their order cannot matter."""

import pytest

from quorate import Bool, Map, Model, Node, Option, Param, Record, Set, action, check, invariant, require
from quorate.search.symmetry import reduction

USES = ["none", "index", "less", "min", "max of two", "first in a loop", "conditional", "invariant"]


class Ordered(Model):
    use = Param(0, minimum=0, maximum=len(USES))
    N = Node(3, symmetric=False)
    Claim = Record(by=N, seen=Set(N))
    awake = Map(N, Bool(), init=False)
    claim = Option(Claim, init=None)

    @action(i=N)
    def wake(self, i):
        require(self.use != 1 or i.index > 0)
        self.awake[i] = True

    @action(i=N, j=N)
    def choose(self, i, j):
        require(self.awake[i] and self.awake[j] and not (self.use == 2 and i < j))
        require(i.index == 0 if self.use == 6 else True)
        chosen = i
        if self.use == 3:
            chosen = min(k for k in self.N if self.awake[k])
        elif self.use == 4:
            chosen = max(i, j)
        elif self.use == 5:
            for k in self.N:
                if self.awake[k]:
                    chosen = k
                    break
        self.claim = self.Claim(by=chosen, seen={i, j})

    @invariant
    def claimant_is_awake(self):
        return self.claim is None or self.awake[self.claim.by] or (self.use == 7 and self.claim.by.index > 5)


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("use", range(len(USES)), ids=USES)
def test_any_reachable_use_of_the_order_prevents_reduction(monkeypatch, use):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    result = check(Ordered(use=use)).assert_holds()
    assert result.symmetry.nodes == (() if use else ("N",))
    if not use:
        assert result.states == check(Ordered, symmetry=False).states
