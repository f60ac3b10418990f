"""Rendering of a sequence diagram with box-drawing characters, with each step's changes next to the lanes."""

from collections.abc import Iterator
from itertools import accumulate

from quorate.data.trace import Trace
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.diagram_data import IDLE_CALL, DiagramRow, MessageArrow, Outage, SequenceDiagram
from quorate_reports.diagrams.sequence.last_writes import LAST_WRITE
from quorate_reports.diagrams.sequence.text_values import (
    Placement,
    blame_mark,
    drawn_values,
    overlay,
    split_at_width,
    stack_placements,
)
from quorate_reports.diagrams.text_spans import TextSpan, change_spans, variable_spans
from quorate_reports.text.columns import text_width
from quorate_reports.text.console import BAD, BOLD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.steps import NEW_STEP_LABEL, REMARK_MARK
from quorate_reports.text.styled import NAME_PATTERN, Segment, StyledText
from quorate_reports.text.trace import write_divergence, write_explanation, write_framed_trace
from quorate_reports.text.view import StateView

NUMBER_WIDTH = 7
MIN_LANE_WIDTH, MAX_NAME_WIDTH, MAX_LANE_WIDTH = 6, 14, 26
MIN_VALUE_WIDTH = 8
NOTE_WIDTHS = (34, 24)
"""The preferred and the smallest width of the notes. With less room, notes are written below their rows."""
NOTE_INDENT = 10
SPAN_STYLES = {"plain": "", "place": "", "old": DIM, "new": BOLD, "quiet": DIM}
DELIVERY_NOTES = {"again": "redelivered", "kept": "requeued earlier", "lost": "lost in transit"}
ARROW_GLYPHS = {"again": "┄", "read": "═"}


def write_sequence(page: TextPage, diagram: SequenceDiagram) -> None:
    """Write a sequence diagram to a page.

    An arrow is drawn in the row of the step that receives the message, starting at the sender's lane. If other steps
    intervened, it is labeled with the number of the sending step. A value is written to the right of its lifeline.
    """
    _TextDiagramWriter(page, diagram).write()


