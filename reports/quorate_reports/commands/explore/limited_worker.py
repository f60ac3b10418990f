"""A worker process with CPU and memory limits, because a URL can request an arbitrarily expensive evaluation.

A thread would not do: `sum(range(10**12))` cannot be interrupted, and it holds the GIL throughout.
"""

import threading
import time
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any

from quorate.data.errors import InternalError, QuorateError
from quorate.host import processes
from quorate.host.supervision import NO_MESSAGE, ChildExitedError, SupervisedChild, receive_requests, report_ready

MAX_REQUEST_BYTES = 2 * 10**9
"""The additional memory that one request may use."""
POLL_SECONDS = 0.05


class LimitedWorker[Request, Response]:
    """A subprocess that calls `handler` on one request at a time. Each call may use `seconds` of CPU time, and may stay
    blocked (on a lock, for example) for equally long."""

    def __init__(self, handler: Callable[[Request], Response], seconds: float) -> None:
        self._handler, self._seconds = handler, seconds
        self._lock, self._is_closed = threading.Lock(), False
        self._child = SupervisedChild(_worker_loop, handler, seconds)

    def _restart(self) -> None:
        self._child.stop()
        if not self._is_closed:
            self._child = SupervisedChild(_worker_loop, self._handler, self._seconds)

    def call(self, request: Request) -> Response | None:
        """Return the handler's response, or None if it exceeded a limit. Raises InternalError if the handler fails."""
        with self._lock:
            if self._is_closed:
                return None
            try:
                response: Response | None = self._send_and_wait(request)
            except ChildExitedError:
                response = None
            except QuorateError as error:
                self._restart()
                raise InternalError(error.message, hint=error.hint) from None
            if response is None:
                self._restart()
            return response

    def _send_and_wait(self, request: Request) -> Any:
        # The start-up is not charged to the first request.
        self._child.wait_for_startup()
        pid = self._child.pid
        max_memory, cpu_seconds = processes.resident_memory(pid) + MAX_REQUEST_BYTES, processes.cpu_stopwatch(pid)
        self._child.send(request)
        used, last_progress = 0.0, time.monotonic()
        while (response := self._child.receive(POLL_SECONDS)) is NO_MESSAGE:
            before, used = used, cpu_seconds()
            if used != before:
                last_progress = time.monotonic()
            idle = time.monotonic() - last_progress
            if max(used, idle) > self._seconds or processes.resident_memory(pid) > max_memory:
                return None
        return response

    def close(self) -> None:
        """Kill the worker process. A call in progress returns None."""
        self._is_closed = True
        self._child.kill()
        with self._lock:
            self._child.stop()


def _worker_loop(handler: Callable[[Any], Any], seconds: float, pipe: Connection) -> None:
    processes.limit_memory_growth(MAX_REQUEST_BYTES)
    report_ready(pipe)
    for request in receive_requests(pipe):
        processes.set_cpu_alarm(seconds)
        try:
            response = handler(request)
        except MemoryError:
            response = None
        processes.set_cpu_alarm(0)
        pipe.send(response)
