"""Text with per-character styles, and word wrapping that preserves them."""

import re
from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import NamedTuple

from quorate_reports.text.columns import text_width

type Segment = str | tuple[str, str]
"""A plain string, or a (text, style) pair with a style from `quorate_reports.text.console`."""
WORD_PATTERN = re.compile(r"\s*\S+\s*")
NAME_PATTERN = re.compile(r".+?(?:[(\[=.,|]\s*|$)", re.DOTALL)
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

    def wrap(self, width: int, *, hang: int = 0) -> Iterator[StyledText]:
        """Yield the lines of the text, each wrapped at spaces by `wrap_words`."""
        start = 0
        for line in self.plain.split("\n"):
            end = start + len(line)
            words = (self.substring(*word.span()) for word in WORD_PATTERN.finditer(self.plain, start, end))
            yield from wrap_words(words, width, hang=hang)
            start = end + 1


def segment_text(segment: Segment) -> str:
    return segment if isinstance(segment, str) else segment[0]


def wrap_words(words: Iterable[StyledText], width: int, *, hang: int = 0) -> Iterator[StyledText]:
    """Yield lines of at most `width` columns, and indent all but the first by `hang`.

    A word includes the space after it, and may contain spaces. It is split only if it is wider than an indented line.
    `textwrap` cannot do this, because it knows neither styles nor wide characters, and rich is too slow to load.
    """
    line = StyledText()
    for word in words:
        room = max(width - hang, 1)
        for piece in (piece for part in _split_at_names(word, room) for piece in _split_word(part, room)):
            if line.plain and line.width + piece.rstrip().width > width:
                yield line.rstrip()
                line = StyledText.of(" " * hang)
            line = line.concat(piece)
    yield line.rstrip()


def _split_at_names(word: StyledText, width: int) -> list[StyledText]:
    """Split a word that is wider than `width` after each bracket, dot, comma and equals sign."""
    if word.rstrip().width <= width:
        return [word]
    return [word.substring(*part.span()) for part in NAME_PATTERN.finditer(word.plain)]


def _split_word(word: StyledText, width: int) -> Iterator[StyledText]:
    """Yield a word in pieces of at most `width` columns, not counting the space that ends the last one."""
    visible = word.rstrip()
    start = 0
    if visible.width > width:
        from rich.cells import chop_cells

        for chunk in chop_cells(visible.plain, width)[:-1]:
            yield word.substring(start, start + len(chunk))
            start += len(chunk)
    yield word.substring(start)
