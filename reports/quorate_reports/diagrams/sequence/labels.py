"""The texts and pixel widths of a sequence diagram's labels: for steps, variable values and message arrows."""

from __future__ import annotations

import re

from quorate_reports.diagrams.sequence.diagram import DiagramRow, MessageArrow, SequenceDiagram
from quorate_reports.diagrams.text_spans import wrap_label
from quorate_reports.text.columns import text_width

CHAR_PX, SMALL_CHAR_PX = 7.85, 7.25
"""Monospace character widths at 13 px and 12 px, slightly overestimated to allow for fallback fonts."""
MAX_ACTION_CHARS, MAX_LABEL_CHARS = 24, 20
MAX_TITLE_CHARS = 36
MAX_FIELD_LINES = 3


def small_text_width(text: str) -> float:
    return text_width(text) * SMALL_CHAR_PX


def truncate(text: str, max_width: int) -> str:
    """Truncate `text` to `max_width` columns, ending it with an ellipsis if it was shortened."""
    if text_width(text) <= max_width:
        return text
    while text_width(text) >= max_width:
        text = text[:-1]
    return f"{text}…"


def box_text(row: DiagramRow) -> str:
    """Return a step's title or its truncated call, prefixed with ✗ if the step fails."""
    text = f"✗ {step_label(row)}" if row.fails else step_label(row)
    return text if row.is_titled else truncate(text, MAX_ACTION_CHARS)


def box_lines(row: DiagramRow) -> list[str]:
    """Return the lines in a step's box. If a title needs several, a statement's result starts a new one."""
    text = box_text(row)
    if text_width(text) <= MAX_TITLE_CHARS:
        return [text]
    return [line for part in re.split(" (?=→|waits for)", text) for line in wrap_label(part, MAX_TITLE_CHARS)]


def step_label(row: DiagramRow) -> str:
    """Return a step's abbreviated action call if it fits in a box, or else only the action name."""
    return row.short_call if text_width(row.short_call) <= MAX_ACTION_CHARS else row.action


def box_width(row: DiagramRow) -> float:
    return max(map(text_width, box_lines(row))) * CHAR_PX + 18


def badge_text(diagram: SequenceDiagram, lane: int, row: int) -> str:
    """Return the initial or changed value to show on a variable's lane in `row`, or "" if there is none."""
    variable = diagram.lanes[lane].variable
    if variable is None or (row and not variable.changes_at(row)):
        return ""
    step = f"{box_text(diagram.rows[row])} → " if diagram.rows[row].lane == lane else ""
    return f"{step}{variable.value_at(row)}"


def badge_width(text: str) -> float:
    """Return the width in pixels of the rounded box around a variable's value."""
    return text_width(text) * CHAR_PX + 20


def label_lines(arrow: MessageArrow) -> tuple[str, ...]:
    """Return an arrow's label: the message type and its wrapped fields, or a single line if it is never received."""
    if arrow.end is None or arrow.status == "lost":
        prefix = "lost: " if arrow.status == "lost" else ""
        return (truncate(f"{prefix}{arrow.label}", MAX_LABEL_CHARS + 6),)
    suffix = {"again": " again", "kept": " requeued"}.get(arrow.status, "")
    tag = truncate(arrow.tag, MAX_LABEL_CHARS - len(suffix)) + suffix
    fields = wrap_label(arrow.fields, MAX_LABEL_CHARS) if arrow.fields and arrow.status != "kept" else []
    if len(fields) > MAX_FIELD_LINES:
        fields = [*fields[: MAX_FIELD_LINES - 1], f"{fields[MAX_FIELD_LINES - 1]} …"]
    return (tag, *(truncate(text, MAX_LABEL_CHARS) for text in fields))


def label_width(arrow: MessageArrow) -> float:
    return max(map(small_text_width, label_lines(arrow)))
