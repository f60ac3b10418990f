"""Answers to questions of chance as text: the number first, in per cent or in steps, and how sure it is."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from quorate.analyses.probabilistic.results import Answer, ChanceResult, Estimate
from quorate_reports.text.console import NEW, QUIET, WARN, TextPage
from quorate_reports.text.steps import write_steps
from quorate_reports.text.styled import Part
from quorate_reports.text.values import printable, show_parameters
from quorate_reports.text.wording import count

DIGITS = 4
"""How many digits of a number are shown."""
TINY = 1e-8
"""Chances that are as small are not told from none, unless they are exact."""
LONGEST = 12
"""How long a fraction may be to be shown beside the number."""
MOST_BARS, BAR = 12, 30
"""How many lines a curve takes, and how long its bars are."""


def write_chance(page: TextPage, result: ChanceResult) -> None:
    """Write the answers, each with what was asked, then what they rest on."""
    for answer in result.answers:
        page.line((f"{printable(answer.name)}: {value(answer)}", WARN if answer.never else NEW), hang=2)
        for note in notes(answer):
            page.line(note, indent=2, hang=0)
        _write_curve(page, answer)
        if answer.run is not None:
            trace, chance = answer.run
            page.blank()
            page.line(f"The likeliest run there has a chance of {shown(chance, 'chance')}:", indent=2)
            page.blank()
            write_steps(page, trace)
        page.blank()
    model = f"{printable(result.model)}({show_parameters(result.parameters)})"
    page.line((f"{model}: {count(result.states, 'state')}, {count(result.steps, 'step')}", QUIET), hang=2)
    write_ends(page, result)


def write_ends(page: TextPage, result: ChanceResult) -> None:
    """Why not everything is known, if that is so."""
    for end in ends(result):
        page.line(("note: ", WARN), end)


def ends(result: ChanceResult) -> list[str]:
    """Why not everything is known, a sentence for each reason."""
    reasons = [cut.condition for cut in result.cuts] + ([] if result.stopped is None else [result.stopped.reason])
    return [f"not everything was explored, so the answers are less precise: {printable(one)}" for one in reasons]


def write_swept(page: TextPage, swept: Sequence[str], rows: Sequence[tuple[Sequence[str], ChanceResult]]) -> None:
    """A table: a row for each value of the swept parameters, a column for each question."""
    names = [printable(answer.name) for answer in rows[0][1].answers]
    table: list[list[Part]] = [[*values, *map(_cell, result.answers)] for values, result in rows]
    page.table([*swept, *names], table, right="r" * (len(swept) + len(names)))
    counted = [f"{printable(one.name)}: {_unit(one)}s on average" for one in rows[0][1].answers if one.kind != "chance"]
    if counted:
        page.line((", ".join(counted), QUIET), hang=2)
    for result in {result.cuts: result for _, result in rows}.values():
        write_ends(page, result)


def _write_curve(page: TextPage, answer: Answer) -> None:
    """A bar for how likely it has happened after some of what counts, in a few lines."""
    last = len(answer.curve) - 1
    if last < 1:
        return
    each = -(-last // MOST_BARS)
    page.blank()
    for number in range(last % each or each, last + 1, each):
        least, greatest = answer.curve[number]
        low, high = shown(least.low, "chance"), shown(greatest.high, "chance")
        bar = "▆" * round(BAR * least.low)
        text = low if low == high else f"{low} to {high}"
        page.line((f"{number:>4}  ", QUIET), f"{bar:<{BAR}}  {text}", indent=2, wraps=False)


def value(answer: Answer) -> str:
    """The answer itself: `40.74 % (11/27)`, `4.5 steps on average`, `between 10 % and 50 %`."""
    least, greatest = answer.least, answer.greatest
    amount = _within(answer)
    if answer.kind == "expected":
        if least.low == math.inf:
            return "it may never happen, so there is no average"
        amount = f" {_unit(answer)}s on average"
    low, high = _ends(answer)
    if greatest.high == math.inf:
        return f"at least {low}{amount}"
    if answer.kind == "chance" and greatest.exact is None and greatest.high < TINY:
        return f"less than {shown(TINY, answer.kind)}{amount}"
    if low != high:
        return f"between {low} and {high}{amount}"
    exact = _fraction(least) if least.exact == greatest.exact else ""
    return f"{low}{amount}{exact}"


def _ends(answer: Answer) -> tuple[str, str]:
    """The least and the greatest value, as they are read."""
    least, greatest = answer.least, answer.greatest
    low, high = (
        shown(number if one.exact is None else float(one.exact), answer.kind)
        for one, number in ((least, least.low), (greatest, greatest.high))
    )
    return low, high


def _cell(answer: Answer) -> str:
    """An answer in a table: the number alone."""
    if answer.greatest.high == math.inf:
        return "may never be" if answer.least.low == math.inf else f"{_ends(answer)[0]} or more"
    low, high = _ends(answer)
    return low if low == high else f"{low} to {high}"


def _within(answer: Answer) -> str:
    if answer.within is None:
        return ""
    return f" within {count(answer.within, _unit(answer))}"


def _unit(answer: Answer) -> str:
    """What is counted: `step`, `next_round step`; a tick is one by itself."""
    return answer.counted if answer.counted == "tick" else f"{printable(answer.counted)} step".strip()


def shown(number: float, kind: str) -> str:
    """A number as it is read: chances in per cent, and 100 % only for what is sure as far as can be told."""
    if kind == "expected":
        return f"{number:,.{DIGITS}g}" if number < 10**DIGITS else f"{number:,.0f}"
    text = f"{100 * number:.{DIGITS}g}"
    return ">99.99 %" if text == "100" and number < 1 - TINY else f"{text} %"


def _fraction(estimate: Estimate) -> str:
    """The fraction that a number is, if it is short and says more than the number."""
    if estimate.exact is None or estimate.exact.denominator == 1:
        return ""
    text = str(estimate.exact)
    return f" ({text})" if len(text) <= LONGEST else ""


def notes(answer: Answer) -> Iterator[str]:
    """What was asked, and what a reader should know of the number."""
    if answer.doc:
        yield printable(" ".join(answer.doc.partition("\n\n")[0].split()))
    if answer.kind == "expected" and (nearly := answer.by(0.99)) is not None and (half := answer.by(0.5)) is not None:
        yield f"Half of all runs get there within {half}, 99 % within {nearly}."
    if answer.never:
        explored = answer.greatest.high == 0 or answer.least.low == math.inf
        yield "No run gets there." if explored else "It is true in none of the states that were found."
    elif answer.greatest.low == math.inf > answer.least.low:
        yield "Some order of events puts it off for ever; --schedule uniform leaves the order to chance."
    elif answer.least.high < answer.greatest.low and shown(answer.least.high, "") != shown(answer.greatest.low, ""):
        yield "It depends on who acts next; --schedule uniform leaves that to chance."