class _TextDiagramWriter:
    def __init__(self, page: TextPage, diagram: SequenceDiagram) -> None:
        self.page, self.diagram = page, diagram
        self.values = [list(drawn_values(diagram, number)) for number in range(len(diagram.rows))]
        self.lane_widths, self.inline_notes = self._fit_lanes()
        # A lifeline is near the left of its lane, to make room for values.
        margin = max(3, min(text_width(diagram.lanes[0].name), MAX_NAME_WIDTH) // 2)
        offset = min(margin, min(self.lane_widths) // 2)
        *starts, self.lanes_end = accumulate(self.lane_widths, initial=NUMBER_WIDTH)
        self.lane_xs = [start + offset for start in starts]
        self.notes_x = self.lanes_end + 2 if self.inline_notes else NOTE_INDENT
        self.loop_start = (diagram.loop or 0) + 1 if diagram.returns else 0
        self.outages: list[Outage] = []

    def _fit_lanes(self) -> tuple[list[int], bool]:
        """Return the width of each lane, and whether the notes fit next to the lanes."""
        lanes = self.diagram.lanes
        name_width = min(max(9, *(text_width(lane.name) + 2 for lane in lanes)), MAX_NAME_WIDTH)
        value_widths = [0] * len(lanes)
        for lane, text, _ in (value for values in self.values for value in values):
            # The last lane also holds the margin before its lifeline.
            value_widths[lane] = max(value_widths[lane], text_width(text) + (5 if lane == len(lanes) - 1 else 3))
        limits = range(MAX_LANE_WIDTH, 1, -1)
        choices = [[min(max(name_width, width), limit) for width in value_widths] for limit in limits]
        needed = max(MIN_LANE_WIDTH, min(max(value_widths), MAX_NAME_WIDTH))
        for note_width in (*NOTE_WIDTHS, 0):
            room = self.page.width - NUMBER_WIDTH - note_width
            widths = next((widths for widths in choices if sum(widths) <= room), choices[-1])
            if max(widths) >= needed:
                break
        return widths, note_width > 0

    def write(self) -> None:
        self._write_lane_names()
        by_start = dict[int, list[Outage]]()
        for outage in self.diagram.outages:
            by_start.setdefault(outage.start, []).append(outage)
        for number, row in enumerate(self.diagram.rows):
            ongoing = (outage for outage in self.outages if outage.end is None or number < outage.end)
            self.outages = [*ongoing, *by_start.get(number, ())]
            if self.loop_start and number == self.loop_start:
                self.page.line(("┌ repeats forever", BAD))
            self._write_row(number, row)
        if len(self.diagram.rows) > 12:
            self._write_lane_names()
        self._write_legend()

    def _write_legend(self) -> None:
        diagram, statuses = self.diagram, {arrow.status for arrow in self.diagram.arrows}
        entries = {
            **{f"{lane.name}: {', '.join(lane.roles)}": bool(lane.roles) for lane in diagram.lanes},
            "●: takes part in the step, or is changed by it": any(map(_marked_lanes, diagram.rows)),
            f"┈▷: {IDLE_CALL}": any(row.is_idle_call for row in diagram.rows),
            "═▶: read from the network, not consumed": "read" in statuses,
            "─⊘: delivered, but ignored or rejected": "ignored" in statuses,
            "╌▷: still in flight": "in flight" in statuses,
            f"{blame_mark(diagram)} after a value: it decides the result": any(
                value.is_blamed for _, _, value in self.values[-1]
            ),
        }
        for entry in (entry for entry, is_used in entries.items() if is_used):
            self.page.line((entry, DIM), indent=2)

    def _write_lane_names(self) -> None:
        line = ""
        for lane, x in zip(self.diagram.lanes, self.lane_xs, strict=True):
            name, width = lane.name, min(self.lane_widths)
            if text_width(name) >= width:
                name = f"{split_at_width(name, width - 2)[0]}…"
            line += " " * (x - text_width(name) // 2 - text_width(line)) + name
        self.page.line((line, BOLD), wraps=False)

    # -- rows

    def _write_row(self, number: int, row: DiagramRow) -> None:
        drawn = [self._step_cells(number, row), *self._further_arrow_lines(number)]
        drawn += self._undelivered_arrow_lines(number)
        lane_lines: list[tuple[list[str], list[Placement]]] = [(cells, []) for cells in drawn]
        lane_lines += [(self._lifeline_cells(), line) for line in stack_placements(self._value_placements(number))]
        notes, label = list(self._note_lines(number, row)), row.label
        in_loop = bool(self.loop_start) and number >= self.loop_start
        while lane_lines or (notes and self.inline_notes):
            cells, values = lane_lines.pop(0) if lane_lines else (self._lifeline_cells(), [])
            parts: list[Segment] = [("│", BAD), (f"{label:>4}  ", DIM)] if in_loop else []
            parts = parts or [(f"{label:>5}  ", BAD if row.highlight == "bad" else DIM)]
            values_end = max((x + text_width(text) for x, text, _ in values), default=0)
            parts += overlay("".join(cells), values, NUMBER_WIDTH)
            # A long value takes the place of the note, which continues on the next line.
            if self.inline_notes and notes and values_end <= len(cells):
                parts += ["  ", *notes.pop(0)]
            self.page.line(*parts, wraps=False)
            label = ""
        for line in notes:
            self.page.line(" " * NOTE_INDENT, *line, wraps=False)

    def _value_placements(self, number: int) -> list[Placement]:
        """Place each value of a row to the right of its lifeline, splitting it at the edge of the page."""
        placements = []
        for lane, text, value in self.values[number]:
            x = self.lane_xs[lane] + 2
            is_marked = value.is_blamed or value.is_last_write
            style = (GOOD if self.diagram.is_witness else BAD) if is_marked else "" if value.is_changed else DIM
            # A name that does not fit moves the value to the left.
            longest = max(text_width(name) for name in NAME_PATTERN.findall(text or " "))
            width = max(MIN_VALUE_WIDTH, self.page.width - x, min(longest, self.page.width - NUMBER_WIDTH))
            pieces = [line.plain for line in StyledText.of(text).wrap(width)]
            left = min(x, self.page.width - max(map(text_width, pieces)))
            placements += [(left, piece, style) for piece in pieces]
        return placements

    def _note_lines(self, number: int, row: DiagramRow) -> Iterator[list[Segment]]:
        """Yield the lines of a row's note: its call, sent messages, changes and failure reasons."""
        width = max(20, self.page.width - self.notes_x)
        notes = [StyledText.of((row.call, BOLD))] if row.call and row.call != row.label else []
        remarks = [*filter(None, map(_delivery_remark, self.diagram.incoming_arrows.get(number, ())))]
        ending = self.diagram.undelivered_arrows.get(number, ())
        undelivered = [arrow for arrow in ending if arrow.start == number]
        for message in row.sent:
            arrow = next((arrow for arrow in undelivered if arrow.full_text == message), None)
            if arrow is not None:
                undelivered.remove(arrow)
            remarks.append(f"sends {message}" + (f" ({arrow.outcome or 'still in flight'})" if arrow else ""))
        sent_earlier = [arrow for arrow in ending if arrow.start != number]
        remarks += [f"{arrow.full_text} is {arrow.outcome}" for arrow in sent_earlier if arrow.outcome]
        remarks += [LAST_WRITE] * row.is_last_write
        entries: list[list[TextSpan]] = [[(remark, "quiet")] for remark in remarks]
        entries += [change_spans(change) for change in row.changes]
        entries += [variable_spans(line) for _, lines in row.state for line in lines]
        for spans in entries:
            notes.append(StyledText.of(*((text, SPAN_STYLES[style]) for text, style in spans)))
        notes += [StyledText.of((f"◆ {text}", BOLD)) for text in row.milestones]
        if row.is_new:
            notes.append(StyledText.of((NEW_STEP_LABEL, BOLD)))
        if row.remark:
            notes.append(StyledText.of((f"{REMARK_MARK} {row.remark}", WARN)))
        if row.fails:
            notes += [StyledText.of((reason, BAD)) for reason in self.diagram.reasons[:1]]
        for note in notes:
            for line in note.wrap(width, hang=4):
                yield list(line.segments())

    # -- lanes

    def _lifeline_cells(self) -> list[str]:
        """Return one line of characters with only the lifelines, marking crashed and partitioned nodes."""
        line = [" "] * self.lanes_end
        for x in self.lane_xs:
            line[x] = "│"
        for outage in self.outages:
            line[self.lane_xs[outage.lane]] = " " if outage.kind == "down" else "╎"
        return line

    def _step_cells(self, number: int, row: DiagramRow) -> list[str]:
        """Return the characters of a row's first line: the lifelines, the step's marker and its first arrow."""
        line = self._lifeline_cells()
        if row.failure in ("partition", "heal"):
            end = self.lane_xs[self.diagram.node_lane_count - 1] + 2
            line[self.lane_xs[0] - 1 : end] = "┄" * (end - self.lane_xs[0] + 1)
        for arrow in self.diagram.incoming_arrows.get(number, ())[:1]:
            self._draw_arrow(line, arrow)
        for partner in self.diagram.linked_lanes(number) if row.lane is not None else ():
            self._draw_horizontal(line, self.lane_xs[row.lane or 0], self.lane_xs[partner], "─")
        for partner in _marked_lanes(row):
            line[self.lane_xs[partner]] = "●"
        if row.lane is not None and row.callee is not None:
            source, target = (row.callee, row.lane) if row.is_pull else (row.lane, row.callee)
            x, is_rightward = self.lane_xs[target], target > source
            if row.is_idle_call:
                self._draw_horizontal(line, self.lane_xs[row.lane], x, "┈")
            line[x - 1 if is_rightward else x + 1] = ("◁▷" if row.is_idle_call else "◀▶")[is_rightward]
        if row.lane is not None:
            line[self.lane_xs[row.lane]] = "✗" if row.failure == "crash" or row.fails else "□" if row.is_guess else "■"
        return line

    def _draw_arrow(self, line: list[str], arrow: MessageArrow) -> None:
        target = None if arrow.target is None else self.lane_xs[arrow.target]
        source = None if arrow.source is None else self.lane_xs[arrow.source]
        if source is None or source == target:
            x = target if target is not None else self.lane_xs[0]
            if source is None:
                line[max(NUMBER_WIDTH, x - 3) : x] = (
                    f"○─{_arrowhead(arrow, 1)}"[-min(3, x - NUMBER_WIDTH) :] if x > NUMBER_WIDTH else ""
                )
            elif x + 2 < len(line):
                line[x + 1 : x + 3] = f"{_arrowhead(arrow, -1)}╮"
            return
        if arrow.status == "lost":
            distance = min(self.lane_widths)
            neighbor = source + (distance if arrow.source != len(self.lane_xs) - 1 else -distance)
            target = (source + (neighbor if target is None else target)) // 2
        assert target is not None
        direction = 1 if target > source else -1
        self._draw_horizontal(line, source, target, ARROW_GLYPHS.get(arrow.status, "─"))
        line[source] = "○" if arrow.start is None else "├" if direction > 0 else "┤"
        if arrow.status == "lost":
            line[target] = "✗"
            return
        line[target - direction] = _arrowhead(arrow, direction)
        send_step = str(arrow.start) if arrow.is_delayed and arrow.start is not None else ""
        if send_step and abs(target - source) > len(send_step) + 2:
            start = source + 1 if direction > 0 else source - len(send_step)
            line[start : start + len(send_step)] = send_step

    def _draw_horizontal(self, line: list[str], source: int, target: int, glyph: str) -> None:
        """Draw a horizontal line between two columns, crossing any lifelines between them."""
        for x in range(min(source, target) + 1, max(source, target)):
            line[x] = "┼" if x in self.lane_xs and glyph == "─" else glyph

    def _further_arrow_lines(self, number: int) -> Iterator[list[str]]:
        """Yield a line for each of a row's incoming arrows except the first."""
        for arrow in self.diagram.incoming_arrows.get(number, ())[1:]:
            line = self._lifeline_cells()
            self._draw_arrow(line, arrow)
            yield line

    def _undelivered_arrow_lines(self, number: int) -> Iterator[list[str]]:
        """Yield a line for each message of a row that no step receives. It dangles unless it is ignored."""
        for arrow in self.diagram.undelivered_arrows.get(number, ()):
            if arrow.source is not None:
                line, x = self._lifeline_cells(), self.lane_xs[arrow.source]
                to_left = arrow.source == len(self.lane_xs) - 1 if arrow.target is None else arrow.target < arrow.source
                if arrow.status == "ignored" and arrow.target is not None:
                    self._draw_arrow(line, arrow)
                elif arrow.status == "ignored":
                    line[x : x + 3] = "├─⊘"[: len(line) - x]
                elif to_left and arrow.source:
                    line[x - 2 : x + 1] = "◁╌┤"
                else:
                    line[x : x + 3] = "├╌▷"[: len(line) - x]
                yield line


def _marked_lanes(row: DiagramRow) -> set[int]:
    """Return the other lanes that take part in a step or are changed by it."""
    return {lane for lane in (*row.partners, *row.writes) if lane != row.lane}


def _arrowhead(arrow: MessageArrow, direction: int) -> str:
    return "⊘" if arrow.status == "ignored" else "▶" if direction > 0 else "◀"


def _delivery_remark(arrow: MessageArrow) -> str:
    """Describe an unusual delivery (delayed, repeated, read, ignored or lost), or return ""."""
    note = f"reads {arrow.full_text}" if arrow.status == "read" else DELIVERY_NOTES.get(arrow.status, arrow.outcome)
    origin = "initially in flight" if arrow.start is None else ""
    if arrow.start is not None and arrow.is_delayed and arrow.status != "kept":
        origin = f"sent in step {arrow.start}"
    return ", ".join(part for part in (note, origin) if part)


def write_sequence_report(page: TextPage, trace: Trace, view: StateView | None = None) -> None:
    """Write a standalone report of a trace as a sequence diagram."""

    def write_body() -> None:
        write_divergence(page, trace)
        write_sequence(page, build_diagram(trace, view))
        write_explanation(page, trace)

    write_framed_trace(page, trace, write_body)
