"""Findings against a design, its properties or its conformance tests. Any finding makes a receipt fail."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import assert_never

from quorate.data.errors import join_names
from quorate.data.fieldless import Fieldless

# -- the design


@dataclass(frozen=True)
class PropertyViolated:
    """A violation of the property `broken`, with a counterexample of `steps` steps."""

    broken: str
    steps: int


@dataclass(frozen=True)
class CheckUndecided:
    """A model check that was inconclusive or vacuous. `why` is the message."""

    why: str


@dataclass(frozen=True)
class DeadActions:
    """Actions that are enabled in no reachable state."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class IneffectiveCode:
    """A part of the model's source that has no effect. `what` is the message."""

    what: str


@dataclass(frozen=True)
class HiddenByBound:
    """A violation a few steps beyond `bound`, which the bounded search misses."""

    broken: str
    bound: str


@dataclass(frozen=True)
class ViolatedAtLargerParameter:
    """An unexpected violation or failing step at other parameter values than the receipt's."""

    broken: str
    parameters: Mapping[str, object]
    is_network_full: bool = False


# -- the properties


class NoFalsifiableProperty(Fieldless):
    """A model in which no property could ever be violated."""


@dataclass(frozen=True)
class TrueByDefinition:
    """Properties that the types alone imply, regardless of the actions."""

    properties: tuple[str, ...]


@dataclass(frozen=True)
class KillsNoMutants:
    """Properties that killed none of the `tried` mutants."""

    properties: tuple[str, ...]
    tried: int


@dataclass(frozen=True)
class MutationTimedOut:
    """Properties that had detected none of `tried` mutants when mutation testing ran out of time."""

    properties: tuple[str, ...]
    tried: int


# -- the conformance tests


@dataclass(frozen=True)
class TestNotPassed:
    """A test whose `outcome` is "failed", "skipped" or "error"."""

    test: str
    outcome: str


@dataclass(frozen=True)
class NoMonitoredTests:
    """Test files in which no test is checked for conformance with a model."""

    files: tuple[str, ...]


@dataclass(frozen=True)
class MonitoredByOtherModel:
    test: str
    model: str


@dataclass(frozen=True)
class SingleSchedule:
    """A test whose executions are all identical, because it has no point at which a delay can be injected."""

    test: str


@dataclass(frozen=True)
class StepsOnlyFromTest:
    """A test that reports every step directly, so that none comes from the code under test."""

    test: str


@dataclass(frozen=True)
class ActionsNotExercised:
    actions: tuple[str, ...]


@dataclass(frozen=True)
class UnreportedActions:
    """Actions that a property depends on, but that the code under test never reported and the adapter marks hidden."""

    actions: tuple[str, ...]


ConformanceFinding = (
    TestNotPassed
    | NoMonitoredTests
    | MonitoredByOtherModel
    | SingleSchedule
    | StepsOnlyFromTest
    | ActionsNotExercised
    | UnreportedActions
)
type ReceiptFinding = (
    PropertyViolated
    | CheckUndecided
    | DeadActions
    | IneffectiveCode
    | HiddenByBound
    | ViolatedAtLargerParameter
    | NoFalsifiableProperty
    | TrueByDefinition
    | KillsNoMutants
    | MutationTimedOut
    | ConformanceFinding
)

STORED_KINDS: dict[type[ReceiptFinding], str] = {
    PropertyViolated: "BreaksPromise",
    CheckUndecided: "NotDecided",
    DeadActions: "DeadActions",
    IneffectiveCode: "Idle",
    HiddenByBound: "HiddenByBound",
    ViolatedAtLargerParameter: "BrokenAt",
    NoFalsifiableProperty: "NothingPromised",
    TrueByDefinition: "TrueByDefinition",
    KillsNoMutants: "NoticesNothing",
    MutationTimedOut: "NotAllTried",
    TestNotPassed: "TestEnds",
    NoMonitoredTests: "WithoutSchedules",
    MonitoredByOtherModel: "OfAnotherModel",
    SingleSchedule: "NothingIsLate",
    StepsOnlyFromTest: "TakesStepsItself",
    ActionsNotExercised: "NeverSeen",
    UnreportedActions: "NobodyReports",
}
"""The value of `doubts[].kind` in a stored receipt, which must not change when a class is renamed."""
_FAILING_STEPS = {"assertions": "an assertion", "no fault": "a step"}


