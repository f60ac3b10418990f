"""Long counterexamples, wide models and unbounded counters take bounded work. The tests count it, and time nothing."""

from pathlib import Path

import pytest

from quorate import Bool, Int, Message, Model, Network, action, check, eventually, invariant, prove, require
from quorate.analyses.prove import skipped
from quorate.analyses.prove.parameterized import small_instance_check
from quorate.data.errors import Exit
from quorate.data.trace import LONG_RUN
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.replay import TraceReplayer
from quorate_reports.diagrams.sequence.lane_state import LaneState

STEPS = LONG_RUN + 1


class Sender(Model):
    Packet = Message(number=Int(0, STEPS))
    net = Network(Packet)
    sent = Int(0, STEPS, init=0)

    @action
    def send(self):
        require(self.sent < STEPS)
        self.sent += 1
        self.net.send(self.Packet(number=self.sent))

    @invariant
    def few(self):
        return self.sent < STEPS


class Counter(Model):
    count = Int(init=0)
    done = Bool(init=False)

    @action(fair="weak")
    def add(self):
        self.count += 1

    @invariant
    def positive(self):
        return self.count >= 0

    @eventually
    def ends(self):
        return self.done


def test_the_time_limit_counts_the_replay_of_a_long_counterexample(monkeypatch):
    replay = TraceReplayer.counterexample

    def slow_replay(self, violation):
        self.search.start_time -= 3_600
        return replay(self, violation)

    monkeypatch.setattr(TraceReplayer, "counterexample", slow_replay)
    result = check(Sender, max_time=3_600)
    assert result.exit_code == 12
    assert result.recheck.is_cut_short
    first, last = (result.trace.steps[number].state["net"]["#set"][0] for number in (2, -1))
    assert first is last


@pytest.mark.slow
def test_the_searches_of_an_unbounded_counter_are_short_and_not_repeated(monkeypatch):
    depths = []
    close = BreadthFirstSearch.close
    monkeypatch.setattr(BreadthFirstSearch, "close", lambda self: (depths.append(self.stats.depth), close(self)))
    monkeypatch.setattr(small_instance_check, "MAX_INSTANCE_STATES", 77)
    monkeypatch.setattr(skipped, "MAX_SKIPPED_DEPTH", 50)
    assert prove(Counter, liveness_time=0).exit_code == Exit.INCONCLUSIVE
    assert sorted(depth for depth in depths if depth > 1) == [50, 50, 77]


def test_a_diagram_tests_each_variable_a_few_times(quorate, monkeypatch):
    names = [f"v{number}" for number in range(40)]
    lines = ["from quorate import *", "class Wide(Model):", *(f"    {name} = Bool(init=False)" for name in names)]
    lines += ["    @action", "    def set_all(self):", *(f"        self.{name} = True" for name in names)]
    lines += ["    @invariant", f"    def unset(self): return not ({' and '.join(f'self.{name}' for name in names)})"]
    Path("wide.py").write_text("\n".join(lines))
    calls = []
    decides = LaneState._decides
    monkeypatch.setattr(LaneState, "_decides", lambda *arguments: calls.append(None) or decides(*arguments))
    assert quorate("check", "wide.py").code == 12
    assert 0 < len(calls) < 10 * len(names)


def test_a_long_counterexample_is_saved_without_a_state_graph(quorate):
    Path("long.py").write_text(
        "from quorate import *\n"
        "class Long(Model):\n"
        f"    n = Int(0, {STEPS}, init=0)\n"
        "    @action\n"
        "    def add(self): self.n += 1\n"
        "    @invariant\n"
        f"    def low(self): return self.n < {STEPS}\n"
    )
    assert quorate("check", "long.py").code == 12
    assert {path.name for path in Path("quorate-out/long").iterdir()} == {"low.trace.json", "low.svg"}
