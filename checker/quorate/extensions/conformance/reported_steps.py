"""Instrumentation with which running code reports the model steps that it takes.

Production code imports this module, so it uses only the standard library and costs almost nothing outside tests.
"""

# `during` is lowercase so that it reads like a function: with during("read") as op
# ruff: noqa: N801

from collections.abc import Mapping
from contextvars import ContextVar
from types import SimpleNamespace, TracebackType
from typing import Any, Protocol

NO_OBSERVED_STATE: Mapping[str, Any] = {}


class StepListener(Protocol):
    """A receiver of the steps that code reports."""

    def observe(self, report: Any) -> None:
        """Handle a completed step, or the return of a pending call."""

    def begin_call(self, action: str, arguments: Mapping[str, Any]) -> int:
        """Begin a call that takes effect atomically before it returns, and return its id."""


CONTEXT_LISTENER: ContextVar[StepListener | None] = ContextVar("listener", default=None)
GLOBAL_LISTENERS: list[StepListener] = []
"""The listeners of all open `judged` blocks, as a fallback for threads, which do not inherit the context."""


def current_listener() -> StepListener | None:
    """Return the context's listener, or else the global one if exactly one `judged` block is open."""
    listener = CONTEXT_LISTENER.get()
    return GLOBAL_LISTENERS[0] if listener is None and len(GLOBAL_LISTENERS) == 1 else listener


def step(action: str, state: Mapping[str, Any] = NO_OBSERVED_STATE, /, **arguments: Any) -> None:
    """Report that the code has just taken the step `action` of its model: `step("charge", w="w1")`.

    Pass the action's arguments by keyword. `state` is the observable state directly after the step, before any hidden
    step, such as `{"charges": 1}`. Omitted arguments and variables may have any value.
    """
    listener = current_listener()
    if listener is not None:
        listener.observe({"action": action, "arguments": arguments, "state": state})


class during:
    """A context manager that reports a step which takes effect atomically at an unknown point inside the block.

        with during("read", key="a") as op:
            op.v = await database.read("a")

    Assign arguments that become known inside the block to attributes of `op`. If the block raises an exception, the
    step may or may not have happened.
    """

    __slots__ = ("_action", "_call_id", "_listener", "_operation")

    def __init__(self, action: str, /, **arguments: Any) -> None:
        self._action, self._operation = action, SimpleNamespace(**arguments)
        self._listener = current_listener()

    def __enter__(self) -> Any:
        if self._listener is not None:
            self._call_id = self._listener.begin_call(self._action, dict(vars(self._operation)))
        return self._operation

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        if self._listener is not None and error is None:
            report = {"action": self._action, "arguments": vars(self._operation), "returns": self._call_id}
            self._listener.observe(report)
