"""Locks and queues that were made before a test, such as those of caches, loggers and pools, take part in its schedule.

They are looked for when the first thread begins: a test without threads has no use for them.
"""

from __future__ import annotations

import gc
import sys
from _queue import SimpleQueue as RealQueue
from _thread import LockType, get_ident
from _thread import RLock as RealRLock
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, ClassVar

from quorate.analyses.conformance.simulation.reference_patching import HidingPlaces, PutAway, all_objects
from quorate.analyses.conformance.simulation.threads.locks import Lock, RLock, SimpleQueue
from quorate.analyses.conformance.simulation.threads.pools import Pool, begin_anew, pool_of, pools_at_work, state_of
from quorate.analyses.conformance.simulation.threads.scheduler import ThreadTurns, Turn

SOON = 1e-4
"""How often a thread looks whether a real lock is free, in seconds of the run."""
REAL = -1
"""Who holds a lock that was held when its stand-in came."""

KINDS = {LockType, RealRLock, RealQueue, Turn}
PLACES = HidingPlaces()


class HeldLock(Lock):
    """Stands in for a lock that somebody held meanwhile, and will release."""

    __slots__ = ("_real",)

    def __init__(self, real: LockType) -> None:
        super().__init__()
        self.holder, self._real = REAL, real

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Have the lock, or wait for it."""
        while self.holder == REAL and blocking and self._real.locked() and ThreadTurns.current is not None:
            ThreadTurns.current.sleep(SOON)
        if self.holder == REAL and not self._real.locked():
            self.holder = 0
        return super().acquire(blocking, timeout)

    def release(self) -> None:
        """Let the next one have it."""
        if self.holder == REAL and self._real.locked():
            self._real.release()
        super().release()

    def locked(self) -> bool:
        """True if somebody has it."""
        return self._real.locked() if self.holder == REAL else super().locked()

    __enter__ = acquire


class PutAwayLocks:
    """Those of a test."""

    current: ClassVar[PutAwayLocks | None] = None

    def __init__(self) -> None:
        self._places: list[PutAway] = []
        self._others: dict[Any, Any] = {}
        self._pools: dict[Pool, dict[str, Any]] = {}
        self._is_done = False

    def keep(self, pool: Pool) -> None:
        """Have a pool as it is now when the test is over."""
        self._pools.setdefault(pool, state_of(pool))

    def begin(self, thread: Any) -> None:
        """A thread of the test begins."""
        pool = pool_of(thread)
        if pool is not None and isinstance(pool._work_queue, RealQueue):
            # it was made before the test, and has given its queue to the thread
            self.keep(pool)
            real, pool._work_queue = pool._work_queue, SimpleQueue()
            _move(real, pool._work_queue)
            thread._args = tuple(pool._work_queue if one is real else one for one in thread._args)
        if not self._is_done:
            self._is_done = True
            with all_objects():
                self._exchange()

    def _exchange(self) -> None:
        # each object refers to its type
        found = [one for one in gc.get_referrers(*KINDS) if type(one) in KINDS]
        # those by which threads of earlier runs waited for their turn
        gates = {id(one.gate) for one in found if type(one) is Turn}
        for one in found:
            if id(one) in gates:
                continue
            if type(one) is LockType:
                self._others[one] = HeldLock(one) if one.locked() else Lock()
            elif type(one) is RealRLock and " count=0 " in repr(one):
                self._others[one] = RLock()
            elif type(one) is RealQueue and one.empty():
                self._others[one] = SimpleQueue()
        self._places = PLACES.of(list(self._others), [self._others])
        for place in self._places:
            place.exchange(self._others)

    def restore(self) -> None:
        """Put the real ones back, as the others were left by threads that are still there."""
        for place in self._places:
            place.restore()
        threads = sys._current_frames().keys() - {get_ident()}
        for real, other in self._others.items():
            if isinstance(other, SimpleQueue):
                _move(other, real)
            elif isinstance(other, Lock) and other.holder in threads:
                real.acquire(False)
        for pool, state in self._pools.items():
            for name, value in state.items():
                setattr(pool, name, value)
        # as for the clock: a failure may keep this for long
        self._places.clear()
        self._others.clear()


def _move(one: Any, other: Any) -> None:
    while not one.empty():
        other.put(one.get())


@contextmanager
def with_locks_put_away() -> Iterator[None]:
    """Let locks and pools that are there already take part, if this block has threads."""
    PutAwayLocks.current = locks = PutAwayLocks()
    for pool in pools_at_work():
        locks.keep(pool)
        begin_anew(pool)
    try:
        yield
    finally:
        PutAwayLocks.current = None
        locks.restore()
