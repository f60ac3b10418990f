"""Reasons why a model cannot take a given step, such as a step of a saved trace."""

from dataclasses import dataclass
from typing import assert_never

from quorate.data.fieldless import Fieldless


@dataclass(frozen=True)
class StepBlocked:
    condition: str


class NoSuchMessage(Fieldless):
    """A step that receives a message that is not in transit."""


class ArgumentsUnavailable(Fieldless):
    """A step whose arguments each have the right type, but cannot be chosen together in the current state."""


type DisabledStep = StepBlocked | NoSuchMessage | ArgumentsUnavailable


def describe_disabled_step(reason: DisabledStep) -> str:
    match reason:
        case StepBlocked(condition):
            return condition
        case NoSuchMessage():
            return "no such message is in transit"
        case ArgumentsUnavailable():
            return "the model does not allow these arguments in this state"
        case _:
            assert_never(reason)
