"""Plots for `chance`: cumulative probability by step count, or answers across a parameter sweep."""

from collections.abc import Sequence

from quorate.data.errors import UsageError
from quorate.extensions.probabilistic.results import Answer, ChanceResult
from quorate_reports.extensions.probabilistic.curve_svg import Curve, curves_to_svg
from quorate_reports.extensions.probabilistic.text import format_number
from quorate_reports.text.values import format_value, printable


def plot_results(results: Sequence[ChanceResult], swept: Sequence[str]) -> str:
    """Return an SVG plot of the answers across a sweep or, without a sweep, of their cumulative probabilities.

    Raises UsageError if there is no curve, or if the sweep is not over exactly one integer parameter.
    """
    first = results[0]
    fixed = ", ".join(f"{name}={format_value(value)}" for name, value in first.parameters.items() if name not in swept)
    title = f"{printable(first.model)}({fixed})"
    if swept:
        return _plot_sweep(title, results, swept)
    answers = [answer for answer in first.answers if answer.curve]
    if not answers:
        raise UsageError("there is no curve to plot", hint="sweep over a parameter, or use @expected or within=")
    return _plot_cumulative(title, answers)


def plot_answer(answer: Answer) -> str:
    """Return an SVG plot of one answer's cumulative probability by step count."""
    return _plot_cumulative("", [answer])


def _plot_cumulative(title: str, answers: Sequence[Answer]) -> str:
    curves = [
        Curve(printable(answer.name), [(x, bounds[0].low, bounds[1].high) for x, bounds in enumerate(answer.curve)])
        for answer in answers
    ]
    units = sorted({printable(answer.counted) or "steps" for answer in answers})
    return curves_to_svg(title, " or ".join(units), curves, lambda value: format_number(value, "chance"))


def _plot_sweep(title: str, results: Sequence[ChanceResult], swept: Sequence[str]) -> str:
    [axis, *others] = swept
    if others or not all(type(result.parameters[axis]) is int for result in results):
        raise UsageError(
            "--plot needs a sweep over exactly one integer parameter", hint="give the other parameters one value"
        )
    kinds = {answer.kind for answer in results[0].answers}
    if len(kinds) > 1:
        raise UsageError("--plot cannot mix probabilities and expected steps", hint="select one kind with --only")
    [kind] = kinds
    curves = []
    for index, answer in enumerate(results[0].answers):
        column = [(int(result.parameters[axis]), result.answers[index]) for result in results]
        curves.append(Curve(printable(answer.name), [(x, cell.least.low, cell.greatest.high) for x, cell in column]))
    return curves_to_svg(title, axis, curves, lambda value: format_number(value, kind))
