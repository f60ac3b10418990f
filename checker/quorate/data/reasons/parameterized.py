"""Reasons why a proof or invariant inference failed."""

from dataclasses import dataclass
from typing import assert_never

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless
from quorate.data.reasons import inconclusive
from quorate.data.trace import Trace

# -- unproved obligations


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
    """An induction step that relied on `lemmas`, and has no proof now that they have failed."""

    property: str
    action: str
    lemmas: tuple[str, ...]


@dataclass(frozen=True)
class LemmaNotEncodable:
    property: str
    message: str


@dataclass(frozen=True)
class NotValidated:
    """An inductive property whose proof does not count, because its validation was interrupted or ran out of time."""

    property: str


type ProofGap = InitiationUnproved | ConsecutionUnproved | LemmaUnproved | LemmaNotEncodable | NotValidated


def describe_proof_gap(gap: ProofGap) -> str:
    match gap:
        case InitiationUnproved(name, reason):
            return f"{name} in the base case ({inconclusive.describe_reason(reason)})"
        case ConsecutionUnproved(name, action, reason):
            return f"{name} after {action} ({inconclusive.describe_reason(reason)})"
        case LemmaUnproved(name, action, lemmas):
            return f"{name} after {action} (relies on the unproved {join_names(lemmas)})"
        case LemmaNotEncodable(name, message):
            return f"{name} ({message})"
        case NotValidated(name):
            return f"{name} (inductive, but the validation of its encoding was stopped)"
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
class OnlyInstanceProved:
    """A property proved for the instance `model`, but not for all parameter values. `action` names the failing
    inductive step, and is empty if the base case fails."""

    property: str
    model: str
    action: str


class LemmasTimedOut(Fieldless):
    """Invariant inference that ran out of time."""


class LemmasStalled(Fieldless):
    """Invariant inference that stopped before the end of its default budget, because it made no progress."""


class LemmasUnconfirmed(Fieldless):
    """Lemmas were inferred, but the final proof that uses them did not succeed in the remaining time."""


type InferenceFailure = NoLemmaBlocksCti | OnlyInstanceProved | LemmasTimedOut | LemmasStalled | LemmasUnconfirmed


def describe_failure(failure: InferenceFailure) -> str:
    match failure:
        case NoLemmaBlocksCti(name, action, _):
            return f"no candidate lemma excludes a state from which {action} violates {name}"
        case OnlyInstanceProved(name, model, action):
            obligation = f"the inductive step for {action}" if action else "the base case"
            return f"{name} is proved for {model}, but the parameterized proof fails in {obligation}"
        case LemmasTimedOut():
            return "lemma inference ran out of time or was interrupted"
        case LemmasStalled():
            return "lemma inference stopped early because it made no progress; `--max-time 5m` searches for longer"
        case LemmasUnconfirmed():
            return "the inferred lemmas did not prove the properties within the time limit"
        case _:
            assert_never(failure)
