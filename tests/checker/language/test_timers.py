"""Tests for `Timer` variables and the generated `tick` action. Expected state counts are derived by hand."""

import pytest

from quorate import Map, Model, Node, Option, Set, Timer, action, check, invariant, require, with_faults
from quorate.data.errors import LoadError


class Alarms(Model):
    """Two clocks that ring after two ticks, each set anew at once or switched off."""

    N = Node(2)
    clock = Map(N, Timer(2), init=2)

    @action(i=N)
    def ring(self, i):
        require(self.clock[i] == 0)
        self.clock[i] = None

    @invariant
    def they_run_alike(self):
        return all(self.clock[i] is None or self.clock[j] is None or self.clock[i] == self.clock[j]
                   for i in self.N for j in self.N)  # fmt: skip


def test_tick_is_disabled_while_a_timer_is_due():
    """The six states are both timers at 2, 1 or 0, either timer off, and both off (the terminal state)."""
    result = check(Alarms)
    assert result.states.distinct == 6
    assert result.states.terminal == 1
    [off] = [state for state in reached(Alarms()) if not Alarms().successors(state)]
    assert set(off.clock.values()) == {None}


def reached(model):
    """Return all reachable states, computed in Python without the compiler."""
    seen = dict.fromkeys(model.initial_states())
    for state in (todo := list(seen)):
        new = [step.state for step in model.successors(state) if step.state not in seen]
        seen.update(dict.fromkeys(new))
        todo += dict.fromkeys(new)
    return list(seen)


class Nested(Model):
    N = Node(2, symmetric=False)
    Wait = Timer(3)
    one = Timer(3, init=1)
    links = Map(N, Map(N, Wait), init=3)
    other = Option(N, init=None)

    @action()
    def set_again(self):
        require(self.one == 0)
        self.one = None


def test_tick_advances_timers_in_nested_maps():
    model = Nested()
    [first] = model.initial_states()
    [step] = model.successors(first)
    assert step.action == "tick"
    assert step.state.one == 0
    assert {left for row in step.state.links.values() for left in row.values()} == {2}
    # The states are: initial, `one` due, `one` off, links at 1, and links at 0.
    assert check(Nested).states.distinct == len(reached(model)) == 5


class OwnTime(Alarms):
    """A variant in which time never passes."""

    def tick(self):
        require(False)


class MoreTimers(Alarms):
    late = Timer(1, init=1)


def test_subclass_can_override_tick_or_add_timers():
    assert check(OwnTime).states.distinct == 1
    [step] = MoreTimers().successors(MoreTimers().initial_states()[0])
    assert step.state.late == 0


def test_tick_action_is_kept_under_fault_injection():
    class Durable(Alarms):
        kept = Map(Alarms.N, Timer(2), init=1, durable=True)

    assert "tick" in {action.name for action in with_faults(Durable, crash=1)()._meta.actions}


@pytest.mark.parametrize("kind", [Set(Timer(2), init=set()), Option(Map(Node(2), Timer(1)), init=None)])
def test_timer_inside_a_set_or_option_is_rejected(kind):
    class Still(Model):
        these = kind

    with pytest.raises(LoadError) as refused:
        Still()
    assert refused.value.diagnostics[0].code == "Q019"
