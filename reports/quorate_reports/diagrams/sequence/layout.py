"""Pixel layout of a sequence diagram: positions of lanes, rows and arrows such that no labels overlap."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate_reports.diagrams.sequence.arrow_routing import BoundingBox, route_around
from quorate_reports.diagrams.sequence.diagram import DiagramRow, MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.labels import (
    CHAR_PX,
    SMALL_CHAR_PX,
    badge_text,
    badge_width,
    box_lines,
    box_width,
    label_lines,
    label_width,
    step_label,
)
from quorate_reports.diagrams.sequence.tracked_variables import TrackedVariable
from quorate_reports.diagrams.text_spans import SpanLine, TextSpan, change_spans, variable_spans, wrap_spans
from quorate_reports.text.columns import text_width

LINE_HEIGHT, SMALL_LINE_HEIGHT = 16, 14
MARGIN, GAP = 20, 20
NUMBER_WIDTH = 48
ROW_HEIGHT = 40
BOX_HEIGHT = 24
MAX_NOTE_CHARS, MAX_NOTE_LINES = 52, 6
"""The limits on the line length and the number of lines of the note next to a row."""
LABEL_PADDING = 18
"""The length by which an arrow's horizontal segment exceeds its label."""
MAX_ROUTED_ROWS = 200
"""Longer arrows are not routed around boxes: routing is slow, and they are too long to follow by eye."""
STUB_LENGTH = 26
"""The length of the arrow of a message that is never received."""


@dataclass(frozen=True)
class ArrowPath:
    """An arrow's polyline and label position. `open_start` means that the message was sent before the trace began."""

    points: tuple[tuple[float, float], ...]
    label: tuple[str, ...]
    label_xy: tuple[float, float]
    anchor: str
    open_start: bool = False


@dataclass(frozen=True)
class DiagramLayout:
    """The pixel coordinates of the parts of a sequence diagram.

    `lane_xs` and `column_xs` are the centers of the lanes and variable columns, and `column_edges` bounds the columns'
    background. `row_tops` ends with the bottom of the last row. `row_ys` are the centers of the steps. `paths` follows
    the order of the diagram's arrows.
    """

    width: float
    spacing: float
    bracket_width: float
    notes_x: float
    lane_xs: tuple[float, ...]
    column_xs: tuple[float, ...]
    column_edges: tuple[float, float]
    row_tops: tuple[float, ...]
    row_ys: tuple[float, ...]
    notes: tuple[tuple[SpanLine, ...], ...]
    paths: tuple[ArrowPath, ...]


def compute_layout(diagram: SequenceDiagram, *, has_notes: bool = True) -> DiagramLayout:
    """Lay out a diagram. If `has_notes`, add notes for the changes that its lanes and columns do not show."""
    return _LayoutBuilder(diagram, has_notes).build()


def box_height(row: DiagramRow) -> int:
    return BOX_HEIGHT + LINE_HEIGHT * (len(box_lines(row)) - 1)


