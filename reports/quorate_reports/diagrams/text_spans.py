"""Styled text in a drawing: pieces that are marked, and lines of them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, TypeAlias

from quorate_reports.text.values import Change, Labelled

Mark = Literal["plain", "place", "old", "new", "quiet"]
Piece: TypeAlias = tuple[str, Mark]
Line: TypeAlias = tuple[Piece, ...]

WIDEST = 66
"""The characters in the longest line beside a drawing."""


def named_pieces(line: Labelled) -> list[Piece]:
    """A variable and its value as pieces."""
    label, value = line
    found: list[Piece] = [(f"{label} " if value else label, "place"), (value, "plain")]
    return [piece for piece in found if piece[0]]


def change_pieces(change: Change) -> list[Piece]:
    """A change as pieces: its place, the old value and the new one."""
    if change.old is not None and change.new is not None:
        return [(f"{change.place}: ", "place"), (change.old, "old"), (" → ", "plain"), (change.new, "new")]
    if change.new is not None:
        return [(f"{change.place}: ", "place"), (f"+ {change.new}", "new")]
    return [(f"{change.place}: ", "place"), (f"- {change.old}", "old")]


def wrapped(pieces: Iterable[Piece], width: int = WIDEST) -> list[Line]:
    """Pieces broken into lines at spaces, later lines indented; a word longer than a line is cut into parts."""
    lines: list[list[Piece]] = [[]]
    used = 0
    for text, mark in pieces:
        for word in _words(text, width):
            if used and used + len(word.rstrip()) > width:
                lines.append([("    ", "plain")])
                used = 4
            lines[-1].append((word, mark))
            used += len(word)
    return [_merged(line) for line in lines]


def _words(text: str, width: int) -> list[str]:
    """The text in pieces that end in a space, none longer than fits a line."""
    words: list[str] = []
    for word in text.split(" "):
        words += [word[start : start + width - 4] for start in range(0, len(word), width - 4)] or [""]
        words[-1] += " "
    words[-1] = words[-1][:-1]
    return [word for word in words if word]


def _merged(pieces: list[Piece]) -> Line:
    """Neighbours of the same mark as one piece."""
    merged: list[Piece] = []
    for text, mark in pieces:
        if merged and merged[-1][1] == mark:
            merged[-1] = (merged[-1][0] + text, mark)
        else:
            merged.append((text, mark))
    return tuple(merged)


def folded(text: str, width: int) -> list[str]:
    """A label as lines no longer than `width` where its spaces allow."""
    lines = [""]
    for word in text.split(" "):
        if lines[-1] and len(lines[-1]) + 1 + len(word) > width:
            lines.append(word)
        else:
            lines[-1] = f"{lines[-1]} {word}" if lines[-1] else word
    return lines


def escape(text: str, *, quote: bool = True) -> str:
    """`html.escape`, without the table of all entities, which takes longer to load than a drawing takes."""
    text = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    return text.replace('"', "&quot;").replace("'", "&#x27;") if quote else text
