"""Where the parts of a sequence diagram go, so that no text lies on another."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from quorate_reports.diagrams.sequence.arrow_routing import Box, way_past
from quorate_reports.diagrams.sequence.diagram import Arrow, Diagram, DiagramRow
from quorate_reports.diagrams.sequence.labels import (
    CHARACTER,
    SMALL,
    box_width,
    chip,
    chip_width,
    label_lines,
    label_width,
    short_name,
)
from quorate_reports.diagrams.sequence.tracked_variables import FollowedVariable
from quorate_reports.diagrams.text_spans import Line, Piece, change_pieces, named_pieces, wrapped
from quorate_reports.text.columns import columns_of

LINE, SMALL_LINE = 16, 14
MARGIN, GAP = 20, 20
NUMBERS = 48
ROW = 40
BOX = 24
LONGEST_NOTE, MOST_NOTES = 52, 6
"""The characters of a line beside a row, and how many lines there may be."""
RUN = 18
"""How much more of an arrow than its label is level."""
FAR = 200
"""An arrow that passes more rows is not led past their boxes: nobody follows it by eye, and it would take long."""
STUB = 26
"""The length of the arrow of a message that nobody takes."""


@dataclass(frozen=True)
class ArrowPath:
    """The way of an arrow, and where its label is. `opens` says that its beginning is not in the trace."""

    points: tuple[tuple[float, float], ...]
    label: tuple[str, ...]
    label_at: tuple[float, float]
    anchor: str
    opens: bool = False


@dataclass(frozen=True)
class DiagramPositions:
    """Coordinates in pixels. `tops` has the top of each row, and the bottom of the last; `centres` where its step is.

    `lanes` are the lines of the lanes; `columns` are the middles of the variables beside them, whose ground begins and
    ends at `edges`; `beside` is where the notes begin. `paths` are those of the arrows, in their order.
    """

    width: float
    spacing: float
    bracket: float
    beside: float
    lanes: tuple[float, ...]
    columns: tuple[float, ...]
    edges: tuple[float, float]
    tops: tuple[float, ...]
    centres: tuple[float, ...]
    notes: tuple[tuple[Line, ...], ...]
    paths: tuple[ArrowPath, ...]


def layout(diagram: Diagram, *, has_notes: bool = True) -> DiagramPositions:
    """Lay out a diagram, with what its lanes and columns do not show beside them if it `has_notes`."""
    return _Positioner(diagram, has_notes).layout()


class _Positioner:
    """Measures what stands beside the lanes, sets the lanes apart by that, and leads the arrows along them."""

    def __init__(self, diagram: Diagram, has_notes: bool) -> None:
        self.diagram = diagram
        self.halves = [box_width(row) / 2 for row in diagram.rows]
        self.sent: dict[int | None, list[Arrow]] = {}
        for arrow in diagram.arrows:
            self.sent.setdefault(arrow.start, []).append(arrow)
        self.stubs: dict[int, int] = {}
        self.places: list[int] = []
        for arrow in diagram.arrows:
            start = arrow.start or 0
            self.places.append(self.stubs.get(start, 0))
            if arrow.end is None:
                self.stubs[start] = self.stubs.get(start, 0) + 1
        self.notes = [self._note(number) if has_notes else [] for number in range(len(diagram.rows))]

    def layout(self) -> DiagramPositions:
        """The layout."""
        diagram = self.diagram
        own = [number for number, lane in enumerate(diagram.lanes) if lane.variable is None]
        self.spacing = self._spacing(own)
        bracket = 22.0 if diagram.returns else 0.0
        first = MARGIN + bracket + NUMBERS + (self._overhang(0, -1) if own else 0.0)
        lanes = [first + self.spacing * number for number in own]
        edge = lanes[-1] + self._overhang(len(own) - 1, 1) if own else first
        for number in range(len(own), len(diagram.lanes)):
            lanes.append(edge + GAP + self._variable_width(number) / 2)
            edge = lanes[-1] + self._variable_width(number) / 2
        self.lanes = tuple(lanes)
        begin = edge + GAP
        columns, edge = _side_by_side(diagram.columns, begin)
        beside = edge + GAP if columns else begin
        self.tops, self.centres = self._rows(0.0)
        self.boxes = [self._box(number) for number in range(len(diagram.rows))]
        widest = max((sum(columns_of(text) for text, _ in line) for note in self.notes for line in note), default=0)
        return DiagramPositions(
            width=beside + SMALL * widest + MARGIN if widest else beside - GAP + (0 if columns else MARGIN),
            spacing=self.spacing,
            bracket=bracket,
            beside=beside,
            lanes=self.lanes,
            columns=columns,
            edges=(begin, edge),
            tops=self.tops,
            centres=self.centres,
            notes=tuple(map(tuple, self.notes)),
            paths=tuple(map(self._path, diagram.arrows, self.places)),
        )

    # -- measures

    def _note(self, number: int) -> list[Line]:
        """What stands beside a row: what nothing else there shows."""
        diagram, row = self.diagram, self.diagram.rows[number]
        followed = {one.variable for one in (*diagram.columns, *diagram.flag)}
        followed |= {lane.variable.variable for lane in diagram.lanes if lane.variable is not None}
        told: list[list[Piece]] = []
        if row.brief != row.action and row.action == short_name(row):
            told.append([(row.call, "plain")])
        cut = {arrow.full for arrow in self.sent.get(number, ()) if "…" in "".join(label_lines(arrow))}
        told += [[(f"sends {full}", "quiet")] for full in row.sent if full in cut]
        told += [change_pieces(change) for change in row.changes if change.variable not in followed]
        if number or diagram.begins_anywhere:
            told += [named_pieces(line) for name, lines in row.state if name not in followed for line in lines]
        lines = [line for pieces in told for line in wrapped(pieces, LONGEST_NOTE)]
        if len(lines) > MOST_NOTES:
            return [*lines[: MOST_NOTES - 1], ((f"… {len(lines) - MOST_NOTES + 1} lines more", "quiet"),)]
        return lines

    def _reach(self, arrow: Arrow) -> tuple[int, float]:
        """On which side of which lane an arrow has its label (-1 left, 1 right), and how far that extends."""
        label = label_width(arrow)
        side = self._side(arrow)
        if arrow.end is None:
            return side, STUB + 6 + label
        if arrow.fate == "lost":
            return side, self.spacing / 2 + 10 + label if arrow.target is None else 0
        if arrow.source == arrow.target:
            return side, self._detour(arrow) + 8 + label
        return side, self._half(arrow.end) + label + RUN + self._clearance(arrow)

    def _side(self, arrow: Arrow) -> int:
        """The side of its lane (of a message that never arrives: of the source) that an arrow is on."""
        here, there = arrow.target, arrow.source
        if arrow.end is None or arrow.fate == "lost":
            here, there = arrow.source, arrow.target
            if there is None or there == here:
                return -1 if here == len(self.diagram.lanes) - 1 and here else 1
        elif here == there:
            return -1 if arrow.fate == "kept" else 1
        return 1 if there is not None and here is not None and there > here else -1

    def _half(self, row: int | None) -> float:
        """Half the width of the box of a row."""
        return self.halves[row] if row else 0.0

    def _detour(self, arrow: Arrow) -> float:
        """How far from its lane an arrow goes that returns to it; two in a row are told apart."""
        widest = self._widest(arrow.source, range(arrow.start or 0, (arrow.end or 0) + 1))
        return widest + RUN + 8 * ((arrow.start or 0) % 2)

    def _clearance(self, arrow: Arrow) -> float:
        """How far an arrow keeps from the lane it leaves, so as not to pass behind later steps there; 0 where there are
        none before it arrives."""
        widest = self._widest(arrow.source, range((arrow.start or 0) + 1, arrow.end or 0))
        return widest + 8 if widest else 0.0

    def _widest(self, lane: int | None, rows: range) -> float:
        """Half the width of the widest box that some rows have on a lane; 0 where there is none."""
        if len(rows) > FAR:
            return self.widest[lane]
        return max([self._half(row) for row in rows if self.diagram.rows[row].lane == lane], default=0.0)

    @cached_property
    def widest(self) -> dict[int | None, float]:
        """The same for all rows of each lane."""
        found = dict.fromkeys((None, *range(len(self.diagram.lanes))), 0.0)
        for row, half in zip(self.diagram.rows, self.halves, strict=True):
            found[row.lane] = max(found[row.lane], half)
        return found

    def _spacing(self, own: Sequence[int]) -> float:
        """The distance of neighbouring lanes: room for the boxes, and for a label beside a box."""
        self.spacing = 0.0
        needed = [124.0, *(columns_of(self.diagram.lanes[lane].name) * CHARACTER + 24 for lane in own)]
        needed += [self._reach(arrow)[1] + 14 for arrow in self.diagram.arrows]
        widest = [max([self._half(number) for number, row in self._on(lane)], default=22.0) for lane in own]
        return max([*needed, *(one + other + 24 for one, other in itertools.pairwise(widest))])

    def _on(self, lane: int) -> list[tuple[int, DiagramRow]]:
        """The rows on a lane, with their numbers."""
        return [(number, row) for number, row in enumerate(self.diagram.rows) if row.lane == lane]

    def _variable_width(self, lane: int) -> float:
        """The width of the lane of a variable."""
        texts = [chip(self.diagram, lane, row) for row in range(len(self.diagram.rows))]
        return max(columns_of(self.diagram.lanes[lane].name) * CHARACTER, *map(chip_width, texts))

    def _overhang(self, lane: int, side: int) -> float:
        """How far the diagram extends beyond its first or last lane."""
        diagram = self.diagram
        pills = [box_width(row) / 2 for row in diagram.rows if row.lane is None and len(diagram.lanes) == 1]
        boxes = [box_width(row) / 2 for _, row in self._on(lane)]
        reaches = []
        for arrow in diagram.arrows:
            at = arrow.source if arrow.end is None or arrow.fate == "lost" else arrow.target
            if at == lane and self._side(arrow) == side:
                reaches.append(self._reach(arrow)[1])
        return max([44.0, columns_of(diagram.lanes[lane].name) * CHARACTER / 2 + 4, *pills, *boxes, *reaches])

    def _rows(self, top: float) -> tuple[tuple[float, ...], tuple[float, ...]]:
        """The tops of the rows with the bottom of the last, and where their steps are."""
        tops, centres = [top], []
        for number, note in enumerate(self.notes):
            arrow = self.diagram.landing.get(number)
            above = 0 if arrow is None or arrow.fate == "lost" else len(label_lines(arrow))
            centre = tops[-1] + max(ROW / 2, 12 + SMALL_LINE * above)
            below = BOX / 2 + 8 + SMALL_LINE * self.stubs.get(number, 0)
            centres.append(centre)
            tops.append(centre + max(below, LINE * (len(note) - 1) + 14))
        return tuple(tops), tuple(centres)

    # -- arrows

    def _path(self, arrow: Arrow, place: int) -> ArrowPath:
        side, label = self._side(arrow), label_lines(arrow)
        anchor = "start" if side > 0 else "end"
        start = self.centres[arrow.start or 0]
        if arrow.end is None:
            x, y = self.lanes[arrow.source or 0], start + BOX / 2 + 10 + SMALL_LINE * place
            tip = x + side * STUB
            return ArrowPath(((x, y), (tip, y)), label, (tip + side * 6, y + 4), anchor)
        end = self.centres[arrow.end]
        if arrow.fate == "lost":
            return self._lost(arrow, side, start, end)
        x, half = self.lanes[arrow.target or 0], self._half(arrow.end)
        level = end - 6 - SMALL_LINE * (len(label) - 1)
        opens = arrow.start is None
        edge = x + side * half
        if arrow.source is None:
            begin = edge + side * (label_width(arrow) + RUN)
            return ArrowPath(((begin, end), (edge, end)), label, (edge + side * 10, level), anchor, opens)
        if arrow.source == arrow.target:
            out = x + side * self._detour(arrow)
            leave = start if opens else start + 5
            points = ((x + side * self._half(arrow.start), leave), (out, leave), (out, end), (edge, end))
            return ArrowPath(points, label, (out + side * 6, level), anchor, opens)
        source = self.lanes[arrow.source]
        bend = x + side * min(half + label_width(arrow) + RUN, abs(source - x) - 12)
        way = [(source, start if opens else start + BOX / 2)]
        clearance = self._clearance(arrow)
        if clearance:
            way.append((source - side * clearance, self.tops[(arrow.start or 0) + 1] + 4))
        first = (arrow.start or 0) + 1
        boxes = [box for box in self.boxes[first : arrow.end] if box is not None] if arrow.end - first <= FAR else []
        # arrows that pass the same corner are told apart
        way += way_past(way[-1], (bend, end), boxes, apart=3.0 + 3 * (arrow.end % 3))
        return ArrowPath((*way, (bend, end), (edge, end)), label, (edge + side * 10, level), anchor, opens)

    def _box(self, number: int) -> Box | None:
        """The box of a row, with the label of the message that arrives there; None if it has none."""
        lane, half, y = self.diagram.rows[number].lane, self._half(number), self.centres[number]
        if lane is None or self.diagram.lanes[lane].variable is not None:
            return None
        left, top, right = self.lanes[lane] - half, y - BOX / 2, self.lanes[lane] + half
        arrow = self.diagram.landing.get(number)
        if arrow is not None and arrow.fate != "lost" and arrow.source != arrow.target:
            top = min(top, y - 6 - SMALL_LINE * len(label_lines(arrow)))
            width = label_width(arrow) + 10
            left, right = (left, right + width) if self._side(arrow) > 0 else (left - width, right)
        return left, top, right, y + BOX / 2

    def _lost(self, arrow: Arrow, side: int, start: float, end: float) -> ArrowPath:
        """The way of a message that the network drops: half of that to its target."""
        source = self.lanes[arrow.source or 0]
        there = source + side * self.spacing * 0.8 if arrow.target is None else self.lanes[arrow.target]
        x = (source + there) / 2
        begin = (source, start + BOX / 2 if arrow.start else start)
        anchor = "start" if side > 0 else "end"
        return ArrowPath((begin, (x, end)), label_lines(arrow), (x + side * 10, end + 4), anchor, arrow.start is None)


def _side_by_side(columns: Sequence[FollowedVariable], edge: float) -> tuple[tuple[float, ...], float]:
    """The middles of columns that begin at an edge, and where the last ends."""
    middles = []
    for one in columns:
        width = one.width * CHARACTER + 24
        middles.append(edge + width / 2)
        edge += width
    return tuple(middles), edge
