"""A trace as text: what it shows, its steps a line each, and why the last of them is a failure."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Mapping, Sequence

from quorate.data.errors import Span
from quorate.data.trace import Data, Trace
from quorate_reports.text.console import BAD, GOOD, NEW, QUIET, TextPage
from quorate_reports.text.steps import write_steps
from quorate_reports.text.styled import Part
from quorate_reports.text.values import Change, printable, show_parameters
from quorate_reports.text.view import View
from quorate_reports.text.wording import GOOD_KINDS, MARKS, claim, has_false_condition, setting

DETAIL = 6
FALSE = "false: "
MOST = 1_200
"""How much is said of why a property is false."""


def trace_to_text(trace: Trace, *, width: int = 80) -> str:
    """What a trace shows, and the trace, as plain text of a given width."""
    page = TextPage.in_memory(width)
    write_claim(page, trace)
    write_failure(page, trace)
    return page.text()


def write_claim(page: TextPage, trace: Trace) -> None:
    """What a trace shows, as a line."""
    style = GOOD if trace.kind in GOOD_KINDS else BAD
    page.line((f"{MARKS[style]} {claim(trace)}", style), hang=2)


def write_failure(page: TextPage, trace: Trace, view: View | None = None, *, failing: str | None = None) -> None:
    """What the property says, at which parameters, and the trace. `failing` is the kind of nodes that may crash."""
    _write_setting(page, trace, failing)
    page.blank()
    write_trace(page, trace, view)


def _write_setting(page: TextPage, trace: Trace, failing: str | None = None) -> None:
    doc = " ".join(trace.doc.partition("\n\n")[0].split())
    for text in (doc, setting(trace.parameters, failing) if trace.parameters else ""):
        if text:
            page.line(printable(text), indent=2, hang=0)


def write_trace(page: TextPage, trace: Trace, view: View | None = None) -> None:
    """The steps of a trace, with a view of it that much of its states, and why the last of them is a failure."""
    write_steps(page, trace, view)
    write_reasons(page, trace)


def write_reasons(page: TextPage, trace: Trace) -> None:
    """Where a step fails, or what is false at the end."""
    if trace.fault is not None:
        page.blank()
        write_place(page, trace.fault.span, indent=DETAIL)
        write_values(page, trace.fault.values)
        return
    if trace.reasons:
        page.blank()
    left, lead = MOST, FALSE if has_false_condition(trace) else ""
    hang = " " * (len(lead) or 2)
    for reason in trace.reasons:
        text = printable(reason)
        shown = text if len(text) <= left else f"{text[:left]}…"
        for line in textwrap.wrap(shown, max(20, page.width - 2 - len(hang)), break_on_hyphens=False):
            page.line((lead, QUIET), line, indent=2, wraps=False)
            lead = hang
        left -= len(text)
        if left <= 0:
            return


def write_subject(page: TextPage, model: str, parameters: Mapping[str, Data], unbounded: Sequence[str] = ()) -> None:
    """What a report is about: the model with its parameters, those that are `unbounded` without a value."""
    bounded = {name: value for name, value in parameters.items() if name not in unbounded}
    parts = [show_parameters(bounded), *(f"any {printable(name)}" for name in unbounded)]
    text = ", ".join(part for part in parts if part)
    page.line((printable(model), NEW), f"  {text}" if text else "")


def write_trace_report(page: TextPage, trace: Trace, view: View | None = None) -> None:
    """A trace as a report of its own, with the command that finds it."""
    write_report(page, trace, lambda: write_trace(page, trace, view))


def write_report(page: TextPage, trace: Trace, write: Callable[[], None]) -> None:
    """A report of its own on a trace, whose steps `write` shows."""
    write_claim(page, trace)
    _write_setting(page, trace)
    page.blank()
    write()
    if trace.reproduce:
        page.blank()
        page.verbatim(f"reproduce: {printable(trace.reproduce)}")


def change_parts(change: Change) -> list[Part]:
    """A change as styled text: the old value in grey, the new one bold."""
    if change.old is not None and change.new is not None:
        return [f"{change.place}: ", (change.old, QUIET), " → ", (change.new, NEW)]
    if change.new is not None:
        return [f"{change.place}: ", (f"+ {change.new}", NEW)]
    return [f"{change.place}: ", (f"- {change.old}", QUIET)]


def write_place(page: TextPage, span: Span | None, *, indent: int) -> None:
    """Where something stands in the text of a model, if that is known: the place, and the line with a mark."""
    if span is not None:
        page.verbatim(span.place(), indent=indent, style=QUIET)
        for line in span.excerpt():
            page.verbatim(line, indent=indent + 2)


def write_values(page: TextPage, values: tuple[tuple[str, str], ...]) -> None:
    """What was read where a step failed: sources and their values."""
    for source, value in values:
        page.line((f"{printable(source)} = ", QUIET), printable(value), indent=DETAIL)
