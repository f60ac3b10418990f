"""Rendering of a sequence diagram with box-drawing characters, with each step's changes next to the lanes."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.data.trace import Trace
from quorate_reports.diagrams.sequence.diagram import DiagramRow, MessageArrow, Outage, SequenceDiagram, build_diagram
from quorate_reports.diagrams.text_spans import SpanLine, TextSpan, change_spans, variable_spans, wrap_spans
from quorate_reports.text.console import BAD, BOLD, DIM, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.trace import write_explanation, write_framed_trace
from quorate_reports.text.view import StateView

NUMBER_WIDTH = 7
MIN_LANE_WIDTH, MAX_LANE_WIDTH = 6, 14
MIN_NOTE_WIDTH = 34
"""If fewer columns remain next to the lanes, notes are written below their rows."""
NOTE_INDENT = 10
SPAN_STYLES = {"plain": "", "place": "", "old": DIM, "new": BOLD, "quiet": DIM}


def write_sequence(page: TextPage, diagram: SequenceDiagram) -> None:
    """Write a sequence diagram to a page.

    An arrow is drawn in the row of the step that receives the message, starting at the sender's lane. If other steps
    intervened, it is labeled with the number of the sending step.
    """
    _TextDiagramWriter(page, diagram).write()


class _TextDiagramWriter:
    def __init__(self, page: TextPage, diagram: SequenceDiagram) -> None:
        self.page, self.diagram = page, diagram
        lanes = len(diagram.lanes)
        available = (page.width - NUMBER_WIDTH - MIN_NOTE_WIDTH) // lanes
        self.inline_notes = available >= MIN_LANE_WIDTH
        if not self.inline_notes:
            available = (page.width - NUMBER_WIDTH) // lanes
        longest = max(len(lane.name) for lane in diagram.lanes)
        self.lane_width = max(2, min(available, max(longest + 2, 9), MAX_LANE_WIDTH))
        self.lane_xs = [NUMBER_WIDTH + self.lane_width * i + self.lane_width // 2 for i in range(lanes)]
        self.notes_x = NUMBER_WIDTH + self.lane_width * lanes + 2 if self.inline_notes else NOTE_INDENT
        self.loop_start = (diagram.loop or 0) + 1 if diagram.returns else 0
        self.outages: list[Outage] = []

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
        if any(row.partners or row.writes for row in self.diagram.rows):
            self.page.line(("●: takes part in the step, or is changed by it", DIM), indent=2)

    def _write_lane_names(self) -> None:
        line = ""
        for lane, x in zip(self.diagram.lanes, self.lane_xs, strict=True):
            name = lane.name if len(lane.name) < self.lane_width else f"{lane.name[: self.lane_width - 2]}…"
            line = f"{line:{max(0, x - len(name) // 2)}}{name}"
        self.page.line((line, BOLD), wraps=False)

    # -- rows

    def _write_row(self, number: int, row: DiagramRow) -> None:
        lane_lines = [self._step_cells(number, row), *self._undelivered_arrow_lines(number)]
        notes = list(self._note_lines(number, row))
        for index in range(max(len(lane_lines), len(notes) if self.inline_notes else 0)):
            cells = lane_lines[index] if index < len(lane_lines) else self._lifeline_cells()
            label = f"{row.label if index == 0 else '':>5}  "
            in_loop = bool(self.loop_start) and number >= self.loop_start
            parts: list[Segment] = [("│", BAD), (label[1:], DIM)] if in_loop else []
            parts = parts or [(label, BAD if row.highlight == "bad" else DIM)]
            parts.append("".join(cells[NUMBER_WIDTH:]))
            if self.inline_notes and index < len(notes):
                parts += ["  ", *notes[index]]
            self.page.line(*parts, wraps=False)
        for line in [] if self.inline_notes else notes:
            self.page.line(" " * NOTE_INDENT, *line, wraps=False)

    def _note_lines(self, number: int, row: DiagramRow) -> Iterator[list[Segment]]:
        """Yield the lines of a row's note: its call, sent messages, changes and failure reasons."""
        width = max(20, self.page.width - self.notes_x)
        call = "" if row.call == row.label else row.call
        lines: list[tuple[SpanLine, str]] = [(line, BOLD) for line in wrap_spans([(call, "plain")], width) if call]
        remarks = [remark] if (remark := self._delivery_remark(number)) else []
        undelivered = [arrow.full_text for arrow in self.diagram.undelivered_arrows.get(number, ())]
        for message in row.sent:
            is_undelivered = message in undelivered
            if is_undelivered:
                undelivered.remove(message)
            remarks.append(f"sends {message}{' (never received)' if is_undelivered else ''}")
        entries: list[list[TextSpan]] = [[(remark, "quiet")] for remark in remarks]
        entries += [change_spans(change) for change in row.changes]
        entries += [variable_spans(line) for _, lines in row.state for line in lines]
        lines += [(line, "") for spans in entries for line in wrap_spans(spans, width)]
        if row.fails:
            lines += [(line, BAD) for reason in self.diagram.reasons for line in wrap_spans([(reason, "plain")], width)]
        for line, style in lines:
            yield [(text, style or SPAN_STYLES[span_style]) for text, span_style in line]

    def _delivery_remark(self, number: int) -> str:
        """Describe an unusual delivery (delayed, repeated or lost) that ends at a row, or return ""."""
        arrow = next(iter(self.diagram.incoming_arrows.get(number, ())), None)
        if arrow is None:
            return ""
        note = {"again": "redelivered", "kept": "requeued earlier", "lost": "lost in transit"}.get(arrow.status, "")
        origin = "initially in flight" if arrow.start is None else ""
        if arrow.start is not None and arrow.is_delayed and arrow.status != "kept":
            origin = f"sent in step {arrow.start}"
        return ", ".join(part for part in (note, origin) if part)

    # -- lanes

    def _lifeline_cells(self) -> list[str]:
        """Return one line of characters with only the lifelines, marking crashed and partitioned nodes."""
        line = [" "] * (self.lane_xs[-1] + self.lane_width - self.lane_width // 2)
        for x in self.lane_xs:
            line[x] = "│"
        for outage in self.outages:
            line[self.lane_xs[outage.lane]] = " " if outage.kind == "down" else "╎"
        return line

    def _step_cells(self, number: int, row: DiagramRow) -> list[str]:
        """Return the characters of a row's first line: the lifelines, the step's marker and its incoming arrow."""
        line = self._lifeline_cells()
        if row.failure in ("partition", "heal"):
            end = self.lane_xs[self.diagram.node_lane_count - 1] + 2
            line[self.lane_xs[0] - 1 : end] = "┄" * (end - self.lane_xs[0] + 1)
        arrow = next(iter(self.diagram.incoming_arrows.get(number, ())), None)
        if arrow is not None:
            self._draw_arrow(line, arrow)
        for partner in self.diagram.linked_lanes(number) if row.lane is not None else ():
            self._draw_horizontal(line, self.lane_xs[row.lane or 0], self.lane_xs[partner], "─")
        for partner in {*row.partners, *row.writes} - {row.lane}:
            line[self.lane_xs[partner]] = "●"
        if row.lane is not None:
            line[self.lane_xs[row.lane]] = "✗" if row.failure == "crash" or row.fails else "□" if row.is_guess else "■"
        return line

    def _draw_arrow(self, line: list[str], arrow: MessageArrow) -> None:
        target = None if arrow.target is None else self.lane_xs[arrow.target]
        source = None if arrow.source is None else self.lane_xs[arrow.source]
        if source is None or source == target:
            x = target if target is not None else self.lane_xs[0]
            if source is None:
                line[max(NUMBER_WIDTH, x - 3) : x] = "○─▶"[-min(3, x - NUMBER_WIDTH) :] if x > NUMBER_WIDTH else ""
            elif x + 2 < len(line):
                line[x + 1 : x + 3] = "◀╮"
            return
        if arrow.status == "lost":
            neighbor = source + (self.lane_width if arrow.source != len(self.lane_xs) - 1 else -self.lane_width)
            target = (source + (neighbor if target is None else target)) // 2
        assert target is not None
        direction = 1 if target > source else -1
        self._draw_horizontal(line, source, target, "┄" if arrow.status == "again" else "─")
        line[source] = "○" if arrow.start is None else "├" if direction > 0 else "┤"
        if arrow.status == "lost":
            line[target] = "✗"
            return
        line[target - direction] = "▶" if direction > 0 else "◀"
        send_step = str(arrow.start) if arrow.is_delayed and arrow.start is not None else ""
        if send_step and abs(target - source) > len(send_step) + 2:
            start = source + 1 if direction > 0 else source - len(send_step)
            line[start : start + len(send_step)] = send_step

    def _draw_horizontal(self, line: list[str], source: int, target: int, glyph: str) -> None:
        """Draw a horizontal line between two columns, crossing any lifelines between them."""
        for x in range(min(source, target) + 1, max(source, target)):
            line[x] = "┼" if x in self.lane_xs and glyph == "─" else glyph

    def _undelivered_arrow_lines(self, number: int) -> Iterator[list[str]]:
        """Yield a text line with a short, dangling arrow for each message that a step sends and no step receives."""
        for arrow in self.diagram.undelivered_arrows.get(number, ()):
            if arrow.source is not None:
                line, x = self._lifeline_cells(), self.lane_xs[arrow.source]
                to_left = arrow.source == len(self.lane_xs) - 1 if arrow.target is None else arrow.target < arrow.source
                if to_left and arrow.source:
                    line[x - 2 : x + 1] = "◁╌┤"
                else:
                    line[x : x + 3] = "├╌▷"[: len(line) - x]
                yield line


def write_sequence_report(page: TextPage, trace: Trace, view: StateView | None = None) -> None:
    """Write a standalone report of a trace as a sequence diagram."""

    def write_body() -> None:
        write_sequence(page, build_diagram(trace, view))
        write_explanation(page, trace)

    write_framed_trace(page, trace, write_body)