class _LayoutBuilder:
    """A layout pass that measures boxes and labels, spaces the lanes to fit them, and routes the arrows."""

    def __init__(self, diagram: SequenceDiagram, has_notes: bool) -> None:
        self.diagram = diagram
        self.half_widths = [box_width(row) / 2 for row in diagram.rows]
        self.outgoing: dict[int | None, list[MessageArrow]] = {}
        for arrow in diagram.arrows:
            self.outgoing.setdefault(arrow.start, []).append(arrow)
        self.stub_counts: dict[int, int] = {}
        self.stub_indices: list[int] = []
        for arrow in diagram.arrows:
            start = arrow.start or 0
            self.stub_indices.append(self.stub_counts.get(start, 0))
            if arrow.end is None:
                self.stub_counts[start] = self.stub_counts.get(start, 0) + 1
        self.notes = [self._note_lines(number) if has_notes else [] for number in range(len(diagram.rows))]

    def build(self) -> DiagramLayout:
        diagram = self.diagram
        node_lanes = [number for number, lane in enumerate(diagram.lanes) if lane.variable is None]
        self.spacing = self._lane_spacing(node_lanes)
        bracket = 22.0 if diagram.returns else 0.0
        first_x = MARGIN + bracket + NUMBER_WIDTH + (self._overhang(0, -1) if node_lanes else 0.0)
        lanes = [first_x + self.spacing * number for number in node_lanes]
        edge = lanes[-1] + self._overhang(len(node_lanes) - 1, 1) if node_lanes else first_x
        for number in range(len(node_lanes), len(diagram.lanes)):
            lanes.append(edge + GAP + self._variable_lane_width(number) / 2)
            edge = lanes[-1] + self._variable_lane_width(number) / 2
        self.lane_xs = tuple(lanes)
        columns_x = edge + GAP
        columns, edge = _position_columns(diagram.columns, columns_x)
        notes_x = edge + GAP if columns else columns_x
        self.row_tops, self.row_ys = self._position_rows()
        self.boxes = [self._bounding_box(number) for number in range(len(diagram.rows))]
        longest = max((sum(text_width(text) for text, _ in line) for note in self.notes for line in note), default=0)
        return DiagramLayout(
            width=notes_x + SMALL_CHAR_PX * longest + MARGIN if longest else notes_x - GAP + (0 if columns else MARGIN),
            spacing=self.spacing,
            bracket_width=bracket,
            notes_x=notes_x,
            lane_xs=self.lane_xs,
            column_xs=columns,
            column_edges=(columns_x, edge),
            row_tops=self.row_tops,
            row_ys=self.row_ys,
            notes=tuple(map(tuple, self.notes)),
            paths=tuple(map(self._route_arrow, diagram.arrows, self.stub_indices)),
        )

    # -- measurements

    def _note_lines(self, number: int) -> list[SpanLine]:
        """Return the note for a row: the details that its box, arrows and tracked variables do not show."""
        diagram, row = self.diagram, self.diagram.rows[number]
        tracked = {column.variable for column in (*diagram.columns, *diagram.flag)}
        tracked |= {lane.variable.variable for lane in diagram.lanes if lane.variable is not None}
        entries: list[list[TextSpan]] = []
        if row.short_call != row.action and row.action == step_label(row):
            entries.append([(row.call, "plain")])
        truncated = {arrow.full_text for arrow in self.outgoing.get(number, ()) if "…" in "".join(label_lines(arrow))}
        entries += [[(f"sends {message}", "quiet")] for message in row.sent if message in truncated]
        entries += [change_spans(change) for change in row.changes if change.variable not in tracked]
        if number or diagram.shows_initial_state:
            entries += [variable_spans(line) for name, lines in row.state if name not in tracked for line in lines]
        lines = [line for spans in entries for line in wrap_spans(spans, MAX_NOTE_CHARS)]
        if len(lines) > MAX_NOTE_LINES:
            return [*lines[: MAX_NOTE_LINES - 1], ((f"… {len(lines) - MAX_NOTE_LINES + 1} more lines", "quiet"),)]
        return lines

    def _label_extent(self, arrow: MessageArrow) -> tuple[int, float]:
        """Return an arrow label's side of the lifeline (-1 left, 1 right) and how far it extends, in pixels."""
        label = label_width(arrow)
        side = self._arrow_side(arrow)
        if arrow.end is None:
            return side, STUB_LENGTH + 6 + label
        if arrow.status == "lost":
            return side, self.spacing / 2 + 10 + label if arrow.target is None else 0
        if arrow.source == arrow.target:
            return side, self._self_loop_offset(arrow) + 8 + label
        return side, self._half_width(arrow.end) + label + LABEL_PADDING + self._source_clearance(arrow)

    def _arrow_side(self, arrow: MessageArrow) -> int:
        """Return the side (-1 left, 1 right) on which an arrow meets its receiver or, if undelivered, its sender."""
        base, other = arrow.target, arrow.source
        if arrow.end is None or arrow.status == "lost":
            base, other = arrow.source, arrow.target
            if other is None or other == base:
                return -1 if base == len(self.diagram.lanes) - 1 and base else 1
        elif base == other:
            return -1 if arrow.status == "kept" else 1
        return 1 if other is not None and base is not None and other > base else -1

    def _half_width(self, row: int | None) -> float:
        return self.half_widths[row] if row else 0.0

    def _self_loop_offset(self, arrow: MessageArrow) -> float:
        """Return how far a self-message swings out from its lane. Consecutive ones are staggered."""
        widest = self._max_half_width(arrow.source, range(arrow.start or 0, (arrow.end or 0) + 1))
        return widest + LABEL_PADDING + 8 * ((arrow.start or 0) % 2)

    def _source_clearance(self, arrow: MessageArrow) -> float:
        """Return the pixel offset at which an arrow clears the sender's later step boxes, or 0 if there are none."""
        widest = self._max_half_width(arrow.source, range((arrow.start or 0) + 1, arrow.end or 0))
        return widest + 8 if widest else 0.0

    def _max_half_width(self, lane: int | None, rows: range) -> float:
        """Return half the width of the widest box on `lane` within `rows`, or 0 if there is none."""
        if len(rows) > MAX_ROUTED_ROWS:
            return self.lane_half_widths[lane]
        return max([self._half_width(row) for row in rows if self.diagram.rows[row].lane == lane], default=0.0)

    @cached_property
    def lane_half_widths(self) -> dict[int | None, float]:
        """Half the width of the widest box on each lane."""
        widths = dict.fromkeys((None, *range(len(self.diagram.lanes))), 0.0)
        for row, half in zip(self.diagram.rows, self.half_widths, strict=True):
            widths[row.lane] = max(widths[row.lane], half)
        return widths

    def _lane_spacing(self, node_lanes: Sequence[int]) -> float:
        """Return the distance between adjacent node lanes that fits all names, boxes and arrow labels."""
        self.spacing = 0.0
        needed = [124.0, *(text_width(self.diagram.lanes[lane].name) * CHAR_PX + 24 for lane in node_lanes)]
        needed += [self._label_extent(arrow)[1] + 14 for arrow in self.diagram.arrows]
        widest = [
            max([self._half_width(number) for number, row in self._rows_on_lane(lane)], default=22.0)
            for lane in node_lanes
        ]
        return max([*needed, *(left + right + 24 for left, right in itertools.pairwise(widest))])

    def _rows_on_lane(self, lane: int) -> list[tuple[int, DiagramRow]]:
        return [(number, row) for number, row in enumerate(self.diagram.rows) if row.lane == lane]

    def _variable_lane_width(self, lane: int) -> float:
        texts = [badge_text(self.diagram, lane, row) for row in range(len(self.diagram.rows))]
        return max(text_width(self.diagram.lanes[lane].name) * CHAR_PX, *map(badge_width, texts))

    def _overhang(self, lane: int, side: int) -> float:
        """Return how far the diagram extends beyond its first or last node lane."""
        diagram = self.diagram
        pills = [box_width(row) / 2 for row in diagram.rows if row.lane is None and len(diagram.lanes) == 1]
        boxes = [box_width(row) / 2 for _, row in self._rows_on_lane(lane)]
        extents = []
        for arrow in diagram.arrows:
            label_lane = arrow.source if arrow.end is None or arrow.status == "lost" else arrow.target
            if label_lane == lane and self._arrow_side(arrow) == side:
                extents.append(self._label_extent(arrow)[1])
        return max([44.0, text_width(diagram.lanes[lane].name) * CHAR_PX / 2 + 4, *pills, *boxes, *extents])

    def _position_rows(self) -> tuple[tuple[float, ...], tuple[float, ...]]:
        """Return the row boundaries and the y coordinate of each row's step."""
        tops, centers = [0.0], []
        for number, note in enumerate(self.notes):
            arrow = next(iter(self.diagram.incoming_arrows.get(number, ())), None)
            label_rows = 0 if arrow is None or arrow.status == "lost" else len(label_lines(arrow))
            height = box_height(self.diagram.rows[number])
            center = tops[-1] + max((ROW_HEIGHT + height - BOX_HEIGHT) / 2, 12 + SMALL_LINE_HEIGHT * label_rows)
            below = height / 2 + 8 + SMALL_LINE_HEIGHT * self.stub_counts.get(number, 0)
            centers.append(center)
            tops.append(center + max(below, LINE_HEIGHT * (len(note) - 1) + 14))
        return tuple(tops), tuple(centers)

    # -- arrows

    def _route_arrow(self, arrow: MessageArrow, stub_index: int) -> ArrowPath:
        side, label = self._arrow_side(arrow), label_lines(arrow)
        anchor = "start" if side > 0 else "end"
        start = self.row_ys[arrow.start or 0]
        if arrow.end is None:
            bottom = start + box_height(self.diagram.rows[arrow.start or 0]) / 2
            x, y = self.lane_xs[arrow.source or 0], bottom + 10 + SMALL_LINE_HEIGHT * stub_index
            tip = x + side * STUB_LENGTH
            return ArrowPath(((x, y), (tip, y)), label, (tip + side * 6, y + 4), anchor)
        end = self.row_ys[arrow.end]
        if arrow.status == "lost":
            return self._route_lost_arrow(arrow, side, start, end)
        x, half = self.lane_xs[arrow.target or 0], self._half_width(arrow.end)
        label_y = end - 6 - SMALL_LINE_HEIGHT * (len(label) - 1)
        open_start = arrow.start is None
        edge = x + side * half
        if arrow.source is None:
            start_x = edge + side * (label_width(arrow) + LABEL_PADDING)
            return ArrowPath(((start_x, end), (edge, end)), label, (edge + side * 10, label_y), anchor, open_start)
        if arrow.source == arrow.target:
            loop_x = x + side * self._self_loop_offset(arrow)
            leave = start if open_start else start + 5
            points = ((x + side * self._half_width(arrow.start), leave), (loop_x, leave), (loop_x, end), (edge, end))
            return ArrowPath(points, label, (loop_x + side * 6, label_y), anchor, open_start)
        source = self.lane_xs[arrow.source]
        bend = x + side * min(half + label_width(arrow) + LABEL_PADDING, abs(source - x) - 12)
        route = [(source, start if open_start else start + BOX_HEIGHT / 2)]
        clearance = self._source_clearance(arrow)
        if clearance:
            route.append((source - side * clearance, self.row_tops[(arrow.start or 0) + 1] + 4))
        first = (arrow.start or 0) + 1
        boxes = (
            [box for box in self.boxes[first : arrow.end] if box is not None]
            if arrow.end - first <= MAX_ROUTED_ROWS
            else []
        )
        # Vary the margin so that arrows that pass the same corner stay distinguishable.
        route += route_around(route[-1], (bend, end), boxes, margin=3.0 + 3 * (arrow.end % 3))
        return ArrowPath((*route, (bend, end), (edge, end)), label, (edge + side * 10, label_y), anchor, open_start)

    def _bounding_box(self, number: int) -> BoundingBox | None:
        """Return the bounds of a row's box and the label of its incoming message, or None if it has no box."""
        lane, half, y = self.diagram.rows[number].lane, self._half_width(number), self.row_ys[number]
        if lane is None or self.diagram.lanes[lane].variable is not None:
            return None
        height = box_height(self.diagram.rows[number])
        left, top, right = self.lane_xs[lane] - half, y - height / 2, self.lane_xs[lane] + half
        arrow = next(iter(self.diagram.incoming_arrows.get(number, ())), None)
        if arrow is not None and arrow.status != "lost" and arrow.source != arrow.target:
            top = min(top, y - 6 - SMALL_LINE_HEIGHT * len(label_lines(arrow)))
            width = label_width(arrow) + 10
            left, right = (left, right + width) if self._arrow_side(arrow) > 0 else (left - width, right)
        return left, top, right, y + height / 2

    def _route_lost_arrow(self, arrow: MessageArrow, side: int, start: float, end: float) -> ArrowPath:
        """Return the path of a dropped message, which ends halfway to its target."""
        source = self.lane_xs[arrow.source or 0]
        target = source + side * self.spacing * 0.8 if arrow.target is None else self.lane_xs[arrow.target]
        x = (source + target) / 2
        origin = (source, start + BOX_HEIGHT / 2 if arrow.start else start)
        anchor = "start" if side > 0 else "end"
        return ArrowPath((origin, (x, end)), label_lines(arrow), (x + side * 10, end + 4), anchor, arrow.start is None)


def _position_columns(columns: Sequence[TrackedVariable], edge: float) -> tuple[tuple[float, ...], float]:
    """Return the centers of adjacent columns that start at `edge`, and the right edge of the last one."""
    centers = []
    for column in columns:
        width = column.width * CHAR_PX + 24
        centers.append(edge + width / 2)
        edge += width
    return tuple(centers), edge
