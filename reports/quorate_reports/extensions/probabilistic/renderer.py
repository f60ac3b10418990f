"""Rendering of a `ChanceResult` for the Python API: `repr`, `str` and notebook display."""

from html import escape

from quorate.extensions.probabilistic.results import ChanceResult
from quorate_reports.extensions.probabilistic.text import format_answer, write_chance_report
from quorate_reports.text.console import API_WIDTH, TextPage


def line(result: ChanceResult) -> str:
    answers = "; ".join(f"{answer.name}: {format_answer(answer)}" for answer in result.answers)
    return f"<{result.model}: {answers}>"


def text(result: ChanceResult) -> str:
    page = TextPage.in_memory(API_WIDTH)
    write_chance_report(page, result)
    return page.text().rstrip("\n")


def html(result: ChanceResult) -> str:
    return f"<pre>{escape(text(result))}</pre>"
