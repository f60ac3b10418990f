"""Answers to questions of chance as curves: by what counts, or by a parameter."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.analyses.probabilistic.results import Answer, ChanceResult
from quorate.data.errors import UsageError
from quorate_reports.commands.probabilistic.curve_svg import Curve, curves_to_svg
from quorate_reports.commands.probabilistic.text import shown
from quorate_reports.text.values import printable, show


def drawn(found: Sequence[ChanceResult], swept: Sequence[str]) -> str:
    """An SVG document: of one model how likely each answer has come true by then, of a sweep the answers themselves.

    Raises UsageError for a sweep over several parameters, or over words, and where there is no curve.
    """
    first = found[0]
    fixed = ", ".join(f"{name}={show(value)}" for name, value in first.parameters.items() if name not in swept)
    title = f"{printable(first.model)}({fixed})"
    if swept:
        return _swept(title, found, swept)
    answers = [answer for answer in first.answers if answer.curve]
    if not answers:
        raise UsageError("there is no curve to draw", hint="sweep over a parameter, or ask with @expected or within=")
    return _by_steps(title, answers)


def curve_of(answer: Answer) -> str:
    """How likely one answer has come true by then, as an SVG document."""
    return _by_steps("", [answer])


def _by_steps(title: str, answers: Sequence[Answer]) -> str:
    curves = [
        Curve(printable(answer.name), [(x, ends[0].low, ends[1].high) for x, ends in enumerate(answer.curve)])
        for answer in answers
    ]
    counted = sorted({printable(answer.counted) or "steps" for answer in answers})
    return curves_to_svg(title, " or ".join(counted), curves, lambda value: shown(value, "chance"))


def _swept(title: str, found: Sequence[ChanceResult], swept: Sequence[str]) -> str:
    [axis, *others] = swept
    if others or not all(type(result.parameters[axis]) is int for result in found):
        raise UsageError("--plot draws a sweep over one number", hint="give the other parameters one value")
    kinds = {answer.kind for answer in found[0].answers}
    if len(kinds) > 1:
        raise UsageError("--plot draws chances or numbers of steps, not both", hint="choose some with --only")
    [kind] = kinds
    curves = []
    for number, answer in enumerate(found[0].answers):
        column = [(int(result.parameters[axis]), result.answers[number]) for result in found]
        curves.append(Curve(printable(answer.name), [(x, one.least.low, one.greatest.high) for x, one in column]))
    return curves_to_svg(title, axis, curves, lambda value: shown(value, kind))
