"""What speaks against a design, its promises or its tests. Each of these costs a receipt its ✓."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.errors import listed
from quorate.data.fieldless import Fieldless

# -- the design


@dataclass(frozen=True)
class BreaksPromise:
    """The check of the model found a run that breaks this promise, after so many steps."""

    broken: str
    steps: int


@dataclass(frozen=True)
class NotDecided:
    """The check of the model came to no answer, or had nothing to look at; `why` says so."""

    why: str


@dataclass(frozen=True)
class DeadActions:
    """These actions are possible in no state."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class Idle:
    """Something in the text has no effect; `what` says so."""

    what: str


@dataclass(frozen=True)
class HiddenByBound:
    """Some steps beyond a bound this promise is broken, and the search ends at the bound."""

    broken: str
    bound: str


@dataclass(frozen=True)
class BrokenAt:
    """The promise is broken as soon as one parameter has the next value, and nobody has written that down."""

    broken: str
    parameters: Mapping[str, object]


# -- its promises


class NothingPromised(Fieldless):
    """No property could ever be violated."""


@dataclass(frozen=True)
class TrueByDefinition:
    """The types alone make these promises true, whatever the steps do."""

    promises: tuple[str, ...]


@dataclass(frozen=True)
class NoticesNothing:
    """No small mistake in the text breaks these promises; so many were tried."""

    promises: tuple[str, ...]
    tried: int


@dataclass(frozen=True)
class NotAllTried:
    """It was not found out whether these promises notice anything: so many mistakes were tried in the time."""

    promises: tuple[str, ...]
    tried: int


# -- the tests of its code


@dataclass(frozen=True)
class TestEnds:
    """A test did not pass: it "failed", was "skipped", or there was an "error"."""

    test: str
    outcome: str


@dataclass(frozen=True)
class WithoutSchedules:
    """No test in these files has a model as its judge."""

    files: tuple[str, ...]


@dataclass(frozen=True)
class OfAnotherModel:
    """The judge of a test is another model."""

    test: str
    model: str


@dataclass(frozen=True)
class NothingIsLate:
    """All runs of a test are the same: nothing in it takes time."""

    test: str


@dataclass(frozen=True)
class TakesStepsItself:
    """A test reports all steps itself, and none is taken by the code."""

    test: str


@dataclass(frozen=True)
class NeverSeen:
    """The code never took these actions."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class NobodyReports:
    """The adapter hides these actions, nobody reported them, and a promise rests on what they do."""

    actions: tuple[str, ...]


OfCode: TypeAlias = (
    TestEnds | WithoutSchedules | OfAnotherModel | NothingIsLate | TakesStepsItself | NeverSeen | NobodyReports
)
Doubt: TypeAlias = (
    BreaksPromise
    | NotDecided
    | DeadActions
    | Idle
    | HiddenByBound
    | BrokenAt
    | NothingPromised
    | TrueByDefinition
    | NoticesNothing
    | NotAllTried
    | OfCode
)

KINDS: dict[type[Doubt], str] = {
    BreaksPromise: "BreaksPromise",
    NotDecided: "NotDecided",
    DeadActions: "DeadActions",
    Idle: "Idle",
    HiddenByBound: "HiddenByBound",
    BrokenAt: "BrokenAt",
    NothingPromised: "NothingPromised",
    TrueByDefinition: "TrueByDefinition",
    NoticesNothing: "NoticesNothing",
    NotAllTried: "NotAllTried",
    TestEnds: "TestEnds",
    WithoutSchedules: "WithoutSchedules",
    OfAnotherModel: "OfAnotherModel",
    NothingIsLate: "NothingIsLate",
    TakesStepsItself: "TakesStepsItself",
    NeverSeen: "NeverSeen",
    NobodyReports: "NobodyReports",
}
"""The value of `doubts[].kind` in a stored receipt, which must not change when a class is renamed."""


def in_words(doubt: Doubt) -> str:
    """The sentence, without its capital and full stop."""
    match doubt:
        case BreaksPromise(broken, steps):
            return f"{broken} fails after {steps} step{'' if steps == 1 else 's'}"
        case NotDecided(why):
            return why
        case DeadActions(actions):
            return f"{listed(actions)} can never happen"
        case Idle(what):
            return what
        case NothingPromised():
            return "nothing is promised that a step could break"
        case HiddenByBound(broken, bound):
            return f"{broken} fails right behind the bound {bound}"
        case BrokenAt(broken, parameters):
            at = listed([f"{name}={value}" for name, value in parameters.items()])
            subject = {"assertions": "an assertion", "no fault": "a step"}.get(broken, broken)
            return f"{subject} fails with {at}"
        case TrueByDefinition(promises):
            verb = "is" if len(promises) == 1 else "are"
            return f"{listed(promises)} {verb} true by definition, whatever the steps do"
        case NoticesNothing(promises, tried):
            verb = "notices" if len(promises) == 1 else "notice"
            return f"{listed(promises)} {verb} none of {tried} small mistakes"
        case NotAllTried(promises, tried):
            verb = "notices" if len(promises) == 1 else "notice"
            return f"whether {listed(promises)} {verb} anything is not known after {tried} small mistakes"
        case _:
            return _of_code(doubt)


def _of_code(doubt: OfCode) -> str:
    match doubt:
        case TestEnds(test, outcome):
            return f"{test} {'was ' * (outcome == 'skipped')}{'ends with an ' * (outcome == 'error')}{outcome}"
        case WithoutSchedules(files):
            return f"no test in {listed(files)} has a model as its judge"
        case OfAnotherModel(test, model):
            return f"{test} is judged by another model, {model}"
        case NothingIsLate(test):
            return f"{test} runs the same each time: nothing in it takes time"
        case TakesStepsItself(test):
            return f"{test} takes all steps itself, and never calls the code"
        case NeverSeen(actions):
            return f"the code never took {listed(actions)}"
        case NobodyReports(actions):
            return f"nobody says when the code takes {listed(actions)}, on which a promise rests"
        case _:
            assert_never(doubt)


def cure(doubt: Doubt) -> str | None:
    """What to do about it, where that is not plain."""
    match doubt:
        case DeadActions():
            return "mend its require, or take it out"
        case HiddenByBound():
            return "mend the design, or say with require why the step cannot happen"
        case BrokenAt(broken, parameters):
            at = ", ".join(f"{name!r}: {value!r}" for name, value in parameters.items())
            return (
                "fix the design; or, if it is not meant for that, say so in the model: "
                f"too_many = violates({broken!r}, found_at={{{at}}})"
            )
        case NothingPromised() | TrueByDefinition() | NoticesNothing():
            return "say what must not happen, in words that a wrong step could break"
        case WithoutSchedules():
            return "write a test with @schedules, or take it out of --code"
        case NothingIsLate():
            return "put `await pause(...)` into the stand-ins, on each side of a read"
        case TakesStepsItself():
            return "report steps where they take effect: in the code, or in a stand-in that the code calls"
        case NeverSeen():
            return "let a test do that, too"
        case NobodyReports():
            return "report them with step(...), and take them out of `hidden`"
        case _:
            return None
