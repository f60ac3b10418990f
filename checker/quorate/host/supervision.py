"""The exchange of messages with a child process: its start-up, its errors, its exit and its time limit."""

import enum
import math
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Self

from quorate.data.errors import QuorateError
from quorate.host.deadline import Deadline
from quorate.host.processes import cpu_stopwatch, start_child

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

POLL_SECONDS = 0.1
NO_MESSAGE = object()
"""The result of `SupervisedChild.receive` after a timeout. None is a valid message."""


class _Handshake(enum.Enum):
    # An enum member keeps its identity when it is pickled.
    READY = enum.auto()


class ChildExitedError(Exception):
    """The error for reading from a child that has exited or was killed, after its last message."""


# -- in the parent


class SupervisedChild:
    """A child process that runs `task(*arguments, pipe)`, as `start_child` describes. Leaving a `with` block stops it.

    A task calls `report_ready` before its first message if its start-up must not count toward a time limit.
    """

    def __init__(self, task: Callable[..., None], *arguments: Any, may_fork: bool = True) -> None:
        self._process, self._pipe = start_child(task, *arguments, may_fork=may_fork)
        self.pid = self._process.pid
        self.deadline: Deadline | None = None
        """If set, it ends every wait for the child."""
        self.is_ready = False
        """True once `receive` has read the child's `report_ready`."""
        self._max_seconds = math.inf
        self._counts_cpu_time = False
        self._elapsed: Callable[[], float] | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def send(self, message: object) -> None:
        """Send a message, unless the child has exited. In that case `receive` raises its error or reports its exit."""
        with suppress(OSError):
            self._pipe.send(message)

    def receive(self, timeout: float = 0.0) -> Any:
        """Return the child's next message, or `NO_MESSAGE` if none arrives within `timeout` seconds.

        Raise the QuorateError that ended the task, or ChildExitedError if no further message can arrive.
        """
        started = time.perf_counter()
        try:
            message = self._pipe.recv() if is_readable(self._pipe, timeout, self.deadline) else NO_MESSAGE
        except EOFError, OSError:
            raise ChildExitedError from None
        if isinstance(message, QuorateError):
            raise message
        if message is _Handshake.READY:
            self.is_ready = True
            self._start_clock()
            return self.receive(max(0.0, started + timeout - time.perf_counter()))
        return message

    def wait_for_startup(self, timeout: float | None = None) -> None:
        """Wait until the child has finished or failed its start-up, for at most `timeout` seconds."""
        if not self.is_ready:
            is_readable(self._pipe, timeout, self.deadline)

    def set_time_limit(self, seconds: float, *, cpu_time: bool = False) -> None:
        """Allow `seconds` of wall time or CPU time from now on, or from `report_ready` if that is later."""
        self._max_seconds = seconds
        self._counts_cpu_time = cpu_time
        if self.is_ready:
            self._start_clock()

    def is_overdue(self) -> bool:
        """Return whether the child has exceeded its time limit. The caller decides when to stop it."""
        return self._elapsed is not None and self._elapsed() > self._max_seconds

    def kill(self) -> None:
        """Kill the child but leave its pipe open, which is safe while another thread is in `receive`."""
        self._process.kill()

    def stop(self) -> None:
        """Kill the child, wait for it, and close its pipe."""
        self._process.kill()
        self._process.join()
        self._pipe.close()

    def _start_clock(self) -> None:
        started = time.perf_counter()
        self._elapsed = cpu_stopwatch(self.pid) if self._counts_cpu_time else lambda: time.perf_counter() - started


def wait_for_any(children: Collection[SupervisedChild], timeout: float) -> None:
    """Wait at most `timeout` seconds until a child has sent a message or exited. Without children, do not wait."""
    from multiprocessing.connection import wait

    if children:
        wait([child._pipe for child in children], timeout)


def is_readable(pipe: Connection, seconds: float | None = 0.0, deadline: Deadline | None = None) -> bool:
    """Return whether `recv` would not block, waiting up to `seconds` or until the `deadline` is over. Unlike `poll` on
    Windows, never raise at EOF."""
    from multiprocessing.connection import wait

    if deadline is None:
        return bool(wait([pipe], seconds))
    deadline = deadline.within(math.inf if seconds is None else seconds)
    while not wait([pipe], max(0.0, min(POLL_SECONDS, deadline.seconds_left))):
        if deadline.is_over():
            return False
    return True


# -- in the child


def report_ready(pipe: Connection) -> None:
    """Notify the parent that start-up has finished, which starts the clock of the time limit."""
    pipe.send(_Handshake.READY)


def receive_requests(pipe: Connection) -> Iterator[Any]:
    """Yield the parent's messages until it closes the pipe."""
    with suppress(EOFError):
        while True:
            yield pipe.recv()
