"""The check of one or more log files against an adapter's model, from the files to the verdict."""

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Exit, QuorateError, UsageError
from quorate.extensions.conformance.adapter import Adapter, require_adapter_class
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import ConformanceFailure, Event
from quorate.extensions.conformance.limits import Ambiguity, MonitorLimitError
from quorate.extensions.conformance.log_id_mapping import LogIdMapper
from quorate.extensions.conformance.log_line import LogEvent
from quorate.extensions.conformance.reasons import describe_rejection
from quorate.extensions.logs.delayed_lines import insert_begin_events
from quorate.extensions.logs.merge import FileLine, MergedLog, merge_logs
from quorate.extensions.logs.reader import LogReader
from quorate.extensions.logs.skipped_lines import SkippedLine
from quorate.extensions.logs.spans import SeenSpans
from quorate.extensions.logs.timestamps import DEFAULT_CLOCK_SKEW, TimeOrderError
from quorate.extensions.logs.trace_validation import ConformingLog, LogVerdict, validate_events
from quorate.extensions.logs.unknown_start import reachable_states
from quorate.extensions.logs.watch import LogWatch
from quorate.host.input import LogLines
from quorate.language.model import as_model_instance


@dataclass(frozen=True)
class LogResult:
    """The result of `check_log`. It is true only if the log conforms.

    `exit_code` is 0 if the log conforms, 12 if the model forbids the event at `line` of `file`, and 20 if the check is
    inconclusive because of that line. `reason` explains either. `events` counts the accepted events. If the check
    reached a limit, logging more about the actions in `steps_to_report` would make it cheaper.
    """

    exit_code: int
    events: int
    reason: str | None = None
    file: str | None = None
    line: int | None = None
    steps_to_report: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        return self.exit_code == Exit.HOLDS


@dataclass(frozen=True)
class UndecidedLog:
    """The verdict of a check that reached a limit at `line` of `file`, after `event_count` events."""

    file: str
    line: int
    event_count: int
    reason: str
    steps_to_report: tuple[str, ...]
    hint: str | None


