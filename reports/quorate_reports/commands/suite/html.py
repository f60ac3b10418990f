"""The HTML report of a suite run: the answer, the summary, each check and each counterexample."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from markupsafe import Markup

from quorate.analyses.suite.behavior import BehaviorChange
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.trace import Trace
from quorate.execution.trace_files.stored_paths import stored_command, stored_path
from quorate.host.interrupt import abort_if_overdue
from quorate.language.loading.finder import split_spec
from quorate_reports.commands.prove.validation import describe_reach
from quorate_reports.commands.suite.lost_proof import obligation_traces
from quorate_reports.commands.suite.proof_sections import proof_sections
from quorate_reports.commands.suite.report import SuiteReport, count_checks, count_results, list_findings
from quorate_reports.diagrams.sequence.diagram import default_diagram
from quorate_reports.html.jinja_env import embedded_json, render_page
from quorate_reports.html.provenance import describe_provenance
from quorate_reports.html.timeline import TimelineEntry, build_timeline
from quorate_reports.html.trace_drawing import TraceLead, build_lead, diagram_to_inline_svg
from quorate_reports.html.traces import TraceView, build_trace_views
from quorate_reports.text.console import BAD, GOOD, WARN
from quorate_reports.text.steps import step_to_text
from quorate_reports.text.values import printable
from quorate_reports.text.wording import CSS_CLASSES, VERDICT_MARKS, first_paragraph, format_duration, trace_style

REPORT_FILENAME = "test-report.html"


@dataclass(frozen=True)
class TraceFigure:
    """Template data for a trace that is drawn without the step viewer. The fields match those of `TraceView`."""

    title: str
    doc: str
    reasons: tuple[str, ...]
    is_false: bool
    lead: TraceLead
    drawing: Markup
    timeline: tuple[TimelineEntry, ...]
    is_good: bool
    tone: str
    loop: int | None
    returns: bool


@dataclass(frozen=True)
class CheckRow:
    """Template data for one check. `anchor` is the id of the section with its details, or empty."""

    name: str
    anchor: str
    style: str
    verdict: str
    states: str
    time: str


@dataclass(frozen=True)
class CheckGroup:
    """Template data for the checks of one protocol."""

    name: str
    totals: str
    has_passed: bool
    rows: tuple[CheckRow, ...]


@dataclass(frozen=True)
class FailureSection:
    """Template data for a check with an unexpected result. Only the first failure of a model gets the step `viewer`."""

    anchor: str
    name: str
    lines: tuple[str, ...]
    error: str
    check_to_add: str
    command: str
    viewer: TraceView | None
    figure: TraceFigure | None


@dataclass(frozen=True)
class ChangeSection:
    """Template data for a difference from the baseline, with the heading, last step and figure of each execution."""

    anchor: str
    name: str
    lines: tuple[str, ...]
    command: str
    executions: tuple[tuple[str, str, TraceFigure], ...]


@dataclass(frozen=True)
class ViolationSection:
    """Template data for an expected violation. `bug` is the first paragraph of a broken variant's docstring."""

    anchor: str
    name: str
    bug: str
    command: str
    viewer: TraceView


def render_suite_page(report: SuiteReport) -> str:
    """Render a run as a self-contained HTML page."""
    # Names are unique only within a suite, and a run can have several.
    anchors = {id(outcome.check): f"check-{number}" for number, outcome in enumerate(report.outcomes, start=1)}
    expected = [outcome for outcome in report.outcomes if outcome.is_expected_violation]
    viewers = _build_viewers([*report.featured_failures, *expected])
    failures = _failure_sections(report, anchors, viewers)
    changes = [_change_section(change, anchors[id(change.checks[0].check)]) for change in report.result.changes]
    known = [_violation_section(item, anchors, viewers) for item in expected if item.check.is_known_violation]
    variants = [_violation_section(item, anchors, viewers) for item in expected if item.check.is_broken_variant]
    linked = {section.anchor for section in failures} | {section.anchor for section in (*known, *variants)}
    links = {key: anchor for key, anchor in anchors.items() if anchor in linked}
    for change, section in zip(report.result.changes, changes, strict=True):
        links |= {id(check.check): section.anchor for check in change.checks}
    reaches = [outcome.proof.validation.second_induction for outcome in report.outcomes if outcome.proof is not None]
    return render_page(
        "suite.html",
        script="report.js",
        title=printable(f"{stored_path(report.result.name)}: {report.headline}"),
        suite=printable(stored_path(report.result.name)),
        headline=printable(report.headline),
        style_of_answer=report.style,
        totals=count_checks(report),
        summary=report.summary,
        notes=[printable(note) for note in report.notes(verbose=True)],
        confirmations=[printable(describe_reach(reach)) for reach in reaches if reach and reach.instance],
        claim_changes=report.claim_changes,
        failures=failures,
        departures=[(printable(item.rule), _figure(item.trace)) for _, item in report.result.departures],
        changes=changes,
        known_violations=known,
        variants=variants,
        groups=list(_check_groups(report.outcomes, links)),
        proofs=list(proof_sections(report.outcomes)),
        provenance=describe_provenance(_source_files(report.outcomes)),
        tones=CSS_CLASSES,
        marks=VERDICT_MARKS,
        reproduce=printable(stored_command(report.reproduce)),
        data=embedded_json({viewer.name: viewer.data for viewer in viewers.values()}),
    )


