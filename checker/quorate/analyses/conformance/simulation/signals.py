"""Signals of a controlled run. Nobody sends them but the test: `signal.raise_signal(SIGTERM)` is a deploy."""

from __future__ import annotations

import asyncio
import functools
import os
import signal
from collections.abc import Callable
from typing import Any, ClassVar

from quorate.analyses.conformance.simulation.simulated_host import Machine, here
from quorate.analyses.conformance.simulation.threads.scheduler import ThreadTurns

STOPPING = {
    sig for sig in signal.Signals if sig.name in ("SIGTERM", "SIGINT", "SIGKILL", "SIGHUP", "SIGQUIT", "SIGBREAK")
}
"""Who does not handle one of these ends at once."""


class SignalLoop(asyncio.BaseEventLoop):
    """The part of a loop that has the handlers. Each machine of a run is a process of its own."""

    current: ClassVar[SignalLoop | None] = None

    def __init__(self) -> None:
        super().__init__()
        if _loop() is None:
            SignalLoop.current = self
        self.handlers: dict[tuple[Machine | None, int], Callable[[], Any]] = {}
        self._heard: set[tuple[Machine | None, int]] = set()

    def add_signal_handler(self, sig: int, callback: Callable[..., Any], *arguments: Any) -> None:  # type: ignore[override]
        """Call something when a signal comes."""
        if signal.Signals(sig).name in ("SIGKILL", "SIGSTOP"):
            raise RuntimeError(f"sig {sig} cannot be caught")
        self.handlers[here(), signal.Signals(sig)] = functools.partial(self.call_soon, callback, *arguments)

    def remove_signal_handler(self, sig: int) -> bool:
        """Call nothing any more; True if there was something."""
        return self.handlers.pop((here(), signal.Signals(sig)), None) is not None

    def send_signal(self, sig: int, machine: Machine | None) -> None:
        """Send a signal to a machine, or to the test itself."""
        key = machine, signal.Signals(sig)
        if handler := self.handlers.get(key):
            self._heard.add(key)
            handler()
        elif key in self._heard:
            # who has stopped sends it again, so that its process ends by it
            return
        elif sig in STOPPING and machine is not None:
            machine.crash()
        elif sig in STOPPING and ThreadTurns.current is not None:
            ThreadTurns.current.refuse(f"{signal.Signals(sig).name} without a handler for it")


def _loop() -> SignalLoop | None:
    """The loop of the run that asks; None if it is not in one."""
    turns, loop = ThreadTurns.current, SignalLoop.current
    return None if turns is None or turns.me() is None or loop is None or loop.is_closed() else loop


def _killing(real: Callable[[int, int], None]) -> Callable[[int, int], None]:
    @functools.wraps(real)
    def kill(pid: int, sig: int, /) -> None:
        loop = _loop()
        if loop is None or not sig:
            real(pid, sig)
        elif pid == os.getpid():
            loop.send_signal(sig, here())
        elif ThreadTurns.current is not None:
            ThreadTurns.current.refuse("signals to other processes")

    return kill


def _raising(real: Callable[[int], None]) -> Callable[[int], None]:
    @functools.wraps(real)
    def raise_signal(sig: int, /) -> None:
        loop = _loop()
        if loop is None:
            real(sig)
        else:
            loop.send_signal(sig, here())

    return raise_signal


def _handling(real: Callable[[int, Any], Any]) -> Callable[[int, Any], Any]:
    @functools.wraps(real)
    def handle(sig: int, handler: Any) -> Any:
        loop = _loop()
        if loop is None:
            return real(sig, handler)
        key = here(), signal.Signals(sig)
        before = loop.handlers.pop(key, None)
        if callable(handler):
            loop.handlers[key] = functools.partial(handler, sig, None)
        elif handler == signal.SIG_IGN:
            loop.handlers[key] = lambda: None
        return getattr(before, "func", signal.SIG_DFL)

    return handle


OF_SIGNALS: dict[Any, Any] = {
    os.kill: _killing(os.kill),
    signal.raise_signal: _raising(signal.raise_signal),
    signal.signal: _handling(signal.signal),
}
"""What stands in for the functions that send signals, or say who hears them."""
