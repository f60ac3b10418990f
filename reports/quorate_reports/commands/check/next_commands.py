"""Follow-up commands that are suggested after a check, ready to copy and run."""

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.compiler.build import ModelBuild
from quorate.data.reasons.advice import CommandGoal, SuggestedCommand
from quorate.data.reasons.inconclusive import SendAlwaysPruned, UndecidedUnderLoss
from quorate.data.reasons.size_advice import MAX_SUGGESTIONS, SizeAdvice
from quorate.data.reasons.vacuous import NothingCanFail
from quorate.data.results import CheckResult
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Inconclusive, Vacuous, Violated, run_to_bound
from quorate.execution.expressions.expression_values import show_value
from quorate.host import shell
from quorate.host.deadline import Deadline
from quorate.host.interrupt import AbortableStep
from quorate.language.inspection.size_parameters import increment_sizes, size_parameters
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.property_selection import select_properties
from quorate.language.params import constant_to_data
from quorate.language.properties.base import Property
from quorate.search.limits import StopAtLimit, limiting_steps
from quorate_reports.cli.options import (
    MODEL_HELP,
    along_option,
    argument,
    faults_option,
    option,
    parameters_option,
    shell_command,
)
from quorate_reports.cli.save_trace import DEFAULT_OUT_FOLDER
from quorate_reports.commands.check.related_checks import suggest_liveness, suggest_suite
from quorate_reports.commands.check.strategy import chosen_strategy, selected_properties

if TYPE_CHECKING:
    from quorate.language.model import Model
    from quorate_reports.commands.check.options import CheckOptions

MAX_STATES_TO_ENLARGE = 200_000
"""Above this many states, a larger instance may be slow to check and is not suggested."""
MAX_EXAMPLE_CHOICES = 200
"""The argument lists that are tried for each action, to find an example of a step."""
LONG_SEARCH_SECONDS = 10.0
"""After a search of this length, `--reduce` is suggested even if the search finished."""
DEAD_CELL_SECONDS = 3.0
"""The CPU time that z3 may spend after a large search on finding out whether `--reduce` would help."""


def suggest_next_steps(
    model: Model, result: CheckResult, options: CheckOptions, files: Sequence[Path]
) -> list[SuggestedCommand]:
    """Suggest follow-up commands for a verdict. `options` are the check's options, and `files` the files it saved."""
    params = _nondefault_parameters(model)
    match result.verdict:
        case Violated():
            shows = suggest_show(files)
            pages = [SuggestedCommand("write html", f"{show.command} -o report.html") for show in shows]
            return shows if options.report else [*shows, *pages]
        case Vacuous(why=NothingCanFail()):
            can_enlarge = any(prop.cannot_fail and prop.cannot_fail.unless for prop in result.properties)
            return _suggest_larger_check(model, result, options) if can_enlarge else []
        case Vacuous():
            return [suggest_explore(options.model)]
        case Inconclusive(why=UndecidedUnderLoss() | SendAlwaysPruned()):
            return []
        case Inconclusive(_, cause):
            if options.store is not None:
                return [_suggest_disk_search(options, params, "resume", options.store, "--resume")]
            simulate = shell_command("simulate", _CheckScopeOptions.from_check(options), params)
            can_simulate = _can_simulate(result, options) and chosen_strategy(options) != "auto"
            if options.along is not None:
                return [SuggestedCommand("simulate along", simulate)] if can_simulate else []
            options = replace(options, reduce=False, strategy=None)
            example = _example_first_step(model, has_states=result.states.distinct > 0)
            constrained = shell_command("check", replace(options, along=f"{example}, ..."), params)
            steps = suggest_show(files) if run_to_bound(result.verdict) is not None else []
            steps += [SuggestedCommand("simulate", simulate)] if can_simulate else []
            steps.append(SuggestedCommand("check along", constrained))
            is_temporal = any(prop.is_temporal for prop in selected_properties(model, options.only))
            if cause == "memory" and not is_temporal and not result.is_interpreted and result.has_exact_counts:
                steps.insert(0, _suggest_disk_search(options, params, "use disk", Path("levels")))
            return steps
    liveness = suggest_liveness(type(model), options.model)
    return [*liveness, *(suggest_suite(type(model), options.model) or _suggest_larger_check(model, result, options))]


