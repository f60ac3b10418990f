"""The legacy `trace-check` command: `check-log` with a mapping function and options in place of an adapter."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import UsageError
from quorate.extensions.conformance.adapter import Adapter
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import find_function
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate_reports.cli.options import (
    MODEL_HELP,
    TextOrJson,
    argument,
    faults_option,
    option,
    parameters_option,
    report_format,
    shell_command,
)
from quorate_reports.extensions.logs.command import CheckLogCommand, CheckLogOptions
from quorate_reports.text.console import TextPage

if TYPE_CHECKING:
    from quorate.extensions.logs.log_check import UndecidedLog
    from quorate.extensions.logs.trace_validation import LogVerdict


@dataclass(frozen=True)
class TraceCheckOptions:
    """Check whether a program's log is a behavior of the model. `quorate check-log` does the same with an adapter."""

    model: str = argument("MODEL", MODEL_HELP)
    log: Path = argument("LOG", "The log file, with one JSON object per line.", type=Path)
    mapping: str | None = option(
        "--map", "Map each line to its action, arguments and state with FILE.py[:NAME].", metavar="FUNCTION"
    )
    hidden: tuple[str, ...] = option(
        "--hidden",
        "Allow ACTION to occur between lines without being logged; repeatable.",
        default=(),
        metavar="ACTION",
    )
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    format: TextOrJson = report_format(has_schema=False)


def adapter_from_options(options: TraceCheckOptions) -> type[Adapter]:
    """Build the adapter that the options describe. Raises LoadError, ParameterError or UsageError."""
    points = parse_parameters(load_with_faults(options.model, options.faults), options.parameters)
    if points.swept:
        raise UsageError("trace-check does not support parameter sweeps", hint="give each parameter one value")
    mapping = options.mapping
    translate = None if mapping is None else find_function(f"{mapping}:observe" if mapping.endswith(".py") else mapping)

    class OptionsAdapter(Adapter):
        model = load_with_faults(options.model, options.faults)(**points.points[0])
        hidden = options.hidden

        def observe(self, line: Any) -> Any:
            return super().observe(line) if translate is None else translate(line)

    return OptionsAdapter


class TraceCheckCommand(CheckLogCommand):
    """The legacy form of `check-log`. Its JSON report names the model as it was typed and, if the log conforms, lists
    the number of possible states after each event."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.state_counts = list[int]()

    def on_event_accepted(self, state_count: int) -> None:
        self.state_counts.append(state_count)

    def to_data(self, model: str, verdict: LogVerdict | UndecidedLog) -> dict[str, Any]:
        data = {**super().to_data(model, verdict), "model": self.options.adapter}
        return {**data, "possible": self.state_counts} if data["conforms"] else data


def run(options: TraceCheckOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    log_options = CheckLogOptions(adapter=options.model, log=options.log, format=options.format)
    reproduce = shell_command("trace-check", options)
    return TraceCheckCommand(log_options, adapter_from_options(options), reproduce, page, errors, interrupted).run()
