"""`quorate show TRACE`: replays a saved trace in the current model, then displays or exports it."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any, Literal, assert_never, get_args

from quorate.data.errors import QuorateError, UsageError
from quorate.data.reasons.rerun import NotALasso
from quorate.data.trace import Trace
from quorate.execution.explanation.explain_step import Attempt, why
from quorate.execution.rerun_outcome import Still, Undecided
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.replay import TraceReplay, replay_in_any_text
from quorate.execution.trace_files.stored_paths import with_local_paths
from quorate.execution.trace_files.trace_file import trace_to_data
from quorate.execution.trace_files.trace_model_lookup import is_shipped_model, resolve_trace_model
from quorate.execution.trace_files.version_1 import with_current_node_names
from quorate.execution.trace_model import model_for_trace
from quorate.extension_table import load_hook
from quorate.host import shell
from quorate.host.input import is_piped
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.finder import resolve_model_file
from quorate.language.loading.git_revisions import open_model
from quorate_reports.cli.options import shell_command
from quorate_reports.commands.show.latest_trace import find_latest_trace, find_latest_trace_of
from quorate_reports.commands.show.options import ShowOptions, is_trace_file, resolve_format, write_output_file
from quorate_reports.commands.show.view_options import build_view
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.text import write_sequence_report
from quorate_reports.extension_table import EXPORT_SQL
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.trace import write_trace_report
from quorate_reports.text.values import printable
from quorate_reports.text.view import StateView
from quorate_reports.text.wording import failure_label

type ExportFormat = Literal["json", "itf", "apalache", "mermaid", "svg", "png", "html"]
TraceFormat = Literal["text", "json", "svg", "png", "html", "dot", "mermaid", "itf", "apalache", "sql"]
TRACE_FORMATS: tuple[TraceFormat, ...] = get_args(TraceFormat)


def show_trace(options: ShowOptions, page: TextPage, errors: TextPage) -> int:
    """Show a trace, or with `--why` explain a step in one of its states. Return the exit code."""
    path, spec = _locate_trace(options, errors)
    saved = read_trace(path)
    trace = with_local_paths(saved, path)
    if options.why is not None:
        return _explain_step(options, page, errors, trace, spec)
    fmt = resolve_format(options, TRACE_FORMATS)
    if fmt in ("json", "itf"):
        # A converted trace must not depend on the directory in which it was converted.
        trace = saved
    if options.shape is not None and fmt != "text":
        raise UsageError(f"--as {options.shape} cannot be used with --format {fmt}", hint="remove --as")
    replay = None
    if spec is not None or (fmt in ("text", "json") and trace.source and is_shipped_model(trace.source)):
        replay = _try_replay(trace, spec, options.faults, errors)
    shown = trace
    if replay is not None and isinstance(replay.result.outcome, Still):
        shown = replace(replay.result.outcome.trace, source=trace.source, reproduce=trace.reproduce)
    view = build_view(
        shown,
        only=options.only,
        hide=options.hide,
        full=options.full,
        expressions=options.expressions,
        model=spec,
        faults=options.faults,
    )
    if fmt == "text":
        text = TextPage.in_memory(page.width) if options.out is not None else page
        if replay is not None:
            _write_replay_if_notable(text, replay, always=spec is not None)
        is_sequence = options.shape == "sequence" or (options.shape is None and bool(shown.lanes))
        (write_sequence_report if is_sequence else write_trace_report)(text, shown, view)
        if options.out is not None:
            write_output_file(options.out, text.text().encode(errors="backslashreplace"))
        elif not is_piped(path):
            _write_trace_footer(page, trace, path, was_replayed=replay is not None)
    else:
        if fmt == "dot":
            content = _export_state_graph(trace, spec, options.faults)
        elif fmt == "sql":
            content = _export_sql_script(trace, spec, options.faults)
        else:
            content = _export_trace(shown, view, fmt, replay)
            _warn_about_variants(shown, view, fmt, errors)
        if options.out is None:
            page.verbatim(content.decode())
        else:
            write_output_file(options.out, content)
    if options.out is not None:
        errors.verbatim(f"wrote {options.out}")
    return int(replay.result.exit_code) if replay is not None and spec is not None else 0


def _locate_trace(options: ShowOptions, errors: TextPage) -> tuple[Path, str | None]:
    """Return the path of the trace file, and the model spec if the user gave one."""
    subject = options.subject
    if subject is None:
        path = find_latest_trace() if options.model is None else find_latest_trace_of(options.model, errors)
        return path, options.model
    if is_trace_file(subject):
        return Path(subject), options.model
    if options.model is not None:
        raise UsageError(f"two models were given: {subject} and {options.model}", hint="remove one of them")
    return find_latest_trace_of(subject, errors), subject


def _try_replay(trace: Trace, spec: str | None, faults: FaultBudgets | None, errors: TextPage) -> TraceReplay | None:
    """Replay a trace in the model `spec`. If `spec` is None, use the recorded model, and on an error print a note and
    return None."""
    try:
        return replay_in_any_text(trace, *resolve_trace_model(trace, spec, faults, hint="--model MODEL"))
    except QuorateError as error:
        if spec is not None:
            raise
        errors.line(("note: ", WARN), f"cannot replay the trace: {printable(error.message)}")
        return None


def _write_replay_if_notable(page: TextPage, replay: TraceReplay, *, always: bool) -> None:
    """Write a replay's outcome. Unless `always` is set, omit it if the trace reproduces unchanged."""
    from quorate_reports.commands.show.rerun_text import write_replay

    result = replay.result
    differs = result.gained or result.lost or result.divergence or replay.lost_parameters or result.earlier_text
    # An unchanged run to a bound is as undecided as it was when it was saved.
    is_as_saved = result.recorded.is_undecided and result.outcome == Undecided(NotALasso())
    if always or differs or not (is_as_saved or isinstance(result.outcome, Still)):
        write_replay(page, result, replay.lost_parameters)
        page.blank()


