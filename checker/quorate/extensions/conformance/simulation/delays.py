"""The event loop layer that injects delays and machine crashes."""

import asyncio
import heapq
from asyncio import futures
from collections.abc import Callable, Collection
from contextvars import Context, copy_context
from typing import Any, NoReturn

from quorate.extensions.conformance.simulation.choice_sequence import ChoiceSequence
from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.signals import SignalLoop
from quorate.extensions.conformance.simulation.simulated_host import current_machine
from quorate.extensions.conformance.simulation.threads.scheduler import MIN_LATENCY, SimThread, ThreadScheduler
from quorate.extensions.conformance.simulation.unhandled_exceptions import ErrorCollectingLoop

finish_sleep = futures._set_result_unless_cancelled  # type: ignore[attr-defined]
"""The callback that asyncio schedules to end a sleep."""


class FastTimerHandle(asyncio.TimerHandle):
    """A `TimerHandle` with an inlined constructor, because every message allocates one."""

    __slots__ = ()

    def __init__(self, when: float, callback: Any, arguments: Any, loop: Any, context: Context) -> None:
        self._when, self._callback, self._args, self._loop, self._context = when, callback, arguments, loop, context
        self._cancelled, self._scheduled = False, True
        self._repr = self._source_traceback = None


class DelayInjector:
    """A source of operation durations and crashes, for event loops and for the kernel that drives sockets."""

    choices: ChoiceSequence
    clock: VirtualClock
    faults: Collection[str]
    call_later: Callable[..., Any]
    _injects_crashes: bool

    def choose_duration(self, operation: str) -> float:
        """Choose the duration of `operation` in seconds, and possibly schedule a crash of its machine halfway."""
        seconds = MIN_LATENCY + self.choices.choose_delay(operation)
        if self._injects_crashes and (machine := current_machine()) is not None and machine.restarts:
            description = f"{machine.name} crashes during {operation}"
            if self.choices.choose(1, lambda _: description):
                self.call_later(seconds / 2, machine.crash_and_restart)
        return seconds


class DelayInjectingLoop(ErrorCollectingLoop, SignalLoop, DelayInjector):
    """An event loop that takes the duration of each operation from the run's choice sequence."""

    _scheduled: list[Any]
    _idle_thread: SimThread | None = None
    """The loop's thread while it is blocked waiting for events."""

    def __init__(self, scheduler: ThreadScheduler, faults: Collection[str]) -> None:
        super().__init__()
        self.scheduler, self.choices, self.faults, self.clock = scheduler, scheduler.choices, faults, scheduler.clock
        self._injects_crashes = "crash" in faults

    def call_at_fast(self, when: float, callback: Callable[..., None], args: tuple[Any, ...], context: Context) -> Any:
        """Schedule a callback like `call_at`, but skip the argument checks."""
        timer = FastTimerHandle(when, callback, args, self, context)
        heapq.heappush(self._scheduled, timer)
        return timer

    def reject_unsupported(self, feature: str) -> NoReturn:
        """Fail the run because it uses an unsupported feature, even if the code under test catches the error."""
        self.scheduler.reject_unsupported(feature)

    def wake(self) -> None:
        """Resume the loop if it is idle, after another thread or the kernel has scheduled a callback."""
        if self._idle_thread is not None:
            self.scheduler.wake(self._idle_thread)
            self._idle_thread = None

    async def pause(self, operation: str) -> None:
        seconds, future = self.choose_duration(operation), self.create_future()
        timer = self.call_at_fast(self.clock.now + seconds, finish_sleep, (future, None), copy_context())
        try:
            await future
        except asyncio.CancelledError:
            timer.cancel()
            raise
