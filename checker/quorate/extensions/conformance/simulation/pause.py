"""Explicit delay points for test doubles, which otherwise return faster than the services that they replace."""

import asyncio
from collections.abc import Coroutine, Generator
from typing import Any

from quorate.extensions.conformance.simulation.event_loop import SimulatedEventLoop
from quorate.extensions.conformance.simulation.threads.scheduler import MIN_LATENCY, current_scheduler


class CompletedPause(Coroutine[Any, Any, None]):
    """An already finished coroutine, returned by `pause` in synchronous code so that awaiting it is optional."""

    def send(self, _: Any) -> Any:
        raise StopIteration

    def throw(self, kind: Any, value: Any = None, trace: Any = None) -> Any:
        raise kind if value is None else value

    def close(self) -> None:
        """Do nothing: the coroutine has already finished."""

    def __await__(self) -> Generator[Any]:
        yield from ()


def pause(what: str) -> CompletedPause:
    """Mark a point in a test double where the real operation would take time.

    Write `await pause("the payment")`, or omit `await` in a synchronous function. `what` names the operation in failure
    reports. Under `schedules`, the schedule chooses the delay; elsewhere there is none.
    """
    loop = asyncio._get_running_loop()
    if loop is not None:
        # Both are coroutines, so callers can await them in the same way.
        return loop.pause(what) if isinstance(loop, SimulatedEventLoop) else asyncio.sleep(0)  # type: ignore[return-value]
    scheduler = current_scheduler()
    if scheduler is not None:
        scheduler.sleep(MIN_LATENCY + scheduler.choices.choose_delay(what))
    return CompletedPause()
