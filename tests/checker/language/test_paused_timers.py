"""The timers of a node that is down neither run nor stop time. Expected values are derived by hand.

The due timer of a crashed node once disabled `tick`, so that no other timer could expire.
"""

import pytest

from quorate import Bool, Map, Message, Model, Network, Node, Party, Timer, Var, action, check, require, with_faults
from quorate.compiler.lint import lint_model
from quorate.data.errors import LoadError

pytestmark = pytest.mark.never_sampled


def run(model, *actions):
    """Take the first step of each action in turn, and return the last transition, or None if it is disabled."""
    [state] = model.initial_states()
    for name in actions:
        step = next(model._interpreter.transitions(state, only=name), None)
        state = step and step.state
    return step


def ticks_left(value):
    return [ticks_left(item) for item in value.values()] if hasattr(value, "values") else value


class Pulse(Model):
    N = Node(2)
    beat = Map(N, Timer(3), init=3)

    @action(n=N)
    def send(self, n):
        require(self.beat[n] == 0)
        self.beat[n] = 3


class Durable(Pulse):
    beat = Map(Pulse.N, Timer(3), init=3, durable=True)


class Wrapped(Pulse):
    beat = Var(Map(Pulse.N, Timer(3)), init=3)


class Extended(Pulse):
    is_odd = Bool(init=False)

    def tick(self):
        super().tick()
        self.is_odd = not self.is_odd


class OwnClocks(Pulse):
    @action(n=Pulse.N)
    def tick(self, n):
        require(self.beat[n] > 0)
        self.beat[n] -= 1


@pytest.mark.parametrize(
    ("model", "expected"),
    [(Pulse, [3, 1]), (Durable, [2, 1]), (Wrapped, [3, 1]), (Extended, [3, 1]), (OwnClocks, [3, 2])],
)
def test_only_the_timers_of_nodes_that_are_up_run(model, expected):
    assert ticks_left(run(with_faults(model, crash=1)(), "tick", "crash", "tick").state.beat) == expected


def test_a_due_timer_stops_time_only_while_its_node_is_up():
    class Due(Pulse):
        N = Node(1)
        beat = Map(N, Timer(3), init=0)
        alarm = Timer(2, init=2)
        send = None

    model = with_faults(Due, crash=1)()
    assert run(model, "tick") is None
    assert run(model, "crash", "tick").state.alarm == 1
    assert run(model, "crash", "restart", "tick") is None


def test_a_timer_belongs_to_its_first_key():
    class Nested(Pulse):
        monitor = Party()
        peers = Map(Pulse.N, Map(Pulse.N, Timer(3)), init=3)
        watched = Map(monitor, Map(Pulse.N, Timer(3)), init=3)

    state = run(with_faults(Nested, crash=1)(), "crash", "tick").state
    assert (ticks_left(state.peers), ticks_left(state.watched)) == ([[3, 3], [2, 2]], [[2, 2]])


def test_a_subclass_that_adds_timers_keeps_the_inherited_ones_paused():
    class Later(with_faults(Pulse, crash=1)):
        downtime = Map(Pulse.N, Timer(3), init=3)

    state = run(Later(), "crash", "tick").state
    assert (ticks_left(state.beat), ticks_left(state.downtime)) == ([3, 2], [2, 2])


class Handwritten(Model):
    N = Node(2)
    beat = Map(N, Timer(3), init=None)

    @action(n=N)
    def start_all(self, n):
        for other in self.N:
            self.beat[other] = 3

    @action
    def tick(self):
        self.count_down()

    def count_down(self):
        for n in self.N:
            if self.beat[n] is not None:
                self.beat[n] -= 1


@pytest.mark.parametrize("options", [{"init": 3}, {"init": None, "durable": True}])
def test_a_handwritten_tick_is_refused_if_a_crash_leaves_a_timer_running(options):
    model = type("Running", (Handwritten,), {"beat": Map(Handwritten.N, Timer(3), **options)})
    with pytest.raises(LoadError) as refused:
        with_faults(model, crash=1)
    assert [item.code for item in refused.value.diagnostics] == ["Q019"]
    assert with_faults(model, partition=1)()._meta.actions


