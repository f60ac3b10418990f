"""Verdicts of `check` under bounds and limits, vacuity, and deadlock detection."""

import pytest

import quorate
from quorate import (
    Bool,
    Bound,
    Int,
    Model,
    Node,
    Param,
    action,
    invariant,
    process,
    reachable,
    require,
    step_invariant,
    within,
)
from quorate.data.errors import Exit, ParameterError, UsageError
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Vacuous, Violated


class Line(Model):
    bound = Bound(5)
    x = Int(0, 99, init=0)

    @action()
    def forward(self):
        require(self.x < 50)
        within(self.x < self.bound)
        self.x += 1

    @reachable
    def left(self):
        return self.x == 1

    @reachable
    def far(self):
        return self.x == 60


class Still(Model):
    x = Int(0, 1, init=0)

    @step_invariant
    def never_used(self, new):
        return self.x == new.x

    @action()
    def never(self):
        require(self.x == 1)


def test_witness_does_not_hide_pruning_by_bound():
    result = quorate.check(Line, properties=["left"])
    assert isinstance(result.properties["left"].verdict, Holds)
    assert isinstance(result.verdict, HoldsWithinBounds)
    assert [cut.count for cut in result.verdict.cuts] == [1]


def test_witness_does_not_hide_exhausted_depth_limit():
    result = quorate.check(Line, properties=["left"], max_depth=3)
    assert isinstance(result.verdict, Inconclusive)
    assert result.exit_code == Exit.INCONCLUSIVE
    assert (result.states.distinct, result.states.depth, result.states.left_on_queue) == (3, 3, 1)


def test_unreached_reachability_property_is_vacuous():
    result = quorate.check(Line(bound=50))
    assert isinstance(result.properties["far"].verdict, Vacuous)
    assert result.exit_code == Exit.VACUOUS
    assert result.states.terminal == 1


def test_step_invariant_without_steps_is_vacuous_and_warns():
    result = quorate.check(Still)
    assert isinstance(result.verdict, Vacuous)
    assert len(result.warnings) == 1
    assert "never" in result.warnings[0]


@pytest.mark.parametrize("states", [1, 2, 3, 4])
def test_max_states_is_exact(states):
    result = quorate.check(Line(bound=50), max_states=states)
    assert result.states.distinct == states
    assert isinstance(result.verdict, Inconclusive)


def test_unknown_property_and_zero_state_limit_are_rejected():
    with pytest.raises(ParameterError) as error:
        quorate.check(Line, properties=["lefd"])
    assert error.value.hint == "did you mean left?"
    with pytest.raises(UsageError):
        quorate.check(Line, max_states=0)


class Deadlock(Model):
    x = Int(0, 3, init=0)

    @action()
    def up(self):
        require(self.x < 3)
        self.x += 1

    @invariant
    def small(self):
        return self.x < 2

    @invariant
    def smaller(self):
        return self.x < 1


def test_deadlock_detection_is_opt_in():
    options = {"properties": []}
    assert isinstance(quorate.check(Deadlock, **options).verdict, Vacuous)
    result = quorate.check(Deadlock, deadlock=True, **options)
    assert result.exit_code == Exit.DEADLOCK
    assert result.assert_violates("no deadlock", steps=3).trace[-1].state.x == 3


def test_keep_going_finds_shortest_counterexample_per_property():
    first = quorate.check(Deadlock)
    assert [type(p.verdict) for p in first.properties] == [Inconclusive, Violated]
    both = quorate.check(Deadlock, keep_going=True)
    both.assert_violates("small", steps=2).assert_violates("smaller", steps=1)


def test_interrupt_returns_partial_counts(monkeypatch):
    def interrupt(_):
        raise KeyboardInterrupt

    monkeypatch.setattr("quorate.search.engine.PROGRESS_SECONDS", 0.0)
    result = quorate.check(Line, on_progress=interrupt)
    assert isinstance(result.verdict, Inconclusive)
    assert result.states.distinct == 1


def test_incomplete_search_reports_growing_variable():
    class Growing(Model):
        steps = Int(0, 999, init=0)
        parity = Int(0, 1, init=0)

        @action()
        def walk(self):
            self.steps = 2 * self.steps
            self.parity = 1 - self.parity

        @action()
        def jump(self):
            self.steps = 2 * self.steps + 1
            self.parity = 1 - self.parity

    result = quorate.check(Growing, max_depth=5)
    first, second = result.growth
    # Level n + 1 holds the numbers of at most n bits, except those of at most n - 2 bits, seen two levels earlier.
    assert (first.variable, second.variable) == ("steps", "parity")
    assert first.depths == (1, 2, 3, 4, 5)
    assert second.values == (1, 1, 1, 1, 1)
    assert first.values == (1, 2, 3, 6, 12)
    assert quorate.check(Growing, properties=[], max_depth=1).growth[0].values == (1,)
    assert quorate.check(Line).growth == ()


class Handover(Model):
    """Two take a lock once each, and may forget to give it back."""

    Worker = Node(2)
    forgets = Param(0, minimum=0, maximum=1)
    free = Bool(init=True)

    @process(w=Worker)
    def work(self, w):
        yield "start"
        require(self.free)
        self.free = False
        yield "give_back"
        self.free = self.forgets == 0


@pytest.mark.slow
@pytest.mark.parametrize("forgets", [0, 1])
def test_terminated_processes_are_not_a_deadlock(forgets, tmp_path):
    """Regression: every engine reported normal termination as a deadlock."""
    model = Handover(forgets=forgets)
    states = list(model.initial_states())
    for state in states:
        states += [step.state for step in model._interpreter.transitions(state) if step.state not in states]
    terminal_states = [state for state in states if not any(model._interpreter.transitions(state))]
    is_stuck = any(set(state.work.values()) != {"done"} for state in terminal_states)
    assert terminal_states
    assert is_stuck == bool(forgets)
    for result in (
        quorate.check(model, deadlock=True),
        quorate.check(model, deadlock=True, store=tmp_path / "search"),
        quorate.simulate(model, deadlock=True, walks=100, seed=1),
    ):
        assert (result.exit_code == Exit.DEADLOCK) == is_stuck
