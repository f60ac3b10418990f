"""Deferred Ctrl-C handling, so that a search stops between blocks of states and keeps its partial results."""

from __future__ import annotations

import signal
import threading
from types import FrameType
from typing import Any, Self


class DeferredInterrupt:
    """A context in which the first Ctrl-C only sets a flag, and a second one raises KeyboardInterrupt.

    An exception from a signal handler can be swallowed by an import or a finalizer, but a flag cannot be lost. Outside
    the main thread, where Python handles no signals, the context has no effect.
    """

    def __init__(self) -> None:
        self.pressed = False
        self._previous_handler: Any = None

    def __call__(self) -> bool:
        """Return whether Ctrl-C was pressed."""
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
