"""Deferred Ctrl-C handling.

The first Ctrl-C only sets a flag, which a search polls between blocks of states. Work that has no partial result, such
as compilation, calls `abort_if_overdue` instead. One switch, `is_abortable`, decides whether that call raises. A
command and each `AbortableStep` start with it on, and `forbid_abort` turns it off once they have a result to lose.
"""

import signal
import threading
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from types import FrameType
from typing import Any, Self

NATIVE_THREAD = "quorate-native-call"
GRACE_SECONDS = 0.5
"""The time for which abortable work continues after Ctrl-C, so that a small model still gets a full report."""


class DeferredInterrupt:
    """A context in which the first Ctrl-C only sets a flag, and a second one raises KeyboardInterrupt.

    An exception from a signal handler can be swallowed by an import or a finalizer, but a flag cannot be lost. Outside
    the main thread, where Python handles no signals, the context has no effect.

    Only a process that exits afterwards may set `may_abort`, because an abort can abandon a native call.
    """

    def __init__(self, *, may_abort: bool = False) -> None:
        self.may_abort = may_abort
        self.is_abortable = may_abort
        self.is_in_step = False
        self.pressed = False
        self.is_repeated = False
        self._pressed_at = 0.0
        self._previous_handler: Any = None

    def __call__(self) -> bool:
        """Return whether Ctrl-C was pressed."""
        if self.pressed and not self.is_in_step:
            # The caller will stop with a partial result, and no step would catch an abort of its report.
            self.is_abortable = False
        return self.pressed

    @property
    def is_overdue(self) -> bool:
        return self.pressed and time.monotonic() - self._pressed_at >= GRACE_SECONDS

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
    interrupt = _active_interrupt()
    if interrupt.is_abortable and interrupt.is_overdue:
        # Code that catches this exception reports a partial result.
        interrupt()
        raise KeyboardInterrupt


def call_abortably[T](function: Callable[[], T]) -> T:
    """Call native code that cannot poll. If Ctrl-C aborts the wait, the call continues in an abandoned thread."""
    return _call_in_thread(function, abort_if_overdue) if _active_interrupt().is_abortable else function()


def call_unless_interrupted[T](function: Callable[[], T]) -> T | None:
    """Do dispensable work, such as an optimization, and abandon it at Ctrl-C. Any thread may call this."""
    interrupt = _installed_interrupt()
    if not interrupt.may_abort:
        return function()

    def poll() -> None:
        if interrupt.pressed:
            raise InterruptedError

    try:
        poll()
        return _call_in_thread(function, poll)
    except InterruptedError:
        return None


def _call_in_thread[T](function: Callable[[], T], poll: Callable[[], None]) -> T:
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


def forbid_abort() -> None:
    """Protect a result from aborts, until the end of the enclosing `AbortableStep` or command."""
    _active_interrupt().is_abortable = False


class AbortableStep:
    """A `with` block that the first Ctrl-C may end. The command continues after it, and reports its earlier results.

    `interrupted` is the caller's stop signal, if code in the block raises KeyboardInterrupt for it.
    """

    def __init__(
        self, interrupted: Callable[[], bool] | None = None, on_abort: Callable[[], object] = lambda: None
    ) -> None:
        self.interrupted = interrupted
        self.on_abort = on_abort

    def __enter__(self) -> None:
        self._interrupt = interrupt = _active_interrupt()
        self._outer = interrupt.is_abortable, interrupt.is_in_step
        interrupt.is_abortable, interrupt.is_in_step = interrupt.may_abort, True

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> bool:
        interrupt = self._interrupt
        interrupt.is_abortable, interrupt.is_in_step = self._outer
        # A second Ctrl-C asks for no report, even if the block has caught it.
        if interrupt.is_repeated:
            raise KeyboardInterrupt
        if interrupt.pressed:
            # Whatever the block has produced is now a result to lose.
            forbid_abort()
        if isinstance(error, KeyboardInterrupt) and (interrupt.pressed or (self.interrupted and self.interrupted())):
            self.on_abort()
            return True
        return False


def _active_interrupt() -> DeferredInterrupt:
    return _installed_interrupt() if threading.current_thread() is threading.main_thread() else DeferredInterrupt()


def _installed_interrupt() -> DeferredInterrupt:
    """Return the context that handles Ctrl-C, or else one that is never pressed."""
    interrupt = getattr(signal.getsignal(signal.SIGINT), "__self__", None)
    return interrupt if isinstance(interrupt, DeferredInterrupt) else DeferredInterrupt()
