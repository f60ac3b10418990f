"""Notes that accompany a trace or a temporal verdict, such as missing fairness or a refinement mismatch."""

from dataclasses import dataclass
from typing import Literal, assert_never

from quorate.data.errors import join_names
from quorate.data.fairness_notes import FailsUnderAnyFairness, StarvedSteps, SuggestedFairness
from quorate.data.fieldless import Fieldless
from quorate.data.reasons import inconclusive

KEEPS_ITS_ORDER = "a set may keep its order forever"
MAX_LISTED_NAMES = 3


@dataclass(frozen=True)
class HoldsBeforeCutoff:
    """A note that a temporal property holds on the explored part of every execution. The search was cut off by the
    model bounds in `conditions`, or for the reason `why`."""

    conditions: tuple[str, ...]
    why: inconclusive.InconclusiveReason | None


class RunIsStuck(Fieldless):
    """An execution that ends in a state that no step changes."""


@dataclass(frozen=True)
class UnrecoverableStates:
    """The number of states from which a condition is no longer reachable."""

    states: int


class ScenarioCanContinue(Fieldless):
    """A trace that ends before its scenario does, and can be extended by the remaining steps."""


@dataclass(frozen=True)
class CtiExcludedBy:
    """Properties that would exclude a counterexample to induction if they were added to the proof."""

    by: tuple[str, ...]


@dataclass(frozen=True)
class InitialStateMismatch:
    """An initial state, with variable `values`, that is not initial in the `model` being compared against."""

    model: str
    values: tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class TransitionMismatch:
    """A final step that the `model` being compared against forbids. Each change is (variable, old, new)."""

    model: str
    changes: tuple[tuple[str, str, str], ...]


@dataclass(frozen=True)
class FairnessMismatch:
    """An execution that starves an action that the `model` being compared against declares fair."""

    model: str
    action: str


@dataclass(frozen=True)
class NeedsLoss:
    """A counterexample to a property that holds if the default `network` loses no message."""

    network: str


@dataclass(frozen=True)
class UnluckyPicks:
    """A counterexample that needs a certain order of the sets that these `actions` pick from."""

    actions: tuple[str, ...]


type TraceNote = (
    NeedsLoss
    | UnluckyPicks
    | HoldsBeforeCutoff
    | RunIsStuck
    | StarvedSteps
    | SuggestedFairness
    | FailsUnderAnyFairness
    | UnrecoverableStates
    | ScenarioCanContinue
    | CtiExcludedBy
    | InitialStateMismatch
    | TransitionMismatch
    | FairnessMismatch
)


def describe_note(note: TraceNote) -> str:
    match note:
        case HoldsBeforeCutoff(conditions, reason):
            cutoffs = [*conditions, *([] if reason is None else [inconclusive.describe_reason(reason)])]
            return f"every execution satisfies it before leaving the explored state space ({', '.join(cutoffs)})"
        case NeedsLoss(network):
            return f"{network} may lose a message that is not sent again; if yours never does, declare loss=False"
        case UnluckyPicks(actions):
            return f"the pick in {join_names(actions)} prevents progress, because {KEEPS_ITS_ORDER}"
        case RunIsStuck():
            return "no step can change the last state"
        case StarvedSteps(names, where):
            return _describe_starved(names, where)
        case SuggestedFairness(changes, verdict, assumption):
            fairness = " and ".join(
                f"{change} on {join_names(names)}" if names else change for change, names in changes
            )
            if assumption:
                return f"with {fairness} it would hold if {assumption}"
            return f"with {fairness} it would hold{'' if verdict == 'holds' else ' within the bounds'}"
        case FailsUnderAnyFairness():
            return "no fairness assumption on the actions would rule out all such counterexamples"
        case UnrecoverableStates(states):
            others = "" if states == 1 else f" and from {states - 1:,} other{'s' if states > 2 else ''}"
            return f"the goal is unreachable from this state{others}"
        case ScenarioCanContinue():
            return "the remaining steps of the scenario can follow"
        case CtiExcludedBy(by):
            return f"adding {join_names(by)} to the proof would exclude this counterexample to induction"
        case InitialStateMismatch(model, values):
            return f"{model} has no initial state with {', '.join(f'{name} = {value}' for name, value in values)}"
        case TransitionMismatch(model, changes):
            steps = ", and ".join(f"{name} goes from {old} to {new}" for name, old, new in changes)
            return f"{model} has no step in which {steps}"
        case FairnessMismatch(model, action):
            return f"the execution violates the fairness of {action} in {model}"
        case _:
            assert_never(note)


def _describe_starved(names: tuple[str, ...], where: Literal["at the end", "always", "again and again"]) -> str:
    overflow = f" and {len(names) - MAX_LISTED_NAMES} more" if len(names) > MAX_LISTED_NAMES else ""
    enabled = f"{', '.join(names[:MAX_LISTED_NAMES])}{overflow} {'are' if len(names) > 1 else 'is'} enabled"
    match where:
        case "at the end":
            return f"{enabled} in the last state, but no declared fairness forces a step"
        case "always":
            return f"{enabled} in every state of the loop but never taken"
        case "again and again":
            return f"{enabled} in some states of the loop but never taken"
        case _:
            assert_never(where)
