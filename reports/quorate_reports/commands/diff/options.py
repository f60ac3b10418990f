"""The options of the `diff` command, and instantiation of the models to compare."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import UsageError
from quorate.data.quantities import parse_count, parse_seconds
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate_reports.cli.options import (
    LIMITS,
    TextOrJson,
    argument,
    faults_option,
    folder_option,
    is_json,
    max_time_option,
    option,
    parameters_option,
    report_format,
)

if TYPE_CHECKING:
    from quorate.language.model import Model

TLA_GROUP = "TLA+"


@dataclass(frozen=True)
class DiffOptions:
    """Compare two versions of a model and show a shortest behavior that each has and the other lacks.

    Exit code: 0 same behavior, 10 they differ, 11 to 13 a property no longer holds, 2 they cannot be compared or a
    limit was reached, 150 load error, 151 bad parameter, 255 internal.
    """

    old: str = argument("OLD", "A model, a git REVISION:FILE.py[:CLASS], or a TLA+ specification (SPEC.tla).")
    new: str = argument("NEW", "The model to compare with OLD.")
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    mapping: str | None = option("--map", "Refinement mapping from NEW to OLD, as FILE.py:NAME.", metavar="FUNCTION")
    configuration: Path | None = option(
        "--config", "TLC configuration file (default: SPEC.cfg).", metavar="FILE", type=Path, group=TLA_GROUP
    )
    tlc: Path | None = option("--tlc", "Path to tla2tools.jar.", metavar="FILE", type=Path, group=TLA_GROUP)
    max_states: str | None = option("--max-states", "Stop at N distinct states.", metavar="N", group=LIMITS)
    max_time: str | None = max_time_option()
    folder: Path | None = folder_option()
    format: TextOrJson = report_format()

    @property
    def is_json(self) -> bool:
        return is_json(self.format)

    @property
    def limits(self) -> dict[str, Any]:
        """The exploration limits, as keyword arguments for `quorate.compare`."""
        return {
            "max_states": parse_count(self.max_states, "--max-states") if self.max_states else None,
            "max_time": parse_seconds(self.max_time, "--max-time") if self.max_time else None,
        }


def instantiate_models(models: Sequence[type[Model]], options: DiffOptions) -> list[Model]:
    """Instantiate each model with the `-p` options that apply to it. An option that applies to none is an error."""
    names = {text: text.partition("=")[0].strip() for text in options.parameters}
    known = {model: {*model._meta.parameters(), *model._meta.network_options()} for model in models}
    unknown = [text for text, name in names.items() if not any(name in own for own in known.values())]
    instances = []
    for model in models:
        accepted = [text for text, name in names.items() if name in known[model]]
        points = parse_parameters(model, [*accepted, *unknown])
        if points.swept:
            raise UsageError("diff does not support parameter sweeps", hint="give each parameter one value")
        instances.append(model(**points.points[0]))
    return instances
