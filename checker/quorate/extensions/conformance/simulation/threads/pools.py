"""Resetting of `ThreadPoolExecutor` internals, so that every run starts without worker threads."""

import queue
import threading
from collections.abc import Iterator
from concurrent.futures import thread as pools
from typing import Any

type Pool = Any
"""A `ThreadPoolExecutor`, untyped because its private attributes are accessed."""
POOL_STATE_ATTRS = ("_idle_semaphore", "_threads", "_work_queue")


def pool_of_thread(thread: Any) -> Pool | None:
    return thread._args[0]() if getattr(thread, "_target", None) is pools._worker else None


def active_pools() -> Iterator[Pool]:
    return (pool for pool in map(pool_of_thread, list(pools._threads_queues)) if pool is not None)


def pool_state(pool: Pool) -> dict[str, Any]:
    return {name: getattr(pool, name) for name in POOL_STATE_ATTRS} | {"_threads": set(pool._threads)}


def reset_pool(pool: Pool) -> None:
    """Detach the pool from its workers and its queued work."""
    pool._threads, pool._idle_semaphore, pool._work_queue = set(), threading.Semaphore(0), queue.SimpleQueue()


class TemporaryPoolShutdown:
    """A reversible shutdown of a thread pool: its workers exit, but the pool can be used again."""

    def __init__(self, pool: Pool) -> None:
        self._pool, self._was_shut_down = pool, pool._shutdown
        pool._shutdown = True
        pool._work_queue.put(None)

    def undo(self) -> None:
        """Reset the pool and restore its previous shutdown flag."""
        reset_pool(self._pool)
        self._pool._shutdown = self._was_shut_down
