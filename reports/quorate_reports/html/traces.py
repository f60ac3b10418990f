"""View models for the HTML trace viewer: one view per step, with the violating step marked."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from markupsafe import Markup

from quorate.data.trace import Fault, Trace
from quorate.execution.trace_files.stored_paths import stored_span
from quorate.execution.trace_files.trace_file import trace_file_stem, trace_to_data
from quorate.host.interrupt import abort_if_overdue
from quorate.language.model import Model
from quorate_reports.diagrams.sequence.diagram import build_diagram, default_diagram
from quorate_reports.html.interactive_walk import ModelExplorer, NextStepMenu
from quorate_reports.html.jinja_env import embedded_json, render_page
from quorate_reports.html.networks import describe_recorded_loss
from quorate_reports.html.provenance import describe_provenance
from quorate_reports.html.state_table import StateTable, build_state_tables
from quorate_reports.html.timeline import TimelineEntry, build_timeline
from quorate_reports.html.trace_drawing import TraceLead, build_lead, diagram_to_inline_svg
from quorate_reports.text.values import Change, format_step, format_value, printable
from quorate_reports.text.view import StateView
from quorate_reports.text.wording import CSS_CLASSES, VERDICT_MARKS, WITNESS_KINDS, trace_style


@dataclass(frozen=True)
class StepView:
    """Template data for one step of a trace: its label, changes, resulting state and possible `next` steps.

    `tables` shows the state, and is empty for a failing step. `mark` is "bad", "good", "warn", "loop" or empty.
    `has_title` means that the label is a custom title, which already describes the changes.
    """

    label: str
    changes: tuple[Change, ...]
    tables: tuple[StateTable, ...]
    mark: str = ""
    closes_lasso: bool = False
    next: NextStepMenu | None = None
    has_title: bool = False
    source_line: str = ""


@dataclass(frozen=True)
class TraceView:
    """Template data for a trace. `name` is unique in the page, `title` states the claim, and `reasons` explain it.
    `loop` is the index where a lasso's cycle starts, and `returns` is true if the last state repeats that state."""

    name: str
    title: str
    doc: str
    is_good: bool
    tone: str
    sign: str
    steps: tuple[StepView, ...]
    loop: int | None
    returns: bool
    reasons: tuple[str, ...]
    is_false: bool
    source: str
    values: tuple[tuple[str, str], ...]
    lead: TraceLead
    drawing: Markup
    timeline: tuple[TimelineEntry, ...]
    data: dict[str, Any]


def build_trace_views(traces: Sequence[Trace], model: Model | None = None) -> tuple[TraceView, ...]:
    """Build uniquely named views of traces. Given `model`, each step also lists the steps that could follow it."""
    explorer = None if model is None else ModelExplorer(model)
    counts: dict[str, int] = {}
    views = []
    for trace in traces:
        abort_if_overdue()
        stem = trace_file_stem(trace)
        counts[stem] = counts.get(stem, 0) + 1
        name = stem if counts[stem] == 1 else f"{stem}-{counts[stem]}"
        views.append(_build_trace_view(trace, name, explorer))
    return tuple(views)


def trace_to_html(trace: Trace, shown: StateView | None = None) -> str:
    """Render a trace as a self-contained HTML page. `shown` selects the variables of its diagram and its changes."""
    view = _build_trace_view(trace, trace_file_stem(trace), None, shown)
    return render_page(
        "single_trace.html",
        script="report.js",
        title=f"{printable(trace.model)}: {view.title}",
        model=printable(trace.model),
        parameters=[(printable(name), format_value(value)) for name, value in trace.parameters.items()],
        networks=describe_recorded_loss(trace),
        view=view,
        # A saved trace may be older than the current commit.
        provenance=describe_provenance(),
        data=embedded_json({view.name: view.data}),
    )


def _build_trace_view(
    trace: Trace, name: str, explorer: ModelExplorer | None, view: StateView | None = None
) -> TraceView:
    fault = trace.fault
    diagram = default_diagram(trace) if view is None else build_diagram(trace, view)
    return TraceView(
        name=name,
        title=diagram.headline,
        doc=diagram.doc,
        is_good=trace.kind in WITNESS_KINDS,
        tone=CSS_CLASSES[trace_style(trace)],
        sign=VERDICT_MARKS[trace_style(trace)],
        steps=_build_step_views(trace, explorer, view or StateView.default(trace)),
        loop=trace.loop,
        returns=trace.returns(),
        reasons=diagram.reasons,
        is_false=diagram.is_false,
        source="" if fault is None else _fault_excerpt(fault),
        values=() if fault is None else tuple((printable(name), printable(value)) for name, value in fault.values),
        lead=build_lead(diagram),
        drawing=diagram_to_inline_svg(diagram),
        timeline=build_timeline(diagram),
        data=trace_to_data(trace),
    )


def _build_step_views(trace: Trace, explorer: ModelExplorer | None, view: StateView) -> tuple[StepView, ...]:
    last = len(trace.steps) - 1
    views = []
    path = None if explorer is None else explorer.find_path(trace)
    states = explorer.follow_path(path).states if explorer is not None and path is not None else ()
    for index, step in enumerate(trace.steps):
        before = trace.shown(index - 1) if index else None
        changes = view.changes_at(index) if index else ()
        label = "" if step.action is None else format_step(step)
        closes = trace.returns() and index == last
        mark = "loop" if trace.loop is not None and index >= trace.loop else ""
        if index == last and trace.loop is None and trace.fault is None:
            mark = CSS_CLASSES[trace_style(trace)]
        # Successors are irrelevant after a violation, except that they explain a deadlock.
        is_violation = mark == "bad" and trace.kind != "deadlock"
        next_steps = explorer.next((), states[index]) if explorer is not None and states and not is_violation else None
        tables, has_title = build_state_tables(trace.shown(index), before), bool(step.title)
        source_line = printable(trace.source_lines.get(step.action or "", ""))
        views.append(StepView(label, changes, tables, mark, closes, next_steps, has_title, source_line))
    failing = trace.failing()
    if failing is not None:
        views.append(StepView(format_step(failing), (), (), "bad"))
    return tuple(views)


def _fault_excerpt(fault: Fault) -> str:
    """Format the location and the source line of a runtime error, with a caret under the failing code."""
    if fault.span is None:
        return ""
    place = stored_span(fault.span).place()
    return "\n".join(printable(line) for line in [place, *(f"  {line}" for line in fault.span.excerpt())])
