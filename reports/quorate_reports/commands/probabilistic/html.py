"""Answers to questions of chance as one HTML file: each with its curve, and with the likeliest run if that is there."""

from __future__ import annotations

from dataclasses import dataclass

from markupsafe import Markup

from quorate.analyses.probabilistic.results import ChanceResult
from quorate.language.model import Model
from quorate_reports.commands.probabilistic.plots import curve_of
from quorate_reports.commands.probabilistic.text import ends, notes, value
from quorate_reports.html.jinja_env import embedded_json, render
from quorate_reports.html.traces import TraceView, trace_views
from quorate_reports.text.values import printable, show


@dataclass(frozen=True)
class AnswerView:
    """An answer as the page shows it."""

    name: str
    value: str
    said: tuple[str, ...]
    curve: Markup | None
    run: TraceView | None


def chance_html(result: ChanceResult, *, reproduce: str, model: Model) -> str:
    """The answers as a page that needs nothing beside itself, and can be read without its script."""
    traces = [answer.run[0] for answer in result.answers if answer.run is not None]
    views = trace_views(traces, model)
    left = iter(views)
    answers = [
        AnswerView(
            name=printable(answer.name),
            value=value(answer),
            said=tuple(notes(answer)),
            # the drawing escapes what it says
            curve=Markup(curve_of(answer)) if len(answer.curve) > 1 else None,
            run=None if answer.run is None else next(left),
        )
        for answer in result.answers
    ]
    return render(
        "chance.html",
        script="report.js",
        title=f"{printable(result.model)}: {answers[0].name}",
        model=printable(result.model),
        parameters=[(printable(name), show(given)) for name, given in result.parameters.items()],
        answers=answers,
        notes=ends(result),
        data=embedded_json({view.name: view.data for view in views}),
        reproduce=printable(reproduce),
    )
