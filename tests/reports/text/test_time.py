"""How a trace shows time: each tick once, not as a change of every timer."""

from quorate import Int, Map, Model, Node, Timer, action, check, invariant, require
from quorate_reports.commands.show.view_options import view_of
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.formats.itf import trace_to_itf
from quorate_reports.formats.itf_reader import trace_from_itf
from quorate_reports.formats.trace_file import trace_from_data, trace_to_data
from quorate_reports.text.view import View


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


def test_a_tick_tells_the_time_and_which_timers_are_due():
    """Each tick listed all timers that ran, and the reader had to count."""
    trace = failure(Kitchen)
    view = View.whole(trace)
    assert [step.action for step in trace.steps] == [None, "tick", "tick", "tick", "eat", "eat"]
    assert view.clock == (0, 1, 2, 3, 3, 3)
    assert [change.place for change in view.changes(2)] == ["time"]
    assert [change.place for change in view.changes(3)] == ["time", "clock[e1]", "clock[e2]"]
    assert [change.place for change in view.changes(4)] == ["clock[e1]", "eaten"]


def test_a_timer_that_is_asked_for_is_shown_as_it_runs():
    view = view_of(failure(Kitchen), only=["clock"])
    assert [change.place for change in view.changes(1)] == ["clock[e1]", "clock[e2]"]


def test_time_has_a_lane():
    diagram = sequence(failure(Kitchen))
    time = [lane.name for lane in diagram.lanes].index("time")
    assert [row.lane == time for row in diagram.rows] == [False, True, True, True, False, False]


def test_trace_files_keep_the_time():
    trace = failure(Kitchen)
    for again in (trace_from_data(trace_to_data(trace)), trace_from_itf(trace_to_itf(trace))):
        assert View.whole(again).clock == (0, 1, 2, 3, 3, 3)


def test_an_action_that_is_only_called_tick_is_one_like_any_other():
    trace = failure(OwnTick)
    assert View.whole(trace).clock == ()
    assert [change.place for change in View.whole(trace).changes(1)] == ["count"]
