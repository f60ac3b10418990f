"""Running tasks on a `concurrent.futures` executor while polling for limits and interrupts."""

from __future__ import annotations

import pickle
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import FIRST_COMPLETED, BrokenExecutor, CancelledError, Executor, Future, wait
from typing import Any, TypeAlias

TaskCalls: TypeAlias = Sequence[tuple[Any, ...]]
"""A sequence of (function, *arguments) tuples."""
POLL_SECONDS = 0.25


class WorkersLost(Exception):  # noqa: N818 - an outcome of the search, not an error of ours
    """The executor can no longer run tasks."""


class _CallOnUnpickle:
    """A function call that runs when `pickle.loads` unpickles it."""

    def __init__(self, function: Callable[..., Any], *arguments: Any) -> None:
        self.function, self.arguments = function, arguments

    def __reduce__(self) -> tuple[Callable[..., Any], tuple[Any, ...]]:
        return self.function, self.arguments


class TaskRunner:
    """A runner of tasks on an executor. `run_all` calls `poll` several times a second, which may raise to cancel. Both
    methods propagate a task's exception, or raise WorkersLost."""

    def __init__(self, executor: Executor, poll: Callable[[], None]) -> None:
        self.executor, self.poll = executor, poll

    def run_all(self, calls: TaskCalls, on_done: Callable[[Any], None] = lambda result: None) -> list[Any]:
        """Run the tasks and return their results in order. `on_done` receives each result as it arrives."""
        if len(calls) < 2:
            # A single task is not worth the executor's overhead.
            results = [function(*arguments) for function, *arguments in calls]
            for result in results:
                on_done(result)
            return results
        futures = self._submit(calls)
        pending = set(futures)
        try:
            while pending:
                done, pending = wait(pending, timeout=POLL_SECONDS, return_when=FIRST_COMPLETED)
                for future in done:
                    on_done(_task_result(future))
                self.poll()
        except BaseException:
            _cancel_and_wait(pending)
            raise
        return [_task_result(future) for future in futures]

    def find_first(self, calls: TaskCalls) -> Any:
        """Return the first result in task order that is not None, and cancel the remaining tasks."""
        if len(calls) < 2:
            return next((function(*arguments) for function, *arguments in calls), None)
        futures = self._submit(calls)
        try:
            return next((result for result in map(_task_result, futures) if result is not None), None)
        finally:
            _cancel_and_wait(futures)

    def _submit(self, calls: TaskCalls) -> list[Future[Any]]:
        """Submit the calls as opaque bytes, because a cluster scheduler inspects tasks but may not have Quorate."""
        return [self.executor.submit(pickle.loads, pickle.dumps(_CallOnUnpickle(*call))) for call in calls]


def _task_result(future: Future[Any]) -> Any:
    """Return a task's result, and translate executor failures to WorkersLost."""
    try:
        return future.result()
    except (BrokenExecutor, CancelledError) as error:
        raise WorkersLost from error
    except Exception as error:
        # Dask gives up on a task that has killed several workers.
        if type(error).__module__.partition(".")[0] == "distributed":
            raise WorkersLost from error
        raise


def _cancel_and_wait(futures: Iterable[Future[Any]]) -> None:
    """Cancel the tasks, and wait for those that have started. Dask reports even running tasks as canceled; they
    continue, but nothing refers to the files that they write."""
    wait([future for future in futures if not future.cancel()])
