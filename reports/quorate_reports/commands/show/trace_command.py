"""`quorate show` for traces: the one that was named or the last one, run again in the model as it is now."""

from __future__ import annotations

import json
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from typing import Any, Literal, TypeAlias, assert_never, get_args

from quorate.data.errors import QuorateError, UsageError
from quorate.data.trace import Trace
from quorate.execution.explain_step import Attempt, why
from quorate.execution.rerun_outcome import Still
from quorate.execution.state_estimation import step_between
from quorate.host import shell
from quorate.host.input import is_piped
from quorate.language.loading.finder import file_meant
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.git_revisions import model_at
from quorate_reports.cli.load_trace import read_trace
from quorate_reports.cli.options import command_line
from quorate_reports.cli.rerun import SavedRerun, rerun_saved
from quorate_reports.cli.save_trace import DEFAULT_FOLDER, default_folder
from quorate_reports.cli.trace_model_lookup import is_installed, model_for
from quorate_reports.commands.show.options import ShowOptions, format_of, is_trace, write_out
from quorate_reports.commands.show.view_options import view_of
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.diagrams.sequence.text import write_sequence_report
from quorate_reports.formats.trace_file import trace_to_data
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.trace import write_trace_report
from quorate_reports.text.values import printable
from quorate_reports.text.view import View
from quorate_reports.text.wording import failing

Written: TypeAlias = Literal["json", "itf", "apalache", "mermaid", "svg", "png"]
TraceFormat: TypeAlias = Literal["text", "json", "svg", "png", "dot", "mermaid", "itf", "apalache", "sql"]
FORMATS: tuple[TraceFormat, ...] = get_args(TraceFormat)


def show_trace(options: ShowOptions, page: TextPage, errors: TextPage) -> int:
    """Show a trace, or whether a step can be taken after one of its steps; the exit code."""
    path, spec = _place(options)
    trace = read_trace(path)
    if options.why is not None:
        return _show_why(options, page, trace, spec)
    form = format_of(options, FORMATS)
    if options.shape is not None and form != "text":
        raise UsageError(f"--as {options.shape} means nothing with --format {form}", hint="it is for text")
    again = None
    if spec is not None or (form in ("text", "json") and trace.source and is_installed(trace.source)):
        again = _rerun(trace, spec, options.faults, errors)
    shown = trace
    if again is not None and isinstance(again.rerun.outcome, Still):
        shown = replace(again.rerun.outcome.trace, source=trace.source, reproduce=trace.reproduce)
    view = view_of(
        shown,
        only=options.only,
        hide=options.hide,
        full=options.full,
        expressions=options.expressions,
        model=spec,
        faults=options.faults,
    )
    if form == "text":
        text = TextPage.in_memory(page.width) if options.out is not None else page
        if again is not None:
            _write_rerun(text, again, is_asked=spec is not None)
        is_sequence = options.shape == "sequence" or (options.shape is None and bool(shown.lanes))
        (write_sequence_report if is_sequence else write_trace_report)(text, shown, view)
        if options.out is not None:
            write_out(options.out, text.text().encode(errors="backslashreplace"))
        elif not is_piped(path):
            _tell_more(page, trace, path, was_run=again is not None)
    else:
        if form == "dot":
            content = _state_graph(trace, spec, options.faults)
        elif form == "sql":
            content = _sql_script(trace, spec, options.faults)
        else:
            content = _content(shown, view, form, again)
        if options.out is None:
            page.verbatim(content.decode())
        else:
            write_out(options.out, content)
    if options.out is not None:
        errors.verbatim(f"wrote {options.out}")
    return int(again.rerun.exit_code) if again is not None and spec is not None else 0


def _place(options: ShowOptions) -> tuple[Path, str | None]:
    """The file of the trace, and the model that the user names for it."""
    subject = options.subject
    if subject is None:
        return last_trace(Path(DEFAULT_FOLDER)), options.model
    if is_trace(subject):
        return Path(subject), options.model
    if options.model is not None:
        raise UsageError(f"{subject} is a model, and so is {options.model}", hint="name one of them")
    return last_trace(default_folder(subject)), subject


def last_trace(folder: Path) -> Path:
    """The trace that was saved last in a folder, or in one below it. Raises UsageError if there is none."""
    found = [(path.stat().st_mtime_ns, path) for path in folder.rglob("*.trace.json")]
    if not found:
        hint = "`quorate check MODEL` saves each failure; `quorate show MODEL` shows the states of a model"
        raise UsageError(f"no failure has been saved in {folder}", hint=hint)
    return max(found)[1]


def _rerun(trace: Trace, spec: str | None, faults: Faults | None, errors: TextPage) -> SavedRerun | None:
    """What comes of a trace in a model, or in its own. None, with a note, if its own no longer takes it."""
    try:
        return rerun_saved(trace, *model_for(trace, spec, faults, cure="--model MODEL"))
    except QuorateError as error:
        if spec is not None:
            raise
        errors.line(("note: ", WARN), f"it could not be run again: {printable(error.message)}")
        return None


