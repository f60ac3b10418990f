"""What is kept between runs: how entries are named and written. Where that cannot be done, nothing is kept or said."""

from __future__ import annotations

import functools
import os
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from quorate.host.digest import digest

NOWHERE = Path(os.devnull) / "quorate"
"""A folder that can neither be made nor read."""


def source_digest(*folders: str) -> str:
    """A digest of the code in some folders of the checker: what another version of it made is never used."""
    return digest("".join(map(_folder_digest, folders)))


@functools.cache
def _folder_digest(folder: str) -> str:
    """The digest of all Python files in a folder. It is kept as long as nobody writes one of them: to read them takes a
    twentieth of the time of a short check."""
    root = str(Path(__file__).parents[1] / folder)
    files = sorted(_python_files(root))
    assert files, folder
    kept = default_cache_dir() / f"{digest(repr(files))}.source"
    try:
        return kept.read_text("utf-8")
    except OSError:
        mark = digest(b"".join(Path(path).read_bytes() for path, _, _ in files))
        keep(kept, mark.encode())
        return mark


def _python_files(folder: str) -> Iterator[tuple[str, int, int]]:
    """The path of each, its size, and when it was written."""
    with os.scandir(folder) as entries:
        for entry in entries:
            if entry.name.endswith(".py"):
                found = entry.stat()
                yield entry.path, found.st_size, found.st_mtime_ns
            elif entry.name != "__pycache__" and entry.is_dir():
                yield from _python_files(entry.path)


def default_cache_dir() -> Path:
    """Return the folder for compiled models: under XDG_CACHE_HOME on every system, or else the user's cache folder.

    For a user without a home folder it is `NOWHERE`.
    """
    configured = os.environ.get("XDG_CACHE_HOME", "").strip()
    folder = Path(configured, "quorate") if configured else _user_cache_dir()
    return folder if folder.is_absolute() else NOWHERE


def _user_cache_dir() -> Path:
    if sys.platform == "emscripten":
        # the playground does not bundle platformdirs
        return Path.home() / ".cache" / "quorate"
    import platformdirs

    try:
        return platformdirs.user_cache_path("quorate", appauthor=False)
    except (OSError, RuntimeError, ValueError):
        return NOWHERE


def keep(path: Path, content: bytes) -> None:
    """Write an entry, whole or not at all; its folder is made if it is missing."""
    part = path.with_name(f"{path.stem[:16]}.{os.getpid()}.{threading.get_ident()}.part")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        part.write_bytes(content)
        part.replace(path)
    except OSError:
        with suppress(OSError):
            part.unlink(missing_ok=True)
