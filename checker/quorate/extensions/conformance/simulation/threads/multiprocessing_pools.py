"""Support for `multiprocessing.pool.ThreadPool`, which otherwise wakes one of its threads through a real pipe."""

from multiprocessing.pool import Pool, ThreadPool
from types import SimpleNamespace
from typing import Any

from quorate.extensions.conformance.simulation.threads.locks import SimpleQueue
from quorate.extensions.conformance.simulation.threads.scheduler import current_scheduler

REAL_INIT = ThreadPool.__init__
REAL_CHECK_RUNNING = vars(Pool)["_check_running"]
REAL_WAIT_FOR_UPDATES = vars(Pool)["_wait_for_updates"]

_pools_of_run: list[Any] = []


class ChangeNotifier(SimpleQueue):
    """A simulated queue in place of the pool's pipe."""

    _reader = None


def discard_thread_pools() -> None:
    """Mark the pools of a finished run as terminated, so that their finalizers do nothing in a later run or test."""
    while _pools_of_run:
        pool = _pools_of_run.pop()
        pool._terminate.cancel()
        pool._state = "TERMINATE"


def _init(self: Any, processes: int | None = None, initializer: Any = None, initargs: Any = ()) -> None:
    if current_scheduler() is None:
        REAL_INIT(self, processes, initializer, initargs)
        return
    context: Any = SimpleNamespace(SimpleQueue=ChangeNotifier)
    Pool.__init__(self, processes, initializer, initargs, context=context)
    _pools_of_run.append(self)


def _wait_for_updates(sentinels: Any, change_notifier: Any, timeout: float | None = None) -> None:
    if isinstance(change_notifier, ChangeNotifier):
        change_notifier.get()
    else:
        REAL_WAIT_FOR_UPDATES(sentinels, change_notifier, timeout)


def _check_running(self: Any) -> None:
    """Reject work for a pool whose workers are not threads of this run."""
    scheduler = current_scheduler()
    if scheduler is not None and self not in _pools_of_run:
        scheduler.reject_unsupported(
            f"a multiprocessing {type(self).__name__} that was created before the run",
            "create a ThreadPool inside the test, or use a ThreadPoolExecutor",
        )
    REAL_CHECK_RUNNING(self)


POOL_METHOD_PATCHES: tuple[tuple[type, str, Any], ...] = (
    (ThreadPool, "__init__", _init),
    (Pool, "_wait_for_updates", staticmethod(_wait_for_updates)),
    (Pool, "_check_running", _check_running),
)
"""The class, name and replacement of each patched method."""
