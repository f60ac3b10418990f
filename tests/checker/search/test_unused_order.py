"""Tests that ordered nodes are treated as symmetric only where their order cannot matter."""

import pytest

from quorate import Bool, Int, Map, Model, Node, Option, Param, Record, Set, action, check, invariant, require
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


# No method mentions these types by name, which would give them distinct reprs.
Client = Node(3)
Server = Node(3, symmetric=False)


class Leases(Model):
    """A value that is transposed by a table of codes."""

    lease = Map(Client, Option(Server), init=None)

    @action(c=Client, s=Server)
    def take(self, c, s):
        require(self.lease[c] is None)
        self.lease[c] = s


class NumberedLeases(Model):
    """A map whose keys are transposed by a table of ranks."""

    Lease = Record(client=Client, server=Server, number=Int(0, 29))
    is_held = Map(Lease, Bool(), init=False)

    @action(c=Client, s=Server)
    def take(self, c, s):
        require(not any(is_held and lease.client == c for lease, is_held in self.is_held.items()))
        self.is_held[self.Lease(client=c, server=s, number=0)] = True


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("model", [Leases, NumberedLeases])
def test_node_types_with_the_same_repr_are_permuted_separately(monkeypatch, model):
    """Regression: once both were symmetric, two module-level types of one size shared their transposition tables.

    Each client has one of three servers or none. An orbit is a partition of the number of clients that have one.
    """
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    result = check(model)
    assert result.symmetry.nodes == ("Client", "Server")
    assert (result.states.distinct, result.symmetry.kept) == (4**3, 1 + 1 + 2 + 3)
