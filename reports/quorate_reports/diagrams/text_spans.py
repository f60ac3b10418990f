"""Styled text spans for diagram annotations, and line wrapping for spans and labels."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, TypeAlias

from quorate_reports.text.values import Change, LabeledValue

SpanStyle = Literal["plain", "place", "old", "new", "quiet"]
TextSpan: TypeAlias = tuple[str, SpanStyle]
SpanLine: TypeAlias = tuple[TextSpan, ...]

MAX_LINE_CHARS = 66


def variable_spans(row: LabeledValue) -> list[TextSpan]:
    """Convert a variable's label and value to spans, omitting empty ones."""
    label, value = row
    spans: list[TextSpan] = [(f"{label} " if value else label, "place"), (value, "plain")]
    return [span for span in spans if span[0]]


def change_spans(change: Change) -> list[TextSpan]:
    """Convert a change to spans for its path, old value and new value."""
    if change.old is not None and change.new is not None:
        return [(f"{change.path}: ", "place"), (change.old, "old"), (" → ", "plain"), (change.new, "new")]
    if change.new is not None:
        return [(f"{change.path}: ", "place"), (f"+ {change.new}", "new")]
    return [(f"{change.path}: ", "place"), (f"- {change.old}", "old")]


def wrap_spans(spans: Iterable[TextSpan], width: int = MAX_LINE_CHARS) -> list[SpanLine]:
    """Wrap spans at spaces, indenting continuation lines and splitting words that are longer than a line."""
    lines: list[list[TextSpan]] = [[]]
    used = 0
    for text, style in spans:
        for word in _split_words(text, width):
            if used and used + len(word.rstrip()) > width:
                lines.append([("    ", "plain")])
                used = 4
            lines[-1].append((word, style))
            used += len(word)
    return [_merge_spans(line) for line in lines]


def _split_words(text: str, width: int) -> list[str]:
    """Split `text` into words that keep their trailing space. A word too long for a line is broken into pieces."""
    words: list[str] = []
    for word in text.split(" "):
        words += [word[start : start + width - 4] for start in range(0, len(word), width - 4)] or [""]
        words[-1] += " "
    words[-1] = words[-1][:-1]
    return [word for word in words if word]


def _merge_spans(spans: list[TextSpan]) -> SpanLine:
    merged: list[TextSpan] = []
    for text, style in spans:
        if merged and merged[-1][1] == style:
            merged[-1] = (merged[-1][0] + text, style)
        else:
            merged.append((text, style))
    return tuple(merged)


def wrap_label(text: str, width: int) -> list[str]:
    """Wrap `text` at spaces to `width` characters. Longer words are not split."""
    lines = [""]
    for word in text.split(" "):
        if lines[-1] and len(lines[-1]) + 1 + len(word) > width:
            lines.append(word)
        else:
            lines[-1] = f"{lines[-1]} {word}" if lines[-1] else word
    return lines


def escape_html(text: str, *, quote: bool = True) -> str:
    """Escape text like `html.escape`, avoiding the slow import of the `html` package's entity table."""
    text = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    return text.replace('"', "&quot;").replace("'", "&#x27;") if quote else text
