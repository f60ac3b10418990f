"""Pixel layout of a sequence diagram.

Every label is wrapped into the gap to the right of a lane. Within a row, the labels of a gap are stacked, and each
horizontal arrow has a height of its own. Labels therefore overlap neither each other nor arrows, and only a long
milestone covers a lane.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import product

from quorate_reports.diagrams.sequence.arrow_routing import (
    LANE_WIDTH,
    STUB_LENGTH,
    Tracks,
    arrowhead,
    call_arrow,
    departure_side,
    descending_wire,
    home_lane,
    is_stub,
    label_gap,
    link,
    open_start,
    pull_arrow,
    straight_arrow,
)
from quorate_reports.diagrams.sequence.diagram_data import DiagramRow, MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.labels import (
    lane_label,
    message_label,
    milestone_label,
    note_label,
    state_label,
    step_label,
)
from quorate_reports.diagrams.sequence.shapes import (
    CHAR_PX,
    LINE_HEIGHT,
    Rect,
    Shape,
    ShapeBlock,
    Stroke,
    Text,
    paragraph,
)

MAX_WIDTH = 1280
"""Labels are wrapped to keep a diagram within this width, but never to less than `MIN_WRAP`."""
MIN_WRAP, MAX_WRAP = 100, 400
MIN_LABEL_WIDTH = 70
MARGIN, NUMBER_WIDTH, LOOP_WIDTH = 20, 56, 24
NOTES_MARGIN = 8
ROW_PADDING, LABEL_SPACING = 6, 3
FRAME_WIDTH = 16
HALF_LINE = 9
"""The distance from the top of a label to the middle of its first line."""
STUB_WIDTH = STUB_LENGTH + 4
REACH = LANE_WIDTH / 2 + 1
"""The distance from the center of a lane at which an arrow ends."""


@dataclass(frozen=True)
class DiagramLayout:
    """The positioned shapes of a sequence diagram's `rows` and `arrows`, in the diagram's order.

    `lane_xs` are the centers of the lanes, and `lane_names` their wrapped names. `row_tops` ends with the bottom of the
    last row, and `row_ys` are the heights of the steps.
    """

    width: float
    lane_xs: Sequence[float]
    lane_names: Sequence[ShapeBlock]
    notes_x: float
    notes_title: ShapeBlock
    row_tops: Sequence[float]
    row_ys: Sequence[float]
    rows: Sequence[Sequence[Shape]]
    arrows: Sequence[Sequence[Shape]]


def compute_layout(diagram: SequenceDiagram, max_width: float) -> DiagramLayout:
    """Lay out a diagram, wrapping its widest labels if it would be wider than `max_width`."""
    tracks = Tracks(diagram.arrows)
    # The first pass only measures. Each gap then gets the width of its widest label, up to a common limit.
    natural = _LayoutPass(diagram, tracks, [MAX_WRAP] * (len(diagram.lanes) + 1))
    natural.run()
    available = max_width - (natural.width - sum(natural.widths))
    # Identifiers are broken only if the diagram does not fit otherwise.
    for floors, limit in product((natural.unbroken, [0.0] * len(natural.used)), range(MAX_WRAP, MIN_WRAP - 1, -2)):
        limits = [*[limit] * len(diagram.lanes), limit * 4 // 3]
        widths = [min(used, max(floor, most)) for used, floor, most in zip(natural.used, floors, limits, strict=True)]
        if sum(widths) <= available:
            break
    return _LayoutPass(diagram, tracks, widths).run()


def _identifier_width(block: ShapeBlock) -> float:
    """Return the width that a label needs for its longest identifier, with a frame and the punctuation after it."""
    texts = (shape.content for shape in block.shapes if isinstance(shape, Text))
    longest = max((len(word) for text in texts for word in re.findall(r"\w+\S{0,2}", text)), default=0)
    return round(longest * CHAR_PX) + FRAME_WIDTH


class _LayoutPass:
    """A top-to-bottom placement of all rows. `widths` holds the label width of each lane's gap, then of the notes."""

    def __init__(self, diagram: SequenceDiagram, tracks: Tracks, widths: Sequence[float]) -> None:
        self.diagram, self.tracks, self.widths = diagram, tracks, widths
        self.notes_gap = len(diagram.lanes)
        self.used = [*[float(MIN_LABEL_WIDTH)] * (self.notes_gap - 1), 0.0, 0.0]
        # The width that each gap needs for its longest identifier.
        self.unbroken = [0.0] * len(widths)
        self.number_x = MARGIN + LOOP_WIDTH * diagram.returns
        self.lane_xs: list[float] = []
        self.lefts: list[float] = []
        x: float = self.number_x + NUMBER_WIDTH
        for lane in range(self.notes_gap):
            self.lane_xs.append(x)
            self.lefts.append(x + tracks.clearance(lane, 1))
            x = round(self.lefts[-1] + widths[lane] + tracks.clearance(lane + 1, -1) + 4)
        x += NOTES_MARGIN if widths[-1] else 0
        self.lefts.append(x)
        self.width = x + widths[-1] + MARGIN
        self.row_ys: list[float] = []
        self.arrows: list[list[Shape]] = [[] for _ in diagram.arrows]
        # The current row's shapes, and the height in each gap from which it is still empty.
        self.shapes: list[Shape] = []
        self.free: list[float] = []

    def run(self) -> DiagramLayout:
        diagram = self.diagram
        by_row: dict[int, list[int]] = {}
        for index, arrow in enumerate(diagram.arrows):
            by_row.setdefault(arrow.last_row, []).append(index)
        tops, rows = [0.0], []
        for number in range(len(diagram.rows)):
            self.shapes, self.free = [], [tops[-1] + ROW_PADDING] * len(self.widths)
            self._place_row(number, by_row.get(number, []))
            rows.append(self.shapes)
            tops.append(max(*self.free, self.row_ys[-1] + HALF_LINE + LABEL_SPACING) + ROW_PADDING - LABEL_SPACING)
        names = [lane_label(lane, self.widths[gap]) for gap, lane in enumerate(diagram.lanes)]
        for gap, name in enumerate(names):
            self.used[gap] = max(self.used[gap], name.width)
            self.unbroken[gap] = max(self.unbroken[gap], _identifier_width(name))
        title = paragraph("other state" if self.used[-1] else "", self.widths[-1], "soft")
        self.used[-1] = max(self.used[-1], title.width)
        return DiagramLayout(
            self.width, self.lane_xs, names, self.lefts[-1], title, tops, self.row_ys, rows, self.arrows
        )

    def _put(
        self, gap: int, block: ShapeBlock, top: float = 0, *, indent: float = 0, align_right: bool = False
    ) -> float:
        """Add a label to a gap, at `top` or else as high as there is room, and return the height of its top."""
        top = max(top, self.free[gap])
        if block.height:
            x = self.widths[gap] - block.width - indent if align_right else indent
            self.shapes += block.at(self.lefts[gap] + x, top)
            self.free[gap] = top + block.height + LABEL_SPACING
            self.used[gap] = max(self.used[gap], block.width + indent)
            self.unbroken[gap] = max(self.unbroken[gap], _identifier_width(block) + indent)
        return top

    def _reserve_line(self, first: int, second: int, y: float) -> None:
        """Keep later labels below a horizontal line between two lanes."""
        for gap in range(min(first, second), max(first, second)):
            self.free[gap] = max(self.free[gap], y + 6)

    def _place_row(self, number: int, indices: Sequence[int]) -> None:
        row, arrows = self.diagram.rows[number], self.diagram.arrows
        incoming = [index for index in indices if arrows[index].end is not None and not is_stub(arrows[index])]
        heights = [self._place_arrival(index) for index in incoming]
        y = self._place_step(row, heights) if number else self.free[0] + HALF_LINE
        self.row_ys.append(y)
        for index, height in zip(incoming, heights, strict=True):
            self._connect(index, height)
        self.shapes.append(Text("soft", self.number_x, y - 7, row.label))
        self._place_state(number, y)
        self._put(self.notes_gap, note_label(self.diagram, number, self.widths[-1]), y - 7)
        for index in indices:
            if is_stub(arrows[index]):
                self._place_stub(index, y)
            elif arrows[index].end is None:
                # A late rejection is drawn below the values that cause it.
                top = max(y + HALF_LINE, *self.free) if arrows[index].is_delayed else y + HALF_LINE
                self._connect(index, self._place_arrival(index, top))
        self._place_milestones(number, y)

    def _place_milestones(self, number: int, y: float) -> None:
        """Place each milestone on the lane of the node that it is about, or else on the lane of its step."""
        diagram, own = self.diagram, self.diagram.rows[number].lane or 0
        for text in diagram.rows[number].milestones:
            named = diagram.named_lane(text)
            self._place_milestone(number, text, own if named is None else named, y - HALF_LINE)
        if number == len(diagram.rows) - 1 and diagram.loop is not None and not diagram.returns:
            self._put(own, paragraph("↻ the run stays here forever", self.widths[own], "new bad"), y + HALF_LINE)

    def _place_milestone(self, number: int, text: str, gap: int, top: float) -> None:
        """Place a milestone in a gap. Rather than wrap, it extends over the next lanes where no message descends."""
        last, label = gap, milestone_label(text, self.widths[gap])
        while label.height > 2 * LINE_HEIGHT and self.widths[gap] < MAX_WRAP and last < self.notes_gap:
            if not all(self.tracks.is_clear(last + 1, side, number) for side in (-1, 1)):
                break
            last += 1
            label = milestone_label(text, self.lefts[last] + self.widths[last] - self.lefts[gap])
        self._put(gap, label, max(top, *self.free[gap : last + 1]))
        self.free[gap : last + 1] = [self.free[gap]] * (last + 1 - gap)

    def _place_step(self, row: DiagramRow, arrivals: Sequence[float]) -> float:
        """Place a step's mark, label and calls below the messages that arrive at it, and return its height."""
        lane = row.lane or 0
        # The label of a call is above its arrow, which may point left.
        gap = lane - 1 if row.callee is not None and row.callee < lane else lane
        label = step_label(row, self.widths[gap]) if row.lane is not None or row.failure != "loss" else ShapeBlock()
        # A step of no node is a line across the lanes.
        is_cut = row.lane is None and row.failure not in ("loss", "duplication")
        writes = [other for other in row.writes if other != lane and not arrivals and row.lane is not None]
        reached = [max((self.diagram.node_lane_count - 1, *row.writes))] if is_cut else [*writes, *row.partners]
        y = max(arrivals, default=self.free[lane] + HALF_LINE)
        if reached and arrivals:
            y = max(self.free) + HALF_LINE
        if is_cut or gap < lane or any(other > lane for other in reached):
            y = max(y, self._put(gap, label, align_right=gap < lane) + label.height + 3)
        else:
            self._put(lane, label, y - 7)
        x = self.lane_xs[lane]
        for other in reached:
            self._reserve_line(lane, other, y)
            if is_cut:
                self.shapes.append(
                    Stroke("cut" if row.failure else "cut global", x - 14, y, f"h{self.lane_xs[other] - x + 28:.0f}")
                )
            elif other == row.callee and row.is_pull:
                start = self.lane_xs[other]
                self.shapes += pull_arrow(start, x + (REACH if other > lane else -REACH), y)
            elif other == row.callee:
                end = self.lane_xs[other] + (REACH if other < lane else -REACH)
                self.shapes += call_arrow(x, end, y, is_idle=row.is_idle_call)
            else:
                self.shapes += link(x, self.lane_xs[other], y, is_write=other not in row.partners)
        if row.lane is not None:
            top = min(arrivals, default=y)
            if row.is_last_write:
                self.shapes.append(Rect("last-write", x - 8, top - 8, 16, y - top + 16, 8))
            self.shapes.append(Rect(f"mark {row.highlight}", x - 5, top - 5, 10, y - top + 10, 5))
        return y

    def _place_state(self, number: int, y: float) -> None:
        """Place each lane's changed values or, in the last row, all values at a common height."""
        is_last = number == len(self.diagram.rows) - 1
        top = max(self.free) if is_last else y - HALF_LINE
        for lane, values in enumerate(self.diagram.rows[number].lane_values):
            shown = [value for value in values if is_last or value.is_changed]
            inputs = [value for value in values if value.is_input and value not in shown]
            if shown or inputs:
                self._put(lane, state_label(shown, inputs, self.diagram.lanes[lane].name, self.widths[lane]), top)

    def _place_arrival(self, index: int, top: float = 0) -> float:
        """Place the label of a message that reaches a lane, and return the height of the line below the label."""
        arrow = self.diagram.arrows[index]
        gap, home, target = label_gap(arrow), home_lane(arrow), arrow.target or 0
        crossed = range(min(home, target), max(home, target, gap + 1))
        label = message_label(arrow, self.widths[gap])
        y = max(top, *(self.free[other] for other in crossed)) + label.height + 3
        self._put(gap, label, y - label.height - 3, align_right=gap < target)
        self._reserve_line(crossed.start, crossed.stop if home != target or arrow.source is None else home, y)
        return y

    def _connect(self, index: int, y: float) -> None:
        """Draw the arrow of a message that reaches its target lane at height `y`."""
        arrow = self.diagram.arrows[index]
        target = arrow.target or 0
        direction = 1 if target > home_lane(arrow) else -1
        end = self.lane_xs[target] - direction * REACH
        if arrow.source is None:
            start = self.lefts[target] + min(self.widths[target], MIN_LABEL_WIDTH)
            self.arrows[index] = [*straight_arrow(arrow.status, start, end, y), open_start(start, y)]
        else:
            self._draw_wire(index, end, y, direction)

    def _place_stub(self, index: int, step_y: float) -> None:
        """Place a message that reaches no lane: a short arrow toward its addressee, followed by its label."""
        arrow = self.diagram.arrows[index]
        gap, side = label_gap(arrow), departure_side(arrow)
        label = message_label(arrow, self.widths[gap] - STUB_WIDTH, self._addressee(arrow))
        top = step_y + HALF_LINE if arrow.end is None else step_y - 7
        y = self._put(gap, label, top, indent=STUB_WIDTH, align_right=side < 0) + 7
        edge = self.lefts[gap] + (self.widths[gap] if side < 0 else 0)
        self._draw_wire(index, edge + side * STUB_LENGTH, y, side)

    def _addressee(self, arrow: MessageArrow) -> str:
        return "" if arrow.target is None else self.diagram.lanes[arrow.target].name

    def _draw_wire(self, index: int, end_x: float, end_y: float, direction: int) -> None:
        arrow = self.diagram.arrows[index]
        x, y = self.lane_xs[home_lane(arrow)], self.row_ys[arrow.start or 0]
        self.arrows[index] = [
            descending_wire(x, y, self.tracks.offset(arrow), end_x, end_y),
            arrowhead(arrow.status, end_x, end_y, direction),
            *([open_start(x, y)] if arrow.start is None else []),
        ]
