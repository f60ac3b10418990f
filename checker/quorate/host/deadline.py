"""Deadlines and cooperative cancellation.

Work without a central loop, such as building an SMT formula, can take minutes across hundreds of functions. It calls
`check_deadline` periodically, which finds the active deadline in a context variable.
"""

import math
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

STEPS_PER_POLL = 256
MIN_SECONDS = 1e-6
"""The time limit of a search that starts after its deadline. A limit must be positive."""


class CpuClock:
    """The CPU time of this process, plus that of the work that it has `delegated` to other processes."""

    delegated = 0.0

    def __call__(self) -> float:
        return time.process_time() + self.delegated


cpu_seconds = CpuClock()


class DeadlineExceeded(Exception):  # noqa: N818 - an outcome, not an error
    """The exception that cancels work when its `Deadline` expires."""


class Deadline:
    """A time limit of `seconds` (None for unlimited), combined with an `interrupted` callback.

    With `time.process_time` as the `clock`, the limit is on CPU time, so results do not depend on machine load.
    Calling a deadline returns True once work must stop, so it can be the `interrupted` of a nested phase.
    """

    def __init__(
        self,
        seconds: float | None = None,
        interrupted: Callable[[], bool] = lambda: False,
        clock: Callable[[], float] = time.perf_counter,
    ) -> None:
        self.clock, self.interrupted = clock, interrupted
        self.expires_at = None if seconds is None else clock() + seconds

    def is_over(self) -> bool:
        return self.interrupted() or self.is_expired

    __call__ = is_over

    @property
    def is_expired(self) -> bool:
        return self.seconds_left <= 0

    @property
    def seconds_left(self) -> float:
        """The remaining time, which is infinite without a limit and negative after it."""
        return math.inf if self.expires_at is None else self.expires_at - self.clock()

    @property
    def max_time(self) -> float | None:
        """The time limit for a search that must end by this deadline."""
        return None if self.expires_at is None else max(MIN_SECONDS, self.seconds_left)

    def within(self, seconds: float) -> Deadline:
        """Return the deadline of a phase that may take at most `seconds` of the remaining time."""
        seconds = min(seconds, self.seconds_left)
        return Deadline(None if seconds == math.inf else seconds, self.interrupted, self.clock)

    def within_cpu(self, seconds: float) -> Deadline:
        """Return the deadline of a phase that may take at most `seconds` of CPU time. This deadline interrupts it."""
        return Deadline(seconds, self, cpu_seconds)

    def share(self, fraction: float) -> Deadline:
        """Return the deadline of a phase that may take a positive fraction of the remaining time."""
        return self.within(fraction * self.seconds_left)

    def check(self) -> None:
        """Raise KeyboardInterrupt if interrupted, or DeadlineExceeded if the time is up."""
        if self.interrupted():
            raise KeyboardInterrupt
        if self.is_expired:
            raise DeadlineExceeded

    @property
    def remaining(self) -> float | None:
        """The remaining seconds, or None if unlimited. Reading it calls `check`, which may raise."""
        self.check()
        return None if self.expires_at is None else self.expires_at - self.clock()

    @contextmanager
    def activate(self) -> Iterator[None]:
        """Make `check_deadline` enforce this deadline inside the `with` block."""
        token = _ACTIVE_DEADLINE.set(self)
        try:
            yield
        finally:
            _ACTIVE_DEADLINE.reset(token)


class WorkLimitExceeded(Exception):  # noqa: N818 - an outcome, not an error
    """The exception that ends work at its `WorkLimit`. Unlike `DeadlineExceeded`, it is reproducible."""


class WorkLimit(Deadline):
    """A limit of `steps` checks, which is reached at the same point on every machine."""

    def __init__(self, steps: int, interrupted: Callable[[], bool] = lambda: False) -> None:
        super().__init__(None, interrupted)
        self.steps_left = steps

    def check(self) -> None:
        self.steps_left -= 1
        if self.steps_left < 0:
            raise WorkLimitExceeded
        # A step is much shorter than a call of `interrupted` may be.
        if self.steps_left % STEPS_PER_POLL == 0:
            super().check()


_ACTIVE_DEADLINE: ContextVar[Deadline | None] = ContextVar("deadline", default=None)


def clear_deadline() -> None:
    """Drop the active deadline that a forked child inherited from its parent."""
    _ACTIVE_DEADLINE.set(None)


def check_deadline() -> None:
    """Raise KeyboardInterrupt or DeadlineExceeded if the active deadline is interrupted or expired."""
    deadline = _ACTIVE_DEADLINE.get()
    if deadline is not None:
        deadline.check()
