"""A counterexample shows a cause that never changes: an unsaved value, a skipped write or an ignored message. The
expected values follow from reading each model."""

import enum
import json
import re
from dataclasses import replace

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Seq,
    action,
    check,
    eventually,
    invariant,
    receive,
    recoverable,
    require,
    violates,
)
from quorate.data.trace import StepData, Trace
from quorate.data.verdict import Inconclusive
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_json
from quorate_reports.diagrams.palette import SHADE_COUNT
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.overview import build_overview
from quorate_reports.diagrams.sequence.overview_layout import overview_panels
from quorate_reports.diagrams.sequence.shapes import Text
from quorate_reports.diagrams.sequence.text import write_sequence
from quorate_reports.text.console import TextPage
from quorate_reports.text.trace import trace_to_text

pytestmark = pytest.mark.slow


def counterexample(model):
    return check(model(), threads=1).verdict.trace


def remarks(trace):
    return {trace.steps[cause.step].action: cause.remark for cause in trace.causes if cause.remark}


def drawn(trace):
    return {value.variable for value in build_diagram(trace).rows[-1].lane_values[0]}


class Disk(Model):
    Server = Node(2)
    a = Map(Server, Bool(), init=False)
    b = Map(Server, Bool(), init=False)
    c = Map(Server, Bool(), init=False)
    log = Map(Server, Int(0, 1), init=0)
    acked = Map(Server, Int(0, 1), init=0)
    dirty = Map(Server, Bool(), init=False)
    flushed = Map(Server, Int(0, 1), init=0)

    @action(s=Server)
    def write(self, s):
        self.log[s] = 1
        self.a[s] = self.b[s] = self.c[s] = True

    @action(s=Server)
    def commit(self, s):
        self.acked[s] = min(self.log[s], self.flushed[s])

    @action(s=Server)
    def restart(self, s):
        self.log[s] = self.flushed[s]

    @invariant
    def kept(self):
        return all(self.acked[s] <= self.log[s] for s in self.Server)


class CommitsEarly(Disk):
    expected = violates("kept")

    def commit(self, s):
        self.acked[s] = self.log[s]


class NeverDirty(Disk):
    def commit(self, s):
        if self.dirty[s]:
            self.flushed[s] = self.log[s]
        if self.dirty[s]:
            self.a[s] = False
        self.acked[s] = self.log[s]


def test_a_constant_that_the_edit_stopped_reading_outranks_values_that_only_change():
    trace = counterexample(CommitsEarly)
    assert ("flushed", "s1") in trace.causes[0].cells
    assert {"flushed", "log", "acked"} <= drawn(trace)
    assert remarks(trace) == {"restart": "sets log[s1] to 0 because flushed[s1] = 0 (from the start)"}


def test_a_skipped_write_is_named_with_its_condition_in_the_text_and_the_overview():
    trace = counterexample(NeverDirty)
    skip = "skips flushed[s1] = 1 because not dirty[s1]"
    assert remarks(trace)["commit"] == skip
    assert skip in trace_to_text(trace)
    assert {"flushed", "dirty"} <= drawn(trace)
    # The overview has at least five panels.
    longer = replace(trace, steps=(*trace.steps, *trace.steps[-1:] * 3))
    panels = overview_panels(build_diagram(longer), max_short=0)
    assert skip in " ".join(shape.content for panel in panels for shape in panel.shapes if isinstance(shape, Text))
    assert trace_from_data(json.loads(trace_to_json(trace))).causes == trace.causes


class HarmlessSkip(Model):
    x = Int(0, 3, init=0)
    phase = Int(0, 2, init=0)
    is_fast = Bool(init=False)
    result = Int(0, 3, init=0)

    @action
    def prepare(self):
        require(self.phase == 0)
        self.phase = 1
        if self.is_fast:
            self.x = 1

    @action
    def finish(self):
        require(self.phase == 1)
        self.phase = 2
        self.result = 3 if self.x < 2 else 0

    @invariant
    def small(self):
        return self.result < 3


def test_a_skipped_write_that_would_not_avert_the_violation_gets_no_remark():
    trace = counterexample(HarmlessSkip)
    assert any(("x",) in cause.cells for cause in trace.causes)
    assert remarks(trace) == {}


class Tally(Model):
    votes = Int(0, 2, init=0)
    is_decided = Bool(init=False)

    @action
    def count(self):
        require(not self.is_decided)
        self.votes += 1
        if self.votes == 2:
            self.is_decided = True

    @invariant
    def undecided(self):
        return not self.is_decided


def test_a_write_that_the_next_step_makes_anyway_gets_no_remark():
    assert remarks(counterexample(Tally)) == {}


class LongEdit(Disk):
    expected = violates("kept")

    def commit(self, s):
        self.acked[s] = self.log[s] + 0
        self.acked[s] = self.log[s] * 1
        self.acked[s] = self.log[s] - 0
        self.acked[s] = self.log[s] // 1
        if self.log[s] > 1:
            self.a[s] = False


def test_a_cut_diff_has_an_ellipsis_and_keeps_the_condition():
    lines = [line.text for line in counterexample(LongEdit).divergence.lines if not line.is_removed]
    assert lines[2:] == ["…", "if self.log[s] > 1:"]


