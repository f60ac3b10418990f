"""Reasons for an inconclusive verdict: the events that stop a search or a proof early."""

from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Literal, assert_never

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless
from quorate.data.property_kinds import PropertyKind

if TYPE_CHECKING:
    from quorate.data.reasons.unproved import UnprovedReason
    from quorate.data.trace import Trace

type LimitKind = Literal["states", "depth", "time", "memory"]
type StopCause = Literal["interrupted", "states", "depth", "time", "memory", "disk", "walks", "other"]


@dataclass(frozen=True)
class Interrupted:
    """An interruption by Ctrl-C or by the caller. `at_start` means during the enumeration of initial states.
    `running` is the name and the line of any interpreted code that had to be aborted."""

    at_start: bool = False
    running: str | None = None


@dataclass(frozen=True)
class LimitReached:
    """A limit of `most` states, BFS levels, seconds or bytes that stopped a check. `at` is the phase: initial states,
    search, building the transition graph for temporal properties, or `--audit`. `running` is as in `Interrupted`."""

    limit: LimitKind
    most: float
    at: Literal["start", "search", "graph", "audit"] = "search"
    running: str | None = None


@dataclass(frozen=True)
class StateCountOverflow:
    most: int


@dataclass(frozen=True)
class OutOfMemory:
    """A failed allocation. `said` is the system's message; `for_graph` is True if the transition graph needed it."""

    said: str = ""
    for_graph: bool = False


@dataclass(frozen=True)
class DiskFailure:
    """An I/O error in the search directory `path`. `said` is the system's message, or None if the disk is full."""

    path: str
    said: str | None = None


class NoWorkersLeft(Fieldless):
    """The loss of all worker processes or machines."""


class StoppedAtViolation(Fieldless):
    """A search that stopped at the first violation, as it does by default."""


@dataclass(frozen=True)
class StoppedAtFault:
    action: str


@dataclass(frozen=True)
class NumberTooLarge:
    """An integer at a source line that exceeds the range of the compiled kernel."""

    file: str
    line: int


class RunHasTooManyMessages(Fieldless):
    """A run that sends more distinct messages than a kernel, or the capacity of their network, can hold."""


@dataclass(frozen=True)
class NeedsCapacity:
    """A property that only the exact search decides, on a `network` with too many possible messages for it."""

    network: str


@dataclass(frozen=True)
class SendAlwaysPruned:
    """A send at `location` that `action` reaches only in steps that a capacity prunes. `remedies` raise it.

    Without an `action`, the bound of the network at `location` prunes an initial state.
    """

    action: str | None
    location: str
    remedies: tuple[str, ...]


@dataclass(frozen=True)
class UndecidedUnderLoss:
    """A temporal property that holds if the `network` loses no message. `why` says what kept it from being decided
    under fair loss: an obstacle in the model, or the reason why that search or proof ended."""

    network: str
    why: str | InconclusiveReason


class EvaluationFailed(Fieldless):
    """A property that cannot be evaluated in some state, so that later states were not checked."""


SCENARIO_CONSTRAINT = "the_given_steps"
"""The name of the constraint that restricts a search to an `--along` scenario."""


@dataclass(frozen=True)
class BoundsHit:
    """A temporal property is undecided because the model's bounds pruned states that it depends on."""

    conditions: tuple[str, ...]


@dataclass(frozen=True)
class TemporalUndecided:
    """A temporal property of the given `kind` that is undecided because the search was incomplete (`why`).

    `run` reaches a bound while the property is pending, or a state that cannot recover within the bounds.
    """

    why: InconclusiveReason
    kind: PropertyKind
    run: Trace | None = field(default=None, compare=False, repr=False)


@dataclass(frozen=True)
class MayNotComeToRest:
    """A cycle of `actions` in which a property may stay pending. The covering search cannot decide if it is fair.

    `run` is an unfair run along it, if one was found.
    """

    actions: tuple[str, ...]
    run: Trace | None = field(default=None, compare=False, repr=False)


@dataclass(frozen=True)
class NeedsLuck:
    """A property that holds if these `actions` pick the right elements of their sets, and for which no order of the
    sets was found that violates it."""

    actions: tuple[str, ...]


