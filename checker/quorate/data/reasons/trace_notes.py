"""Notes that accompany a trace or a temporal verdict, such as missing fairness or a refinement mismatch."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless
from quorate.data.reasons import inconclusive

MAX_LISTED_NAMES = 3
FAIRNESS_NOTE = re.compile(
    r"^with .* (it would hold|the check would be inconclusive)|^no fairness assumption"
    r"|(no declared fairness forces a step|of the loop but never taken)$"
)


@dataclass(frozen=True)
class HoldsBeforeCutoff:
    """A note that a temporal property holds on the explored part of every execution. The search was cut off by the
    model bounds in `conditions`, or for the reason `why`."""

    conditions: tuple[str, ...]
    why: inconclusive.InconclusiveReason | None


class RunIsStuck(Fieldless):
    """An execution that ends in a state that no step changes."""


@dataclass(frozen=True)
class StarvedSteps:
    """Steps or actions that a counterexample never takes although they are enabled. `where` says when they are enabled:
    in the last state, throughout the loop, or in part of it."""

    names: tuple[str, ...]
    where: Literal["at the end", "always", "again and again"]


@dataclass(frozen=True)
class SuggestedFairness:
    """Additional fairness that would rule out every counterexample and lead to `verdict`. `changes` pairs each
    declaration with the actions that need it."""

    changes: tuple[tuple[str, tuple[str, ...]], ...]
    verdict: Literal["holds", "holds within bounds", "inconclusive"]


class FailsUnderAnyFairness(Fieldless):
    """A property that fails under any fairness assumption on the actions."""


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


TraceNote: TypeAlias = (
    HoldsBeforeCutoff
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
        case RunIsStuck():
            return "no step can change the last state"
        case StarvedSteps(names, where):
            return _describe_starved(names, where)
        case SuggestedFairness(changes, verdict):
            fairness = " and ".join(
                f"{change} on {join_names(names)}" if names else change for change, names in changes
            )
            if verdict == "inconclusive":
                return f"with {fairness} the check would be inconclusive, as executions leave the explored states"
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


def is_about_fairness(text: str) -> bool:
    """Return True if `text` describes starved steps, or the effect of more fairness."""
    return FAIRNESS_NOTE.search(text) is not None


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
