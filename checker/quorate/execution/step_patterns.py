"""Parsing of user-written step patterns such as `time_out(s1), ..., vote`, and their resolution against a model."""

from typing import Any

from quorate.data.errors import ParameterError, did_you_mean
from quorate.data.trace import Data
from quorate.execution.expressions.expression_values import show_value
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.parsing.steps import ParsedCall, parse_printed_steps
from quorate.language.parsing.values import CoercionError, coerce_value
from quorate.language.transform.generated_steps import step_labels, transaction_of
from quorate.language.types import Type

MAX_LISTED_VALUES = 9
"""The hint for an invalid value lists all values of a type that has at most this many."""


def parse_step_patterns(text: str) -> list[Any]:
    """Parse a list of steps into a `ParsedCall` or `...` for each. Raises ParameterError if it is invalid or empty."""
    try:
        steps = parse_printed_steps(text)
    except ValueError:
        steps = []
    if steps and any(step is not ... for step in steps):
        return steps
    raise ParameterError(f"{text!r} is not a sequence of steps", hint="write time_out(s1), vote(s2, s1), ...")


def resolve_step(model: Model, step: ParsedCall) -> tuple[Action, dict[str, Data]]:
    """Return the action that a step pattern names, and the arguments that it specifies, in data form.

    Message fields may be written as arguments. Raises ParameterError for an unknown action, argument or value.
    """
    actions = {action.name: action for action in model._meta.actions if action.kind != "init"}
    if step.name not in actions:
        labels = step_labels(model)
        names = [f"{name} ({labels[name]})" for name in labels if transaction_of(model, name) == step.name]
        known = sorted({transaction_of(model, name) or name for name in actions})
        hint = did_you_mean(step.name, known) or f"its actions are {', '.join(known)}"
        hint = f"it is a transaction, so name one of its steps: {', '.join(names)}" if names else hint
        raise ParameterError(f"{type(model).__name__} has no action {step.name}", hint=hint)
    action = actions[step.name]
    kinds, fields = action.arg_types, {} if action.message is None else action.message.fields
    usage = f"it takes {', '.join([*kinds, *fields]) or 'no arguments'}"
    if len(step.positional) > len(kinds):
        raise ParameterError(f"{step} has too many arguments", hint=usage)
    arguments = dict(zip(kinds, step.positional, strict=False)) | dict(step.named)
    message = {name: arguments.pop(name) for name in list(arguments) if name not in kinds and name in fields}
    if message:
        # The message is the first argument.
        arguments[next(iter(kinds))] = message
    for name in arguments:
        if name not in kinds:
            raise ParameterError(
                f"{step.name} has no argument {name}", hint=did_you_mean(name, [*kinds, *fields]) or usage
            )
    return action, {name: resolve_value(kinds[name], value) for name, value in arguments.items()}


def resolve_value(kind: Type, raw: Any) -> Data:
    """Convert a user-written value to data form. Raises ParameterError if it is not a value of the type."""
    try:
        return coerce_value(kind, raw)
    except CoercionError as error:
        hint = "write the value as traces print it, or omit it"
        if kind.is_enumerable and kind.cardinality <= MAX_LISTED_VALUES:
            hint = f"use one of {', '.join(map(show_value, kind.values()))}, or omit it"
        raise ParameterError(str(error), hint=hint) from None
