"""The result of a suite run for GitHub Actions: annotations, and a job summary with diagrams."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

from quorate.analyses.suite.checks import ReplayCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import QuorateError, Span, join_names
from quorate.data.nouns import pluralize
from quorate.data.optional_step import OptionalStep
from quorate.data.trace import Trace
from quorate_reports.commands.suite.report import SuiteReport, format_markdown, list_findings
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid
from quorate_reports.formats.github import annotation, definition_spans, suspend_workflow_commands
from quorate_reports.formats.markdown import code_span, escape_markdown
from quorate_reports.text.wording import trace_headline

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
            file.write(summary)


def github_annotations(report: SuiteReport) -> Iterator[str]:
    """Yield an error for lost claims and each unexpected result and change, and notices of expected violations."""
    if report.losses:
        yield annotation("error", "\n".join(report.losses), title="Lost claims")
    for outcome in report.failures:
        trace = outcome.counterexample
        headline = [trace_headline(trace)] if trace is not None and outcome.is_unexpected_violation else []
        lines = [*headline, *list_findings(outcome), outcome.error, f"reproduce: {outcome.check.command}"]
        title = f"{_failure_kind(outcome)}: {outcome.check.label}"
        yield annotation("error", "\n".join(filter(None, lines)), title=title, span=_locate(outcome))
    for change in report.result.changes:
        title = f"Behavior changed: {change.title}"
        yield annotation("error", "\n".join(change.lines), title=title, span=_locate(change.checks[0]))
    expected = [outcome.check for outcome in report.outcomes if outcome.is_expected_violation]
    if known := [check.label for check in expected if check.is_known_violation]:
        message = f"These checks find a known violation: {join_names(known)}"
        yield annotation("notice", message, title=pluralize(len(known), "known violation"))
    if caught := [check.model for check in expected if check.is_broken_variant]:
        message = f"These models fail as the suite expects: {join_names(list(dict.fromkeys(caught)))}"
        yield annotation("notice", message, title=pluralize(len(caught), "expected violation"))


def format_job_summary(report: SuiteReport) -> str:
    """Return the Markdown report, followed by as many diagrams as fit, with those of unexpected violations first."""
    summary = format_markdown(report) + "\n"
    size = len(summary.encode(errors="backslashreplace"))
    for section in _diagram_sections(report):
        size += len(section.encode(errors="backslashreplace"))
        if size > MAX_SUMMARY_BYTES:
            return f"{summary}\nThe HTML report has further diagrams.\n"
        summary += section
    return summary


def _diagram_sections(report: SuiteReport) -> Iterator[str]:
    for outcome in report.failures:
        if outcome.counterexample is not None:
            yield _diagram_section(_failure_kind(outcome), outcome, outcome.counterexample)
    for change in report.result.changes:
        for heading, trace in change.executions:
            yield f"\n**{heading}** ({code_span(change.checks[0].check.label)})\n\n{_mermaid(trace)}"
    for outcome in report.outcomes:
        if outcome.is_expected_violation and outcome.counterexample is not None:
            kind = "Known violation" if outcome.check.is_known_violation else "Expected violation"
            yield _diagram_section(kind, outcome, outcome.counterexample)


def _diagram_section(kind: str, outcome: CheckOutcome, trace: Trace) -> str:
    heading = f"\n**{kind}: {code_span(outcome.check.label)}**: {escape_markdown(trace_headline(trace))}\n\n"
    if outcome.is_expected_violation:
        return f"{heading}<details><summary>Diagram</summary>\n\n{_mermaid(trace)}\n</details>\n"
    return heading + _mermaid(trace)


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
