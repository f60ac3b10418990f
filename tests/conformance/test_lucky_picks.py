"""A pass of liveness, deadlock freedom or `@recoverable` holds for every order of each set.

Regression: fairness forced the one candidate of a pick that made progress. Each verdict follows from running the model
by hand with the two orders of its set.
"""

import pytest

from quorate import (
    Bag,
    Bool,
    Int,
    Model,
    Node,
    Set,
    action,
    always,
    always_eventually,
    check,
    eventually,
    implies,
    recoverable,
    refines,
    require,
    rerun,
)
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.inconclusive import NeedsLuck
from quorate.execution.rerun_outcome import Gone, Still
from quorate_reports.text.wording import trace_headline

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled, pytest.mark.usefixtures("picks")]


class Jobs(Model):
    """Job 1 blocks the job behind it."""

    pending = Set(Int(1, 2), init={1, 2})
    done = Bool(init=False)

    @action(fair="strong")
    def run(self):
        require(not self.done and next(iter(self.pending)) == 2)
        self.done = True

    @action
    def rest(self):
        require(self.done)

    def is_done(self):
        return self.done

    def is_waiting(self):
        return not self.done

    finishes = eventually(is_done)
    can_finish = recoverable(is_done)
    is_answered = always(implies(is_waiting, eventually(is_done)))


class Stutters(Jobs):
    def run(self):
        self.done = self.done or next(iter(self.pending)) == 2


class Ties(Jobs):
    def run(self):
        require(not self.done and max(self.pending, key=lambda job: 0) == 2)
        self.done = True


class InABag(Jobs):
    pending = Bag(Int(1, 2), 2, init=[1, 2])


class Spins(Jobs):
    """Every candidate changes the state, so only `recoverable` used to pass."""

    turn = Bool(init=False)

    def run(self):
        require(not self.done)
        self.turn = not self.turn
        self.done = next(iter(self.pending)) == 2


@pytest.mark.parametrize("model", [Jobs, Stutters, Ties, InABag, Spins])
def test_both_engines_run_the_picks(model, picks):
    assert (ModelBuild(model).fallback() is None) == (picks == "compiled")


@pytest.mark.parametrize("name", ["finishes", "can_finish", "is_answered"])
@pytest.mark.parametrize("model", [Jobs, Stutters, Ties, InABag, Spins])
def test_one_order_violates_the_property(model, name):
    trace = check(model, properties=[name]).assert_violates(name).trace
    assert not isinstance(rerun(model(), trace).outcome, Gone)


@pytest.mark.parametrize("model", [Jobs, Ties, InABag])
def test_one_order_gives_a_deadlock(model):
    trace = check(model, properties=[], deadlock=True).trace
    assert (trace.kind, len(trace.steps)) == ("deadlock", 1)
    assert isinstance(rerun(model(), trace).outcome, Still)
    assert trace_headline(trace) == "deadlock at the start: no action is enabled"


def test_a_deadlock_before_the_end_of_a_scenario_ends_the_check():
    """Regression: the search was repeated forever."""
    assert check(Jobs, properties=[], deadlock=True, along="run, ...").verdict.name == "inconclusive"


def test_a_step_that_changes_nothing_is_no_deadlock():
    check(Stutters, properties=[], deadlock=True).assert_holds()


class Dispatches(Jobs):
    """One of two actions takes the first job, whichever it is. A clock gives the loop several states."""

    tick = Bool(init=False)

    @action(fair="weak")
    def run_other(self):
        require(not self.done and next(iter(self.pending)) == 1)
        self.done = True


class DispatchesInTime(Dispatches):
    @action(fair="weak")
    def turn(self):
        self.tick = not self.tick


@pytest.mark.parametrize("name", ["finishes", "can_finish"])
@pytest.mark.parametrize("model", [Dispatches, DispatchesInTime])
def test_a_failure_that_no_single_order_causes_is_inconclusive(model, name):
    assert check(model, properties=[name]).verdict.why == NeedsLuck(("run", "run_other"))


def test_a_deadlock_that_no_single_order_causes_is_inconclusive():
    assert check(Dispatches, properties=[], deadlock=True).verdict.why == NeedsLuck(("run", "run_other"))


class TrapOfTwoOrders(Model):
    """Place 1 is reached only if 1 comes first, and is a trap only if 2 comes first."""

    pending = Set(Int(1, 2), init={1, 2})
    place = Int(0, 2, init=0)

    @action
    def start(self):
        require(self.place == 0)
        self.place = next(iter(self.pending))

    @action
    def finish(self):
        require(self.place == 1 and next(iter(self.pending)) == 1)
        self.place = 2

    @recoverable
    def can_finish(self):
        return self.place == 2


def test_the_path_to_a_trap_needs_the_order_that_closes_it():
    assert isinstance(check(TrapOfTwoOrders).verdict.why, NeedsLuck)


class Drains(Model):
    Worker = Node(3)
    idle = Set(Worker, init=set(Worker))

    @action(fair="weak")
    def assign(self):
        require(self.idle)
        self.idle.pop()

    @action
    def rest(self):
        require(not self.idle)

    @eventually
    def all_work(self):
        return not self.idle

    @recoverable
    def all_can_work(self):
        return not self.idle


def test_a_pick_whose_every_candidate_makes_progress_passes():
    check(Drains, deadlock=True).assert_holds()


class TakenByLuck(Model):
    """A lucky step does not enable its group, but taking it satisfies the group."""

    pending = Set(Int(1, 2), init={1, 2})
    place = Int(0, 2, init=0)

    @action(fair="weak")
    def leave(self):
        require(self.place == 0)
        self.place = 1

    @action(fair="strong")
    def work(self):
        if self.place == 1:
            require(next(iter(self.pending)) == 1)
        self.place = 2 if self.place == 0 else 0

    @action(fair="weak")
    def wait(self):
        require(self.place == 1 and next(iter(self.pending)) == 2)
        self.place = 2

    @always_eventually
    def arrives(self):
        return self.place == 2


def test_a_lucky_step_counts_as_taken():
    trace = check(TakenByLuck).assert_violates("arrives").trace
    assert [step.action for step in trace.steps[1:]] == ["leave", "work"]


class Finishes(Model):
    done = Bool(init=False)

    @action(fair="weak")
    def finish(self):
        self.done = True


def test_the_fairness_of_a_specification_needs_no_luck_either():
    class Refines(Jobs):
        implements = refines(Finishes)

    check(Refines, properties=["implements"]).assert_violates("implements")
