# ruff: noqa: N803
"""Templates for the `tick` action, which advances the timers of a model."""

from typing import Any

from quorate.language.actions import require
from quorate.language.transform.templates import Block, template

GLOBALS = {"require": require}
"""The global namespace of the generated code."""


@template
def tick(NONE_DUE: Block, SOME_RUNNING: bool, COUNT_DOWN: Block) -> None:
    """Define the action that lets one unit of time pass."""

    def tick(self: Any) -> None:
        """Time passes, for all timers alike; not while one of them is due."""
        NONE_DUE()
        require(SOME_RUNNING)
        COUNT_DOWN()


@template
def require_not_due(SOME_DUE: bool) -> None:
    require(not SOME_DUE)


@template
def is_due(TIMER: int | None) -> bool:
    return TIMER == 0


@template
def is_running(TIMER: int | None) -> bool:
    return TIMER is not None


@template
def count_down(TIMER: int | None) -> None:
    if TIMER is not None:
        TIMER -= 1  # noqa: N806


@template
def for_each_key(MAP: Any, BODY: Block) -> None:
    """Loop over one level of a map of timers."""
    for KEY in MAP.keys():  # noqa: B007, N806, SIM118 - stored searches digest this tree
        BODY()


# -- timers that belong to a node that can crash


@template
def any_up_node(self: Any, MAP: Any, CONDITION: bool) -> bool:
    return any(node not in self.down and CONDITION for node in MAP.keys())  # noqa: SIM118 - like `for_each_key`


@template
def for_each_up_node(self: Any, MAP: Any, BODY: Block) -> None:
    for node in MAP.keys():  # noqa: SIM118 - like `for_each_key`
        if node not in self.down:
            BODY()
