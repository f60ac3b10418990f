"""The files of a counterexample: the trace, its sequence diagram, and the state graph around it."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.data.trace import Source, Trace
from quorate.host.files import replace_file
from quorate.language.loading.finder import split_spec
from quorate_reports.formats.trace_file import file_name, stem_of, trace_to_json

if TYPE_CHECKING:
    from quorate.language.model import Model

DEFAULT_FOLDER = "quorate-out"


def save_traces(traces: Sequence[Trace], folder: Path, model: type[Model] | None = None) -> Iterator[Path]:
    """Write for each trace `<property>.trace.json`, its sequence diagram as `.svg` and, if the model is given, the
    state graph around it as `.dot`.

    Gives the path of each file once it is there. Each is complete or not there at all. Raises OSError at the first that
    cannot be written.
    """
    used: dict[str, int] = {}
    for trace in traces:
        stem = stem_of(trace)
        # the file systems of macOS and Windows ignore case
        key = stem.casefold()
        used[key] = used.get(key, 0) + 1
        if used[key] > 1:
            stem = f"{stem}-{used[key]}"
        folder.mkdir(parents=True, exist_ok=True)
        for suffix, content in _contents(trace, model):
            yield write_file(folder / f"{stem}{suffix}", content)


def save_or_tell(
    traces: Sequence[Trace],
    folder: Path,
    reproduce: str | None,
    source: Source | None,
    model: type[Model] | None = None,
) -> tuple[tuple[Path, ...], str | None]:
    """Save the traces of a model with the command that finds them, and what they are of.

    Returns the paths of what was saved, and what to tell if not all was.
    """
    paths: list[Path] = []
    try:
        named = [replace(trace, reproduce=reproduce, source=source) for trace in traces]
        for path in save_traces(named, folder, model):
            paths.append(path)
    except OSError as error:
        what = f"after {paths[-1].name} no more of the trace can be" if paths else "the trace cannot be"
        return tuple(paths), f"{what} saved in {folder}: {error.strerror or error}"
    return tuple(paths), None


def default_folder(model: str) -> Path:
    """Where the files of a model go, by how it was named, if no folder was."""
    place, name = split_spec(model)
    stem = Path(place).name.removesuffix(".py")
    return Path(DEFAULT_FOLDER) / file_name(f"{stem}-{name}" if name else stem)


def _contents(trace: Trace, model: type[Model] | None) -> Iterator[tuple[str, bytes]]:
    """The suffixes of the files of a trace, and what each file holds."""
    # a check that finds nothing has no need of them
    from quorate.analyses.show.state_graph import failure_graph
    from quorate_reports.diagrams.sequence.diagram import sequence
    from quorate_reports.diagrams.sequence.svg import sequence_svg
    from quorate_reports.diagrams.state_graph.dot import failure_to_dot

    yield ".trace.json", trace_to_json(trace).encode(errors="backslashreplace")
    yield ".svg", sequence_svg(sequence(trace)).encode(errors="backslashreplace")
    if model is not None:
        graph = failure_graph(model(**dict(trace.parameters)), trace)
        yield ".dot", failure_to_dot(trace, graph).encode(errors="backslashreplace")


def refuse_unwritable(folder: Path, option: str) -> None:
    """Raise UsageError, before anything is searched, for a folder in which nothing could be written after it."""
    try:
        there = next(place for place in (folder, *folder.absolute().parents) if place.exists())
        reason = "" if there.is_dir() else f"{there} is no folder"
        if not reason and not os.access(there, os.W_OK | os.X_OK):
            reason = f"{there} is not to be written to"
    except OSError as error:
        reason = error.strerror or str(error)
    if reason:
        raise UsageError(f"{option} {folder}: nothing can be saved there: {reason}", hint="name another folder")


def write_file(path: Path, content: bytes) -> Path:
    """Write a file that is complete or not there at all; its path. Raises OSError."""
    part = path.with_name(f"{path.name}.{os.getpid()}.part")
    try:
        part.write_bytes(content)
        replace_file(part, path)
    finally:
        part.unlink(missing_ok=True)
    return path
