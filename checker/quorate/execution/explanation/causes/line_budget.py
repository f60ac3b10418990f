"""A deterministic limit on the model code that an explanation runs."""

import functools
from collections.abc import Callable
from types import FrameType
from typing import Any

from quorate.host.step_polling import call_traced
from quorate.language.source.locations import is_library_path


class LinesExhausted(BaseException):
    """The end of a call that ran too long. It is no `Exception`, so that the model's own handlers let it pass."""


class LineBudget:
    """The number of lines of model code that may still run.

    A property that terminates in every reachable state may loop forever in an edited one, as on a cycle of parent
    pointers. A time limit would make the explanation depend on the machine.
    """

    def __init__(self, total: int, per_call: int) -> None:
        self.remaining = total
        self._per_call = per_call
        self._floor = 0

    def call[T](self, function: Callable[..., T], *arguments: Any) -> T:
        """Call a function, and discard what it prints. Raise LinesExhausted at either limit."""
        self._floor = max(0, self.remaining - self._per_call)
        return call_traced(self._on_call, function, *arguments)

    def _on_call(self, frame: FrameType, event: str, argument: Any) -> Any:
        return self._on_line if _is_counted(frame.f_code.co_filename) else None

    def _on_line(self, frame: FrameType, event: str, argument: Any) -> Any:
        if event == "line":
            self.remaining -= 1
            if self.remaining < self._floor:
                raise LinesExhausted
        return self._on_line


@functools.cache
def _is_counted(path: str) -> bool:
    # Libraries have caches, so the lines that they run depend on earlier calls.
    return not is_library_path(path)
