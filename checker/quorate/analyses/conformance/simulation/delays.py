"""The part of an event loop that says how long things take, and what happens to them."""

from __future__ import annotations

import asyncio
import heapq
from asyncio import futures
from collections.abc import Callable, Collection
from contextvars import Context, copy_context
from typing import Any, NoReturn

from quorate.analyses.conformance.simulation.signals import SignalLoop
from quorate.analyses.conformance.simulation.simulated_host import here
from quorate.analyses.conformance.simulation.threads.scheduler import ThreadTurns
from quorate.analyses.conformance.simulation.unhandled_exceptions import HearingLoop

wake = futures._set_result_unless_cancelled  # type: ignore[attr-defined]
"""What is called when a sleep ends."""
LATENCY = 1e-4
"""What everything takes at least, in seconds."""


class MomentTimer(asyncio.TimerHandle):
    """The same as asyncio's, made in one step: each message takes one."""

    __slots__ = ()

    def __init__(self, when: float, callback: Any, arguments: Any, loop: Any, context: Context) -> None:
        self._when, self._callback, self._args, self._loop, self._context = when, callback, arguments, loop, context
        self._cancelled, self._scheduled = False, True
        self._repr = self._source_traceback = None


class DelayingLoop(HearingLoop, SignalLoop):
    """Knows the accidents of a run."""

    _scheduled: list[Any]

    def __init__(self, turns: ThreadTurns, faults: Collection[str]) -> None:
        super().__init__()
        self.turns, self.accidents, self.faults, self.clock = turns, turns.accidents, faults, turns.clock
        self._machines_crash = "crash" in faults

    def at(self, moment: float, callback: Callable[..., None], arguments: tuple[Any, ...], context: Context) -> Any:
        """The same as `call_at`, for those who call nothing wrong."""
        timer = MomentTimer(moment, callback, arguments, self, context)
        heapq.heappush(self._scheduled, timer)
        return timer

    def refuse(self, what: str) -> NoReturn:
        """End the run, even if the code catches this."""
        self.turns.refuse(what)

    def longer(self, what: str) -> float:
        """How long something takes, in seconds. Meanwhile the machine that does it may lose its power."""
        seconds = LATENCY + self.accidents.longer(what)
        if self._machines_crash and (machine := here()) is not None and machine.restarts:
            told = f"{machine.name} loses its power during {what}"
            if self.accidents.one_of(1, lambda _: told):
                self.call_later(seconds / 2, machine.crash_and_restart)
        return seconds

    async def pause(self, what: str) -> None:
        """Sleep for as long as the schedule chooses."""
        seconds, future = self.longer(what), self.create_future()
        timer = self.at(self.clock.now + seconds, wake, (future, None), copy_context())
        try:
            await future
        except asyncio.CancelledError:
            timer.cancel()
            raise