def check_log(
    adapter: type[Adapter],
    *logs: str | os.PathLike[str],
    clock_skew: float = DEFAULT_CLOCK_SKEW,
    from_the_middle: bool = False,
    max_time: float | None = None,
) -> LogResult:
    """Check that log files are a behavior of the adapter's model, like `quorate check-log`.

    Several files are merged by timestamp; events of different files that are at most `clock_skew` seconds apart may be
    in either order. After `max_time` seconds, the result is inconclusive. Raises UsageError for an unreadable log,
    ParameterError for an action or value that the model lacks, and NothingCheckedError for a log without events.
    """
    require_adapter_class(adapter)
    check = LogCheck(
        adapter, [Path(log) for log in logs], clock_skew, from_the_middle=from_the_middle, max_time=max_time
    )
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
        max_time: float | None = None,
    ) -> None:
        """With `follow`, the file is read as it grows, and an interrupt acts as its end. `max_time` is in seconds."""
        _validate_arguments(paths, clock_skew, max_time, follow=follow)
        self.adapter, self.clock_skew, self.from_the_middle, self.follow = adapter, clock_skew, from_the_middle, follow
        self.watch = LogWatch(max_time, (lambda: False) if follow else interrupted)
        self.model = as_model_instance(adapter.model)
        self.mapper = LogIdMapper(self.model, adapter.per)
        is_at_end = interrupted if follow else lambda: True
        on_wait = None if max_time is None else self.watch.enforce_time_limit
        self.files = [LogLines(path, is_at_end, split_long=True, on_wait=on_wait) for path in paths]
        self.merged: MergedLog | None = None
        self.dfa: MonitorAutomaton | None = None
        self.is_cut_short = False
        """True if the check was stopped after a violation, before it had read the rest of the log."""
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
            interrupted=self.watch.should_stop,
        )

    def run(
        self, *, explain: bool = False, on_event: Callable[[Event, int], None] = lambda _, __: None
    ) -> LogVerdict | UndecidedLog:
        """Validate the events that the files hold. `result` decides whether the verdict is conclusive."""
        try:
            return self._validate(on_event, explain=explain)
        except MonitorLimitError as error:
            line = error.event.line
            return self._undecided(self.reader_of(line), line, error.cause, error.hint)
        except KeyboardInterrupt:
            if not self.watch.has_timed_out:
                raise
            return self._undecided(*self.place, f"the time limit of {self.watch.max_time:g} s was reached", None)
        finally:
            for reader in self.readers:
                reader.close()

    def _undecided(self, reader: LogReader, line: int, cause: str, hint: str | None) -> UndecidedLog:
        ambiguity = Ambiguity() if self.dfa is None else self.dfa.ambiguity
        reason = f"stopped at {reader.unit} {int(line)} of {reader.name}: {cause}"
        count = self.watch.event_count
        return UndecidedLog(reader.name, int(line), count, reason, ambiguity.actions, hint or ambiguity.hint)

    def _validate(self, on_event: Callable[[Event, int], None], *, explain: bool) -> LogVerdict:
        watch = self.watch
        start = reachable_states(self.model, watch.should_stop) if self.from_the_middle else ()
        self.dfa = MonitorAutomaton(self.model, self.adapter.hidden, start, watch.should_stop)
        events: Iterable[LogEvent]
        if len(self.readers) == 1:
            events = insert_begin_events(self.readers[0])
        else:
            self.merged = merge_logs(self.readers, self.dfa, self.clock_skew, watch.reach)
            events = self.merged.events
        verdict = validate_events(
            self.dfa,
            watch.track(events),
            from_start=not start,
            explain=explain,
            on_event=on_event,
            # A merge has already marked the calls whose ends report no state.
            expects_end_states=self.merged is not None,
        )
        if isinstance(verdict, ConformanceFailure):
            if self.merged is None and not self.follow:
                self._require_time_order()
            self.is_cut_short = watch.has_stopped
        return verdict

    def _require_time_order(self) -> None:
        """Read the rest of a rejected log, since lines that are out of order would wrongly blame the program."""
        (reader,), (file,) = self.readers, self.files
        if reader.clock.latest_line:
            file.stop_waiting()
            try:
                reader.scan_rest()
            except TimeOrderError:
                raise
            except QuorateError:
                # A later unreadable line has no bearing on the violation.
                pass
            except KeyboardInterrupt:
                if not self.watch.has_stopped:
                    raise

    @property
    def place(self) -> tuple[LogReader, int]:
        """The file and the line that the check has reached. Before the first event, that is the last line read."""
        if self.watch.event is None:
            reader = max(self.readers, key=lambda reader: reader.position)
            return reader, reader.position
        return self.reader_of(self.watch.event.line), self.watch.event.line

    def reader_of(self, line: int) -> LogReader:
        """Return the reader of the file that an event's line belongs to."""
        return self.readers[line.file if isinstance(line, FileLine) else 0]

    def result(self, verdict: LogVerdict | UndecidedLog) -> LogResult:
        """Return the final result for a verdict, which is inconclusive if the unread lines could change it."""
        if isinstance(verdict, UndecidedLog):
            return LogResult(
                Exit.INCONCLUSIVE,
                verdict.event_count,
                verdict.reason,
                verdict.file,
                verdict.line,
                verdict.steps_to_report,
            )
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


def _validate_arguments(paths: Sequence[Path], clock_skew: float, max_time: float | None, *, follow: bool) -> None:
    if not paths:
        raise UsageError("no log file is given", hint="pass at least one path")
    if not 0 <= clock_skew < float("inf"):
        raise UsageError(f"the clock skew cannot be {clock_skew}", hint="give a duration of zero or more seconds")
    if max_time is not None and not max_time > 0:
        raise UsageError(f"the time limit cannot be {max_time}", hint="give a positive number of seconds")
    if follow and len(paths) > 1:
        raise UsageError("--follow reads only one file", hint="check the files without --follow")
    seen = set[str]()
    for path in paths:
        if (real := os.path.realpath(path)) in seen:
            raise UsageError(f"{path} is given twice", hint="name each file once")
        seen.add(real)
