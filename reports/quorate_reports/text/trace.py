"""The text report of a trace: its headline, its steps, and the explanation of the violation."""

import re
import textwrap
from collections.abc import Callable, Mapping, Sequence

from quorate.data.errors import Span
from quorate.data.proof_scope import ScopeLimit
from quorate.data.trace import Data, Trace
from quorate_reports.text.console import BAD, BOLD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.proof_scope import unstated_node_counts, write_limits
from quorate_reports.text.steps import write_steps
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import Change, format_parameters, printable
from quorate_reports.text.view import StateView
from quorate_reports.text.wording import (
    VERDICT_MARKS,
    WITNESS_KINDS,
    describe_blocked_steps,
    first_paragraph,
    format_setup,
    has_false_condition,
    trace_headline,
    trace_style,
)

DETAIL_INDENT = 6
FALSE_PREFIX = "false: "
MAX_EXPLANATION_CHARS = 1_200


def trace_to_text(trace: Trace, *, width: int = 80) -> str:
    """Render a trace and its headline as plain text wrapped to `width` columns."""
    page = TextPage.in_memory(width)
    write_trace_headline(page, trace)
    write_violation(page, trace)
    return page.text()


def write_trace_headline(page: TextPage, trace: Trace) -> None:
    style = trace_style(trace)
    page.line((f"{VERDICT_MARKS[style]} {trace_headline(trace)}", style), hang=2)


def write_violation(
    page: TextPage, trace: Trace, failing: str | None = None, limits: Sequence[ScopeLimit] = ()
) -> None:
    """Write the property's docstring, parameters, node counts and trace. `failing` is the node type that may crash."""
    _write_introduction(page, trace, failing, limits)
    write_trace(page, trace)


def _write_introduction(
    page: TextPage, trace: Trace, failing: str | None = None, limits: Sequence[ScopeLimit] = ()
) -> None:
    for text in (first_paragraph(trace.doc), format_setup(trace.parameters, failing) if trace.parameters else ""):
        if text:
            page.line(text, indent=2, hang=0)
    write_limits(page, unstated_node_counts(limits, trace.parameters))
    page.blank()
    if trace.kind not in (*WITNESS_KINDS, "difference"):
        page.line("Counterexample to induction" if trace.kind == "induction" else "Counterexample")


def write_trace(page: TextPage, trace: Trace, view: StateView | None = None) -> None:
    """Write the steps of a trace, restricted to `view` if given, and the explanation of the violation."""
    write_divergence(page, trace)
    write_steps(page, trace, view)
    write_explanation(page, trace)


def write_divergence(page: TextPage, trace: Trace) -> None:
    """Write how the trace departs from the previous version, with the edited lines."""
    if (divergence := trace.divergence) is None:
        return
    page.line((printable(divergence.summary), WARN if divergence.names_a_step else ""), indent=2, hang=0)
    for line in divergence.lines:
        page.line((printable(str(line)), BAD if line.is_removed else GOOD), indent=4)
    page.blank()


def write_explanation(page: TextPage, trace: Trace) -> None:
    """Write the source location of a failed step, or the conditions that are false in the final state."""
    if trace.fault is not None:
        page.blank()
        write_source_excerpt(page, trace.fault.span, indent=DETAIL_INDENT)
        write_fault_values(page, trace.fault.values)
    if trace.reasons or trace.blocked:
        page.blank()
    _write_reasons(page, trace)
    for line in describe_blocked_steps(trace):
        page.line(line.lstrip(), indent=2 + len(line) - len(line.lstrip()), hang=2)


def _write_reasons(page: TextPage, trace: Trace) -> None:
    budget, prefix = MAX_EXPLANATION_CHARS, FALSE_PREFIX if has_false_condition(trace) else ""
    hang = " " * (len(prefix) or 2)
    for reason in trace.reasons:
        text = printable(reason)
        shown = text if len(text) <= budget else f"{text[:budget]}…"
        # Details have their own indentation. Older traces list them under the first line.
        margin = " " * (len(shown) - len(shown.lstrip()))
        if trace.summary or trace.kind == "deadlock":
            prefix, hang = margin, f"{margin}  "
        if len(shown) > page.width - 2 - len(hang):
            shown = re.sub(" {3,}", "  ", shown)
        for line in textwrap.wrap(shown.lstrip(), max(20, page.width - 2 - len(hang)), break_on_hyphens=False):
            page.line((prefix, DIM), line, indent=2, wraps=False)
            prefix = hang
        budget -= len(text)
        if budget <= 0:
            return


def write_model_line(page: TextPage, model: str, parameters: Mapping[str, Data], unbounded: Sequence[str] = ()) -> None:
    """Write the model's name and parameters. Parameters in `unbounded` are shown as `any NAME`."""
    bounded = {name: value for name, value in parameters.items() if name not in unbounded}
    parts = [format_parameters(bounded), *(f"any {printable(name)}" for name in unbounded)]
    text = ", ".join(part for part in parts if part)
    page.line((printable(model), BOLD), f"  {text}" if text else "")


def write_trace_report(page: TextPage, trace: Trace, view: StateView | None = None) -> None:
    """Write a standalone report of a trace as a step listing, with the command that reproduces it."""
    write_framed_trace(page, trace, lambda: write_trace(page, trace, view))


def write_framed_trace(page: TextPage, trace: Trace, write_body: Callable[[], None]) -> None:
    """Write a trace's headline and parameters, call `write_body` for its steps, then add the reproduce command."""
    write_trace_headline(page, trace)
    _write_introduction(page, trace)
    write_body()
    if trace.reproduce:
        page.blank()
        page.verbatim(f"reproduce: {printable(trace.reproduce)}")


def change_segments(change: Change) -> list[Segment]:
    """Format a change as styled segments, with the old value dim and the new value bold."""
    if change.old is not None and change.new is not None:
        return [f"{change.path}: ", (change.old, DIM), " → ", (change.new, BOLD)]
    if change.new is not None:
        return [f"{change.path}: ", (f"+ {change.new}", BOLD)]
    return [f"{change.path}: ", (f"- {change.old}", DIM)]


def write_source_excerpt(page: TextPage, span: Span | None, *, indent: int) -> None:
    """Write the location of `span` and its underlined source line. Write nothing if `span` is None."""
    if span is not None:
        page.verbatim(span.place(), indent=indent, style=DIM)
        for line in span.excerpt():
            page.verbatim(line, indent=indent + 2)


def write_fault_values(page: TextPage, values: tuple[tuple[str, str], ...]) -> None:
    """Write the expressions that a failed step read, each with its value."""
    for source, value in values:
        page.line((f"{printable(source)} = ", DIM), printable(value), indent=DETAIL_INDENT)
