"""A bound hides no violation of a refinement or a formula.

Regression: both ignored a step that a constraint drops, and a specification's fairness ignored every pruned step.
"""

import pytest

from quorate import (
    Bool,
    Bound,
    Int,
    Model,
    Param,
    action,
    always,
    check,
    constraint,
    eventually,
    implies,
    init,
    refines,
    require,
    rerun,
    within,
)
from quorate.data.verdict import HoldsWithinBounds, Inconclusive
from quorate.execution.rerun_outcome import Blocked, Gone, Still

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


class Counts(Model):
    x = Int(0, 9, init=0)

    @action
    def count(self):
        require(self.x < 9)
        self.x += 1


class Jumps(Model):
    """The constraint drops the step from 3 to `last`."""

    last = Param(8)
    x = Int(0, 20, init=0)

    def as_counter(self):
        return {"x": self.x}

    implements = refines(Counts, as_counter)

    @action
    def count(self):
        self.x = self.x + 1 if self.x < 3 else self.last

    @constraint
    def small(self):
        return self.x <= 3

    def fits(self):
        return self.x <= 5

    def has_begun(self):
        return self.x == 1

    stays = always(fits)
    stays_once_begun = always(implies(has_begun, always(fits)))


class JumpsInCPython(Jumps):
    def count(self):
        self.x = int(str(self.x + 1 if self.x < 3 else self.last))

    def fits(self):
        return int(str(self.x)) <= 5


@pytest.mark.parametrize("name", ["implements", "stays", "stays_once_begun"])
@pytest.mark.parametrize("model", [Jumps, JumpsInCPython])
def test_a_dropped_step_is_checked(model, name):
    trace = check(model, properties=[name]).assert_violates(name).trace
    assert [step.state["x"] for step in trace.steps] == [0, 1, 2, 3, 8]
    assert isinstance(rerun(model(), trace).outcome, Still)
    assert isinstance(check(model(last=4), properties=[name]).verdict, HoldsWithinBounds)


class StartsOutside(Jumps):
    @init(start=Bool())
    def begin(self, start):
        self.x = self.last if start else 0


@pytest.mark.parametrize("name", ["implements", "stays"])
def test_a_dropped_initial_state_is_checked(name):
    trace = check(StartsOutside, properties=[name]).assert_violates(name).trace
    assert [step.state["x"] for step in trace.steps] == [8]
    assert isinstance(rerun(StartsOutside(), trace).outcome, Still)


class CountsToABound(Counts):
    def count(self):
        within(self.x < 3)
        self.x += 1


class JumpsAtTheBound(Jumps):
    implements = refines(CountsToABound, Jumps.as_counter)


class CountsToAConstraint(Counts):
    @constraint
    def small(self):
        return self.x <= 3


class JumpsAtTheConstraint(Jumps):
    implements = refines(CountsToAConstraint, Jumps.as_counter)


@pytest.mark.parametrize("model", [JumpsAtTheBound, JumpsAtTheConstraint])
def test_the_bound_of_a_specification_excuses_only_its_own_steps(model):
    trace = check(model, properties=["implements"]).assert_violates("implements").trace
    assert isinstance(rerun(model(), trace).outcome, Still)


@pytest.mark.parametrize(
    "model", [Jumps(last=20), StartsOutside(last=20), JumpsAtTheBound(last=4), JumpsAtTheConstraint(last=4)]
)
def test_a_step_beyond_the_types_or_bounds_of_the_specification_is_no_failure(model):
    assert isinstance(check(model, properties=["implements"]).verdict, HoldsWithinBounds)


class Divides(Jumps):
    def fits(self):
        return 16 // (8 - self.x) > 0

    def as_counter(self):
        return {"x": self.x + 0 // (8 - self.x)}

    implements = refines(Counts, as_counter)

    def is_idle(self):
        return self.fits() and self.x != 1

    recurs = always(eventually(is_idle))


@pytest.mark.parametrize("name", ["implements", "stays"])
def test_an_error_in_a_dropped_state_is_reported(name):
    trace = check(Divides, properties=[name]).trace
    assert trace.fault is not None
    assert not isinstance(rerun(Divides(), trace).outcome, Blocked | Gone)


def test_a_formula_that_no_finite_run_refutes_ignores_dropped_states():
    assert check(Divides, properties=["recurs"]).trace.fault is None


def retrying(specified, retried):
    """Return a model that never gets beyond x = 1, and whose specification is disabled at the bound if it is strong."""

    class Advances(Model):
        x = Int(0, 3, init=0)
        is_open = Bool(init=True)

        @action(fair=specified)
        def advance(self):
            require(self.is_open and self.x < 3)
            self.x += 1

        @action
        def toggle(self):
            self.is_open = not self.is_open

    class Retries(Model):
        limit = Bound(3)
        ballot = Int(0, limit, init=0)
        x = Int(0, 3, init=0)
        is_open = Bool(init=True)
        implements = refines(Advances)

        @action(fair=retried)
        def retry(self):
            within(self.ballot < self.limit)
            self.ballot += 1
            self.is_open = specified == "weak" or self.ballot % 2 == 0

        @action(fair="weak")
        def give_up(self):
            require(retried is None and self.is_open and self.x < 3)
            self.x += 1

    return Retries


@pytest.mark.parametrize("strength", ["weak", "strong"])
def test_a_livelock_up_to_the_bound_leaves_the_fairness_of_a_specification_undecided(strength):
    assert isinstance(check(retrying(strength, "weak")).verdict, Inconclusive)


def test_an_unfair_action_is_assumed_to_stop_at_its_bound():
    assert check(retrying("weak", None)).verdict.stopping == ("retry",)
