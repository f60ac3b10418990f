"""What a covering search reports beyond its verdicts."""

from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from quorate.data.errors import Span

_CAUSES = {
    "read": "{reader} reads {them}",
    "bag": "it is a bag",
    "fifo": "it is a FIFO network",
    "capacity": "covering could miss an overflow of its capacity",
    "size": "the messages have too many bits or types",
}
_ROUND_CAUSES = {
    "constraint": "{culprit} is a constraint",
    "discard": "{culprit} discards {cell}",
    "shared": "{culprit} accesses {cell}, which no single node owns",
    "lowers": "{culprit} lowers {cell}",
    "old round": "{culprit} acts on a message of a later round without raising {cell} to it",
    "unseen": "{culprit} may fire, fail or be pruned only out of the order of {cell}",
    "step invariant": "{culprit} may fail for a step that is out of the order of {cell}",
}


@dataclass(frozen=True)
class KeptMessages:
    """A message type or a network that a covering search compares exactly, and the code that makes it do so.

    `reader` is the action or property that reads the messages or, under a capacity, discards them.
    """

    name: str
    cause: Literal["read", "bag", "fifo", "capacity", "size"]
    span: Span | None
    reader: str = ""

    def reason(self, count: int = 1) -> str:
        """Explain the cause, which `count` message types share."""
        cause = _CAUSES[self.cause].format(reader=self.reader, them="it" if count == 1 else "them")
        if self.cause == "capacity" and self.reader:
            cause = f"{self.reader} discards messages, so {cause}"
        return cause + _location(self.span)


@dataclass(frozen=True)
class RoundObstacle:
    """Why a covering search does not go round by round. `culprit` is an action or a property, and `cell` is what it
    accesses, or else the round variable."""

    cause: Literal["constraint", "discard", "shared", "lowers", "old round", "unseen", "step invariant"]
    culprit: str
    span: Span | None
    cell: str = ""

    def reason(self) -> str:
        return _ROUND_CAUSES[self.cause].format(culprit=self.culprit, cell=self.cell) + _location(self.span)


def _location(span: Span | None) -> str:
    return "" if span is None else f" ({Path(span.path).name}:{span.line})"


@dataclass(frozen=True)
class Covering:
    """The outcome of a covering search, which has `stored` states in all, and `kept` those that no other covers.

    It compared the types of `messages` by inclusion, and the `exact_messages` exactly. `tallies` and `dead_fields` name
    the private state that it reduced. `needless_capacities` names the networks that would load without their capacity,
    and reduce further. `confirmed` counts the states of the unreduced model that were found to be covered.
    `is_shortest` is true if the counterexamples and witnesses are known to be shortest. `rounds` counts the passes in
    which the search learned the effects of messages. The search took steps in the order of the `round_variables`,
    unless a `round_obstacle` prevented that.
    """

    stored: int
    kept: int
    rounds: int
    messages: tuple[str, ...]
    exact_messages: tuple[KeptMessages, ...]
    tallies: tuple[str, ...]
    dead_fields: tuple[str, ...]
    needless_capacities: tuple[str, ...]
    confirmed: int
    is_shortest: bool
    round_variables: tuple[str, ...] = ()
    round_obstacle: RoundObstacle | None = None
    is_complete: bool = False
