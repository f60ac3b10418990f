"""The result of a suite run for GitHub Actions: annotations, and a job summary with diagrams."""

import os
import re
from collections.abc import Iterator
from pathlib import Path

from quorate.analyses.suite.behavior import BehaviorChange
from quorate.analyses.suite.checks import ReplayCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import QuorateError, Span, join_names
from quorate.data.nouns import pluralize
from quorate.data.trace import Trace
from quorate.host.optional_step import OptionalStep
from quorate_reports.commands.suite.losses import entries_to_text
from quorate_reports.commands.suite.markdown import format_markdown
from quorate_reports.commands.suite.report import SuiteReport, list_findings
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid
from quorate_reports.formats.github import annotation, definition_spans, suspend_workflow_commands
from quorate_reports.formats.markdown import code_span, escape_markdown
from quorate_reports.text.wording import trace_headline

MAX_ERRORS = 10
"""GitHub shows no more error annotations for a step."""
MAX_SUMMARY_BYTES = 500_000
"""Half of GitHub's limit for a job summary, which leaves room for receipts."""


def write_for_github(report: SuiteReport, text: SuiteTextWriter) -> None:
    """Write the text report and the annotations, and append to the job summary if GitHub provides one."""
    with suspend_workflow_commands(text.page):
        text.write(report)
    annotations: list[str] = []
    with OptionalStep("some annotations are missing", text.report_error):
        annotations.extend(github_annotations(report))
    for line in annotations:
        text.page.verbatim(line)
    if path := os.environ.get("GITHUB_STEP_SUMMARY"):
        summary = format_markdown(report) + "\n"
        with OptionalStep("the diagrams of the job summary cannot be drawn", text.report_error):
            summary = format_job_summary(report)
        with (
            OptionalStep(f"{path} cannot be written", text.report_error),
            Path(path).open("a", encoding="utf-8", errors="backslashreplace") as file,
        ):
            file.write(cut_to_limit(summary))


def cut_to_limit(summary: str) -> str:
    """Return the start of a job summary, because GitHub discards one that is too large."""
    content = summary.encode(errors="backslashreplace")
    if len(content) <= MAX_SUMMARY_BYTES:
        return summary
    lines = content[:MAX_SUMMARY_BYTES].decode(errors="ignore").split("\n")[:-1]
    open_fence = ""
    for line in lines:
        if open_fence and line == open_fence:
            open_fence = ""
        elif not open_fence and (fence := re.fullmatch(r"(`{3,})\w*", line)):
            open_fence = fence[1]
    return "\n".join([*lines, open_fence, "", "This summary was cut. The log and the HTML report have the rest.", ""])


def github_annotations(report: SuiteReport) -> Iterator[str]:
    """Yield an error for each reason why the run fails, and milder annotations for what its baseline accepts."""
    errors = list(_error_annotations(report))
    if len(errors) > MAX_ERRORS:
        more = pluralize(len(errors) - MAX_ERRORS + 1, "more error")
        errors[MAX_ERRORS - 1 :] = [annotation("error", "The job summary lists all checks.", title=more)]
    yield from errors
    if (base := report.result.base) is not None and base.notes:
        yield annotation("warning", "\n".join(base.notes), title="Not compared with the base")
    if report.base_losses:
        yield annotation("warning", entries_to_text(report.base_losses), title="Lost claims that the baseline accepts")
    yield from (_change_annotation("notice", change) for change in report.result.changes if change.is_accepted)
    expected = [outcome.check for outcome in report.outcomes if outcome.is_expected_violation]
    if known := [check.label for check in expected if check.is_known_violation]:
        message = f"These checks find a known violation: {join_names(known)}"
        yield annotation("notice", message, title=pluralize(len(known), "known violation"))
    if caught := [check.model for check in expected if check.is_broken_variant]:
        message = f"These models fail as the suite expects: {join_names(list(dict.fromkeys(caught)))}"
        yield annotation("notice", message, title=pluralize(len(caught), "expected violation"))


