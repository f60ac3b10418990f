"""Deferred Ctrl-C handling, so that a search stops between blocks of states and keeps its partial results."""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from types import FrameType
from typing import Any, Self

GRACE_SECONDS = 0.5
"""How long compilation goes on after Ctrl-C. A small model then still gets a report."""


class DeferredInterrupt:
    """A context in which the first Ctrl-C only sets a flag, and a second one raises KeyboardInterrupt.

    An exception from a signal handler can be swallowed by an import or a finalizer, but a flag cannot be lost. Outside
    the main thread, where Python handles no signals, the context has no effect.

    With `may_abort`, the first Ctrl-C also ends work that has no partial result: see `abort_if_overdue`.
    """

    def __init__(self, *, may_abort: bool = False) -> None:
        self._may_abort = may_abort
        self.abort_at: float | None = None
        self.pressed = False
        self._previous_handler: Any = None

    def __call__(self) -> bool:
        """Return whether Ctrl-C was pressed."""
        if self.pressed:
            # The caller now winds down, and may need the compiler for its report.
            self.abort_at = None
        return self.pressed

    def __enter__(self) -> Self:
        if threading.current_thread() is threading.main_thread():
            self._previous_handler = signal.signal(signal.SIGINT, self._handle_sigint)
        return self

    def __exit__(self, *_: object) -> None:
        if self._previous_handler is not None:
            signal.signal(signal.SIGINT, self._previous_handler)

    def _handle_sigint(self, signum: int, frame: FrameType | None) -> None:
        if self.pressed:
            raise KeyboardInterrupt
        self.pressed = True
        if self._may_abort:
            self.abort_at = time.monotonic() + GRACE_SECONDS


def stop_signal(interrupted: Callable[[], bool] | None) -> AbstractContextManager[Callable[[], bool]]:
    """Return a context that provides the caller's stop signal, or else a deferred Ctrl-C."""
    return DeferredInterrupt() if interrupted is None else nullcontext(interrupted)


def abort_if_overdue() -> None:
    """Raise KeyboardInterrupt if no phase has noticed a Ctrl-C in time. The compiler calls this between its units."""
    interrupt = getattr(signal.getsignal(signal.SIGINT), "__self__", None)
    if not isinstance(interrupt, DeferredInterrupt) or interrupt.abort_at is None:
        return
    if time.monotonic() >= interrupt.abort_at and threading.current_thread() is threading.main_thread():
        interrupt.abort_at = None
        raise KeyboardInterrupt
