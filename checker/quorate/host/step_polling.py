"""The points at which a model's interpreted code can be stopped. Its loops and calls go through `tick`."""

from __future__ import annotations

import itertools
from collections.abc import Callable
from contextvars import ContextVar
from typing import TypeVar

from quorate.host.interrupt import abort_if_overdue

T = TypeVar("T")
TICKS_PER_POLL = 256

STEP_POLL: ContextVar[Callable[[], None]] = ContextVar("step_poll", default=abort_if_overdue)
"""The function that ends the running code. It must not raise an `Exception`, which would count as a runtime error."""
_TICKS = itertools.cycle(range(TICKS_PER_POLL))


def tick(value: T) -> T:
    """Return `value`, and occasionally poll."""
    if not next(_TICKS):
        STEP_POLL.get()()
    return value
