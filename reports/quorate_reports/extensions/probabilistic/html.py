"""The HTML report of `chance`: each answer with its distribution curve and, if computed, its most likely execution."""

from dataclasses import dataclass
from pathlib import Path

from markupsafe import Markup

from quorate.execution.trace_files.stored_paths import stored_command
from quorate.extensions.probabilistic.results import ChanceResult
from quorate.language.model import Model
from quorate_reports.extensions.probabilistic.plots import plot_answer
from quorate_reports.extensions.probabilistic.text import answer_notes, format_answer, truncation_notes
from quorate_reports.html.jinja_env import embedded_json, render_page
from quorate_reports.html.traces import TraceView, build_trace_views
from quorate_reports.text.values import format_value, printable


@dataclass(frozen=True)
class AnswerView:
    """The HTML template data for one computed probability or expected step count."""

    name: str
    value: str
    notes: tuple[str, ...]
    curve: Markup | None
    run: TraceView | None


def render_chance_html(result: ChanceResult, *, reproduce: str, model: Model) -> str:
    """Render the answers as a self-contained HTML page that is readable without JavaScript."""
    traces = [answer.run[0] for answer in result.answers if answer.run is not None]
    views = build_trace_views(traces, model)
    remaining = iter(views)
    answers = [
        AnswerView(
            name=printable(answer.name),
            value=format_answer(answer),
            notes=tuple(answer_notes(answer)),
            # The SVG renderer already escapes its text.
            curve=Markup(plot_answer(answer)) if len(answer.curve) > 1 else None,
            run=None if answer.run is None else next(remaining),
        )
        for answer in result.answers
    ]
    return render_page(
        "chance.html",
        script="report.js",
        template_dir=Path(__file__).parent,
        title=f"{printable(result.model)}: {answers[0].name}",
        model=printable(result.model),
        parameters=[(printable(name), format_value(setting)) for name, setting in result.parameters.items()],
        answers=answers,
        notes=truncation_notes(result),
        data=embedded_json({view.name: view.data for view in views}),
        reproduce=printable(stored_command(reproduce)),
    )