def _source_files(outcomes: Sequence[CheckOutcome]) -> list[Path]:
    """Return the suites, and those of their models that are given by path."""
    suites = [outcome.check.origin.suite for outcome in outcomes]
    models = [Path(split_spec(outcome.check.spec)[0]) for outcome in outcomes]
    return [file.resolve() for file in dict.fromkeys((*suites, *models)) if file.is_file()]


def _build_viewers(outcomes: Sequence[CheckOutcome]) -> dict[int, TraceView]:
    """Return a view of each outcome's counterexample, by the identity of its check."""
    views = build_trace_views([outcome.counterexample for outcome in outcomes if outcome.counterexample is not None])
    return dict(zip((id(outcome.check) for outcome in outcomes), views, strict=True))


def _failure_sections(
    report: SuiteReport, anchors: dict[int, str], viewers: dict[int, TraceView]
) -> list[FailureSection]:
    sections = []
    for outcome in report.failures:
        viewer = viewers.get(id(outcome.check))
        trace = next(iter(obligation_traces(outcome)), outcome.counterexample)
        section = FailureSection(
            anchor=anchors[id(outcome.check)],
            name=printable(outcome.check.label),
            lines=_printable_lines(list_findings(outcome)),
            error="\n".join(_printable_lines((outcome.error or "").splitlines())),
            check_to_add="\n".join(_printable_lines((outcome.check_to_add or "").splitlines())),
            command=printable(outcome.check.command),
            viewer=viewer,
            figure=None if trace is None or viewer is not None else _figure(trace),
        )
        sections.append(section)
    return sections


def _change_section(change: BehaviorChange, anchor: str) -> ChangeSection:
    # A diagram draws only some variables, so the step that differs is also given as text.
    executions = tuple(
        (heading, step_to_text(trace, len(trace.steps) - 1), _figure(trace)) for heading, trace in change.executions
    )
    lines = _printable_lines(change.lines)
    return ChangeSection(
        f"{anchor}-change", printable(change.title), lines, printable(change.command or ""), executions
    )


def _violation_section(
    outcome: CheckOutcome, anchors: dict[int, str], viewers: dict[int, TraceView]
) -> ViolationSection:
    check = outcome.check
    name = check.label if check.is_known_violation else check.model
    bug = "" if outcome.model is None or check.is_known_violation else first_paragraph(outcome.model.doc)
    return ViolationSection(anchors[id(check)], printable(name), bug, printable(check.command), viewers[id(check)])


def _figure(trace: Trace) -> TraceFigure:
    abort_if_overdue()
    diagram = default_diagram(trace)
    return TraceFigure(
        diagram.headline,
        diagram.doc,
        diagram.reasons,
        diagram.is_false,
        build_lead(diagram),
        diagram_to_inline_svg(diagram),
        build_timeline(diagram),
        diagram.is_witness,
        CSS_CLASSES[trace_style(trace)],
        trace.loop,
        trace.returns(),
    )


def _check_groups(outcomes: Sequence[CheckOutcome], links: dict[int, str]) -> Iterator[CheckGroup]:
    """Group the checks by the shipped protocol, package or file that has their model."""
    groups: dict[str, list[CheckOutcome]] = {}
    for outcome in outcomes:
        file = Path(split_spec(outcome.check.model)[0])
        packages = [part for part in file.parents[:-1] if (outcome.check.origin.folder / part / "__init__.py").exists()]
        name = (packages[-1] if packages else file).as_posix()
        groups.setdefault(name if outcome.check.origin.has_baseline else outcome.check.origin.suite.stem, []).append(
            outcome
        )
    for name, members in groups.items():
        has_passed = all(outcome.is_as_expected for outcome in members)
        rows = tuple(_check_row(outcome, links.get(id(outcome.check), "")) for outcome in members)
        yield CheckGroup(printable(name), "; ".join(count_results(members)), has_passed, rows)


def _check_row(outcome: CheckOutcome, anchor: str) -> CheckRow:
    if outcome.is_as_expected:
        style = GOOD
    else:
        style = BAD if outcome.is_unexpected_violation or outcome.error else WARN
    states = "" if outcome.counts is None else f"{outcome.counts.distinct:,}"
    time = format_duration(outcome.seconds) if outcome.has_run else ""
    return CheckRow(printable(outcome.check.label), anchor, style, outcome.label, states, time)


def _printable_lines(lines: Sequence[str]) -> tuple[str, ...]:
    return tuple(map(printable, lines))
