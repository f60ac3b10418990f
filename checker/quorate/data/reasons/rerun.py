"""Outcomes of replaying a saved trace: a step is blocked, the failure is gone, or the result is undecided."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.fieldless import Fieldless
from quorate.data.reasons import conformance

# -- a step is blocked


class NoMatchingStep(Fieldless):
    """An unnamed step in the trace whose recorded state is not a successor of the current state."""


@dataclass(frozen=True)
class DroppedByConstraint:
    constraint: str


BlockedReason: TypeAlias = (
    NoMatchingStep
    | DroppedByConstraint
    | conformance.StepBlocked
    | conformance.NoSuchMessage
    | conformance.NoSuchArguments
)


def describe_blocked(reason: BlockedReason) -> str:
    match reason:
        case NoMatchingStep():
            return "no step leads to the state that was recorded"
        case DroppedByConstraint(constraint):
            return f"the constraint {constraint} drops the state it leads to"
        case _:
            return conformance.describe_rejection(reason)


# -- the trace replays, but the failure is gone


@dataclass(frozen=True)
class PropertyHoldsNow:
    """A formerly violated property that holds after the last step, throughout the trace, or on the lasso."""

    property: str
    where: Literal["after the step", "all along", "of it"]


@dataclass(frozen=True)
class FalseBeforeStep:
    property: str


@dataclass(frozen=True)
class ReachableNow:
    """A formerly unreachable condition that is now reachable from the last state."""

    property: str


@dataclass(frozen=True)
class NoLongerWitness:
    """A trace whose last state no longer satisfies its `@reachable` property."""

    property: str


@dataclass(frozen=True)
class NoDeadlock:
    """A former deadlock state in which `action` is now enabled."""

    action: str


@dataclass(frozen=True)
class NoLongerFails:
    """An action, or a property if `is_property`, that no longer raises a runtime error."""

    name: str
    is_property: bool = False


class ViolatesNothing(Fieldless):
    """A trace that was saved without a violation and still violates no property."""


@dataclass(frozen=True)
class LoopIsOpen:
    """A lasso that no longer returns to its loop `state` (1-based), because these `variables` differ."""

    state: int
    variables: tuple[str, ...]


@dataclass(frozen=True)
class LoopIsUnfair:
    action: str


ResolvedReason: TypeAlias = (
    PropertyHoldsNow
    | FalseBeforeStep
    | ReachableNow
    | NoLongerWitness
    | NoDeadlock
    | NoLongerFails
    | ViolatesNothing
    | LoopIsOpen
    | LoopIsUnfair
)


def describe_resolved(reason: ResolvedReason) -> str:
    match reason:
        case PropertyHoldsNow(name, where):
            return f"{name} is true {where}"
        case FalseBeforeStep(name):
            return f"{name} is false before the step already"
        case ReachableNow(name):
            return f"{name} can be reached from its last state"
        case NoLongerWitness(name):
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
            assert_never(reason)


# -- the result is undecided


class UnrelatedModel(Fieldless):
    """A model that has none of the trace's variables."""


@dataclass(frozen=True)
class MissingFromModel:
    """An action or property of the trace that the model lacks. `hint` suggests a similar name."""

    model: str
    what: Literal["property", "action", "action and no property"]
    name: str
    hint: str | None = None


@dataclass(frozen=True)
class PropertyKindChanged:
    property: str
    now: str
    recorded: str


@dataclass(frozen=True)
class ModelCannotStart:
    model: str


@dataclass(frozen=True)
class InvalidStartState:
    """A trace whose first state is not a state of the model."""

    message: str


@dataclass(frozen=True)
class UnknownTraceKind:
    """A trace of a `kind` that only another version of Quorate supports."""

    kind: str


@dataclass(frozen=True)
class OnlyPrunedStep:
    """A last state whose only enabled `action` is pruned by a bound."""

    action: str


class NoFaultRecorded(Fieldless):
    """A trace of a runtime error that does not record the failing step."""


class OverflowNotReplayable(Fieldless):
    """An overflow in the compiled kernel, which Python's unbounded integers cannot reproduce."""


@dataclass(frozen=True)
class ReachabilityUndecided:
    """A reachability check that hit a model bound or the limit of `max_states`."""

    property: str
    max_states: int


class NotALasso(Fieldless):
    """A trace without a loop, which cannot decide a temporal property."""


UndecidedReason: TypeAlias = (
    UnrelatedModel
    | MissingFromModel
    | PropertyKindChanged
    | ModelCannotStart
    | InvalidStartState
    | UnknownTraceKind
    | OnlyPrunedStep
    | NoFaultRecorded
    | OverflowNotReplayable
    | ReachabilityUndecided
    | NotALasso
)


def describe_undecided(reason: UndecidedReason) -> str:
    match reason:
        case UnrelatedModel():
            return "it is the trace of another model, whose variables are all others"
        case MissingFromModel(model, category, name, hint):
            return f"{model} has no {category} {name}{f'; {hint}' if hint else ''}"
        case PropertyKindChanged(name, now, recorded):
            return f"{name} is of the kind {now} now, and the trace is of the kind {recorded}"
        case ModelCannotStart(model):
            return f"{model} has no initial state"
        case InvalidStartState(message):
            return message
        case UnknownTraceKind(kind):
            return f"the trace is of the kind {kind}, which this Quorate does not know"
        case OnlyPrunedStep(action):
            return f"its last state is left by {action} only, which a bound cuts"
        case NoFaultRecorded():
            return "the trace does not say which step failed"
        case OverflowNotReplayable():
            return "numbers beyond 2**61 fail in a check only: run `quorate check` again"
        case ReachabilityUndecided(name, limit):
            return f"bounds, or {limit:,} states, leave open whether {name} can be reached"
        case NotALasso():
            return "the trace has no loop, so it says nothing about runs that never end"
        case _:
            assert_never(reason)
