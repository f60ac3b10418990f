"""One version of the user's files for a whole run, although an editor or git may replace them meanwhile."""

import contextlib
import hashlib
import sys
import time
import traceback
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from quorate.data.errors import LoadError, QuorateError
from quorate.host.file_access import AccessKind, watching_files
from quorate.host.input import is_piped, read_input_bytes
from quorate.language.source.parse_cache import SOURCES_KEY

CHANGED = "changed during the run"
_active: ContextVar[SourceSnapshot | None] = ContextVar("source_snapshot", default=None)


@dataclass
class SourceSnapshot:
    """The content of each source file, and the digest of each data file, as a run first read it."""

    sources: dict[Path, bytes] = field(default_factory=dict)
    data: dict[Path, str | None] = field(default_factory=dict)
    written: set[Path] = field(default_factory=set)
    """The files that a model writes itself."""
    started: int = field(default_factory=time.time_ns)
    refusals: list[str] = field(default_factory=list)
    """The reads that an old version was denied. The interpreter reports such an error as a failing step."""

    @contextlib.contextmanager
    def in_use(self) -> Iterator[SourceSnapshot]:
        """Load models from this snapshot, which grows by the files that it lacks."""
        token = _active.set(self)
        try:
            with watching_files(self._on_access):
                yield self
        finally:
            _active.reset(token)

    def copy(self) -> SourceSnapshot:
        return SourceSnapshot(dict(self.sources), dict(self.data), set(self.written), self.started)

    def _on_access(self, kind: AccessKind, path: Path) -> None:
        """Record a file that a model opens. No copy can stand in for it, so raise LoadError if it has changed."""
        sources = _sources_of_caller() if kind in ("read", "write") else None
        if sources is None or path in self.written:
            return
        if kind == "write":
            self.written.add(path)
            return
        if sources.is_detached:
            self.refusals.append(f"the old version reads {path.name} only after it was loaded")
            raise LoadError(self.refusals[-1], hint="read the file when the module is imported")
        # Another worker may have read the file before.
        is_newer = path not in self.data and path.is_file() and self.started < path.stat().st_mtime_ns <= time.time_ns()
        if (is_newer and not sources.is_loading) or data_digest(path) != _current_digest(path):
            raise LoadError(f"{path.name} {CHANGED}", hint="run the command again")
        sources.data[path] = self.data[path]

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


def _sources_of_caller() -> Any:
    """Return the `LoadedSources` of the user's module that opens a file. Return None for Quorate and for imports."""
    for frame, _ in traceback.walk_stack(sys._getframe()):
        module = frame.f_globals.get("__name__", "")
        if SOURCES_KEY in frame.f_globals:
            return frame.f_globals[SOURCES_KEY]
        is_quorate = module.partition(".")[0] == "quorate" and module not in (__name__, watching_files.__module__)
        if is_quorate or "importlib._bootstrap" in frame.f_code.co_filename:
            return None
    return None


def _current_content(path: Path) -> bytes | None:
    with contextlib.suppress(QuorateError):
        return read_input_bytes(path)
    return None


def _current_digest(path: Path) -> str | None:
    if path.is_file():
        with contextlib.suppress(OSError), path.open("rb") as file:
            return hashlib.file_digest(file, "sha256").hexdigest()
    return None
