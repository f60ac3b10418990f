"""Text with per-character styles, and word wrapping that preserves them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import groupby, pairwise
from typing import NamedTuple, TypeAlias

from quorate_reports.text.columns import text_width

Segment: TypeAlias = str | tuple[str, str]
"""A plain string, or a (text, style) pair with a style from `quorate_reports.text.console`."""
WORD_PATTERN = re.compile(r"\s*\S+\s*")
DELETE_CONTROL_CHARS = dict.fromkeys(map(ord, "\a\b\v\f\r"))
"""A `str.translate` table that removes characters that would move the cursor or ring the bell."""
TAB_SIZE = 8


class StyledText(NamedTuple):
    """A string with one style per character. The empty style means unstyled."""

    plain: str = ""
    styles: tuple[str, ...] = ()

    @classmethod
    def of(cls, *segments: Segment) -> StyledText:
        """Concatenate segments, dropping control characters that would move the cursor."""
        pairs = [(segment, "") if isinstance(segment, str) else segment for segment in segments]
        cleaned = [(text.translate(DELETE_CONTROL_CHARS), style) for text, style in pairs]
        return cls("".join(text for text, _ in cleaned), tuple(style for text, style in cleaned for _ in text))

    @property
    def width(self) -> int:
        """The display width in terminal columns."""
        return text_width(self.plain)

    def segments(self) -> Iterator[tuple[str, str]]:
        """Yield (text, style) for each maximal run of characters with the same style."""
        start = 0
        for style, run in groupby(self.styles):
            end = start + len(list(run))
            yield self.plain[start:end], style
            start = end

    def substring(self, start: int, end: int | None = None) -> StyledText:
        return StyledText(self.plain[start:end], self.styles[start:end])

    def concat(self, other: StyledText) -> StyledText:
        return StyledText(self.plain + other.plain, self.styles + other.styles)

    def rstrip(self) -> StyledText:
        return self.substring(0, len(self.plain.rstrip()))

    def expand_tabs(self) -> StyledText:
        if "\t" not in self.plain:
            return self
        column, text, styles = 0, "", list[str]()
        for character, style in zip(self.plain, self.styles, strict=True):
            expanded = " " * (TAB_SIZE - column % TAB_SIZE) if character == "\t" else character
            column = 0 if character == "\n" else column + text_width(expanded)
            text += expanded
            styles += [style] * len(expanded)
        return StyledText(text, tuple(styles))

    def wrap(self, width: int) -> Iterator[StyledText]:
        """Yield lines of at most `width` columns, splitting a word only if it is longer than a line."""
        offset = 0
        for line in self.plain.split("\n"):
            breaks = [0, *_break_offsets(line, width), len(line)]
            for start, end in pairwise(breaks):
                yield self.substring(offset + start, offset + end)
            offset += len(line) + 1


def segment_text(segment: Segment) -> str:
    return segment if isinstance(segment, str) else segment[0]


def _break_offsets(line: str, width: int) -> Iterator[int]:
    """Yield the offsets at which `line` must be broken to fit `width` columns."""
    column = 0
    for word in WORD_PATTERN.finditer(line):
        start, available = word.start(), width - column
        needed = text_width(word[0].rstrip())
        if needed <= available:
            column += text_width(word[0])
        elif needed <= width:
            if start:
                yield start
            column = text_width(word[0])
        else:
            from rich.cells import chop_cells

            for chunk in chop_cells(word[0], width):
                if start:
                    yield start
                start += len(chunk)
                column = text_width(chunk)
