"""What became of a saved trace: why it is blocked, no longer shows what it showed, or cannot be judged."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.fieldless import Fieldless
from quorate.data.reasons import conformance

# -- a step cannot be taken


class NoStepThere(Fieldless):
    """The trace does not name the step, and none leads to its next state."""


@dataclass(frozen=True)
class DroppedByConstraint:
    """The step leads to a state that a constraint leaves out."""

    constraint: str


WhyBlocked: TypeAlias = (
    NoStepThere
    | DroppedByConstraint
    | conformance.StepBlocked
    | conformance.NoSuchMessage
    | conformance.NoSuchArguments
)


def blocked_in_words(why: WhyBlocked) -> str:
    """What is in the way of a step."""
    match why:
        case NoStepThere():
            return "no step leads to the state that was recorded"
        case DroppedByConstraint(constraint):
            return f"the constraint {constraint} drops the state it leads to"
        case _:
            return conformance.in_words(why)


# -- it runs to its end


@dataclass(frozen=True)
class TrueNow:
    """A property that was false is true: after the last step, in the whole run, or of a run that goes on for ever."""

    property: str
    where: Literal["after the step", "all along", "of it"]


@dataclass(frozen=True)
class FalseBefore:
    """The step breaks nothing, for the property is false before it."""

    property: str


@dataclass(frozen=True)
class ReachableNow:
    """What was out of reach can be reached from the last state."""

    property: str


@dataclass(frozen=True)
class NotAskedFor:
    """The last state is not one that a `@reachable` property asks for."""

    property: str


@dataclass(frozen=True)
class NoDeadlock:
    """The last state can be left by `action`."""

    action: str


@dataclass(frozen=True)
class NoLongerFails:
    """A step by an action does not fail, or a property can be evaluated (`is_property`)."""

    name: str
    is_property: bool = False


class ViolatesNothing(Fieldless):
    """It was a run of which nothing was said, and no property is false of it."""


@dataclass(frozen=True)
class LoopIsOpen:
    """The run does not come back to the state in which its loop begins; these variables differ. States count from 1."""

    state: int
    variables: tuple[str, ...]


@dataclass(frozen=True)
class LoopIsUnfair:
    """The loop puts off an action that is fair."""

    action: str


WhyGone: TypeAlias = (
    TrueNow
    | FalseBefore
    | ReachableNow
    | NotAskedFor
    | NoDeadlock
    | NoLongerFails
    | ViolatesNothing
    | LoopIsOpen
    | LoopIsUnfair
)


def gone_in_words(why: WhyGone) -> str:
    """What is so now."""
    match why:
        case TrueNow(name, where):
            return f"{name} is true {where}"
        case FalseBefore(name):
            return f"{name} is false before the step already"
        case ReachableNow(name):
            return f"{name} can be reached from its last state"
        case NotAskedFor(name):
            return f"its last state is not what {name} asks for"
        case NoDeadlock(action):
            return f"its last state is no deadlock: {action} can be taken there"
        case NoLongerFails(name, is_property):
            return f"{name} can be evaluated now" if is_property else f"{name} does not fail any more"
        case ViolatesNothing():
            return "it violates no property"
        case LoopIsOpen(state, variables):
            return f"it does not come back to state {state}: {', '.join(variables)} differ"
        case LoopIsUnfair(action):
            return f"it is not fair: {action} is put off for ever"
        case _:
            assert_never(why)


# -- nobody can say


class OtherModel(Fieldless):
    """The model has none of the variables of the trace."""


@dataclass(frozen=True)
class LacksName:
    """The model has no such action, property, or either of them; `near` asks whether another was meant."""

    model: str
    what: Literal["property", "action", "action and no property"]
    name: str
    near: str | None = None


@dataclass(frozen=True)
class OtherKind:
    """The property is of another kind than when the trace was saved."""

    property: str
    now: str
    recorded: str


@dataclass(frozen=True)
class LacksStart:
    """The model has no initial state."""

    model: str


@dataclass(frozen=True)
class NoSuchState:
    """The trace starts in a state that the model does not have: what is wrong with it."""

    wrong: str


@dataclass(frozen=True)
class UnknownTrace:
    """Another version of Quorate made the trace, of a `kind` that this one does not know."""

    kind: str


@dataclass(frozen=True)
class OnlyCutStep:
    """The last state is left by `action` only, which a bound cuts."""

    action: str


class NoFaultRecorded(Fieldless):
    """The trace is of a failing step, and does not say of which."""


class OnlyCheckOverflows(Fieldless):
    """Native Python computes with numbers that machine code cannot hold."""


@dataclass(frozen=True)
class ReachLeftOpen:
    """Whether the property can be reached would take more than so many states, or bounds leave it open."""

    property: str
    most: int


class NoLoop(Fieldless):
    """The trace has no loop, and the property is of whole runs."""


WhyUndecided: TypeAlias = (
    OtherModel
    | LacksName
    | OtherKind
    | LacksStart
    | NoSuchState
    | UnknownTrace
    | OnlyCutStep
    | NoFaultRecorded
    | OnlyCheckOverflows
    | ReachLeftOpen
    | NoLoop
)


def undecided_in_words(why: WhyUndecided) -> str:
    """Why it cannot be said what comes of the trace."""
    match why:
        case OtherModel():
            return "it is the trace of another model, whose variables are all others"
        case LacksName(model, what, name, near):
            return f"{model} has no {what} {name}{f'; {near}' if near else ''}"
        case OtherKind(name, now, recorded):
            return f"{name} is of the kind {now} now, and the trace is of the kind {recorded}"
        case LacksStart(model):
            return f"{model} has no initial state"
        case NoSuchState(wrong):
            return wrong
        case UnknownTrace(kind):
            return f"the trace is of the kind {kind}, which this Quorate does not know"
        case OnlyCutStep(action):
            return f"its last state is left by {action} only, which a bound cuts"
        case NoFaultRecorded():
            return "the trace does not say which step failed"
        case OnlyCheckOverflows():
            return "numbers beyond 2**61 fail in a check only: run `quorate check` again"
        case ReachLeftOpen(name, most):
            return f"bounds, or {most:,} states, leave open whether {name} can be reached"
        case NoLoop():
            return "the trace has no loop, so it says nothing about runs that never end"
        case _:
            assert_never(why)
