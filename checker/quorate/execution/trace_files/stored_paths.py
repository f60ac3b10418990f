"""The paths in a saved trace. They are relative, because a trace is committed and then opened on other machines."""

import os
import shlex
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from quorate.data.errors import Span
from quorate.data.trace import Trace
from quorate.host import shell
from quorate.host.files import portable_path, relative_path


def stored_path(path: str) -> str:
    """Make an absolute path relative to the working directory. Return any other text unchanged."""
    if not Path(path).is_absolute():
        return path
    relative = relative_path(path)
    # A package's bare name could be taken for an installed model.
    return relative if "/" in relative or Path(relative).suffix else f"./{relative}"


def stored_span(span: Span) -> Span:
    """Return a span with a relative path. The path of an installed module starts with its package."""
    file = Path(span.path)
    importable = [portable_path(file.relative_to(root)) for root in sys.path if root and file.is_relative_to(root)]
    return replace(span, path=min([portable_path(stored_path(span.path)), *importable], key=len))


def stored_command(command: str) -> str:
    """Return a command line with relative paths."""
    try:
        words = shlex.split(command)
    except ValueError:
        return command
    stored = list(map(stored_path, words))
    return command if stored == words else shell.join_command(stored)


def find_stored_path(path: str, folders: Sequence[Path]) -> Path | None:
    """Return the file or package that a stored path names in one of `folders`, or None.

    If there is none, the project may have moved, so the path is tried without its leading folders.
    """
    parts = Path(path).parts
    if not path.endswith(".py") and "/" not in path:
        # This is the name of an installed model or of a module.
        return None
    candidates = (folder.joinpath(*parts[start:]) for start in range(len(parts)) for folder in folders)
    return next(filter(os.path.exists, candidates), None)


def with_local_paths(trace: Trace, file: Path) -> Trace:
    """Make the paths of a trace valid in the working directory. `file` is where the trace was read."""
    folders = [*file.resolve().parents, Path.cwd()]
    if trace.source is not None and (model := find_stored_path(trace.source.place, folders)):
        trace = replace(trace, source=replace(trace.source, place=stored_path(str(model))))
    span = None if trace.fault is None else trace.fault.span
    if trace.fault and span and (code := find_stored_path(span.path, [*folders, *map(Path, sys.path)])):
        trace = replace(trace, fault=replace(trace.fault, span=replace(span, path=relative_path(code))))
    return trace
