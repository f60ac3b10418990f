"""The command `trace-check` of old: `check-log`, where a function reads the log and options say the rest."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.analyses.conformance.adapter import Adapter
from quorate.data.errors import UsageError
from quorate.language.loading.finder import find_function
from quorate_reports.cli.faults import Faults, find_faulty
from quorate_reports.cli.options import (
    MODEL,
    TextOrJson,
    argument,
    command_line,
    faults,
    option,
    parameters,
    report_format,
)
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.commands.conformance.command import CheckLogCommand, CheckLogOptions
from quorate_reports.text.console import TextPage

if TYPE_CHECKING:
    from quorate.analyses.conformance.logs.trace_validation import Answer


@dataclass(frozen=True)
class TraceCheckOptions:
    """Check whether a program's log is a behaviour of the model. `quorate check-log` does the same with an adapter."""

    model: str = argument("MODEL", MODEL)
    log: Path = argument("LOG", "What a program logged: a JSON object a line.", kind=Path)
    mapping: str | None = option(
        "--map", "FILE.py[:NAME]: turns a line into action, arguments, state.", metavar="FUNCTION"
    )
    hidden: tuple[str, ...] = option(
        "--hidden", "It may happen between two lines, unseen; repeatable.", default=(), metavar="ACTION"
    )
    parameters: tuple[str, ...] = parameters()
    faults: Faults | None = faults()
    format: TextOrJson = report_format(has_schema=False)


def adapter_of(options: TraceCheckOptions) -> type[Adapter]:
    """The adapter that says what the options say. Raises LoadError, ParameterError and UsageError."""
    points = parse_points(find_faulty(options.model, options.faults), options.parameters)
    if points.swept:
        raise UsageError("a log is followed by one model, not by a sweep", hint="give each parameter one value")
    mapping = options.mapping
    read = None if mapping is None else find_function(f"{mapping}:observe" if mapping.endswith(".py") else mapping)

    class Mapped(Adapter):
        model = find_faulty(options.model, options.faults)(**points.points[0])
        hidden = options.hidden

        def observe(self, line: Any) -> Any:
            return super().observe(line) if read is None else read(line)

    return Mapped


class TraceCheckCommand(CheckLogCommand):
    """Its JSON names the model as it was typed, and says after each event in how many states the model may be."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.possible = list[int]()

    def followed(self, possible: int) -> None:
        """An event fits, and the model may be in so many states after it."""
        self.possible.append(possible)

    def to_data(self, model: str, answer: Answer) -> dict[str, Any]:
        """The answer as JSON objects."""
        data = {**super().to_data(model, answer), "model": self.options.adapter}
        return {**data, "possible": self.possible} if data["conforms"] else data


def run(options: TraceCheckOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Follow the log; the exit code."""
    asked = CheckLogOptions(adapter=options.model, log=options.log, format=options.format)
    reproduce = command_line("trace-check", options)
    return TraceCheckCommand(asked, adapter_of(options), reproduce, page, errors, interrupted).run()
