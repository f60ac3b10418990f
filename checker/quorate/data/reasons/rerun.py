"""Outcomes of replaying a saved trace: a step is blocked, the failure is gone, or the result is undecided."""

from dataclasses import dataclass
from typing import Literal, assert_never

from quorate.data.fieldless import Fieldless
from quorate.data.reasons import disabled_step

# -- a step is blocked


class NoMatchingStep(Fieldless):
    """A trace step without an action name, for which no step of the model leads to the recorded state."""


@dataclass(frozen=True)
class DroppedByConstraint:
    constraint: str


type BlockedReason = (
    NoMatchingStep
    | DroppedByConstraint
    | disabled_step.StepBlocked
    | disabled_step.NoSuchMessage
    | disabled_step.ArgumentsUnavailable
)


def describe_blocked(reason: BlockedReason) -> str:
    match reason:
        case NoMatchingStep():
            return "no step leads to the recorded state"
        case DroppedByConstraint(constraint):
            return f"its successor state violates the state constraint {constraint}"
        case _:
            return disabled_step.describe_disabled_step(reason)


# -- the trace replays, but the failure is gone


@dataclass(frozen=True)
class PropertyHoldsNow:
    """A formerly violated property that holds after the last step, throughout the trace, or on the lasso."""

    property: str
    where: Literal["after the step", "throughout the trace", "for this execution"]


@dataclass(frozen=True)
class PropertyFalseBeforeStep:
    property: str


@dataclass(frozen=True)
class ConditionNowReachable:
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
class LassoNotClosed:
    """A lasso that no longer returns to its loop `state` (1-based), because these `variables` differ."""

    state: int
    variables: tuple[str, ...]


@dataclass(frozen=True)
class LoopIsUnfair:
    action: str


type ResolvedReason = (
    PropertyHoldsNow
    | PropertyFalseBeforeStep
    | ConditionNowReachable
    | NoLongerWitness
    | NoDeadlock
    | NoLongerFails
    | ViolatesNothing
    | LassoNotClosed
    | LoopIsUnfair
)


def describe_not_reproduced(reason: ResolvedReason) -> str:
    match reason:
        case PropertyHoldsNow(name, where):
            return f"{name} holds {where}"
        case PropertyFalseBeforeStep(name):
            return f"{name} is already false before the step"
        case ConditionNowReachable(name):
            return f"{name} is reachable from the last state"
        case NoLongerWitness(name):
            return f"the last state no longer satisfies {name}"
        case NoDeadlock(action):
            return f"the last state is not a deadlock: {action} is enabled"
        case NoLongerFails(name, is_property):
            return f"{name} now evaluates without an error" if is_property else f"{name} no longer fails"
        case ViolatesNothing():
            return "the trace violates no property"
        case LassoNotClosed(state, variables):
            return f"the loop no longer returns to state {state}: the last state differs in {', '.join(variables)}"
        case LoopIsUnfair(action):
            return f"the loop violates the fairness of {action}"
        case _:
            assert_never(reason)


# -- the result is undecided


class UnrelatedModel(Fieldless):
    """A model that has none of the trace's variables."""


@dataclass(frozen=True)
class MissingFromModel:
    """An action or property of the trace that the model lacks. `hint` suggests a similar name."""

    model: str
    what: Literal["property", "action", "action or property", "such statement in"]
    name: str
    hint: str | None = None


@dataclass(frozen=True)
class MissingArgumentValue:
    """A recorded value that an `argument` no longer has, for example because the value was renamed."""

    step: int
    action: str
    argument: str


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
    """The only `action` that is enabled in the trace's last state is pruned by a bound."""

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


@dataclass(frozen=True)
class ReachableByPicks:
    property: str


class NotALasso(Fieldless):
    """A trace without a loop, which cannot decide a temporal property."""


type UndecidedReason = (
    UnrelatedModel
    | MissingFromModel
    | MissingArgumentValue
    | PropertyKindChanged
    | ModelCannotStart
    | InvalidStartState
    | UnknownTraceKind
    | OnlyPrunedStep
    | NoFaultRecorded
    | OverflowNotReplayable
    | ReachabilityUndecided
    | ReachableByPicks
    | NotALasso
)


def describe_undecided(reason: UndecidedReason) -> str:
    match reason:
        case UnrelatedModel():
            return "the trace belongs to a different model: the two have no variable in common"
        case MissingFromModel(model, category, name, hint):
            return f"{model} has no {category} {name}{f'; {hint}' if hint else ''}"
        case MissingArgumentValue(step, action, argument):
            return f"the argument {argument} of {action} can no longer have the value that step {step} recorded"
        case PropertyKindChanged(name, now, recorded):
            return f"the kind of {name} has changed from {recorded} to {now}"
        case ModelCannotStart(model):
            return f"{model} has no initial state"
        case InvalidStartState(message):
            return message
        case UnknownTraceKind(kind):
            return f"this version of Quorate does not support traces of kind {kind}"
        case OnlyPrunedStep(action):
            return f"every step from the last state, such as {action}, is pruned by a bound"
        case NoFaultRecorded():
            return "the trace does not record which step failed"
        case OverflowNotReplayable():
            return "an overflow beyond 2**61 cannot be replayed in Python: run `quorate check` again"
        case ReachabilityUndecided(name, limit):
            return f"the search for {name} hit a bound of the model or the limit of {limit:,} states"
        case ReachableByPicks(name):
            return f"the goal of {name} is reachable only by picks from sets, so only `quorate check` can decide it"
        case NotALasso():
            return "the trace has no loop, so it cannot decide a property of infinite executions"
        case _:
            assert_never(reason)