def _write_trace_footer(page: TextPage, trace: Trace, path: Path, *, was_replayed: bool) -> None:
    """Print the path of the trace's saved diagram, and warn if the model's file is newer than the trace.

    That file is not executed, because a trace is untrusted input.
    """
    picture = path.with_name(f"{path.name.removesuffix('.trace.json')}.svg")
    if picture.is_file():
        page.blank()
        page.verbatim(f"Diagram:  {printable(str(picture))}")
    file = None if trace.source is None else resolve_model_file(trace.source.place)
    if file is None or not file.is_file() or was_replayed:
        return
    if file.stat().st_mtime_ns > path.stat().st_mtime_ns:
        command = shell.join_command(["quorate", "show", str(path), "--model", str(trace.source)])
        page.blank()
        page.line(f"{printable(str(file))} has changed since this trace was saved. To replay it:")
        page.verbatim(printable(command), indent=2)


def _export_state_graph(trace: Trace, spec: str | None, faults: FaultBudgets | None) -> bytes:
    """Return the state graph around a counterexample as DOT. Raises UsageError if the user must name the model."""
    from quorate.analyses.show.state_graph import failure_graph
    from quorate_reports.diagrams.state_graph.dot import trace_graph_to_dot

    model = open_model(*resolve_trace_model(trace, spec, faults, hint="--model MODEL"))
    instance = model_for_trace(model(**dict(trace.parameters)), trace)
    trace = with_current_node_names(trace, instance)
    dot = trace_graph_to_dot(trace, failure_graph(instance, trace))
    return dot.encode(errors="backslashreplace")


def _export_sql_script(trace: Trace, spec: str | None, faults: FaultBudgets | None) -> bytes:
    """Return SQL that reproduces the trace in a real database. Raises UsageError if the model has no database."""
    model_class = open_model(*resolve_trace_model(trace, spec, faults, hint="--model MODEL"))
    instance = model_class(**dict(trace.parameters))
    trace = with_current_node_names(trace, instance)
    script: str = load_hook(EXPORT_SQL)(trace, instance, failure_label(trace))
    return script.encode(errors="backslashreplace")