class FormulaTooLong(Fieldless):
    """An LTL formula with too many temporal obligations to translate."""


@dataclass(frozen=True)
class TooManyLabels:
    """A state graph that needs `count` edge labels, of which `action` needs the most."""

    count: int
    limit: int
    action: str


@dataclass(frozen=True)
class ScenarioUnfinished:
    """A scenario search that stopped (`why`) before it reached the step with this 1-based `number`."""

    why: InconclusiveReason
    number: int
    step: str


class FailsOutsideScenario(Fieldless):
    """The search could not continue because of a failure in executions that do not complete the user's scenario."""


class NeedsExhaustiveSearch(Fieldless):
    """A temporal property, which random simulation cannot check."""


@dataclass(frozen=True)
class OnlySimulated:
    """A simulation of `count` random walks, which is never exhaustive and may have been interrupted."""

    count: int
    longest: int
    is_interrupted: bool = False


@dataclass(frozen=True)
class SolverStopped:
    """A bounded model check that stopped early for the reason `why`, after covering executions of `depth` states."""

    why: InconclusiveReason
    depth: int


StopReason = (
    Interrupted
    | LimitReached
    | StateCountOverflow
    | OutOfMemory
    | DiskFailure
    | NoWorkersLeft
    | StoppedAtViolation
    | StoppedAtFault
    | NumberTooLarge
    | RunHasTooManyMessages
    | NeedsCapacity
    | SendAlwaysPruned
    | UndecidedUnderLoss
    | EvaluationFailed
    | BoundsHit
    | TemporalUndecided
    | MayNotComeToRest
    | NeedsLuck
    | FormulaTooLong
    | TooManyLabels
    | ScenarioUnfinished
    | FailsOutsideScenario
    | NeedsExhaustiveSearch
    | OnlySimulated
    | SolverStopped
)
type InconclusiveReason = StopReason | UnprovedReason


def stop_cause(reason: InconclusiveReason) -> StopCause:
    match reason:
        case Interrupted() | OnlySimulated(is_interrupted=True):
            return "interrupted"
        case LimitReached(limit):
            return limit
        case StateCountOverflow():
            return "states"
        case OutOfMemory():
            return "memory"
        case DiskFailure():
            return "disk"
        case OnlySimulated():
            return "walks"
        case TemporalUndecided(inner) | ScenarioUnfinished(inner) | SolverStopped(inner):
            return stop_cause(inner)
        case UndecidedUnderLoss(_, why) if not isinstance(why, str):
            return stop_cause(why)
        case _:
            return "other"


