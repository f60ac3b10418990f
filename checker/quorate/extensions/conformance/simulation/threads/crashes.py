"""The machine that code runs on, and the halting of a machine's threads when it crashes."""

from contextvars import ContextVar
from typing import Any

from quorate.extensions.conformance.simulation.threads.pools import pool_of_thread
from quorate.extensions.conformance.simulation.threads.scheduler import SimThread, current_scheduler

CURRENT_INCARNATION: ContextVar[tuple[Any, int] | None] = ContextVar("machine", default=None)
"""The machine that the current code runs on, and the machine's crash count when that code started."""


def adopt_thread(simulated: SimThread, thread: object) -> tuple[Any, int] | None:
    """Make a new thread crash with the current machine, and return its incarnation.

    The workers of thread pools belong to no machine, because all machines of a test share the default pools.
    """
    incarnation = CURRENT_INCARNATION.get()
    if incarnation is None or pool_of_thread(thread) is not None or type(thread).__module__.startswith("anyio."):
        return None
    simulated.is_halted = incarnation[0]._incarnation != incarnation[1]
    incarnation[0].when_it_crashes(lambda: setattr(simulated, "is_halted", True))
    return incarnation


def stop_if_halted() -> None:
    """Block the calling thread until the end of the run if it has crashed its own machine."""
    scheduler = current_scheduler()
    thread = None if scheduler is None else scheduler.caller()
    if scheduler is not None and thread is not None and thread.is_halted and not scheduler.atomic_depth:
        scheduler.wait(None)
