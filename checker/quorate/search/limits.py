"""Limits of a search, and what happens when one is reached."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.data.errors import UsageError
from quorate.data.reasons.inconclusive import LimitReached, TooManyToCount
from quorate.host.memory import available_memory

MOST_COUNTED = 10**16
"""The states that one search may stand for: the steps from them are counted in 64 bits."""


@dataclass(frozen=True)
class Limits:
    """The most distinct states, levels, seconds and bytes a search may take; None is no limit.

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

    def check(self, kept: int, counted: int, seconds: float, memory_bytes: int = 0) -> None:
        """Raise StopAtLimit if a search has reached one. Where it has `kept` one state for several, `counted` is
        how many they are."""
        if self.max_states is not None and kept >= self.max_states:
            raise StopAtLimit(LimitReached("states", self.max_states))
        if counted > MOST_COUNTED:
            raise StopAtLimit(TooManyToCount(MOST_COUNTED))
        if self.max_time is not None and seconds >= self.max_time:
            raise StopAtLimit(LimitReached("time", self.max_time))
        if self.max_memory is not None and memory_bytes > self.max_memory:
            raise StopAtLimit(LimitReached("memory", self.max_memory))


def memory_to_use() -> int | None:
    """Nine tenths of the memory that is free for us, in bytes; None where the system does not say.

    A search that takes more would be ended by the system, without a verdict.
    """
    available = available_memory()
    return None if available is None else available * 9 // 10


class StopAtLimit(Exception):  # noqa: N818 - an outcome of the search, not an error
    """A limit was reached; `why` says which."""

    def __init__(self, why: LimitReached | TooManyToCount) -> None:
        super().__init__(why)
        self.why = why
