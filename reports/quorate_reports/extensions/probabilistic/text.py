"""The text report of `chance`: each probability or expected step count, with its bounds and caveats."""

import math
from collections.abc import Iterator, Sequence

from quorate.data.nouns import pluralize
from quorate.extensions.probabilistic.results import Answer, ChanceResult, Estimate
from quorate_reports.text.console import BOLD, DIM, WARN, TextPage
from quorate_reports.text.steps import write_steps
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import format_parameters, printable

DIGITS = 4
"""The number of significant digits shown."""
EPSILON = 1e-8
"""Inexact probabilities below this value cannot be distinguished from zero."""
MAX_FRACTION_LENGTH = 12
"""An exact fraction with more characters is not shown."""
MAX_BARS, BAR_WIDTH = 12, 30
"""The maximum number of rows in a text bar chart, and the width of a full bar."""


def write_chance_report(page: TextPage, result: ChanceResult) -> None:
    """Write each answer with its notes, chart and most likely execution, then the size of the state space."""
    for answer in result.answers:
        page.line((f"{printable(answer.name)}: {format_answer(answer)}", WARN if answer.never else BOLD), hang=2)
        for note in answer_notes(answer):
            page.line(note, indent=2, hang=0)
        _write_bar_chart(page, answer)
        if answer.run is not None:
            trace, probability = answer.run
            page.blank()
            page.line(
                f"The most probable trace to the goal has probability {format_number(probability, 'chance')}:", indent=2
            )
            page.blank()
            write_steps(page, trace)
        page.blank()
    model = f"{printable(result.model)}({format_parameters(result.parameters)})"
    page.line((f"{model}: {pluralize(result.states, 'state')}, {pluralize(result.steps, 'step')}", DIM), hang=2)
    write_truncation_notes(page, result)


def write_truncation_notes(page: TextPage, result: ChanceResult) -> None:
    for note in truncation_notes(result):
        page.line(("note: ", WARN), note)


def truncation_notes(result: ChanceResult) -> list[str]:
    """Return one sentence for each bound or limit that left the state space incompletely explored."""
    reasons = [cut.condition for cut in result.cuts] + ([] if result.stopped is None else [result.stopped.reason])
    return [f"the state space is incomplete, so the results are less precise: {printable(why)}" for why in reasons]


def write_sweep_table(page: TextPage, swept: Sequence[str], rows: Sequence[tuple[Sequence[str], ChanceResult]]) -> None:
    """Write a table with one row per point of a parameter sweep and one column per query."""
    names = [printable(answer.name) for answer in rows[0][1].answers]
    table: list[list[Segment]] = [[*values, *map(_format_cell, result.answers)] for values, result in rows]
    page.table([*swept, *names], table, align="r" * (len(swept) + len(names)))
    units = [f"{printable(a.name)}: {_step_unit(a)}s on average" for a in rows[0][1].answers if a.kind != "chance"]
    if units:
        page.line((", ".join(units), DIM), hang=2)
    for result in {result.cuts: result for _, result in rows}.values():
        write_truncation_notes(page, result)


def _write_bar_chart(page: TextPage, answer: Answer) -> None:
    """Write the cumulative probability by step count as a bar chart of at most `MAX_BARS` rows."""
    last = len(answer.curve) - 1
    if last < 1:
        return
    stride = -(-last // MAX_BARS)
    page.blank()
    for steps in range(last % stride or stride, last + 1, stride):
        minimum, maximum = answer.curve[steps]
        low, high = format_number(minimum.low, "chance"), format_number(maximum.high, "chance")
        bar = "▆" * round(BAR_WIDTH * minimum.low)
        text = low if low == high else f"{low} to {high}"
        page.line((f"{steps:>4}  ", DIM), f"{bar:<{BAR_WIDTH}}  {text}", indent=2, wraps=False)


def format_answer(answer: Answer) -> str:
    """Format an answer, as in `40.74 % (11/27)`, `4.5 steps on average` or `between 10 % and 50 %`."""
    minimum, maximum = answer.least, answer.greatest
    suffix = _step_bound_suffix(answer)
    if answer.kind == "expected":
        if minimum.low == math.inf:
            return "infinite on average, because the goal may never be reached"
        suffix = f" {_step_unit(answer)}s on average"
    low, high = _format_bounds(answer)
    if maximum.high == math.inf:
        return f"at least {low}{suffix}"
    if answer.kind == "chance" and maximum.exact is None and maximum.high < EPSILON:
        return f"less than {format_number(EPSILON, answer.kind)}{suffix}"
    if low != high:
        return f"between {low} and {high}{suffix}"
    exact = _fraction_suffix(minimum) if minimum.exact == maximum.exact else ""
    return f"{low}{suffix}{exact}"


def _format_bounds(answer: Answer) -> tuple[str, str]:
    """Format the minimum and maximum of an answer, using exact values where they are known."""
    minimum, maximum = answer.least, answer.greatest
    low, high = (
        format_number(number if estimate.exact is None else float(estimate.exact), answer.kind)
        for estimate, number in ((minimum, minimum.low), (maximum, maximum.high))
    )
    return low, high


def _format_cell(answer: Answer) -> str:
    """Format an answer for the sweep table, without its unit."""
    if answer.greatest.high == math.inf:
        return "infinite" if answer.least.low == math.inf else f"{_format_bounds(answer)[0]} or more"
    low, high = _format_bounds(answer)
    return low if low == high else f"{low} to {high}"


def _step_bound_suffix(answer: Answer) -> str:
    if answer.within is None:
        return ""
    return f" within {pluralize(answer.within, _step_unit(answer))}"


def _step_unit(answer: Answer) -> str:
    """Return the unit in which a query counts steps, such as `step`, `next_round step` or `tick`."""
    return answer.counted if answer.counted == "tick" else f"{printable(answer.counted)} step".strip()


def format_number(number: float, kind: str) -> str:
    """Format an expected value, or a probability as a percentage. Only values within `EPSILON` of 1 show as 100 %."""
    if kind == "expected":
        return f"{number:,.{DIGITS}g}" if number < 10**DIGITS else f"{number:,.0f}"
    text = f"{100 * number:.{DIGITS}g}"
    return ">99.99 %" if text == "100" and number < 1 - EPSILON else f"{text} %"


def _fraction_suffix(estimate: Estimate) -> str:
    """Return the exact value in parentheses if it is a short non-integer fraction, otherwise ""."""
    if estimate.exact is None or estimate.exact.denominator == 1:
        return ""
    text = str(estimate.exact)
    return f" ({text})" if len(text) <= MAX_FRACTION_LENGTH else ""


def answer_notes(answer: Answer) -> Iterator[str]:
    """Yield the query's description, followed by notes on quantiles, reachability and scheduler dependence."""
    if answer.doc:
        yield printable(" ".join(answer.doc.partition("\n\n")[0].split()))
    if answer.kind == "expected" and (p99 := answer.by(0.99)) is not None and (median := answer.by(0.5)) is not None:
        yield f"Half of all runs reach the goal within {median}, 99 % within {p99}."
    if answer.never:
        explored = answer.greatest.high == 0 or answer.least.low == math.inf
        yield "The goal is unreachable." if explored else "No explored state satisfies the goal."
    elif answer.greatest.low == math.inf > answer.least.low:
        yield "Some scheduler may postpone the goal forever; --schedule uniform picks steps at random."
    elif answer.least.high < answer.greatest.low and format_number(answer.least.high, "") != format_number(
        answer.greatest.low, ""
    ):
        yield "The result depends on the scheduler; --schedule uniform picks steps at random."
