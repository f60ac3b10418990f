"""Cases that could yield a false success: lost properties, missing initial states, and kernel limits."""

import bdb
import os
import signal

import pytest

import quorate
from quorate import (
    Bool,
    Bound,
    Int,
    Model,
    action,
    constraint,
    init,
    invariant,
    reachable,
    require,
    step_invariant,
    within,
)
from quorate.data.errors import Exit, LoadError
from quorate.data.verdict import HoldsWithinBounds, Inconclusive, Vacuous, Violated
from quorate.host.interrupt import DeferredInterrupt

pytestmark = pytest.mark.never_sampled


class Counter(Model):
    x = Int(0, 5, init=0)

    @action()
    def up(self):
        require(self.x < 4)
        self.x += 1

    @invariant
    def small(self):
        return self.x < 9

    @reachable
    def four(self):
        return self.x == 4

    @constraint
    def near(self):
        return self.x < 5


class Stricter(Counter):
    def small(self):
        return self.x < 1

    def four(self):
        return self.x == 5

    def near(self):
        return self.x < 3


def test_undecorated_override_keeps_property_kind():
    result = quorate.check(Stricter(), keep_going=True)
    assert [(p.name, type(p.verdict)) for p in result.properties] == [("small", Violated), ("four", Vacuous)]
    assert result.states.distinct == 3
    assert result.states.cut == 1


class Starts(Model):
    most = Bound(2)
    x = Int(0, 3, init=...)

    @init(p=Int(0, 3))
    def begin(self, p):
        within(p < self.most)
        self.x = p

    @action()
    def back(self):
        require(self.x == 1)
        self.x = 0

    @invariant
    def small(self):
        return self.x < 2


def test_bound_that_prunes_initial_states_is_reported():
    result = quorate.check(Starts())
    assert isinstance(result.verdict, HoldsWithinBounds)
    assert [cut.count for cut in result.verdict.cuts] == [2]
    assert result.states.distinct == 2


def test_no_initial_state_is_vacuous():
    result = quorate.check(Starts(most=0))
    assert isinstance(result.verdict, Vacuous)
    assert result.exit_code == Exit.VACUOUS


class Forgetful(Starts):
    y = Int(0, 3, init=...)

    @invariant
    def positive(self):
        return self.y >= 0


def test_uninitialized_variable_is_rejected():
    with pytest.raises(LoadError, match="y"):
        Forgetful().initial_states()


class Huge(Model):
    x = Int(0, 2**61, init=2_000_000)
    y = Int(0, 6, init=0)

    @action()
    def power(self):
        self.y = (self.x * self.x * self.x * self.x) % 7

    @invariant
    def also_in_properties(self):
        return self.y < 7


class HugeProperty(Model):
    x = Int(0, 70, init=65)
    done = Bool(init=False)

    @action()
    def finish(self):
        self.done = True

    @invariant
    def shifted(self):
        return (1 << self.x) % 97 < 97


@pytest.mark.parametrize("model", [Huge, HugeProperty])
def test_kernel_integer_overflow_is_inconclusive(model):
    assert all(step.fault is None for step in model()._interpreter.transitions(model().initial_states()[0]))
    result = quorate.check(model())
    assert isinstance(result.verdict, Inconclusive)
    assert "2**61" in result.verdict.reason


class Failing(Model):
    x = Int(0, 3, init=3)

    @action()
    def down(self):
        require(self.x > 0)
        self.x -= 1


class FailingConstraint(Failing):
    @constraint
    def defined(self):
        return 3 // self.x < 4


class FailingStep(Failing):
    @step_invariant
    def defined(self, new):
        return 3 // new.x < 4


@pytest.mark.parametrize("model", [FailingConstraint, FailingStep])
def test_error_in_constraint_or_step_invariant_has_trace(model):
    result = quorate.check(model())
    assert result.exit_code == Exit.MODEL_FAULT
    trace = result.verdict.trace
    assert trace.fault.kind == "division"
    assert len(trace.steps) == 3


class Wide(Model):
    x = Int(0, 2**40, init=0)

    @action(to=Int(0, 2**40))
    def jump(self, to):
        self.x = to


def test_oversized_argument_domain_is_rejected():
    with pytest.raises(LoadError, match="jump"):
        quorate.check(Wide())


class Many(Model):
    x = Int(0, 999, init=...)

    @init(p=Int(0, 999))
    def begin(self, p):
        self.x = p

    @action(to=Int(0, 999))
    def jump(self, to):
        self.x = to


def test_limits_apply_to_initial_state_generation():
    few = quorate.check(Many(), max_states=10)
    assert (few.states.distinct, type(few.verdict)) == (10, Inconclusive)
    timed = quorate.check(Many(), max_time=1e-9)
    assert isinstance(timed.verdict, Inconclusive)


class Debugged(Counter):
    def up(self):
        raise bdb.BdbQuit


def test_debugger_quit_propagates():
    with pytest.raises(bdb.BdbQuit):
        Debugged().successors(Debugged().initial_states()[0])


def test_polled_interrupt_returns_partial_result():
    polls = []

    def second_time():
        polls.append(None)
        return len(polls) > 3

    result = quorate.check(Counter(), interrupted=second_time)
    assert isinstance(result.verdict, Inconclusive)
    assert 0 < result.states.distinct < 5
    at_once = quorate.check(Counter(), interrupted=lambda: True)
    assert isinstance(at_once.verdict, Inconclusive)


def test_first_sigint_sets_flag_and_second_raises():
    before = signal.getsignal(signal.SIGINT)
    with DeferredInterrupt() as interrupt:
        os.kill(os.getpid(), signal.SIGINT)
        assert interrupt()
        with pytest.raises(KeyboardInterrupt):
            os.kill(os.getpid(), signal.SIGINT)
    assert signal.getsignal(signal.SIGINT) is before
