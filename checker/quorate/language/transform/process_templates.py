# ruff: noqa: N802, N803
"""The code that is generated around the statements of a process. Names ending in `_` avoid those of the model."""

from __future__ import annotations

from typing import Any

from quorate.language.actions import require as require_
from quorate.language.transform.templates import Block, template


@template
def step(BODY: Block) -> None:
    """The action that starts at a `yield`."""

    def LABEL(*PARAMETERS: Any) -> None:
        BODY()


@template
def own_location(SELF: Any, NODE: Any) -> Any:
    """The program counter of one node's process."""
    return SELF.PROCESS[NODE]


@template
def only_location(SELF: Any) -> Any:
    """The program counter of a process that belongs to no node."""
    return SELF.PROCESS


@template
def start_at(LOCATION: Any, PLACE: Any) -> None:
    """The guard of a step."""
    require_(LOCATION == PLACE)


@template
def addressed_to(MESSAGE: Any, NODE: Any) -> None:
    """A process receives only the messages for its own node."""
    require_(MESSAGE.dst == NODE)


@template
def addressed_if(SELF: Any, MESSAGE: Any, NODE: Any) -> None:
    """The same for one of several types of message, which do not all have a `dst`."""
    require_(not isinstance(MESSAGE, SELF.KIND) or MESSAGE.dst == NODE)


@template
def wait_at(LOCATION: Any, PLACE: Any) -> None:
    """The end of a step."""
    LOCATION = PLACE  # noqa: F841, N806
    return
