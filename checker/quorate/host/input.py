"""Reading user input from a file, a pipe or standard input (`-`), with decompression. Text must be UTF-8.

Logs, traces, suites, baselines, adapters and models are all read here.
"""

import io
import os
import stat
import sys
import time
from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from importlib import import_module
from pathlib import Path
from typing import Any, BinaryIO
from unicodedata import normalize

from quorate.data.errors import QuorateError, UsageError

POLL_SECONDS = 0.1
"""The polling interval for a log that is still being written."""
PIPE_GRACE_SECONDS = 1.0
"""How long `LogLines.stop_waiting` lets the writer of a pipe continue."""
STDIN_PATH = Path("-")
MAX_INPUT_BYTES = 10_000_000
"""The size limit for a decompressed file that is read at once, and for one line of a log."""
DECOMPRESSORS = {b"\x1f\x8b": "gzip", b"BZh": "bz2", b"\xfd7zXZ\x00": "lzma"}
"""The module that opens each compression format, by magic bytes."""
ENCODING_HINT = "convert it to UTF-8; on Windows it is probably Windows-1252, or UTF-16 if PowerShell 5 wrote it"

_pipe_contents: dict[Hashable, bytes] = {}


def is_piped(path: Path) -> bool:
    """Return whether a path denotes standard input or another pipe."""
    return _pipe_identity(path) is not None


def read_input_bytes(path: Path, limit: int = MAX_INPUT_BYTES) -> bytes:
    """Return a file's decompressed content, or raise UsageError if it is unreadable or exceeds `limit` bytes. A pipe's
    content is cached, because it can be read only once."""
    pipe = _pipe_identity(path)
    if pipe is None:
        return _read_limited(path, limit)
    if pipe not in _pipe_contents:
        _pipe_contents[pipe] = _read_limited(path, limit)
    return _pipe_contents[pipe]


def resolve_unicode_path(path: Path) -> Path:
    """Find the existing file whose name equals the path's up to Unicode normalization (macOS decomposes accents)."""
    if str(path).isascii() or os.path.lexists(path) or not path.parent.is_dir():
        return path
    name = normalize("NFC", path.name)
    return next((entry for entry in path.parent.iterdir() if normalize("NFC", entry.name) == name), path)


def read_input_text(path: Path, limit: int = MAX_INPUT_BYTES) -> str:
    """Return a file's text with normalized newlines. Raise UsageError if it is unreadable or is not UTF-8."""
    return decode_text(read_input_bytes(path, limit), path)


def decode_text(content: bytes, path: Path, first_line: int = 1) -> str:
    """Decode the content of a file as `read_input_text` does. An error counts lines from `first_line`."""
    try:
        text = content.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        raise _encoding_error(path, error.object, error.start, first_line) from None
    if "\0" in text:
        # Binary data, and UTF-16 without a byte order mark, can be valid UTF-8.
        raise _encoding_error(path, content, content.index(0), first_line)
    return text.replace("\r\n", "\n").replace("\r", "\n")


def _encoding_error(path: Path, content: bytes, offset: int, first_line: int) -> UsageError:
    line = first_line + content.count(b"\n", 0, offset)
    message = f"{path} is not UTF-8 text: line {line} has the byte 0x{content[offset]:02x}"
    return UsageError(message, hint=ENCODING_HINT)


