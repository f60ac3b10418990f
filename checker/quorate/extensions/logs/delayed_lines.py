"""Support for log lines that a thread writes some time after the step, for example after releasing a lock."""

from collections import deque
from collections.abc import Hashable, Iterable, Iterator

from quorate.extensions.conformance.log_line import LogEvent

MAX_DELAY_EVENTS = 1_000
"""A step is assumed to precede its log line by at most this many events."""


def insert_begin_events(events: Iterable[LogEvent]) -> Iterator[LogEvent]:
    """Yield the events, adding a begin event for each step that names a thread, after that thread's previous line."""
    # Each group holds one event and the begin events inserted around it.
    window: deque[list[LogEvent]] = deque()
    window_start, last_by_thread = 0, dict[Hashable, int]()
    for index, event in enumerate(events):
        if not last_by_thread and event.thread is None:
            yield event
            window_start = index + 1
            continue
        if event.thread is not None:
            previous = last_by_thread.get(event.thread, -1)
            last_by_thread[event.thread] = index
            if previous < index - 1 and event.action is not None and event.begins is event.ends and window:
                opening = event.split_off_begin((event.thread, event.line))
                if previous < window_start:
                    window[0].insert(0, opening)
                else:
                    window[previous - window_start].append(opening)
        window.append([event])
        if len(window) > MAX_DELAY_EVENTS:
            yield from window.popleft()
            window_start += 1
    for group in window:
        yield from group
