"""Saving of counterexamples: the trace, its sequence diagram and the surrounding state graph."""

import os
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import UsageError
from quorate.data.trace import LONG_RUN, Source, Trace
from quorate.execution.trace_files.trace_file import sanitize_file_name, trace_file_stem, trace_to_json
from quorate.execution.trace_model import model_for_trace
from quorate.host.optional_step import OptionalStep
from quorate.host.step_polling import StepBudget
from quorate.host.user_files import require_replaceable, require_writable, write_user_file
from quorate.language.loading.finder import split_spec

if TYPE_CHECKING:
    from quorate.language.model import Model

DEFAULT_OUT_FOLDER = "quorate-out"
MAX_MESSAGES_IN_GRAPH = 100
"""A trace that sends more gets no state graph, for which CPython would deliver each message in each state. Neither
does a long run, since CPython would also try each action in each state."""
REPORT_SUFFIXES, REPORT_PREFIXES = (".html", ".htm", ".svg"), (b"<!doctype html", b"<svg", b"<?xml")


def save_traces(
    traces: Sequence[Trace], folder: Path, model: type[Model] | None = None, **annotations: Any
) -> Iterator[Path]:
    """Write each trace as `<property>.trace.json`, with an `.svg` diagram and, given `model`, a `.dot` state graph.

    The `annotations` replace attributes of each trace in its JSON file.
    Yields each path after writing the file atomically. Raises OSError at the first file that cannot be written.
    """
    counts: dict[str, int] = {}
    for trace in traces:
        stem = trace_file_stem(trace)
        # The file systems of macOS and Windows are case-insensitive.
        key = stem.casefold()
        counts[key] = counts.get(key, 0) + 1
        if counts[key] > 1:
            stem = f"{stem}-{counts[key]}"
        folder.mkdir(parents=True, exist_ok=True)
        for suffix, content in _render_trace_files(trace, model, annotations):
            yield write_user_file(folder / f"{stem}{suffix}", content)


def try_save_traces(
    traces: Sequence[Trace],
    folder: Path,
    reproduce: str | None,
    source: Source | None,
    model: type[Model] | None = None,
) -> tuple[tuple[Path, ...], str | None]:
    """Save traces, recording in each its model's `source` and the command that reproduces it.

    Returns the paths written, and an error message if a file could not be drawn or written.
    """
    paths: list[Path] = []
    errors: list[str] = []
    with OptionalStep(f"cannot be saved in {folder}", errors.append):
        for path in save_traces(traces, folder, model, reproduce=reproduce, source=source):
            paths.append(path)
    subject = f"the trace files after {paths[-1].name}" if paths else "the trace"
    return tuple(paths), f"{subject} {errors[0]}" if errors else None


def default_out_folder(spec: str) -> Path:
    """Return the default output folder for a model spec, such as `quorate-out/raft`."""
    location, name = split_spec(spec)
    stem = Path(location).name.removesuffix(".py")
    return Path(DEFAULT_OUT_FOLDER) / sanitize_file_name(f"{stem}-{name}" if name else stem)


def _render_trace_files(
    trace: Trace, model: type[Model] | None, annotations: dict[str, Any]
) -> Iterator[tuple[str, bytes]]:
    """Yield the suffix and the content of each file that is saved for a trace."""
    # Imported lazily, because a passing check does not need them.
    from quorate.analyses.show.state_graph import failure_graph
    from quorate_reports.diagrams.sequence.diagram import default_diagram
    from quorate_reports.diagrams.sequence.svg import sequence_to_svg
    from quorate_reports.diagrams.state_graph.dot import trace_graph_to_dot

    yield ".trace.json", trace_to_json(replace(trace, **annotations)).encode(errors="backslashreplace")
    yield ".svg", sequence_to_svg(default_diagram(trace)).encode(errors="backslashreplace")
    graph = None
    # Without a budget of its own, the graph would take the files of the later traces with it.
    with StepBudget():
        messages = sum(len(step.sent) for step in trace.steps)
        if model is not None and messages <= MAX_MESSAGES_IN_GRAPH and len(trace.steps) <= LONG_RUN:
            graph = failure_graph(model_for_trace(model(**dict(trace.parameters)), trace), trace)
    if graph is not None:
        yield ".dot", trace_graph_to_dot(trace, graph).encode(errors="backslashreplace")


def require_report_file(path: Path, option: str) -> None:
    """Raise UsageError if an HTML or SVG report cannot be written to `path`, or would replace another kind of file."""
    if os.path.isdir(path):  # noqa: PTH112 - unlike `Path.is_dir`, it never raises
        raise UsageError(f"{option} {path} is a folder", hint=f"name a file, such as {path / 'report.html'}")
    try:
        if path.is_file() or not path.exists():
            require_writable(path.parent, f"{option} folder")
        require_replaceable(path)
        is_other = path.is_file() and path.resolve().suffix.lower() not in REPORT_SUFFIXES
        if not is_other or not path.stat().st_size or path.read_bytes().lower().startswith(REPORT_PREFIXES):
            return
        reason = "it exists and is not a report"
    except OSError as error:
        reason = error.strerror or str(error)
    raise UsageError(f"{option} {path} cannot be written: {reason}", hint="choose another file name")


def save_report(path: Path, text: str) -> None:
    """Write an HTML or SVG report, creating its folder. Raises UsageError."""
    try:
        _write_report(path, text)
    except OSError as error:
        message = f"the report cannot be saved as {path}: {error.strerror or error}"
        raise UsageError(message, hint="choose another file name") from None


def try_save_report(path: Path, render: Callable[[], str], report_error: Callable[[str], None]) -> bool:
    """Render and write a report that accompanies a verdict. Return False, after reporting the error, if that fails."""
    with OptionalStep(f"the report cannot be saved as {path}", report_error):
        _write_report(path, render())
        return True
    return False


def _write_report(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    write_user_file(path, text.encode(errors="backslashreplace"))
