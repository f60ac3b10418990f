"""The on-disk cache: its directory, keys and atomic writes. Failures to write are silently ignored."""

from __future__ import annotations

import functools
import os
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from quorate.host.digest import digest

NO_CACHE_DIR = Path(os.devnull) / "quorate"
"""A directory that can be neither created nor read, which disables the cache."""


def source_digest(*folders: str) -> str:
    """Hash the checker's source in these folders, so that entries from other versions are never reused."""
    return digest("".join(map(_folder_digest, folders)))


@functools.cache
def _folder_digest(folder: str) -> str:
    """Hash a folder's Python files. The result is cached by size and mtime, as reading takes 5% of a short check."""
    root = str(Path(__file__).parents[1] / folder)
    files = sorted(_python_files(root))
    assert files, folder
    cache_file = default_cache_dir() / f"{digest(repr(files))}.source"
    try:
        return cache_file.read_text("utf-8")
    except OSError:
        result = digest(b"".join(Path(path).read_bytes() for path, _, _ in files))
        write_cache_entry(cache_file, result.encode())
        return result


def _python_files(folder: str) -> Iterator[tuple[str, int, int]]:
    """Yield (path, size, modification time) for each Python file under a folder."""
    with os.scandir(folder) as entries:
        for entry in entries:
            if entry.name.endswith(".py"):
                status = entry.stat()
                yield entry.path, status.st_size, status.st_mtime_ns
            elif entry.name != "__pycache__" and entry.is_dir():
                yield from _python_files(entry.path)


def default_cache_dir() -> Path:
    """Return the cache folder: under XDG_CACHE_HOME on every system, or else the user's cache folder.

    Return `NO_CACHE_DIR` for a user without a home folder.
    """
    configured = os.environ.get("XDG_CACHE_HOME", "").strip()
    folder = Path(configured, "quorate") if configured else _user_cache_dir()
    return folder if folder.is_absolute() else NO_CACHE_DIR


def _user_cache_dir() -> Path:
    if sys.platform == "emscripten":
        # The playground does not bundle platformdirs.
        return Path.home() / ".cache" / "quorate"
    import platformdirs

    try:
        return platformdirs.user_cache_path("quorate", appauthor=False)
    except (OSError, RuntimeError, ValueError):
        return NO_CACHE_DIR


def write_cache_entry(path: Path, content: bytes) -> None:
    """Write a file atomically, creating its folder if necessary and ignoring I/O errors."""
    temporary = path.with_name(f"{path.stem[:16]}.{os.getpid()}.{threading.get_ident()}.part")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        temporary.write_bytes(content)
        temporary.replace(path)
    except OSError:
        with suppress(OSError):
            temporary.unlink(missing_ok=True)
