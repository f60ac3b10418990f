"""File names and file operations that differ between operating systems."""

import os
import re
import sys
import time
from pathlib import Path

from quorate.host.digest import digest

WINDOWS = sys.platform == "win32"
MAX_NAME_BYTES = 120
"""The length limit of generated names. It leaves room for a suffix on eCryptfs, whose limit is 143 bytes."""
_DEVICE_NAME = re.compile(r"(con|prn|aux|nul|(com|lpt)[0-9¹²³])(?=\.|$)", re.IGNORECASE)
_RETRY_DELAYS = (0.01, 0.05, 0.2, 0.5, 1.0)


def portable_path(path: str | os.PathLike[str]) -> str:
    """Return a path with forward slashes, which every system accepts, for use in stored files and reports."""
    return os.fspath(path).replace(os.sep, "/")


def relative_path(path: str | os.PathLike[str], start: str | os.PathLike[str] = os.curdir) -> str:
    """Return the portable path relative to `start`, or the absolute path if the two are on different drives."""
    try:
        return portable_path(os.path.relpath(path, start))
    except ValueError:
        return portable_path(Path(path).absolute())


def safe_file_name(name: str) -> str:
    """Adapt a name without special characters to every file system, because output is copied between systems.

    A long name is shortened, and ends in a digest that keeps it unique. A name that Windows treats as a device, such as
    `aux` or `nul.svg`, gets a leading underscore.
    """
    if _DEVICE_NAME.match(name):
        name = f"_{name}"
    encoded = name.encode()
    if len(encoded) <= MAX_NAME_BYTES:
        return name
    suffix = f"-{digest(encoded)[:10]}"
    return encoded[: MAX_NAME_BYTES - len(suffix)].decode(errors="ignore") + suffix


def replace_file(source: Path, target: Path) -> None:
    """Rename a file atomically, overwriting the target. Raise OSError on failure."""
    # Windows refuses while either file is open, and virus scanners briefly open every new file.
    for delay in _RETRY_DELAYS if WINDOWS else ():
        try:
            source.replace(target)
        except PermissionError:
            time.sleep(delay)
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


def sync_to_disk(path: Path) -> None:
    """Flush a file, or the entries of a folder, to disk. Raise OSError on failure."""
    # Windows cannot open a folder, and flushes only a file that is open for writing.
    if WINDOWS and path.is_dir():
        return
    descriptor = os.open(path, os.O_RDWR if WINDOWS else os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
