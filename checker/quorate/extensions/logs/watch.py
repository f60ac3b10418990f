"""The progress and the time limit of a log check."""

import math
import time
from collections.abc import Callable, Iterable, Iterator

from quorate.extensions.conformance.log_line import LogEvent

TICK_SECONDS = 0.1


class LogWatch:
    """A record of how far a check has got. Every long loop of the check polls `should_stop`, so the time limit holds
    and `on_tick` is called regularly, even within one event."""

    def __init__(self, max_time: float | None, interrupted: Callable[[], bool]) -> None:
        self.max_time = math.inf if max_time is None else max_time
        self.on_tick: Callable[[], None] = lambda: None
        self.event: LogEvent | None = None
        """The event that is being checked, or the last one that was."""
        self.event_count = 0
        """The number of steps accepted so far."""
        self.has_timed_out = False
        self.has_stopped = False
        """True once the time limit or an interrupt has stopped some part of the check."""
        self._interrupted = interrupted
        self._started = time.monotonic()
        self._next_tick = self._started

    @property
    def seconds(self) -> float:
        return time.monotonic() - self._started

    def should_stop(self) -> bool:
        """Return True after an interrupt or the time limit."""
        now = time.monotonic()
        if now >= self._next_tick:
            self._next_tick = min(now + TICK_SECONDS, self._started + self.max_time)
            self.has_timed_out = now - self._started >= self.max_time
            self.on_tick()
        self.has_stopped = self.has_timed_out or self._interrupted()
        return self.has_stopped

    def enforce_time_limit(self) -> None:
        """Raise KeyboardInterrupt after the time limit. Unlike `should_stop`, report no progress."""
        if self.seconds >= self.max_time:
            self.has_timed_out = self.has_stopped = True
            raise KeyboardInterrupt

    def reach(self, event: LogEvent) -> None:
        """Record that a merge has placed one more event, and that `event` is next."""
        if self.event is not None and self.event.completes_step:
            self.event_count += 1
        self.event = event

    def track(self, events: Iterable[LogEvent]) -> Iterator[LogEvent]:
        """Yield the events of a pass over the whole log, recording each one."""
        self.event = None
        self.event_count = 0
        for event in events:
            self.event = event
            yield event
            self.event_count += event.completes_step
