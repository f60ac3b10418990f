"""Tests for progress reports and resource limits while enumerating `@init` choices, which may number millions."""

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


def test_initial_state_enumeration_reports_progress(monkeypatch):
    monkeypatch.setattr(initial_states, "PROGRESS_SECONDS", 0.0)
    reports = []
    result = check(Pair, properties=[], on_progress=reports.append)
    init_reports = [report for report in reports if report.choices is not None]
    assert result.levels == (55,)
    assert [report.generated for report in init_reports] == list(range(1, 101))
    assert {report.choices for report in init_reports} == {100}
    assert init_reports[-1].distinct == 55


@pytest.mark.parametrize(("limit", "cause"), [({"max_memory": 3_000}, "memory"), ({"max_states": 20}, "states")])
def test_initial_state_enumeration_respects_limits(limit, cause):
    result = check(Pair, properties=[], **limit)
    assert result.verdict.cause == cause
    assert 0 < result.states.distinct <= 20


def test_initial_states_exceeding_one_batch_are_all_stored():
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
