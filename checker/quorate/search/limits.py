"""Resource limits of a search, and the exception raised when one is reached."""

import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import UsageError
from quorate.data.reasons.inconclusive import (
    InconclusiveReason,
    Interrupted,
    LimitReached,
    OutOfMemory,
    StateCountOverflow,
)
from quorate.data.verdict import Inconclusive
from quorate.host.deadline import Deadline
from quorate.host.memory import available_memory
from quorate.host.step_polling import STEP_POLL
from quorate.language.source.locations import is_library_path

MAX_REPRESENTED_STATES = 10**16
"""The maximum total size of all orbits in a search, so that the 64-bit step counters cannot overflow."""
STEP_GRACE_SECONDS = 0.25
"""The time that interpreted code gets to return after a stop, so that a search normally ends between two states."""


@dataclass(frozen=True)
class Limits:
    """Upper bounds on a search's distinct states, depth, time (seconds) and memory (bytes). None means unlimited.

    Raises UsageError for a limit that is not positive.
    """

    max_states: int | None = None
    max_depth: int | None = None
    max_time: float | None = None
    max_memory: int | None = None

    def __post_init__(self) -> None:
        for name, value in vars(self).items():
            if value is not None and value <= 0:
                raise UsageError(f"{name.replace('_', '-')} must be positive, not {value}")

    def time_left(self, seconds: float) -> float | None:
        """Return the time that remains after `seconds`, or None if it is unlimited."""
        return None if self.max_time is None else self.max_time - seconds

    def enforce(self, stored: int, represented: int, seconds: float, memory_bytes: int = 0) -> None:
        """Raise StopAtLimit if a limit is reached. `represented` counts the states including all symmetric copies."""
        if self.max_states is not None and stored >= self.max_states:
            raise StopAtLimit(LimitReached("states", self.max_states))
        if represented > MAX_REPRESENTED_STATES:
            raise StopAtLimit(StateCountOverflow(MAX_REPRESENTED_STATES))
        if self.max_time is not None and seconds >= self.max_time:
            raise StopAtLimit(LimitReached("time", self.max_time))
        if self.max_memory is not None and memory_bytes > self.max_memory:
            raise StopAtLimit(LimitReached("memory", self.max_memory))


def default_memory_limit() -> int | None:
    """Return 90% of the available bytes (None if unknown), since the OS might kill a search that uses more."""
    available = available_memory()
    return None if available is None else available * 9 // 10


class StopAtLimit(Exception):  # noqa: N818 - an outcome of the search, not an error
    """The exception that ends a search at a limit. `why` identifies the limit."""

    def __init__(self, why: InconclusiveReason) -> None:
        super().__init__(why)
        self.why = why


class _StepAborted(BaseException):
    """The end of interpreted code that overruns a stop. The model's code cannot catch it."""


@contextmanager
def limiting_steps(
    max_time: float | None, interrupted: Callable[[], bool], start_time: Callable[[], float] | None = None
) -> Iterator[None]:
    """Raise StopAtLimit from a block whose interpreted code still runs after `max_time` seconds or an interrupt.

    The time counts from the start of the block, or else from `start_time`, which a search moves while it compiles.
    """
    entered = time.perf_counter()
    grace: Deadline | None = None

    def poll() -> None:
        nonlocal grace
        elapsed = time.perf_counter() - (entered if start_time is None else start_time())
        if grace is None and (interrupted() or (max_time is not None and elapsed >= max_time)):
            grace = Deadline(STEP_GRACE_SECONDS)
        if grace is not None and grace.is_expired:
            raise _StepAborted

    token = STEP_POLL.set(poll)
    try:
        yield
    except _StepAborted as aborted:
        running = _running_code(aborted)
        if max_time is None or interrupted():
            raise StopAtLimit(Interrupted(running=running)) from None
        raise StopAtLimit(LimitReached("time", max_time, running=running)) from None
    finally:
        STEP_POLL.reset(token)


def _running_code(error: BaseException) -> str:
    """Name the outermost function of the model in a traceback, and the innermost line."""
    frames = [(frame.f_code, line) for frame, line in traceback.walk_tb(error.__traceback__)]
    own = [(code, line) for code, line in frames if not is_library_path(code.co_filename)] or frames
    innermost, line = own[-1]
    return f"{own[0][0].co_name} ({Path(innermost.co_filename).name}:{line})"


def run_until_stopped(run: Callable[[], None]) -> Inconclusive | None:
    """Call `run`, and turn a limit, an interrupt or a MemoryError into a verdict. Return None if it completes."""
    try:
        run()
    except (StopAtLimit, KeyboardInterrupt, MemoryError) as error:
        return stop_verdict(error)
    return None


def stop_verdict(error: StopAtLimit | KeyboardInterrupt | MemoryError) -> Inconclusive:
    if isinstance(error, StopAtLimit):
        return Inconclusive(error.why)
    return Inconclusive(OutOfMemory(str(error)) if isinstance(error, MemoryError) else Interrupted())
