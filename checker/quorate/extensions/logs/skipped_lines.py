"""Classification of the lines that an adapter cannot read, by whether they may hold an event."""

import re
from dataclasses import dataclass

MAX_SKIPPED_SHOWN = 10
PYTHON_TRACE_START = "Traceback (most recent call last)"
PYTHON_TRACE_END = re.compile(r"[\w.<>]+(?:: |$)")
STACK_TRACE_START = re.compile(
    r"During handling of the above |The above exception was "
    r"|panic: |fatal error: |goroutine \d+ \[|Exception in thread |Caused by: "
    r"|thread '.*' .*panicked at |[\w.$]*(?:Error|Exception)(?::|$)|\s+at \S"
)
STACK_TRACE_PART = re.compile(
    r"\s|(?:\S+\.\S+|panic)\(.*\)$|created by |exit status \d|\[signal |stack backtrace:|note: run with |Node\.js v"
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
        self._is_python_trace = False

    def add_text(self, line: SkippedLine, position: int) -> None:
        """Record a line of text, which is the record at `position` in its file."""
        text = line.text
        is_in_trace = self._trace_end == position - 1
        is_in_python_trace = is_in_trace and self._is_python_trace
        # The indented lines of a Python traceback quote source code, which can look like a record.
        self._is_python_trace = text.startswith(PYTHON_TRACE_START) or (is_in_python_trace and text[0].isspace())
        if not self._is_python_trace and RECORD_FRAGMENT.search(text):
            self.add_record(line)
            return
        if self._is_python_trace:
            self._trace_end = position
        elif is_in_python_trace and PYTHON_TRACE_END.match(text):
            self._trace_end = None
        elif (is_in_trace and STACK_TRACE_PART.match(text)) or STACK_TRACE_START.match(text):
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
