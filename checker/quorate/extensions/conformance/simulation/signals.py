"""Simulated signals. Only the test sends them: `signal.raise_signal(SIGTERM)` models a deployment, for example."""

import asyncio
import functools
import os
import signal
import sys
from collections.abc import Callable
from typing import Any, ClassVar

from quorate.extensions.conformance.simulation.simulated_host import Machine, current_machine
from quorate.extensions.conformance.simulation.threads.scheduler import ThreadScheduler, current_scheduler

TERMINATING_SIGNALS = {
    sig for sig in signal.Signals if sig.name in ("SIGTERM", "SIGINT", "SIGKILL", "SIGHUP", "SIGQUIT", "SIGBREAK")
}
"""The signals that kill a process that has no handler for them."""


class SignalLoop(asyncio.BaseEventLoop):
    """The event loop layer that holds signal handlers. Each machine acts as a separate process."""

    current: ClassVar[SignalLoop | None] = None

    def __init__(self) -> None:
        super().__init__()
        if _current_signal_loop() is None:
            SignalLoop.current = self
        self.handlers: dict[tuple[Machine | None, int], Callable[[], Any]] = {}
        self._handled: set[tuple[Machine | None, int]] = set()

    def add_signal_handler(self, sig: int, callback: Callable[..., Any], *args: Any) -> None:  # type: ignore[override]
        if signal.Signals(sig).name in ("SIGKILL", "SIGSTOP"):
            raise RuntimeError(f"sig {sig} cannot be caught")
        self.handlers[current_machine(), signal.Signals(sig)] = functools.partial(self.call_soon, callback, *args)

    def remove_signal_handler(self, sig: int) -> bool:
        return self.handlers.pop((current_machine(), signal.Signals(sig)), None) is not None

    def send_signal(self, sig: int, machine: Machine | None) -> None:
        """Deliver a signal to `machine`, or to the test itself if `machine` is None."""
        key = machine, signal.Signals(sig)
        if handler := self.handlers.get(key):
            self._handled.add(key)
            handler()
        elif key in self._handled:
            # After a graceful shutdown, a process may raise the signal again in order to exit with it.
            return
        elif sig in TERMINATING_SIGNALS and machine is not None:
            machine.crash()
        elif sig in TERMINATING_SIGNALS and ThreadScheduler.current is not None:
            ThreadScheduler.current.reject_unsupported(f"{signal.Signals(sig).name} without a handler")


def _current_signal_loop() -> SignalLoop | None:
    """Return the loop of the current run, or None if the calling thread is not simulated."""
    loop = SignalLoop.current
    return None if current_scheduler() is None or loop is None or loop.is_closed() else loop


def _wrap_kill(real: Callable[[int, int], None]) -> Callable[[int, int], None]:
    @functools.wraps(real)
    def kill(pid: int, sig: int, /) -> None:
        loop = _current_signal_loop()
        if loop is None or not sig:
            real(pid, sig)
        elif pid == os.getpid():
            loop.send_signal(sig, current_machine())
        elif ThreadScheduler.current is not None:
            ThreadScheduler.current.reject_unsupported("signals to other processes")

    return kill


def _wrap_raise_signal(real: Callable[[int], None]) -> Callable[[int], None]:
    @functools.wraps(real)
    def raise_signal(sig: int, /) -> None:
        loop = _current_signal_loop()
        if loop is None:
            real(sig)
        else:
            loop.send_signal(sig, current_machine())

    return raise_signal


def _wrap_signal(real: Callable[[int, Any], Any]) -> Callable[[int, Any], Any]:
    @functools.wraps(real)
    def set_handler(sig: int, handler: Any) -> Any:
        loop = _current_signal_loop()
        if loop is None:
            return real(sig, handler)
        key = current_machine(), signal.Signals(sig)
        previous = loop.handlers.pop(key, None)
        if callable(handler):
            loop.handlers[key] = functools.partial(handler, sig, None)
        elif handler == signal.SIG_IGN:
            loop.handlers[key] = lambda: None
        return getattr(previous, "func", signal.SIG_DFL)

    return set_handler


def _wrap_timer(real: Callable[..., Any], is_real_time: Callable[..., bool]) -> Callable[..., Any]:
    """Reject timers that count real time: their signal would bypass the simulated handlers, or reach a later test."""

    @functools.wraps(real)
    def set_timer(*args: Any) -> Any:
        scheduler = current_scheduler()
        if scheduler is not None and is_real_time(*args):
            scheduler.reject_unsupported(f"signal.{real.__name__}", "use asyncio.timeout or threading.Timer")
        return real(*args)

    return set_timer


SIGNAL_PATCHES: dict[Any, Any] = {
    os.kill: _wrap_kill(os.kill),
    signal.raise_signal: _wrap_raise_signal(signal.raise_signal),
    signal.signal: _wrap_signal(signal.signal),
}
if sys.platform != "win32":
    SIGNAL_PATCHES[signal.alarm] = _wrap_timer(signal.alarm, lambda *_: True)
    SIGNAL_PATCHES[signal.setitimer] = _wrap_timer(signal.setitimer, lambda timer, *_: timer == signal.ITIMER_REAL)
