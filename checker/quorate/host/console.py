"""Standard output and standard error on each operating system: encoding, escape sequences and closed pipes."""

from __future__ import annotations

import errno
import io
import os
import sys
from typing import TextIO


def use_utf8_when_redirected(*, is_for_programs: bool) -> None:
    """Write UTF-8 with LF line ends to files and pipes. PYTHONIOENCODING overrides the encoding of text for people."""
    encoding = "utf-8" if is_for_programs or not os.environ.get("PYTHONIOENCODING") else None
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper) and not stream.isatty():
            stream.reconfigure(encoding=encoding, errors=stream.errors, newline="\n")


def enable_escapes(stream: TextIO | io.TextIOBase) -> bool:
    """Return whether a stream is a terminal that interprets ANSI escapes. A Windows console is switched to do so."""
    is_terminal = stream.isatty()
    if sys.platform == "win32":
        import ctypes
        import msvcrt

        if is_terminal:
            virtual_terminal_processing = 4
            kernel32, mode = ctypes.WinDLL("kernel32"), ctypes.c_uint32()
            try:
                handle = ctypes.c_void_p(msvcrt.get_osfhandle(stream.fileno()))
            except OSError:
                return False
            is_terminal = bool(
                kernel32.GetConsoleMode(handle, ctypes.byref(mode))
                and kernel32.SetConsoleMode(handle, mode.value | virtual_terminal_processing)
            )
    return is_terminal


def is_closed_pipe(error: OSError) -> bool:
    """Return whether a write failed because the reader has gone. Windows reports that as an invalid argument."""
    return isinstance(error, BrokenPipeError) or (error.errno, sys.platform) == (errno.EINVAL, "win32")
