"""Rendering and replay cost, in executed lines, is linear in trace length. Regression: long traces were slow."""

import sys
from dataclasses import replace

import pytest

from quorate import Int, Map, Message, Model, Network, Node, action, receive, require
from quorate.data.trace import StepData, Trace
from quorate.execution.native_run import Execution
from quorate.execution.rerun import rerun
from quorate.execution.trace_building.participants import Participants
from quorate.execution.trace_files.itf_reader import trace_from_itf
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.diagrams.sequence.text import write_sequence_report
from quorate_reports.formats.itf import trace_to_itf
from quorate_reports.text.console import TextPage
from quorate_reports.text.trace import write_trace_report

LENGTH = 120


class Watched(tuple):
    """A tuple that iterates in Python, so that copying it adds to the line count."""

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
    """Return a trace in which one message stays in transit, another is repeatedly delivered, and nodes crash."""
    model = Ring()
    run = Execution(model.initial_states()[0])
    for number in range(1, length):
        wanted = "send(p1, p3)" if number == 1 else "on_token(p2)" if number % 2 else "send(p1, p2)"
        run = run.extended(next(step for step in model.successors(run.last_state) if called(step) == wanted))
    trace = Participants(model).trace("run", None, run)
    faults = {3: "crash", 4: "restart", 5: "partition"}
    steps = (replace(step, failure=faults.get(number % 30)) for number, step in enumerate(trace.steps))
    return replace(trace, steps=Watched(steps))


def called(step):
    """Format a step as a call, replacing each message argument with its recipient."""
    ends = [getattr(value, "dst", value) for value in step.arguments.values()]
    return f"{step.action}({', '.join(map(repr, ends))})"


def page():
    return TextPage.in_memory(100)


WAYS = {
    "steps": lambda trace: write_trace_report(page(), trace),
    "sequence": lambda trace: write_sequence_report(page(), trace),
    "svg": lambda trace: sequence_to_svg(build_diagram(trace)),
    "mermaid": lambda trace: sequence_to_mermaid(build_diagram(trace)),
    "json": lambda trace: trace_from_data(trace_to_data(trace)),
    "itf": lambda trace: trace_from_itf(trace_to_itf(trace)),
}


def lines(work, *arguments):
    """Return the number of Python lines that `work(*arguments)` executes."""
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
def test_rendering_cost_is_linear_in_trace_length(runs, way):
    cost, doubled_cost = (lines(WAYS[way], run) for run in runs)
    assert cost > LENGTH
    assert doubled_cost < 2.2 * cost


class Flip(Model):
    """The smallest model with a long run."""

    n = Int(0, 1, init=0)

    @action()
    def flip(self):
        self.n = 1 - self.n


@pytest.mark.slow
def test_replay_cost_is_linear_in_trace_length():
    states = [StepData("flip", {}, {"n": number % 2}) for number in range(1600)]
    base, doubled = (
        lines(rerun, Flip(), Trace("Flip", {}, "run", None, tuple(states[:length]))) for length in (800, 1600)
    )
    assert doubled < 2.2 * base