def _error_annotations(report: SuiteReport) -> Iterator[str]:
    if report.losses:
        yield annotation("error", entries_to_text(report.losses), title="Lost claims")
    if report.uncompared:
        yield annotation("error", entries_to_text(report.uncompared), title="Edits that were not compared")
    # One edit often breaks many checks, and its line needs only one annotation.
    by_cause: dict[object, list[CheckOutcome]] = {}
    for outcome in report.failures:
        by_cause.setdefault(_edited_span(outcome.counterexample) or outcome.error_span or id(outcome), []).append(
            outcome
        )
    for outcome, *others in by_cause.values():
        trace = outcome.counterexample
        lines = [trace_headline(trace)] if trace is not None and outcome.is_unexpected_violation else []
        lines += [trace.divergence.summary] if trace is not None and trace.divergence else []
        lines += [*list_findings(outcome), outcome.error or "", f"reproduce: {outcome.check.command}"]
        title = f"{_failure_kind(outcome)}: {outcome.check.label}"
        title += f", and {pluralize(len(others), 'more check')}" if others else ""
        span = _edited_span(trace) or outcome.error_span or _locate(outcome)
        yield annotation("error", "\n".join(filter(None, lines)), title=title, span=span)
    for check, departure in report.result.departures:
        message = f'{check.label} departs from the rule "{departure.rule}"'
        yield annotation("error", message, title="Departure from a design choice", span=_edited_span(departure.trace))
    yield from (_change_annotation("error", change) for change in report.result.changes if not change.is_accepted)


def _change_annotation(level: str, change: BehaviorChange) -> str:
    span = _edited_span(change.gained) or _locate(change.checks[0])
    return annotation(level, "\n".join(change.lines), title=f"Behavior changed: {change.title}", span=span)


def _edited_span(trace: Trace | None) -> Span | None:
    return None if trace is None or trace.divergence is None else trace.divergence.span


def format_job_summary(report: SuiteReport) -> str:
    """Return the Markdown report with the most important diagram. As many others as fit follow it, folded."""
    diagrams = list(_unexpected_diagrams(report))
    lead = "".join(f"{heading}\n\n{_mermaid(trace)}" for heading, trace in diagrams[:1])
    summary = format_markdown(report, lead) + "\n"
    size = len(summary.encode(errors="backslashreplace"))
    for heading, trace in (*diagrams[1:], *_expected_diagrams(report)):
        section = f"\n{heading}\n\n<details><summary>Diagram</summary>\n\n{_mermaid(trace)}\n</details>\n"
        size += len(section.encode(errors="backslashreplace"))
        if size > MAX_SUMMARY_BYTES:
            return f"{summary}\nThe HTML report has further diagrams.\n"
        summary += section
    return summary


def _unexpected_diagrams(report: SuiteReport) -> Iterator[tuple[str, Trace]]:
    for outcome in report.failures:
        if outcome.counterexample is not None:
            yield _with_heading(_failure_kind(outcome), outcome, outcome.counterexample)
    for _, departure in report.result.departures:
        yield f"**Departure**: {escape_markdown(departure.rule)}", departure.trace
    for change in report.result.changes:
        for heading, trace in change.executions:
            yield f"**{heading}** ({code_span(change.checks[0].check.label)})", trace


def _expected_diagrams(report: SuiteReport) -> Iterator[tuple[str, Trace]]:
    for outcome in report.outcomes:
        if outcome.is_expected_violation and outcome.counterexample is not None:
            kind = "Known violation" if outcome.check.is_known_violation else "Expected violation"
            yield _with_heading(kind, outcome, outcome.counterexample)


def _with_heading(kind: str, outcome: CheckOutcome, trace: Trace) -> tuple[str, Trace]:
    return f"**{kind}: {code_span(outcome.check.label)}**: {escape_markdown(trace_headline(trace))}", trace


def _mermaid(trace: Trace) -> str:
    return f"```mermaid\n{sequence_to_mermaid(build_diagram(trace)).rstrip()}\n```\n"


def _failure_kind(outcome: CheckOutcome) -> str:
    if outcome.is_unexpected_violation:
        return "Unexpected violation"
    return "Lost proof" if outcome.is_lost_proof else "Unexpected result"


def _locate(outcome: CheckOutcome) -> Span | None:
    """Return the location of the failing code, or else of the violated property, or else of the model."""
    check = outcome.check
    trace = outcome.counterexample
    if trace is not None and trace.fault is not None and trace.fault.span is not None:
        return trace.fault.span
    if isinstance(check, ReplayCheck):
        return None
    try:
        spans = definition_spans(check.load_instance())
    except QuorateError:
        return None
    name = "" if trace is None else (trace.property or "").partition("(")[0]
    return spans.get(name) or spans.get("")
