"""Reasons why a liveness property has no proof, and what the proof could not use."""

from dataclasses import dataclass
from typing import assert_never

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless


@dataclass(frozen=True)
class OutsideLivenessRule:
    """A model or property that the proof rule does not cover. `what` is the message."""

    what: str


@dataclass(frozen=True)
class DoesNotSettle:
    """A proof that failed while these variables could not be shown to stop changing."""

    variables: tuple[str, ...]


class MayStopShort(Fieldless):
    """A proof that every run stops changing, but not that the goal holds by then."""


class LivenessBudgetExhausted(Fieldless):
    """An attempt that used up its work budget."""


LivenessReason = OutsideLivenessRule | DoesNotSettle | MayStopShort | LivenessBudgetExhausted


def describe_reason(reason: LivenessReason) -> str:
    match reason:
        case OutsideLivenessRule(message):
            return message
        case DoesNotSettle(variables):
            return f"{join_names(variables)} may keep changing forever"
        case MayStopShort():
            return "every run stops changing, but the goal may still be false then"
        case LivenessBudgetExhausted():
            return "the proof ran out of its work budget"
        case _:
            assert_never(reason)


@dataclass(frozen=True)
class FairnessNotUsed:
    """A fair action whose enabling condition has no exact encoding, for the reason `why`."""

    action: str
    why: str


@dataclass(frozen=True)
class LemmaNotUsed:
    """An invariant or lemma that is not proved in the scope of the liveness proof."""

    name: str


@dataclass(frozen=True)
class PremiseNotUsed:
    """The premise of a `leads_to`, which may turn false before the goal is true."""

    condition: str


type LivenessObstacle = FairnessNotUsed | LemmaNotUsed | PremiseNotUsed


def describe_obstacle(obstacle: LivenessObstacle) -> str:
    match obstacle:
        case FairnessNotUsed(action, why):
            return f"the fairness of {action}, because {why}"
        case LemmaNotUsed(name):
            return f"the invariant {name}, because it is not proved"
        case PremiseNotUsed(condition):
            return f"the premise {condition}, because it may turn false before the goal is true"
        case _:
            assert_never(obstacle)
