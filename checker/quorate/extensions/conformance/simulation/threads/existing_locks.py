"""Replacement of locks and queues that predate a test, such as those of caches, loggers and pools.

The heap is searched only when the first thread starts, because a test without threads does not need this.
"""

import gc
import sys
from _queue import SimpleQueue as RealQueue
from _thread import LockType, get_ident
from _thread import RLock as RealRLock
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, ClassVar

from quorate.extensions.conformance.simulation.reference_patching import PatchSite, PatchSiteFinder, unfrozen_gc
from quorate.extensions.conformance.simulation.threads.locks import Lock, RLock, SimpleQueue
from quorate.extensions.conformance.simulation.threads.pools import (
    Pool,
    active_pools,
    pool_of_thread,
    pool_state,
    reset_pool,
)
from quorate.extensions.conformance.simulation.threads.scheduler import SimThread, ThreadScheduler

REAL_LOCK_POLL_INTERVAL = 1e-4
"""The time between checks of a held real lock, in virtual seconds."""
EXTERNAL = -1
"""The `holder` of a lock that was already held when it was replaced."""

SCANNED_TYPES = {LockType, RealRLock, RealQueue, SimThread}
SITE_FINDER = PatchSiteFinder()


class HeldLock(Lock):
    """A replacement for a real lock that is currently held. It becomes available when the real lock is released."""

    __slots__ = ("_real",)

    def __init__(self, real: LockType) -> None:
        super().__init__()
        self.holder, self._real = EXTERNAL, real

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        while self.holder == EXTERNAL and blocking and self._real.locked() and ThreadScheduler.current is not None:
            ThreadScheduler.current.sleep(REAL_LOCK_POLL_INTERVAL)
        if self.holder == EXTERNAL and not self._real.locked():
            self.holder = 0
        return super().acquire(blocking, timeout)

    def release(self) -> None:
        if self.holder == EXTERNAL and self._real.locked():
            self._real.release()
        super().release()

    def locked(self) -> bool:
        return self._real.locked() if self.holder == EXTERNAL else super().locked()

    __enter__ = acquire


class ExistingLockPatcher:
    """A patcher that swaps preexisting locks, queues and thread pool state for the duration of one test."""

    current: ClassVar[ExistingLockPatcher | None] = None

    def __init__(self) -> None:
        self._sites: list[PatchSite] = []
        self._replacements: dict[Any, Any] = {}
        self._saved_pools: dict[Pool, dict[str, Any]] = {}
        self._is_patched = False

    def save_pool(self, pool: Pool) -> None:
        self._saved_pools.setdefault(pool, pool_state(pool))

    def on_thread_start(self, thread: Any) -> None:
        """Give the thread's pool a simulated work queue, and patch all existing locks on the first call."""
        pool = pool_of_thread(thread)
        if pool is not None and isinstance(pool._work_queue, RealQueue):
            # The pool predates the test and has already passed its real queue to the thread.
            self.save_pool(pool)
            real, pool._work_queue = pool._work_queue, SimpleQueue()
            _transfer_items(real, pool._work_queue)
            thread._args = tuple(pool._work_queue if arg is real else arg for arg in thread._args)
        if not self._is_patched:
            self._is_patched = True
            with unfrozen_gc():
                self._patch_all()

    def _patch_all(self) -> None:
        # Every instance refers to its type.
        instances = [obj for obj in gc.get_referrers(*SCANNED_TYPES) if type(obj) in SCANNED_TYPES]
        # Scheduler gates left over from earlier runs must remain real locks.
        gates = {id(obj.gate) for obj in instances if type(obj) is SimThread}
        for obj in instances:
            if id(obj) in gates:
                continue
            if type(obj) is LockType:
                self._replacements[obj] = HeldLock(obj) if obj.locked() else Lock()
            elif type(obj) is RealRLock and " count=0 " in repr(obj):
                self._replacements[obj] = RLock()
            elif type(obj) is RealQueue and obj.empty():
                self._replacements[obj] = SimpleQueue()
        self._sites = SITE_FINDER.find(list(self._replacements), [self._replacements])
        for site in self._sites:
            site.patch(self._replacements)

    def restore(self) -> None:
        """Restore the real objects, carrying over queued items and the locks that surviving threads hold."""
        for site in self._sites:
            site.restore()
        threads = sys._current_frames().keys() - {get_ident()}
        for real, replacement in self._replacements.items():
            if isinstance(replacement, SimpleQueue):
                _transfer_items(replacement, real)
            elif isinstance(replacement, Lock) and replacement.holder in threads:
                real.acquire(False)
        for pool, state in self._saved_pools.items():
            for name, value in state.items():
                setattr(pool, name, value)
        # A traceback can keep this object alive, which would confuse the next test's reference search.
        self._sites.clear()
        self._replacements.clear()


def _transfer_items(source: Any, target: Any) -> None:
    while not source.empty():
        target.put(source.get())


@contextmanager
def patch_existing_locks() -> Iterator[None]:
    """Put preexisting locks and thread pools under the scheduler's control if this block starts threads."""
    ExistingLockPatcher.current = patcher = ExistingLockPatcher()
    for pool in active_pools():
        patcher.save_pool(pool)
        reset_pool(pool)
    try:
        yield
    finally:
        ExistingLockPatcher.current = None
        patcher.restore()
