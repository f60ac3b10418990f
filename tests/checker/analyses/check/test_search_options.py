"""Time limits and progress reports reach the scenario check and the disk search."""

from quorate import Int, Model, Var, action, check, invariant, require
from quorate.analyses.disk_search.external_bfs import ExternalBFS
from quorate.data.verdict import Inconclusive


class Counter(Model):
    n = Var(Int(0, 4), init=0)

    @action
    def increment(self):
        require(self.n < 3)
        self.n += 1

    @invariant
    def in_range(self):
        return self.n <= 3


def test_scenario_that_runs_out_of_time_is_not_a_usage_error():
    result = check(Counter, along="increment, ...", max_time=1e-9)
    assert isinstance(result.verdict, Inconclusive) or result.states.distinct == 4


def test_disk_search_queue_shrinks_within_a_level(tmp_path, monkeypatch):
    queued, on_expanded = [], ExternalBFS._on_expanded

    def record(search, result):
        on_expanded(search, result)
        queued.append(search.progress(1.0).left_on_queue)

    monkeypatch.setattr(ExternalBFS, "_on_expanded", record)
    check(Counter, store=tmp_path / "search").assert_holds()
    assert queued == [0, 0, 0, 0]
