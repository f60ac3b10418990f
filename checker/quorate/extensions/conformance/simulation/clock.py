"""The virtual clock of a run. `virtual_time` connects the standard library to it."""

import random
import uuid
from collections.abc import Callable
from threading import get_ident
from typing import ClassVar

START_TIME = 1_700_000_000
"""The value of `time.time()` at the start of every run, unless freezegun or time-machine has set another."""
NANOSECONDS = 1_000_000_000
UUID_TIMESTAMPS = {name: None for name in vars(uuid) if name.startswith("_last_timestamp")}
"""The initial state of the globals that keep time-based UUIDs increasing, even if the clock goes back."""


class VirtualClock:
    """The virtual time of a run, in seconds since its start, and its source of random bytes."""

    current: ClassVar[VirtualClock | None] = None
    on_sleep: Callable[[float], None] | None = None
    """The scheduler's sleep function, which lets other threads run in the meantime."""

    def __init__(self) -> None:
        self.thread_ids = {get_ident()}
        """The threads that see virtual time. All others see real time."""
        self.now = 0.0
        self.start_ns = START_TIME * NANOSECONDS
        """The value of `time.time_ns()` at the start of every run."""
        self._rng: random.Random | None = None

    def reset(self) -> None:
        self.now, self._rng = 0.0, None
        random.seed(0)
        vars(uuid).update(UUID_TIMESTAMPS)

    def elapsed_ns(self) -> int:
        return round(self.now * 1e9)

    def time_ns(self) -> int:
        return self.start_ns + self.elapsed_ns()

    def sleep(self, seconds: float) -> None:
        if self.on_sleep is None:
            self.now += max(0.0, seconds)
        else:
            self.on_sleep(seconds)

    def random_bytes(self, size: int) -> bytes:
        if self._rng is None:
            # Created lazily, because few runs need it.
            self._rng = random.Random(0)
        return self._rng.randbytes(size)
