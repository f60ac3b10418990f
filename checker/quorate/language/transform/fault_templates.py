# ruff: noqa: N802, N803
# mypy: disallow-untyped-decorators=False
"""Templates for the variables, actions and guards that `with_faults` adds to a model."""

from typing import Any

from quorate.language.actions import action, receive, require, run_until_send, within
from quorate.language.collections import Set
from quorate.language.declarations import Int
from quorate.language.params import Param
from quorate.language.transform.templates import Block, template

GLOBALS = {"Int": Int, "Param": Param, "Set": Set, "action": action, "receive": receive}
GLOBALS |= {"require": require, "within": within, "run_until_send": run_until_send}
"""The global namespace of the generated code."""

# -- declarations


@template
def budget_param(DEFAULT: int, MAXIMUM: int, DOC: str) -> Any:
    """Declare the parameter that limits how often a fault occurs."""
    return Param(DEFAULT, minimum=0, maximum=MAXIMUM, doc=DOC)


@template
def declare_fault_counter(BUDGET: Param) -> Any:
    """Declare the variable that counts the occurrences of a fault."""
    return Int(0, BUDGET, init=0)


@template
def declare_node_set(Base: Any) -> Any:
    """Declare the variable for the nodes that are down, or on the far side of a partition."""
    return Set(Base.NODE, init=set())


# -- actions


@template
def crash(Base: Any, ROLLBACK: Block, RESETS: Block) -> None:
    """Define the actions that crash and restart a node."""

    @action(i=Base.NODE)
    def crash(self: Any, i: Any) -> None:
        """A node goes down; what is not durable is lost."""
        require(i not in self.down and self.crashed < self.crashes)
        self.crashed += 1
        self.down.add(i)
        ROLLBACK()
        RESETS()

    @action(i=Base.NODE)
    def RESTART(self: Any, i: Any) -> None:
        """A node that is down comes back."""
        require(i in self.down)
        self.down.discard(i)


@template
def interrupted_step(
    DECLARE: Any, GUARD: Block, ARGUMENTS: Any, AFTER_STEPS: Block, NODE: Any, after_send: int
) -> None:
    @DECLARE
    def NAME(self: Any, *PARAMETERS: Any) -> None:
        """A node goes down inside a step, right after a send."""
        require(self.crashed < self.crashes)
        GUARD()
        run_until_send(after_send, lambda: self.ACTION(*ARGUMENTS))
        AFTER_STEPS()
        self.crash(NODE)


@template
def reset_entry(self: Any, KEY: Any, VALUE: Any) -> None:
    """Reset a crashed node's entry in a volatile map."""
    self.VARIABLE[KEY] = VALUE


@template
def partition(Base: Any) -> None:
    """Define the actions that split the network into two sides and eventually heal it."""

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
def lose_message(Base: Any) -> None:
    @receive(Base.MESSAGE)
    def NAME(self: Any, m: Any) -> None:
        """The network drops a message."""
        require(self.lost < self.losses)
        self.lost += 1


@template
def duplicate_message(Base: Any) -> None:
    """Define duplication in a bag network. Receiving removes the message, so the action sends it twice."""

    @receive(Base.MESSAGE)
    def NAME(self: Any, m: Any) -> None:
        """A message is there once more."""
        require(self.duplicated < self.duplications)
        within(len(self.NETWORK) + 2 <= self.CAPACITY)
        self.duplicated += 1
        self.NETWORK.send(m)
        self.NETWORK.send(m)


@template
def redeliver(MESSAGES: Any, DOMAINS: Any, QUEUED: int, GUARD: Block, DELIVER: Block) -> None:
    """Define duplication in a FIFO network: deliver the head of a queue and enqueue it again."""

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
def backlog(self: Any, M: Any) -> Any:
    """Count the messages of one type that have the same sender and receiver as `M`."""
    return sum(1 for OTHER in self.NETWORK.of(self.MESSAGE) if OTHER.src == M.src and OTHER.dst == M.dst)


# -- guards of the model's own actions


@template
def guard(CONDITION: bool) -> None:
    require(CONDITION)


@template
def is_up(self: Any, NODE: Any) -> Any:
    return NODE not in self.down


@template
def require_same_side(self: Any, SENDER: Any, RECEIVER: Any) -> None:
    require((SENDER in self.away) == (RECEIVER in self.away))


@template
def require_party_reachable(self: Any, NODE: Any) -> None:
    """Require that no partition separates a node from the parties, which are never `away`."""
    require(NODE not in self.away)


@template
def guard_by_type(self: Any, M: Any, GUARD: Block) -> None:
    if isinstance(M, self.MESSAGE):
        GUARD()


@template
def guard_by_presence(END: Any, PRESENT: Block, ABSENT: Block) -> None:
    """Select a guard by whether a message's optional `src` or `dst` is set."""
    if END is not None:
        PRESENT()
    else:
        ABSENT()


@template
def assert_off_while_down(self: Any, SOME_RUNNING: bool, MESSAGE: str) -> None:
    """Fail a handwritten `tick` that would advance the timer of a node that is down."""
    assert not any(SOME_RUNNING for node in self.down), MESSAGE


# -- initial values


@template
def uniform_map(KEYS: Any, VALUE: Any) -> Any:
    return {k: VALUE for k in KEYS}  # noqa: C420 - the modeling language has no dict.fromkeys
