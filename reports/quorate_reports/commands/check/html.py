"""The report of a check as a single, self-contained HTML file."""

import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path, PurePath

from markupsafe import Markup

from quorate.data.errors import join_names
from quorate.data.reasons.advice import AdviceNote, describe_note
from quorate.data.reasons.inconclusive import StoppedAtFault, StoppedAtViolation
from quorate.data.reasons.size_advice import describe_size_advice
from quorate.data.reasons.symmetry import describe_full_graph_use
from quorate.data.results import CheckResult, PropertyResult, action_labels
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Proof, Violated, run_to_bound
from quorate.execution.trace_files.stored_paths import stored_command
from quorate.language.model import Model
from quorate.language.source.locations import is_library_path
from quorate_reports.commands.check.plots import depth_histogram, proportion_bar
from quorate_reports.html.jinja_env import embedded_json, render_page
from quorate_reports.html.networks import describe_networks
from quorate_reports.html.provenance import describe_provenance
from quorate_reports.html.traces import build_trace_views
from quorate_reports.text.coverage import UNDECIDED_NOTE, describe_untaken_actions, suspicious_conditions
from quorate_reports.text.details import detailed_verdict, verdict_remark
from quorate_reports.text.proof_scope import format_limits
from quorate_reports.text.properties import DELIVERY_NOTE, doc_summary, group_properties
from quorate_reports.text.result import counterexamples, format_headline
from quorate_reports.text.scope import format_statistics, reduction_lines
from quorate_reports.text.step_labels import with_step_labels
from quorate_reports.text.values import format_value, printable
from quorate_reports.text.wording import (
    CSS_CLASSES,
    bound_location,
    describe_uncaught_errors,
    format_bytes,
    format_duration,
    format_rate,
    format_z3_result,
    proof_style,
    verdict_style,
)


@dataclass(frozen=True)
class PropertyRow:
    """A row of the HTML property table. `tone` and `z3_tone` are CSS classes; `trace` names the trace to link to."""

    name: str
    kind: str
    doc: str
    verdict: str
    tone: str
    z3: str
    z3_tone: str
    remarks: tuple[str, ...]
    trace: str | None


@dataclass(frozen=True)
class ActionRow:
    """A row of the action coverage table; `share` is an SVG bar for the number of generated steps."""

    name: str
    enabled: int
    generated: int
    share: Markup


@dataclass(frozen=True)
class ConditionRow:
    """A row of the table of conditions with suspicious coverage, such as a guard that was never true."""

    suspicion: str
    tone: str
    place: str
    text: str