def with_commands(advice: SizeAdvice, model: Model, options: CheckOptions) -> SizeAdvice:
    """Give each finished size the command that repeats its search."""
    selected = [prop.name for prop in selected_properties(model, options.only)]
    sizes = []
    for size in advice.finished:
        only = tuple(name for name in selected if name not in size.undecided) if size.undecided else options.only
        scope = _CheckScopeOptions.from_check(replace(options, only=only))
        parameters = _nondefault_parameters(model) | dict(size.parameters)
        sizes.append(replace(size, command=shell_command("check", scope, parameters)))
    return replace(advice, finished=tuple(sizes))


def limit_suggestions(result: CheckResult, steps: list[SuggestedCommand]) -> tuple[CheckResult, list[SuggestedCommand]]:
    """Keep the best edits and commands for an unfinished search: the first edit, then the commands that can finish
    the same search, then other edits, and last the commands that sample it."""
    if not isinstance(result.verdict, Inconclusive):
        return result, steps
    if result.advice is None:
        return result, steps[:MAX_SUGGESTIONS]
    exhaustive = sum(step.goal in ("reduce", "resume", "use disk") for step in steps)
    edits = result.advice.edits[: max(1, MAX_SUGGESTIONS - exhaustive)]
    steps = sorted(steps, key=lambda step: step.goal != "resume")
    return replace(result, advice=replace(result.advice, edits=edits)), steps[: MAX_SUGGESTIONS - len(edits)]


def _can_simulate(result: CheckResult, options: CheckOptions) -> bool:
    """Return True if random walks, which skip temporal properties, could find a violation that the check missed."""
    safety = [prop for prop in result.properties if prop.kind not in TEMPORAL_KINDS]
    if len(safety) == len(result.properties):
        return True
    # `simulate` rejects a temporal property in `--only`.
    return not options.only and any(isinstance(prop.verdict, Inconclusive) for prop in safety)


def suggest_reduce(
    model: Model, result: CheckResult, options: CheckOptions, interrupted: Callable[[], bool] | None
) -> list[SuggestedCommand]:
    """After a long or stopped search, suggest `--reduce` for the properties for which it removes something."""
    cause = result.verdict.cause if isinstance(result.verdict, Inconclusive) else None
    is_long = result.seconds.explore >= LONG_SEARCH_SECONDS
    is_excluded = options.reduce or options.deadlock or options.audit or options.coverage or options.along is not None
    if is_excluded or not result.has_exact_counts or result.is_interpreted or result.trace is not None:
        return []
    if not (is_long or cause in ("states", "time", "memory")):
        return []
    if cause == "interrupted" or (interrupted is not None and interrupted()):
        # The analysis is slow on a large model.
        return []
    from quorate.analyses.reduce.group_search import MIN_STATES_TO_SWEEP
    from quorate.analyses.reduce.opportunity import reducible_properties

    build = ModelBuild(model).with_selected_lemmas(options.only or None)
    selected, deadline = select_properties(build.model, options.only or None), None
    if result.states.distinct >= MIN_STATES_TO_SWEEP and cause != "time" and not options.no_z3:
        deadline = Deadline(DEAD_CELL_SECONDS, interrupted or (lambda: False), time.process_time)
    reducible: Sequence[Property] = ()
    with AbortableStep(interrupted):
        reducible = reducible_properties(build, selected, deadline)
    if all(prop.kind == "reachable" for prop in reducible):
        return []
    if reducible != selected:
        options = replace(options, only=tuple(prop.name for prop in reducible if prop.kind != "reachable"))
    command = shell_command("check", replace(options, reduce=True, strategy=None), _nondefault_parameters(model))
    return [SuggestedCommand("reduce", command)]


