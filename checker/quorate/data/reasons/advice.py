"""Follow-up commands and notes that are printed after a result."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.errors import Diagnostic, join_names
from quorate.data.fieldless import Fieldless

# -- suggested commands

CommandGoal: TypeAlias = Literal[
    "show", "mend", "check point", "explore", "resume", "use disk", "simulate", "simulate along", "simulate longer",
    "check along", "raise bound", "enlarge", "check liveness", "run suite", "run suite with liveness",
]  # fmt: skip


@dataclass(frozen=True)
class SuggestedCommand:
    """A follow-up command that the user can run exactly as printed."""

    goal: CommandGoal
    command: str


def command_label(suggestion: SuggestedCommand) -> str:
    match suggestion.goal:
        case "show":
            return "See it as a picture"
        case "mend":
            return "Look for a fix"
        case "check point":
            return "See how it fails"
        case "explore":
            return "Look around in it"
        case "resume":
            return "Go on"
        case "use disk":
            return "Use the disk"
        case "simulate":
            return "Take random walks"
        case "simulate along":
            return "Take random walks along these steps"
        case "simulate longer":
            return "Take others, for longer"
        case "check along":
            return "Keep to steps that you suspect"
        case "raise bound":
            return "Go further"
        case "enlarge":
            return "Try a larger one"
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
    """A buggy variant whose expected violation was not found. It is expected `at` these parameters (None: current)."""

    model: str
    property: str
    at: str | None


@dataclass(frozen=True)
class UntakenActions:
    """Actions that were never taken, although no parameter disables them."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class SuggestInvariant:
    """A model without properties. The note shows an example invariant over `variable`."""

    variable: str


@dataclass(frozen=True)
class LargestVariable:
    """The variable with the most distinct values, which dominates the size of the state space."""

    variable: str


@dataclass(frozen=True)
class TemporalNotSimulated:
    """Temporal properties that random simulation does not check."""

    properties: tuple[str, ...]


class SuggestProve(Fieldless):
    """A proof attempt that had only the short time budget of a background proof."""


@dataclass(frozen=True)
class NotInBaseline:
    checks: int


class BaselineDiffers(Fieldless):
    """A suite whose verdicts are as expected, but whose models behave differently from the baseline."""


@dataclass(frozen=True)
class MissingDecorator:
    """A method that looks like an action or an invariant but has no decorator."""

    remark: Diagnostic


@dataclass(frozen=True)
class BigChecksSkipped:
    checks: int


@dataclass(frozen=True)
class StaleBaselineEntry:
    check: str
    file: str


AdviceNote: TypeAlias = (
    ExpectedViolationMissed
    | UntakenActions
    | SuggestInvariant
    | LargestVariable
    | TemporalNotSimulated
    | SuggestProve
    | NotInBaseline
    | BaselineDiffers
    | MissingDecorator
    | BigChecksSkipped
    | StaleBaselineEntry
)

EXAMPLE_INVARIANT = """\
Say what must always be true, for example:

    @invariant
    def never_wrong(self):
        return self.{} != ..."""


def describe_note(note: AdviceNote) -> str:
    """Format a note as one or more complete lines."""
    match note:
        case ExpectedViolationMissed(model, name, None):
            return f"{model} is said to violate {name} at these parameters, and does not"
        case ExpectedViolationMissed(model, name, at):
            return f"{model} is broken on purpose: it violates {name} at {at}"
        case UntakenActions(actions):
            return f"Never taken: {join_names(actions)}"
        case SuggestInvariant(variable):
            return EXAMPLE_INVARIANT.format(variable)
        case LargestVariable(variable):
            return f"{variable} takes most values: bound it to make the search smaller"
        case TemporalNotSimulated(properties):
            noun = "a property" if len(properties) == 1 else "properties"
            return f"Not looked at: {join_names(properties)}, {noun} of runs, which `quorate check` decides"
        case SuggestProve():
            return "quorate prove gives it longer"
        case NotInBaseline(checks):
            return f"{_count_checks(checks)} not in the baseline yet; `quorate test --update` puts them there"
        case BaselineDiffers():
            return "every verdict is as expected, but the behavior changed; `quorate test --update` accepts that"
        case MissingDecorator(diagnostic):
            return f"{diagnostic.message}: {diagnostic.hint}"
        case BigChecksSkipped(checks):
            return f"{_count_checks(checks, 'big check')} left out; --all runs them too"
        case StaleBaselineEntry(check, file):
            return f"{check} is in {file}, and no longer in the suite"
        case _:
            assert_never(note)


def _count_checks(count: int, noun: str = "check") -> str:
    return f"{count:,} {noun}{'' if count == 1 else 's'}"
