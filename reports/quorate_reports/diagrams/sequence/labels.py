"""The labels of a sequence diagram, each wrapped to a given width: steps, messages, state, milestones and notes."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from math import ceil

from quorate_reports.diagrams.palette import SHADE_COUNT
from quorate_reports.diagrams.sequence.diagram_data import DiagramRow, Lane, MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.lane_state import Cell, LaneValue
from quorate_reports.diagrams.sequence.shapes import (
    CHAR_PX,
    Rect,
    Shape,
    ShapeBlock,
    flow,
    framed,
    paragraph,
    stack,
)
from quorate_reports.diagrams.text_spans import TextSpan, change_spans, variable_spans
from quorate_reports.text.columns import text_width
from quorate_reports.text.steps import NEW_STEP_LABEL

MAX_NOTES, NOTE_INDENT = 10, 14
MAX_STATE_WIDTH = 220
"""The values on a lane wrap at this width, so that the last row does not widen the whole diagram."""
MAX_FIELD_CHARS = 90
"""A message with longer fields shows only those that distinguish it from the other messages."""
STATUS_WORDS = {"again": "again", "kept": "requeued", "lost": "lost"}
CELL_PADDING = 7
DOT_SIZE = 10
MARK_WIDTH = 14
OUTLINE_GAP = 3


def lane_label(lane: Lane, width: float) -> ShapeBlock:
    """Return the header of a lane. That of a variable says so, because a variable takes no steps."""
    if lane.variable is None:
        return paragraph(lane.title, width, "head")
    return stack([paragraph("variable", width, "soft kind"), paragraph(lane.name, width, "soft")])


def step_label(row: DiagramRow, width: float) -> ShapeBlock:
    """Return a step's title or call. Injected faults, inferred steps and steps of no node are framed."""
    text = f"✗ {row.short_call}" if row.fails else row.short_call
    name, bracket, arguments = (text, "", "") if row.is_titled else text.partition("(")
    frame = " fault" * bool(row.failure) + " guess" * row.is_guess + " global" * (row.lane is None and not row.failure)
    width -= 10 if frame else 0
    parts = [paragraph(name, width, f"step {row.highlight}"), paragraph(bracket + arguments, width, "soft")]
    label = flow(parts, width, 0, 0)
    label = framed(label, f"box{frame}") if frame else label
    return flow([label, new_step_mark()], width) if row.is_new else label


def new_step_mark() -> ShapeBlock:
    return framed(paragraph(NEW_STEP_LABEL, MAX_STATE_WIDTH, "inverse"), "new-step")


def message_label(arrow: MessageArrow, width: float, addressee: str = "") -> ShapeBlock:
    """Return a message's type and fields, and what became of it unless it was simply delivered."""
    is_shortened = not arrow.is_deciding and (arrow.status == "kept" or text_width(arrow.fields) > MAX_FIELD_CHARS)
    fields = arrow.short_fields if is_shortened else arrow.fields
    parts = [
        _badge("", arrow.tag, width, is_blamed=True) if arrow.is_blamed else paragraph(arrow.tag, width, "message"),
        paragraph(f"to {addressee}" if addressee else "", width, "message"),
        paragraph(fields if fields == arrow.fields else f"{fields}, …".removeprefix(", "), width, "soft"),
        paragraph(arrow.fate or STATUS_WORDS.get(arrow.status, ""), width, f"fate {arrow.status}"),
        paragraph(arrow.cause, width),
    ]
    return flow(parts, width, CHAR_PX, 0)


def milestone_label(text: str, width: float) -> ShapeBlock:
    """Return a milestone, with its mark next to the first line of its text."""
    mark, body = paragraph("◆", width, "inverse"), paragraph(text, width - 14 - MARK_WIDTH, "inverse")
    content = ShapeBlock(MARK_WIDTH + body.width, body.height, (*mark.shapes, *body.at(MARK_WIDTH, 0)))
    return framed(content, "milestone", 7)


def shade_class(value: LaneValue | Cell) -> str:
    return f"shade{value.shade % SHADE_COUNT}"


def state_label(values: Iterable[LaneValue], inputs: Sequence[LaneValue], lane_name: str, width: float) -> ShapeBlock:
    """Return the values of one lane, with the enum that colors the lane first, and then a step's unchanged `inputs`."""
    labels = [
        _marked_label(value, lane_name, width) for value in sorted(values, key=lambda value: value.kind != "enum")
    ]
    given = [paragraph("given", width, "soft"), *(value_label(value, lane_name, width) for value in inputs)]
    return stack((flow(part, min(width, MAX_STATE_WIDTH)) for part in (labels, given if inputs else []) if part), 3)


