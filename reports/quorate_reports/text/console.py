"""A page of text: styled lines that wrap with their indent, and tables, on a terminal, in a pipe or in a string."""

from __future__ import annotations

import codecs
import io
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import TextIO

from quorate.data.errors import QuorateError
from quorate.host.console import enable_escapes, is_closed_pipe
from quorate_reports.text.styled import Part, StyledText


class OutputError(QuorateError):
    """What was to be shown cannot be written: the disk behind standard output is full."""


GOOD, BAD, WARN, QUIET, NEW = "bold green", "bold red", "yellow", "dim", "bold"
COLOURS = {GOOD: "1;32", BAD: "1;31", WARN: "33", QUIET: "2", NEW: "1"}
"""What a terminal is told for each style."""
SHADES = {GOOD: "1", BAD: "1", QUIET: "2", NEW: "1"}
"""The same where no colours are wanted."""
HANG = 4
LEAST = 16
"""The least room for the text in the last column of a table."""


def _in_ascii(error: UnicodeError) -> tuple[str | bytes, int]:
    """What stands for a character that the output's encoding lacks."""
    if not isinstance(error, UnicodeEncodeError):
        raise error
    bad = error.object[error.start : error.end]
    if "\udc80" <= bad[0] <= "\udcff":
        # a byte of a file's name that Python could not read as text: the terminal may know better
        return os.fsencode(bad[0]) if sys.getfilesystemencodeerrors() == "surrogateescape" else b"?", error.start + 1
    plain = {"→": "->", "…": "...", "·": "-", "✗": "x", "✓": "+", "×": "x"}
    # those of diagrams, each as wide as before
    plain |= dict(zip("│╎─┄╌┼├┤┌╮▶▷◀◁■●○◇↺▆", "|:---+||+.>><<#*o?@#", strict=True))
    return "".join(plain.get(c) or c.encode("ascii", "backslashreplace").decode() for c in bad), error.end


class PatientStream(io.TextIOBase):
    """Passes text on to a stream; once that takes no more, the rest goes nowhere.

    So the command still saves its files, and exits with the code of its verdict. Where nobody reads any more (`| head`)
    that is no error; of a full disk behind the stream `failure` tells.
    """

    def __init__(self, stream: TextIO) -> None:
        codecs.register_error("quorate-ascii", _in_ascii)
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="quorate-ascii")
        self.stream = stream
        self.is_broken = False
        self.failure: str | None = None

    @property
    def encoding(self) -> str:  # type: ignore[override]
        """The encoding of the stream behind."""
        return getattr(self.stream, "encoding", None) or "utf-8"

    def isatty(self) -> bool:
        """True if the stream behind is a terminal."""
        return self.stream.isatty()

    def fileno(self) -> int:
        """The file descriptor behind."""
        return self.stream.fileno()

    def write(self, text: str) -> int:
        """Pass text on."""
        self._try(lambda: self.stream.write(text))
        return len(text)

    def flush(self) -> None:
        """Flush the stream behind, unless it is closed already: Python flushes this one when it is collected, too."""
        if not self.stream.closed:
            self._try(self.stream.flush)

    def _try(self, operation: Callable[[], object]) -> None:
        if self.is_broken:
            return
        try:
            operation()
        except OSError as error:
            self._give_up()
            if not is_closed_pipe(error):
                self.failure = error.strerror or str(error)

    def _give_up(self) -> None:
        self.is_broken = True
        # the interpreter flushes the stream once more at its end
        nowhere = os.open(os.devnull, os.O_WRONLY)
        os.dup2(nowhere, self.stream.fileno())
        os.close(nowhere)


