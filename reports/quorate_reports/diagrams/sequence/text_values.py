"""The values on the lanes of a sequence diagram as plain text, for the terminal and for Mermaid."""

from collections.abc import Iterator, Sequence

from quorate_reports.diagrams.sequence.diagram_data import SequenceDiagram
from quorate_reports.diagrams.sequence.lane_state import LaneValue
from quorate_reports.text.columns import text_width
from quorate_reports.text.styled import Segment

Placement = tuple[int, str, str]
"""A column, the text that starts there, and its style."""


def drawn_values(diagram: SequenceDiagram, number: int) -> Iterator[tuple[int, str, LaneValue]]:
    """Yield (lane, text, value) for the values that change in a row, or for all values in the last row.

    The first row has none unless it is also the last, because its note lists the entire initial state.
    """
    is_last = number == len(diagram.rows) - 1
    for lane, values in enumerate(diagram.rows[number].lane_values):
        for value in values:
            if is_last or (value.is_changed and number):
                is_named = diagram.lanes[lane].variable is not None
                yield lane, _value_text(value, blame_mark(diagram), is_named=is_named), value


def blame_mark(diagram: SequenceDiagram) -> str:
    """Return the symbol that follows a value that decides the verdict."""
    if diagram.is_undecided:
        return "?"
    return "✓" if diagram.is_witness else "✗"


def _value_text(value: LaneValue, mark: str, *, is_named: bool) -> str:
    """Format a value as `LEADER`, `term=2` or `log=[1|2]`. If `is_named`, the lane already has the value's name."""
    text, marks_cells = value.text, value.kind == "sequence" and any(cell.is_blamed for cell in value.cells)
    if value.kind == "sequence":
        text = f"[{'|'.join(cell.text + mark * cell.is_blamed for cell in value.cells)}]"
    if value.is_blamed and not marks_cells:
        text += f" {mark}"
    is_member = value.kind == "enum" and value.text not in ("True", "False")
    return text if is_named or is_member else f"{value.variable}={text}"


def split_at_width(text: str, width: int) -> list[str]:
    """Split a text into pieces of at most `width` terminal columns."""
    pieces = [""]
    for character in text:
        if pieces[-1] and text_width(pieces[-1] + character) > width:
            pieces.append("")
        pieces[-1] += character
    return pieces


def stack_placements(placements: Sequence[Placement]) -> list[list[Placement]]:
    """Distribute texts, given from left to right, over lines so that they do not overlap and keep their order."""
    lines: list[list[Placement]] = []
    index, previous_x = 0, None
    for x, text, style in placements:
        index = index + 1 if x == previous_x else 0
        # The two columns before a text hold its lifeline.
        while index < len(lines) and lines[index][-1][0] + text_width(lines[index][-1][1]) > x - 2:
            index += 1
        if index == len(lines):
            lines.append([])
        lines[index].append((x, text, style))
        previous_x = x
    return lines


def overlay(background: str, placements: Sequence[Placement], start: int = 0) -> list[Segment]:
    """Return a line of narrow characters, from the column `start`, with texts written over it."""
    segments: list[Segment] = []
    for x, text, style in placements:
        segments += [background.ljust(x)[start:x], (text, style)]
        start = x + text_width(text)
    return [*segments, background[start:]]
