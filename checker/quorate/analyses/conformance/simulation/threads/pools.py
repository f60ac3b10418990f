"""Pools of threads, which begin each run without any."""

from __future__ import annotations

import queue
import threading
from collections.abc import Iterator
from concurrent.futures import thread as pools
from typing import Any, TypeAlias

Pool: TypeAlias = Any
"""A ThreadPoolExecutor, of which more is used than is public."""
STATE = ("_idle_semaphore", "_threads", "_work_queue")


def pool_of(thread: Any) -> Pool | None:
    """The pool that a thread works for."""
    return thread._args[0]() if getattr(thread, "_target", None) is pools._worker else None


def pools_at_work() -> Iterator[Pool]:
    """Those that have threads."""
    for thread in list(pools._threads_queues):
        pool = pool_of(thread)
        if pool is not None:
            yield pool


def state_of(pool: Pool) -> dict[str, Any]:
    """Its threads, and what waits for them."""
    return {name: getattr(pool, name) for name in STATE} | {"_threads": set(pool._threads)}


def begin_anew(pool: Pool) -> None:
    """Have no threads, and no work."""
    pool._threads, pool._idle_semaphore, pool._work_queue = set(), threading.Semaphore(0), queue.SimpleQueue()


class EndingPool:
    """A pool whose threads end as if it were shut down, and that can be used again."""

    def __init__(self, pool: Pool) -> None:
        self._pool, self._was_shut_down = pool, pool._shutdown
        pool._shutdown = True
        pool._work_queue.put(None)

    def begin_anew(self) -> None:
        """Have no threads, and no work."""
        begin_anew(self._pool)
        self._pool._shutdown = self._was_shut_down
