"""The texts in the boxes and at the arrows of a sequence diagram, and how much room they take."""

from __future__ import annotations

from quorate_reports.diagrams.sequence.diagram import Arrow, Diagram, DiagramRow
from quorate_reports.diagrams.text_spans import folded
from quorate_reports.text.columns import columns_of

CHARACTER, SMALL = 7.85, 7.25
"""The width of a character of the monospaced font at 13 and at 12 pixels; a little more than its own, for fonts that
stand in."""
LONGEST_ACTION, LONGEST_LABEL = 24, 20
MOST_FIELDS = 3
"""The lines of a message's fields."""


def small_width(text: str) -> float:
    """The width of a small text."""
    return columns_of(text) * SMALL


def shortened(text: str, most: int) -> str:
    """The text in at most so many columns, with an ellipsis where it was cut."""
    if columns_of(text) <= most:
        return text
    while columns_of(text) >= most:
        text = text[:-1]
    return f"{text}…"


def short_action(row: DiagramRow) -> str:
    """A step as its box says it: with its arguments, if they are short."""
    return shortened(f"✗ {short_name(row)}" if row.fails else short_name(row), LONGEST_ACTION)


def short_name(row: DiagramRow) -> str:
    """A step with the arguments that nothing else shows, if they are short."""
    return row.brief if columns_of(row.brief) <= LONGEST_ACTION else row.action


def box_width(row: DiagramRow) -> float:
    """The width of the box of a step."""
    return columns_of(short_action(row)) * CHARACTER + 18


def chip(diagram: Diagram, lane: int, row: int) -> str:
    """The text on the lane of a variable: its value where it begins or changes, after the step that happens there."""
    variable = diagram.lanes[lane].variable
    if variable is None or (row and not variable.changes(row)):
        return ""
    step = f"{short_action(diagram.rows[row])} → " if diagram.rows[row].lane == lane else ""
    return f"{step}{variable.at(row)}"


def chip_width(text: str) -> float:
    """The width of what is around such a text."""
    return columns_of(text) * CHARACTER + 20


def label_lines(arrow: Arrow) -> tuple[str, ...]:
    """The label of an arrow: what kind of message it is, and its fields below; of one that never arrives one line."""
    if arrow.end is None or arrow.fate == "lost":
        lead = "lost: " if arrow.fate == "lost" else ""
        return (shortened(f"{lead}{arrow.label}", LONGEST_LABEL + 6),)
    remark = {"again": " again", "kept": " kept"}.get(arrow.fate, "")
    tag = shortened(arrow.tag, LONGEST_LABEL - len(remark)) + remark
    fields = folded(arrow.fields, LONGEST_LABEL) if arrow.fields and arrow.fate != "kept" else []
    if len(fields) > MOST_FIELDS:
        fields = [*fields[: MOST_FIELDS - 1], f"{fields[MOST_FIELDS - 1]} …"]
    return (tag, *(shortened(text, LONGEST_LABEL) for text in fields))


def label_width(arrow: Arrow) -> float:
    """The width of the label of an arrow."""
    return max(map(small_width, label_lines(arrow)))
