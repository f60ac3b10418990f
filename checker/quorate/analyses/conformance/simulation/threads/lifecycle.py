"""Threads that begin in a run, and how they end."""

from __future__ import annotations

import _queue
import _thread
import logging
import threading
from _thread import start_new_thread
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from contextvars import Context
from typing import Any

from quorate.analyses.conformance.reported_steps import LISTENER
from quorate.analyses.conformance.simulation.choice_sequence import Accidents
from quorate.analyses.conformance.simulation.clock import Clock
from quorate.analyses.conformance.simulation.threads.existing_locks import PutAwayLocks
from quorate.analyses.conformance.simulation.threads.locks import Lock, RLock, SimpleQueue
from quorate.analyses.conformance.simulation.threads.pools import EndingPool, pool_of
from quorate.analyses.conformance.simulation.threads.preemption import Interruptions
from quorate.analyses.conformance.simulation.threads.scheduler import WITHIN, NeverEnds, ThreadTurns, Turn

NOTHING: Mapping[str, Any] = {}
START_JOINABLE = getattr(_thread, "start_joinable_thread", None)
"""From Python 3.13 on a thread has a handle, by which it is joined."""
SENTINEL = getattr(_thread, "_set_sentinel", None)
"""Before, it had a lock."""


@contextmanager
def taking_turns(clock: Clock, accidents: Accidents, within: float = WITHIN) -> Iterator[ThreadTurns]:
    """Let all threads that begin in this block take turns with this one."""
    ThreadTurns.current = turns = ThreadTurns(clock, accidents, within)
    clock.passes = turns.sleep
    try:
        yield turns
    finally:
        if turns.begun:
            _end(turns)
        ThreadTurns.current = clock.passes = None


def _end(turns: ThreadTurns) -> None:
    """End all threads that are left, so that the next run begins without any."""
    turns.when_it_ends()
    pools = [EndingPool(pool) for pool in turns.pools]
    with suppress(NeverEnds), _in_silence():
        turns.end()
    for pool in pools:
        pool.begin_anew()


@contextmanager
def _in_silence() -> Iterator[None]:
    """Drop what libraries log when a thread ends in the middle of something."""
    before = logging.root.manager.disable
    logging.disable()
    try:
        yield
    finally:
        logging.disable(before)


def _begin(turns: ThreadTurns, function: Callable[..., Any], arguments: Any, keywords: Mapping[str, Any]) -> Turn:
    """Begin a thread. It first waits for its turn."""
    thread, listener = getattr(function, "__self__", None), LISTENER.get()
    what = getattr(thread, "_target", None) or (function if thread is None else type(thread))
    turn = Turn(f"thread {turns.begun + 1} ({getattr(what, '__name__', 'run')})")

    def run() -> None:
        turn.gate.acquire()
        LISTENER.set(listener)
        try:
            function(*arguments, **keywords)
        except SystemExit:
            pass
        finally:
            turns.ends(turn)

    if PutAwayLocks.current is not None:
        PutAwayLocks.current.begin(thread)
    pool = pool_of(thread)
    if pool is not None and pool not in turns.pools:
        turns.pools.append(pool)
    if not turns.begun:
        turns.when_it_ends = Interruptions(turns).stop
    if isinstance(thread, threading.Thread):
        program = thread.run

        def run_later() -> None:
            # Python 3.14 gives it a context of its own
            LISTENER.set(listener)
            try:
                # who has started it goes on first
                turns.sleep(0)
                turns.late(f"the beginning of {turn.name}")
                program()
            except BaseException as error:  # noqa: BLE001 - the test fails with it
                # what a thread raises because the run is over is nobody's mistake
                if not turn.times_told_to_end and not isinstance(error, SystemExit):
                    turns.died.append(error)

        thread.run = run_later  # type: ignore[method-assign]
    turn.ident = start_new_thread(Context().run, (run,))
    turns.begins(turn)
    return turn


def _start_new_thread(function: Callable[..., Any], arguments: Any, keywords: Mapping[str, Any] = NOTHING) -> int:
    turns = ThreadTurns.current
    if turns is None or turns.me() is None:
        return start_new_thread(function, arguments, dict(keywords))
    return _begin(turns, function, arguments, keywords).ident


class Handle:
    """What a thread is joined by."""

    def __init__(self, ident: int) -> None:
        self.ident, self._held = ident, Lock()
        self._held.holder = ident

    def is_done(self) -> bool:
        """True if the thread has ended."""
        return not self._held.locked()

    def join(self, timeout: float | None = None) -> None:
        """Wait for its end."""
        if self._held.acquire(timeout=-1 if timeout is None else max(0.0, timeout)):
            self._held.release()

    def _set_done(self) -> None:
        if self._held.locked():
            self._held.release()


def _start_joinable_thread(function: Callable[..., Any], handle: Any = None, daemon: bool = True) -> Any:
    turns = ThreadTurns.current
    if turns is None or turns.me() is None:
        assert START_JOINABLE is not None
        return START_JOINABLE(function, handle, daemon)
    turn = _begin(turns, function, (), NOTHING)
    ours = Handle(turn.ident)
    turn.has_ended = ours._set_done
    names = vars(getattr(function, "__self__", turns))
    # a thread has its handle already, under a name that depends on the version
    names |= {name: ours for name, value in names.items() if handle is not None and value is handle}
    return ours


def _set_sentinel() -> Any:
    """A lock that a thread asks for when it begins, and that is free when it has ended."""
    turn = None if ThreadTurns.current is None else ThreadTurns.current.me()
    if turn is None:
        assert SENTINEL is not None
        return SENTINEL()
    held = Lock()

    def release() -> None:
        if held.locked():
            held.release()

    turn.has_ended = release
    return held


def _allocate_lock() -> Lock:
    return Lock()


OF_THREADS: dict[Any, Any] = {
    _thread.allocate_lock: _allocate_lock,
    _thread.LockType: Lock,
    _thread.RLock: RLock,
    start_new_thread: _start_new_thread,
    START_JOINABLE: _start_joinable_thread,
    SENTINEL: _set_sentinel,
    _queue.SimpleQueue: SimpleQueue,
}
"""What stands in for the functions and types in C that make threads wait."""
del OF_THREADS[None]
