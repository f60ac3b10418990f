"""What is said of a run besides the property that it violates: what would help, and how it could go on."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.errors import listed
from quorate.data.fieldless import Fieldless
from quorate.data.reasons import inconclusive

MOST_NAMED = 3


@dataclass(frozen=True)
class TrueInTime:
    """The search did not see everything: bounds of the model, `conditions`, or something else (`why`) ended it. Each
    run makes the property true before."""

    conditions: tuple[str, ...]
    why: inconclusive.WhyUnknown | None


class RunIsStuck(Fieldless):
    """The run has come to a state that no step changes."""


@dataclass(frozen=True)
class NeverTaken:
    """These steps, or actions, could be taken: where the run stops (`at_the_end`), in every state of the loop
    (`always`), or in some; and they never are."""

    names: tuple[str, ...]
    where: Literal["at the end", "always", "again and again"]


@dataclass(frozen=True)
class FairnessHelps:
    """More fairness would rule out every counterexample. `changes` has, for each declaration, the actions that need it;
    `verdict` is what the check would report then."""

    changes: tuple[tuple[str, tuple[str, ...]], ...]
    verdict: Literal["holds", "holds within bounds", "inconclusive"]


class NoFairnessHelps(Fieldless):
    """The property fails, however fair the actions are."""


@dataclass(frozen=True)
class LostForEver:
    """From so many states a condition cannot be reached any more."""

    states: int


class RestCanFollow(Fieldless):
    """The run ends before a sequence of steps does that it was kept to, and could take the rest."""


@dataclass(frozen=True)
class WouldBeExcluded:
    """A proof would not look at the state from which a step breaks a property, if these others were proved along."""

    by: tuple[str, ...]


@dataclass(frozen=True)
class NotItsStart:
    """The run begins where another model does not, with these values of its variables."""

    model: str
    values: tuple[tuple[str, str], ...]


@dataclass(frozen=True)
class NotItsStep:
    """The last step is none of another model. There it would change these variables, from one value to another."""

    model: str
    changes: tuple[tuple[str, str, str], ...]


@dataclass(frozen=True)
class PutsOff:
    """Another model does not put this action off for ever."""

    model: str
    action: str


Remark: TypeAlias = (
    TrueInTime
    | RunIsStuck
    | NeverTaken
    | FairnessHelps
    | NoFairnessHelps
    | LostForEver
    | RestCanFollow
    | WouldBeExcluded
    | NotItsStart
    | NotItsStep
    | PutsOff
)


def in_words(remark: Remark) -> str:
    """The sentence, without its capital and full stop."""
    match remark:
        case TrueInTime(conditions, why):
            ends = [*conditions, *([] if why is None else [inconclusive.in_words(why)])]
            return f"every run makes it true before it comes to the end of what was searched ({', '.join(ends)})"
        case RunIsStuck():
            return "nothing can change there any more"
        case NeverTaken(names, where):
            return _never_taken(names, where)
        case FairnessHelps(changes, verdict):
            wanted = " and ".join(f"{way} on {listed(names)}" if names else way for way, names in changes)
            if verdict == "inconclusive":
                return f"with {wanted} the check would be inconclusive, because runs leave the explored states"
            return f"with {wanted} it would hold{'' if verdict == 'holds' else ' within the bounds'}"
        case NoFairnessHelps():
            return "no fairness of actions would rule out such runs"
        case LostForEver(states):
            many = "this state" if states == 1 else f"this and {states - 1:,} other states"
            return f"{many} can never get there any more"
        case RestCanFollow():
            return "the rest of the sequence can follow"
        case WouldBeExcluded(by):
            return f"{', '.join(by)} would exclude it, proved along"
        case NotItsStart(model, values):
            return f"{model} does not begin with {', '.join(f'{name} = {value}' for name, value in values)}"
        case NotItsStep(model, changes):
            steps = ", and ".join(f"{name} goes from {old} to {new}" for name, old, new in changes)
            return f"{model} has no step in which {steps}"
        case PutsOff(model, action):
            return f"in {model}, {action} is fair, and would happen"
        case _:
            assert_never(remark)


def _never_taken(names: tuple[str, ...], where: Literal["at the end", "always", "again and again"]) -> str:
    more = f" and {len(names) - MOST_NAMED} more" if len(names) > MOST_NAMED else ""
    possible = f"{', '.join(names[:MOST_NAMED])}{more} {'are' if len(names) > 1 else 'is'} possible"
    match where:
        case "at the end":
            return f"{possible} there, but nothing makes {'them' if len(names) > 1 else 'it'} happen"
        case "always":
            return f"{possible} in every state of the loop and never taken"
        case "again and again":
            return f"{possible} again and again in the loop and never taken"
        case _:
            assert_never(where)
