"""The drawing of a trace inside a page."""

from __future__ import annotations

from dataclasses import replace

from markupsafe import Markup

from quorate.data.trace import Trace
from quorate_reports.diagrams.sequence.diagram import Diagram, Mood, sequence
from quorate_reports.diagrams.sequence.svg import lanes_svg


def lanes(diagram: Diagram) -> Markup:
    """A sequence diagram as inline SVG. An element that shows a step has its number in `data-row`."""
    # our own drawing, whose texts are escaped
    return Markup(lanes_svg(diagram))


def way(trace: Trace, *, is_bad: bool) -> Markup:
    """The diagram of a walk, whose end shows where one is, and that a property is violated there if it `is_bad`."""
    drawn = sequence(trace)
    mood: Mood = "bad" if is_bad else "here"
    rows = (*drawn.rows[:-1], replace(drawn.rows[-1], mood=mood))
    return lanes(replace(drawn, rows=rows))
