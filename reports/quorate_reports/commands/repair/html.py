"""The answer of `mend` as HTML: a page by itself, and what a notebook shows."""

from __future__ import annotations

from dataclasses import dataclass
from html import escape

from quorate.analyses.repair.results import Mend, MendResult
from quorate_reports.commands.repair.text import cost_of, headline, notes
from quorate_reports.html.jinja_env import render
from quorate_reports.text.values import printable, show


@dataclass(frozen=True)
class MendView:
    """A change as the page shows it."""

    place: str
    cost: str
    diff: str


def _view(change: Mend) -> MendView:
    diff = "\n".join(printable(line) for file in change.files for line in file.diff().split("\n"))
    return MendView("; ".join(f"{place.method}, line {place.line}" for place in change.places), cost_of(change), diff)


def mend_html(result: MendResult, *, reproduce: str) -> str:
    """The changes as a page that needs nothing beside itself."""
    return render(
        "mend.html",
        script="report.js",
        title=f"{printable(result.model)}: {headline(result)}",
        model=printable(result.model),
        parameters=[(printable(name), show(given)) for name, given in result.parameters.items()],
        headline=headline(result),
        notes=notes(result),
        changes=[_view(change) for change in result.changes],
        reproduce=printable(reproduce),
    )


def mend_cell(result: MendResult) -> str:
    """The changes as a cell of a notebook shows them."""
    views = map(_view, result.changes)
    changes = "".join(
        f"<li><b>{escape(view.place)}</b>: {escape(view.cost)}<pre>{escape(view.diff)}</pre></li>" for view in views
    )
    said = "".join(f"<p>{escape(note)}</p>" for note in notes(result))
    return f"<p>{escape(headline(result))}</p>{said}<ol>{changes}</ol>"
