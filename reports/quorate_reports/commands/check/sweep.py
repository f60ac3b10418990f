"""The results of a parameter sweep as a table, with one row per parameter assignment and one column per property."""

from collections.abc import Sequence

from quorate.data.nouns import pluralize
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.verdict import Inconclusive, Vacuous, Violated, worst_verdict
from quorate_reports.text.console import BOLD, DIM, WARN, TextPage
from quorate_reports.text.properties import is_proved, verdict_label
from quorate_reports.text.result import format_unchecked
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import printable
from quorate_reports.text.wording import VERDICT_MARKS, format_assumptions, format_duration, verdict_style

COLUMN_GAP = 2

SweepRow = tuple[Sequence[str], CheckResult | str]
"""The values of the swept parameters, and their result or the reason why there is none."""


def write_sweep(page: TextPage, swept: Sequence[str], rows: Sequence[SweepRow], *, verbose: bool = False) -> None:
    """Write the headline and the table. Property columns are numbered, with a legend, if their names do not fit."""
    results = [result for _, result in rows if isinstance(result, CheckResult)]
    page.line(_sweep_headline(results, len(rows)), hang=2)
    page.blank()
    names = list(dict.fromkeys(item.name for result in results for item in result.properties))
    noun = "states" if all(result.has_exact_counts for result in results) else "stored states"
    counts = [noun, *(["generated", "depth", "time"] if verbose else [])]
    table = [_table_row(values, result, names, verbose=verbose) for values, result in rows]
    header = [*swept, *counts, *map(printable, names)]
    alignment = "r" * (len(swept) + len(counts))
    widths = [max(len(name), *(len(_strip_style(row[column])) for row in table)) for column, name in enumerate(header)]
    fits = sum(widths) + COLUMN_GAP * len(header) <= page.width
    numbers = [str(number) for number in range(1, len(names) + 1)]
    page.table(header if fits else [*swept, *counts, *numbers], table, indent=2, align=alignment)
    _write_footnotes(page, swept, rows)
    if not fits:
        page.blank()
        for number, name in zip(numbers, names, strict=True):
            page.line((f"{number:>3}  ", DIM), printable(name), indent=1)


def _sweep_headline(results: Sequence[CheckResult], points: int) -> Segment:
    verdict = worst_verdict(tuple(result.verdict for result in results))
    failing = sum(isinstance(result.verdict, Violated) for result in results)
    unknown = points - len(results) + sum(isinstance(result.verdict, Inconclusive | Vacuous) for result in results)
    style = verdict_style(verdict) if failing or len(results) == points else WARN
    if failing:
        message = f"Violations in {failing} of {pluralize(points, 'case')}"
    elif unknown:
        message = f"No violation found, but no conclusive result in {unknown} of {pluralize(points, 'case')}"
    else:
        message = f"All checks pass in {'the only case' if points == 1 else f'all {points} cases'}"
        message += format_unchecked(results[0])
    return f"{VERDICT_MARKS[style]} {message}", style


def _table_row(
    values: Sequence[str], result: CheckResult | str, names: Sequence[str], *, verbose: bool
) -> list[Segment]:
    extra_columns = 3 if verbose else 0
    if isinstance(result, str):
        return [*values, ("-", DIM), *([""] * (extra_columns + len(names)))]
    states = result.states
    numbers = [f"{states.distinct:,}"]
    if verbose:
        numbers += [f"{states.generated:,}", f"{states.depth:,}", format_duration(result.seconds.total)]
    by_name = {item.name: item for item in result.properties}
    return [*values, *numbers, *(_verdict_cell(by_name.get(name)) for name in names)]


def _verdict_cell(item: PropertyResult | None) -> Segment:
    """Format a property's verdict for the table: `✓`, `✗ 5 steps`, `?`, `reached` or `cannot fail`."""
    if item is None:
        return "", DIM
    style = verdict_style(item.verdict)
    if isinstance(item.verdict, Violated):
        return f"{VERDICT_MARKS[style]} {pluralize(len(item.verdict.trace) - 1, 'step')}", style
    if item.cannot_fail is not None or (item.kind == "reachable" and not isinstance(item.verdict, Inconclusive)):
        return verdict_label(item)
    return f"{VERDICT_MARKS[style]} z3" if is_proved(item) else VERDICT_MARKS[style], style


def _write_footnotes(page: TextPage, swept: Sequence[str], rows: Sequence[SweepRow]) -> None:
    """Write the sweep table's footnotes, which explain missing results, inconclusive results and the `z3` mark."""
    for values, result in rows:
        label = ", ".join(f"{name}={value}" for name, value in zip(swept, values, strict=True))
        reason = result if isinstance(result, str) else getattr(result.verdict, "reason", "")
        if reason:
            page.line((f"{label}: ", BOLD), printable(reason), indent=2)
    proofs = [item.proof for _, result in rows if isinstance(result, CheckResult) for item in result.properties]
    if any(proof is not None and proof.status == "inductive" for proof in proofs):
        page.line(f"z3: also proved by induction, for executions of any length{format_assumptions(proofs)}", indent=2)


def _strip_style(part: Segment) -> str:
    return part if isinstance(part, str) else part[0]
