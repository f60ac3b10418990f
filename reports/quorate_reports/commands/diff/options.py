"""The options of the command `diff`, and the models that it compares."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import UsageError
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.options import (
    LIMITS,
    TextOrJson,
    argument,
    command_line,
    faults,
    folder,
    is_json,
    max_time,
    option,
    parameters,
    report_format,
)
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.cli.quantities import parse_count, parse_seconds
from quorate_reports.commands.diff.report import DifferencePage
from quorate_reports.text.console import TextPage

if TYPE_CHECKING:
    from quorate.language.model import Model

SPECIFICATION = "TLA+"


@dataclass(frozen=True)
class DiffOptions:
    """Compare two versions of a model: what only one of them does, with a shortest example of each.

    Exit code: 0 both do the same, 10 they differ; 11, 12, 13 a property no longer holds, 2 they cannot be compared,
    150 one does not load, 151 bad parameter, 255 internal.
    """

    old: str = argument("OLD", "A model, REVISION:FILE.py[:CLASS] of git, or a TLA+ specification: SPEC.tla.")
    new: str = argument("NEW", "Another version of it.")
    parameters: tuple[str, ...] = parameters()
    faults: Faults | None = faults()
    mapping: str | None = option("--map", "FILE.py:NAME: turns a state of NEW into one of OLD.", metavar="FUNCTION")
    configuration: Path | None = option(
        "--config", "TLC's configuration, if it is not SPEC.cfg.", metavar="FILE", kind=Path, group=SPECIFICATION
    )
    tlc: Path | None = option("--tlc", "Your tla2tools.jar.", metavar="FILE", kind=Path, group=SPECIFICATION)
    max_states: str | None = option("--max-states", "Give up at N distinct states.", metavar="N", group=LIMITS)
    max_time: str | None = max_time()
    folder: Path | None = folder()
    format: TextOrJson = report_format()

    @property
    def is_json(self) -> bool:
        """True if the report is for a program."""
        return is_json(self.format)

    @property
    def limits(self) -> dict[str, Any]:
        """The limits of each exploration, as `quorate.compare` takes them."""
        return {
            "max_states": parse_count(self.max_states, "--max-states") if self.max_states else None,
            "max_time": parse_seconds(self.max_time, "--max-time") if self.max_time else None,
        }

    def page(self, page: TextPage, errors: TextPage) -> DifferencePage:
        """Where the difference is written."""
        place = self.folder or Path("quorate-out") / "diff"
        return DifferencePage(page, errors, place, command_line("diff", self))


def instances(models: Sequence[type[Model]], options: DiffOptions) -> list[Model]:
    """The models, each with those of the parameters that it has; one that none has is refused."""
    names = {text: text.partition("=")[0].strip() for text in options.parameters}
    made = []
    for model in models:
        nobodys = [text for text, name in names.items() if not any(name in one.parameters() for one in models)]
        own = [text for text, name in names.items() if name in model.parameters()]
        points = parse_points(model, [*own, *nobodys])
        if points.swept:
            raise UsageError("diff compares at one point, not along a sweep", hint="give each parameter one value")
        made.append(model(**points.points[0]))
    return made
