"""Real-time supervision of a test: the detection of a busy loop in untraced code, and timeouts of the test runner.

Both use signals, which cost nothing until they arrive. They need a POSIX system and the main thread.
"""

import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from types import FrameType
from typing import Any

from quorate.extensions.conformance.simulation.deadlock_report import BusyLoop
from quorate.extensions.conformance.simulation.threads.lifecycle import start_tracing
from quorate.extensions.conformance.simulation.threads.preemption import is_atomic
from quorate.extensions.conformance.simulation.threads.scheduler import current_scheduler
from quorate.extensions.conformance.simulation.threads.tracing import stack

CHECK_INTERVAL = 1.0
"""CPU seconds. A run that makes no progress for a whole interval is traced, which makes its loops take virtual time."""


class _Timeout(KeyboardInterrupt):
    """A stand-in for the exception of a timeout, which event loops and the search treat like Ctrl-C."""


class Watchdog:
    """The signal handlers of one test."""

    def __init__(self) -> None:
        self._progress: object = None
        self._timeout: BaseException | None = None

    @contextmanager
    def watch(self) -> Iterator[None]:
        """Install the handlers. If the handler of SIGALRM raises, as pytest-timeout's does, raise its exception."""
        with ExitStack() as undo:
            if hasattr(signal, "setitimer") and threading.current_thread() is threading.main_thread():
                if callable(on_alarm := signal.getsignal(signal.SIGALRM)):
                    signal.signal(signal.SIGALRM, self._interrupting(on_alarm))
                    undo.callback(signal.signal, signal.SIGALRM, on_alarm)
                if signal.getsignal(signal.SIGVTALRM) is signal.SIG_DFL:
                    signal.signal(signal.SIGVTALRM, self._check_progress)
                    undo.callback(signal.signal, signal.SIGVTALRM, signal.SIG_DFL)
                    signal.setitimer(signal.ITIMER_VIRTUAL, CHECK_INTERVAL, CHECK_INTERVAL)
                    undo.callback(signal.setitimer, signal.ITIMER_VIRTUAL, 0)
            try:
                yield
                self.raise_if_timed_out()
            except _Timeout as interruption:
                assert self._timeout is not None
                raise self._timeout.with_traceback(interruption.__traceback__) from None

    @property
    def has_timed_out(self) -> bool:
        return self._timeout is not None

    def raise_if_timed_out(self) -> None:
        """End the test after a timeout, even if the code under test swallowed the exception."""
        if self._timeout is not None:
            raise _Timeout

    def _interrupting(self, on_alarm: Callable[..., Any]) -> Callable[..., None]:
        def handler(*args: Any) -> None:
            __tracebackhide__ = True
            try:
                on_alarm(*args)
            except BaseException as error:  # noqa: BLE001 - raised again when the run has ended
                self._timeout = error
                raise _Timeout from None

        return handler

    def _check_progress(self, _: int, frame: FrameType | None) -> None:
        scheduler = current_scheduler()
        if scheduler is None or scheduler.atomic_depth or scheduler.is_ending:
            return
        before, self._progress = self._progress, (scheduler, scheduler.clock.now, scheduler.switches)
        if before != self._progress or any(is_atomic(caller.f_code) for caller in stack(frame)):
            return
        # The loop may have caught the exception that was meant to end it.
        self.raise_if_timed_out()
        if scheduler.hang_error is not None and isinstance(scheduler.main.waits_for, BusyLoop):
            raise SystemExit
        start_tracing(scheduler)
