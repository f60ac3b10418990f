"""Per-action statistics of a log: how often each action occurs, and its median duration."""

from collections import Counter, defaultdict
from collections.abc import Hashable
from dataclasses import dataclass
from statistics import median

from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.log_line import LogEvent

MAX_SAMPLES = 10_000
"""The most durations that are recorded per action."""


@dataclass(frozen=True)
class LoggedActionStats:
    """The number of occurrences of an action in a log, and its `median` duration in seconds if it was timed."""

    count: int
    median: float | None


class LogStatsCollector:
    def __init__(self) -> None:
        self._counts = Counter[str]()
        self._pending: dict[Hashable, tuple[str | None, float | None]] = {}
        self._samples = defaultdict[str, list[float]](list)

    def record(self, event: Event) -> None:
        if isinstance(event, LogEvent) and event.begins is not None:
            self._pending[event.begins] = event.action, event.time
            return
        action = event.action
        if isinstance(event, LogEvent) and event.ends is not None:
            begin_action, start = self._pending.pop(event.ends, (None, None))
            if event.is_cancellation:
                return
            action = action or begin_action
            if action and start is not None and event.time is not None and len(self._samples[action]) < MAX_SAMPLES:
                self._samples[action].append(event.time - start)
        if action is not None:
            self._counts[action] += 1

    @property
    def by_action(self) -> dict[str, LoggedActionStats]:
        """The statistics of each action, most frequent first."""
        return {
            action: LoggedActionStats(count, median(self._samples[action]) if self._samples[action] else None)
            for action, count in self._counts.most_common()
        }
