"""Deferred Ctrl-C handling, so that a search stops between blocks of states and keeps its partial results."""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from types import FrameType
from typing import Any, Self, TypeVar

T = TypeVar("T")
NATIVE_THREAD = "quorate-native-call"
GRACE_SECONDS = 0.3
"""The time for which compilation continues after Ctrl-C, so that a small model still gets a report."""
PARTIAL_RESULT_SECONDS = 0.8
"""The time that an `abortable_step` gets for a partial result, once it has noticed Ctrl-C."""


class DeferredInterrupt:
    """A context in which the first Ctrl-C only sets a flag, and a second one raises KeyboardInterrupt.

    An exception from a signal handler can be swallowed by an import or a finalizer, but a flag cannot be lost. Outside
    the main thread, where Python handles no signals, the context has no effect.

    With `may_abort`, the first Ctrl-C also ends work that has no partial result: see `abort_if_overdue`.
    """

    def __init__(self, *, may_abort: bool = False) -> None:
        self.may_abort = may_abort
        self.has_result = False
        self.keeps_result = True
        self.is_in_abortable_step = False
        self.is_noticed = False
        self.pressed = False
        self.is_repeated = False
        self._pressed_at = 0.0
        self._previous_handler: Any = None

    def __call__(self) -> bool:
        """Return whether Ctrl-C was pressed."""
        self.is_noticed = self.pressed
        return self.is_noticed

    @property
    def is_overdue(self) -> bool:
        if not self.pressed:
            return False
        waited = time.monotonic() - self._pressed_at
        if not self.is_noticed:
            return waited >= GRACE_SECONDS
        # The command is stopping, and may need the compiler for its report.
        return self.is_in_abortable_step and waited >= PARTIAL_RESULT_SECONDS

    def __enter__(self) -> Self:
        if threading.current_thread() is threading.main_thread():
            self._previous_handler = signal.signal(signal.SIGINT, self._handle_sigint)
        return self

    def __exit__(self, *_: object) -> None:
        if self._previous_handler is not None:
            signal.signal(signal.SIGINT, self._previous_handler)

    def _handle_sigint(self, signum: int, frame: FrameType | None) -> None:
        if self.pressed:
            self.is_repeated = True
            raise KeyboardInterrupt
        self._pressed_at = time.monotonic()
        self.pressed = True


def stop_signal(interrupted: Callable[[], bool] | None) -> AbstractContextManager[Callable[[], bool]]:
    """Return a context that provides the caller's stop signal, or else a deferred Ctrl-C."""
    return DeferredInterrupt() if interrupted is None else nullcontext(interrupted)


def abort_if_overdue() -> None:
    """Raise KeyboardInterrupt if Ctrl-C has waited too long. Work without a deadline calls this between its units."""
    interrupt = _aborting_interrupt()
    if interrupt is not None and interrupt.is_overdue:
        interrupt.is_noticed = True
        raise KeyboardInterrupt


def call_abortably(function: Callable[[], T]) -> T:
    """Call native code that cannot poll. If Ctrl-C aborts the wait, the call continues in an abandoned thread."""
    if _aborting_interrupt() is None:
        return function()
    return _call_in_thread(function, abort_if_overdue)


def call_unless_interrupted(function: Callable[[], T]) -> T | None:
    """Do dispensable work, such as an optimization, and abandon it at Ctrl-C. Any thread may call this."""
    interrupt = _installed_interrupt()
    if interrupt is None or not interrupt.may_abort:
        return function()

    def poll() -> None:
        if interrupt.pressed:
            raise InterruptedError

    try:
        poll()
        return _call_in_thread(function, poll)
    except InterruptedError:
        return None


def _call_in_thread(function: Callable[[], T], poll: Callable[[], None]) -> T:
    from concurrent.futures import Future

    result = Future[T]()

    def run() -> None:
        try:
            result.set_result(function())
        except BaseException as error:  # noqa: BLE001 - raised again in the caller's thread
            result.set_exception(error)

    thread = threading.Thread(target=run, name=NATIVE_THREAD, daemon=True)
    thread.start()
    while thread.is_alive():
        poll()
        thread.join(0.05)
    return result.result()


def is_in_native_call() -> bool:
    """Return True while a function of `call_abortably` runs. A normal exit would unload the library during the call."""
    return any(thread.name == NATIVE_THREAD for thread in threading.enumerate())


def allow_abort(*, allowed: bool) -> None:
    """Turn aborting off once there is a result to lose, and on again where `KeyboardInterrupt` is caught."""
    if (interrupt := _active_interrupt()) is not None:
        interrupt.has_result = interrupt.keeps_result and not allowed


@contextmanager
def allowing_abort() -> Iterator[None]:
    """Turn aborting on for a block whose caller catches `KeyboardInterrupt`."""
    was_allowed = _aborting_interrupt() is not None
    allow_abort(allowed=True)
    try:
        yield
    finally:
        allow_abort(allowed=was_allowed)


@contextmanager
def abortable_step(
    interrupted: Callable[[], bool], on_abort: Callable[[], object] = lambda: None, *, keeps_result: bool = True
) -> Iterator[None]:
    """Let the first Ctrl-C end the block, and continue after it, so that earlier results are still reported.

    Without `keeps_result`, the block is aborted even if it already has a result.
    """
    interrupt = _active_interrupt() or DeferredInterrupt()
    is_nested = interrupt.is_in_abortable_step
    with allowing_abort():
        interrupt.is_in_abortable_step = True
        interrupt.keeps_result = keeps_result
        try:
            yield
        except KeyboardInterrupt:
            if not interrupted():
                raise
            on_abort()
        finally:
            interrupt.is_in_abortable_step = is_nested
            interrupt.keeps_result = True
    # A second Ctrl-C asks for no report, even if the block has caught it.
    if interrupt.is_repeated:
        raise KeyboardInterrupt


def _aborting_interrupt() -> DeferredInterrupt | None:
    interrupt = _active_interrupt()
    return interrupt if interrupt is not None and interrupt.may_abort and not interrupt.has_result else None


def _active_interrupt() -> DeferredInterrupt | None:
    return _installed_interrupt() if threading.current_thread() is threading.main_thread() else None


def _installed_interrupt() -> DeferredInterrupt | None:
    interrupt = getattr(signal.getsignal(signal.SIGINT), "__self__", None)
    return interrupt if isinstance(interrupt, DeferredInterrupt) else None
