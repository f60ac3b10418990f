"""Text whose characters have styles, and that wraps between words."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import groupby, pairwise
from typing import NamedTuple, TypeAlias

from quorate_reports.text.columns import columns_of

Part: TypeAlias = str | tuple[str, str]
"""A piece of text, or one with a style of `quorate_reports.text.console`."""
WORD = re.compile(r"\s*\S+\s*")
UNSEEN = dict.fromkeys(map(ord, "\a\b\v\f\r"))
"""Characters that would move the cursor of a terminal."""
TAB = 8


class StyledText(NamedTuple):
    """Characters, and the style of each; the empty one is that of plain text."""

    plain: str = ""
    styles: tuple[str, ...] = ()

    @classmethod
    def of(cls, *parts: Part) -> StyledText:
        """The text of some parts."""
        pieces = [(part, "") if isinstance(part, str) else part for part in parts]
        shown = [(text.translate(UNSEEN), style) for text, style in pieces]
        return cls("".join(text for text, _ in shown), tuple(style for text, style in shown for _ in text))

    @property
    def width(self) -> int:
        """The columns that it takes on a terminal."""
        return columns_of(self.plain)

    def pieces(self) -> Iterator[tuple[str, str]]:
        """Stretches of one style, each with that style."""
        at = 0
        for style, same in groupby(self.styles):
            end = at + len(list(same))
            yield self.plain[at:end], style
            at = end

    def part(self, begin: int, end: int | None = None) -> StyledText:
        """The characters from `begin` up to `end`."""
        return StyledText(self.plain[begin:end], self.styles[begin:end])

    def joined(self, other: StyledText) -> StyledText:
        """This text, and another behind it."""
        return StyledText(self.plain + other.plain, self.styles + other.styles)

    def stripped(self) -> StyledText:
        """Without white space at its end."""
        return self.part(0, len(self.plain.rstrip()))

    def without_tabs(self) -> StyledText:
        """With spaces in the place of tabs."""
        if "\t" not in self.plain:
            return self
        column, text, styles = 0, "", list[str]()
        for character, style in zip(self.plain, self.styles, strict=True):
            shown = " " * (TAB - column % TAB) if character == "\t" else character
            column = 0 if character == "\n" else column + columns_of(shown)
            text += shown
            styles += [style] * len(shown)
        return StyledText(text, tuple(styles))

    def wrapped(self, width: int) -> Iterator[StyledText]:
        """Lines of at most `width` columns, broken between words, and in words that are longer than a line."""
        at = 0
        for line in self.plain.split("\n"):
            breaks = [0, *_breaks(line, width), len(line)]
            for begin, end in pairwise(breaks):
                yield self.part(at + begin, at + end)
            at += len(line) + 1


def _breaks(line: str, width: int) -> Iterator[int]:
    """Where a line is to be broken."""
    column = 0
    for word in WORD.finditer(line):
        start, room = word.start(), width - column
        needed = columns_of(word[0].rstrip())
        if needed <= room:
            column += columns_of(word[0])
        elif needed <= width:
            if start:
                yield start
            column = columns_of(word[0])
        else:
            from rich.cells import chop_cells

            for piece in chop_cells(word[0], width):
                if start:
                    yield start
                start += len(piece)
                column = columns_of(piece)
