"""Runs tasks on an executor, and looks up from time to time."""

from __future__ import annotations

import pickle
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import FIRST_COMPLETED, BrokenExecutor, CancelledError, Executor, Future, wait
from typing import Any, TypeAlias

Calls: TypeAlias = Sequence[tuple[Any, ...]]
"""Functions, each with its arguments."""
INTERVAL = 0.25


class WorkersLost(Exception):  # noqa: N818 - an outcome of the search, not an error of ours
    """The executor cannot do its tasks any more."""


class _Call:
    """A call that is made where it is unpickled, by `pickle.loads`."""

    def __init__(self, function: Callable[..., Any], *arguments: Any) -> None:
        self.function, self.arguments = function, arguments

    def __reduce__(self) -> tuple[Callable[..., Any], tuple[Any, ...]]:
        return self.function, self.arguments


class Crew:
    """What an executor's workers do. `between` is called several times a second, and may raise to end it.

    Both methods raise what a task raises, or WorkersLost.
    """

    def __init__(self, executor: Executor, between: Callable[[], None]) -> None:
        self.executor, self.between = executor, between

    def all(self, calls: Calls, note: Callable[[Any], None] = lambda made: None) -> list[Any]:
        """Run tasks; what they return, in their order. Each is noted when it is done."""
        if len(calls) < 2:
            # one is not worth the way to an executor
            made = [function(*arguments) for function, *arguments in calls]
            for one in made:
                note(one)
            return made
        futures = self._submitted(calls)
        pending = set(futures)
        try:
            while pending:
                done, pending = wait(pending, timeout=INTERVAL, return_when=FIRST_COMPLETED)
                for future in done:
                    note(_result(future))
                self.between()
        except BaseException:
            _abandon(pending)
            raise
        return [_result(future) for future in futures]

    def first(self, calls: Calls) -> Any:
        """Run tasks until one returns something; of several the first in their order. The others are given up."""
        if len(calls) < 2:
            return next((function(*arguments) for function, *arguments in calls), None)
        futures = self._submitted(calls)
        try:
            return next((made for made in map(_result, futures) if made is not None), None)
        finally:
            _abandon(futures)

    def _submitted(self, calls: Calls) -> list[Future[Any]]:
        """Tasks of the executor. On their way they are bytes: a scheduler between us and the workers looks at what it
        passes on, and may not have Quorate."""
        return [self.executor.submit(pickle.loads, pickle.dumps(_Call(*call))) for call in calls]


def _result(future: Future[Any]) -> Any:
    """What a task has returned."""
    try:
        return future.result()
    except (BrokenExecutor, CancelledError) as error:
        raise WorkersLost from error
    except Exception as error:
        # Dask gives a task up that several workers have died of
        if type(error).__module__.partition(".")[0] == "distributed":
            raise WorkersLost from error
        raise


def _abandon(futures: Iterable[Future[Any]]) -> None:
    """Take tasks back, and wait for those that have begun. Dask takes back even these, and they go on: what they write
    has names that nobody asks for."""
    wait([future for future in futures if not future.cancel()])
