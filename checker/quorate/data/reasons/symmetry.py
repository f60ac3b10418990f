"""Why a search looked at every state, though there may be several that differ only in which node is which."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, TypeAlias, assert_never

from quorate.data.errors import listed
from quorate.data.fieldless import Fieldless

# -- it was not to look at fewer


class TurnedOff(Fieldless):
    """Whoever called wants every state."""


class KeptToSequence(Fieldless):
    """The steps that the search was kept to may name nodes."""


@dataclass(frozen=True)
class AskedOfRuns:
    """These properties are of whole runs, which may come back to another state than they left."""

    properties: tuple[str, ...]


class AuditsAll(Fieldless):
    """The audit looks at the states again, each as it is."""


@dataclass(frozen=True)
class SearchIsSmall:
    """It pays from so many states on."""

    least: int


# -- it does not help


class NoSymmetricNodes(Fieldless):
    """The model has no type of nodes that are interchangeable."""


class TooFewNodes(Fieldless):
    """They have so few orders that it does not pay."""


class TooManyNodes(Fieldless):
    """They have more orders than can be tried."""


class TooManyOrdersInOneState(Fieldless):
    """In some state more than eight nodes look alike, and are not interchangeable: their orders are too many to try."""


# -- the nodes are not interchangeable


@dataclass(frozen=True)
class StartsDiffer:
    """The initial states are not the same when nodes of these types are exchanged."""

    nodes: tuple[str, ...]


HowTold: TypeAlias = Literal[
    "names one", "lists in order", "any may fail", "all may fail", "ends early", "ends differ", "keeps", "same place"
]


@dataclass(frozen=True)
class TellsApart:
    """An action or a property, `part`, tells nodes of a type apart, or seems to."""

    part: str
    node: str
    how: HowTold


@dataclass(frozen=True)
class ToldApart:
    """Parts of the model tell nodes apart."""

    by: tuple[TellsApart, ...]


WhyEveryState: TypeAlias = (
    TurnedOff
    | KeptToSequence
    | AskedOfRuns
    | AuditsAll
    | SearchIsSmall
    | NoSymmetricNodes
    | TooFewNodes
    | TooManyNodes
    | TooManyOrdersInOneState
    | StartsDiffer
    | ToldApart
)


def in_words(why: WhyEveryState) -> str:
    """The sentence, without its capital and full stop."""
    match why:
        case TurnedOff():
            return "symmetry was turned off"
        case KeptToSequence():
            return "the sequence of steps may name nodes"
        case AskedOfRuns(properties):
            what = "is a property" if len(properties) == 1 else "are properties"
            return f"{listed(properties)} {what} of whole runs"
        case AuditsAll():
            return "the audit looks at every state"
        case SearchIsSmall(least):
            return f"symmetry is used from {least:,} states on"
        case NoSymmetricNodes():
            return "the model has no interchangeable nodes"
        case TooFewNodes():
            return "there are too few nodes for symmetry to pay"
        case TooManyNodes():
            return "there are too many nodes"
        case TooManyOrdersInOneState():
            return "a state has more than eight nodes that look alike, but are not interchangeable"
        case StartsDiffer(nodes):
            return f"the initial states tell {listed(nodes)} apart"
        case ToldApart(by):
            return "; ".join(map(_told, by))
        case _:
            assert_never(why)


def _told(by: TellsApart) -> str:
    """How a part of the model tells nodes apart."""
    part, node = by.part, by.node
    match by.how:
        case "names one":
            return f"{part} names one {node}"
        case "lists in order":
            return f"{part} makes a list in the order of a loop over {node}"
        case "any may fail" | "all may fail":
            return f"{part} may fail or not in its `{by.how[:3]}` over {node}, by what comes first"
        case "ends early":
            return f"{part} ends a loop over {node} early"
        case "ends differ":
            return f"{part} may end in several ways in a loop over {node}, by what comes first"
        case "keeps":
            return f"{part} keeps something from one {node} to the next in a loop"
        case "same place":
            return f"{part} changes the same place for each {node} in a loop"
        case _:
            assert_never(by.how)