class LogLines:
    """A streaming iterator over the lines of a log, including their newlines.

    At the end of the file it waits for more data, like `tail -f`, until `should_stop()` is true.

    Iteration raises UsageError for unreadable input, for a line that is not UTF-8, and for a line of `MAX_INPUT_BYTES`
    characters or more unless `split_long` is set, in which case the line arrives in pieces of that size.

    `on_wait` is called periodically while the file or pipe has no new data, and may raise to end the iteration.
    """

    def __init__(
        self,
        path: Path,
        should_stop: Callable[[], bool] = lambda: True,
        *,
        split_long: bool = False,
        on_wait: Callable[[], None] | None = None,
    ) -> None:
        self.on_wait = on_wait
        self.path, self.should_stop, self.split_long = path, should_stop, split_long
        self._deadline: float | None = None

    def stop_waiting(self) -> None:
        """End the iteration of a pipe soon, even if its writer keeps it open."""
        if is_piped(self.path):
            self._deadline = time.monotonic() + PIPE_GRACE_SECONDS

    def __iter__(self) -> Iterator[str]:
        with _open_decompressed(self.path, self.on_wait) as file:
            # This only splits lines, and keeps every byte for `decode_text`. A strict reader would fail without a line
            # number, and also where a growing log ends within a character.
            lines = io.TextIOWrapper(file, "utf-8", "surrogateescape")
            for number, line in enumerate(self._tail_lines(lines), start=1):
                if len(line) == MAX_INPUT_BYTES and not self.split_long:
                    raise UsageError(f"{self.path}, line {number}, is longer than {MAX_INPUT_BYTES:,} characters")
                # A power failure leaves NUL bytes between lines.
                content = line.strip("\0").encode("utf-8", "surrogateescape")
                yield decode_text(content, self.path, number)

    def _tail_lines(self, lines: io.TextIOWrapper) -> Iterator[str]:
        """Yield lines, holding back an incomplete last line while the file may still grow."""
        partial = ""
        while self._deadline is None or _is_readable_by(lines, self._deadline):
            line = lines.readline(MAX_INPUT_BYTES - len(partial))
            partial += line
            if line.endswith("\n") or len(partial) == MAX_INPUT_BYTES:
                yield partial
                partial = ""
            if not line and self.should_stop():
                if partial:
                    yield partial
                return
            if not line:
                if self.on_wait is not None:
                    self.on_wait()
                time.sleep(POLL_SECONDS)


class _PolledPipe(io.RawIOBase):
    """A pipe that calls `on_wait` periodically while a read waits for data."""

    def __init__(self, file: io.BufferedReader, on_wait: Callable[[], None]) -> None:
        self._file = file
        self._on_wait = on_wait

    def readable(self) -> bool:
        return True

    def fileno(self) -> int:
        return self._file.fileno()

    def readinto(self, buffer: Any) -> int:
        import select

        try:
            while not select.select([self], [], [], POLL_SECONDS)[0]:
                self._on_wait()
        except OSError:
            # Windows cannot poll a pipe, and an in-memory stream has no descriptor.
            return self._file.readinto(buffer)
        data = os.read(self.fileno(), len(buffer))
        buffer[: len(data)] = data
        return len(data)


def _is_readable_by(pipe: io.TextIOWrapper, deadline: float) -> bool:
    """Wait until a pipe has data or is closed. Return False at the deadline, or if pipes cannot be polled."""
    import select

    remaining = deadline - time.monotonic()
    try:
        return remaining > 0 and bool(select.select([pipe], [], [], remaining)[0])
    except io.UnsupportedOperation:
        # An in-memory stream never blocks.
        return True
    except OSError:
        return False


def _read_limited(path: Path, limit: int) -> bytes:
    with _open_decompressed(path) as file:
        # Check the size first, so that a huge file is never loaded.
        fits = path == STDIN_PATH or resolve_unicode_path(path).stat().st_size <= limit
        content = file.read(limit + 1) if fits else b""
    if not fits or len(content) > limit:
        raise UsageError(f"{path} is larger than {limit // 1_000_000} MB, the limit for an input file")
    return content


def _pipe_identity(path: Path) -> Hashable | None:
    """Return a key that identifies a pipe, or None for a regular file."""
    if path == STDIN_PATH:
        return sys.stdin
    try:
        status = path.stat()
    except OSError, ValueError:
        return None
    return (status.st_dev, status.st_ino) if stat.S_ISFIFO(status.st_mode) else None


@contextmanager
def _open_decompressed(path: Path, on_wait: Callable[[], None] | None = None) -> Iterator[BinaryIO]:
    """Open a file with transparent decompression, and convert errors in opening or reading it to UsageError."""
    try:
        with _open_binary(path) as raw:
            file = raw if on_wait is None or not is_piped(path) else io.BufferedReader(_PolledPipe(raw, on_wait))
            module = next((module for magic, module in DECOMPRESSORS.items() if file.peek(6).startswith(magic)), None)
            yield file if module is None else import_module(module).open(file)
    except QuorateError, MemoryError:
        raise
    except FileNotFoundError:
        raise UsageError(f"there is no file {path}") from None
    except EOFError:
        raise UsageError(f"{path} is truncated: the compressed data is incomplete") from None
    except Exception as error:  # noqa: BLE001 - each decompression module has its own exception types
        raise UsageError(f"{path} cannot be read: {getattr(error, 'strerror', None) or error}") from None


def _open_binary(path: Path) -> io.BufferedReader:
    if path != STDIN_PATH:
        return resolve_unicode_path(path).open("rb")
    if sys.stdin is None:
        raise UsageError("there is no standard input")
    return io.BufferedReader(sys.stdin.buffer)  # type: ignore[arg-type]
