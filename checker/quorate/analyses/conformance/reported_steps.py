"""What code says of itself while it runs: the steps of its model that it takes.

Production code imports this. It needs only the standard library, and costs next to nothing while no test listens.
"""

# `during` reads as a word: with during("read") as op
# ruff: noqa: N801

from __future__ import annotations

from collections.abc import Mapping
from contextvars import ContextVar
from types import SimpleNamespace, TracebackType
from typing import Any, Protocol

NOTHING: Mapping[str, Any] = {}


class Listener(Protocol):
    """Who hears what the code reports."""

    def hear(self, report: Any) -> None:
        """Something has happened."""

    def call(self, action: str, arguments: Mapping[str, Any]) -> int:
        """A step begins that takes effect at one moment before it returns. The number is its own."""


LISTENER: ContextVar[Listener | None] = ContextVar("listener", default=None)
OF_THREADS: list[Listener] = []
"""Those who hear the threads of the process, too: a thread does not know in which block it was started."""


def listener_here() -> Listener | None:
    """Who hears what is reported here. Where two blocks are open, nobody knows which one a thread belongs to."""
    listener = LISTENER.get()
    return OF_THREADS[0] if listener is None and len(OF_THREADS) == 1 else listener


def step(action: str, state: Mapping[str, Any] = NOTHING, /, **arguments: Any) -> None:
    """The code has just taken this step of its model: `step("charge", w="w1")`.

    `state` is what can be seen of the state after it, such as `{"charges": 1}`. What is left out may have any value.
    """
    listener = listener_here()
    if listener is not None:
        listener.hear({"action": action, "arguments": arguments, "state": state})


class during:
    """The code takes this step at one moment inside the block, and nobody can see when.

        with during("read", key="a") as op:
            op.v = await database.read("a")

    What becomes known in the block is set on `op`. After an exception the step may have happened or not.
    """

    __slots__ = ("_action", "_listener", "_number", "_operation")

    def __init__(self, action: str, /, **arguments: Any) -> None:
        self._action, self._operation = action, SimpleNamespace(**arguments)
        self._listener = listener_here()

    def __enter__(self) -> Any:
        if self._listener is not None:
            self._number = self._listener.call(self._action, dict(vars(self._operation)))
        return self._operation

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        if self._listener is not None and error is None:
            report = {"action": self._action, "arguments": vars(self._operation), "returns": self._number}
            self._listener.hear(report)