def _write_rerun(page: TextPage, again: SavedRerun, *, is_asked: bool) -> None:
    """What came of it; that it still happens, and nothing else is to be said, only if that was asked."""
    from quorate_reports.commands.show.rerun_text import write_rerun

    found = again.rerun
    differs = found.gained or found.lost or found.divergence or again.unknown
    if is_asked or differs or not isinstance(found.outcome, Still):
        write_rerun(page, found, again.unknown)
        page.blank()


def _tell_more(page: TextPage, trace: Trace, path: Path, *, was_run: bool) -> None:
    """Name the picture that was saved with a trace, and say if the file of the model was changed since.

    That file is not run, for a trace may come from anybody.
    """
    picture = path.with_name(f"{path.name.removesuffix('.trace.json')}.svg")
    if picture.is_file():
        page.blank()
        page.verbatim(f"As a picture:  {printable(str(picture))}")
    file = None if trace.source is None else file_meant(trace.source.place)
    if file is None or not file.is_file() or was_run:
        return
    if file.stat().st_mtime_ns > path.stat().st_mtime_ns:
        command = shell.join(["quorate", "show", str(path), "--model", str(trace.source)])
        page.blank()
        page.line(f"{printable(str(file))} has changed since. Does it still happen?")
        page.verbatim(printable(command), indent=2)


def _state_graph(trace: Trace, spec: str | None, faults: Faults | None) -> bytes:
    """The states around a failure, as a graph. Raises UsageError if the user has to name the model."""
    from quorate.analyses.show.state_graph import failure_graph
    from quorate_reports.diagrams.state_graph.dot import failure_to_dot

    with model_at(*model_for(trace, spec, faults, cure="--model MODEL")) as model:
        dot = failure_to_dot(trace, failure_graph(model(**dict(trace.parameters)), trace))
    return dot.encode(errors="backslashreplace")


def _sql_script(trace: Trace, spec: str | None, faults: Faults | None) -> bytes:
    """What to type into a database to see the failure there. Raises UsageError for a model without one."""
    from quorate.execution.sql_sessions import sessions_of
    from quorate_reports.formats.sql_script import sessions_to_sql

    with model_at(*model_for(trace, spec, faults, cure="--model MODEL")) as kind:
        model = kind(**dict(trace.parameters))
        states = [model.state_from_data(dict(step.state)) for step in trace.steps]
        taken = (
            step_between(model, old, new, step.action)
            for (old, new), step in zip(pairwise(states), trace.steps[1:], strict=True)
        )
        sessions = sessions_of(model, states[0], [step for step in taken if step is not None])
    return sessions_to_sql(sessions, failing(trace)).encode(errors="backslashreplace")


def _content(
    trace: Trace,
    view: View,
    form: Written,
    again: SavedRerun | None,
) -> bytes:
    """A trace in a format that is not for people, or as a sequence diagram."""
    match form:
        case "json":
            data: dict[str, Any] = trace_to_data(view.of(trace))
            if again is not None:
                from quorate_reports.commands.show.rerun_json import rerun_to_data

                data["again"] = rerun_to_data(again.rerun, again.unknown)
            text = json.dumps(data, indent=2, ensure_ascii=False)
        case "itf":
            from quorate_reports.formats.itf import trace_to_itf_json

            text = trace_to_itf_json(view.of(trace))
        case "apalache":
            from quorate_reports.formats.apalache import trace_to_apalache_json

            try:
                text = trace_to_apalache_json(view.of(trace))
            except ValueError as error:
                raise UsageError(str(error), hint="leave variables out with --hide") from None
        case "mermaid":
            from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid

            text = sequence_to_mermaid(sequence(trace, view))
        case "svg" | "png":
            from quorate_reports.diagrams.png import png_of
            from quorate_reports.diagrams.sequence.svg import sequence_svg

            text = sequence_svg(sequence(trace, view))
            if form == "png":
                return png_of(text)
        case _:
            assert_never(form)
    return text.encode(errors="backslashreplace")


# -- why a step can or cannot be taken


def _show_why(options: ShowOptions, page: TextPage, trace: Trace, spec: str | None) -> int:
    from quorate_reports.commands.show.explain_step import attempts_to_data, write_attempts

    assert options.why is not None
    named = replace(options, subject="MODEL") if options.subject is None else replace(options, model="MODEL")
    model_name, faults = model_for(trace, spec, options.faults, cure=command_line("show", named))
    form = format_of(options, ("text", "json"))
    with model_at(model_name, faults) as model:
        found = attempts(model(**dict(trace.parameters)), trace, options.why, options.at)
    if form == "json":
        page.verbatim(json.dumps(attempts_to_data(found), indent=2, ensure_ascii=False))
    else:
        write_attempts(page, found)
    return 0


def attempts(model: Any, trace: Trace, step: str, at: int | None) -> list[tuple[Attempt, dict[str, Any]]]:
    """What comes of a step after another one of a trace (0: at the start; the last by default), each with the data of
    the state there.

    Raises UsageError for a step the trace does not have or a state that is none of the model's, ParameterError as `why`
    does.
    """
    last = len(trace.steps) - 1
    number = last if at is None else at
    if number > last:
        raise UsageError(f"the trace has {last} steps, and no step {number}")
    data = dict(trace.steps[number].state)
    return [(attempt, dict(trace.shown(number))) for attempt in why(model, model.state_from_data(data), step)]
