"""Steps that somebody asks for, as they are printed: `time_out(s1), ..., vote`. What the model has for them."""

from __future__ import annotations

from typing import Any

from quorate.data.errors import ParameterError, nearest
from quorate.data.trace import Data
from quorate.execution.explain_property import show
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.parsing.steps import PrintedCall, steps_printed
from quorate.language.parsing.values import MeansNothingError, meaning
from quorate.language.types import Type

FEW = 9
"""So many values are listed where another one was written."""


def read_steps(text: str) -> list[Any]:
    """The steps that a text lists, a `PrintedCall` or `...` for each. Raises ParameterError."""
    try:
        steps = steps_printed(text)
    except ValueError:
        steps = []
    if steps and any(step is not ... for step in steps):
        return steps
    raise ParameterError(f"{text!r} is no sequence of steps", hint="write time_out(s1), vote(s2, s1), ...")


def step_meant(model: Model, step: PrintedCall) -> tuple[Action, dict[str, Data]]:
    """The action that a step means, and what is known of its arguments; the fields of a message are taken for it.

    Raises ParameterError for what the model does not have.
    """
    actions = {action.name: action for action in model.actions if action.kind != "init"}
    if step.name not in actions:
        hint = nearest(step.name, actions) or f"its actions are {', '.join(sorted(actions))}"
        raise ParameterError(f"{type(model).__name__} has no action {step.name}", hint=hint)
    action = actions[step.name]
    kinds, fields = action.kinds, {} if action.message is None else action.message.fields
    known = f"it takes {', '.join([*kinds, *fields]) or 'no arguments'}"
    if len(step.positional) > len(kinds):
        raise ParameterError(f"{step} has too many arguments", hint=known)
    given = dict(zip(kinds, step.positional, strict=False)) | dict(step.named)
    inner = {name: given.pop(name) for name in list(given) if name not in kinds and name in fields}
    if inner:
        # the message comes first
        given[next(iter(kinds))] = inner
    for name in given:
        if name not in kinds:
            raise ParameterError(f"{step.name} has no argument {name}", hint=nearest(name, [*kinds, *fields]) or known)
    return action, {name: value_meant(kinds[name], value) for name, value in given.items()}


def value_meant(kind: Type, given: Any) -> Data:
    """What is meant by a value that somebody has written. Raises ParameterError if the type has none like it."""
    try:
        return meaning(kind, given)
    except MeansNothingError as error:
        hint = "write a value as it is printed, or leave it out"
        if kind.cardinality <= FEW:
            hint = f"it is one of {', '.join(map(show, kind.values()))}, or left out"
        raise ParameterError(str(error), hint=hint) from None
