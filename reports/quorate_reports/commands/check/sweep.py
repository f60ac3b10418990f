"""A sweep as a table: a row for each point, a column for each property, and in each cell what came of it."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.data.results import CheckResult, PropertyResult
from quorate.data.verdict import Inconclusive, Vacuous, Violated, worst
from quorate_reports.text.console import NEW, QUIET, WARN, TextPage
from quorate_reports.text.properties import is_proved, verdict_word
from quorate_reports.text.styled import Part
from quorate_reports.text.values import printable
from quorate_reports.text.wording import MARKS, assuming, count, duration, style_of

GAP = 2

Row = tuple[Sequence[str], CheckResult | str]
"""The values of the swept parameters, and the result there, or why there is none."""


def write_sweep(page: TextPage, swept: Sequence[str], rows: Sequence[Row], *, verbose: bool = False) -> None:
    """The answer in a line, then the table. Where the names of the properties are too wide, it has numbers for them."""
    results = [result for _, result in rows if isinstance(result, CheckResult)]
    page.line(_headline(results, len(rows)), hang=2)
    page.blank()
    names = list(dict.fromkeys(item.name for result in results for item in result.properties))
    counts = ["states", *(["generated", "depth", "time"] if verbose else [])]
    table = [_row(values, result, names, verbose=verbose) for values, result in rows]
    header = [*swept, *counts, *map(printable, names)]
    right = "r" * (len(swept) + len(counts))
    wide = [max(len(name), *(len(_plain(row[column])) for row in table)) for column, name in enumerate(header)]
    if sum(wide) + GAP * len(header) <= page.width:
        page.table(header, table, indent=2, right=right)
        _write_missing(page, swept, rows)
        return
    numbers = [str(number) for number in range(1, len(names) + 1)]
    page.table([*swept, *counts, *numbers], table, indent=2, right=right)
    _write_missing(page, swept, rows)
    page.blank()
    for number, name in zip(numbers, names, strict=True):
        page.line((f"{number:>3}  ", QUIET), printable(name), indent=1)


def _headline(results: Sequence[CheckResult], points: int) -> Part:
    verdict = worst(tuple(result.verdict for result in results))
    style = style_of(verdict) if len(results) == points else WARN
    failing = sum(isinstance(result.verdict, Violated) for result in results)
    unknown = points - len(results) + sum(isinstance(result.verdict, Inconclusive | Vacuous) for result in results)
    if failing:
        said = f"Something fails in {failing} of {count(points, 'case')}"
    elif unknown:
        said = f"Nothing fails, and in {unknown} of {count(points, 'case')} not all is known"
    else:
        said = f"All checks pass in {'the only case' if points == 1 else f'all {points} cases'}"
    return f"{MARKS[style_of(verdict) if failing else style]} {said}", style_of(verdict) if failing else style


def _row(values: Sequence[str], result: CheckResult | str, names: Sequence[str], *, verbose: bool) -> list[Part]:
    more = 3 if verbose else 0
    if isinstance(result, str):
        return [*values, ("-", QUIET), *([""] * (more + len(names)))]
    states = result.states
    numbers = [f"{states.distinct:,}"]
    if verbose:
        numbers += [f"{states.generated:,}", f"{states.depth:,}", duration(result.seconds.total)]
    by_name = {item.name: item for item in result.properties}
    return [*values, *numbers, *(_cell(by_name.get(name)) for name in names)]


def _cell(item: PropertyResult | None) -> Part:
    """What came of a property at a point: `✓`, `✗ 5 steps`, `?`, `reached` or `cannot fail`."""
    if item is None:
        return "", QUIET
    style = style_of(item.verdict)
    if isinstance(item.verdict, Violated):
        return f"{MARKS[style]} {count(len(item.verdict.trace) - 1, 'step')}", style
    if item.cannot_fail is not None or (item.kind == "reachable" and not isinstance(item.verdict, Inconclusive)):
        return verdict_word(item)
    return f"{MARKS[style]} z3" if is_proved(item) else MARKS[style], style


def _write_missing(page: TextPage, swept: Sequence[str], rows: Sequence[Row]) -> None:
    """Why some points have no result, or one that is not known, and what z3 says beside."""
    for values, result in rows:
        at = ", ".join(f"{name}={value}" for name, value in zip(swept, values, strict=True))
        reason = result if isinstance(result, str) else getattr(result.verdict, "reason", "")
        if reason:
            page.line((f"{at}: ", NEW), printable(reason), indent=2)
    proofs = [item.proof for _, result in rows if isinstance(result, CheckResult) for item in result.properties]
    if any(proof is not None and proof.status == "inductive" for proof in proofs):
        page.line(f"z3: also proved, for runs of any length{assuming(proofs)}", indent=2)


def _plain(part: Part) -> str:
    return part if isinstance(part, str) else part[0]