def _suggest_larger_check(model: Model, result: CheckResult, options: CheckOptions) -> list[SuggestedCommand]:
    """Suggest rerunning with one parameter increased, preferably so that a vacuous invariant could fail."""
    params = _nondefault_parameters(model)
    raised = next((pair for prop in result.properties if prop.cannot_fail for pair in prop.cannot_fail.unless), None)
    if raised is not None:
        return [SuggestedCommand("enlarge", shell_command("check", options, params | dict([raised])))]
    larger = increment_sizes(size_parameters(model, model._meta.parameters()))
    bound = next((name for name in larger if any(f".{name}" in cut.condition for cut in result.cuts)), None)
    name = bound or next(iter(larger), None)
    if name is None or result.states.distinct > MAX_STATES_TO_ENLARGE:
        return [SuggestedCommand("explore", shell_command("explore", _ModelOptions(options.model), params))]
    command = shell_command("check", options, {**params, name: larger[name]})
    return [SuggestedCommand("raise bound" if bound else "enlarge", command)]


def _suggest_disk_search(
    options: CheckOptions, params: Mapping[str, Any], goal: CommandGoal, folder: Path, *flags: str
) -> SuggestedCommand:
    """Return the same check with `--store folder` and without resource limits."""
    unlimited = replace(options, max_states=None, max_depth=None, max_time=None, max_memory=None)
    return SuggestedCommand(
        goal, f"{shell_command('check', unlimited, params)} {shell.join_command(['--store', str(folder), *flags])}"
    )


def _example_first_step(model: Model, *, has_states: bool) -> str:
    """Format a step that is enabled in the first initial state, in the syntax of `--along`."""
    interpreter = model._interpreter
    initial = islice(interpreter.initial_transitions(), MAX_EXAMPLE_CHOICES if has_states else 0)
    states = (init.state for init in initial if init.state is not None)
    attempts = (
        interpreter.run_action(action, *choice)
        for state in islice(states, 1)
        for action in model._meta.actions
        if action.kind != "init"
        for choice in islice(interpreter.choices(action, state), MAX_EXAMPLE_CHOICES)
    )
    step = None
    # The search may have stopped in a step that never returns.
    with suppress(StopAtLimit), limiting_steps(0, lambda: False):
        step = next((step for step in attempts if step is not None and step.state is not None), None)
    if step is None:
        return next(action.name for action in model._meta.actions if action.kind != "init")
    arguments = ", ".join(show_value(value) for value in step.arguments.values())
    return f"{step.action}({arguments})" if arguments.isalnum() else step.action


def suggest_explore(spec: str) -> SuggestedCommand:
    return SuggestedCommand("explore", shell.join_command(["quorate", "explore", spec]))


def suggest_show(files: Sequence[Path]) -> list[SuggestedCommand]:
    saved = next((path for path in files if path.name.endswith(".trace.json")), None)
    args = [] if saved is None or saved.parts[0] == DEFAULT_OUT_FOLDER else [str(saved)]
    return [] if saved is None else [SuggestedCommand("show", shell.join_command(["quorate", "show", *args]))]


@dataclass(frozen=True)
class _ModelOptions:
    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option()


@dataclass(frozen=True)
class _CheckScopeOptions(_ModelOptions):
    """The options that define what a check verifies, without those that tune the search."""

    only: tuple[str, ...] = option("--only", "", default=())
    along: str | None = along_option()
    faults: FaultBudgets | None = faults_option()

    @staticmethod
    def from_check(options: CheckOptions) -> _CheckScopeOptions:
        return _CheckScopeOptions(options.model, (), options.only, options.along, options.faults)


def _nondefault_parameters(model: Model) -> dict[str, Any]:
    """Return the parameters that differ from their defaults, including explicitly set node counts."""
    defaults = {name: constant_to_data(param.default) for name, param in model._meta.parameters().items()}
    return {name: value for name, value in model._meta.parameter_values.items() if value != defaults.get(name)}
