"""Step-by-step native replay of a recorded trace: the actions are as recorded, and the states are recomputed."""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from quorate.data.errors import UsageError
from quorate.data.trace import Data, StepData, Trace
from quorate.execution.conditions import violated_constraint
from quorate.execution.explanation.explain_step import Attempt, attempt_step
from quorate.execution.native_run import Execution
from quorate.execution.pick_orders import picking_actions
from quorate.execution.state_estimation import StepPattern, matching_steps
from quorate.execution.step_outcomes import StepCutOff, StepTaken, classify_step
from quorate.language.collection_arguments import ConstantsDomain
from quorate.language.model import Model
from quorate.language.parsing.values import coerce_or_keep
from quorate.language.state import State, value_to_data
from quorate.language.transform.generated_steps import step_label
from quorate.language.types import ModelFault, NetworkType, Type, loss_actions

MAX_RUNS = 1_000
"""The maximum number of executions tracked in parallel when a recorded step has several successors."""


def states_agree(recorded: Mapping[str, Data], actual: Mapping[str, Data]) -> bool:
    """Return True if two states, or argument mappings, in data form are equal on the names that both have."""
    return all(data_equal(value, actual[name]) for name, value in recorded.items() if name in actual)


def data_equal(left: Data, right: Data) -> bool:
    """Return True if two values in data form are equal, ignoring the order within sets, bags and maps.

    >>> data_equal({"#set": [1, 2]}, {"#set": [2, 1]})
    True
    """
    return left == right or _canonical(left) == _canonical(right)


def _canonical(value: Data) -> Hashable:
    match value:
        case {"tag": str(tag), "value": dict(fields), **rest} if not fields and not rest:
            # Other tools do not distinguish a message without fields from an enum member.
            return _canonical(tag)
        case {"#set": list(items)} | {"#bag": list(items)} | {"#map": list(items)}:
            return next(iter(value)), frozenset(Counter(map(_canonical, items)).items())
        case list():
            return tuple(map(_canonical, value))
        case dict():
            return frozenset((name, _canonical(item)) for name, item in value.items())
        case bool():
            return "bool", value
        case _:
            return str(type(value)), value


def adapt_foreign_trace(model: Model, recorded: Trace) -> Trace:
    """Convert the values in another tool's trace to the model's, such as `s1_OF_SERVER` to a node. Action names that
    the model lacks become None, so that replay accepts any step that reaches the recorded state."""
    names = {action.name for action in model._meta.actions} | loss_actions(model._meta.variables).keys()
    steps = []
    for step in recorded.steps:
        state = {
            name: coerce_or_keep(model._meta.variables[name], value) if name in model._meta.variables else value
            for name, value in step.state.items()
        }
        steps.append(replace(step, state=state, action=step.action if step.action in names else None))
    return replace(recorded, steps=tuple(steps))


def initial_executions(model: Model, first: StepData, *, dropped: bool = False) -> list[Execution]:
    """Start an execution at each initial state that matches the recorded one. If none matches, use them all. With
    `dropped`, consider the states that a constraint drops instead of the others."""
    try:
        recorded = model._interpreter.state_from_data(first.state)
    except UsageError:
        # The recorded state has different variables.
        recorded = None
    initial = []
    for step in model._interpreter.initial_transitions():
        if step.state is not None and (violated_constraint(model, step.state) is not None) == dropped:
            if step.state == recorded:
                return [Execution(recorded)]
            initial.append(step.state)
    agreeing = [] if recorded is not None else [s for s in initial if states_agree(first.state, s.to_data())]
    return list(map(Execution, list(dict.fromkeys(agreeing or initial))[:MAX_RUNS]))


def advance_executions(
    model: Model, runs: Sequence[Execution], recorded: StepData, *, dropped: bool = False
) -> list[Execution]:
    """Extend executions by a recorded step. If any results match the recorded state, keep only those.

    If no action was recorded, any step that reaches the recorded state matches. `dropped` is as in
    `initial_executions`.
    """

    def accepts_successor(state: State) -> bool:
        matches = recorded.action is not None or states_agree(recorded.state, state.to_data())
        return matches and (violated_constraint(model, state) is not None) == dropped

    arguments = {} if recorded.action is None else recorded.arguments
    pattern = StepPattern(recorded.action, partial(arguments_agree, arguments), accepts_successor)
    unique: dict[tuple[int, State], Execution] = {}
    for index, run in enumerate(runs):
        for step in matching_steps(model, run.last_state, pattern):
            assert step.state is not None
            # Keep one step per successor state.
            unique.setdefault((index, step.state), run.extended(step))
    longer = list(unique.values())
    return ([run for run in longer if states_agree(recorded.state, run.last_state.to_data())] or longer)[:MAX_RUNS]


def arguments_agree(recorded: Mapping[str, Data], arguments: Mapping[str, Any]) -> bool:
    return states_agree(recorded, {name: value_to_data(value) for name, value in arguments.items()})


def attempt_recorded_step(
    model: Model, runs: Sequence[Execution], name: str, arguments: Mapping[str, Data]
) -> Iterator[tuple[Execution, Attempt]]:
    """Attempt the named action with these arguments at the end of each execution, and yield the results."""
    for run in runs:
        for action in model._meta.actions:
            if action.name == name and action.kind != "init":
                for chosen, before in model._interpreter.choices(action, run.last_state):
                    if arguments_agree(arguments, chosen):
                        yield run, attempt_step(model, action, chosen, before)


def find_missing_argument(model: Model, step: StepData) -> str | None:
    """Return the name of a recorded argument whose value the action cannot take in any state, or None."""
    network = model._meta.variables.get(loss_actions(model._meta.variables).get(step.action or "", ""))
    if isinstance(network, NetworkType):
        return next((name for name, data in step.arguments.items() if not _is_value(data, network.messages)), None)
    for action in (action for action in model._meta.actions if action.name == step.action):
        for name, kind in action.arg_types.items():
            if name not in step.arguments:
                continue
            data, domain = step.arguments[name], action.contents.get(name)
            if not _is_value(data, [kind]):
                return name
            if isinstance(domain, ConstantsDomain) and kind.from_data(data) not in domain.values({}, kind, {}):
                return name
    return None


def _is_value(data: Data, kinds: Iterable[Type]) -> bool:
    for kind in kinds:
        with suppress(ModelFault, TypeError, ValueError, AttributeError):
            # `from_data` also accepts other spellings, which no step of a replay matches.
            if data_equal(data, kind.to_data(kind.from_data(data))):
                return True
    return False


def can_reach(
    model: Model, start: State, goal: Callable[[State], bool], max_states: int, *, without_picks: bool = False
) -> bool | None:
    """Search breadth-first for a goal state. Return None if a bound, a constraint or `max_states` stops the search.

    `without_picks` omits the actions whose outcome depends on a pick.
    """
    seen, queue = {start}, [start]
    for state in queue:
        if goal(state):
            return True
        omitted = picking_actions(model, [state]) if without_picks else ()
        for step in model._interpreter.transitions(state):
            match None if step_label(model, step.action) in omitted else classify_step(model, step):
                case StepCutOff():
                    return None
                case StepTaken(target) if target not in seen:
                    if len(seen) >= max_states:
                        return None
                    seen.add(target)
                    queue.append(target)
    return False
