"""One run of a program: on an event loop or without one, until all that it has begun is over."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Collection, Iterator
from typing import Any

from quorate.analyses.conformance.simulation.choice_sequence import Accidents
from quorate.analyses.conformance.simulation.clock import Clock
from quorate.analyses.conformance.simulation.event_loop import MOST_CALLBACKS, ControlledLoop
from quorate.analyses.conformance.simulation.sqlite_snapshots import OpenDatabases
from quorate.analyses.conformance.simulation.threads.lifecycle import taking_turns
from quorate.analyses.conformance.simulation.threads.scheduler import WITHIN, NeverEnds, ThreadTurns
from quorate.analyses.conformance.simulation.unhandled_exceptions import is_no_failure

LONGEST_END = 60.0
"""How long tasks may take to end when a run is over, in seconds of its own time."""
MOST_STOPS = 100
"""How often what a run left behind may stop the loop that ends it."""
ONLY_PRINTED = "A thread ended with this. Python only prints it, and the program goes on."


def run(
    program: Callable[[], Any],
    accidents: Accidents,
    clock: Clock,
    watch: Callable[[], None],
    faults: Collection[str] = (),
    within: float = WITHIN,
    patience: int | None = None,
    *,
    has_loop: bool = True,
) -> tuple[BaseException | None, int]:
    """Run a program with these accidents: a coroutine, or a plain function if it `has_loop` not. How it fails, or None;
    and how many callbacks and turns of threads it took. With `patience` it goes on for ever after that many callbacks
    without an accident.

    What is no failure goes on: Ctrl-C, and a test that skips itself.
    """
    clock.restart()
    if OpenDatabases.current is not None:
        OpenDatabases.current.begin_run()
    loops = list[ControlledLoop]()

    def new_loop() -> ControlledLoop:
        loops.append(ControlledLoop(turns, watch, faults, patience))
        return loops[-1]

    with taking_turns(clock, accidents, within) as turns, _apart():
        turns.new_loop = new_loop
        # that of a plain function has nothing to do until the end
        main = new_loop()
        try:
            if has_loop:
                asyncio.set_event_loop(main)
                failure = _failure(lambda: main.run_until_complete(program()))
            else:
                failure = _failure(turns.check, watch, before=_failure(program))
            for loop in loops:
                failure = loop.failure(failure)
            failure = _with_threads(failure, turns)
        finally:
            _close(main)
            # no circle is left: it would take long to clear away hundreds of runs
            del turns.new_loop
    for loop in loops:
        if not loop.is_closed():
            loop.close()
    return failure, sum(loop.callbacks for loop in loops) + turns.count


def _failure(*steps: Callable[[], Any], before: BaseException | None = None) -> BaseException | None:
    """What the first of these steps raises that does so; else what was raised `before`."""
    for step in steps:
        try:
            step()
        except BaseException as error:
            if is_no_failure(error):
                raise
            return error
    return before


def _with_threads(failure: BaseException | None, turns: ThreadTurns) -> BaseException | None:
    """The failure of a run, which may be that of a thread."""
    if failure is None and turns.died:
        failure = turns.died[0]
        if ONLY_PRINTED not in getattr(failure, "__notes__", ()):
            failure.add_note(ONLY_PRINTED)
    return failure


@contextlib.contextmanager
def _apart() -> Iterator[None]:
    """Run apart from a loop that may be running around the test, as in a notebook."""
    around = asyncio._get_running_loop()
    tasks: Any = asyncio.tasks
    outer = None if around is None else asyncio.current_task(around)
    if outer is not None:
        # from Python 3.14 on a thread has one task at a time, whatever the loop
        tasks._leave_task(around, outer)
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        asyncio.set_event_loop(None)
        asyncio._set_running_loop(around)
        if outer is not None:
            tasks._enter_task(around, outer)


def _close(loop: ControlledLoop) -> None:
    """End all that is left, in peace."""
    if not loop.has_begun and (OpenDatabases.current is None or OpenDatabases.current.are_none):
        # most runs leave nothing behind
        loop.is_ending = True
        loop.close()
        return
    callbacks, loop.callbacks = loop.callbacks, 0
    loop.is_ending, loop.most = True, MOST_CALLBACKS
    loop.turns.accidents = loop.accidents = Accidents()
    last = loop.create_task(_end(loop, loop.tasks()))
    with contextlib.suppress(NeverEnds):
        for _ in range(MOST_STOPS):
            # a run that failed may have left callbacks that stop the loop
            with contextlib.suppress(RuntimeError):
                loop.run_until_complete(last)
            if last.done():
                break
    loop.callbacks = callbacks
    loop.close()


async def _end(loop: ControlledLoop, left: list[asyncio.Task[Any]]) -> None:
    """Cancel what is left. Who waits for ever all the same is left behind."""
    for task in left:
        task.cancel()
    if left:
        await asyncio.wait(left, timeout=LONGEST_END)
    await loop.shutdown_asyncgens()
    if OpenDatabases.current is not None:
        await OpenDatabases.current.end_run()
