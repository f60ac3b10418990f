"""Styled, word-wrapped lines and tables, written to a terminal, a pipe or a string."""

import codecs
import io
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import TextIO

from quorate.data.errors import Exit, QuorateError
from quorate.host.console import enable_ansi_escapes, is_closed_pipe
from quorate_reports.text.styled import Segment, StyledText, segment_text

API_WIDTH = 80
"""The line width of a result that is printed from Python, in characters."""


class OutputError(QuorateError):
    """A failure to write a report, for example because standard output is redirected to a full disk."""

    exit_code = Exit.USAGE


GOOD, BAD, WARN, DIM, BOLD = "bold green", "bold red", "yellow", "dim", "bold"
COLOR_ESCAPES = {GOOD: "1;32", BAD: "1;31", WARN: "33", DIM: "2", BOLD: "1"}
"""The ANSI SGR parameters for each style."""
MONOCHROME_ESCAPES = {GOOD: "1", BAD: "1", DIM: "2", BOLD: "1"}
"""The ANSI SGR parameters for each style when NO_COLOR is set."""
HANGING_INDENT = 4
MIN_LAST_COLUMN = 16
"""The narrowest width to which the last column of a table is wrapped."""


def _ascii_fallback(error: UnicodeError) -> tuple[str | bytes, int]:
    """Replace unencodable characters with ASCII look-alikes or backslash escapes (a codec error handler)."""
    if not isinstance(error, UnicodeEncodeError):
        raise error
    chars = error.object[error.start : error.end]
    if "\udc80" <= chars[0] <= "\udcff":
        # An undecodable byte of a file name. Pass it through, since the terminal may be able to display it.
        return os.fsencode(chars[0]) if sys.getfilesystemencodeerrors() == "surrogateescape" else b"?", error.start + 1
    substitutes = {"→": "->", "…": "...", "·": "-", "✗": "x", "✓": "+", "×": "x"}
    # Diagram symbols map to single characters, to preserve alignment.
    substitutes |= dict(zip("│╎─┄╌┼├┤┌╮▶▷◀◁■●○◇◆↺▆", "|:---+||+.>><<#*o?*@#", strict=True))
    return "".join(substitutes.get(c) or c.encode("ascii", "backslashreplace").decode() for c in chars), error.end


class FailSafeStream(io.TextIOBase):
    """A stream wrapper that discards all further output after a write fails.

    This lets a command still save its files and exit with the code of its verdict. A closed pipe (`| head`) is not an
    error; any other write error, such as a full disk, is recorded in `failure`.
    """

    def __init__(self, stream: TextIO) -> None:
        codecs.register_error("quorate-ascii", _ascii_fallback)
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="quorate-ascii")
        self.stream = stream
        self.is_broken = False
        self.failure: str | None = None

    @property
    def encoding(self) -> str:  # type: ignore[override]
        return getattr(self.stream, "encoding", None) or "utf-8"

    def isatty(self) -> bool:
        return self.stream.isatty()

    def fileno(self) -> int:
        return self.stream.fileno()

    def write(self, text: str) -> int:
        self._run_guarded(lambda: self.stream.write(text))
        return len(text)

    def flush(self) -> None:
        """Flush the wrapped stream unless it is closed, as it may be when Python finalizes this wrapper."""
        if not self.stream.closed:
            self._run_guarded(self.stream.flush)

    def _run_guarded(self, operation: Callable[[], object]) -> None:
        if self.is_broken:
            return
        try:
            operation()
        except OSError as error:
            self._redirect_to_devnull()
            if not is_closed_pipe(error):
                self.failure = error.strerror or str(error)

    def _redirect_to_devnull(self) -> None:
        self.is_broken = True
        # The interpreter flushes the stream again at exit, which must not fail.
        devnull = os.open(os.devnull, os.O_WRONLY)
        os.dup2(devnull, self.stream.fileno())
        os.close(devnull)


