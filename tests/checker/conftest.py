"""Shared fixtures: small searches that together cover every kind of search outcome."""

import pytest

from quorate import (
    Int,
    Map,
    Model,
    Node,
    action,
    constraint,
    eventually,
    invariant,
    reachable,
    require,
    step_invariant,
    within,
)
from quorate.language.loading.finder import find_model


class Counters(Model):
    """Three counters, a bound, a constraint, states where nothing goes on; every kind of property."""

    Place = Node(3)
    has = Map(Place, Int(0, 9), init=0)

    @action(p=Place)
    def count(self, p):
        require(self.has[p] < 9)
        within(self.has[p] < 6)
        self.has[p] += 1

    @action(p=Place, q=Place)
    def pour(self, p, q):
        require(p != q and self.has[p] > 2)
        if self.has[q] < 3:
            self.has[q] += self.has[p] - 2
        self.has[p] = 0

    @constraint
    def small(self):
        return sum(self.has[p] for p in self.Place) < 13

    @reachable
    def full(self):
        return any(self.has[p] == 6 for p in self.Place)

    @invariant
    def not_all_alike(self):
        return not all(self.has[p] == 3 for p in self.Place)

    @invariant
    def none_far_ahead(self):
        return all(self.has[p] < 5 or self.has[q] < 4 for p in self.Place for q in self.Place if p != q)

    @eventually
    def one_ahead(self):
        return any(self.has[p] == 5 for p in self.Place)

    @step_invariant
    def never_from_full(self, new):
        return all(self.has[p] < 6 or new.has[p] > 0 for p in self.Place)


class Overflows(Counters):
    """A step fails where a counter is poured into a fuller one."""

    @action(p=Counters.Place, q=Counters.Place)
    def pour(self, p, q):
        require(p != q and self.has[p] > 2)
        self.has[q] += self.has[p]
        self.has[p] = 0


class Stairs(Model):
    """Steps to the right and down, in a corner of which it ends. A state takes two words."""

    x = Int(0, 2**40, init=0)
    y = Int(0, 2**40, init=0)

    @action()
    def right(self):
        require(self.x < 20)
        self.x += 1

    @action()
    def down(self):
        require(self.y < 20 and self.x != 5)
        self.y += 1


SEARCHES = {
    "a property of steps": (Counters(), {"properties": ["never_from_full"]}),
    "the first violation": (Counters(), {"properties": ["none_far_ahead", "not_all_alike"]}),
    "all violations": (Counters(), {"properties": ["none_far_ahead", "not_all_alike"], "keep_going": True}),
    "nothing": (Counters(), {"properties": ["full"]}),
    "a fault": (Overflows(), {"properties": ["full"]}),
    "terminal states": (Stairs(), {}),
    "a deadlock": (Stairs(), {"deadlock": True}),
    "a deadlock among others": (Stairs(), {"deadlock": True, "keep_going": True}),
    "a budget of depth": (Counters(), {"properties": ["full"], "max_depth": 7}),
    "a shipped bug": (find_model("paxos:HalfIsEnough")(acceptors=2), {"properties": ["agreement"]}),
}
IN_MEMORY = SEARCHES | {
    "a property of runs": (Counters(), {"properties": ["one_ahead"]}),
    "a budget of states": (Counters(), {"properties": ["full"], "max_states": 77}),
}


@pytest.fixture(params=SEARCHES)
def searched(request):
    """Return a model and `check` options for each scenario in `SEARCHES`."""
    return SEARCHES[request.param]


@pytest.fixture(params=IN_MEMORY)
def searched_in_memory(request):
    """Like `searched`, plus scenarios that the disk-based search lacks or handles differently."""
    return IN_MEMORY[request.param]
