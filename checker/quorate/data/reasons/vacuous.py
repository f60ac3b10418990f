"""Why a check or a proof is worth nothing, or part of it: what was to be checked never happened."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.errors import NOTHING, listed
from quorate.data.fieldless import Fieldless

# -- there was something to check


@dataclass(frozen=True)
class NeverReached:
    """No state that was looked at is as a `@reachable` property asks; bounds of the model may have left some out."""

    within_bounds: bool


@dataclass(frozen=True)
class PremiseNeverTrue:
    """What a property of runs waits for, the condition of this name, never begins."""

    condition: str


@dataclass(frozen=True)
class ActionsNeverTaken:
    """What was proved holds for any number of nodes, and so does that these actions can never be taken."""

    actions: tuple[str, ...]


# -- there was nothing


class NothingAsked(Fieldless):
    """Nobody asked for anything."""


class NoInitialState(Fieldless):
    """The model does not begin."""


@dataclass(frozen=True)
class NoStep:
    """Nothing is ever possible; perhaps because of the bounds of the model."""

    is_cut: bool = False


@dataclass(frozen=True)
class NothingChanges:
    """These actions can be taken, and leave everything as it is; no other is ever possible."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class StepImpossible:
    """A step of a sequence never happens after those before it; they are counted from 1."""

    number: int
    step: str


class NoPropertyChosen(Fieldless):
    """The model has properties, and none of them was asked for."""


@dataclass(frozen=True)
class OnlyOfRuns:
    """All properties of the model are of whole runs, and only `check` decides them."""

    model: str


@dataclass(frozen=True)
class NoProperty:
    """The model has no property; the methods `forgotten` look like invariants without their decorator."""

    model: str
    forgotten: tuple[str, ...] = ()


class NoInvariant(Fieldless):
    """There is nothing to prove."""


WhyVacuous: TypeAlias = (
    NeverReached
    | PremiseNeverTrue
    | ActionsNeverTaken
    | NothingAsked
    | NoInitialState
    | NoStep
    | NothingChanges
    | StepImpossible
    | NoPropertyChosen
    | OnlyOfRuns
    | NoProperty
    | NoInvariant
)


def is_nothing(why: WhyVacuous) -> bool:
    """True if nothing at all was checked."""
    return not isinstance(why, NeverReached | PremiseNeverTrue | ActionsNeverTaken)


def in_words(why: WhyVacuous) -> str:
    """The sentence, without its capital and full stop."""
    match why:
        case NeverReached(within_bounds):
            return f"no reachable state{' within the bounds' if within_bounds else ''} satisfies it"
        case PremiseNeverTrue(condition):
            return f"{condition} is never true"
        case ActionsNeverTaken(actions):
            return f"the proof is empty: {listed(actions)} can never be taken"
        case NothingAsked():
            return NOTHING
        case NoInitialState():
            return f"{NOTHING}: there is no initial state"
        case NoStep(is_cut):
            return f"{NOTHING}: {'bounds cut every step' if is_cut else 'no step is ever possible'}"
        case NothingChanges(actions):
            verb = "changes" if len(actions) == 1 else "change"
            return f"{NOTHING}: {listed(actions)} never {verb} anything, and nothing else is possible"
        case StepImpossible(number, step):
            return f"{NOTHING}: step {number} of the sequence, {step}, never happens after those before it"
        case NoPropertyChosen():
            return f"{NOTHING}: no property was asked for"
        case OnlyOfRuns(model):
            return f"{NOTHING}: {model} has properties of runs only, which `check` decides"
        case NoProperty(model, forgotten):
            hint = f"; is @invariant missing above {' and '.join(forgotten)}?" if forgotten else ""
            return f"{NOTHING}: {model} has no property{hint}"
        case NoInvariant():
            return f"{NOTHING}: there is no invariant to prove"
        case _:
            assert_never(why)
