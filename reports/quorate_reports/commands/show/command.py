"""The `show` command: dispatches to the trace viewer or the state graph, depending on its argument."""

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from quorate.data.errors import UsageError
from quorate.host.user_files import require_replaceable
from quorate_reports.commands.show.options import GRAPH, TRACE, ShowOptions, is_trace_file, reject_option_group
from quorate_reports.text.console import TextPage


def run(options: ShowOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    if options.at is not None and options.why is None:
        raise UsageError("--at requires --why", hint="name a step, as in --why 'take(w1)' --at 3")
    if options.out is not None:
        _validate_output_file(options.out, options.subject)
    if options.subject is None or is_trace_file(options.subject) or options.why is not None:
        from quorate_reports.commands.show.trace_command import show_trace

        reject_option_group(options, GRAPH)
        if options.parameters:
            raise UsageError("-p cannot be used with a trace, which records its own parameters", hint="remove -p")
        return show_trace(options, page, errors)
    from quorate_reports.commands.show.graph_command import GraphCommand

    reject_option_group(options, TRACE)
    return GraphCommand(options, page, errors, interrupted).run()


def _validate_output_file(path: Path, subject: str | None) -> None:
    """Raise UsageError if `--out` names the input, a source file or a read-only file."""
    with suppress(OSError):
        if subject is not None and path.samefile(subject):
            raise UsageError(f"--out {path} would overwrite the input", hint="choose another file name")
    try:
        if os.path.isfile(path):  # noqa: PTH113 - unlike `Path.is_file`, it never raises
            require_replaceable(path)
    except OSError as error:
        raise UsageError(f"--out {path} cannot be written: {error.strerror}", hint="choose another file name") from None
