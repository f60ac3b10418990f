"""Why a proof has no answer: what z3 could not do, or was not asked."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.errors import listed
from quorate.data.fieldless import Fieldless


class NoTimeLeft(Fieldless):
    """The time for all questions was over before this one was answered."""


class QueryTimedOut(Fieldless):
    """The solver did not answer one question in its time."""


class NotDoneBeside(Fieldless):
    """z3 was asked beside a search, and not waited for any longer."""


class SolverDied(Fieldless):
    """The process of the solver ended by itself."""


@dataclass(frozen=True)
class SolverSaid:
    """The solver gives a reason of its own."""

    text: str


@dataclass(frozen=True)
class NoFormula:
    """`what` of the model has no formula."""

    what: str


class NumberMayOverflow(Fieldless):
    """z3 finds a step after which a number is too large for machine code."""


class MayBeBroken(Fieldless):
    """z3 finds a state that may break it; for any number of nodes it cannot say more."""


class BrokenElsewhere(Fieldless):
    """Another step breaks it, or may, so that this one was not asked about."""


class NotAsked(Fieldless):
    """Nobody came to ask."""


class RestsOnUnproved(Fieldless):
    """Every step keeps it if some other invariants hold, which are not proved."""


class FalseNearStart(Fieldless):
    """It is violated, by an initial state or a few steps later."""


class ReachableFailure(Fieldless):
    """A reachable step fails, and the induction covers only steps that succeed."""


@dataclass(frozen=True)
class NotInductive:
    """A step by `action` breaks it, from a state that may not be reachable."""

    action: str


@dataclass(frozen=True)
class ProvedForOne:
    """Proved for the model with the parameters in use, and not for every value of `unbounded`."""

    model: str
    unbounded: tuple[str, ...]


@dataclass(frozen=True)
class LongerRuns:
    """z3 was asked about runs of so many states only."""

    most: int


WhyUnproved: TypeAlias = (
    NoTimeLeft
    | QueryTimedOut
    | NotDoneBeside
    | SolverDied
    | SolverSaid
    | NoFormula
    | NumberMayOverflow
    | MayBeBroken
    | BrokenElsewhere
    | NotAsked
    | RestsOnUnproved
    | FalseNearStart
    | ReachableFailure
    | NotInductive
    | ProvedForOne
    | LongerRuns
)


def in_words(why: WhyUnproved) -> str:
    """The sentence, without its capital and full stop."""
    match why:
        case NoTimeLeft():
            return "no time was left"
        case QueryTimedOut():
            return "the time for one question ran out"
        case NotDoneBeside():
            return "it ran out of time"
        case SolverDied():
            return "the solver's process ended by itself"
        case SolverSaid(text):
            return f"z3 says: {text}"
        case NoFormula(what):
            return what
        case NumberMayOverflow():
            return "a number may go beyond 2**61"
        case MayBeBroken():
            return "z3 finds a state that may break it"
        case BrokenElsewhere():
            return "another step breaks it, or may"
        case NotAsked():
            return "not asked"
        case RestsOnUnproved():
            return "it rests on what is not proved"
        case FalseNearStart():
            return "an initial state, or one near it, violates it"
        case ReachableFailure():
            return "a step fails"
        case NotInductive(action):
            return f"not inductive: {action} breaks it from a state that the invariants and lemmas allow"
        case ProvedForOne(model, unbounded):
            return f"proved for {model}, but not for any {listed(unbounded)}"
        case LongerRuns(most):
            return f"runs of more than {most} states were not looked at"
        case _:
            assert_never(why)
