"""Lines that a thread writes some time after the step that they tell of, such as behind a lock: those of other threads
may come before them."""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterable, Iterator

from quorate.analyses.conformance.logs.line import LogEvent

MOST_BETWEEN = 1_000
"""A step was taken at most so many events before the line that tells of it."""


def with_beginnings(events: Iterable[LogEvent]) -> Iterator[LogEvent]:
    """The events of a log, where the step of a line with a `thread` begins behind the last line of that thread."""
    # each event, with the beginnings behind it
    waiting: deque[list[LogEvent]] = deque()
    first, last = 0, dict[Hashable, int]()
    for number, event in enumerate(events):
        if not last and event.thread is None:
            yield event
            first = number + 1
            continue
        if event.thread is not None:
            behind = last.get(event.thread, -1)
            last[event.thread] = number
            if behind < number - 1 and event.action is not None and event.begins is event.ends and waiting:
                event.ends = event.thread, event.line
                begins = LogEvent(event.line, event.action, event.arguments, {}, event.text, event.own)
                begins.begins = event.ends
                if behind < first:
                    waiting[0].insert(0, begins)
                else:
                    waiting[behind - first].append(begins)
        waiting.append([event])
        if len(waiting) > MOST_BETWEEN:
            yield from waiting.popleft()
            first += 1
    for group in waiting:
        yield from group
