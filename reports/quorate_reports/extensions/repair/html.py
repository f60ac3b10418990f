"""HTML reports for `mend`: a standalone page and a notebook cell."""

from dataclasses import dataclass
from html import escape
from pathlib import Path

from quorate.execution.trace_files.stored_paths import stored_command
from quorate.extensions.repair.results import Mend, MendResult
from quorate_reports.extensions.repair.text import describe_tradeoff, repair_headline, repair_notes
from quorate_reports.html.jinja_env import render_page
from quorate_reports.text.values import format_value, printable


@dataclass(frozen=True)
class RepairView:
    place: str
    cost: str
    diff: str


def _repair_view(change: Mend) -> RepairView:
    diff = "\n".join(printable(line) for file in change.files for line in file.diff().split("\n"))
    return RepairView("; ".join(f"{p.method}, line {p.line}" for p in change.places), describe_tradeoff(change), diff)


def render_repair_page(result: MendResult, *, reproduce: str) -> str:
    """Render the repairs as a self-contained HTML page."""
    return render_page(
        "mend.html",
        script="report.js",
        template_dir=Path(__file__).parent,
        title=f"{printable(result.model)}: {repair_headline(result)}",
        model=printable(result.model),
        parameters=[(printable(name), format_value(value)) for name, value in result.parameters.items()],
        headline=repair_headline(result),
        notes=repair_notes(result),
        changes=[_repair_view(change) for change in result.changes],
        reproduce=printable(stored_command(reproduce)),
    )


def render_repair_cell(result: MendResult) -> str:
    views = map(_repair_view, result.changes)
    changes = "".join(
        f"<li><b>{escape(view.place)}</b>: {escape(view.cost)}<pre>{escape(view.diff)}</pre></li>" for view in views
    )
    paragraphs = "".join(f"<p>{escape(note)}</p>" for note in repair_notes(result))
    return f"<p>{escape(repair_headline(result))}</p>{paragraphs}<ol>{changes}</ol>"
