"""What to do when a check has ended: commands that work as they are printed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.reasons.advice import Goal, NextStep
from quorate.data.results import CheckResult
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate.execution.explain_property import show
from quorate.execution.missing_guard_hints import is_full_network
from quorate.host import shell
from quorate.host.input import STANDARD
from quorate.language.params import constant_data, one_larger
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.options import MODEL, along, argument, command_line, faults, option, parameters
from quorate_reports.cli.save_trace import DEFAULT_FOLDER
from quorate_reports.commands.check.related_checks import liveness_check, suite_run
from quorate_reports.commands.check.run_check import asked_about

if TYPE_CHECKING:
    from quorate.language.model import Model
    from quorate_reports.commands.check.options import CheckOptions

LARGE = 200_000
"""From so many states on, a larger model may take long."""


def next_step(model: Model, result: CheckResult, options: CheckOptions, files: Sequence[Path]) -> list[NextStep]:
    """The next thing to do; where the search was stopped, there are several. `options` are those
    of the check, `files` what it saved."""
    given = _given(model)
    match result.verdict:
        case Violated(trace):
            mended = command_line("mend", _SameModel(options.model, (), options.faults), given)
            return [*picture(files), *([NextStep("mend it", mended)] if _can_mend(model, trace, options) else [])]
        case Vacuous():
            return [look_around(options.model)]
        case Inconclusive(_, cause):
            if options.store is not None:
                return [_stored(options, given, "go on", options.store, "--resume")]
            walks = command_line("simulate", _SameCheck.by(options), given)
            if options.along is not None:
                return [NextStep("walk along", walks)]
            kept = command_line("check", replace(options, along=f"{_first_step(model)}, ..."), given)
            steps = [NextStep("walk", walks), NextStep("keep to steps", kept)]
            if cause == "memory" and not any(prop.is_temporal for prop in asked_about(model, options.only)):
                steps.insert(0, _stored(options, given, "use disk", Path("levels")))
            return steps
    liveness = liveness_check(type(model), options.model)
    return [*liveness, *(suite_run(type(model), options.model) or _enlarge(model, result, options))]


def _enlarge(model: Model, result: CheckResult, options: CheckOptions) -> list[NextStep]:
    """Return the same check with one parameter raised: preferably one that lets a vacuous invariant fail."""
    given = _given(model)
    raised = next((pair for prop in result.properties if prop.cannot_fail for pair in prop.cannot_fail.unless), None)
    if raised is not None:
        return [NextStep("go further", command_line("check", options, given | dict([raised])))]
    larger = one_larger(model.parameters(), model.parameter_values)
    bound = next((name for name in larger if any(f".{name}" in cut.condition for cut in result.cuts)), None)
    name = bound or next(iter(larger), None)
    if name is None or result.states.distinct > LARGE:
        return [NextStep("walk through", command_line("explore", _ModelOptions(options.model), given))]
    further = command_line("check", options, {**given, name: larger[name]})
    return [NextStep("go further" if bound else "go larger", further)]


def _can_mend(model: Model, trace: Trace, options: CheckOptions) -> bool:
    """Return True if `quorate mend` accepts this model and this violation."""
    if options.model == str(STANDARD) or is_full_network(trace.fault):
        return False
    if options.faults is None and "fault_actions" in vars(type(model)):
        # the file itself calls `with_faults`, so the class has no source to edit
        return False
    # a run along given steps is one of many, and a state without successors may be an intended end
    return options.along is None and trace.kind != "deadlock"


def _stored(options: CheckOptions, given: Mapping[str, Any], goal: Goal, folder: Path, *more: str) -> NextStep:
    """The command that searches in a folder, without a limit."""
    free = replace(options, max_states=None, max_depth=None, max_time=None, max_memory=None)
    return NextStep(goal, f"{command_line('check', free, given)} {shell.join(['--store', str(folder), *more])}")


def _first_step(model: Model) -> str:
    """A step that is possible at the start, as one writes it; of initial states there may be very many."""
    starts = (made.state for made in model.initial_transitions() if made.state is not None)
    step = next((step for state in islice(starts, 1) for step in model.successors(state)), None)
    if step is None:
        return next(action.name for action in model.actions if action.kind != "init")
    arguments = ", ".join(show(value) for value in step.arguments.values())
    return f"{step.action}({arguments})" if arguments.isalnum() else step.action


def look_around(model: str) -> NextStep:
    """How to walk through a model as it is named."""
    return NextStep("look around", shell.join(["quorate", "explore", model]))


def picture(files: Sequence[Path]) -> list[NextStep]:
    """How to see a saved failure, if one was saved."""
    saved = next((path for path in files if path.name.endswith(".trace.json")), None)
    where = [] if saved is None or saved.parts[0] == DEFAULT_FOLDER else [str(saved)]
    return [] if saved is None else [NextStep("see it", shell.join(["quorate", "show", *where]))]


@dataclass(frozen=True)
class _ModelOptions:
    """The options that all commands have which take a model."""

    model: str = argument("MODEL", MODEL)
    parameters: tuple[str, ...] = parameters()


@dataclass(frozen=True)
class _SameModel(_ModelOptions):
    """What a check is about."""

    faults: Faults | None = faults()


@dataclass(frozen=True)
class _SameCheck(_ModelOptions):
    """What a check asks, without how it searches."""

    only: tuple[str, ...] = option("--only", "", default=())
    along: str | None = along()
    faults: Faults | None = faults()

    @staticmethod
    def by(options: CheckOptions) -> _SameCheck:
        """What these options ask."""
        return _SameCheck(options.model, (), options.only, options.along, options.faults)


def _given(model: Model) -> dict[str, Any]:
    """The parameters that are not at their defaults, and the numbers of nodes that were given."""
    defaults = {name: constant_data(param.default) for name, param in model.parameters().items()}
    return {name: value for name, value in model.parameter_values.items() if value != defaults.get(name)}
