"""Worker processes that answer solver queries in parallel. A worker that overruns its timeout is killed."""

import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from multiprocessing.connection import Connection
from pathlib import Path

from quorate.analyses.prove.induction import SolverPool
from quorate.analyses.prove.queries import Query, QueryAnswer, QuerySolver
from quorate.data.reasons.unproved import NoTimeLeft, QueryTimedOut, SolverDied
from quorate.host.deadline import cpu_seconds
from quorate.host.supervision import (
    NO_MESSAGE,
    ChildExitedError,
    SupervisedChild,
    receive_requests,
    report_ready,
    wait_for_any,
)
from quorate.smt.query_files import query_folder, saving_queries

# The CPU time that a solver may overrun its timeout before its process is killed.
GRACE_SECONDS = 5.0
POLL_SECONDS = 0.1


@dataclass
class _SolverWorker:
    child: SupervisedChild
    query: Query | None = None


def _worker_main(make_solver: Callable[[], QuerySolver], folder: Path | None, pipe: Connection) -> None:
    """Run in a worker process: answer queries until the parent closes the pipe, and save them in `folder`."""
    with saving_queries(folder):
        solver = make_solver()
        # Encoding the model does not count toward the first query's time.
        report_ready(pipe)
        for query in receive_requests(pipe):
            pipe.send(solver.answer(query))


class SolverProcessPool:
    """A pool of up to `count` processes, each with its own `QuerySolver`. Use as a context manager.

    The workers also encode the model, so that the parent process can always be interrupted.
    """

    def __init__(self, make_solver: Callable[[], QuerySolver], count: int) -> None:
        self._make_solver, self._max_workers = make_solver, max(1, count)
        self._workers: list[_SolverWorker] = []

    def __enter__(self) -> SolverProcessPool:
        return self

    def __exit__(self, *_: object) -> None:
        for worker in self._workers:
            worker.child.stop()
        self._workers = []

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        """Yield (query, answer) in completion order. Once `stopped` returns True, the remaining answers are unknown."""
        pending = list(reversed(queries))
        while pending or self._busy_workers():
            if stopped():
                for worker in self._busy_workers():
                    pending.append(self._kill_worker(worker))
                yield from ((query, QueryAnswer("unknown", 0.0, why=NoTimeLeft())) for query in pending)
                return
            self._assign_queries(pending)
            wait_for_any([worker.child for worker in self._busy_workers()], POLL_SECONDS)
            for worker in self._busy_workers():
                yield from self._receive(worker)

    def _busy_workers(self) -> list[_SolverWorker]:
        return [worker for worker in self._workers if worker.query is not None]

    def _assign_queries(self, pending: list[Query]) -> None:
        while pending:
            worker = next((other for other in self._workers if other.query is None), None)
            if worker is None and len(self._workers) < self._max_workers:
                worker = self._start_worker()
            if worker is None:
                return
            worker.query = pending.pop()
            worker.child.set_time_limit(worker.query.seconds + GRACE_SECONDS, cpu_time=True)
            worker.child.send(worker.query)

    def _start_worker(self) -> _SolverWorker:
        worker = _SolverWorker(SupervisedChild(_worker_main, self._make_solver, query_folder()))
        self._workers.append(worker)
        return worker

    def _receive(self, worker: _SolverWorker) -> Iterator[tuple[Query, QueryAnswer]]:
        """Yield a worker's answer if it has one, or *unknown* if it died or is overdue. Raise the worker's error."""
        query = worker.query
        assert query is not None
        try:
            message = worker.child.receive()
        except ChildExitedError:
            yield self._kill_worker(worker), QueryAnswer("unknown", 0.0, why=SolverDied())
            return
        if message is not NO_MESSAGE:
            worker.query = None
            cpu_seconds.delegated += message.seconds
            yield query, message
        elif worker.child.is_overdue():
            cpu_seconds.delegated += query.seconds
            yield self._kill_worker(worker), QueryAnswer("unknown", 0.0, why=QueryTimedOut())

    def _kill_worker(self, worker: _SolverWorker) -> Query:
        """Stop a worker and return its unanswered query."""
        query = worker.query
        assert query is not None
        self._workers.remove(worker)
        worker.child.stop()
        return query


class InProcessPool:
    """A `SolverPool` that answers queries sequentially in the current process."""

    def __init__(self, solver: QuerySolver) -> None:
        self._solver = solver

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        """Yield (query, answer) in order. Once `stopped` returns True, the remaining answers are unknown."""
        for query in queries:
            timed_out = QueryAnswer("unknown", 0.0, why=NoTimeLeft())
            yield query, timed_out if stopped() else self._solver.answer(query)


def open_solver_pool(make_solver: Callable[[], QuerySolver], count: int) -> AbstractContextManager[SolverPool]:
    """Return a pool of `count` processes, or an in-process pool in the browser, which has no subprocesses."""
    if sys.platform == "emscripten":
        return nullcontext(InProcessPool(make_solver()))
    return SolverProcessPool(make_solver, count)
