"""How long somebody waits for an answer, and what is asked meanwhile whether to go on.

Some work has no blocks between which to look at the clock: making a formula may take minutes, in hundreds of functions.
Such work calls `go_on` here and there.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar


class OutOfPatience(Exception):  # noqa: N818 - an outcome, not an error
    """The time for an answer is up."""


class Patience:
    """Waits for so many `seconds`, or without an end, as long as nobody has `interrupted` it.

    With `time.process_time` as the `clock`, they are those that this process has computed: then a busy machine gets as
    far as a quiet one.
    """

    def __init__(
        self,
        seconds: float | None = None,
        interrupted: Callable[[], bool] = lambda: False,
        clock: Callable[[], float] = time.perf_counter,
    ) -> None:
        self.clock, self.interrupted = clock, interrupted
        self.until = None if seconds is None else clock() + seconds

    def check(self) -> None:
        """Raises KeyboardInterrupt, or OutOfPatience, if it is at its end."""
        if self.interrupted():
            raise KeyboardInterrupt
        if self.until is not None and self.clock() >= self.until:
            raise OutOfPatience

    @property
    def left(self) -> float | None:
        """The seconds that are left, if there is an end. Raises what `check` does."""
        self.check()
        return None if self.until is None else self.until - self.clock()

    @contextmanager
    def over(self) -> Iterator[None]:
        """Ends what calls `go_on` meanwhile, when this is at its end."""
        token = _PATIENCE.set(self)
        try:
            yield
        finally:
            _PATIENCE.reset(token)


_PATIENCE: ContextVar[Patience | None] = ContextVar("patience", default=None)


def without_patience() -> None:
    """Have nothing in this process ended by who waited in the one that it is a copy of."""
    _PATIENCE.set(None)


def go_on() -> None:
    """Raises what `Patience.check` does if somebody's patience with this work is at its end."""
    patience = _PATIENCE.get()
    if patience is not None:
        patience.check()
