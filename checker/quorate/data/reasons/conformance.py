"""Why a model does not have a step that a program took, by what comes closest."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, TypeAlias, assert_never

from quorate.data.fieldless import Fieldless


@dataclass(frozen=True)
class StateDiffers:
    """The step is possible, and leads to another state: for each variable its name, what was seen, and what the model
    has."""

    variables: tuple[tuple[str, Any, Any], ...]


@dataclass(frozen=True)
class StepBlocked:
    """The step needs a condition that is false."""

    condition: str


@dataclass(frozen=True)
class StepFails:
    """The step raises something in the model, too."""

    message: str


class NoSuchMessage(Fieldless):
    """The step takes a message that is not on its way."""


@dataclass(frozen=True)
class NoSuchValue:
    """An argument of the step never has this value in the model, but one of some `kind`."""

    value: Any
    kind: str


class NoSuchArguments(Fieldless):
    """Each argument may have its value, and not all of them there."""


WhyForbidden: TypeAlias = StateDiffers | StepBlocked | StepFails | NoSuchMessage | NoSuchValue | NoSuchArguments


def in_words(why: WhyForbidden) -> str:
    """The sentence, without its capital and full stop."""
    match why:
        case StateDiffers(variables):
            return "; ".join(f"{name} is {seen!r}, and {own!r} in the model" for name, seen, own in variables)
        case StepBlocked(condition):
            return condition
        case StepFails(message):
            return message
        case NoSuchMessage():
            return "no such message is on its way"
        case NoSuchValue(value, kind):
            return f"{value} is no {kind}"
        case NoSuchArguments():
            return "the model has no such arguments there"
        case _:
            assert_never(why)
