"""The text of a Python file, and what becomes of it by small changes. It keeps its encoding and its line ends."""

from __future__ import annotations

import difflib
import functools
import hashlib
import itertools
import linecache
import tokenize
from collections.abc import Iterable
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path


@dataclass(frozen=True)
class TextEdit:
    """From byte `start` to `end`, in UTF-8, a text becomes `replacement`."""

    start: int
    end: int
    replacement: str


class FileText:
    """The text of a Python file as it is now, or of the cell of a notebook. Raises OSError if it cannot be read."""

    def __init__(self, path: Path) -> None:
        cell = "".join(linecache.getlines(str(path))) if not path.exists() else ""
        content = cell.encode() or path.read_bytes()
        self.digest = hashlib.sha256(content).hexdigest()
        self.encoding, _ = tokenize.detect_encoding(BytesIO(content).readline)
        self.text = content.decode(self.encoding)
        self._bytes = self.text.encode()
        self._lines = self._bytes.splitlines(keepends=True)

    @functools.cached_property
    def _starts(self) -> list[int]:
        return list(itertools.accumulate(map(len, self._lines), initial=0))

    @property
    def newline(self) -> str:
        """How its lines end."""
        first = self._lines[0].decode() if self._lines else "\n"
        return first[len(first.rstrip("\r\n")) :] or "\n"

    @property
    def lines(self) -> int:
        """The number of its lines."""
        return len(self._lines)

    def at(self, line: int, column: int) -> int:
        """The byte at a place, as syntax trees have it: lines count from 1, columns in bytes."""
        return self._starts[line - 1] + column

    def end(self, line: int) -> int:
        """The byte behind a line and its end."""
        return self._starts[line]

    def line(self, number: int) -> str:
        """A line without its end."""
        return self._lines[number - 1].decode().rstrip("\r\n")

    def changed(self, edits: Iterable[TextEdit]) -> str:
        """The text with some edits, which lie apart from each other."""
        text = self._bytes
        for edit in sorted(edits, key=lambda one: one.start, reverse=True):
            text = text[: edit.start] + edit.replacement.encode() + text[edit.end :]
        return text.decode()

    def content(self, text: str) -> bytes:
        """A text as the file would have it."""
        return text.encode(self.encoding)


def changed_lines(before: str, after: str) -> list[tuple[list[str], list[str]]]:
    """The lines that are gone from a text, each time with those that are there instead."""
    old, new = before.splitlines(), after.splitlines()
    found = difflib.SequenceMatcher(None, old, new).get_opcodes()
    return [(old[a:b], new[c:d]) for kind, a, b, c, d in found if kind != "equal"]


def short_diff(before: str, after: str) -> str:
    """The lines that change, as a unified diff without context."""
    signed = [(("-", was), ("+", now)) for was, now in changed_lines(before, after)]
    return "\n".join(f"{sign}{line}" for each in signed for sign, lines in each for line in lines)
