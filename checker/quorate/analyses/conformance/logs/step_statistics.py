"""How often each step is in a log, and how long it took where its beginning and its end are there."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Hashable, Mapping
from dataclasses import dataclass
from datetime import datetime
from statistics import median
from typing import Any

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.logs.line import LogEvent

NAMES = ("time", "timestamp", "@timestamp", "ts", "t")
"""What programs call the time of a line."""
MOMENT = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?")
MANY = 10_000
"""So many durations of a step are enough to know it."""


@dataclass(frozen=True)
class StepTimes:
    """How often a step was seen, and half of the times it took at most so many `seconds`."""

    count: int
    seconds: float | None


class Timekeeper:
    """Hears the events of a log."""

    def __init__(self) -> None:
        self._counts = Counter[str]()
        self._begun: dict[Hashable, tuple[str | None, float | None]] = {}
        self._took = defaultdict[str, list[float]](list)

    def hear(self, event: Event) -> None:
        """The next event."""
        begins = event.begins if isinstance(event, LogEvent) else None
        if isinstance(event, LogEvent) and begins is not None:
            self._begun[begins] = event.action, event.time
            return
        action = event.action
        if isinstance(event, LogEvent) and event.ends is not None:
            named, began = self._begun.pop(event.ends, (None, None))
            action = action or named
            if action is not None and began is not None and event.time is not None and len(self._took[action]) < MANY:
                self._took[action].append(event.time - began)
        if action is not None:
            self._counts[action] += 1

    @property
    def steps(self) -> dict[str, StepTimes]:
        """What is known of each action, the most frequent first."""
        return {
            action: StepTimes(count, median(self._took[action]) if self._took[action] else None)
            for action, count in self._counts.most_common()
        }


def time_of(said: Any) -> float | None:
    """The time that a line tells, in seconds: as a number, or as in 2026-12-24T04:11:21Z."""
    given = next((said[name] for name in NAMES if name in said), None) if isinstance(said, Mapping) else said
    if isinstance(given, int | float) and not isinstance(given, bool):
        return float(given)
    found = MOMENT.search(given) if isinstance(given, str) else None
    if found is None:
        return None
    # Python reads six digits of a second, and Go writes nine
    text = re.sub(r"([.,]\d{6})\d+", r"\1", found[0]).replace(",", ".")
    return datetime.fromisoformat(text).timestamp()
