"""Resource limits of a search, and the exception raised when one is reached."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from quorate.data.errors import UsageError
from quorate.data.reasons.inconclusive import Interrupted, LimitReached, OutOfMemory, StateCountOverflow
from quorate.data.verdict import Inconclusive
from quorate.host.memory import available_memory

MAX_REPRESENTED_STATES = 10**16
"""The maximum total size of all orbits in a search, so that the 64-bit step counters cannot overflow."""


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

    def __init__(self, why: LimitReached | StateCountOverflow) -> None:
        super().__init__(why)
        self.why = why


def run_until_stopped(run: Callable[[], None]) -> Inconclusive | None:
    """Call `run`, and turn a limit, an interrupt or a MemoryError into a verdict. Return None if it completes."""
    try:
        run()
    except StopAtLimit as stop:
        return Inconclusive(stop.why)
    except KeyboardInterrupt:
        return Inconclusive(Interrupted())
    except MemoryError as error:
        return Inconclusive(OutOfMemory(str(error)))
    return None
