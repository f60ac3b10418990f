"""Byte-offset edits of Python source files that preserve their encoding and line endings."""

import ast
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

from quorate.language.source.parse_cache import source_lines


@dataclass(frozen=True)
class TextEdit:
    """A replacement of the UTF-8 bytes from `start` up to, but not including, `end`."""

    start: int
    end: int
    replacement: str


class FileText:
    """A snapshot of a Python file or notebook cell, for editing. Raises OSError if it cannot be read."""

    def __init__(self, path: Path) -> None:
        cell = "".join(linecache.getlines(str(path))) if not path.exists() else ""
        content = cell.encode() or path.read_bytes()
        self.digest = hashlib.sha256(content).hexdigest()
        self.encoding, _ = tokenize.detect_encoding(BytesIO(content).readline)
        self.text = content.decode(self.encoding)
        self._bytes = self.text.encode()
        self._lines = self._bytes.splitlines(keepends=True)

    @functools.cached_property
    def _line_offsets(self) -> list[int]:
        return list(itertools.accumulate(map(len, self._lines), initial=0))

    @property
    def newline(self) -> str:
        """The file's line ending, taken from its first line."""
        first = self._lines[0].decode() if self._lines else "\n"
        return first[len(first.rstrip("\r\n")) :] or "\n"

    @property
    def line_count(self) -> int:
        return len(self._lines)

    def offset(self, line: int, column: int) -> int:
        """Return the byte offset of an AST position: a 1-based line and a 0-based column in bytes."""
        return self._line_offsets[line - 1] + column

    def span(self, node: ast.stmt | ast.expr | ast.keyword | ast.alias) -> tuple[int, int]:
        """Return the byte offsets at which a parsed node starts and ends."""
        assert node.end_lineno is not None
        assert node.end_col_offset is not None
        return self.offset(node.lineno, node.col_offset), self.offset(node.end_lineno, node.end_col_offset)

    def line_end(self, line: int) -> int:
        """Return the byte offset just past a line's terminator."""
        return self._line_offsets[line]

    def line(self, number: int) -> str:
        """Return the line with this 1-based number, without its terminator."""
        return self._lines[number - 1].decode().rstrip("\r\n")

    def apply_edits(self, edits: Iterable[TextEdit]) -> str:
        """Return the text with the edits applied. The edits must not overlap."""
        text = self._bytes
        for edit in sorted(edits, key=lambda item: item.start, reverse=True):
            text = text[: edit.start] + edit.replacement.encode() + text[edit.end :]
        return text.decode()

    def encode(self, text: str) -> bytes:
        return text.encode(self.encoding)


def diff_hunks(before: str, after: str) -> list[tuple[list[str], list[str]]]:
    """Return (removed lines, added lines) for each region in which two texts differ."""
    old = [line.rstrip("\r\n") for line in source_lines(before)]
    new = [line.rstrip("\r\n") for line in source_lines(after)]
    opcodes = difflib.SequenceMatcher(None, old, new).get_opcodes()
    return [(old[a:b], new[c:d]) for kind, a, b, c, d in opcodes if kind != "equal"]


def short_diff(before: str, after: str) -> str:
    """Format the changed lines with `-` and `+` prefixes, without context or headers."""
    signed = [(("-", removed), ("+", added)) for removed, added in diff_hunks(before, after)]
    return "\n".join(f"{sign}{line}" for hunk in signed for sign, lines in hunk for line in lines)