def _warn_about_variants(trace: Trace, view: StateView, fmt: ExportFormat, errors: TextPage) -> None:
    if fmt in ("itf", "apalache"):
        from quorate_reports.formats.itf import variant_warning

        if (warning := variant_warning(view.apply_to(trace), with_arguments=fmt == "itf")) is not None:
            errors.line(("warning: ", WARN), printable(warning))


def _export_trace(trace: Trace, view: StateView, fmt: ExportFormat, replay: TraceReplay | None) -> bytes:
    """Serialize a trace in a machine-readable format, or as a sequence diagram."""
    match fmt:
        case "json":
            data: dict[str, Any] = trace_to_data(view.apply_to(trace))
            if replay is not None:
                from quorate_reports.commands.show.rerun_json import replay_to_data

                data["again"] = replay_to_data(replay.result, replay.lost_parameters)
            text = json.dumps(data, indent=2, ensure_ascii=False)
        case "itf":
            from quorate_reports.formats.itf import trace_to_itf_json

            text = trace_to_itf_json(view.apply_to(trace))
        case "apalache":
            from quorate_reports.formats.apalache import trace_to_apalache_json

            try:
                text = trace_to_apalache_json(view.apply_to(trace))
            except ValueError as error:
                raise UsageError(str(error), hint="omit variables with --hide") from None
        case "mermaid":
            from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid

            text = sequence_to_mermaid(build_diagram(trace, view))
        case "html":
            from quorate_reports.html.traces import trace_to_html

            text = trace_to_html(trace, view)
        case "svg" | "png":
            from quorate_reports.diagrams.png import svg_to_png
            from quorate_reports.diagrams.sequence.svg import sequence_to_svg

            text = sequence_to_svg(build_diagram(trace, view))
            if fmt == "png":
                return svg_to_png(text)
        case _:
            assert_never(fmt)
    return text.encode(errors="backslashreplace")


# -- explaining a step (--why)


def _explain_step(options: ShowOptions, page: TextPage, errors: TextPage, trace: Trace, spec: str | None) -> int:
    from quorate_reports.commands.show.explain_step import attempts_to_data, write_attempts

    assert options.why is not None
    example = replace(options, subject="MODEL") if options.subject is None else replace(options, model="MODEL")
    model_name, faults = resolve_trace_model(trace, spec, options.faults, hint=shell_command("show", example))
    fmt = resolve_format(options, ("text", "json"))
    model = open_model(model_name, faults)
    instance = model_for_trace(model(**dict(trace.parameters)), trace)
    attempts = attempt_step(instance, with_current_node_names(trace, instance), options.why, options.at)
    text = page if options.out is None else TextPage.in_memory(page.width)
    if fmt == "json":
        text.verbatim(json.dumps(attempts_to_data(attempts), indent=2, ensure_ascii=False))
    else:
        write_attempts(text, attempts)
    if options.out is not None:
        write_output_file(options.out, text.text().encode(errors="backslashreplace"))
        errors.verbatim(f"wrote {options.out}")
    return 0


def attempt_step(model: Any, trace: Trace, step: str, at: int | None) -> list[tuple[Attempt, dict[str, Any]]]:
    """Attempt `step` in state `at` of a trace (0 is the initial state, None the last).

    Each attempt is paired with that state's visible variables. Raises UsageError if `at` is out of range or the state
    does not fit the model, and ParameterError as `why` does.
    """
    last = len(trace.steps) - 1
    index = last if at is None else at
    if index > last:
        raise UsageError(f"step {index} is out of range: the trace ends at step {last}")
    data = dict(trace.steps[index].state)
    return [
        (attempt, dict(trace.shown(index))) for attempt in why(model, model._interpreter.state_from_data(data), step)
    ]
