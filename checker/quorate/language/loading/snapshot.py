"""One version of the user's files for a whole run, although an editor or git may replace them meanwhile."""

from __future__ import annotations

import contextlib
import hashlib
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field
from pathlib import Path

from quorate.data.errors import LoadError, QuorateError
from quorate.host.input import is_piped, read_input_bytes

_active: ContextVar[SourceSnapshot | None] = ContextVar("source_snapshot", default=None)


@dataclass
class SourceSnapshot:
    """The content of each source file, and the digest of each data file, as a run first read it."""

    sources: dict[Path, bytes] = field(default_factory=dict)
    data: dict[Path, str | None] = field(default_factory=dict)

    @contextlib.contextmanager
    def in_use(self) -> Iterator[SourceSnapshot]:
        """Load models from this snapshot, which grows by the files that it lacks."""
        token = _active.set(self)
        try:
            yield self
        finally:
            _active.reset(token)

    def copy(self) -> SourceSnapshot:
        return SourceSnapshot(dict(self.sources), dict(self.data))

    def changed_files(self) -> list[Path]:
        """Return the files that now have another content, or are missing."""
        sources = [path for path, content in self.sources.items() if _current_content(path) != content]
        return [*sources, *(path for path, digest in self.data.items() if _current_digest(path) != digest)]


def active_snapshot() -> SourceSnapshot | None:
    return _active.get()


def read_source(path: Path) -> bytes:
    """Return a source file's content, from the active snapshot if there is one. Raises UsageError."""
    snapshot = _active.get()
    if snapshot is None or is_piped(path):
        return read_input_bytes(path)
    # Most names are resolved already, and resolving is slow.
    key = path if path in snapshot.sources else path.resolve()
    if key not in snapshot.sources:
        snapshot.sources[key] = read_input_bytes(path)
    return snapshot.sources[key]


def data_digest(path: Path) -> str | None:
    """Return a data file's digest, from the active snapshot if there is one, or None if it is unreadable."""
    digests = (_active.get() or SourceSnapshot()).data
    if path not in digests:
        digests[path] = _current_digest(path)
    return digests[path]


def require_same_data(path: Path) -> None:
    """Raise LoadError if a data file differs from the snapshot. A model reads it itself, so no copy can stand in."""
    if data_digest(path) != _current_digest(path):
        raise LoadError(f"{path} changed during the run", hint="run the command again")


def _current_content(path: Path) -> bytes | None:
    with contextlib.suppress(QuorateError):
        return read_input_bytes(path)
    return None


def _current_digest(path: Path) -> str | None:
    if path.is_file():
        with contextlib.suppress(OSError), path.open("rb") as file:
            return hashlib.file_digest(file, "sha256").hexdigest()
    return None
