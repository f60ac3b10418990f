"""Mermaid output for sequence diagrams, for pasting into pull requests and Markdown documents."""

import re
from collections.abc import Iterator

from quorate_reports.diagrams.sequence.diagram_data import DiagramRow, MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.last_writes import LAST_WRITE
from quorate_reports.diagrams.sequence.text_values import blame_mark, drawn_values
from quorate_reports.text.steps import NEW_STEP_LABEL

ARROW_SYNTAX = {
    "received": "->>",
    "again": "-->>",
    "kept": "-->>",
    "read": "-->>",
    "ignored": "->",
    "lost": "-x",
    "in flight": "--)",
}
REMARKS = {"again": "again", "kept": "requeued", "read": "read", "lost": "lost", "in flight": "still in flight"}
SAFE_PUNCTUATION = " .,_()=[]{}:/+-!?*'"
"""The non-alphanumeric ASCII characters that have no special meaning in Mermaid text."""
ENTITY_MARKERS = "\N{LATIN SMALL LIGATURE FL}\N{PILCROW SIGN}"
"""The characters with which Mermaid marks a character code while it parses."""
KEYWORDS = re.compile(r"(?i:\bend\b)|style|classDef")
"""`end` would close a block. After the other two, Mermaid drops the `;` of a line's last character code."""
MAX_TEXT_SIZE = 50_000
"""Mermaid's default `maxTextSize`, which GitHub also uses. Longer sources are not rendered."""
KEPT_LAST_ROWS = 20
UNKNOWN_SENDER = "outside"
"""The participant that sends messages whose source lane is unknown."""


def sequence_to_mermaid(diagram: SequenceDiagram) -> str:
    """Render a diagram as Mermaid source, omitting steps if it would exceed Mermaid's size limit.

    A message is drawn at the step that receives it. A delayed message names the step that sent it.
    """
    writer = _MermaidWriter(diagram)
    omitted = 0
    while len(text := "\n".join([*writer.lines(omitted), ""])) > MAX_TEXT_SIZE and omitted < len(diagram.rows) - 1:
        # Estimate the number of excess rows from the average row length, and drop one more.
        omitted += 1 + (len(text) - MAX_TEXT_SIZE) * (len(diagram.rows) - omitted) // len(text)
    return text


def escape_mermaid(text: str) -> str:
    """Replace everything that Mermaid or HTML could interpret with character codes."""
    escaped = "".join(character if _is_safe(character) else f"#{ord(character)};" for character in text)
    # Mermaid treats a leading `wrap:` or `nowrap:` as a directive.
    escaped = re.sub(r"(?i)(wrap):", r"\1#58;", escaped)
    return KEYWORDS.sub(lambda match: f"#{ord(match[0][0])};{match[0][1:]}", escaped)


def _is_safe(character: str) -> bool:
    if character.isascii():
        return character.isalnum() or character in SAFE_PUNCTUATION
    return character.isprintable() and character not in ENTITY_MARKERS