def describe_reason(reason: InconclusiveReason) -> str:
    # Imported lazily, because a conclusive check does not need the reasons of proofs.
    from quorate.data.reasons import unproved

    match reason:
        case Interrupted(running=str(running)) | LimitReached(running=str(running)):
            return f"{describe_reason(replace(reason, running=None))} while {running} was running"
        case Interrupted(at_start):
            return "interrupted while enumerating initial states" if at_start else "interrupted"
        case LimitReached():
            return _describe_limit(reason)
        case StateCountOverflow(limit):
            return f"the state space exceeds the maximum of {limit:,} states"
        case OutOfMemory(_, for_graph=True):
            return "out of memory while building the transition graph"
        case OutOfMemory(message):
            return f"out of memory: {message}" if message else "out of memory"
        case DiskFailure(path, None):
            return f"the disk is full ({path})"
        case DiskFailure(path, message):
            return f"cannot read or write a file: {message} ({path})"
        case NoWorkersLeft():
            return "all workers were lost"
        case StoppedAtViolation():
            return "the search stopped at the first violation"
        case StoppedAtFault(action):
            return f"the search stopped at an error in {action}"
        case NumberTooLarge(file, line):
            return f"an integer at {file}:{line} exceeds 2**61, the limit of the compiled search"
        case RunHasTooManyMessages():
            return "a run sends too many distinct messages to be stored; give the network a large capacity="
        case NeedsCapacity(network):
            return f"only the exact search decides this property, and it needs a capacity= for {network}"
        case SendAlwaysPruned(None, location, remedies):
            return f"an initial state exceeds the bound of the network at {location}; try {join_names(remedies)}"
        case SendAlwaysPruned(action, location, remedies):
            problem = f"the capacity prunes every step of {action} that reaches the send at {location}"
            return f"{problem}; try {join_names(remedies)}"
        case UndecidedUnderLoss():
            return _describe_undecided_under_loss(reason)
        case EvaluationFailed():
            return "the property cannot be evaluated in some state, so later states were not checked"
        case BoundsHit(conditions):
            return f"a bound was hit: {', '.join(conditions)}"
        case TemporalUndecided(BoundsHit((condition,))) if condition == SCENARIO_CONSTRAINT:
            return "the verdict depends on runs outside the --along scenario, which were not explored"
        case TemporalUndecided(_, kind, run) if run is not None and kind != "recoverable":
            return "no violation lies within the bounds, but a run reaches one while the property is pending"
        case MayNotComeToRest(actions):
            return f"{join_names(actions)} may repeat forever, and covering cannot decide whether that is fair"
        case TemporalUndecided(inner, kind):
            return f"{describe_reason(inner)}; {_describe_undecided(kind)}"
        case NeedsLuck(actions):
            problem = f"the verdict may depend on which element of a set is picked in {join_names(actions)}"
            return f"{problem}; make the pick an argument of the action, with require(x in the_set)"
        case FormulaTooLong():
            return "the temporal formula is too large; split it into several properties"
        case TooManyLabels(count, limit, action):
            problem = f"the state graph must distinguish {count:,} argument combinations (the limit is {limit:,})"
            return f"{problem}; lower a parameter, or remove some arguments of {action} from fair_per"
        case ScenarioUnfinished(inner, number, step):
            return f"{describe_reason(inner)}; step {number} of the scenario, {step}, was not reached"
        case FailsOutsideScenario():
            return "a failure in runs that do not complete the scenario kept the search from continuing"
        case NeedsExhaustiveSearch():
            return "simulation does not check temporal properties; use `quorate check`"
        case OnlySimulated(count, longest):
            return f"{count:,} walk{'' if count == 1 else 's'} of up to {longest:,} step{'' if longest == 1 else 's'}"
        case SolverStopped(unproved.SolverGaveUp(text), depth):
            return f"z3 gave up ({text}) after checking runs of {depth} states"
        case SolverStopped(inner, depth):
            return f"{describe_reason(inner)} after checking runs of {depth} states"
        case _:
            # mypy verifies that only the reasons of `unproved` remain.
            return unproved.describe_reason(reason)


def _describe_undecided_under_loss(reason: UndecidedUnderLoss) -> str:
    no_loss = "loss=False if every message arrives, and old ones keep arriving"
    if isinstance(reason.why, str):
        loss = "loss=True if a message can vanish, and only one that is sent again and again must arrive"
        return f"it depends on whether {reason.network} loses messages, and {reason.why}. Declare {loss}; or {no_loss}"
    unfinished = f"it holds if {reason.network} loses no message, but is undecided under loss"
    return f"{unfinished}: {describe_reason(reason.why)}. Declare {no_loss}"


def _describe_limit(reason: LimitReached) -> str:
    amount = f"{reason.most:g}" if reason.limit == "time" else f"{int(reason.most):,}"
    match reason.limit:
        case "states":
            suffix = " by initial states alone" if reason.at == "start" else ""
            return f"the limit of {amount} states was reached{suffix}"
        case "depth":
            return f"the depth limit of {int(reason.most)} was reached"
        case "time":
            phases = {"start": " while enumerating initial states", "audit": " during the audit"}
            return f"the time limit of {amount} s was reached{phases.get(reason.at, '')}"
        case "memory":
            outcome = "leaves no room for the transition graph" if reason.at == "graph" else "was reached"
            return f"the memory limit of {amount} bytes {outcome}"
        case _:
            assert_never(reason.limit)


def _describe_undecided(kind: PropertyKind) -> str:
    match kind:
        case "eventually_always":
            return "no explored loop violates the property, but some runs continue further"
        case "recoverable":
            return "some states cannot reach the goal within the explored state space"
        case "temporal":
            return "the verdict depends on runs that leave the explored state space"
    return "some runs leave the explored state space and may still satisfy the property"
