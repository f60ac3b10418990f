"""File names and file operations that differ between operating systems."""

from __future__ import annotations

import os
import re
import sys
import time
from pathlib import Path

WINDOWS = sys.platform == "win32"
_DEVICE = re.compile(r"(con|prn|aux|nul|(com|lpt)[0-9¹²³])(?=\.|$)", re.IGNORECASE)
_RETRY_PAUSES = (0.01, 0.05, 0.2, 0.5, 1.0)


def portable(path: str | os.PathLike[str]) -> str:
    """Return a path with forward slashes, which every system accepts: the form for stored files and reports."""
    return os.fspath(path).replace(os.sep, "/")


def relative(path: str | os.PathLike[str], start: str | os.PathLike[str] = os.curdir) -> str:
    """Return the portable path from a folder to a file; the absolute one if they are on different drives."""
    try:
        return portable(os.path.relpath(path, start))
    except ValueError:
        return portable(Path(path).absolute())


def allowed_name(name: str) -> str:
    """Return a file name that does not denote a device, as `aux` and `nul.svg` do on Windows."""
    return f"_{name}" if WINDOWS and _DEVICE.match(name) else name


def replace_file(source: Path, target: Path) -> None:
    """Rename a file atomically, over an existing one. Raises OSError."""
    # Windows refuses while either file is open, and virus scanners briefly open every new file.
    for pause in _RETRY_PAUSES if WINDOWS else ():
        try:
            source.replace(target)
        except PermissionError:
            time.sleep(pause)
        else:
            return
    source.replace(target)


def discard_file(path: Path) -> None:
    """Delete a file if it exists. On Windows an open file cannot be deleted, and is left for a later call."""
    try:
        path.unlink(missing_ok=True)
    except PermissionError:
        if not WINDOWS:
            raise


def sync(path: Path) -> None:
    """Flush a file, or the entries of a folder, to the disk. Raises OSError."""
    # Windows cannot open a folder, and flushes only a file that is open for writing.
    if WINDOWS and path.is_dir():
        return
    descriptor = os.open(path, os.O_RDWR if WINDOWS else os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