def describe_finding(finding: ReceiptFinding) -> str:
    match finding:
        case PropertyViolated(broken, steps):
            return f"{broken} fails after {steps} step{'' if steps == 1 else 's'}"
        case CheckUndecided(reason):
            return reason
        case DeadActions(actions):
            return f"{join_names(actions)} {'is' if len(actions) == 1 else 'are'} never enabled"
        case IneffectiveCode(message):
            return message
        case NoFalsifiableProperty():
            return "the model has no property that a step could violate"
        case HiddenByBound(broken, bound):
            return f"{_FAILING_STEPS.get(broken, broken)} fails just beyond the bound {bound}"
        case ViolatedAtLargerParameter(broken, parameters):
            values = join_names([f"{name}={value}" for name, value in parameters.items()])
            failure = (
                "a network overflows" if finding.is_network_full else f"{_FAILING_STEPS.get(broken, broken)} fails"
            )
            return f"{failure} with {values}"
        case TrueByDefinition(properties):
            verb = "is" if len(properties) == 1 else "are"
            return f"{join_names(properties)} {verb} true by definition, regardless of the actions"
        case KillsNoMutants(properties, tried):
            return f"{join_names(properties)} killed none of {tried} mutants"
        case MutationTimedOut(properties, tried):
            return f"{join_names(properties)} had killed none of {tried} mutants when the time limit was reached"
        case _:
            return _describe_test_finding(finding)


def _describe_test_finding(finding: ConformanceFinding) -> str:
    match finding:
        case TestNotPassed(test, outcome):
            return f"{test} {'was ' * (outcome == 'skipped')}{'ends with an ' * (outcome == 'error')}{outcome}"
        case NoMonitoredTests(files):
            return f"no test in {join_names(files)} is checked against a model"
        case MonitoredByOtherModel(test, model):
            return f"{test} is checked against another model, {model}"
        case SingleSchedule(test):
            return f"{test} has only one schedule: it has no point at which a delay can be injected"
        case StepsOnlyFromTest(test):
            return f"{test} reports every step itself; none comes from the code under test"
        case ActionsNotExercised(actions):
            return f"no test exercised {join_names(actions)}"
        case UnreportedActions(actions):
            return f"the code never reports {join_names(actions)}, on which a property depends"
        case _:
            assert_never(finding)


def finding_hint(finding: ReceiptFinding) -> str | None:
    """Return a suggested fix, or None if the finding needs none."""
    match finding:
        case DeadActions():
            return "fix the action's require(...), or remove the action"
        case HiddenByBound():
            return "fix the design, or add a require(...) that states why the step cannot happen"
        case ViolatedAtLargerParameter(is_network_full=True):
            return "compute the network's capacity= from the parameters, or delete it if the network needs none"
        case ViolatedAtLargerParameter(broken, parameters):
            values = ", ".join(f"{name!r}: {value!r}" for name, value in parameters.items())
            return (
                "fix the design, or declare this as a known limit in the model: "
                f"too_many = violates({broken!r}, found_at={{{values}}})"
            )
        case NoFalsifiableProperty() | TrueByDefinition() | KillsNoMutants():
            return "write a property that a faulty action would violate"
        case NoMonitoredTests():
            return "write a test with @schedules, or remove the file from --code"
        case SingleSchedule():
            return "add `await pause(...)` to the test doubles, before and after each read"
        case StepsOnlyFromTest():
            return "report steps where they take effect: in the code, or in a test double that the code calls"
        case ActionsNotExercised():
            return "add a test that exercises these actions"
        case UnreportedActions():
            return "report these actions with step(...), and remove them from `hidden`"
        case _:
            return None
