"""Reasons why a parameterized proof or invariant inference failed."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.fieldless import Fieldless
from quorate.data.reasons import inconclusive
from quorate.data.trace import Trace

# -- parameterized proofs


@dataclass(frozen=True)
class InitiationUnproved:
    property: str
    why: inconclusive.InconclusiveReason


@dataclass(frozen=True)
class ConsecutionUnproved:
    property: str
    action: str
    why: inconclusive.InconclusiveReason


@dataclass(frozen=True)
class LemmaUnproved:
    property: str


ProofGap: TypeAlias = InitiationUnproved | ConsecutionUnproved | LemmaUnproved


def describe_gap(gap: ProofGap) -> str:
    match gap:
        case InitiationUnproved(name, reason):
            return f"{name} at the start ({inconclusive.describe_reason(reason)})"
        case ConsecutionUnproved(name, action, reason):
            return f"{name} after {action} ({inconclusive.describe_reason(reason)})"
        case LemmaUnproved(name):
            return f"{name}, which rests on a lemma without a proof"
        case _:
            assert_never(gap)


# -- invariant inference


@dataclass(frozen=True)
class NoLemmaBlocksCti:
    """A counterexample to induction (`trace`) whose first state no candidate lemma excludes."""

    property: str
    action: str
    trace: Trace


@dataclass(frozen=True)
class NotGeneralized:
    """A property proved only for the instance `model`. The general proof fails at `action`, or initially if empty."""

    property: str
    model: str
    action: str


class LemmasTimedOut(Fieldless):
    """Invariant inference that ran out of time."""


class LemmasUnconfirmed(Fieldless):
    """Inferred lemmas with which the confirming proof did not succeed in the remaining time."""


InferenceFailure: TypeAlias = NoLemmaBlocksCti | NotGeneralized | LemmasTimedOut | LemmasUnconfirmed


def describe_failure(failure: InferenceFailure) -> str:
    match failure:
        case NoLemmaBlocksCti(name, action, _):
            return f"nothing in the model's own words rules out a state in which {action} breaks {name}"
        case NotGeneralized(name, model, action):
            return f"{name} is proved for {model}, and not for any number: {_describe_step(action)} stands in the way"
        case LemmasTimedOut():
            return "the search for what else is always true took all its time"
        case LemmasUnconfirmed():
            return "what was found does not prove the properties in the time given"
        case _:
            assert_never(failure)


def _describe_step(action: str) -> str:
    return f"the step {action}" if action else "the initial state"
