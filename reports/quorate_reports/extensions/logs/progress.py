"""The progress line of `check-log`, and its note about a model that does not compile."""

import sys
from typing import TYPE_CHECKING

from quorate.data.nouns import pluralize
from quorate_reports.cli.progress import LIVE_INTERVAL, PLAIN_INTERVAL, StatusLine
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_duration

if TYPE_CHECKING:
    from quorate.extensions.logs.log_check import LogCheck

SLOW_SECONDS = 1.0
"""A check that takes longer reports the reason if its model runs in Python."""


class LogProgress:
    """A rate-limited callback that shows the line that a check has reached, on standard error."""

    def __init__(self, check: LogCheck, errors: TextPage) -> None:
        self.check = check
        self.errors = errors
        self.status = StatusLine(sys.stderr, width=errors.width, clock=lambda: check.watch.seconds)
        self._next_update = LIVE_INTERVAL if self.status.is_live else PLAIN_INTERVAL
        self._has_noted_engine = False

    def __call__(self) -> None:
        check = self.check
        seconds = check.watch.seconds
        if seconds >= SLOW_SECONDS:
            self._note_engine()
        if seconds < self._next_update:
            return
        self._next_update = seconds + LIVE_INTERVAL
        reader, line = check.place
        place = f"{reader.unit} {int(line):,}" + (f" of {reader.name}" if len(check.readers) > 1 else "")
        done = "reading" if check.watch.event is None else pluralize(check.watch.event_count, "event")
        self.status.show(printable(f"{place}: {done}, {format_duration(seconds)}"))

    def _note_engine(self) -> None:
        error = None if self.check.dfa is None else self.check.dfa.compile_error
        if error is None or self._has_noted_engine:
            return
        self._has_noted_engine = True
        cause = error.diagnostics[0].message if error.diagnostics else error.message
        self.status.clear()
        self.errors.line(
            ("note: ", WARN), printable(f"the model does not compile, so it runs slowly in Python: {cause}")
        )
