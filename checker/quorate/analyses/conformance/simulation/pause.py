"""Where reality takes time, and what stands in for it in a test does not."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine, Generator
from typing import Any

from quorate.analyses.conformance.simulation.event_loop import ControlledLoop
from quorate.analyses.conformance.simulation.threads.scheduler import LATENCY, ThreadTurns


class Pause(Coroutine[Any, Any, None]):
    """One that is over already: a plain function has nothing to await."""

    def send(self, _: Any) -> Any:
        """There is nothing left to do."""
        raise StopIteration

    def throw(self, kind: Any, value: Any = None, trace: Any = None) -> Any:
        """Whoever is cancelled here ends."""
        raise kind if value is None else value

    def close(self) -> None:
        """There is nothing to end."""

    def __await__(self) -> Generator[Any, None, None]:
        yield from ()


def pause(what: str) -> Pause:
    """Where reality takes time and a stand-in of the test does not: `await pause("the payment")`, or without `await` in
    a plain function.

    How long it takes is for the schedule to choose. Elsewhere it takes no time.
    """
    loop = asyncio._get_running_loop()
    if loop is not None:
        # a coroutine, which is as good as one
        return loop.pause(what) if isinstance(loop, ControlledLoop) else asyncio.sleep(0)  # type: ignore[return-value]
    turns = ThreadTurns.current
    if turns is not None and turns.me() is not None:
        turns.sleep(LATENCY + turns.accidents.longer(what))
    return Pause()
