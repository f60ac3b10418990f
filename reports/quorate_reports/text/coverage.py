"""Condition coverage reports: a table of suspicious conditions, and an annotated source listing."""

import linecache
from collections.abc import Iterable
from pathlib import Path

from quorate.data.results import CheckResult
from quorate.data.search_statistics import Covered
from quorate.language.source.parse_cache import parse_file
from quorate_reports.text.console import DIM, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import printable

MAX_ROWS = 8
LABEL_STYLES = {
    "true/false": DIM,
    "nonempty": DIM,
    "never false": "",
    "undecided": "",
    "not reached": WARN,
    "never true": WARN,
    "empty": WARN,
}
"""The style of each coverage label in the gutter, ordered from least to most suspicious."""
GUTTER_WIDTH = 11
UNDECIDED_NOTE = "This search neither saw nor ruled out the missing outcome; --strategy exact decides it."


def suspicious_conditions(result: CheckResult) -> list[tuple[str, Covered]]:
    """Return the conditions whose coverage suggests a modeling error, each after a description of its gap. Those that
    were never false come last."""
    gaps = [(point.suspicion, point) for point in result.coverage if point.suspicion]
    gaps += [(f"perhaps {point.suspicion}", point) for point in result.undecided_coverage]
    return sorted(gaps, key=lambda gap: gap[1].suspicion == "never false")


def describe_untaken_actions(result: CheckResult) -> str:
    """List the actions that a complete covering search never took. It has no counts for a table of actions."""
    if result.covering is None or not result.covering.is_complete:
        return ""
    untaken = (action for action in result.actions if not action.generated)
    names = [f"{action.label} (switched off)" if action.is_off else action.label for action in untaken]
    return printable(f"Actions never taken: {', '.join(names)}") if names else ""


def write_coverage_table(page: TextPage, result: CheckResult) -> None:
    """Write a table of the first few conditions with suspicious coverage, headed "so far" if the search is
    incomplete."""
    points = suspicious_conditions(result)
    if not points:
        return
    page.blank()
    rows: list[list[Segment]] = [
        [
            (gap, "" if point.suspicion == "never false" else WARN),
            (f"{Path(point.span.path).name}:{point.span.line}", DIM),
            printable(f"{point.kind}: {point.condition}"),
        ]
        for gap, point in points[:MAX_ROWS]
    ]
    page.table(["coverage so far" if result.states.left_on_queue else "coverage", "at", "condition"], rows, indent=2)
    if len(points) > MAX_ROWS:
        page.line((f"and {len(points) - MAX_ROWS} more: --coverage shows them in the source", DIM), indent=2)
    if result.undecided_coverage:
        page.line((f"perhaps: {UNDECIDED_NOTE}", DIM), indent=2)


def write_annotated_source(page: TextPage, result: CheckResult) -> None:
    """List the model's functions that contain conditions, with each line's coverage in the gutter."""
    if result.covering is None:
        page.line("coverage: the values that each condition took, and whether each `all` or `any` had a nonempty range")
    elif result.covering.is_complete:
        page.line("coverage: the values that each condition of an action took")
    else:
        page.line("coverage: none, because the covering search ended early; --strategy exact shows it so far")
    if result.undecided_coverage:
        page.line(f"undecided: {UNDECIDED_NOTE}")
    labels = {point: _gutter_label(point) for point in result.coverage}
    labels |= dict.fromkeys(result.undecided_coverage, "undecided")
    for path in dict.fromkeys(point.span.path for point in labels):
        page.blank()
        page.verbatim(printable(path))
        by_line: dict[int, list[str]] = {}
        for point, label in labels.items():
            if point.span.path == path:
                by_line.setdefault(point.span.line, []).append(label)
        for index, (first, last) in enumerate(_enclosing_functions(path, by_line)):
            if index:
                page.blank()
            for line in range(first, last + 1):
                # Label the line with its most suspicious condition.
                label = max(by_line.get(line, []), key=list(LABEL_STYLES).index, default="")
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
