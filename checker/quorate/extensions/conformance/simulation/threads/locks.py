"""Locks and queues that yield to the thread scheduler instead of blocking.

Only a few C primitives block a thread. Replacing them also covers everything built on top: conditions, events,
semaphores, queues and pools.
"""

import threading
import types
from _queue import Empty
from _thread import get_ident
from collections import deque
from collections.abc import Callable
from time import monotonic, sleep
from typing import Any

from quorate.extensions.conformance.simulation.threads.scheduler import SimThread, ThreadScheduler

POLL_INTERVAL = 0.0005
"""The polling interval for threads outside the simulation, in real seconds."""


def wait_until(
    is_ready: Callable[[], object],
    waiters: deque[SimThread],
    resource: object,
    *,
    blocking: bool,
    timeout: float | None,
) -> bool:
    """Wait in `waiters` until `is_ready()` is true. Return False on a timeout, or if not ready and not `blocking`."""
    if is_ready():
        return True
    if not blocking:
        return False
    scheduler = ThreadScheduler.current
    thread = None if scheduler is None else scheduler.caller()
    if scheduler is None or thread is None:
        return _poll_in_real_time(is_ready, timeout)
    deadline = None if timeout is None else scheduler.clock.now + timeout
    while not is_ready():
        if deadline is not None and scheduler.clock.now >= deadline:
            return False
        waiters.append(thread)
        try:
            scheduler.wait(deadline, resource)
        finally:
            if thread in waiters:
                waiters.remove(thread)
    return True


def _poll_in_real_time(is_ready: Callable[[], object], timeout: float | None) -> bool:
    """Poll `is_ready` for a thread that is not simulated, such as one of the test runner."""
    deadline = None if timeout is None else monotonic() + timeout
    while not is_ready():
        if deadline is not None and monotonic() >= deadline:
            return False
        sleep(POLL_INTERVAL)
    return True


def wake_first_waiter(waiters: deque[SimThread]) -> None:
    if waiters and ThreadScheduler.current is not None:
        ThreadScheduler.current.wake(waiters.popleft())


class Lock:
    """A simulated `threading.Lock`. `holder` is the owning thread's ID, or 0 if the lock is free."""

    __slots__ = ("__weakref__", "_scheduler", "_waiters", "holder")

    def __init__(self) -> None:
        self.holder, self._waiters = 0, deque[SimThread]()
        self._scheduler: ThreadScheduler | None = None

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        # No call occurs between testing and setting `holder`, so no other thread can run in between.
        thread_id, scheduler = get_ident(), ThreadScheduler.current
        while self.holder:
            limit = None if timeout < 0 else timeout
            if not wait_until(self._is_free, self._waiters, self, blocking=blocking, timeout=limit):
                return False
            self.holder = 0
        self.holder, self._scheduler = thread_id, scheduler
        return True

    def _is_free(self) -> bool:
        # A holder from an earlier run will never release the lock.
        return not self.holder or (self._scheduler is not None and self._scheduler is not ThreadScheduler.current)

    def release(self) -> None:
        if not self.holder:
            raise RuntimeError("release unlocked lock")
        self.holder = 0
        wake_first_waiter(self._waiters)

    def locked(self) -> bool:
        return bool(self.holder)

    __enter__ = acquire

    def __exit__(self, *_: object) -> None:
        self.release()

    def _at_fork_reinit(self) -> None:
        self.holder = 0


class RLock(threading._RLock):  # type: ignore[misc]
    """A simulated `threading.RLock`: the pure Python implementation, which builds on the patched `Lock`."""


class SimpleQueue:
    """A simulated `queue.SimpleQueue`."""

    def __init__(self) -> None:
        self._items, self._waiters = deque[Any](), deque[SimThread]()

    def put(self, item: Any, block: bool = True, timeout: float | None = None) -> None:
        self._items.append(item)
        wake_first_waiter(self._waiters)

    def get(self, block: bool = True, timeout: float | None = None) -> Any:
        if not wait_until(self._items.__len__, self._waiters, self, blocking=block, timeout=timeout):
            raise Empty
        return self._items.popleft()

    def put_nowait(self, item: Any) -> None:
        self.put(item)

    def get_nowait(self) -> Any:
        return self.get(block=False)

    def empty(self) -> bool:
        return not self._items

    def qsize(self) -> int:
        return len(self._items)

    __class_getitem__: Any = classmethod(types.GenericAlias)
