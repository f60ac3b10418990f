"""Streaming of one log file as model events, with counts of the ignored and unreadable lines."""

import copy
import json
import sys
import traceback
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from quorate.data.errors import QuorateError, UsageError, join_names
from quorate.extensions.conformance.adapter import Adapter
from quorate.extensions.conformance.log_id_mapping import LogIdMapper
from quorate.extensions.conformance.log_line import LogEvent, make_event
from quorate.extensions.logs.exports import EXPORT_KEYS, FORMATS, read_export, wrapped_array
from quorate.extensions.logs.records import RecordStream, decode_json
from quorate.extensions.logs.skipped_lines import SkippedLine, SkippedLines
from quorate.extensions.logs.spans import SeenSpans, SpanTimeline
from quorate.extensions.logs.timestamps import DEFAULT_CLOCK_SKEW, LogClock

MAX_LEADING_TEXT_LINES = 1_000
"""Unreadable text may precede the first JSON object, as the tail of a message that began in an older file."""
MAX_KEYS_SHOWN = 8


class LogReader:
    """A lazy iterator over the events that an adapter extracts from one file.

    Text between JSON objects and a truncated last line are recorded in `skipped`. `ignored` counts the lines that the
    adapter translated to None, `duplicates` the entries exported before, and `other_signals` the metrics and
    log records in a file of spans. A span counts as one line. Any other unreadable line raises UsageError with its
    number, and time that runs backwards by more than `clock_skew` raises TimeOrderError.
    """

    def __init__(
        self,
        adapter: Adapter,
        source: Iterable[str],
        name: str,
        mapper: LogIdMapper | None = None,
        *,
        clock_skew: float = DEFAULT_CLOCK_SKEW,
        seen_spans: SeenSpans | None = None,
        from_the_middle: bool = False,
        interrupted: Callable[[], bool] = lambda: False,
    ) -> None:
        """Iteration raises KeyboardInterrupt once `interrupted` returns True."""
        self.interrupted = interrupted
        self.position = 0
        """The number of the line or span that was read last."""
        self.adapter, self.name, self.mapper, self.from_the_middle = adapter, name, mapper, from_the_middle
        self.line_count = self.event_count = self.ignored = self.duplicates = self.other_signals = 0
        self.skipped, self.clock = SkippedLines(), LogClock(clock_skew)
        self._records = RecordStream(source, name)
        self._spans, self._seen_spans = SpanTimeline(), seen_spans or SeenSpans()
        self._log_records: list[dict[str, Any]] = []
        self._export_unit: str | None = None
        self._has_objects = self._has_line_events = False
        self._wrapper: tuple[int, Mapping[str, Any]] | None = None
        """The first record, as long as all records are ignored objects that wrap an array."""
        self._deferred_error: UsageError | None = None
        """The error for the first unreadable text line. It is dropped if a JSON object follows."""
        self._events = self._read_events()

    @property
    def unit(self) -> str:
        """The noun for what the numbers of events count: line, element, span or log record."""
        return self._export_unit or self._records.unit

    def __iter__(self) -> Iterator[LogEvent]:
        return self._events

    def close(self) -> None:
        """Stop reading and release the file, which the garbage collector would otherwise keep open for a while."""
        self._events.close()
        self._records.close()

    def scan_rest(self) -> None:
        """Read the remaining lines only to raise their errors. The counts and the ids stay as they are."""
        saved = dict(vars(self))
        self.mapper, self.skipped = None, copy.deepcopy(self.skipped)
        try:
            for _ in self._events:
                pass
        finally:
            vars(self).update(saved)

    def _read_events(self) -> Generator[LogEvent]:
        for number, text, value in self._records:
            self._reach(number)
            if value is None:
                self._skip_truncated(number, text)
                continue
            if value.__class__ is dict:
                self._has_objects, self._deferred_error = True, None
                if not EXPORT_KEYS.isdisjoint(value) and self._read_export(number, value):
                    continue
            self.line_count += 1
            event = self._translate(number, text, value)
            if event is not None:
                self._has_line_events = True
                yield event
        if self._deferred_error is not None:
            raise self._deferred_error
        yield from self._exported_events()
        if self._wrapper is not None and not self.event_count:
            raise self._wrapper_error(*self._wrapper, "the adapter found no event in it")

    def _reach(self, number: int) -> None:
        self.position = number
        if self.interrupted():
            raise KeyboardInterrupt

    def _translate(self, number: int, text: str, value: Any) -> LogEvent | None:
        """Return the event for a record that is not a span, with its time."""
        is_text = value.__class__ is str
        try:
            fields = self.adapter.observe(value)
            event = make_event(number, fields, text, self.mapper)
        except Exception as error:
            line_error = self._line_error(number, value, error)
            if not is_text or (self.skipped.count >= MAX_LEADING_TEXT_LINES and not self._has_objects):
                raise line_error from error
            if not self._has_objects:
                self._deferred_error = self._deferred_error or line_error
            if number == 1 and self.from_the_middle and '{"' not in text:
                # The tail of a line that began before the log.
                self.skipped.add_harmless(self._skipped_line(number, text))
            else:
                self.skipped.add_text(self._skipped_line(number, text), self.line_count)
            return None
        if event is None or fields is None:
            self._ignore(number, text, value)
            return None
        if is_text:
            if self._deferred_error is not None:
                # The adapter does read text, so the earlier unreadable line was a real error.
                raise self._deferred_error
            self._records.is_text_log = not self._has_objects
        self.event_count += 1
        clock = self.clock
        event.time = time = self._given_time(number, fields["time"]) if "time" in fields else clock.find_time(value)
        if time is not None:
            if time >= clock.latest:
                clock.latest, clock.latest_line = time, number
            else:
                clock.note_inversion(time, number, self.name, self.unit)
        return event

    def _given_time(self, number: int, value: Any) -> float | None:
        time = self.clock.parse(value)
        if time is None and value is not None:
            hint = "return seconds as a number, a datetime, or text in ISO 8601"
            raise UsageError(f"{self._location(number)}: the time {value!r} from observe is no timestamp", hint=hint)
        return time

    # -- lines without an event

    def _ignore(self, number: int, text: str, value: Any) -> None:
        if value.__class__ is str:
            if '{"' in text and self._hides_event(text):
                self.skipped.add_record(self._skipped_line(number, text))
                return
        elif not self.event_count and (self._wrapper is not None or not self.ignored):
            self._wrapper = (self._wrapper or (number, value)) if wrapped_array(value) else None
        self.ignored += 1

    def _hides_event(self, text: str) -> bool:
        """Return True if a line of text contains an object that is an event, as after an unfinished progress line."""
        with suppress(Exception):
            return not self._records.is_text_log and bool(self.adapter.observe(decode_json(text, text.index('{"'))[0]))
        return False

    def _skip_truncated(self, number: int, text: str) -> None:
        """Skip the last object of a log whose writer has died or has not finished it yet."""
        if not self._has_objects:
            hint = "write JSON objects one after another, or an array of objects"
            raise UsageError(
                f"{self.name}, line {number}: invalid JSON: the object is malformed or truncated", hint=hint
            )
        self.line_count += 1
        self.skipped.add_record(self._skipped_line(number, text))

    def _skipped_line(self, number: int, text: str) -> SkippedLine:
        return SkippedLine(number, text, self.clock.latest)

    # -- exports of tracing systems

    def _read_export(self, number: int, record: Mapping[str, Any]) -> bool:
        """Buffer the entries of an export. Return False if the object is no export."""
        try:
            entries = read_export(record)
        except ValueError as error:
            hint = "pass the export unchanged, as the tracing system wrote it"
            raise UsageError(f"{self.name}, {self._records.unit} {number}: {error}", hint=hint) from error
        if self._seen_spans.is_duplicate_batch([entry for signal, entry in entries or () if signal == "log"]):
            self.duplicates += len(entries or ())
            return True
        for signal, entry in entries or ():
            if signal == "log":
                self._log_records.append(entry)
            elif signal == "other":
                self.other_signals += 1
            elif self._is_duplicate(entry):
                self.duplicates += 1
            else:
                self._add_span(entry)
        return entries is not None

    def _is_duplicate(self, span: Mapping[str, Any]) -> bool:
        try:
            return self._seen_spans.is_duplicate(span)
        except UsageError as error:
            raise UsageError(f"{self.name}: {error.message}", hint=error.hint) from None

    def _add_span(self, span: dict[str, Any]) -> None:
        self.line_count += 1
        self._reach(self.line_count)
        if not self._has_line_events:
            self._export_unit = "span"
        try:
            event = make_event(self.line_count, self.adapter.observe(span), json.dumps(span), self.mapper)
            if event is not None:
                self._spans.add(span, event)
        except Exception as error:
            raise self._line_error(self.line_count, span, error) from error
        self.ignored += event is None
        self.event_count += event is not None

    def _exported_events(self) -> Iterator[LogEvent]:
        """Yield the events of the spans in time order or, if there are none, those of the exported log records."""
        if self._spans:
            self.other_signals += len(self._log_records)
            events = self._spans.sorted_events()
        else:
            events = self._log_record_events()
        for event in events:
            if self._has_line_events:
                message = f"{self.name} has events both in lines and in a trace export, and their order is unknown"
                raise UsageError(message, hint="put them in separate files, which are merged by timestamp")
            yield event

    def _log_record_events(self) -> Iterator[LogEvent]:
        # A collector batches records by resource, so the file is not in time order.
        for number, record in sorted(enumerate(self._log_records, 1), key=lambda pair: pair[1]["time"] or 0):
            self.line_count += 1
            self._reach(number)
            if not self._has_line_events:
                self._export_unit = "log record"
            if (event := self._translate(number, json.dumps(record), record)) is not None:
                yield event

    # -- errors

    def _location(self, number: int) -> str:
        return f"{self.name}, {self.unit} {number}"

    def _line_error(self, number: int, value: Any, error: Exception) -> UsageError:
        """Wrap an error in a UsageError that names the log line and, if known, the adapter line that raised it."""
        if isinstance(error, QuorateError):
            reason = error.message
        else:
            origin = adapter_error_location(error, type(self.adapter))
            reason = f"{type(error).__name__}: {error}{origin and f' ({origin})'}"
        is_first_object = isinstance(value, dict) and not self.event_count and self._export_unit is None
        if is_first_object and "action" not in value and wrapped_array(value):
            return self._wrapper_error(number, value, reason)
        form = "a string" if isinstance(value, str) else f"a dict with the keys {_key_names(value)}"
        hint = getattr(error, "hint", f"check that observe handles this {self.unit}, which it receives as {form}")
        return UsageError(f"{self._location(number)}: {reason}", hint=hint)

    def _wrapper_error(self, number: int, record: Mapping[str, Any], reason: str) -> UsageError:
        message = f"{self._location(number)}: an object with the keys {_key_names(record)} is no known export: {reason}"
        known = join_names([export_format.name for export_format in FORMATS])
        hint = (
            f"if it wraps the records, extract them: jq -c '{wrapped_array(record)}[]'; the known exports are {known}"
        )
        return UsageError(message, hint=hint)


def _key_names(record: Mapping[str, Any]) -> str:
    return ", ".join([*list(record)[:MAX_KEYS_SHOWN], *(["..."] if len(record) > MAX_KEYS_SHOWN else [])]) or "(none)"


def adapter_error_location(error: Exception, adapter: type[Adapter]) -> str:
    """Return the innermost traceback line in the adapter's file, as `adapter.py:12`, or "" if there is none."""
    file = getattr(sys.modules.get(adapter.__module__), "__file__", None) or adapter.observe.__code__.co_filename
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == file]
    return f"{Path(file).name}:{lines[-1]}" if lines else ""
