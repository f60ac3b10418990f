"""Selection of the saved trace that `quorate show` displays when the user names no trace file."""

from pathlib import Path

from quorate.data.errors import UsageError
from quorate.data.trace import Trace
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.stored_paths import with_local_paths
from quorate.host import shell
from quorate.language.loading.finder import resolve_model_file, split_spec
from quorate.language.loading.git_revisions import open_model
from quorate_reports.cli.save_trace import DEFAULT_OUT_FOLDER, default_out_folder
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.values import printable


def find_latest_trace() -> Path:
    """Return the most recently saved trace of any model. Raises UsageError if there is none."""
    paths = _saved_traces()
    if not paths:
        hint = "run `quorate check MODEL` to find one, or `quorate show MODEL` for the state graph"
        raise UsageError(f"no counterexample has been saved in {DEFAULT_OUT_FOLDER}", hint=hint)
    return paths[0]


def find_latest_trace_of(spec: str, errors: TextPage) -> Path:
    """Return the most recently saved trace of the model `spec`.

    If it has none, print a note and return the latest trace of a related model, such as the original of an edited
    copy: one whose variables `spec` mostly shares. Raises UsageError if there is no such trace either.
    """
    related = None
    model = open_model(spec)
    for path in _saved_traces():
        try:
            trace = with_local_paths(read_trace(path), path)
        except UsageError:
            # A damaged trace matters only if it may belong to this model.
            if path.is_relative_to(default_out_folder(spec)):
                raise
            continue
        if _was_saved_for(trace, spec, model.__name__):
            return path
        variables = trace.steps[0].state
        if related is None and 2 * sum(model._meta.lookup(name) is not None for name in variables) > len(variables):
            related = path
    message = f"no counterexample has been saved for {spec}"
    if related is None:
        command = shell.join_command(["quorate", "check", spec])
        raise UsageError(message, hint=f"run `{command}` to find one, or name a trace file")
    errors.line(("note: ", WARN), printable(f"{message}; using {related}"))
    return related


def _saved_traces() -> list[Path]:
    """Return the trace files in the default output folder, newest first."""
    paths = Path(DEFAULT_OUT_FOLDER).rglob("*.trace.json")
    return sorted(paths, key=lambda path: (path.stat().st_mtime_ns, path), reverse=True)


def _was_saved_for(trace: Trace, spec: str, class_name: str) -> bool:
    """Return whether `trace` records the model `spec`, however the path is spelled and with or without the class."""
    place, name = split_spec(spec)
    source = trace.source
    if source is None or _canonical_place(source.place) != _canonical_place(place):
        return False
    return source.name == name or (source.name or trace.model) == class_name


def _canonical_place(place: str) -> str:
    file = resolve_model_file(place)
    return place if file is None else str(file.resolve())
