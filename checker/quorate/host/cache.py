"""The on-disk cache, whose entries are keyed by the question that they answer. Failures to write are ignored."""

import functools
import json
import os
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from quorate.host.cache_eviction import mark_used, note_write
from quorate.host.digest import digest
from quorate.host.question import question_digest

NO_CACHE_DIR = Path(os.devnull) / "quorate"
"""A directory that can be neither created nor read, which disables the cache."""
_CHECKSUM_LENGTH = len(digest(b""))


@dataclass(frozen=True)
class CacheEntry:
    """The file for the answer to one question. An entry whose `path` is None is always a miss."""

    path: Path | None
    is_write_only: bool = False

    def read(self) -> bytes | None:
        """Return the stored answer, or None if it is missing or damaged."""
        if self.path is None or self.is_write_only:
            return None
        content = _intact_content(self.path)
        if content is not None:
            mark_used(self.path)
        return content

    def write(self, content: bytes) -> None:
        """Store an answer atomically, creating the folder if necessary."""
        if self.path is None:
            return
        temporary = self.path.with_name(f"{self.path.stem[:16]}.{os.getpid()}.{threading.get_ident()}.part")
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            temporary.write_bytes(_checksum(self.path, content) + content)
            temporary.replace(self.path)
        except OSError:
            with suppress(OSError):
                temporary.unlink(missing_ok=True)
        else:
            note_write(self.path.parent, _CHECKSUM_LENGTH + len(content), _is_entry)

    def read_json(self) -> Any:
        """Return the data that `write_json` stored, or None on a miss."""
        content = self.read()
        return None if content is None else json.loads(content)

    def write_json(self, data: object) -> None:
        self.write(json.dumps(data).encode())


def cache_entry(folder: Path | None, kind: str, *question: object) -> CacheEntry:
    """Return the entry for `question`, which must include everything but Quorate's source that the answer depends on.

    `kind` names the type of answer, and is the file's suffix. A `folder` of None disables the cache.
    """
    if folder is None:
        return CacheEntry(None)
    return CacheEntry(folder / f"{question_digest(source_digest(), *question)}.{kind}")


@dataclass(frozen=True)
class ResultStore:
    """The part of the cache from which suites and proofs reuse results. With `is_fresh`, it is written but not read.

    A store lasts for one run, during which no loaded model changes.
    """

    folder: Path | None = None
    is_fresh: bool = False
    _memo: dict[tuple[object, ...], Any] = field(default_factory=dict, compare=False, repr=False)

    def __reduce__(self) -> tuple[object, ...]:
        # A worker loads the models again, possibly after an edit.
        return ResultStore, (self.folder, self.is_fresh)

    def once[T](self, compute: Callable[..., T], *arguments: object) -> T:
        """Return `compute(*arguments)`, computing it only on the first call of this run."""
        key = (compute, *arguments)
        if key not in self._memo:
            self._memo[key] = compute(*arguments)
        value: T = self._memo[key]
        return value

    def entry(self, kind: str, *question: object) -> CacheEntry:
        return CacheEntry(cache_entry(self.folder, kind, sys.version, *question).path, self.is_fresh)


NO_RESULTS = ResultStore()


def _intact_content(path: Path) -> bytes | None:
    try:
        stored = path.read_bytes()
    except OSError:
        return None
    content = stored[_CHECKSUM_LENGTH:]
    return content if stored[:_CHECKSUM_LENGTH] == _checksum(path, content) else None


def _is_entry(path: Path) -> bool:
    return _intact_content(path) is not None


def _checksum(path: Path, content: bytes) -> bytes:
    # The name is included, so that an intact answer under the name of another question is a miss too.
    return digest(path.name.encode() + content).encode()


@functools.cache
def source_digest() -> str:
    """Hash the checker's source, so that entries from other versions are never reused."""
    files = sorted(_python_files(str(Path(__file__).parents[1])))
    # Reading the files takes a tenth of a short check, so their metadata stands in for them, as in git's index.
    entry = CacheEntry(default_cache_dir() / f"{digest(repr(files))}.source")
    stored = entry.read()
    if stored is not None:
        return stored.decode()
    result = digest(b"\0".join(Path(path).read_bytes() for path, _ in files))
    entry.write(result.encode())
    return result


def _python_files(folder: str) -> Iterator[tuple[str, tuple[int, ...]]]:
    """Yield the path of each Python file under a folder, with metadata that changes whenever the file does."""
    with os.scandir(folder) as entries:
        for entry in entries:
            if entry.name.endswith(".py"):
                status = entry.stat()
                # Installers can preserve the modification time, but not the time of the last status change.
                yield entry.path, (status.st_size, status.st_mtime_ns, status.st_ctime_ns)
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
    except OSError, RuntimeError, ValueError:
        return NO_CACHE_DIR
