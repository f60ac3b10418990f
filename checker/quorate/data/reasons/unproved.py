"""Reasons why a proof attempt is inconclusive."""

from dataclasses import dataclass

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless
from quorate.data.reasons import liveness


class NoTimeLeft(Fieldless):
    """A query that was unanswered when the overall time budget ran out."""


class QueryTimedOut(Fieldless):
    """A query that exceeded its own time limit."""


class StepLimitReached(Fieldless):
    """A query that used up z3's resource limit, which unlike a time limit is the same on every machine."""


class VacuityUndecided(Fieldless):
    """A proof that was stopped before any step was seen to leave the initial states."""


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


@dataclass(frozen=True)
class Mistranslated:
    """A proof that was withdrawn, because validation found the encoding of `subject` to be wrong."""

    subject: str


class NumberMayOverflow(Fieldless):
    """A step in which z3 found that an integer may exceed the range that the compiled search supports."""


class PossibleCti(Fieldless):
    """A possibly spurious counterexample in a parameterized proof."""


class OtherStepNotInductive(Fieldless):
    """A solver query that was skipped because another action already violates the property, or may violate it."""


class QuerySkipped(Fieldless):
    """A query that was never sent to the solver."""


class DependsOnUnproved(Fieldless):
    """A property that is inductive only relative to invariants that are not proved."""


@dataclass(frozen=True)
class UsesFalseLemma:
    lemma: str


class BaseCaseFails(Fieldless):
    """A property that is violated in an initial state or a few steps later."""


class ReachableFailure(Fieldless):
    """A reachable runtime error. It prevents a proof, because induction covers only steps that raise no error."""


class StepMayFail(Fieldless):
    """A proof's assumption that no step fails, which no finished search has confirmed at the given parameters."""


class AssertMayFail(Fieldless):
    """A written `assert` that is not proved for all the parameter values that the other proofs cover."""


@dataclass(frozen=True)
class SkippedUndecided:
    """The skipped properties that no search has decided."""

    names: tuple[str, ...]


class HistoryMayFail(Fieldless):
    """A possible runtime error in a history update, which would hide executions from the induction."""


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
class ValuesNotCovered:
    """A proof that had to cover all values of the parameters `capped`, but holds only under the `restrictions`."""

    capped: tuple[str, ...]
    restrictions: tuple[str, ...]


@dataclass(frozen=True)
class DepthBoundReached:
    """A bounded model check that covered only executions of up to `most` states."""

    most: int


UnprovedReason = (
    NoTimeLeft
    | QueryTimedOut
    | StepLimitReached
    | BackgroundProofTimedOut
    | VacuityUndecided
    | SolverDied
    | SolverGaveUp
    | NotEncodable
    | Mistranslated
    | NumberMayOverflow
    | PossibleCti
    | OtherStepNotInductive
    | QuerySkipped
    | DependsOnUnproved
    | UsesFalseLemma
    | BaseCaseFails
    | ReachableFailure
    | StepMayFail
    | AssertMayFail
    | SkippedUndecided
    | HistoryMayFail
    | NotInductive
    | ProvedForInstance
    | ValuesNotCovered
    | DepthBoundReached
    | liveness.LivenessReason
)


def describe_reason(reason: UnprovedReason) -> str:
    match reason:
        case NoTimeLeft():
            return "no time was left"
        case QueryTimedOut():
            return "a solver query timed out"
        case StepLimitReached():
            return "z3 gave up at its step limit"
        case VacuityUndecided():
            return "the vacuity check was cut short, and had found no step that leaves an initial state"
        case BackgroundProofTimedOut():
            return "the proof timed out"
        case SolverDied():
            return "the solver process exited unexpectedly"
        case SolverGaveUp(text):
            return f"z3 gave up: {text}"
        case NotEncodable(message):
            return message
        case Mistranslated(subject):
            return f"the proof is withdrawn, because Quorate mistranslates {subject}"
        case NumberMayOverflow():
            return "an integer may exceed 2**61"
        case PossibleCti():
            return "z3 found a possible counterexample to induction"
        case OtherStepNotInductive():
            return "skipped because another action may violate the property"
        case QuerySkipped():
            return "not checked"
        case DependsOnUnproved():
            return "the proof depends on an unproved invariant"
        case UsesFalseLemma(lemma):
            return f"the lemma {lemma} is false, and the proof fails without it"
        case BaseCaseFails():
            return "the base case fails: the property is violated in or shortly after an initial state"
        case ReachableFailure():
            return "a step fails"
        case StepMayFail():
            return (
                "the proof assumes that no step fails, and no search could confirm that at these parameters; "
                "add a lemma that excludes the failure, or use smaller parameters"
            )
        case AssertMayFail():
            return "an assert may fail at other sizes; add a lemma that implies it, or fix the sizes with -p"
        case SkippedUndecided(names):
            advice = "search further with `quorate check`, or name the properties to prove with `--only`"
            return f"a short search did not decide {join_names(names)}; {advice}"
        case HistoryMayFail():
            return "inductive, but a proof with history variables must also show that no history update fails"
        case NotInductive(action):
            return (
                f"not inductive: {action} violates the property from a state that satisfies the invariants and lemmas"
            )
        case ProvedForInstance(model, unbounded):
            return f"proved for {model}, but not for all values of {join_names(unbounded)}"
        case ValuesNotCovered(capped, restrictions):
            return (
                f"a proof for any {join_names(capped)} is required, but it covers only {join_names(restrictions)}: "
                "remove that limit from the model's declarations and `Assume`s, or give the parameter values"
            )
        case DepthBoundReached(depth):
            return f"runs of more than {depth} states were not checked"
        case _:
            # mypy verifies that only the reasons of `liveness` remain.
            return liveness.describe_reason(reason)
