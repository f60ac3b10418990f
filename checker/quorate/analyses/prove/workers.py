"""Processes that answer queries side by side; one that takes longer than it was given is ended from outside."""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from multiprocessing.connection import Connection, wait

from quorate.analyses.prove.queries import Answers, Query, QueryAnswer
from quorate.data.errors import QuorateError
from quorate.data.reasons.unproved import NoTimeLeft, QueryTimedOut, SolverDied
from quorate.host.processes import Child, start, stop

# what the solver may take beyond its time before it is ended from outside
GRACE_SECONDS = 5.0
POLL_SECONDS = 0.1
READY = "ready"
"""What a worker says once it has made the formulas: the time of its first query begins then."""


@dataclass
class _Worker:
    process: Child
    pipe: Connection
    query: Query | None = None
    deadline: float = math.inf
    ready: bool = False

    def begin(self) -> None:
        """Let the time of the query begin."""
        assert self.query is not None
        self.deadline = time.perf_counter() + self.query.seconds + GRACE_SECONDS


def _serve(make: Callable[[], Answers], pipe: Connection) -> None:
    """What a worker does: answer until the other side hangs up."""
    asker = make()
    pipe.send(READY)
    with suppress(EOFError):
        while True:
            pipe.send(asker.answer(pipe.recv()))


class Workers:
    """Some processes, each with its own `Answers`. Use as a context manager.

    The formulas are made in them, too, and not in the process that asks, so that it can always stop.
    """

    def __init__(self, make: Callable[[], Answers], count: int) -> None:
        self._make, self._count = make, max(1, count)
        self._workers: list[_Worker] = []

    def __enter__(self) -> Workers:
        return self

    def __exit__(self, *_: object) -> None:
        for worker in self._workers:
            stop(worker.process, worker.pipe)
        self._workers = []

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        """The answers in the order in which they come; once `stopped`, the rest is unknown."""
        waiting = list(reversed(queries))
        while waiting or self._busy():
            if stopped():
                for worker in self._busy():
                    waiting.append(self._given_up(worker))
                yield from ((query, QueryAnswer("unknown", 0.0, why=NoTimeLeft())) for query in waiting)
                return
            self._hand_out(waiting)
            ready = wait([worker.pipe for worker in self._busy()], POLL_SECONDS)
            for worker in self._busy():
                if worker.pipe in ready:
                    yield from self._collect(worker)
                elif time.perf_counter() > worker.deadline:
                    yield self._given_up(worker), QueryAnswer("unknown", 0.0, why=QueryTimedOut())

    def _busy(self) -> list[_Worker]:
        return [worker for worker in self._workers if worker.query is not None]

    def _hand_out(self, waiting: list[Query]) -> None:
        while waiting:
            free = next((worker for worker in self._workers if worker.query is None), None)
            if free is None and len(self._workers) < self._count:
                free = self._start()
            if free is None:
                return
            free.query = waiting.pop()
            if free.ready:
                free.begin()
            # a process that has ended already may have left word why
            with suppress(OSError):
                free.pipe.send(free.query)

    def _start(self) -> _Worker:
        worker = _Worker(*start(_serve, self._make))
        self._workers.append(worker)
        return worker

    def _collect(self, worker: _Worker) -> Iterator[tuple[Query, QueryAnswer]]:
        """What a worker says: an answer, or that it is ready. Raises what went wrong in it."""
        query = worker.query
        assert query is not None
        try:
            said = worker.pipe.recv()
        except (EOFError, OSError):
            yield self._given_up(worker), QueryAnswer("unknown", 0.0, why=SolverDied())
            return
        if isinstance(said, QuorateError):
            raise said
        if said == READY:
            worker.ready = True
            worker.begin()
        else:
            worker.query = None
            yield query, said

    def _given_up(self, worker: _Worker) -> Query:
        query = worker.query
        assert query is not None
        self._workers.remove(worker)
        stop(worker.process, worker.pipe)
        return query


class Here:
    """Answers in this process, one after the other."""

    def __init__(self, asker: Answers) -> None:
        self._asker = asker

    def __enter__(self) -> Here:
        return self

    def __exit__(self, *_: object) -> None:
        """There is nothing to end."""

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        """The answers in order; once `stopped`, the rest is unknown."""
        for query in queries:
            late = QueryAnswer("unknown", 0.0, why=NoTimeLeft())
            yield query, late if stopped() else self._asker.answer(query)


def answering(make: Callable[[], Answers], count: int) -> Workers | Here:
    """What answers queries: so many processes, if there can be any. A browser has none."""
    return Here(make()) if sys.platform == "emscripten" else Workers(make, count)
