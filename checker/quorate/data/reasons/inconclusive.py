"""Why nothing is known: what ended a search or a proof early."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.fieldless import Fieldless
from quorate.data.reasons import unproved

LimitKind: TypeAlias = Literal["states", "depth", "time", "memory"]
Cause: TypeAlias = Literal["interrupted", "states", "depth", "time", "memory", "disk", "walks", "other"]


@dataclass(frozen=True)
class Interrupted:
    """By Ctrl-C, or by whoever called; perhaps while the initial states were made (`at_start`)."""

    at_start: bool = False


@dataclass(frozen=True)
class LimitReached:
    """A limit was reached: so many states, levels, seconds or bytes. `at` says what was under way: the initial states,
    the search, the graph of all steps that properties of runs need, or the second look at states of `--audit`."""

    limit: LimitKind
    most: float
    at: Literal["start", "search", "graph", "audit"] = "search"


@dataclass(frozen=True)
class TooManyToCount:
    """There are more states than the counters hold."""

    most: int


@dataclass(frozen=True)
class OutOfMemory:
    """The system refused memory, and may have `said` why; perhaps to the graph of all steps."""

    said: str = ""
    for_graph: bool = False


@dataclass(frozen=True)
class DiskFails:
    """A file of the search in the folder `path` cannot be written or read; None for `said`: the disk is full."""

    path: str
    said: str | None = None


class NoWorkersLeft(Fieldless):
    """The processes or machines that searched are gone."""


class StoppedAtViolation(Fieldless):
    """Something is violated, and nobody asked to go on."""


@dataclass(frozen=True)
class StoppedAtFault:
    """A step by `action` fails, so that the search could not go on."""

    action: str


@dataclass(frozen=True)
class NumberTooLarge:
    """A number at a line goes beyond what machine code computes with."""

    file: str
    line: int


class NotEvaluated(Fieldless):
    """A property cannot be evaluated in some state, so that the states after it were not looked at."""


GIVEN_STEPS = "the_given_steps"
"""The condition that keeps a search to the steps that it is to go along."""


@dataclass(frozen=True)
class BoundsMet:
    """Bounds of the model left out what would decide a property of runs."""

    conditions: tuple[str, ...]


@dataclass(frozen=True)
class RunsGoOn:
    """What ended the search (`why`) leaves a property of runs open. `kind` is that of the property."""

    why: WhyUnknown
    kind: str


class FormulaTooLong(Fieldless):
    """A temporal formula speaks of too many things that are to come."""


@dataclass(frozen=True)
class StepNotSeen:
    """A search along a sequence of steps ended (`why`) before this one happened; they are counted from 1."""

    why: WhyUnknown
    number: int
    step: str


class OnlyInOtherRuns(Fieldless):
    """Something fails in runs that do not take all steps of a sequence, behind which the search could not go on."""


class NotByWalks(Fieldless):
    """Random walks do not look at properties of whole runs."""


@dataclass(frozen=True)
class OnlyWalks:
    """There were `count` random walks, which never see everything; perhaps fewer than were to be taken."""

    count: int
    longest: int
    is_interrupted: bool = False


@dataclass(frozen=True)
class SolverStopped:
    """What ended (`why`) a search by z3, which had looked at all runs of so many states."""

    why: WhyUnknown
    depth: int


WhyUnknown: TypeAlias = (
    Interrupted
    | LimitReached
    | TooManyToCount
    | OutOfMemory
    | DiskFails
    | NoWorkersLeft
    | StoppedAtViolation
    | StoppedAtFault
    | NumberTooLarge
    | NotEvaluated
    | BoundsMet
    | RunsGoOn
    | FormulaTooLong
    | StepNotSeen
    | OnlyInOtherRuns
    | NotByWalks
    | OnlyWalks
    | SolverStopped
    | unproved.WhyUnproved
)


def cause_of(why: WhyUnknown) -> Cause:
    """What ended it, in one word for programs."""
    match why:
        case Interrupted() | OnlyWalks(is_interrupted=True):
            return "interrupted"
        case LimitReached(limit):
            return limit
        case TooManyToCount():
            return "states"
        case OutOfMemory():
            return "memory"
        case DiskFails():
            return "disk"
        case OnlyWalks():
            return "walks"
        case RunsGoOn(inner) | StepNotSeen(inner) | SolverStopped(inner):
            return cause_of(inner)
        case _:
            return "other"


def in_words(why: WhyUnknown) -> str:
    """The sentence, without its capital and full stop."""
    match why:
        case Interrupted(at_start):
            return "interrupted while initial states were made" if at_start else "interrupted"
        case LimitReached():
            return _spent(why)
        case TooManyToCount(most):
            return f"there are over {most:,} states, too many to be counted"
        case OutOfMemory(_, for_graph=True):
            return "out of memory for the graph of all steps"
        case OutOfMemory(said):
            return f"out of memory: {said}" if said else "out of memory"
        case DiskFails(path, None):
            return f"the disk is full ({path})"
        case DiskFails(path, said):
            return f"a file cannot be written or read: {said} ({path})"
        case NoWorkersLeft():
            return "the workers were lost"
        case StoppedAtViolation():
            return "the search stopped at the first violation"
        case StoppedAtFault(action):
            return f"the search ended where {action} fails"
        case NumberTooLarge(file, line):
            return f"a number at {file}:{line} goes beyond 2**61, which the kernel cannot hold"
        case NotEvaluated():
            return "it cannot be evaluated in some state, and later states were not looked at"
        case BoundsMet(conditions):
            return f"a bound was hit: {', '.join(conditions)}"
        case RunsGoOn(BoundsMet((condition,))) if condition == GIVEN_STEPS:
            return "the answer depends on runs that leave these steps, which were not followed"
        case RunsGoOn(inner, kind):
            return f"{in_words(inner)}; {_left_open(kind)}"
        case FormulaTooLong():
            return "the formula is too long; several short ones can be decided, each as a promise of its own"
        case StepNotSeen(inner, number, step):
            return f"{in_words(inner)}; step {number} of the sequence, {step}, did not happen"
        case OnlyInOtherRuns():
            return "it fails in runs that do not take all of these steps, and the search could not go on beyond them"
        case NotByWalks():
            return "random walks do not look at properties of runs; `quorate check` does"
        case OnlyWalks(count, longest):
            return f"{count:,} walks of up to {longest:,} steps"
        case SolverStopped(unproved.SolverSaid(text), depth):
            return f"z3 gave up ({text}) after runs of {depth} states"
        case SolverStopped(inner, depth):
            return f"{in_words(inner)} after runs of {depth} states"
        case _:
            # only these are left, as mypy sees
            return unproved.in_words(why)


def _spent(why: LimitReached) -> str:
    most = f"{why.most:g}" if why.limit == "time" else f"{int(why.most):,}"
    match why.limit:
        case "states":
            by = " by initial states alone" if why.at == "start" else ""
            return f"the limit of {most} states was reached{by}"
        case "depth":
            return f"the depth limit of {int(why.most)} was reached"
        case "time":
            when = {"start": " while initial states were made", "audit": " while states were looked at again"}
            return f"the time limit of {most} s was reached{when.get(why.at, '')}"
        case "memory":
            end = "leaves no room for the graph of all steps" if why.at == "graph" else "was reached"
            return f"the memory limit of {most} bytes {end}"
        case _:
            assert_never(why.limit)


def _left_open(kind: str) -> str:
    """What may happen behind the bounds of a search to a property of runs."""
    match kind:
        case "eventually_always":
            return "no loop up to there violates the property, but runs go on"
        case "recoverable":
            return "some states reach the condition only beyond it, or never"
        case "temporal":
            return "the answer depends on runs that go on beyond it"
    return "some runs go on beyond it, and may still satisfy the property"
