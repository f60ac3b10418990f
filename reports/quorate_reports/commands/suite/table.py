"""The tables of `quorate test`: the summary, the verdicts of each check, and the expected violations."""

import itertools
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate.analyses.suite.config_schema import SAMPLED
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.results import PropertyResult
from quorate.data.trace import Trace, violation_name
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Proved, Vacuous
from quorate_reports.commands.suite.blocks import SummaryBlock
from quorate_reports.commands.suite.summary import SummaryRow
from quorate_reports.text.columns import text_width
from quorate_reports.text.console import BAD, BOLD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_assumptions, format_duration, format_z3_result, verdict_style

type TableRow = Sequence[Segment]
type RowGroup = tuple[TableRow, Sequence[TableRow]]
"""A full-width heading, omitted if empty, and the rows below it."""
BOUNDED_LABEL, VACUOUS_LABEL = "holds*", "cannot fail"
MAX_SUMMARY_WIDTH = 120
LEGEND = {
    BOUNDED_LABEL: "holds*: in every reachable state within the bounds of that configuration",
    VACUOUS_LABEL: "cannot fail: passes vacuously in that configuration; `quorate check` explains why",
    SAMPLED: "sampled: no violation on the random walks of that configuration; other executions were not checked",
}


class SavedViolation(NamedTuple):
    """An expected violation with its saved `diagram`. It `is_known` unless its model is a broken variant."""

    label: str
    trace: Trace
    diagram: Path | None
    is_known: bool


def summary_width(page: TextPage) -> int:
    return min(page.width, MAX_SUMMARY_WIDTH) if page.stream.isatty() else MAX_SUMMARY_WIDTH


def write_summary_block(page: TextPage, block: SummaryBlock) -> None:
    page.line((f"{block.subject}: ", BOLD), block.properties, hang=2)
    width = max(len(label) for label, _ in block.entries) + 1
    for label, text in block.entries:
        page.line((_padded(label, width), DIM), (text, GOOD if label == "proved" else ""), indent=2, hang=width)


