"""A trace of twice the length takes twice the work, in each way in which it can be shown or run again.

Some hundred states were fine, and eight thousand took half a minute. Lines of Python are counted here, not seconds.
"""

import sys
from dataclasses import replace

import pytest

from quorate import Int, Map, Message, Model, Network, Node, action, receive, require
from quorate.data.trace import StepData, Trace
from quorate.execution.native_run import Run
from quorate.execution.participants import Participants
from quorate.execution.rerun import rerun
from quorate_reports.diagrams.sequence import layout
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid
from quorate_reports.diagrams.sequence.svg import sequence_svg
from quorate_reports.diagrams.sequence.text import write_sequence_report
from quorate_reports.formats.itf import trace_to_itf
from quorate_reports.formats.itf_reader import trace_from_itf
from quorate_reports.formats.trace_file import trace_from_data, trace_to_data
from quorate_reports.text.console import TextPage
from quorate_reports.text.trace import write_trace_report

LENGTH = 120


class Watched(tuple):
    """Steps that are gone through by lines of Python, so that a copy of all of them is seen, too."""

    __slots__ = ()

    def __iter__(self):
        for number in range(len(self)):
            yield tuple.__getitem__(self, number)


class Ring(Model):
    """Nodes pass a token on."""

    Place = Node(3)
    Token = Message(src=Place, dst=Place)
    network = Network(Token, capacity=3)
    passed = Int(0, 1, init=0)
    seen = Map(Place, Int(0, 1), init=0)

    @action(i=Place, j=Place)
    def send(self, i, j):
        require(i != j)
        self.network.send(self.Token(src=i, dst=j))

    @receive(Token)
    def on_token(self, m):
        self.passed = 1 - self.passed
        self.seen[m.dst] = 1 - self.seen[m.dst]


def long_run(length):
    """A run in which one message waits all the time, another comes and goes, and nodes crash."""
    model = Ring()
    run = Run(model.initial_states()[0])
    for number in range(1, length):
        wanted = "send(p1, p3)" if number == 1 else "on_token(p2)" if number % 2 else "send(p1, p2)"
        run = run.then(next(step for step in model.successors(run.last) if called(step) == wanted))
    trace = Participants(model).trace("run", None, run)
    faults = {3: "crash", 4: "restart", 5: "partition"}
    steps = (replace(step, failure=faults.get(number % 30)) for number, step in enumerate(trace.steps))
    return replace(trace, steps=Watched(steps))


def called(step):
    """A step by the nodes that take part: its arguments, or who receives."""
    ends = [getattr(value, "dst", value) for value in step.arguments.values()]
    return f"{step.action}({', '.join(map(repr, ends))})"


def page():
    return TextPage.in_memory(100)


WAYS = {
    "steps": lambda trace: write_trace_report(page(), trace),
    "sequence": lambda trace: write_sequence_report(page(), trace),
    "svg": lambda trace: sequence_svg(sequence(trace)),
    "mermaid": lambda trace: sequence_to_mermaid(sequence(trace)),
    "json": lambda trace: trace_from_data(trace_to_data(trace)),
    "itf": lambda trace: trace_from_itf(trace_to_itf(trace)),
}


def lines(work, *arguments):
    """The lines of Python that something runs."""
    count = 0

    def traced(frame, event, argument):
        nonlocal count
        count += event == "line"
        return traced

    before = sys.gettrace()
    sys.settrace(traced)
    try:
        work(*arguments)
    finally:
        sys.settrace(before)
    return count


@pytest.fixture(scope="module")
def runs():
    return long_run(LENGTH), long_run(2 * LENGTH)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("way", WAYS)
def test_twice_the_steps_take_twice_the_work(runs, way, monkeypatch):
    monkeypatch.setattr(layout, "FAR", 20)
    one, two = (lines(WAYS[way], run) for run in runs)
    assert one > LENGTH
    assert two < 2.2 * one


class Flip(Model):
    """The smallest model with a long run."""

    n = Int(0, 1, init=0)

    @action()
    def flip(self):
        self.n = 1 - self.n


@pytest.mark.slow
def test_a_run_of_twice_the_length_takes_twice_the_work_to_follow():
    states = [StepData("flip", {}, {"n": number % 2}) for number in range(1600)]
    one, two = (lines(rerun, Flip(), Trace("Flip", {}, "run", None, tuple(states[:length]))) for length in (800, 1600))
    assert two < 2.2 * one