class _MermaidWriter:
    def __init__(self, diagram: SequenceDiagram) -> None:
        self.diagram = diagram
        self.first_id, self.last_id = self._lane_id(0), self._lane_id(len(diagram.lanes) - 1)

    def lines(self, omitted_count: int) -> Iterator[str]:
        """Yield the lines of the Mermaid source, skipping `omitted_count` rows."""
        diagram = self.diagram
        yield "sequenceDiagram"
        for number, lane in enumerate(diagram.lanes):
            name = lane.title if lane.variable is None else f"variable {lane.name}"
            yield f"    participant {self._lane_id(number)} as {escape_mermaid(name) or '#32;'}"
        if any(arrow.source is None for arrow in diagram.arrows):
            yield f"    participant {UNKNOWN_SENDER} as …"
        loop_start = None if diagram.loop is None or not diagram.returns else diagram.loop + 1
        # A lasso's stem holds the cause, so the gap starts after the first step of the loop if it can.
        gap = 0 if diagram.loop is None else diagram.loop + 2
        gap = max(0, min(gap, len(diagram.rows) - KEPT_LAST_ROWS - omitted_count))
        omitted = range(gap, gap + omitted_count)
        if loop_start in omitted:
            loop_start = omitted.stop
        for number, row in enumerate(diagram.rows):
            if number in omitted[:1]:
                yield f"    Note over {self._all_lanes()}: {len(omitted)} steps omitted to fit the Mermaid size limit"
            if number in omitted:
                continue
            if number == loop_start:
                yield "    loop forever"
            for line in self._row_lines(number, row):
                yield f"    {'    ' if loop_start is not None and number >= loop_start else ''}{line}"
        if loop_start is not None:
            yield "    end"
        symbol = blame_mark(diagram)
        summary = "<br/>".join(escape_mermaid(text) for text in (f"{symbol} {diagram.headline}", *diagram.reasons))
        yield f"    Note over {self._all_lanes()}: {summary}"

    def _lane_id(self, lane: int | None) -> str:
        return UNKNOWN_SENDER if lane is None else f"n{lane}"

    def _all_lanes(self) -> str:
        return self.first_id if self.first_id == self.last_id else f"{self.first_id},{self.last_id}"

    def _row_lines(self, number: int, row: DiagramRow) -> Iterator[str]:
        yield from map(self._arrow_line, self.diagram.incoming_arrows.get(number, ()))
        if row.highlight in ("bad", "good"):
            yield f"rect {'rgba(197, 34, 31, 0.15)' if row.highlight == 'bad' else 'rgba(19, 115, 51, 0.15)'}"
        yield f"Note over {self._note_lanes(row)}: {self._note_text(row)}"
        if row.lane is not None and row.callee is not None:
            arrow, remark = ("-->>", " (changes nothing there)") if row.is_idle_call else ("->>", "")
            label = escape_mermaid(row.short_call + remark)
            source, target = (row.callee, row.lane) if row.is_pull else (row.lane, row.callee)
            yield f"{self._lane_id(source)}{arrow}{self._lane_id(target)}: {label}"
        yield from self._value_notes(number)
        if row.is_new:
            yield f"Note over {self._note_lanes(row)}: {NEW_STEP_LABEL}"
        if row.remark:
            yield f"Note over {self._note_lanes(row)}: {escape_mermaid(row.remark)}"
        if row.is_last_write:
            yield f"Note over {self._note_lanes(row)}: {LAST_WRITE}"
        for milestone in row.milestones:
            lane = self.diagram.named_lane(milestone)
            lanes = self._all_lanes() if lane is None else self._lane_id(lane)
            yield f"Note over {lanes}: ◆ {escape_mermaid(milestone)}"
        if row.highlight in ("bad", "good"):
            yield "end"
        yield from map(self._arrow_line, self.diagram.undelivered_arrows.get(number, ()))

    def _value_notes(self, number: int) -> Iterator[str]:
        """Yield a note with the values that a row draws on each lane."""
        by_lane = dict[int, list[str]]()
        for lane, text, _ in drawn_values(self.diagram, number):
            by_lane.setdefault(lane, []).append(escape_mermaid(text))
        for lane, texts in by_lane.items():
            yield f"Note over {self._lane_id(lane)}: {'<br/>'.join(texts)}"

    def _note_lanes(self, row: DiagramRow) -> str:
        """Return the participants that a row's note spans: its lane and linked lanes, or all if it has no lane."""
        if row.lane is None:
            return self._all_lanes()
        lanes = sorted({row.lane, *row.partners, *row.writes})
        return ",".join(dict.fromkeys([self._lane_id(lanes[0]), self._lane_id(lanes[-1])]))

    def _note_text(self, row: DiagramRow) -> str:
        """Format a step's number, call and changes."""
        call = row.call if row.call == row.label else f"{row.label} {row.call}"
        state = [" ".join(filter(None, line)) for _, lines in row.state for line in lines]
        return "<br/>".join(
            escape_mermaid(text) for text in [call, *(change.describe() for change in row.changes), *state]
        )

    def _arrow_line(self, arrow: MessageArrow) -> str:
        # An unreceived message without an addressee is drawn back to its sender.
        target = arrow.source if arrow.target is None else arrow.target
        remark = arrow.outcome or REMARKS.get(arrow.status)
        suffix = f" ({remark})" if remark else ""
        if arrow.start is None:
            suffix += " (initially in flight)"
        elif arrow.is_delayed:
            suffix += f" (sent in step {arrow.start})"
        endpoints = f"{self._lane_id(arrow.source)}{ARROW_SYNTAX[arrow.status]}{self._lane_id(target)}"
        return f"{endpoints}: {escape_mermaid(arrow.label + suffix)}"