class Stream(Model):
    Server = Node(2)
    Snap = Message(src=Server, dst=Server)
    net = Network(Snap, order="fifo", capacity=1)
    has_sent = Bool(init=False)
    is_done = Bool(init=False)

    @action(s=Server, t=Server, fair="weak")
    def stream(self, s, t):
        require(s != t and not self.has_sent)
        self.has_sent = True
        self.net.send(self.Snap(src=s, dst=t))

    @receive(Snap, fair="weak")
    def on_snap(self, m):
        self.is_done = True

    @action(s=Server)
    def power_off(self, s):
        self.net.clear(dst=s)

    @eventually
    def finishes(self):
        return self.is_done


def test_a_caption_names_the_step_that_empties_a_link():
    trace = counterexample(Stream)
    longer = replace(trace, steps=(*trace.steps, *[replace(trace.steps[-1], action="idle")] * 4), loop=None)
    captions = [line for panel in build_overview(build_diagram(longer), 0) for line in panel.caption]
    assert any("power_off, Snap is lost" in line for line in captions)


class Idle(Model):
    x = Int(0, 1, init=0)
    is_down = Bool(init=False)

    @action
    def crash(self):
        self.is_down = True

    @eventually
    def advances(self):
        return self.x == 1


class Lazy(Idle):
    @action
    def work(self):
        self.x = 1


def test_a_crash_is_not_listed_as_enabled_and_does_not_make_the_run_stuck():
    assert not any("enabled" in reason for reason in counterexample(Idle).reasons)
    assert any(reason.startswith("work is enabled") for reason in counterexample(Lazy).reasons)


def test_an_abbreviated_loop_keeps_an_ignored_message():
    message = {"tag": "Vote", "value": {}}
    steps = [StepData("count" * 20, {}, {"n": number % 200}) for number in range(201)]
    steps[100] = StepData("on_vote", {"m": message}, steps[99].state, received=message)
    text = trace_to_text(Trace("Loop", {}, "eventually", "ends", tuple(steps), loop=0))
    assert "omitted" in text
    assert "on_vote" in text


class Stranded(Model):
    Server = Node(2)
    Ping = Message(src=Server, dst=Server)
    net = Network(Ping, duplicates=False, loss=True, capacity=2, late=0)
    is_broken = Bool(init=False)
    is_done = Bool(init=False)

    @action(a=Server, b=Server)
    def ping(self, a, b):
        require(a != b)
        self.net.send(self.Ping(src=a, dst=b))

    @receive(Ping)
    def on_ping(self, m):
        self.is_done = not self.is_broken

    @action
    def break_for_good(self):
        self.is_broken, self.is_done = True, False

    @recoverable
    def can_finish(self):
        return self.is_done


def test_an_inconclusive_recoverable_shows_the_run_to_a_stranded_state():
    verdict = check(Stranded(), threads=1).verdict
    assert isinstance(verdict, Inconclusive)
    assert [step.action for step in verdict.why.run.steps[1:]] == ["break_for_good"]
    assert verdict.why.run.is_undecided


class Phase(enum.Enum):
    IDLE, BUSY = range(2)


class Colors(Model):
    Client = Node(1)
    Server = Node(1)
    phase = Map(Client, Phase, init=Phase.IDLE)
    mode = Map(Server, Phase, init=Phase.IDLE)
    replicated_entries = Map(Server, Seq(Int(0, 8), 3), init=[])

    @action(c=Client, s=Server)
    def request(self, c, s):
        self.phase[c] = self.mode[s] = Phase.BUSY
        self.replicated_entries[s] = [8, 4, 6]

    @invariant
    def idle(self):
        return all(not self.replicated_entries[s] for s in self.Server)


def test_variables_do_not_share_a_color():
    values = [value for row in build_diagram(counterexample(Colors)).rows for lane in row.lane_values for value in lane]
    uses = {(value.shade, value.variable) for value in values if value.kind == "enum"}
    uses |= {(SHADE_COUNT - 1 - cell.shade, value.variable) for value in values for cell in value.cells}
    assert len(uses) == len(dict(uses)) == 7


@pytest.mark.parametrize("width", [30, 36, 44, 60])
def test_the_terminal_diagram_breaks_no_name(width):
    page = TextPage.in_memory(width)
    write_sequence(page, build_diagram(counterexample(Colors)))
    assert set(re.findall(r"\brepl\w*", page.text())) == {"replicated_entries"}


class Unfinished(Model):
    """A base class whose step must set `value` to 2."""

    value = Option(Int(0, 3), init=1)
    offer = Option(Int(0, 3), init=None)
    term = Int(0, 3, init=0)
    is_done = Bool(init=False)

    @action
    def step(self):
        require(not self.is_done)
        self.body()
        self.is_done = True

    def catch_up(self):
        self.term = 2
        return self.is_done

    @invariant
    def is_set(self):
        return not self.is_done or self.value == 2


class Binds(Unfinished):
    def body(self):
        if (term := self.term) > 2:
            self.value = term


class WritesInItsTest(Unfinished):
    def body(self):
        if self.catch_up():
            self.value = self.term


class RollsBack(Unfinished):
    def body(self):
        self.value = 2
        if self.term == 0:
            self.value = 1


class GuardsAgainstNone(Unfinished):
    def body(self):
        if self.offer is not None:
            self.value = self.offer


class Exits(Unfinished):
    def body(self):
        if self.term > 2:
            raise SystemExit


@pytest.mark.never_sampled
@pytest.mark.parametrize("model", [Binds, WritesInItsTest, RollsBack, GuardsAgainstNone, Exits])
def test_a_forced_branch_neither_invents_a_write_nor_ends_the_process(model):
    assert not any(cause.remark.startswith("skips") for cause in counterexample(model).causes)
