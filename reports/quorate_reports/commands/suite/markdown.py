"""The result of a suite run as Markdown, for a pull request."""

import re
from collections.abc import Iterator

from quorate_reports.commands.suite.report import SuiteReport, count_checks, list_findings
from quorate_reports.commands.suite.table import outcome_mark
from quorate_reports.formats.markdown import code_cell, code_span, escape_markdown
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_duration


def format_markdown(report: SuiteReport, diagram: str = "") -> str:
    """Return the answer, the lost claims and the cause of a failure, then `diagram`, the summary and all checks."""
    blocks = [f"**{escape_markdown(report.headline)}** ({count_checks(report)})"]
    for label, entries in report.claim_changes:
        for entry in entries:
            blocks += [f"**{escape_markdown(label)}**: {escape_markdown(entry.line)}"]
            blocks += [_code_block(list(entry.details), "diff")]
    blocks += [*_causes(report), diagram.strip()]
    blocks += ["\n".join(_summary_items(report)), "\n".join(_table_lines(report)), code_span(report.reproduce)]
    return "\n\n".join(filter(None, blocks))


def _causes(report: SuiteReport) -> Iterator[str]:
    """Yield each distinct error, and the edit behind the most important counterexample or change."""
    for error in dict.fromkeys(outcome.error for outcome in report.failures if outcome.error):
        yield _code_block(error.splitlines())
    traces = [outcome.counterexample for outcome in report.failures] + [item.gained for item in report.result.changes]
    divergence = next((trace.divergence for trace in traces if trace is not None), None)
    if divergence is not None:
        yield escape_markdown(divergence.summary)
        yield _code_block(list(map(str, divergence.lines)), "diff")


def _code_block(lines: list[str], language: str = "") -> str:
    text = "\n".join(map(printable, lines))
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", text))])
    return f"{fence}{language}\n{text}\n{fence}" if lines else ""


def _summary_items(report: SuiteReport) -> Iterator[str]:
    for row in report.summary.rows:
        assumptions = f" ({row.assumptions})" if row.assumptions else ""
        indent = "  " if row.is_secondary else ""
        yield f"{indent}* **{escape_markdown(row.title)}**: {escape_markdown(row.verdict + assumptions)}"
    changes = [f"{change.title}: {'; '.join(change.lines)}" for change in report.result.changes]
    remarks = (*report.summary.limit_lines(), *report.summary.remarks)
    yield from (f"* {escape_markdown(line)}" for line in (*remarks, *changes, *report.notes()))


def _table_lines(report: SuiteReport) -> Iterator[str]:
    yield "| | check | verdict | states | time | finding |"
    yield "|---|---|---|---:|---:|---|"
    for outcome in sorted(report.outcomes, key=lambda outcome: outcome.is_as_expected):
        cells = (
            outcome_mark(outcome),
            code_cell(outcome.check.label),
            outcome.label,
            "" if outcome.counts is None else f"{outcome.counts.distinct:,}",
            format_duration(outcome.seconds),
            "<br>".join(map(escape_markdown, list_findings(outcome))),
        )
        yield f"| {' | '.join(cells)} |"
    for loss in report.result.removed:
        yield f"| ~ | {code_cell(loss.check)} | stale |  |  | {escape_markdown(str(loss))} |"
