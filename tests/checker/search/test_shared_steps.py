"""The traces of one search share their replayed steps, and equal those that are replayed alone."""

import weakref

import pytest

from quorate import Int, Map, Model, Node, Var, Version, action, check, reachable, require
from quorate.compiler.build import ModelBuild
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.participants import Participants
from quorate.search import replay
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions


class Counters(Model):
    Server = Node(2)
    count = Map(Server, Int(0, 2), init=0)

    @action(s=Server)
    def step(self, s):
        require(self.count[s] < 2)
        self.count[s] += 1

    @reachable
    def one_is_full(self):
        return max(self.count.values()) == 2

    @reachable
    def both_have_moved(self):
        return min(self.count.values()) == 1

    @reachable
    def both_are_full(self):
        return min(self.count.values()) == 2


class Clock(Model):
    Time = Version(3)
    now = Var(Time, init=0)

    @action
    def tick(self):
        self.now = self.Time.new()


@pytest.mark.slow
def test_witnesses_replay_a_common_step_once(monkeypatch):
    alone = {
        item.name: check(Counters, properties=[item.name]).properties[0].witness for item in check(Counters).properties
    }
    pairs = []
    find_step_between = replay.find_step_between

    def record(model, old, new, name):
        pairs.append((old, new))
        return find_step_between(model, old, new, name)

    monkeypatch.setattr(replay, "find_step_between", record)
    assert {item.name: item.witness for item in check(Counters).properties} == alone
    assert len(pairs) == len(set(pairs)) < sum(len(trace) - 1 for trace in alone.values())


def ticks(model, count):
    """Return the first steps of a `Clock`."""
    [state] = model._interpreter.initial_states()
    run = Execution(state)
    for _ in range(count):
        run = run.extended(*model._interpreter.successors(run.last_state))
    return run


@pytest.mark.slow
def test_equal_states_with_other_version_counters_have_their_own_steps():
    build = ModelBuild(Clock)
    run = ticks(build.model, 4)
    assert run.states[-3] == run.states[-2] == run.states[-1]
    with Exploration(build, (), SearchOptions(Limits(None, None, None, None), lambda: False)) as exploration:
        exploration.run()
        replayer = replay.TraceReplayer(build.model, exploration.kernel, exploration.search, ())
        assert [state.now for state in replayer.replay_path(list(run.states)).states] == [0, 1, 2, 3, 4]


@pytest.mark.slow
def test_a_replayer_is_freed_without_a_collection():
    """Regression: a reference cycle kept the memory of a finished search."""
    build = ModelBuild(Clock)
    with Exploration(build, (), SearchOptions(Limits(None, None, None, None), lambda: False)) as exploration:
        replayer = replay.TraceReplayer(build.model, exploration.kernel, exploration.search, ())
        reference = weakref.ref(replayer)
        del replayer
        assert reference() is None


def test_equal_steps_are_converted_with_their_own_versions():
    model = Clock()
    participants = Participants(model)
    # The steps of the shorter run are freed, so their addresses may be used again.
    for count in (2, 4):
        trace = participants.trace("run", None, ticks(model, count))
        assert [step.state["now"] for step in trace.steps] == list(range(count + 1))


def test_a_long_lived_converter_releases_old_steps(monkeypatch):
    monkeypatch.setattr("quorate.execution.trace_building.participants.MAX_CONVERTED_STEPS", 3)
    model = Clock()
    participants = Participants(model)
    steps = []
    for _ in range(5):
        run = ticks(model, 2)
        assert [step.state["now"] for step in participants.trace("walk", None, run).steps] == [0, 1, 2]
        steps += map(weakref.ref, run.steps)
    del run
    assert sum(step() is not None for step in steps) <= 3
