"""Reasons why a model rejects a step of the implementation, based on the closest matching model step."""

from dataclasses import dataclass
from typing import Any, assert_never

from quorate.data.fieldless import Fieldless
from quorate.data.reasons.disabled_step import (
    ArgumentsUnavailable,
    DisabledStep,
    NoSuchMessage,
    StepBlocked,
    describe_disabled_step,
)


@dataclass(frozen=True)
class StateDiffers:
    """An enabled step that leads to a different state. Each entry is (name, observed value, model value)."""

    variables: tuple[tuple[str, Any, Any], ...]


@dataclass(frozen=True)
class StepFails:
    message: str


@dataclass(frozen=True)
class ArgumentOutOfType:
    """A step with an argument `value` outside its declared type `kind`."""

    value: Any
    kind: str


class OrderConflict(Fieldless):
    """A call whose step is enabled, but only in an order that contradicts other observations."""


class CanceledStepObserved(Fieldless):
    """A call that is reported not to have happened, although other observations depend on its effect."""


type RejectionReason = (
    DisabledStep | StateDiffers | StepFails | ArgumentOutOfType | OrderConflict | CanceledStepObserved
)


def describe_rejection(reason: RejectionReason) -> str:
    match reason:
        case StateDiffers(variables):
            return "; ".join(f"{name} is {seen!r}, but {modeled!r} in the model" for name, seen, modeled in variables)
        case StepBlocked() | NoSuchMessage() | ArgumentsUnavailable():
            return describe_disabled_step(reason)
        case StepFails(message):
            return message
        case ArgumentOutOfType(value, kind):
            return f"{value} is not a value of {kind}"
        case OrderConflict():
            return "its result contradicts the steps that overlap it"
        case CanceledStepObserved():
            return "it is canceled, but the steps that overlap it are possible only if it took effect"
        case _:
            assert_never(reason)