def _marked_label(value: LaneValue, lane_name: str, width: float) -> ShapeBlock:
    """Return a value's label, with an outline if this is the last write of a deciding part."""
    if not value.is_last_write:
        return value_label(value, lane_name, width)
    label = value_label(value, lane_name, width - 2 * OUTLINE_GAP)
    size = label.width + 2 * OUTLINE_GAP, label.height + 2 * OUTLINE_GAP
    return ShapeBlock(*size, (Rect("last-write", 0, 0, *size, 6), *label.at(OUTLINE_GAP, OUTLINE_GAP)))


def value_label(value: LaneValue, lane_name: str, width: float) -> ShapeBlock:
    name = "" if value.variable == lane_name else value.variable
    if value.kind in ("sequence", "node_set") and value.cells:
        is_sequence = value.kind == "sequence"
        cells = sequence_cells(value.cells, width) if is_sequence else flow(map(node_dot, value.cells), width, 0, 2)
        is_blamed_whole = value.is_blamed and not any(cell.is_blamed for cell in value.cells)
        title = _badge(name, "", width, is_blamed=True) if is_blamed_whole else paragraph(name, width, "soft")
        return flow([title, cells], width, 4, 1)
    if value.kind == "enum":
        text = value.text if value.is_self_explanatory else f"{name} {value.text}".lstrip()
        member = framed(paragraph(text, width - 10), f"member {shade_class(value)}")
        return outlined(member, "blamed") if value.is_blamed else member
    return _badge(name, value.text, width, is_blamed=value.is_blamed)


def _badge(name: str, text: str, width: float, *, is_blamed: bool) -> ShapeBlock:
    parts = [paragraph(name, width - 10, "soft"), paragraph(text, width - 10, "new")]
    badge = framed(flow(parts, width - 10, 5, 0), "badge", radius=8)
    return outlined(badge, "blamed", 8) if is_blamed else badge


def outlined(block: ShapeBlock, css: str, radius: float = 4) -> ShapeBlock:
    return replace(block, shapes=(*block.shapes, Rect(css, 0, 0, block.width, block.height, radius)))


def sequence_cells(cells: Iterable[Cell], width: float, cell_width: float = 0) -> ShapeBlock:
    """Return the cells of a sequence, each at least `cell_width` wide."""
    row = flow((sequence_cell(cell, width, cell_width) for cell in cells), width, 0, 2)
    # A cell would hide half of its neighbor's outline.
    return replace(row, shapes=tuple(sorted(row.shapes, key=lambda shape: shape.css == "blamed")))


def sequence_cell(cell: Cell, width: float, cell_width: float = 0) -> ShapeBlock:
    text = paragraph(cell.text, width - 2 * CELL_PADDING, "new")
    block = framed(text, f"cell {shade_class(cell)}", max(CELL_PADDING, (cell_width - text.width) / 2), 0)
    return outlined(block, "blamed", 0) if cell.is_blamed else block


def node_dot(cell: Cell) -> ShapeBlock:
    """Return a node's dot in a set of nodes: filled for a member, and inside a square if it decides the verdict."""
    shapes: list[Shape] = [Rect("frame", 0, 2, DOT_SIZE + 6, DOT_SIZE + 6)] if cell.is_blamed else []
    css = "dot" if cell.is_filled else "dot hollow"
    shapes.append(Rect(css, 3, 5, DOT_SIZE, DOT_SIZE, DOT_SIZE / 2))
    return ShapeBlock(DOT_SIZE + 6, 19, tuple(shapes))


def note_label(diagram: SequenceDiagram, number: int, width: float) -> ShapeBlock:
    """Return the note next to a row: the changes and values that no lane shows."""
    row = diagram.rows[number]
    entries = [change_spans(change) for change in row.changes]
    if number or diagram.shows_initial_state:
        entries += [variable_spans(line) for _, lines in row.state for line in lines]
    if len(entries) > MAX_NOTES:
        entries[MAX_NOTES - 1 :] = [[(f"… {len(entries) - MAX_NOTES + 1} more", "place")]]
    remarks = [remark_label(row.remark, width)] if row.remark else []
    return stack([*remarks, *(_note(spans, width) for spans in entries)])


def remark_label(text: str, width: float) -> ShapeBlock:
    return framed(paragraph(text, width - 10), "box fault")


def _note(spans: Sequence[TextSpan], width: float) -> ShapeBlock:
    """Return a variable's path and its value or change, which is indented below the path if both do not fit."""
    path = paragraph("".join(text for text, style in spans if style == "place").rstrip(), width, "soft")
    text = "".join(text for text, style in spans if style != "place")
    if path.width + CHAR_PX + ceil(text_width(text) * CHAR_PX) <= width:
        return flow([path, paragraph(text, width)], width, CHAR_PX)
    value = paragraph(text, width - NOTE_INDENT)
    return stack([path, ShapeBlock(value.width + NOTE_INDENT, value.height, tuple(value.at(NOTE_INDENT, 0)))])