class TextPage:
    """A writer of styled lines and tables, wrapped to `width`. `escapes` maps styles to ANSI SGR parameters."""

    def __init__(self, stream: TextIO | FailSafeStream, width: int, escapes: Mapping[str, str] | None = None) -> None:
        self.stream, self.width, self.escapes = stream, max(40, width), escapes or {}

    @classmethod
    def for_stream(cls, stream: TextIO) -> TextPage:
        """Create a page for `stream`, detecting its width and color support (see COLUMNS, NO_COLOR, FORCE_COLOR)."""
        is_dumb = os.environ.get("TERM", "").lower() in ("dumb", "unknown")
        force_color = os.environ.get("FORCE_COLOR")
        is_terminal = enable_ansi_escapes(stream)
        use_escapes = (is_terminal if force_color is None else force_color != "") and not is_dumb
        escapes = MONOCHROME_ESCAPES if os.environ.get("NO_COLOR") else COLOR_ESCAPES
        return cls(FailSafeStream(stream), _terminal_width(), escapes if use_escapes else None)

    @classmethod
    def in_memory(cls, width: int) -> TextPage:
        """Create an unstyled page that writes to a string, which `text()` returns."""
        return cls(io.StringIO(), width)

    def text(self) -> str:
        """Return everything written to an in-memory page."""
        assert isinstance(self.stream, io.StringIO)
        return self.stream.getvalue()

    def line(self, *parts: Segment, indent: int = 0, hang: int = HANGING_INDENT, wraps: bool = True) -> None:
        """Write one line, wrapping it unless `wraps` is false. Continuation lines are indented by `hang` more."""
        text = StyledText.of(*parts)
        available = self.width - indent
        if text.width <= available or not wraps:
            self._write_line(indent, text)
            return
        first = next(text.wrap(available))
        self._write_line(indent, first)
        rest = text.substring(len(first.plain))
        spaces = len(rest.plain) - len(rest.plain.lstrip(" "))
        for piece in rest.substring(spaces).wrap(available - hang):
            self._write_line(indent + hang, piece)

    def verbatim(self, text: str, *, indent: int = 0, style: str = "") -> None:
        """Write `text` without wrapping, so that a path, a command or source code can be copied."""
        if not indent and not style:
            # Use a single write, because a JSON report has thousands of lines.
            self.stream.write(text.rstrip("\n") + "\n")
            return
        for line in text.splitlines():
            self._write_line(indent, StyledText.of((line, style)))

    def blank(self) -> None:
        """Write an empty line."""
        self.stream.write("\n")

    def flush(self) -> None:
        """Flush the stream. Raise OutputError if any output could not be written."""
        self.stream.flush()
        if isinstance(self.stream, FailSafeStream) and self.stream.failure is not None:
            raise OutputError(f"cannot write the output: {self.stream.failure}")

    def table(
        self, header: Sequence[str], rows: Sequence[Sequence[Segment]], *, indent: int = 0, align: str = ""
    ) -> None:
        """Write a table whose last column takes the remaining width and wraps.

        `align` has one letter per column; "r" right-aligns that column. If the page is too narrow, each row is written
        as its first cell followed by a line of `header: cell` pairs.
        """
        cells = [[StyledText.of(cell) for cell in row] for row in [[(name, DIM) for name in header], *rows]]
        widths = [max(row[column].width for row in cells) for column in range(len(header))]
        last_offset = sum(widths[:-1]) + 2 * (len(header) - 1)
        available = self.width - indent - last_offset
        right_aligned = align[len(header) - 1 : len(header)] == "r"
        if available < (widths[-1] if right_aligned else min(MIN_LAST_COLUMN, widths[-1])):
            self._write_stacked_rows(header, rows, indent)
            return
        available = max(MIN_LAST_COLUMN, available)
        for row in cells:
            line = StyledText()
            for column, cell in enumerate(row[:-1]):
                padding = StyledText.of(" " * (widths[column] - cell.width))
                line = line.concat(padding.concat(cell) if align[column : column + 1] == "r" else cell.concat(padding))
                line = line.concat(StyledText.of("  "))
            last = row[-1]
            if right_aligned:
                last = StyledText.of(" " * (widths[-1] - last.width)).concat(last)
            first, *continuations = [last] if last.width <= available else last.wrap(available)
            self._write_line(indent, line.concat(first))
            for continuation in continuations:
                self._write_line(indent + last_offset, continuation)

    def _write_stacked_rows(self, header: Sequence[str], rows: Sequence[Sequence[Segment]], indent: int) -> None:
        """Write each row of an overly wide table as its first cell and a line of `header: cell` pairs."""
        if header[0]:
            self.line((header[0], DIM), indent=indent)
        for first, *others in rows:
            self.line(first, indent=indent)
            labeled = [(name, cell) for name, cell in zip(header[1:], others, strict=True) if segment_text(cell)]
            parts: list[Segment] = []
            for index, (name, cell) in enumerate(labeled):
                parts += [", " if index else "", (f"{name}: " if name else "", DIM), cell]
            if parts:
                self.line(*parts, indent=indent + HANGING_INDENT, hang=0)

    def _write_line(self, indent: int, text: StyledText) -> None:
        line = StyledText.of(" " * indent).concat(text).rstrip().expand_tabs()
        self.stream.write("".join(map(self._apply_style, line.segments())) + "\n")

    def _apply_style(self, segment: tuple[str, str]) -> str:
        text, style = segment
        return f"\x1b[{self.escapes[style]}m{text}\x1b[0m" if style in self.escapes else text


def _terminal_width() -> int:
    """Return COLUMNS if it is set, else the width of the terminal on a standard stream, else 80."""
    configured = os.environ.get("COLUMNS", "")
    if configured.isdigit() and int(configured):
        return int(configured)
    for descriptor in range(3):
        with suppress(OSError):
            return os.get_terminal_size(descriptor).columns or 80
    return 80


def write_prose(page: TextPage, text: str, *, indent: int = 0) -> None:
    """Write a docstring, reflowing its paragraphs to the page width and preserving indented blocks."""
    for index, block in enumerate(text.split("\n\n")):
        if index:
            page.blank()
        lines = block.splitlines()
        for line in lines if any(line.startswith(" ") for line in lines) else [" ".join(lines)]:
            page.line(line.rstrip(), indent=indent, hang=0)
