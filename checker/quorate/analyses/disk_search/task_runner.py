"""Running tasks on a `concurrent.futures` executor while polling for limits and interrupts."""

import pickle
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, BrokenExecutor, CancelledError, Executor, Future, wait
from contextlib import contextmanager
from typing import Any

type TaskCalls = Sequence[tuple[Any, ...]]
"""A sequence of (function, *arguments) tuples."""
POLL_SECONDS = 0.25
WORKER_COUNT_SECONDS = 2.0
"""The time without a finished task after which a cluster is asked for its workers, and between such requests."""
REPLACEMENT_SECONDS = 30.0
"""The time that a cluster without workers gets to start a new one."""


class WorkersLost(Exception):  # noqa: N818 - an outcome of the search, not an error of ours
    """The executor can no longer run tasks."""


class _CallOnUnpickle:
    """A function call that runs when `pickle.loads` unpickles it."""

    def __init__(self, function: Callable[..., Any], *arguments: Any) -> None:
        self.function, self.arguments = function, arguments

    def __reduce__(self) -> tuple[Callable[..., Any], tuple[Any, ...]]:
        return self.function, self.arguments


class _WorkerWatch:
    """A check that a Dask cluster still has workers. Without any, it would keep its tasks pending forever."""

    def __init__(self, executor: Executor) -> None:
        self.client: Any = getattr(executor, "_client", None) if _is_from_dask(executor) else None
        self.last_seen = self.last_asked = time.monotonic()

    def on_task_done(self) -> None:
        self.last_seen = self.last_asked = time.monotonic()

    def require_workers(self) -> None:
        """Raise WorkersLost if the cluster has had no worker for `REPLACEMENT_SECONDS`."""
        if self.client is None or time.monotonic() - self.last_asked < WORKER_COUNT_SECONDS:
            return
        with _detecting_lost_workers():
            has_workers = bool(self.client.nthreads())
        self.last_asked = time.monotonic()
        if has_workers:
            self.last_seen = self.last_asked
        elif self.last_asked - self.last_seen >= REPLACEMENT_SECONDS:
            raise WorkersLost


class TaskRunner:
    """A runner of tasks on an executor. Both methods propagate a task's exception.

    `run_all` calls `poll` several times a second, which may raise to cancel. It may also raise WorkersLost.
    """

    def __init__(self, executor: Executor, poll: Callable[[], None]) -> None:
        self.executor = executor
        self.poll = poll
        self.has_lost_workers = False

    def run_all(self, calls: TaskCalls, on_done: Callable[[Any], None] = lambda result: None) -> list[Any]:
        """Run the tasks and return their results in order. `on_done` receives each result as it arrives."""
        if len(calls) < 2:
            # A single task is not worth the executor's overhead.
            results = [function(*arguments) for function, *arguments in calls]
            for result in results:
                on_done(result)
            return results
        futures = self._submit(calls)
        try:
            for future in self._as_completed(futures, self.poll):
                on_done(_task_result(future))
        except BaseException:
            _cancel_and_wait(futures)
            raise
        return [_task_result(future) for future in futures]

    def find_first(self, calls: TaskCalls) -> Any:
        """Return the first result in task order that is not None, and cancel the remaining tasks.

        The search has already found a violation, so the tasks run in this process if the workers are lost.
        """
        if len(calls) > 1 and not self.has_lost_workers:
            try:
                return self._find_first_on_workers(calls)
            except WorkersLost:
                self.has_lost_workers = True
        return _first_result(function(*arguments) for function, *arguments in calls)

    def _find_first_on_workers(self, calls: TaskCalls) -> Any:
        futures = self._submit(calls)
        try:
            finished = (done for future in futures for done in self._as_completed([future], lambda: None))
            return _first_result(map(_task_result, finished))
        finally:
            _cancel_and_wait(futures)

    def _as_completed(self, futures: Iterable[Future[Any]], poll: Callable[[], None]) -> Iterator[Future[Any]]:
        """Yield the futures as they finish."""
        pending = set(futures)
        watch = _WorkerWatch(self.executor)
        while pending:
            done, pending = wait(pending, timeout=POLL_SECONDS, return_when=FIRST_COMPLETED)
            yield from done
            poll()
            if done:
                watch.on_task_done()
            watch.require_workers()

    def _submit(self, calls: TaskCalls) -> list[Future[Any]]:
        """Submit the calls as opaque bytes, because a cluster scheduler inspects tasks but may not have Quorate."""
        with _detecting_lost_workers():
            return [self.executor.submit(pickle.loads, pickle.dumps(_CallOnUnpickle(*call))) for call in calls]


def _first_result(results: Iterable[Any]) -> Any:
    return next((result for result in results if result is not None), None)


def _task_result(future: Future[Any]) -> Any:
    with _detecting_lost_workers():
        return future.result()


@contextmanager
def _detecting_lost_workers() -> Iterator[None]:
    """Translate the failures of an executor to WorkersLost."""
    try:
        yield
    except (BrokenExecutor, CancelledError) as error:
        raise WorkersLost from error
    except Exception as error:
        # Dask gives up on a task that has killed several workers, and closes a client that has lost its scheduler.
        if _is_from_dask(error):
            raise WorkersLost from error
        raise


def _is_from_dask(value: object) -> bool:
    return type(value).__module__.partition(".")[0] == "distributed"


def _cancel_and_wait(futures: Iterable[Future[Any]]) -> None:
    """Cancel the tasks, and wait for those that have started. Dask reports even running tasks as canceled; they
    continue, but nothing refers to the files that they write."""
    wait([future for future in futures if not future.cancel()])
