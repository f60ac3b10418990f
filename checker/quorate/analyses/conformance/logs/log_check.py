"""The check of one or more log files against an adapter's model, from the files to the verdict."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.analyses.conformance.adapter import Adapter, require_adapter_class
from quorate.analyses.conformance.event import ConformanceFailure, Event
from quorate.analyses.conformance.logs.delayed_lines import insert_begin_events
from quorate.analyses.conformance.logs.id_mapping import LogIdMapper
from quorate.analyses.conformance.logs.merge import FileLine, MergedLog, merge_logs
from quorate.analyses.conformance.logs.reader import LogReader
from quorate.analyses.conformance.logs.skipped_lines import SkippedLine
from quorate.analyses.conformance.logs.spans import SeenSpans
from quorate.analyses.conformance.logs.timestamps import DEFAULT_CLOCK_SKEW, TimeOrderError
from quorate.analyses.conformance.logs.trace_validation import ConformingLog, LogVerdict, validate_log
from quorate.analyses.conformance.logs.unknown_start import reachable_states
from quorate.analyses.conformance.monitor import MonitorAutomaton
from quorate.data.errors import Exit, QuorateError, UsageError
from quorate.data.reasons.conformance import describe_rejection
from quorate.host.input import LogLines
from quorate.language.model import as_model_instance


@dataclass(frozen=True)
class LogResult:
    """The result of `check_log`. It is true only if the log conforms.

    `exit_code` is 0 if the log conforms, 12 if the model forbids the event at `line` of `file`, and 20 if the check is
    inconclusive because of that line. `reason` explains either. `events` counts the accepted events.
    """

    exit_code: int
    events: int
    reason: str | None = None
    file: str | None = None
    line: int | None = None

    def __bool__(self) -> bool:
        return self.exit_code == Exit.HOLDS


def check_log(
    adapter: type[Adapter],
    *logs: str | os.PathLike[str],
    clock_skew: float = DEFAULT_CLOCK_SKEW,
    from_the_middle: bool = False,
) -> LogResult:
    """Check that log files are a behavior of the adapter's model, like `quorate check-log`.

    Several files are merged by timestamp; events of different files that are at most `clock_skew` seconds apart may be
    in either order. Raises UsageError for an unreadable log, ParameterError for an action or value that the model
    lacks, and NothingCheckedError for a log without events.
    """
    require_adapter_class(adapter)
    check = LogCheck(adapter, [Path(log) for log in logs], clock_skew, from_the_middle=from_the_middle)
    return check.result(check.run())


class LogCheck:
    """One check of log files. After `run`, `readers` hold the counts for each file, and `merged` describes a merge."""

    def __init__(
        self,
        adapter: type[Adapter],
        paths: Sequence[Path],
        clock_skew: float,
        interrupted: Callable[[], bool] = lambda: False,
        *,
        from_the_middle: bool = False,
        follow: bool = False,
    ) -> None:
        """With `follow`, the file is read as it grows, and an interrupt acts as its end."""
        _validate_arguments(paths, clock_skew, follow=follow)
        self.adapter, self.clock_skew, self.from_the_middle, self.follow = adapter, clock_skew, from_the_middle, follow
        self.interrupted = (lambda: False) if follow else interrupted
        self.model = as_model_instance(adapter.model)
        self.mapper = LogIdMapper(self.model, adapter.per)
        self.files = [LogLines(path, interrupted if follow else lambda: True, split_long=True) for path in paths]
        self.merged: MergedLog | None = None
        seen_spans = SeenSpans()
        self.readers = [self._open_reader(file, seen_spans) for file in self.files]

    def _open_reader(self, file: LogLines, seen_spans: SeenSpans) -> LogReader:
        adapter, name = self.adapter(), str(file.path)
        adapter.log_file = name
        return LogReader(
            adapter,
            file,
            name,
            self.mapper,
            clock_skew=self.clock_skew,
            seen_spans=seen_spans,
            from_the_middle=self.from_the_middle,
        )

    def run(self, *, explain: bool = False, on_event: Callable[[Event, int], None] = lambda _, __: None) -> LogVerdict:
        """Validate the events that the files hold. `result` decides whether the verdict is conclusive."""
        try:
            return self._validate(on_event, explain=explain)
        finally:
            for reader in self.readers:
                reader.close()

    def _validate(self, on_event: Callable[[Event, int], None], *, explain: bool) -> LogVerdict:
        model, hidden, interrupted = self.model, self.adapter.hidden, self.interrupted
        start = reachable_states(model, interrupted) if self.from_the_middle else ()
        events: Iterable[Event]
        if len(self.readers) == 1:
            events = insert_begin_events(self.readers[0])
        else:
            self.merged = merge_logs(self.readers, MonitorAutomaton(model, hidden, start), self.clock_skew, interrupted)
            events = self.merged.events
        verdict = validate_log(
            model, events, hidden=hidden, start=start, explain=explain, interrupted=interrupted, on_event=on_event
        )
        if isinstance(verdict, ConformanceFailure) and self.merged is None and not self.follow:
            self._require_time_order()
        return verdict

    def _require_time_order(self) -> None:
        """Read the rest of a rejected log, since lines that are out of order would wrongly blame the program."""
        (reader,), (file,) = self.readers, self.files
        if reader.clock.latest_line:
            file.stop_waiting()
            try:
                reader.scan_rest(self.interrupted)
            except QuorateError as error:
                # A later unreadable line has no bearing on the violation.
                if isinstance(error, TimeOrderError):
                    raise

    def reader_of(self, line: int) -> LogReader:
        """Return the reader of the file that an event's line belongs to."""
        return self.readers[line.file if isinstance(line, FileLine) else 0]

    def result(self, verdict: LogVerdict) -> LogResult:
        """Return the final result for a verdict, which is inconclusive if the unread lines could change it."""
        for reader, skipped in self._doubtful_lines(verdict):
            reason = f"{reader.name}, line {skipped.number} was skipped and may hold an event"
            return LogResult(Exit.INCONCLUSIVE, verdict.event_count, reason, reader.name, skipped.number)
        if isinstance(verdict, ConformingLog):
            return LogResult(Exit.HOLDS, verdict.event_count)
        line, reader = int(verdict.event.line), self.reader_of(verdict.event.line)
        if self.merged is not None and self.merged.gave_up:
            reason = (
                f"{reader.name}, {reader.unit} {line} is not a step of the model in the orders that were tried, but the"
                " clock skew allows too many orders to try them all"
            )
            return LogResult(Exit.INCONCLUSIVE, verdict.event_count, reason, reader.name, line)
        return LogResult(Exit.SAFETY, verdict.event_count, describe_rejection(verdict.reason), reader.name, line)

    def _doubtful_lines(self, verdict: LogVerdict) -> Iterator[tuple[LogReader, SkippedLine]]:
        for reader in self.readers:
            if isinstance(verdict, ConformingLog):
                if (skipped := reader.skipped.first_doubtful) is not None:
                    yield reader, skipped
            elif (skipped := reader.skipped.first_record) and self._may_precede(reader, skipped, verdict.event.line):
                yield reader, skipped

    def _may_precede(self, reader: LogReader, skipped: SkippedLine, line: int) -> bool:
        """Return True if an event in a skipped line could have happened before the event at `line`."""
        if isinstance(line, FileLine) and reader is not self.reader_of(line):
            return skipped.after_time <= line.time + self.clock_skew
        return reader.unit != "line" or skipped.number < line


def _validate_arguments(paths: Sequence[Path], clock_skew: float, *, follow: bool) -> None:
    if not paths:
        raise UsageError("no log file is given", hint="pass at least one path")
    if not 0 <= clock_skew < float("inf"):
        raise UsageError(f"the clock skew cannot be {clock_skew}", hint="give a duration of zero or more seconds")
    if follow and len(paths) > 1:
        raise UsageError("--follow reads only one file", hint="check the files without --follow")
    seen = set[str]()
    for path in paths:
        if (real := os.path.realpath(path)) in seen:
            raise UsageError(f"{path} is given twice", hint="name each file once")
        seen.add(real)
