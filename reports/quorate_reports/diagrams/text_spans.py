"""Styled text spans for diagram annotations, and HTML escaping."""

from typing import Literal

from quorate_reports.text.values import Change, LabeledValue

SpanStyle = Literal["plain", "place", "old", "new", "quiet"]
type TextSpan = tuple[str, SpanStyle]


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


def escape_html(text: str, *, quote: bool = True) -> str:
    """Escape text like `html.escape`, avoiding the slow import of the `html` package's entity table."""
    text = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    return text.replace('"', "&quot;").replace("'", "&#x27;") if quote else text
