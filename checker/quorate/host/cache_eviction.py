"""The limits on the cache folder. Reading an entry renews its modification time, which is thus that of its last use.

No lock is needed: a run that loses an entry to another run has a cache miss.
"""

import os
import re
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

MAX_BYTES = 500 * 10**6
MAX_IDLE_SECONDS = 90 * 24 * 3600
BLOCK_BYTES = 4096
"""The unit in which a file system allocates space. Many entries are far smaller."""
SCAN_INTERVAL_SECONDS = 600
SCAN_SHARE = 0.05
"""The share of `MAX_BYTES` that a process may write before it scans the folder, however recent the last scan is."""
STAMP = "last-eviction"
"""The file whose modification time is that of the last scan."""
# The folder may be one of the user's, so nothing but entries and their temporary files is ever removed.
_ENTRY_NAME = re.compile(r"[0-9a-f]{64}\.[\w.-]+")
_TEMPORARY_NAME = re.compile(r"[0-9a-f]{16}\.\d+\.\d+\.part")

_bytes_since_scan: Counter[Path] = Counter()


class _StoredFile(NamedTuple):
    last_use: float
    size: int
    path: str


def mark_used(path: Path) -> None:
    with suppress(OSError):
        os.utime(path)


def note_write(folder: Path, size: int, is_entry: Callable[[Path], bool]) -> None:
    """Account for a new entry, and evict others if a scan is due. `is_entry` recognizes one by its content."""
    _bytes_since_scan[folder] += _allocated(size)
    if _bytes_since_scan[folder] > SCAN_SHARE * MAX_BYTES or not _was_scanned_recently(folder):
        del _bytes_since_scan[folder]
        with suppress(OSError):
            (folder / STAMP).touch()
            _evict(folder, is_entry)


def _was_scanned_recently(folder: Path) -> bool:
    try:
        # A stamp from the future must not postpone every scan.
        return abs(time.time() - (folder / STAMP).stat().st_mtime) < SCAN_INTERVAL_SECONDS
    except OSError:
        return False


def _evict(folder: Path, is_entry: Callable[[Path], bool]) -> None:
    """Keep the most recently used entries that fit the limits, and remove the others."""
    oldest_allowed = time.time() - MAX_IDLE_SECONDS
    total = 0
    for stored in sorted(_stored_files(folder), reverse=True):
        total += stored.size
        if total > MAX_BYTES or stored.last_use < oldest_allowed:
            # Another run may have removed the file or, on Windows, have it open.
            with suppress(OSError):
                path = Path(stored.path)
                if _TEMPORARY_NAME.fullmatch(path.name) or is_entry(path):
                    path.unlink()


def _stored_files(folder: Path) -> Iterator[_StoredFile]:
    with os.scandir(folder) as entries:
        for entry in entries:
            if _ENTRY_NAME.fullmatch(entry.name) or _TEMPORARY_NAME.fullmatch(entry.name):
                with suppress(OSError):
                    status = entry.stat()
                    yield _StoredFile(status.st_mtime, _allocated(status.st_size), entry.path)


def _allocated(size: int) -> int:
    return -(-size // BLOCK_BYTES) * BLOCK_BYTES
