# ruff: noqa: N802, N803
"""Templates for the code generated around the statements of a process. A trailing `_` avoids name clashes."""

from typing import Any

from quorate.language.actions import require as require_
from quorate.language.transform.templates import Block, template


@template
def step(BODY: Block) -> None:
    """Define the action that resumes a process at a `yield`."""

    def LABEL(*PARAMETERS: Any) -> None:
        BODY()


@template
def node_pc(SELF: Any, NODE: Any) -> Any:
    """Return the program counter of one node's process."""
    return SELF.PROCESS[NODE]


@template
def singleton_pc(SELF: Any) -> Any:
    """Return the program counter of a process that belongs to no node."""
    return SELF.PROCESS


@template
def require_pc(LOCATION: Any, PLACE: Any) -> None:
    """Require that the process is at the yield point where the step starts."""
    require_(LOCATION == PLACE)


@template
def require_dst(MESSAGE: Any, NODE: Any) -> None:
    """Require that a received message is addressed to the process's own node."""
    require_(MESSAGE.dst == NODE)


@template
def require_dst_if(SELF: Any, MESSAGE: Any, NODE: Any) -> None:
    """Require that a message of type `KIND` is addressed to the node; other types may have no `dst`."""
    require_(not isinstance(MESSAGE, SELF.KIND) or MESSAGE.dst == NODE)


@template
def suspend_at(LOCATION: Any, PLACE: Any) -> None:
    """Set the program counter and end the step."""
    LOCATION = PLACE  # noqa: F841, N806
    return
