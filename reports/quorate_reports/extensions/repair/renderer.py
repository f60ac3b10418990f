"""Rendering of a `MendResult` for the Python API: `repr`, `str` and notebook display."""

from quorate.extensions.repair.results import MendResult
from quorate_reports.extensions.repair.text import repair_headline, write_repairs
from quorate_reports.text.console import API_WIDTH, TextPage


def line(result: MendResult) -> str:
    return f"<{result.model}: {repair_headline(result)}>"


def text(result: MendResult) -> str:
    page = TextPage.in_memory(API_WIDTH)
    write_repairs(page, result)
    return page.text().rstrip("\n")


def html(result: MendResult) -> str:
    # Imported lazily, because only notebooks need Jinja.
    from quorate_reports.extensions.repair.html import render_repair_cell

    return render_repair_cell(result)
