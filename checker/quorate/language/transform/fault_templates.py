# ruff: noqa: N802, N803
# mypy: disallow-untyped-decorators=False
"""The code that `with_faults` adds to a model."""

from __future__ import annotations

from typing import Any

from quorate.language.actions import action, receive, require, within
from quorate.language.collections import Set
from quorate.language.declarations import Int
from quorate.language.params import Param
from quorate.language.transform.templates import Block, template

NAMES = {"Int": Int, "Param": Param, "Set": Set, "action": action, "receive": receive}
NAMES |= {"require": require, "within": within}
"""The global names that the templates use."""

# -- declarations


@template
def budget(DEFAULT: int, MAXIMUM: int, DOC: str) -> Any:
    """The parameter that limits how often a fault occurs."""
    return Param(DEFAULT, minimum=0, maximum=MAXIMUM, doc=DOC)


@template
def counter(BUDGET: Param) -> Any:
    """The variable that counts the occurrences of a fault."""
    return Int(0, BUDGET, init=0)


@template
def node_set(Base: Any) -> Any:
    """The variable for the nodes that are down, or on the far side of a partition."""
    return Set(Base.NODE, init=set())


# -- actions


@template
def crash(Base: Any, ROLLBACK: Block, RESETS: Block) -> None:
    """Crash and recovery of a node."""

    @action(i=Base.NODE)
    def crash(self: Any, i: Any) -> None:
        """A node goes down; what is not durable is lost."""
        require(i not in self.down and self.crashed < self.crashes)
        self.crashed += 1
        self.down.add(i)
        ROLLBACK()
        RESETS()

    @action(i=Base.NODE)
    def restart(self: Any, i: Any) -> None:
        """A node that is down comes back."""
        require(i in self.down)
        self.down.discard(i)


@template
def reset(self: Any, KEY: Any, VALUE: Any) -> None:
    """A crash resets the node's entry of a volatile map."""
    self.VARIABLE[KEY] = VALUE


@template
def rollback(self: Any, CLIENT: Any) -> None:
    """The database aborts the transaction of a client that crashes."""
    self._rollback(CLIENT)


@template
def client_number(self: Any, i: Any) -> Any:
    """The number of node `i` among database clients of several types."""
    return i.index + self.FIRST


@template
def partition(Base: Any) -> None:
    """A partition into two sides, which eventually heals."""

    @action(side=Set(Base.NODE))
    def partition(self: Any, side: Any) -> None:
        """The nodes of one side hear nothing from the others any more."""
        require(len(self.away) == 0 and self.parted < self.partitions)
        require(0 < len(side) and 2 * len(side) <= len(self.NODE))  # noqa: SIM300 - baselines record this text
        self.parted += 1
        self.away = side

    @action(fair="weak")
    def heal(self: Any) -> None:
        """The partition is over."""
        require(len(self.away) > 0)
        self.away = set()


@template
def lose(Base: Any) -> None:
    """Loss of one type of message."""

    @receive(Base.MESSAGE)
    def NAME(self: Any, m: Any) -> None:
        """The network drops a message."""
        require(self.lost < self.losses)
        self.lost += 1


@template
def duplicate(Base: Any) -> None:
    """Duplication in a bag. Receiving has removed the message, so it is sent twice."""

    @receive(Base.MESSAGE)
    def NAME(self: Any, m: Any) -> None:
        """A message is there once more."""
        require(self.duplicated < self.duplications)
        within(len(self.NETWORK) + 2 <= self.CAPACITY)
        self.duplicated += 1
        self.NETWORK.send(m)
        self.NETWORK.send(m)


@template
def repeat(MESSAGES: Any, DOMAINS: Any, QUEUED: int, GUARD: Block, DELIVER: Block) -> None:
    """Duplication in a queue."""

    @receive(MESSAGES, **DOMAINS)
    def NAME(self: Any, M: Any, *ARGUMENTS: Any) -> None:
        """A message is delivered, and comes again behind those that wait."""
        require(self.duplicated < self.duplications)
        within(QUEUED < self.CAPACITY)
        GUARD()
        self.duplicated += 1
        DELIVER()
        self.NETWORK.send(M)


@template
def queued(self: Any, M: Any) -> Any:
    """The number of messages of one type on the link of a message."""
    return sum(1 for OTHER in self.NETWORK.of(self.MESSAGE) if OTHER.src == M.src and OTHER.dst == M.dst)


# -- guards of the model's own actions


@template
def guard(CONDITION: bool) -> None:
    """A condition of a step."""
    require(CONDITION)


@template
def is_up(self: Any, NODE: Any) -> Any:
    """The node has not crashed, or has restarted."""
    return NODE not in self.down


@template
def on_same_side(self: Any, SENDER: Any, RECEIVER: Any) -> None:
    """No partition separates two nodes."""
    require((SENDER in self.away) == (RECEIVER in self.away))


@template
def on_near_side(self: Any, NODE: Any) -> None:
    """No partition separates a node from the parties, which are never `away`."""
    require(NODE not in self.away)


@template
def if_message_is(self: Any, M: Any, GUARD: Block) -> None:
    """The guard for one of several types of message."""
    if isinstance(M, self.MESSAGE):
        GUARD()


@template
def if_present(END: Any, PRESENT: Block, ABSENT: Block) -> None:
    """The guards for a message whose `src` or `dst` is optional."""
    if END is not None:
        PRESENT()
    else:
        ABSENT()


# -- initial values


@template
def uniform_map(KEYS: Any, VALUE: Any) -> Any:
    """A map with the same value for every key."""
    return {k: VALUE for k in KEYS}  # noqa: C420 - the modelling language has no dict.fromkeys
