"""Sequence diagrams as inline SVG for HTML pages."""

from dataclasses import dataclass, replace

from markupsafe import Markup

from quorate.data.trace import Trace
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.diagram_data import Highlight, SequenceDiagram
from quorate_reports.diagrams.sequence.svg import overview_to_inline_svg, sequence_to_inline_svg
from quorate_reports.text.values import printable

EXPLORER_WIDTH = 860
"""The room for the diagram beside the explorer's list of steps, in a window of 1280 pixels."""


def diagram_to_inline_svg(diagram: SequenceDiagram) -> Markup:
    """Render a sequence diagram as inline SVG. The elements of a step carry its number in `data-row`."""
    # Safe as Markup, because the SVG renderer escapes all text.
    return Markup(sequence_to_inline_svg(diagram))


@dataclass(frozen=True)
class TraceLead:
    """Template data for what precedes a diagram: the comparison with the previous version, and the overview."""

    summary: str
    lines: tuple[str, ...]
    overview: Markup
    step_count: int


def build_lead(diagram: SequenceDiagram) -> TraceLead:
    divergence = diagram.divergence
    return TraceLead(
        "" if divergence is None else printable(divergence.summary),
        () if divergence is None else tuple(printable(str(line)) for line in divergence.lines),
        Markup(overview_to_inline_svg(diagram)),
        len(diagram.rows) - 1,
    )


def walk_to_inline_svg(trace: Trace, *, is_violation: bool) -> Markup:
    """Render the user's steps in the explorer as inline SVG, highlighting the last state as current or violating."""
    diagram = build_diagram(trace)
    highlight: Highlight = "bad" if is_violation else "here"
    rows = (*diagram.rows[:-1], replace(diagram.rows[-1], highlight=highlight))
    return Markup(sequence_to_inline_svg(replace(diagram, rows=rows), EXPLORER_WIDTH))
