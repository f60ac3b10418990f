"""Reasons why a proof attempt is inconclusive."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless


class NoTimeLeft(Fieldless):
    """A query that was unanswered when the overall time budget ran out."""


class QueryTimedOut(Fieldless):
    """A query that exceeded its own time limit."""


class BackgroundProofTimedOut(Fieldless):
    """A proof that ran concurrently with a search and did not finish in time."""


class SolverDied(Fieldless):
    """A solver process that exited unexpectedly."""


@dataclass(frozen=True)
class SolverGaveUp:
    """An "unknown" answer, with the solver's own reason in `text`."""

    text: str


@dataclass(frozen=True)
class NotEncodable:
    """A construct that has no SMT encoding. `what` is the message."""

    what: str


class NumberMayOverflow(Fieldless):
    """A step after which, according to z3, an integer may exceed the range of the compiled kernel."""


class PossibleCti(Fieldless):
    """A possibly spurious counterexample in a parameterized proof."""


class OtherStepNotInductive(Fieldless):
    """A query that was skipped because another step violates the property, or may violate it."""


class QuerySkipped(Fieldless):
    """A query that was never sent to the solver."""


class DependsOnUnproved(Fieldless):
    """A property that is inductive only relative to invariants that are not proved."""


class BaseCaseFails(Fieldless):
    """A property that is violated in an initial state or a few steps later."""


class ReachableFailure(Fieldless):
    """A reachable runtime error, which matters because induction covers only steps that succeed."""


@dataclass(frozen=True)
class NotInductive:
    """A property that `action` violates from a state that may be unreachable."""

    action: str


@dataclass(frozen=True)
class ProvedForInstance:
    """A property proved at the current parameter values, but not for all values of `unbounded`."""

    model: str
    unbounded: tuple[str, ...]


@dataclass(frozen=True)
class DepthBoundReached:
    """A bounded model check that covered only executions of up to `most` states."""

    most: int


UnprovedReason: TypeAlias = (
    NoTimeLeft
    | QueryTimedOut
    | BackgroundProofTimedOut
    | SolverDied
    | SolverGaveUp
    | NotEncodable
    | NumberMayOverflow
    | PossibleCti
    | OtherStepNotInductive
    | QuerySkipped
    | DependsOnUnproved
    | BaseCaseFails
    | ReachableFailure
    | NotInductive
    | ProvedForInstance
    | DepthBoundReached
)


def describe_reason(reason: UnprovedReason) -> str:
    match reason:
        case NoTimeLeft():
            return "no time was left"
        case QueryTimedOut():
            return "the time for one question ran out"
        case BackgroundProofTimedOut():
            return "it ran out of time"
        case SolverDied():
            return "the solver's process ended by itself"
        case SolverGaveUp(text):
            return f"z3 says: {text}"
        case NotEncodable(message):
            return message
        case NumberMayOverflow():
            return "a number may go beyond 2**61"
        case PossibleCti():
            return "z3 finds a state that may break it"
        case OtherStepNotInductive():
            return "another step breaks it, or may"
        case QuerySkipped():
            return "not asked"
        case DependsOnUnproved():
            return "it rests on what is not proved"
        case BaseCaseFails():
            return "an initial state, or one near it, violates it"
        case ReachableFailure():
            return "a step fails"
        case NotInductive(action):
            return f"not inductive: {action} breaks it from a state that the invariants and lemmas allow"
        case ProvedForInstance(model, unbounded):
            return f"proved for {model}, but not for any {join_names(unbounded)}"
        case DepthBoundReached(depth):
            return f"runs of more than {depth} states were not looked at"
        case _:
            assert_never(reason)
