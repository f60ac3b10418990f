"""Progress reporting on standard error: one updating line on a terminal, and otherwise only lines with news."""

import os
import re
import threading
import time
from collections.abc import Callable, Hashable
from typing import TextIO

from quorate.data.nouns import pluralize
from quorate.data.search_statistics import Progress, ProofNotice, Walks
from quorate.host.console import enable_ansi_escapes
from quorate_reports.text.wording import format_bytes, format_duration, format_rate, format_walks

LIVE_INTERVAL = 0.1
PLAIN_INTERVAL = 5.0
MAX_PLAIN_INTERVAL = 300.0
ERASE_LINE = "\r\x1b[2K"
STILL_RUNNING = "still running"


def topic_of(text: str) -> str:
    """Return the stage that a progress message names, without the counters and details after its first number."""
    return text if isinstance(text, ProofNotice) else re.split(r"\b\d", text, maxsplit=1)[0]


class NewsFilter:
    """The rule for progress lines in a log. A line about a new topic is always printed. Any other line only shows that
    the command is alive, so it is printed once the elapsed time has doubled since the last line."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self.clock = clock
        self.start_time = self.last_line_time = clock()
        self.topics: set[Hashable] = set()
        self._owner = os.getpid(), threading.get_ident()

    @property
    def is_in_owner(self) -> bool:
        """False on other threads and in forked processes, which poll for Ctrl-C too but must not print."""
        return self._owner == (os.getpid(), threading.get_ident())

    def admits(self, topic: Hashable, *, delay: float = 0.0) -> bool:
        """Return True if a line about `topic` is to be printed now, and then count it as printed. A `delay` in
        seconds lets a more informative line go first."""
        now = self.clock()
        silence = max(PLAIN_INTERVAL, min(self.last_line_time - self.start_time, MAX_PLAIN_INTERVAL))
        if topic in self.topics and now < self.last_line_time + silence + delay:
            return False
        self.topics.add(topic)
        self.last_line_time = now
        return True


class StatusLine:
    """A status line that is overwritten in place on a terminal, and otherwise appended if `NewsFilter` admits it.

    Call `clear` before writing anything else to the stream. `clock` returns seconds.
    """

    def __init__(self, stream: TextIO, *, width: int, clock: Callable[[], float] = time.monotonic) -> None:
        self.stream, self.width, self.clock = stream, width, clock
        self.news = NewsFilter(clock)
        self.news.topics.add(STILL_RUNNING)
        self.is_live = enable_ansi_escapes(stream) and os.environ.get("TERM") != "dumb"
        self.is_shown = False

    def show(self, text: str) -> None:
        if not self.is_live and not self.news.admits(topic_of(text)):
            return
        is_transient = self.is_live and not isinstance(text, ProofNotice)
        if not is_transient:
            self.clear()
        self.stream.write(ERASE_LINE + text[: self.width - 1] if is_transient else text + "\n")
        self.is_shown = is_transient
        self.stream.flush()

    def with_heartbeat(self, interrupted: Callable[[], bool]) -> Callable[[], bool]:
        """Return a stop signal that also breaks a long silence in a log, since every stage polls that signal."""

        def poll() -> bool:
            if not self.is_live and self.news.is_in_owner and self.news.admits(STILL_RUNNING, delay=PLAIN_INTERVAL):
                elapsed = format_duration(self.clock() - self.news.start_time)
                print(STILL_RUNNING, "after", elapsed, file=self.stream, flush=True)
            return interrupted()

        return poll

    def clear(self) -> None:
        if self.is_shown:
            self.stream.write(ERASE_LINE)
            self.stream.flush()
            self.is_shown = False


class ProgressLine(StatusLine):
    """A rate-limited progress callback for searches and random walks."""

    def __init__(self, stream: TextIO, *, width: int, clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__(stream, width=width, clock=clock)
        # A terminal shows progress immediately; a log gets its first line only if the check is slow.
        self.next_update = clock() + (0 if self.is_live else PLAIN_INTERVAL)
        self.has_named_overflow = False

    def __call__(self, progress: Progress | Walks) -> None:
        """Show `progress`, unless the previous update was too recent."""
        now = self.clock()
        if now < self.next_update:
            return
        self.next_update = now + LIVE_INTERVAL
        text = format_progress(progress)
        if self.is_live and isinstance(progress, Progress) and progress.widest and progress.leader is None:
            text += f"; {progress.widest}"
        if isinstance(progress, Progress) and progress.has_overflowed and not self.has_named_overflow:
            self.has_named_overflow = True
            text = ProofNotice(f"the network overflowed, so the search continues within its capacity; {text}")
        self.show(text)


def format_progress(progress: Progress | Walks) -> str:
    elapsed = format_duration(progress.seconds)
    if isinstance(progress, Walks):
        return f"{format_walks(progress)}, {format_rate(progress.steps / progress.seconds)} steps/s, {elapsed}"
    memory = format_bytes(progress.memory_bytes)
    if progress.choices is not None:
        tried = f"{progress.generated:,} of {progress.choices:,} choices tried"
        return f"{pluralize(progress.distinct, 'initial state')}, {tried}, {memory}, {elapsed}"
    if (leader := progress.leader or progress).covering_round is not None:
        states = f"{pluralize(leader.distinct, 'stored state')}, {leader.left_on_queue:,} on queue"
        return f"{leader.engine}, pass {leader.covering_round}: {states}, {memory}, {elapsed}"
    disk = ""
    if progress.disk_bytes is not None and progress.disk_free is not None:
        disk = f", {format_bytes(progress.disk_bytes)} on disk ({format_bytes(progress.disk_free)} free)"
    return (
        f"depth {progress.depth:,}: {pluralize(progress.distinct, 'distinct state')}, {format_rate(progress.rate)}/s, "
        f"{progress.left_on_queue:,} on queue, {memory}{disk}, {elapsed}"
    )
