"""What to do after an answer, and what else to know about it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.errors import Diagnostic, listed
from quorate.data.fieldless import Fieldless

# -- commands

Goal: TypeAlias = Literal[
    "see it", "mend it", "see one", "look around", "walk through", "go on", "use disk", "walk", "walk along",
    "walk longer", "keep to steps", "go further", "go larger", "check liveness", "run suite",
    "run suite with liveness",
]  # fmt: skip


@dataclass(frozen=True)
class NextStep:
    """The next thing to do: a command that works as it is printed."""

    goal: Goal
    command: str


def lead(step: NextStep) -> str:
    """What stands before the command."""
    match step.goal:
        case "see it":
            return "See it as a picture"
        case "mend it":
            return "Look for a fix"
        case "see one":
            return "See how it fails"
        case "look around":
            return "Look around in it"
        case "walk through":
            return "Walk through it"
        case "go on":
            return "Go on"
        case "use disk":
            return "Use the disk"
        case "walk":
            return "Take random walks"
        case "walk along":
            return "Take random walks along these steps"
        case "walk longer":
            return "Take others, for longer"
        case "keep to steps":
            return "Keep to steps that you suspect"
        case "go further":
            return "Go further"
        case "go larger":
            return "Try a larger one"
        case "check liveness":
            return "Liveness is checked separately"
        case "run suite":
            return "Run its full suite"
        case "run suite with liveness":
            return "Run its full suite, with liveness"
        case _:
            assert_never(step.goal)


# -- notes


@dataclass(frozen=True)
class BrokenOnPurpose:
    """The model is a variant with a known bug, by which it violates `property`. That was not found: it shows `at` other
    parameters, or should have been found at these (None)."""

    model: str
    property: str
    at: str | None


@dataclass(frozen=True)
class Untaken:
    """These actions were never taken, though no parameter switches them off."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class LacksProperty:
    """The model says nothing that could be violated; it has this variable."""

    variable: str


@dataclass(frozen=True)
class LargestVariable:
    """The variable with most values, which makes the search large."""

    variable: str


@dataclass(frozen=True)
class CheckDecides:
    """Random walks do not look at these properties of runs."""

    properties: tuple[str, ...]


class ProveTakesLonger(Fieldless):
    """z3 had little time beside the search."""


@dataclass(frozen=True)
class NotInBaseline:
    """The suite has so many checks that its baseline lacks."""

    checks: int


class BaselineDiffers(Fieldless):
    """Models behave otherwise than when the baseline was written, and nothing else is wrong."""


@dataclass(frozen=True)
class NeverCalled:
    """A method that looks like a step or an invariant, and lacks its decorator."""

    remark: Diagnostic


@dataclass(frozen=True)
class BigLeftOut:
    """So many big checks of the suite did not run."""

    checks: int


@dataclass(frozen=True)
class Stale:
    """The baseline in `file` has a check that the suite has no longer."""

    check: str
    file: str


Note: TypeAlias = (
    BrokenOnPurpose
    | Untaken
    | LacksProperty
    | LargestVariable
    | CheckDecides
    | ProveTakesLonger
    | NotInBaseline
    | BaselineDiffers
    | NeverCalled
    | BigLeftOut
    | Stale
)

FIRST_PROPERTY = """\
Say what must always be true, for example:

    @invariant
    def never_wrong(self):
        return self.{} != ..."""


def in_words(note: Note) -> str:
    """The note as it stands alone on a line, or on several."""
    match note:
        case BrokenOnPurpose(model, name, None):
            return f"{model} is said to violate {name} at these parameters, and does not"
        case BrokenOnPurpose(model, name, at):
            return f"{model} is broken on purpose: it violates {name} at {at}"
        case Untaken(actions):
            return f"Never taken: {listed(actions)}"
        case LacksProperty(variable):
            return FIRST_PROPERTY.format(variable)
        case LargestVariable(variable):
            return f"{variable} takes most values: bound it to make the search smaller"
        case CheckDecides(properties):
            what = "a property" if len(properties) == 1 else "properties"
            return f"Not looked at: {listed(properties)}, {what} of runs, which `quorate check` decides"
        case ProveTakesLonger():
            return "quorate prove gives it longer"
        case NotInBaseline(checks):
            return f"{_checks(checks)} not in the baseline yet; `quorate test --update` puts them there"
        case BaselineDiffers():
            return "every verdict is as expected, but the behavior changed; `quorate test --update` accepts that"
        case NeverCalled(remark):
            return f"{remark.message}: {remark.hint}"
        case BigLeftOut(checks):
            return f"{_checks(checks, 'big check')} left out; --all runs them too"
        case Stale(check, file):
            return f"{check} is in {file}, and no longer in the suite"
        case _:
            assert_never(note)


def _checks(count: int, what: str = "check") -> str:
    return f"{count:,} {what}{'' if count == 1 else 's'}"
