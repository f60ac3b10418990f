"""Progress reporting on standard error: one updating line on a terminal, and ever rarer log lines otherwise."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from typing import TextIO

from quorate.data.nouns import pluralize
from quorate.data.results import Progress, ProofNotice, Walks
from quorate.host.console import enable_ansi_escapes
from quorate_reports.text.wording import format_bytes, format_duration, format_rate, format_walks

LIVE_INTERVAL = 0.1
PLAIN_INTERVAL = 5.0
MAX_PLAIN_INTERVAL = 300.0
ERASE_LINE = "\r\x1b[2K"


class StatusLine:
    """A status line that is overwritten in place on a terminal, and appended as a new line otherwise.

    Call `clear` before writing anything else to the stream.
    """

    def __init__(self, stream: TextIO, *, width: int) -> None:
        self.stream, self.width = stream, width
        self.is_live = enable_ansi_escapes(stream) and os.environ.get("TERM") != "dumb"
        self.is_shown = False

    def show(self, text: str) -> None:
        is_transient = self.is_live and not isinstance(text, ProofNotice)
        if not is_transient:
            self.clear()
        self.stream.write(ERASE_LINE + text[: self.width - 1] if is_transient else text + "\n")
        self.is_shown = is_transient
        self.stream.flush()

    def clear(self) -> None:
        if self.is_shown:
            self.stream.write(ERASE_LINE)
            self.stream.flush()
            self.is_shown = False


class ProgressLine(StatusLine):
    """A rate-limited progress callback for searches and random walks. `clock` returns seconds."""

    def __init__(self, stream: TextIO, *, width: int, clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__(stream, width=width)
        self.clock = clock
        self.interval = LIVE_INTERVAL if self.is_live else PLAIN_INTERVAL
        # A terminal shows progress immediately; a log gets its first line only if the check is slow.
        self.next_update = clock() + (0 if self.is_live else PLAIN_INTERVAL)
        self.has_named_overflow = False

    def __call__(self, progress: Progress | Walks) -> None:
        """Show `progress`, unless the previous update was too recent."""
        now = self.clock()
        if now < self.next_update:
            return
        self.next_update = now + self.interval
        text = format_progress(progress)
        if not self.is_live:
            self.interval = min(2 * self.interval, MAX_PLAIN_INTERVAL)
        elif isinstance(progress, Progress) and progress.widest:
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
    if progress.covering_round is not None:
        states = f"{pluralize(progress.distinct, 'stored state')}, {progress.left_on_queue:,} on queue"
        return f"covering, pass {progress.covering_round}: {states}, {memory}, {elapsed}"
    disk = ""
    if progress.disk_bytes is not None and progress.disk_free is not None:
        disk = f", {format_bytes(progress.disk_bytes)} on disk ({format_bytes(progress.disk_free)} free)"
    return (
        f"depth {progress.depth:,}: {pluralize(progress.distinct, 'distinct state')}, {format_rate(progress.rate)}/s, "
        f"{progress.left_on_queue:,} on queue, {memory}{disk}, {elapsed}"
    )
