"""A trace as a page shows it: one view for each state, the failing moment marked."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from markupsafe import Markup

from quorate.data.trace import Fault, Trace
from quorate.language.model import Model
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.formats.trace_file import stem_of, trace_to_data
from quorate_reports.html.interactive_walk import ModelExplorer, OfferedSteps
from quorate_reports.html.jinja_env import embedded_json, render
from quorate_reports.html.state_table import StateTable, state_tables
from quorate_reports.html.trace_drawing import lanes
from quorate_reports.text.values import Change, printable, show, show_step
from quorate_reports.text.view import View
from quorate_reports.text.wording import GOOD_KINDS


@dataclass(frozen=True)
class StepView:
    """A step, what it changed, and the whole state after it, with what can happen `next`.

    A step that fails leads to no state: it has no tables. `mark` is "bad", "good", "loop" or empty. One that
    `is_told` says itself what it does.
    """

    what: str
    changes: tuple[Change, ...]
    tables: tuple[StateTable, ...]
    mark: str = ""
    closes: bool = False
    next: OfferedSteps | None = None
    is_told: bool = False


@dataclass(frozen=True)
class TraceView:
    """A trace with its name among those of the page. `loop` is the index of the state where a lasso's loop begins;
    `returns` says that the last state is that one again. `title` says what it shows, `reasons` why that is so."""

    name: str
    title: str
    doc: str
    is_good: bool
    steps: tuple[StepView, ...]
    loop: int | None
    returns: bool
    reasons: tuple[str, ...]
    is_false: bool
    source: str
    values: tuple[tuple[str, str], ...]
    drawing: Markup
    data: dict[str, Any]


def trace_views(traces: Sequence[Trace], model: Model | None = None) -> tuple[TraceView, ...]:
    """The views of several traces, each under a name of its own; with the model also what else could have happened."""
    walker = None if model is None else ModelExplorer(model)
    used: dict[str, int] = {}
    views = []
    for trace in traces:
        stem = stem_of(trace)
        used[stem] = used.get(stem, 0) + 1
        name = stem if used[stem] == 1 else f"{stem}-{used[stem]}"
        views.append(_view(trace, name, walker))
    return tuple(views)


def trace_html(trace: Trace) -> str:
    """A trace as a page of its own, which needs nothing beside itself."""
    [view] = trace_views([trace])
    return render(
        "alone.html",
        script="report.js",
        title=f"{printable(trace.model)}: {view.title}",
        model=printable(trace.model),
        parameters=[(printable(name), show(value)) for name, value in trace.parameters.items()],
        view=view,
        data=embedded_json({view.name: view.data}),
    )


def _view(trace: Trace, name: str, walker: ModelExplorer | None) -> TraceView:
    fault = trace.fault
    drawn = sequence(trace)
    return TraceView(
        name=name,
        title=drawn.claim,
        doc=drawn.doc,
        is_good=trace.kind in GOOD_KINDS,
        steps=_steps(trace, walker),
        loop=trace.loop,
        returns=trace.returns(),
        reasons=drawn.reasons,
        is_false=drawn.is_false,
        source="" if fault is None else _source(fault),
        values=() if fault is None else tuple((printable(name), printable(value)) for name, value in fault.values),
        drawing=lanes(drawn),
        data=trace_to_data(trace),
    )


def _steps(trace: Trace, walker: ModelExplorer | None) -> tuple[StepView, ...]:
    last = len(trace.steps) - 1
    views, view = [], View.whole(trace)
    path = None if walker is None else walker.path_of(trace)
    states = walker.follow(path).states if walker is not None and path is not None else ()
    for index, step in enumerate(trace.steps):
        before = trace.shown(index - 1) if index else None
        found = view.changes(index) if index else ()
        what = "" if step.action is None else show_step(step)
        closes = trace.returns() and index == last
        mark = "loop" if trace.loop is not None and index >= trace.loop else ""
        if index == last and trace.loop is None and trace.fault is None:
            mark = "good" if trace.kind in GOOD_KINDS else "bad"
        # where a property is violated it does not matter what comes then
        is_over = mark == "bad" and trace.kind != "deadlock"
        next_steps = walker.next((), states[index]) if walker is not None and states and not is_over else None
        tables, is_told = state_tables(trace.shown(index), before), bool(step.title)
        views.append(StepView(what, found, tables, mark, closes, next_steps, is_told))
    failing = trace.failing()
    if failing is not None:
        views.append(StepView(show_step(failing), (), (), "bad"))
    return tuple(views)


def _source(fault: Fault) -> str:
    """The line where a step fails, with its place and a caret."""
    if fault.span is None:
        return ""
    return "\n".join(printable(line) for line in [fault.span.place(), *(f"  {line}" for line in fault.span.excerpt())])
