"""A worker process with CPU and memory limits, because a URL can request an arbitrarily expensive evaluation.

A thread would not do: `sum(range(10**12))` cannot be interrupted, and it holds the GIL throughout.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any, Generic, TypeVar

from quorate.data.errors import InternalError, QuorateError
from quorate.host import processes

Request = TypeVar("Request")
Response = TypeVar("Response")
MAX_REQUEST_BYTES = 2 * 10**9
"""The additional memory that one request may use."""
POLL_SECONDS = 0.05
READY = "ready"
"""The worker's first message, so that its start-up time is not charged to the first request."""


class LimitedWorker(Generic[Request, Response]):
    """A subprocess that calls `handler` on one request at a time. Each call may use `seconds` of CPU time, and may stay
    blocked (on a lock, for example) for equally long."""

    def __init__(self, handler: Callable[[Request], Response], seconds: float) -> None:
        self._handler, self._seconds = handler, seconds
        self._lock, self._is_closed = threading.Lock(), False
        self._start_process()

    def _start_process(self) -> None:
        self._process, self._pipe = processes.start_child(_worker_loop, self._handler, self._seconds)
        self._is_ready = False

    def call(self, request: Request) -> Response | None:
        """Return the handler's response, or None if it exceeded a limit. Raises InternalError if the handler fails."""
        with self._lock:
            if self._is_closed:
                return None
            try:
                reply = self._send_and_wait(request)
            except (EOFError, OSError):
                reply = None
            if reply is None or isinstance(reply, QuorateError):
                processes.stop_child(self._process, self._pipe)
                if not self._is_closed:
                    self._start_process()
            if isinstance(reply, QuorateError):
                raise reply if isinstance(reply, InternalError) else InternalError(reply.message, hint=reply.hint)
            response: Response | None = reply
            return response

    def _send_and_wait(self, request: Request) -> Any:
        if not self._is_ready:
            if (first := self._pipe.recv()) != READY:
                return first
            self._is_ready = True
        pid = self._process.pid
        max_memory, cpu_seconds = processes.resident_memory(pid) + MAX_REQUEST_BYTES, processes.cpu_stopwatch(pid)
        self._pipe.send(request)
        used, last_progress = 0.0, time.monotonic()
        while not processes.is_readable(self._pipe, POLL_SECONDS):
            before, used = used, cpu_seconds()
            if used != before:
                last_progress = time.monotonic()
            idle = time.monotonic() - last_progress
            if max(used, idle) > self._seconds or processes.resident_memory(pid) > max_memory:
                return None
        return self._pipe.recv()

    def close(self) -> None:
        """Kill the worker process. A call in progress returns None."""
        self._is_closed = True
        self._process.kill()
        with self._lock:
            processes.stop_child(self._process, self._pipe)


def _worker_loop(handler: Callable[[Any], Any], seconds: float, pipe: Connection) -> None:
    processes.limit_memory_growth(MAX_REQUEST_BYTES)
    pipe.send(READY)
    while True:
        try:
            request = pipe.recv()
        except EOFError:
            return
        processes.set_cpu_alarm(seconds)
        try:
            response = handler(request)
        except MemoryError:
            response = None
        processes.set_cpu_alarm(0)
        pipe.send(response)
