"""Where there is no proof for any number of nodes, and why no lemmas were found."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.fieldless import Fieldless
from quorate.data.reasons import inconclusive
from quorate.data.trace import Trace

# -- for any number of nodes


@dataclass(frozen=True)
class NoProofAtStart:
    """z3 has no proof that a property is true of all initial states."""

    property: str
    why: inconclusive.WhyUnknown


@dataclass(frozen=True)
class NoProofAfter:
    """z3 has no proof that a property is true after each step by `action`."""

    property: str
    action: str
    why: inconclusive.WhyUnknown


@dataclass(frozen=True)
class LemmaUnproved:
    """The proof of a property rests on a lemma that has none."""

    property: str


Gap: TypeAlias = NoProofAtStart | NoProofAfter | LemmaUnproved


def gap_in_words(gap: Gap) -> str:
    """Where there is no proof."""
    match gap:
        case NoProofAtStart(name, why):
            return f"{name} at the start ({inconclusive.in_words(why)})"
        case NoProofAfter(name, action, why):
            return f"{name} after {action} ({inconclusive.in_words(why)})"
        case LemmaUnproved(name):
            return f"{name}, which rests on a lemma without a proof"
        case _:
            assert_never(gap)


# -- lemmas


@dataclass(frozen=True)
class NothingRulesOut:
    """`action` breaks a property in the state that `trace` begins with, and nothing in the model's own words says why
    that state cannot be."""

    property: str
    action: str
    trace: Trace


@dataclass(frozen=True)
class OnlyForValues:
    """A property is proved for `model`. For any number there is no proof after `action`; empty: at the start."""

    property: str
    model: str
    action: str


class LemmasTimedOut(Fieldless):
    """The time for the search was over."""


class LemmasUnconfirmed(Fieldless):
    """What was found does not prove the properties once more in the time that is left."""


WhyNoLemmas: TypeAlias = NothingRulesOut | OnlyForValues | LemmasTimedOut | LemmasUnconfirmed


def in_words(why: WhyNoLemmas) -> str:
    """The sentence, without its capital and full stop."""
    match why:
        case NothingRulesOut(name, action, _):
            return f"nothing in the model's own words rules out a state in which {action} breaks {name}"
        case OnlyForValues(name, model, action):
            return f"{name} is proved for {model}, and not for any number: {_after(action)} stands in the way"
        case LemmasTimedOut():
            return "the search for what else is always true took all its time"
        case LemmasUnconfirmed():
            return "what was found does not prove the properties in the time given"
        case _:
            assert_never(why)


def _after(action: str) -> str:
    return f"the step {action}" if action else "the initial state"
