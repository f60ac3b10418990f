"""Condition coverage reports: a table of suspicious conditions, and an annotated source listing."""

from __future__ import annotations

import linecache
from collections.abc import Iterable
from pathlib import Path

from quorate.data.results import CheckResult, Covered
from quorate.language.source.parse_cache import parse_file
from quorate_reports.text.console import DIM, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import printable

MAX_ROWS = 8
LABEL_STYLES = {
    "true/false": DIM,
    "nonempty": DIM,
    "never false": "",
    "not reached": WARN,
    "never true": WARN,
    "empty": WARN,
}
"""The style of each coverage label in the gutter, ordered from least to most suspicious."""
GUTTER_WIDTH = 11


def suspicious_conditions(result: CheckResult) -> list[Covered]:
    """Return the conditions whose coverage suggests a modeling error, listing those that were never false last."""
    points = [point for point in result.coverage if point.suspicion]
    return sorted(points, key=lambda point: point.suspicion == "never false")


def write_coverage_table(page: TextPage, result: CheckResult) -> None:
    """Write a table of the first few conditions with suspicious coverage, headed "so far" if the search is
    incomplete."""
    points = suspicious_conditions(result)
    if not points:
        return
    page.blank()
    rows: list[list[Segment]] = [
        [
            (point.suspicion or "", "" if point.suspicion == "never false" else WARN),
            (f"{Path(point.span.path).name}:{point.span.line}", DIM),
            printable(f"{point.kind}: {point.condition}"),
        ]
        for point in points[:MAX_ROWS]
    ]
    page.table(["coverage so far" if result.states.left_on_queue else "coverage", "at", "condition"], rows, indent=2)
    if len(points) > MAX_ROWS:
        page.line((f"and {len(points) - MAX_ROWS} more: --coverage shows them in the source", DIM), indent=2)


def write_annotated_source(page: TextPage, result: CheckResult) -> None:
    """List the model's functions that contain conditions, with each line's coverage in the gutter."""
    page.line("coverage: the values that each condition took, and whether each `all` or `any` had a nonempty range")
    for path in dict.fromkeys(point.span.path for point in result.coverage):
        page.blank()
        page.verbatim(printable(path))
        by_line: dict[int, list[Covered]] = {}
        for point in result.coverage:
            if point.span.path == path:
                by_line.setdefault(point.span.line, []).append(point)
        for index, (first, last) in enumerate(_enclosing_functions(path, by_line)):
            if index:
                page.blank()
            for line in range(first, last + 1):
                # Label the line with its most suspicious condition.
                label = max((_gutter_label(p) for p in by_line.get(line, [])), key=list(LABEL_STYLES).index, default="")
                source = printable(linecache.getline(path, line).rstrip())
                gutter = (f"{label:>{GUTTER_WIDTH}} ", LABEL_STYLES.get(label, ""))
                page.line(gutter, (f"{line:>4} | ", DIM), source, wraps=False)


def _gutter_label(point: Covered) -> str:
    if point.kind == "quantifier":
        return "nonempty" if point.was_true else "empty" if point.was_false else "not reached"
    labels = {(True, True): "true/false", (True, False): "never false", (False, True): "never true"}
    return labels.get((point.was_true, point.was_false), "not reached")


def _enclosing_functions(path: str, lines: Iterable[int]) -> list[tuple[int, int]]:
    """Return the sorted (first, last) line ranges of the functions in `path` that contain any of `lines`."""
    spans = [(first, node.end_lineno or node.lineno) for (first, _), node in parse_file(path).functions.items()]
    # Among nested functions, pick the innermost, which starts last.
    enclosing = [[span for span in spans if span[0] <= line <= span[1]] for line in lines]
    return sorted({max(candidates) for candidates in enclosing if candidates})
