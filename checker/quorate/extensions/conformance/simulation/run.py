"""Execution of a single simulated run, including the cleanup of its tasks and threads."""

import asyncio
import contextlib
import os
import sys
from collections.abc import Callable, Collection, Iterator
from typing import Any

from quorate.extensions.conformance.simulation.choice_sequence import ChoiceSequence
from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.event_loop import MAX_CALLBACKS, SimulatedEventLoop
from quorate.extensions.conformance.simulation.sqlite_snapshots import DatabaseSnapshot
from quorate.extensions.conformance.simulation.threads.lifecycle import schedule_threads
from quorate.extensions.conformance.simulation.threads.scheduler import (
    TIME_LIMIT,
    NeverEnds,
    ThreadScheduler,
    current_scheduler,
)
from quorate.extensions.conformance.simulation.unhandled_exceptions import add_note_once, is_test_interruption

SHUTDOWN_TIMEOUT = 60.0
"""The time that canceled tasks get to finish after a run, in virtual seconds."""
MAX_SHUTDOWN_ATTEMPTS = 100
"""The limit on restarts of the loop when leftover callbacks stop it during shutdown."""
PLATFORM_EVENTS = sys.modules["asyncio.windows_events" if os.name == "nt" else "asyncio.unix_events"]
DEFAULT_POLICY: Any = vars(PLATFORM_EVENTS)["_DefaultEventLoopPolicy"]
"""The class of asyncio's default policy, whose public name is deprecated."""
THREAD_ERROR_NOTE = "A thread died with this exception. Python would only print it and continue."


def run(
    program: Callable[[], Any],
    choices: ChoiceSequence,
    clock: VirtualClock,
    after_callback: Callable[[], None],
    faults: Collection[str] = (),
    time_limit: float = TIME_LIMIT,
    callback_budget: int | None = None,
    *,
    is_async: bool = True,
) -> tuple[BaseException | None, int]:
    """Run `program` once under `choices`. Return its failure, if any, and the number of callbacks and thread switches.

    `program` is a coroutine function if `is_async`. The run counts as nonterminating after `callback_budget` callbacks
    without a perturbation. KeyboardInterrupt and test outcomes such as skips propagate.
    """
    clock.reset()
    if DatabaseSnapshot.current is not None:
        DatabaseSnapshot.current.begin_run()
    loops = list[SimulatedEventLoop]()

    def new_loop() -> SimulatedEventLoop:
        loops.append(SimulatedEventLoop(scheduler, after_callback, faults, callback_budget))
        return loops[-1]

    with schedule_threads(clock, choices, time_limit) as scheduler, _suspend_outer_loop(), _private_loop_policy():
        scheduler.new_loop, scheduler.faults = new_loop, faults
        # A synchronous program uses this loop only for the cleanup.
        main = new_loop()
        try:
            if is_async:
                asyncio.set_event_loop(main)
                failure = _first_failure(lambda: main.run_until_complete(program()))
            else:
                failure = _first_failure(scheduler.raise_pending_error, after_callback, default=_first_failure(program))
            for loop in loops:
                failure = loop.final_failure(failure)
            failure = _failure_or_thread_error(failure, scheduler)
        finally:
            # The test has left any busy loop, so the watchdog must not interrupt the cleanup.
            scheduler.main.waits_for = None
            _shut_down_loop(main)
            # Break the reference cycle, because collecting hundreds of runs would be slow.
            del scheduler.new_loop
    for loop in loops:
        if not loop.is_closed():
            loop.close()
    return failure, sum(loop.callbacks for loop in loops) + scheduler.switches + scheduler.endless_iterations


def _first_failure(*steps: Callable[[], Any], default: BaseException | None = None) -> BaseException | None:
    """Call `steps` in order and return the first exception, or `default` if none raises."""
    for step in steps:
        try:
            step()
        except BaseException as error:
            if is_test_interruption(error):
                raise
            return error
    return default


def _failure_or_thread_error(failure: BaseException | None, scheduler: ThreadScheduler) -> BaseException | None:
    """Return `failure`, or else the first uncaught exception of a thread."""
    if isinstance(failure, SystemExit) and scheduler.hang_error is not None:
        # The watchdog has ended a loop that swallowed this error.
        return scheduler.hang_error
    if failure is None and scheduler.thread_errors:
        failure = scheduler.thread_errors[0]
        add_note_once(failure, THREAD_ERROR_NOTE)
    return failure


@contextlib.contextmanager
def _suspend_outer_loop() -> Iterator[None]:
    """Hide an event loop that is already running in this thread, as in a notebook."""
    outer_loop = asyncio._get_running_loop()
    tasks: Any = asyncio.tasks
    outer_task = None if outer_loop is None else asyncio.current_task(outer_loop)
    if outer_task is not None:
        # The current task is per thread, not per loop.
        tasks._leave_task(outer_loop, outer_task)
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        asyncio._set_running_loop(outer_loop)
        if outer_task is not None:
            tasks._enter_task(outer_loop, outer_task)


@contextlib.contextmanager
def _private_loop_policy() -> Iterator[None]:
    """Use a new event loop policy, so that a run neither sees nor changes the current loop of any thread."""
    events: Any = asyncio.events
    outer_policy, policy = events._event_loop_policy, DEFAULT_POLICY()
    real_factory = policy._loop_factory

    def new_loop() -> Any:
        scheduler = current_scheduler()
        return real_factory() if scheduler is None else scheduler.new_loop()

    try:
        events._event_loop_policy, policy._loop_factory = policy, new_loop
        yield
    finally:
        events._event_loop_policy = outer_policy


def _shut_down_loop(loop: SimulatedEventLoop) -> None:
    """Clean up leftover tasks and database connections without perturbations, then close the loop."""
    if not loop.has_pending_work and (DatabaseSnapshot.current is None or DatabaseSnapshot.current.has_no_pools):
        # Fast path: most runs leave nothing to clean up.
        loop.is_ending = True
        loop.close()
        return
    callbacks, loop.callbacks = loop.callbacks, 0
    loop.is_ending, loop.callback_limit = True, MAX_CALLBACKS
    loop.scheduler.choices = loop.choices = ChoiceSequence()
    cleanup = loop.create_task(_cancel_tasks_and_close(loop, loop.pending_tasks()))
    with contextlib.suppress(NeverEnds):
        for _ in range(MAX_SHUTDOWN_ATTEMPTS):
            # A failed run may have left callbacks that stop the loop.
            with contextlib.suppress(RuntimeError):
                loop.run_until_complete(cleanup)
            if cleanup.done():
                break
    loop.callbacks = callbacks
    loop.close()


async def _cancel_tasks_and_close(loop: SimulatedEventLoop, tasks: list[asyncio.Task[Any]]) -> None:
    """Cancel `tasks`, abandoning any that outlast the timeout, then close async generators and database pools."""
    for task in tasks:
        task.cancel()
    if tasks:
        await asyncio.wait(tasks, timeout=SHUTDOWN_TIMEOUT)
    await loop.shutdown_asyncgens()
    if DatabaseSnapshot.current is not None:
        await DatabaseSnapshot.current.end_run()
