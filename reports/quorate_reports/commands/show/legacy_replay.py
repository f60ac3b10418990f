"""The deprecated `replay` command: `show TRACE --model MODEL` with the legacy JSON keys."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.data.trace import Trace
from quorate.execution.rerun_outcome import Undecided
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.replay import TraceReplay, replay_saved_trace
from quorate.execution.trace_files.trace_file import trace_to_data
from quorate.execution.trace_files.trace_model_lookup import resolve_trace_model
from quorate.host import shell
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate_reports.cli.options import (
    MODEL_HELP,
    TextOrJson,
    argument,
    faults_option,
    is_json,
    report_format,
    shell_command,
)
from quorate_reports.commands.show.options import ShowOptions
from quorate_reports.commands.show.rerun_json import replay_to_data
from quorate_reports.commands.show.trace_command import show_trace
from quorate_reports.text.console import TextPage


@dataclass(frozen=True)
class ReplayOptions:
    """Check whether a saved counterexample still reproduces. Deprecated: use `quorate show TRACE --model MODEL`."""

    trace: str = argument("TRACE", "A trace that `quorate check` saved, or an ITF trace.")
    model: str | None = argument("MODEL", MODEL_HELP, required=False)
    faults: FaultBudgets | None = faults_option()
    format: TextOrJson = report_format(has_schema=False)


def run(options: ReplayOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    trace = read_trace(Path(options.trace))
    hint = shell.join_command(["quorate", "replay", options.trace, "MODEL"])
    model, budgets = resolve_trace_model(trace, options.model, options.faults, hint=hint)
    if not is_json(options.format):
        return show_trace(ShowOptions(subject=options.trace, model=model, faults=budgets), page, errors)
    replay = replay_saved_trace(trace, model, budgets)
    data = {**_legacy_replay_to_data(trace, replay), "reproduce": shell_command("replay", options)}
    page.verbatim(json.dumps(data, indent=2))
    return int(replay.result.exit_code)


def _legacy_replay_to_data(recorded: Trace, replay: TraceReplay) -> dict[str, Any]:
    """Convert a replay's result to the legacy JSON layout, which numbers states from 1."""
    outcome = replay.result.outcome
    replayed = None if isinstance(outcome, Undecided) else outcome.trace
    shown = recorded if replayed is None else replayed
    data = replay_to_data(replay.result, replay.lost_parameters)
    for key in ("blocked", "divergence"):
        if data[key] is not None:
            data[key] = {"state": data[key].pop("step") + 1, **data[key]}
    return {
        "model": shown.model,
        "parameters": dict(shown.parameters),
        "kind": recorded.kind,
        "property": recorded.property,
        **data,
        "trace": None if replayed is None else trace_to_data(replayed),
    }
