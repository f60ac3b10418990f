"""Answers worked out in a process of their own, within bounds: whoever writes an address can ask for anything.

A thread could not be stopped: `sum(range(10**12))` is a single step of Python, during which no other thread runs.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any, Generic, TypeVar

from quorate.data.errors import InternalError, QuorateError
from quorate.host import processes

Question = TypeVar("Question")
Answer = TypeVar("Answer")
MOST_MEMORY = 2 * 10**9
"""Bytes that an answer may take."""
LOOK_SECONDS = 0.05
READY = "ready"
"""The child's first message. Its start-up does not count against the first answer."""


class BoundedAnswers(Generic[Question, Answer]):
    """Has a function answer questions, one after the other. Each answer may take so many seconds of processor time, and
    may wait for something else, such as a lock, as long."""

    def __init__(self, answer: Callable[[Question], Answer], seconds: float) -> None:
        self._answer, self._seconds = answer, seconds
        self._lock, self._is_closed = threading.Lock(), False
        self._begin()

    def _begin(self) -> None:
        self._process, self._pipe = processes.start(_answer_all, self._answer, self._seconds)
        self._is_ready = False

    def ask(self, question: Question) -> Answer | None:
        """The answer, or None if it took too much time or memory. Raises InternalError if the function fails."""
        with self._lock:
            if self._is_closed:
                return None
            try:
                found = self._exchange(question)
            except (EOFError, OSError):
                found = None
            if found is None or isinstance(found, QuorateError):
                processes.stop(self._process, self._pipe)
                if not self._is_closed:
                    self._begin()
            if isinstance(found, QuorateError):
                raise found if isinstance(found, InternalError) else InternalError(found.message, hint=found.hint)
            answer: Answer | None = found
            return answer

    def _exchange(self, question: Question) -> Any:
        if not self._is_ready:
            if (first := self._pipe.recv()) != READY:
                return first
            self._is_ready = True
        pid = self._process.pid
        max_memory, cpu_seconds = processes.resident_memory(pid) + MOST_MEMORY, processes.cpu_stopwatch(pid)
        self._pipe.send(question)
        used, last_progress = 0.0, time.monotonic()
        while not processes.is_readable(self._pipe, LOOK_SECONDS):
            before, used = used, cpu_seconds()
            if used != before:
                last_progress = time.monotonic()
            idle = time.monotonic() - last_progress
            if max(used, idle) > self._seconds or processes.resident_memory(pid) > max_memory:
                return None
        return self._pipe.recv()

    def close(self) -> None:
        """End the process, also while somebody asks, who then gets no answer."""
        self._is_closed = True
        self._process.kill()
        with self._lock:
            processes.stop(self._process, self._pipe)


def _answer_all(answer: Callable[[Any], Any], seconds: float, pipe: Connection) -> None:
    processes.limit_memory_growth(MOST_MEMORY)
    pipe.send(READY)
    while True:
        try:
            question = pipe.recv()
        except EOFError:
            return
        processes.set_cpu_alarm(seconds)
        try:
            found = answer(question)
        except MemoryError:
            found = None
        processes.set_cpu_alarm(0)
        pipe.send(found)
