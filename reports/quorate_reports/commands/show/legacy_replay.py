"""The command `replay` of earlier releases: `show TRACE --model MODEL`, whose JSON had other keys."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.data.trace import Trace
from quorate.execution.rerun_outcome import Undecided
from quorate.host import shell
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.load_trace import read_trace
from quorate_reports.cli.options import MODEL, TextOrJson, argument, command_line, faults, is_json, report_format
from quorate_reports.cli.rerun import SavedRerun, rerun_saved
from quorate_reports.cli.trace_model_lookup import model_for
from quorate_reports.commands.show.options import ShowOptions
from quorate_reports.commands.show.rerun_json import rerun_to_data
from quorate_reports.commands.show.trace_command import show_trace
from quorate_reports.formats.trace_file import trace_to_data
from quorate_reports.text.console import TextPage


@dataclass(frozen=True)
class ReplayOptions:
    """Say whether a saved failure still happens in the model as it is now. `quorate show TRACE --model MODEL` does."""

    trace: str = argument("TRACE", "A trace that `quorate check` saved, or one in ITF.")
    model: str | None = argument("MODEL", MODEL, needed=False)
    faults: Faults | None = faults()
    format: TextOrJson = report_format(has_schema=False)


def run(options: ReplayOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run the trace again; the exit code."""
    trace = read_trace(Path(options.trace))
    model, with_faults = model_for(
        trace, options.model, options.faults, cure=shell.join(["quorate", "replay", str(options.trace), "MODEL"])
    )
    if not is_json(options.format):
        return show_trace(ShowOptions(subject=options.trace, model=model, faults=with_faults), page, errors)
    again = rerun_saved(trace, model, with_faults)
    data = {**_to_data(trace, again), "reproduce": command_line("replay", options)}
    page.verbatim(json.dumps(data, indent=2))
    return int(again.rerun.exit_code)


def _to_data(recorded: Trace, again: SavedRerun) -> dict[str, Any]:
    """What came of a trace, with the keys of that command. Its states are counted from 1."""
    outcome = again.rerun.outcome
    now = None if isinstance(outcome, Undecided) else outcome.trace
    shown = recorded if now is None else now
    found = rerun_to_data(again.rerun, again.unknown)
    for key in ("blocked", "divergence"):
        if found[key] is not None:
            found[key] = {"state": found[key].pop("step") + 1, **found[key]}
    return {
        "model": shown.model,
        "parameters": dict(shown.parameters),
        "kind": recorded.kind,
        "property": recorded.property,
        **found,
        "trace": None if now is None else trace_to_data(now),
    }