def write_summary_rows(page: TextPage, rows: Sequence[SummaryRow]) -> None:
    """Write one line per row. If the lines would be too long, rows with equal assumptions share a line below them."""
    width = summary_width(page)
    rows = [replace(row, title=f"  {row.title}") if row.is_secondary else row for row in rows]
    title_width = max(text_width(row.title) for row in rows) + 3
    verdict_width = max(text_width(row.verdict) for row in rows) + 3
    if title_width + verdict_width + max(text_width(row.assumptions) for row in rows) <= width:
        for row in rows:
            verdict = (_padded(row.verdict, verdict_width) if row.assumptions else row.verdict, row.style)
            page.line(_padded(row.title, title_width), verdict, (row.assumptions, DIM), wraps=False)
        return
    indent = min(title_width, width // 2)
    common = [premise for premise in rows[0].premises if all(premise in row.premises for row in rows)]
    if len({row.premises for row in rows}) == 1:
        common = []
    rows = [replace(row, premises=tuple(each for each in row.premises if each not in common)) for row in rows]
    for number, (assumptions, members) in enumerate(itertools.groupby(rows, key=lambda row: row.assumptions)):
        group = list(members)
        if number and not group[0].is_secondary:
            page.blank()
        for row in group:
            first, *rest = textwrap.wrap(row.verdict, width - indent, break_on_hyphens=False)
            page.line(_padded(f"{row.title} ", indent), (first, row.style), wraps=False)
            for line in rest:
                page.line((line, row.style), indent=indent, wraps=False)
        for line in textwrap.wrap(assumptions and f"assuming {assumptions}", width - 2, break_on_hyphens=False):
            page.line((line, DIM), indent=2, wraps=False)
    if common:
        page.blank()
        page.line((f"All assuming {', '.join(common)}", DIM))


def outcome_style(outcome: CheckOutcome) -> str:
    """Return the style of a check's mark. A difference from the baseline is not a failure."""
    if outcome.is_as_expected:
        return GOOD
    return BAD if outcome.problems else WARN


def outcome_mark(outcome: CheckOutcome) -> str:
    return {GOOD: "✓", BAD: "✗", WARN: "~"}[outcome_style(outcome)]


def _padded(text: str, width: int) -> str:
    return text + " " * (width - text_width(text))


def write_results(page: TextPage, outcomes: Sequence[CheckOutcome]) -> None:
    """Write a heading for each configuration, followed by a row for each of its properties."""
    groups = [(_heading_for_check(outcome), _rows_for_check(outcome, outcomes)) for outcome in outcomes]
    z3 = "z3" if any(row[4] for _, rows in groups for row in rows) else ""
    _write_table(page, ["  property", "states", "depth", "verdict", z3, "time"], groups, right_aligned={1, 2, 5})
    verdicts = {_unstyled_text(row[3]) for _, rows in groups for row in rows}
    for verdict, meaning in LEGEND.items():
        if verdict in verdicts:
            page.line((meaning, DIM))


def write_violations(page: TextPage, heading: str, violations: Sequence[SavedViolation]) -> None:
    """Write a row for each expected violation. `heading` is the title of the first column."""
    rows: list[TableRow] = [
        [printable(label), printable(violation_name(trace)), _format_trace_length(trace), str(diagram or "")]
        for label, trace, diagram, _ in violations
    ]
    _write_table(page, [heading, "violates", "steps", "diagram"], [((), rows)], right_aligned={2})


def _heading_for_check(outcome: CheckOutcome) -> TableRow:
    return (f"{outcome_mark(outcome)} ", outcome_style(outcome)), printable(outcome.check.label)


def _rows_for_check(outcome: CheckOutcome, outcomes: Sequence[CheckOutcome]) -> list[TableRow]:
    """Build the table rows of one check. Only the first row shows the state counts and the duration."""
    stats = outcome.counts
    cells = list(_property_cells(outcome, outcomes)) or [("", outcome.verdict, "")]
    counts = ("", "") if stats is None else (f"{stats.distinct:,}", f"{stats.depth:,}")
    (name, verdict, z3), *others = cells
    first: TableRow = [f"  {name}", *counts, verdict, z3, format_duration(outcome.seconds)]
    return [first, *([f"  {name}", "", "", verdict, z3, ""] for name, verdict, z3 in others)]


def _property_cells(outcome: CheckOutcome, outcomes: Sequence[CheckOutcome]) -> Iterator[tuple[str, Segment, Segment]]:
    """Yield (name, verdict, z3 result) for each table row. If `highlight` is set, the properties outside it share a row
    per verdict, unless they fail."""
    highlight = outcome.check.origin.highlight
    folded: dict[Segment, list[PropertyResult]] = {}
    for item in outcome.properties:
        if not highlight or item.name in highlight or verdict_style(item.verdict) == BAD:
            yield printable(item.name), _verdict_cell(item, outcome), _proof_cell(item, outcome, outcomes)
        else:
            folded.setdefault(_verdict_cell(item, outcome), []).append(item)
    for verdict, items in folded.items():
        if len(items) == 1:
            yield printable(items[0].name), verdict, _proof_cell(items[0], outcome, outcomes)
        else:
            others = "other properties" if any(item.name in highlight for item in outcome.properties) else "properties"
            kind = "reachability checks" if all(item.kind == "reachable" for item in items) else others
            yield f"{len(items)} {kind}", verdict, ""


def _verdict_cell(item: PropertyResult, outcome: CheckOutcome) -> Segment:
    verdict, style = item.verdict, verdict_style(item.verdict)
    if item.cannot_fail is not None:
        return VACUOUS_LABEL, DIM
    if not item.is_applicable:
        return "not applicable", DIM
    if item.kind == "reachable" and isinstance(verdict, Holds | HoldsWithinBounds):
        return "reached", style
    if item.kind == "reachable" and isinstance(verdict, Vacuous):
        return "not reached", WARN
    if outcome.is_sampled and isinstance(verdict, Inconclusive):
        return ("not reached" if item.kind == "reachable" else SAMPLED), WARN
    return (BOUNDED_LABEL if isinstance(verdict, HoldsWithinBounds) else verdict.name), style


def _proof_cell(item: PropertyResult, outcome: CheckOutcome, outcomes: Sequence[CheckOutcome]) -> Segment:
    """Return a property's z3 cell: its proof result or, if highlighted, the suite's model on which it is proved."""
    check = outcome.check
    if item.proof is not None:
        is_weaker = (
            isinstance(item.verdict, Proved) and "any" in check.parameters.values() and not item.proof.scope.free
        )
        return "at fixed sizes only" if is_weaker else format_z3_result(item.proof)
    proved = [
        f"{printable(other.check.model)}{format_assumptions([prop.proof], brief=True)}"
        for other in outcomes
        if other.is_as_expected
        and other.check.origin.suite == check.origin.suite
        and item.name in check.origin.highlight
        for prop in other.properties
        if prop.name == item.name and isinstance(prop.verdict, Proved)
    ]
    return f"proved on {proved[0]}" if proved and verdict_style(item.verdict) == GOOD else ""


def _format_trace_length(trace: Trace) -> str:
    steps = len(trace.steps) - 1
    return f"{steps}" if trace.loop is None else f"{steps}, lasso"


def _write_table(page: TextPage, header: Sequence[str], groups: Sequence[RowGroup], *, right_aligned: set[int]) -> None:
    """Write aligned columns. Lines are never wrapped, so that configurations and paths can be copied."""
    titles: TableRow = [(title, DIM) for title in header]
    all_rows = [titles, *(row for _, rows in groups for row in rows)]
    widths = [max(text_width(_unstyled_text(cell)) for cell in column) for column in zip(*all_rows, strict=True)]
    for heading, rows in [((), [titles]), *groups]:
        if heading:
            page.line(*heading, wraps=False)
        for row in rows:
            parts: list[Segment] = []
            for column, cell in enumerate(row):
                gap = " " * (widths[column] - text_width(_unstyled_text(cell)))
                parts += [gap, cell, "  "] if column in right_aligned else [cell, gap, "  "]
            page.line(*parts, wraps=False)


def _unstyled_text(part: Segment) -> str:
    return part if isinstance(part, str) else part[0]