def check_to_html(
    result: CheckResult, *, reproduce: str, notes: Sequence[AdviceNote] = (), model: Model | None = None
) -> str:
    """Render a check's result as a self-contained HTML page that is also readable without JavaScript.

    `reproduce` is the command that repeats the check, and `notes` are caveats shown with the verdict. Given `model`,
    each step of a trace also lists the steps that could follow it.
    """
    result = with_step_labels(result, action_labels(result))
    traces = collect_traces(result)
    views = build_trace_views(traces, model)
    names = {id(trace): view.name for trace, view in zip(traces, views, strict=True)}
    undecided: dict[str, list[str]] = {}
    listed = []
    for item in result.properties:
        if reason := _early_stop_reason(item, result):
            undecided.setdefault(reason, []).append(printable(item.name))
        else:
            listed.append(item)
    groups = [
        (group, [_property_row(item, result, names) for item in group.properties]) for group in group_properties(listed)
    ]
    rows = [row for _, group_rows in groups for row in group_rows]
    is_violated = isinstance(result.verdict, Violated)
    has_deadlock_check = any(item.kind == "deadlock" for item in result.properties)
    return render_page(
        "report.html",
        script="report.js",
        title=f"{printable(result.model)}: {format_headline(result)}",
        model=printable(result.model),
        parameters=[(printable(name), format_value(value)) for name, value in result.parameters.items()],
        headline=format_headline(result),
        sign={"good": "✓", "bad": "✗"}.get(CSS_CLASSES[verdict_style(result.verdict)], "?"),
        tone=CSS_CLASSES[verdict_style(result.verdict)],
        is_violated=is_violated,
        networks=describe_networks(model),
        # After a reduction, the notes already list deadlock.
        omits_deadlock=not (is_violated or has_deadlock_check or result.not_checked),
        searched=format_statistics(result),
        limits=format_limits(result.scope.limits),
        notes=[
            *reduction_lines(result),
            *describe_uncaught_errors(result.uncaught_errors),
            *(printable(describe_note(note)) for note in notes),
            *([_as_paragraph(describe_size_advice(result.advice))] if result.advice else []),
        ],
        warnings=[printable(warning) for warning in result.warnings],
        facts=_statistics_rows(result),
        groups=groups,
        undecided=undecided,
        # The table adds nothing if the only property is already shown with its trace.
        has_table=len(rows) > 1 or any(not row.trace or row.z3 or row.remarks for row in rows),
        has_z3=any(row.z3 for row in rows),
        actions=_action_rows(result) if result.has_exact_counts else [],
        untaken=describe_untaken_actions(result),
        undecided_note=UNDECIDED_NOTE if result.undecided_coverage else "",
        has_counts=result.has_exact_counts,
        cuts=[(cut.count, bound_location(cut), printable(cut.condition)) for cut in result.cuts],
        conditions=_condition_rows(result),
        is_partial=result.states.left_on_queue > 0,
        unchanged=[printable(name) for name in result.unchanged],
        growth=result.growth,
        levels=depth_histogram(result.levels),
        traces=views,
        data=embedded_json({view.name: view.data for view in views}),
        reproduce=printable(stored_command(reproduce)),
        provenance=describe_provenance(() if model is None else _source_files(model)),
    )


def _source_files(model: Model) -> list[Path]:
    """Return the file of the most derived class that Quorate did not generate, if there is one."""
    files = (getattr(sys.modules.get(cls.__module__), "__file__", None) for cls in type(model).__mro__)
    return [Path(file) for file in files if file and not is_library_path(file)][:1]


def collect_traces(result: CheckResult) -> list[Trace]:
    """Return the counterexamples, starting with the verdict's, then any run to a bound, then the witnesses."""
    witnesses = [item.witness for item in result.properties if item.witness is not None and item.is_applicable]
    undecided = [] if (run := run_to_bound(result.verdict)) is None else [run]
    return [*counterexamples(result), *undecided, *witnesses]


def _early_stop_reason(item: PropertyResult, result: CheckResult) -> str:
    """Return why the search stopped before it decided a property, or "" if there is more to report on the property."""
    verdict = item.verdict
    if not isinstance(verdict, Inconclusive) or item.witness is not None or item.cannot_fail is not None:
        return ""
    is_early_stop = verdict == result.verdict or isinstance(verdict.why, StoppedAtViolation | StoppedAtFault)
    return printable(verdict.reason) if is_early_stop and _reported_proof(item, result) is None else ""


def _reported_proof(item: PropertyResult, result: CheckResult) -> Proof | None:
    """Return z3's result, except "unknown" once the search has an answer, which it would only seem to weaken."""
    is_answered = isinstance(item.verdict, Holds | HoldsWithinBounds) or isinstance(result.verdict, Violated)
    return None if is_answered and item.proof is not None and item.proof.status == "unknown" else item.proof


def _property_row(item: PropertyResult, result: CheckResult, view_names: dict[int, str]) -> PropertyRow:
    witness = item.witness if item.is_applicable else None
    trace = item.verdict.trace if isinstance(item.verdict, Violated) else witness
    verdict, style = detailed_verdict(item)
    proof = _reported_proof(item, result)
    return PropertyRow(
        name=printable(item.name),
        kind=item.kind.replace("_", " "),
        doc=doc_summary(item),
        verdict=verdict,
        tone=CSS_CLASSES[style],
        z3="" if proof is None else format_z3_result(proof),
        z3_tone="" if proof is None else CSS_CLASSES[proof_style(proof)],
        remarks=_property_remarks(item, result),
        trace=None if trace is None else view_names.get(id(trace)),
    )


