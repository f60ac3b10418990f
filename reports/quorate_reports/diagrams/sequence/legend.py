"""The legend of a sequence diagram, which explains only the colors and marks that the diagram uses."""

from collections.abc import Iterator, Sequence

from quorate_reports.diagrams.sequence.arrow_routing import call_arrow, link, pull_arrow, straight_arrow
from quorate_reports.diagrams.sequence.diagram_data import IDLE_CALL, PULL, SequenceDiagram
from quorate_reports.diagrams.sequence.labels import node_dot, shade_class
from quorate_reports.diagrams.sequence.lane_state import Cell
from quorate_reports.diagrams.sequence.last_writes import LAST_WRITE
from quorate_reports.diagrams.sequence.shapes import (
    LINE_HEIGHT,
    Rect,
    Shape,
    ShapeBlock,
    Stroke,
    flow,
    framed,
    paragraph,
)
from quorate_reports.text.nearest_state import NEAREST_STATE
from quorate_reports.text.values import printable

ARROW_MEANINGS = {
    "received": "delivered",
    "again": "delivered again",
    "kept": "requeued",
    "read": "read by a guard",
    "ignored": "ignored or rejected",
    "lost": "lost",
    "in flight": "still in flight",
}
SAMPLE_WIDTH = 30


def legend(diagram: SequenceDiagram, width: float) -> ShapeBlock:
    """Return the legend, wrapped to `width` pixels."""
    marks = (flow([sample, paragraph(text, width - 80, "soft")], width) for sample, text in _marks(diagram))
    return flow([*_lane_colors(diagram, width), *marks], width, 20)


def _lane_colors(diagram: SequenceDiagram, width: float) -> Iterator[ShapeBlock]:
    """Yield, for each enum that colors a lane, its name and the colors of the members that occur."""
    members: dict[str, dict[str, str]] = {}
    for row in diagram.rows:
        for value in (value for values in row.lane_values for value in values if value.kind == "enum"):
            members.setdefault(value.variable, {})[value.text] = shade_class(value)
    for variable, shades in members.items():
        entries = [
            flow([_swatch(f"life {shade}"), paragraph(text, width - 20)], width, 4) for text, shade in shades.items()
        ]
        yield flow([paragraph(f"{variable}:", width, "soft"), *entries], width, 10)


def _marks(diagram: SequenceDiagram) -> Iterator[tuple[ShapeBlock, str]]:
    """Yield a sample and the meaning of each mark that the diagram uses."""
    rows = diagram.rows
    values = [value for row in rows for values in row.lane_values for value in values]
    for is_idle in sorted({row.is_idle_call for row in rows if row.callee is not None and not row.is_pull}):
        yield _line(call_arrow(0, SAMPLE_WIDTH, 7, is_idle=is_idle)), IDLE_CALL if is_idle else "call"
    if any(row.is_pull for row in rows):
        yield _line(pull_arrow(4, SAMPLE_WIDTH, 7)), PULL
    if any(partner != row.callee for row in rows for partner in row.partners):
        yield _line(link(0, SAMPLE_WIDTH - 4, 7, is_write=False)), "takes part"
    statuses = {arrow.status for arrow in diagram.arrows}
    for status, meaning in ARROW_MEANINGS.items():
        if status in statuses:
            wire, head = straight_arrow(status, 0, SAMPLE_WIDTH, 7)
            yield _line([wire._replace(css=f"wire {status.replace(' ', '-')}"), head]), meaning
    for variable, fields in {value.variable: value.cell_fields for value in values if value.cell_fields}.items():
        yield _swatch("cell shade0", radius=0), printable(f"{', '.join(fields)} of each element of {variable}")
    node_sets = (value.cells for value in values if value.kind == "node_set" and value.cells)
    for nodes in dict.fromkeys(", ".join(cell.text for cell in cells) for cells in node_sets):
        dots = [node_dot(Cell("", 0, is_filled, False)) for is_filled in (True, False)]
        yield flow(dots, 2 * SAMPLE_WIDTH, 0), f"in the set or not, in the order {nodes}"
    for kind, meaning in (("down", "crashed"), ("apart", "partitioned")):
        if any(outage.kind == kind for outage in diagram.outages):
            yield ShapeBlock(12, LINE_HEIGHT, (Rect(f"life {kind}", 0, 0, 12, LINE_HEIGHT),)), meaning
    if any(row.lane is None and not row.failure for row in rows[1:]):
        yield _line([Stroke("cut global", 0, 7, f"h{SAMPLE_WIDTH}")]), "step of no node"
    if any(row.is_guess for row in rows):
        yield _swatch("box guess"), "inferred, not reported"
    unprompted = (row for number, row in enumerate(rows) if number not in diagram.incoming_arrows)
    if any(row.lane is not None and set(row.writes) - {row.lane} for row in unprompted):
        yield _line(link(0, SAMPLE_WIDTH - 3, 7, is_write=True)), "writes"
    if any(row.milestones for row in rows):
        yield (
            framed(paragraph("◆", SAMPLE_WIDTH, "inverse"), "milestone"),
            NEAREST_STATE if diagram.marks_difference else "milestone",
        )
    if any(value.is_blamed for value in values) or any(arrow.is_blamed for arrow in diagram.arrows):
        yield _swatch("blamed"), "decides the result" if diagram.is_witness else "decides the violation"
    if any(row.is_last_write for row in rows):
        yield _swatch("last-write"), LAST_WRITE


def _line(shapes: Sequence[Shape]) -> ShapeBlock:
    return ShapeBlock(SAMPLE_WIDTH, LINE_HEIGHT, tuple(shapes))


def _swatch(css: str, radius: int = 3) -> ShapeBlock:
    return ShapeBlock(12, LINE_HEIGHT, (Rect(css, 0, 1, 12, 12, radius),))
