"""Standard output and standard error on each operating system: encoding, escape sequences and closed pipes."""

import errno
import io
import os
import sys
from typing import TextIO


def use_utf8_when_redirected(*, machine_readable: bool) -> None:
    """Write UTF-8 with LF newlines to files and pipes. PYTHONIOENCODING applies only to human-readable output."""
    encoding = "utf-8" if machine_readable or not os.environ.get("PYTHONIOENCODING") else None
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper) and not stream.isatty():
            stream.reconfigure(encoding=encoding, errors=stream.errors, newline="\n")


def enable_ansi_escapes(stream: TextIO | io.TextIOBase) -> bool:
    """Enable ANSI escapes on a Windows console, and return whether the stream is a terminal that supports them."""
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
    """Return whether a write failed because the reader closed the pipe, which Windows reports as EINVAL."""
    return isinstance(error, BrokenPipeError) or (error.errno, sys.platform) == (errno.EINVAL, "win32")