def _property_remarks(item: PropertyResult, result: CheckResult) -> tuple[str, ...]:
    """Return the remarks under a property: the reason for a non-obvious verdict, and why z3 gave no answer."""
    verdict, proof = item.verdict, _reported_proof(item, result)
    inconclusive = printable(verdict.reason) if isinstance(verdict, Inconclusive) and verdict != result.verdict else ""
    reason = proof.reason if proof is not None and proof.status == "unknown" else None
    unsolved = f"z3 was inconclusive: {printable(reason)}" if reason else ""
    used = proof.lemmas if proof is not None and proof.status == "inductive" else ()
    lemmas = f"proved with {', '.join(used)}" if used else ""
    delivery = DELIVERY_NOTE if item.assumes_delivery else ""
    return tuple(text for text in (verdict_remark(item), delivery, inconclusive, unsolved, lemmas) if text)


def _as_paragraph(advice: str) -> str:
    """Join the lines of some advice. An indented line is code, which ends its sentence."""
    lines = (f"`{line.strip()}`." if line.startswith(" ") else line for line in advice.split("\n"))
    return printable(" ".join(lines))


def _statistics_rows(result: CheckResult) -> list[tuple[str, str, str]]:
    """Return the search statistics as (label, value, remark) rows, using TLC's terms."""
    states, seconds = result.states, result.seconds
    speed = f"{format_rate(states.distinct / seconds.explore)} distinct states/s" if seconds.explore > 0 else ""
    phases = {"load": seconds.load, "compile": seconds.compile, "explore": seconds.explore}
    times = ", ".join(f"{phase} {format_duration(duration)}" for phase, duration in phases.items())
    if not result.has_exact_counts:
        return [
            ("stored states", f"{states.distinct:,}", "by the covering search; more states are reachable"),
            ("time", format_duration(seconds.total), times),
            ("memory", format_bytes(result.memory_bytes), ""),
        ]
    rows = [
        ("distinct states", f"{states.distinct:,}", f"{states.generated:,} generated"),
        ("depth", f"{states.depth:,}", "states on the longest shortest path"),
        ("left on queue", f"{states.left_on_queue:,}", "states not expanded"),
        ("pruned", f"{states.cut:,}", "steps that exceed a bound"),
        ("terminal", f"{states.terminal:,}", "states with no enabled step"),
        ("time", format_duration(seconds.total), times),
        ("memory", format_bytes(result.memory_bytes), speed),
    ]
    if result.symmetry is not None and result.symmetry.nodes:
        nodes = printable(join_names(result.symmetry.nodes))
        rows.append(("states stored", f"{result.symmetry.kept:,}", f"symmetry reduction over {nodes}"))
        rows += [
            ("not reduced", printable(use.name), describe_full_graph_use(use)) for use in result.symmetry.full_graph
        ]
    audit = result.audit
    if audit is not None:
        scope = "all" if audit.all else "a sample"
        agreement = f"{scope}; the interpreter agrees on {audit.successors:,} steps, z3 on {audit.z3_states:,}"
        rows.append(("audited states", f"{audit.states:,}", agreement))
    return rows


def _action_rows(result: CheckResult) -> list[ActionRow]:
    maximum = max((action.generated for action in result.actions), default=0)
    return [
        ActionRow(printable(action.label), action.enabled, action.generated, proportion_bar(action.generated, maximum))
        for action in result.actions
    ]


def _condition_rows(result: CheckResult) -> list[ConditionRow]:
    return [
        ConditionRow(
            suspicion=gap,
            tone="quiet" if point.suspicion == "never false" else "warn",
            place=f"{PurePath(point.span.path).name}:{point.span.line}",
            text=printable(f"{point.kind}: {point.condition}"),
        )
        for gap, point in suspicious_conditions(result)
    ]