def test_a_handwritten_tick_fails_if_another_node_sets_a_paused_timer():
    model = with_faults(Handwritten, crash=1)()
    assert ticks_left(run(model, "start_all", "crash", "tick").state.beat) == [None, 2]
    assert run(model, "crash", "start_all", "tick").fault.kind == "assert"


class Unowned(Pulse):
    beat = Timer(3, init=3)

    def send(self, n):
        require(self.beat == 0)
        self.beat = 3


class NeedsPeer(Pulse):
    @action(n=Pulse.N, peer=Pulse.N)
    def send(self, n, peer):
        require(self.beat[n] == 0)
        self.beat[n] = 3


class SendsToPeer(NeedsPeer):
    """With a network, a step needs only its first node."""

    Ping = Message()
    network = Network(Ping)


class Restarted(Durable):
    @action
    def start_idle(self):
        for n in self.N:
            if self.beat[n] is None:
                self.beat[n] = 3


class Observed(Durable):
    @action
    def expire(self):
        for n in self.N:
            if self.beat[n] == 0:
                self.beat[n] = None


class RestartedButUnowned(Unowned):
    """An action without a node writes the timer, but does not handle its timeout."""

    @action
    def start_idle(self):
        if self.beat is None:
            self.beat = 3


class HandledInTwoSteps(Unowned):
    is_late = Bool(init=False)

    def send(self, n):
        require(self.is_late)
        self.is_late = False
        self.beat = 3

    @action
    def notice(self):
        require(self.beat == 0)
        self.is_late = True


class HandledInCPython(Unowned):
    def send(self, n):
        require(self.beat == 0)
        self.beat = len(f"{n}!")


class ObservedByPeer(SendsToPeer):
    @action(n=Pulse.N, peer=Pulse.N)
    def send(self, n, peer):
        require(self.beat[peer] == 0)
        self.beat[peer] = 3


class ObservedInHelper(SendsToPeer):
    def is_late(self, n):
        return self.beat[n] == 0

    @action(n=Pulse.N, peer=Pulse.N)
    def suspect(self, n, peer):
        require(self.is_late(peer))


class OwnTimerInHelper(ObservedInHelper):
    def suspect(self, n, peer):
        me = n
        require(self.is_late(me))


class ReadIntoLocal(Unowned):
    def send(self, n):
        left = self.beat
        require(left == 0)
        self.beat = 3

    @action
    def postpone(self):
        require(self.beat == 1)
        self.beat = 2


class HasFallback(Unowned):
    @action
    def expire(self):
        require(self.beat == 0)
        self.beat = None


class Deadline(Unowned):
    """A node may stop the timer early, but the timeout needs none."""

    def send(self, n):
        require(self.beat is not None and self.beat > 0)
        self.beat = None

    @action
    def expire(self):
        require(self.beat == 0)
        self.beat = None


@pytest.mark.parametrize(
    "model",
    [
        Unowned,
        NeedsPeer,
        Observed,
        RestartedButUnowned,
        HandledInTwoSteps,
        HandledInCPython,
        ObservedByPeer,
        ObservedInHelper,
        ReadIntoLocal,
    ],
)
def test_a_timer_that_a_crash_keeps_from_expiring_is_refused(model):
    with pytest.raises(LoadError) as refused:
        check(with_faults(model, crash={"N": 1}))
    assert [item.code for item in refused.value.diagnostics] == ["Q619"]
    assert "Q619" not in [item.code for item in lint_model(with_faults(model, partition={"N": 1}))]


@pytest.mark.parametrize("model", [Pulse, SendsToPeer, Restarted, Deadline, OwnTimerInHelper, HasFallback])
def test_a_timer_that_expires_despite_a_crash_is_accepted(model):
    assert not [item for item in lint_model(with_faults(model, crash=1)) if item.severity == "error"]
