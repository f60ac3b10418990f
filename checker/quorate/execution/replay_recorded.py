"""A recorded behaviour taken again, step by step, by native Python: the actions are those recorded, the states are what
they lead to now."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from quorate.data.errors import UsageError
from quorate.data.trace import Data, StepData, Trace
from quorate.execution.explain_step import Attempt, attempt
from quorate.execution.native_run import Run
from quorate.execution.state_estimation import StepPattern, steps_like
from quorate.language.model import Model
from quorate.language.parsing.values import as_meant
from quorate.language.state import State, data_of
from quorate.language.types import losses

MOST_RUNS = 1_000
"""The most runs that are followed side by side, where a step may lead to several states."""


def agrees(recorded: Mapping[str, Data], found: Mapping[str, Data]) -> bool:
    """True if two states in data form are the same in the variables that both have."""
    return all(same(value, found[name]) for name, value in recorded.items() if name in found)


def same(one: Data, other: Data) -> bool:
    """True if two values in data form are equal; sets, bags and maps are so in any order.

    >>> same({"#set": [1, 2]}, {"#set": [2, 1]})
    True
    """
    return one == other or _canonical(one) == _canonical(other)


def _canonical(value: Data) -> Hashable:
    match value:
        case {"tag": str(tag), "value": dict(fields), **rest} if not fields and not rest:
            # other tools do not tell a message without fields from an enum member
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


def in_words_of(model: Model, recorded: Trace) -> Trace:
    """A trace that another tool wrote, with its values as the model has them, such as a node for `s1_OF_SERVER`.

    Steps that the model does not know by their names are without one: those are looked for that lead from state to
    state.
    """
    names = {action.name for action in model.actions} | losses(model.variables).keys()
    steps = []
    for step in recorded.steps:
        state = {
            name: as_meant(model.variables[name], value) if name in model.variables else value
            for name, value in step.state.items()
        }
        known = step.action in names
        steps.append(replace(step, state=state, action=step.action if known else None))
    return replace(recorded, steps=tuple(steps))


def beginnings(model: Model, first: StepData) -> list[Run]:
    """The runs of one state: from the initial states that agree with a recorded one, or from all if none does."""
    try:
        recorded = model.state_from_data(first.state)
    except UsageError:
        # it has other variables
        recorded = None
    made = []
    for step in model.initial_transitions():
        if step.state is not None and dropped_by(model, step.state) is None:
            if step.state == recorded:
                return [Run(recorded)]
            made.append(step.state)
    agreeing = [] if recorded is not None else [s for s in made if agrees(first.state, s.to_data())]
    return list(map(Run, list(dict.fromkeys(agreeing or made))[:MOST_RUNS]))


def advance(model: Model, runs: Sequence[Run], recorded: StepData) -> list[Run]:
    """The runs after one step more, as recorded; only those that agree with the recorded state, if any does.

    Where no action is recorded, a step is one to the recorded state.
    """

    def lasts(state: State) -> bool:
        fits = recorded.action is not None or agrees(recorded.state, state.to_data())
        return fits and dropped_by(model, state) is None

    known = StepPattern(recorded.action, partial(_agree, {} if recorded.action is None else recorded.arguments), lasts)
    found: dict[tuple[int, State], Run] = {}
    for number, run in enumerate(runs):
        for step in steps_like(model, run.last, known):
            assert step.state is not None
            # of steps that lead to the same state one is enough
            found.setdefault((number, step.state), run.then(step))
    made = list(found.values())
    return ([run for run in made if agrees(recorded.state, run.last.to_data())] or made)[:MOST_RUNS]


def _agree(recorded: Mapping[str, Data], arguments: Mapping[str, Any]) -> bool:
    return agrees(recorded, {name: data_of(value) for name, value in arguments.items()})


def dropped_by(model: Model, state: State) -> str | None:
    """The first constraint that a state violates: the search drops such a state."""
    return next((one.name for one in model.constraints() if not one(model.at(state))), None)


def attempts(
    model: Model, runs: Sequence[Run], name: str, arguments: Mapping[str, Data]
) -> Iterator[tuple[Run, Attempt]]:
    """What comes of an action with these arguments at the end of each run."""
    for run in runs:
        for action in model.actions:
            if action.name == name and action.kind != "init":
                for chosen, before in model.choices(action, run.last):
                    if _agree(arguments, chosen):
                        yield run, attempt(model, action, chosen, before)


def reaches(model: Model, start: State, goal: Callable[[State], bool], most: int) -> bool | None:
    """Whether a state that satisfies the goal can be reached; None where a bound, or `most` states, leave that open."""
    seen, queue = {start}, [start]
    for state in queue:
        if goal(state):
            return True
        for step in model.transitions(state):
            if step.cut or (step.state is not None and dropped_by(model, step.state)):
                return None
            if step.state is not None and step.state not in seen:
                if len(seen) >= most:
                    return None
                seen.add(step.state)
                queue.append(step.state)
    return False