class TextPage:
    """Lines of text on a stream, wrapped at a width. `escapes` has what a terminal is told for each style."""

    def __init__(self, stream: TextIO | PatientStream, width: int, escapes: Mapping[str, str] | None = None) -> None:
        self.stream, self.width, self.escapes = stream, max(40, width), escapes or {}

    @classmethod
    def on(cls, stream: TextIO) -> TextPage:
        """A page on a stream: in colour on a terminal (unless NO_COLOR), plain and 80 wide (or COLUMNS) elsewhere."""
        is_dumb = os.environ.get("TERM", "").lower() in ("dumb", "unknown")
        forced = os.environ.get("FORCE_COLOR")
        is_terminal = enable_escapes(stream)
        is_coloured = (is_terminal if forced is None else forced != "") and not is_dumb
        escapes = SHADES if os.environ.get("NO_COLOR") else COLOURS
        return cls(PatientStream(stream), _columns(), escapes if is_coloured else None)

    @classmethod
    def in_memory(cls, width: int) -> TextPage:
        """A plain page in memory; `text()` is what was written."""
        return cls(io.StringIO(), width)

    def text(self) -> str:
        """What was written to a page in memory."""
        assert isinstance(self.stream, io.StringIO)
        return self.stream.getvalue()

    def line(self, *parts: Part, indent: int = 0, hang: int = HANG, wraps: bool = True) -> None:
        """One line; where it is too long for the page it goes on, indented by `hang` more, unless it must not wrap."""
        text = StyledText.of(*parts)
        room = self.width - indent
        if text.width <= room or not wraps:
            self._put(indent, text)
            return
        first = next(text.wrapped(room)).stripped()
        self._put(indent, first)
        rest = text.part(len(first.plain))
        spaces = len(rest.plain) - len(rest.plain.lstrip(" "))
        for piece in rest.part(spaces).wrapped(room - hang):
            self._put(indent + hang, piece)

    def verbatim(self, text: str, *, indent: int = 0, style: str = "") -> None:
        """Text that is to be copied: a path, a command, source code. It is never wrapped."""
        if not indent and not style:
            # at once: a report as JSON has thousands of lines
            self.stream.write(text.rstrip("\n") + "\n")
            return
        for line in text.splitlines():
            self._put(indent, StyledText.of((line, style)))

    def blank(self) -> None:
        """An empty line."""
        self.stream.write("\n")

    def flush(self) -> None:
        """Hand everything written so far to the stream. Raises OutputError if some of it could not be written."""
        self.stream.flush()
        if isinstance(self.stream, PatientStream) and self.stream.failure is not None:
            raise OutputError(f"the output cannot be written: {self.stream.failure}")

    def table(self, header: Sequence[str], rows: Sequence[Sequence[Part]], *, indent: int = 0, right: str = "") -> None:
        """Rows under a header; the last column takes the room that is left, and wraps.

        `right` has a letter for each column, "r" for one that is aligned to the right. On a page too narrow for the
        columns each row becomes a line with its first cell, and one below with the others by their names.
        """
        cells = [[StyledText.of(part) for part in row] for row in [[(name, QUIET) for name in header], *rows]]
        widths = [max(row[column].width for row in cells) for column in range(len(header))]
        before = sum(widths[:-1]) + 2 * (len(header) - 1)
        room = self.width - indent - before
        is_right = right[len(header) - 1 : len(header)] == "r"
        if room < (widths[-1] if is_right else min(LEAST, widths[-1])):
            self._list(header, rows, indent)
            return
        room = max(LEAST, room)
        for row in cells:
            line = StyledText()
            for column, cell in enumerate(row[:-1]):
                gap = StyledText.of(" " * (widths[column] - cell.width))
                line = line.joined(gap.joined(cell) if right[column : column + 1] == "r" else cell.joined(gap))
                line = line.joined(StyledText.of("  "))
            last = row[-1]
            if is_right:
                last = StyledText.of(" " * (widths[-1] - last.width)).joined(last)
            first, *others = [last] if last.width <= room else last.wrapped(room)
            self._put(indent, line.joined(first))
            for other in others:
                self._put(indent + before, other)

    def _list(self, header: Sequence[str], rows: Sequence[Sequence[Part]], indent: int) -> None:
        """The rows of a table that is too wide, each as two lines."""
        if header[0]:
            self.line((header[0], QUIET), indent=indent)
        for first, *others in rows:
            self.line(first, indent=indent)
            named = [(name, cell) for name, cell in zip(header[1:], others, strict=True) if _plain(cell)]
            parts: list[Part] = []
            for number, (name, cell) in enumerate(named):
                parts += [", " if number else "", (f"{name}: " if name else "", QUIET), cell]
            if parts:
                self.line(*parts, indent=indent + HANG, hang=0)

    def _put(self, indent: int, text: StyledText) -> None:
        whole = StyledText.of(" " * indent).joined(text).stripped().without_tabs()
        self.stream.write("".join(map(self._escaped, whole.pieces())) + "\n")

    def _escaped(self, piece: tuple[str, str]) -> str:
        text, style = piece
        return f"\x1b[{self.escapes[style]}m{text}\x1b[0m" if style in self.escapes else text


def _columns() -> int:
    """The width of the terminal that a standard stream is, or what COLUMNS says, or 80."""
    given = os.environ.get("COLUMNS", "")
    if given.isdigit() and int(given):
        return int(given)
    for descriptor in range(3):
        with suppress(OSError):
            return os.get_terminal_size(descriptor).columns or 80
    return 80


def write_prose(page: TextPage, text: str, *, indent: int = 0) -> None:
    """A docstring: its paragraphs filled to the width of the page, indented blocks as they are."""
    for number, block in enumerate(text.split("\n\n")):
        if number:
            page.blank()
        lines = block.splitlines()
        for line in lines if any(line.startswith(" ") for line in lines) else [" ".join(lines)]:
            page.line(line.rstrip(), indent=indent, hang=0)


def _plain(part: Part) -> str:
    return part if isinstance(part, str) else part[0]
