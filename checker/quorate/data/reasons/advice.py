"""Follow-up commands and notes that are printed after a result."""

from dataclasses import dataclass
from typing import Literal, assert_never

from quorate.data.errors import Diagnostic, join_names
from quorate.data.fieldless import Fieldless
from quorate.data.nouns import pluralize
from quorate.data.reasons.size_advice import GUIDE

# -- suggested commands

type CommandGoal = Literal[
    "show", "check point", "explore", "resume", "use disk", "simulate", "simulate along", "simulate longer",
    "check along", "raise bound", "enlarge", "check liveness", "run suite", "run suite with liveness", "reduce",
    "write html",
]  # fmt: skip


@dataclass(frozen=True)
class SuggestedCommand:
    """A follow-up command that the user can run exactly as printed."""

    goal: CommandGoal
    command: str


def command_label(suggestion: SuggestedCommand) -> str:
    match suggestion.goal:
        case "show":
            return "View as a diagram"
        case "write html":
            return "Write an HTML report"
        case "check point":
            return "Show a counterexample"
        case "explore":
            return "Explore the state space"
        case "resume":
            return "Resume the search"
        case "use disk":
            return "Search on disk"
        case "reduce" if " --only " in suggestion.command:
            return "Search a reduced model (only the named properties; skips unrelated asserts)"
        case "reduce":
            return "Search a reduced model (skips unrelated asserts)"
        case "simulate":
            return "Simulate random walks"
        case "simulate along":
            return "Simulate along these steps"
        case "simulate longer":
            return "Simulate for longer"
        case "check along":
            return "Check one scenario"
        case "raise bound":
            return "Raise a bound"
        case "enlarge":
            return "Check a larger instance"
        case "check liveness":
            return "Liveness is checked separately"
        case "run suite":
            return "Run its full suite"
        case "run suite with liveness":
            return "Run its full suite, with liveness"
        case _:
            assert_never(suggestion.goal)


# -- notes


@dataclass(frozen=True)
class ExpectedViolationMissed:
    """A note that a buggy variant's expected violation was not found. `at` has the parameters that expose it, or None
    for the current ones."""

    model: str
    property: str
    at: str | None


@dataclass(frozen=True)
class UntakenActions:
    """Actions that were never taken, although no parameter disables them."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class ParametersFromFolder:
    """The `stored` parameter values of a resumed search that differ from the model's `defaults`, both as text."""

    stored: str
    defaults: str


@dataclass(frozen=True)
class SuggestInvariant:
    """A note that the model has no properties, with an example invariant over `variable`."""

    variable: str


@dataclass(frozen=True)
class LargestVariable:
    """The variable with the most distinct values in a sample of the deepest states. See `Growth.by_message`."""

    variable: str
    by_message: tuple[tuple[str, int], ...] = ()


@dataclass(frozen=True)
class TemporalNotSimulated:
    """Temporal properties that random simulation does not check."""

    properties: tuple[str, ...]


class SuggestProve(Fieldless):
    """A note that `quorate prove` allows more time than the proof attempted during a search."""


@dataclass(frozen=True)
class ChecksNotInBaseline:
    checks: int


@dataclass(frozen=True)
class BaselineDiffers:
    """A suite whose verdicts are as expected, but whose behavior or claims differ from the baseline."""

    loses_claims: bool = False


@dataclass(frozen=True)
class MissingDecorator:
    """A method that looks like an action or an invariant but has no decorator."""

    remark: Diagnostic


@dataclass(frozen=True)
class HiddenBugWarning:
    """Code that may have hidden a violation from a passing check, such as a stalled timer or a stale local copy."""

    remark: Diagnostic


@dataclass(frozen=True)
class DefaultCapacity:
    """The bound at which a search has pruned an unbounded `network`: of each link, if it `has_links`."""

    network: str
    capacity: int
    has_links: bool


type AdviceNote = (
    ExpectedViolationMissed
    | UntakenActions
    | DefaultCapacity
    | ParametersFromFolder
    | SuggestInvariant
    | LargestVariable
    | TemporalNotSimulated
    | SuggestProve
    | ChecksNotInBaseline
    | BaselineDiffers
    | MissingDecorator
    | HiddenBugWarning
)

EXAMPLE_INVARIANT = """\
Add an invariant, for example:

    @invariant
    def never_wrong(self):
        return self.{} != ..."""


def describe_note(note: AdviceNote) -> str:
    """Format a note as one or more complete lines."""
    match note:
        case ExpectedViolationMissed(model, name, None):
            return f"{model} is expected to violate {name} with these parameters, but does not"
        case ExpectedViolationMissed(model, name, at):
            return f"{model} has a deliberate bug: it violates {name} with {at}"
        case UntakenActions(actions):
            return f"Never taken: {join_names(actions)}"
        case DefaultCapacity(network, capacity, has_links):
            limit = f"{pluralize(capacity, 'message')} {'on each link' if has_links else 'in transit'}"
            option = f"-p {network}.capacity={capacity + 1}"
            return f"{network} is unbounded, but the search allowed only {limit}.\nTo raise that bound, add {option}"
        case ParametersFromFolder(stored, defaults):
            return f"The resumed search uses {stored}. A new search would use {defaults}."
        case SuggestInvariant(variable):
            return EXAMPLE_INVARIANT.format(variable)
        case LargestVariable(variable, by_message):
            counts = ", ".join(f"{name} {count:,}" for name, count in by_message if count > 1)
            split = f" (by message type, in a sample: {counts})" if counts else ""
            return f"{variable} has the most distinct values{split}. To shrink the state space, see {GUIDE}"
        case TemporalNotSimulated(properties):
            return f"Not checked: {join_names(properties)} (temporal properties need `quorate check`)"
        case SuggestProve():
            return "`quorate prove` allows more time"
        case ChecksNotInBaseline(checks):
            count = pluralize(checks, "check")
            return f"{count} not in the baseline yet; run `quorate test --update` to record the results"
        case BaselineDiffers(loses_claims=True):
            return "review each lost claim; `quorate test --update` accepts them, and notes that in the baseline"
        case BaselineDiffers():
            return "if this is intended, run `quorate test --update-behavior` to accept it"
        case MissingDecorator(diagnostic):
            return f"{diagnostic.message}: {diagnostic.hint}"
        case HiddenBugWarning(diagnostic):
            return f"Warning: {diagnostic.with_hint}"
        case _:
            assert_never(note)
