"""What threads wait for: locks and queues that hand the turn on.

Python has a handful of functions in C that make a thread wait. With these in their place, all that the standard library
and others build on them follows: conditions, events, semaphores, queues, pools.
"""

from __future__ import annotations

import threading
import types
from _queue import Empty
from _thread import get_ident
from collections import deque
from collections.abc import Callable
from time import monotonic, sleep
from typing import Any

from quorate.analyses.conformance.simulation.threads.scheduler import ThreadTurns, Turn

SOON = 0.0005
"""How often a thread that belongs to no run looks whether it can go on, in seconds."""


def wait_until(
    is_possible: Callable[[], object], line: deque[Turn], what: object, *, blocking: bool, timeout: float | None
) -> bool:
    """Wait in a line until something is possible. False if it is not in time."""
    if is_possible():
        return True
    if not blocking:
        return False
    turns = ThreadTurns.current
    me = None if turns is None else turns.me()
    if turns is None or me is None:
        return _wait_outside(is_possible, timeout)
    until = None if timeout is None else turns.clock.now + timeout
    while not is_possible():
        if until is not None and turns.clock.now >= until:
            return False
        line.append(me)
        try:
            turns.wait(until, what)
        finally:
            if me in line:
                line.remove(me)
    return True


def _wait_outside(is_possible: Callable[[], object], timeout: float | None) -> bool:
    """A thread of somebody else, such as the test runner, waits in real time."""
    end = None if timeout is None else monotonic() + timeout
    while not is_possible():
        if end is not None and monotonic() >= end:
            return False
        sleep(SOON)
    return True


def wake_first(line: deque[Turn]) -> None:
    """Let the thread go on that has waited longest."""
    if line and ThreadTurns.current is not None:
        ThreadTurns.current.wake(line.popleft())


class Lock:
    """Stands in for `threading.Lock`."""

    __slots__ = ("__weakref__", "_line", "_turns", "holder")

    def __init__(self) -> None:
        self.holder, self._line = 0, deque[Turn]()
        self._turns: ThreadTurns | None = None

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Have the lock, or wait for it."""
        # between a look at the holder and a new one no other thread can run: nothing is called
        me, turns = get_ident(), ThreadTurns.current
        while self.holder:
            longest = None if timeout < 0 else timeout
            if not wait_until(self._is_free, self._line, self, blocking=blocking, timeout=longest):
                return False
            self.holder = 0
        self.holder, self._turns = me, turns
        return True

    def _is_free(self) -> bool:
        # who had it in an earlier run never gives it back
        return not self.holder or (self._turns is not None and self._turns is not ThreadTurns.current)

    def release(self) -> None:
        """Let the next one have it."""
        if not self.holder:
            raise RuntimeError("release unlocked lock")
        self.holder = 0
        wake_first(self._line)

    def locked(self) -> bool:
        """True if somebody has it."""
        return bool(self.holder)

    __enter__ = acquire

    def __exit__(self, *_: object) -> None:
        self.release()

    def _at_fork_reinit(self) -> None:
        self.holder = 0


class RLock(threading._RLock):  # type: ignore[misc]
    """Stands in for `threading.RLock`: the same written in Python, which is made of a lock."""


class SimpleQueue:
    """Stands in for `queue.SimpleQueue`."""

    def __init__(self) -> None:
        self._items, self._line = deque[Any](), deque[Turn]()

    def put(self, item: Any, block: bool = True, timeout: float | None = None) -> None:
        """Never waits."""
        self._items.append(item)
        wake_first(self._line)

    def get(self, block: bool = True, timeout: float | None = None) -> Any:
        """Wait for an item."""
        if not wait_until(self._items.__len__, self._line, self, blocking=block, timeout=timeout):
            raise Empty
        return self._items.popleft()

    def put_nowait(self, item: Any) -> None:
        """The same as `put`."""
        self.put(item)

    def get_nowait(self) -> Any:
        """An item that is there."""
        return self.get(block=False)

    def empty(self) -> bool:
        """True if there is no item."""
        return not self._items

    def qsize(self) -> int:
        """How many there are."""
        return len(self._items)

    __class_getitem__: Any = classmethod(types.GenericAlias)
