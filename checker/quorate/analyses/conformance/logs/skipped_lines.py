"""Classification of the lines that an adapter cannot read, by whether they may hold an event."""

from __future__ import annotations

import re
from dataclasses import dataclass

MAX_SKIPPED_SHOWN = 10
STACK_TRACE_START = re.compile(
    r"Traceback \(most recent call last\)|panic: |fatal error: |goroutine \d+ \[|Exception in thread |Caused by: "
    r"|thread '.*' .*panicked at |[\w.$]*(?:Error|Exception)(?::|$)|\s+at \S"
)
STACK_TRACE_PART = re.compile(
    r"\s|\S+\(.*\)$|created by |exit status \d|\[signal |During handling of |The above exception |stack backtrace:"
    r"|note: run with |Node\.js v|[\w.$]+(?:: |$)"
)
RECORD_FRAGMENT = re.compile(r"""\{\s*["']|["']\s*:\s*["'\d\[{]|"\s*\}|\w=\S+ +\w+=\S""")
"""Matches a part of a JSON object, of a printed dict or of a logfmt record."""


@dataclass(frozen=True)
class SkippedLine:
    """A line that the adapter cannot read. `after_time` is the time of the file's latest event before it."""

    number: int
    text: str
    after_time: float


class SkippedLines:
    """The skipped lines of one file, of which `shown` keeps the first few.

    Only a stack trace is known to hold no event. `first_doubtful` is the first other line, which rules out a pass.
    `first_record` is the first that has the form of a record, which also casts doubt on a later violation.
    """

    def __init__(self) -> None:
        self.count = 0
        self.shown: list[SkippedLine] = []
        self.first_doubtful: SkippedLine | None = None
        self.first_record: SkippedLine | None = None
        self._trace_end: int | None = None

    def add_text(self, line: SkippedLine, position: int) -> None:
        """Record a line of text, which is the record at `position` in its file."""
        text = line.text
        continues_trace = self._trace_end == position - 1 and STACK_TRACE_PART.match(text) is not None
        # The indented lines of a stack trace quote source code, which can look like a record.
        if RECORD_FRAGMENT.search(text) and not (continues_trace and text[0].isspace()):
            self.add_record(line)
            return
        if continues_trace or STACK_TRACE_START.match(text):
            self._trace_end = position
        else:
            self.first_doubtful = self.first_doubtful or line
        self.add_harmless(line)

    def add_record(self, line: SkippedLine) -> None:
        """Record a line that holds all or part of a record."""
        self.first_doubtful, self.first_record = self.first_doubtful or line, self.first_record or line
        self.add_harmless(line)

    def add_harmless(self, line: SkippedLine) -> None:
        self.count += 1
        if len(self.shown) < MAX_SKIPPED_SHOWN:
            self.shown.append(line)
