"""Time in traces: a tick is shown once, instead of as a change to every timer."""

from quorate import Int, Map, Model, Node, Timer, action, check, invariant, require
from quorate.execution.trace_files.itf_reader import trace_from_itf
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate_reports.commands.show.view_options import build_view
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.formats.itf import trace_to_itf
from quorate_reports.text.view import StateView


class Kitchen(Model):
    """Two eggs boil, for two and for three ticks. One is forgotten."""

    Egg = Node(2)
    clock = Map(Egg, Timer(3), init=3)
    eaten = Int(0, 2, init=0)

    @action(e=Egg)
    def eat(self, e):
        require(self.clock[e] == 0)
        self.clock[e] = None
        self.eaten += 1

    @invariant
    def somebody_is_hungry(self):
        return self.eaten < 2


class OwnTick(Model):
    """An action that is only called so."""

    count = Int(0, 2, init=0)

    @action()
    def tick(self):
        self.count += 1

    @invariant
    def few(self):
        return self.count < 2


def failure(model):
    return check(model).trace


def test_tick_shows_time_and_expired_timers():
    """Regression: each tick listed every running timer, and the reader had to count the ticks."""
    trace = failure(Kitchen)
    view = StateView.default(trace)
    assert [step.action for step in trace.steps] == [None, "tick", "tick", "tick", "eat", "eat"]
    assert view.clock == (0, 1, 2, 3, 3, 3)
    assert [change.path for change in view.changes_at(2)] == ["time"]
    assert [change.path for change in view.changes_at(3)] == ["time", "clock[e1]", "clock[e2]"]
    assert [change.path for change in view.changes_at(4)] == ["clock[e1]", "eaten"]


def test_selected_timer_is_shown_at_every_tick():
    view = build_view(failure(Kitchen), only=["clock"])
    assert [change.path for change in view.changes_at(1)] == ["clock[e1]", "clock[e2]"]


def test_ticks_go_in_time_lane():
    diagram = build_diagram(failure(Kitchen))
    time = [lane.name for lane in diagram.lanes].index("time")
    assert [row.lane == time for row in diagram.rows] == [False, True, True, True, False, False]


def test_clock_round_trips_through_trace_files():
    trace = failure(Kitchen)
    for restored in (trace_from_data(trace_to_data(trace)), trace_from_itf(trace_to_itf(trace))):
        assert StateView.default(restored).clock == (0, 1, 2, 3, 3, 3)


def test_user_action_named_tick_is_not_a_clock_tick():
    trace = failure(OwnTick)
    assert StateView.default(trace).clock == ()
    assert [change.path for change in StateView.default(trace).changes_at(1)] == ["count"]
