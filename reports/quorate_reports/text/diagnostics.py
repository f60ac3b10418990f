"""The mistakes and warnings of a model, as text."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.data.errors import Diagnostic
from quorate_reports.text.console import BAD, GOOD, NEW, QUIET, WARN, TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import count

MOST = 10
"""How many mistakes a reader is told of at once."""


def write_diagnostic(page: TextPage, diagnostic: Diagnostic) -> None:
    """One mistake: place, code and what is wrong; the line of source with a mark under it; the cure.

    The code and the mark are coloured. The line of source is never wrapped, as the mark stands under it.
    """
    span = diagnostic.span
    style = BAD if diagnostic.severity == "error" else WARN
    place = f"{printable(span.path)}:{span.line}:{span.column + 1}: " if span is not None else ""
    label = f"{diagnostic.severity}[{diagnostic.code}]"
    page.line(place, (label, style), f": {printable(diagnostic.message)}")
    if span is not None and span.source_line().strip():
        number = str(span.line)
        page.line((f"{number} | ", QUIET), span.source_line(), indent=2, wraps=False)
        page.line((f"{' ' * len(number)} | ", QUIET), (span.mark(), style), indent=2, wraps=False)
    if diagnostic.hint:
        page.line(("help: ", NEW), printable(diagnostic.hint), indent=2)


def write_diagnostics(page: TextPage, found: Sequence[Diagnostic]) -> None:
    """The first mistakes, each with a blank line before it, and how many more there are."""
    for diagnostic in found[:MOST]:
        page.blank()
        write_diagnostic(page, diagnostic)
    if len(found) > MOST:
        page.blank()
        page.line(f"and {len(found) - MOST} more; quorate check MODEL --only-read shows them all")


def write_lint(page: TextPage, what: str, found: Sequence[Diagnostic]) -> None:
    """All that was found, and how much that is."""
    for diagnostic in found:
        write_diagnostic(page, diagnostic)
        page.blank()
    errors = sum(diagnostic.severity == "error" for diagnostic in found)
    if not found:
        page.line(("no mistakes", GOOD), f" in {printable(what)}")
        return
    parts = [count(errors, "mistake")] if errors else []
    parts += [count(len(found) - errors, "warning")] if len(found) > errors else []
    page.line((" and ".join(parts), BAD if errors else WARN), f" in {printable(what)}")
