"""An `@init` may have millions of choices, which native Python tries one by one: it says how far it is, and keeps to
all limits."""

import pytest

from quorate import Int, Model, action, check, init, require
from quorate.search import initial_states


class Pair(Model):
    """Begins with any two numbers in their order: 100 choices, 55 states."""

    low = Int(0, 9, init=0)
    high = Int(0, 9, init=0)

    @init(a=Int(0, 9), b=Int(0, 9))
    def begin(self, a, b):
        self.low = min(b, a)
        self.high = max(a, b)

    @action
    def rise(self):
        require(self.low < self.high)
        self.low += 1


def test_it_says_how_far_it_is(monkeypatch):
    monkeypatch.setattr(initial_states, "PROGRESS_SECONDS", 0.0)
    told = []
    result = check(Pair, properties=[], on_progress=told.append)
    at_start = [one for one in told if one.choices is not None]
    assert result.levels == (55,)
    assert [one.generated for one in at_start] == list(range(1, 101))
    assert {one.choices for one in at_start} == {100}
    assert at_start[-1].distinct == 55


@pytest.mark.parametrize(("limit", "cause"), [({"max_memory": 3_000}, "memory"), ({"max_states": 20}, "states")])
def test_it_keeps_to_limits(limit, cause):
    result = check(Pair, properties=[], **limit)
    assert result.verdict.cause == cause
    assert 0 < result.states.distinct <= 20


def test_many_are_put_into_the_store_at_once():
    class Many(Model):
        """More than a batch has room for."""

        n = Int(0, 39_999, init=0)

        @init(n=Int(0, 39_999))
        def begin(self, n):
            self.n = n

        @action
        def halve(self):
            self.n = self.n // 2

    assert check(Many, properties=[]).levels == (40_000,)
