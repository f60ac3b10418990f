"""The two tables of `quorate test`: the results by property, and the broken variants."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TypeAlias

from quorate.data.results import PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, HoldsWithinBounds, Proved, Vacuous
from quorate_reports.commands.suite.runner import Outcome
from quorate_reports.text.columns import columns_of
from quorate_reports.text.console import BAD, GOOD, QUIET, WARN, TextPage
from quorate_reports.text.styled import Part
from quorate_reports.text.values import printable
from quorate_reports.text.wording import assuming, duration, style_of, z3_word

Row: TypeAlias = Sequence[Part]
Group: TypeAlias = tuple[Row, Sequence[Row]]
"""A heading that spans all columns (or none, if it is empty), and the rows below it."""
BOUNDED, VACUOUS = "holds*", "cannot fail"
LEGEND = {
    BOUNDED: "holds*: in every reachable state within the bounds of that configuration",
    VACUOUS: "cannot fail: true of every type-correct state in that configuration",
}


def write_results(page: TextPage, outcomes: Sequence[Outcome]) -> None:
    """Write a heading for each configuration, and below it a row for each of its properties."""
    groups = [(_heading(outcome), _rows(outcome, outcomes)) for outcome in outcomes]
    z3 = "z3" if any(row[4] for _, rows in groups for row in rows) else ""
    _write_table(page, ["  property", "states", "depth", "verdict", z3, "time"], groups, right={1, 2, 5})
    verdicts = {_plain(row[3]) for _, rows in groups for row in rows}
    for verdict, meaning in LEGEND.items():
        if verdict in verdicts:
            page.line((meaning, QUIET))


def write_variants(page: TextPage, variants: Sequence[tuple[str, Trace, Path | None]]) -> None:
    """Write a row for each expected violation, given its label, its counterexample and the saved diagram."""
    rows: list[Row] = [
        [printable(label), printable(trace.property or trace.kind), _length(trace), str(diagram or "")]
        for label, trace, diagram in variants
    ]
    _write_table(page, ["broken variant", "violates", "steps", "diagram"], [((), rows)], right={2})


def _heading(outcome: Outcome) -> Row:
    return ("✓ ", GOOD) if outcome.is_good else ("✗ ", BAD), printable(outcome.entry.name)


def _rows(outcome: Outcome, outcomes: Sequence[Outcome]) -> list[Row]:
    """Build the rows of one check. Its counts and its time are in the first."""
    facts = outcome.facts
    cells = list(_property_cells(outcome, outcomes)) or [("", outcome.verdict, "")]
    counts = ("", "") if facts is None else (f"{facts.distinct:,}", f"{facts.depth:,}")
    (name, verdict, z3), *others = cells
    first: Row = [f"  {name}", *counts, verdict, z3, duration(outcome.seconds)]
    return [first, *([f"  {name}", "", "", verdict, z3, ""] for name, verdict, z3 in others)]


def _property_cells(outcome: Outcome, outcomes: Sequence[Outcome]) -> Iterator[tuple[str, Part, Part]]:
    """Yield name, verdict and z3 result. Properties that the suite does not highlight share a row per verdict."""
    highlight = outcome.entry.highlight
    folded: dict[Part, list[PropertyResult]] = {}
    for item in outcome.properties:
        if not highlight or item.name in highlight or style_of(item.verdict) == BAD:
            yield printable(item.name), _verdict(item), _z3(item, outcome, outcomes)
        else:
            folded.setdefault(_verdict(item), []).append(item)
    for verdict, items in folded.items():
        if len(items) == 1:
            yield printable(items[0].name), verdict, _z3(items[0], outcome, outcomes)
        else:
            others = "other properties" if any(item.name in highlight for item in outcome.properties) else "properties"
            kind = "reachability checks" if all(item.kind == "reachable" for item in items) else others
            yield f"{len(items)} {kind}", verdict, ""


def _verdict(item: PropertyResult) -> Part:
    verdict, style = item.verdict, style_of(item.verdict)
    if item.cannot_fail is not None:
        return VACUOUS, QUIET
    if item.kind == "reachable" and isinstance(verdict, Holds | HoldsWithinBounds):
        return "reached", style
    if item.kind == "reachable" and isinstance(verdict, Vacuous):
        return "not reached", WARN
    return (BOUNDED if isinstance(verdict, HoldsWithinBounds) else verdict.name), style


def _z3(item: PropertyResult, outcome: Outcome, outcomes: Sequence[Outcome]) -> Part:
    """Describe the property's own proof, or name the model on which its suite proves a highlighted property."""
    entry = outcome.entry
    if item.proof is not None:
        is_weaker = isinstance(item.verdict, Proved) and "any" in entry.parameters.values() and not item.proof.for_any
        return "at fixed sizes only" if is_weaker else z3_word(item.proof)
    proved = [
        f"{printable(other.entry.model)}{assuming([one.proof], briefly=True)}"
        for other in outcomes
        if other.is_good and other.entry.suite == entry.suite and item.name in entry.highlight
        for one in other.properties
        if one.name == item.name and isinstance(one.verdict, Proved)
    ]
    return f"proved on {proved[0]}" if proved and style_of(item.verdict) == GOOD else ""


def _length(trace: Trace) -> str:
    steps = len(trace.steps) - 1
    return f"{steps}" if trace.loop is None else f"{steps}, lasso"


def _write_table(page: TextPage, header: Sequence[str], groups: Sequence[Group], *, right: set[int]) -> None:
    """Write aligned columns. Lines are never wrapped, so that configurations and paths can be copied."""
    titles: Row = [(title, QUIET) for title in header]
    every_row = [titles, *(row for _, rows in groups for row in rows)]
    widths = [max(columns_of(_plain(cell)) for cell in column) for column in zip(*every_row, strict=True)]
    for heading, rows in [((), [titles]), *groups]:
        if heading:
            page.line(*heading, wraps=False)
        for row in rows:
            parts: list[Part] = []
            for column, cell in enumerate(row):
                gap = " " * (widths[column] - columns_of(_plain(cell)))
                parts += [gap, cell, "  "] if column in right else [cell, gap, "  "]
            page.line(*parts, wraps=False)


def _plain(part: Part) -> str:
    return part if isinstance(part, str) else part[0]
