"""Streaming of a log's lines as model events, with counts of the ignored and unreadable lines."""

from __future__ import annotations

import json
import sys
import traceback
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.conformance.adapter import Adapter
from quorate.analyses.conformance.logs.id_mapping import LogIdMapper
from quorate.analyses.conformance.logs.line import JSON_OBJECT_START, LogEvent, make_event, parse_line
from quorate.analyses.conformance.logs.opentelemetry import SPANS_KEY, SpanTimeline, flatten_spans
from quorate.analyses.conformance.logs.step_statistics import parse_timestamp
from quorate.data.errors import QuorateError, UsageError

MAX_SKIPPED_SHOWN = 10
MAX_LEADING_TEXT_LINES = 1_000
"""Unreadable text may precede the first JSON object, as the tail of a message that began in an older file."""


@dataclass(frozen=True)
class SkippedLine:
    """An unreadable line that does not invalidate the log."""

    number: int
    text: str


class LogReader:
    """A lazy iterator over the events that an adapter extracts from a log.

    Text between JSON objects, such as a stack trace, and a truncated last line are skipped; `skipped` keeps the first
    few. `ignored` counts the lines that the adapter translated to None. A span counts as one line, and `unit` is "line"
    or "span" accordingly. Any other unreadable line raises UsageError with its line number.
    """

    def __init__(self, adapter: Adapter, source: Iterable[str], name: str, mapper: LogIdMapper | None = None) -> None:
        self.adapter, self.source, self.name, self.mapper = adapter, source, name, mapper
        self.line_count = self.ignored = self.skips = 0
        self.skipped: list[SkippedLine] = []
        self.unit = "line"
        self._has_objects = False
        self._spans = SpanTimeline()
        self._deferred_error: UsageError | None = None
        """The error for the first unreadable text line. It is dropped if a JSON object follows."""

    def __iter__(self) -> Iterator[LogEvent]:
        for number, raw_line in enumerate(as_json_lines(self.source), start=1):
            line = raw_line.rstrip("\r\n")
            if not line or line.isspace():
                continue
            self.line_count += 1
            try:
                parsed = parse_line(line)
            except UsageError as error:
                if not self._has_objects or raw_line.endswith("\n"):
                    raise self._line_error(number, line, error) from error
                # The last line is truncated: the writer has died or has not finished it yet.
                self._skip(number, line)
                continue
            if isinstance(parsed, Mapping) and SPANS_KEY in parsed:
                try:
                    spans = list(flatten_spans(parsed))
                except (AttributeError, KeyError, TypeError, ValueError) as error:
                    message = f"{self.name}, line {number}: malformed OpenTelemetry export: {error!r}"
                    raise UsageError(message, hint="export the spans as OTLP/JSON") from error
                self.line_count, self.unit = self.line_count - 1, "span"
                for span in spans:
                    self.line_count += 1
                    event = self._translate(self.line_count, json.dumps(span), span)
                    if event is not None:
                        self._spans.add(span, event)
                continue
            event = self._translate(number, line, parsed)
            if event is not None:
                yield event
        if self._deferred_error is not None:
            raise self._deferred_error
        yield from self._spans.sorted_events()

    def _translate(self, number: int, line: str, parsed: Any) -> LogEvent | None:
        is_text = isinstance(parsed, str)
        if not is_text:
            self._has_objects, self._deferred_error = True, None
        try:
            event = make_event(number, self.adapter.observe(parsed), line, self.mapper)
        except Exception as error:
            line_error = self._line_error(number, line, error)
            if not is_text or (self.skips >= MAX_LEADING_TEXT_LINES and not self._has_objects):
                raise line_error from error
            if not self._has_objects:
                self._deferred_error = self._deferred_error or line_error
            self._skip(number, line)
            return None
        if self._deferred_error is not None and event is not None:
            # The adapter does read text, so the earlier unreadable line was a real error.
            raise self._deferred_error
        if event is not None and event.begins is not event.ends:
            event.time = parse_timestamp(parsed)
        self.ignored += event is None
        return event

    def _skip(self, number: int, line: str) -> None:
        self.skips += 1
        if len(self.skipped) < MAX_SKIPPED_SHOWN:
            self.skipped.append(SkippedLine(number, line))

    def _line_error(self, number: int, line: str, error: Exception) -> UsageError:
        """Wrap an error in a UsageError that names the log line and, if known, the adapter line that raised it."""
        form = "a dict" if JSON_OBJECT_START.match(line) else "a string"
        location = f"{self.name}, {self.unit} {number}"
        hint = getattr(error, "hint", f"check that observe handles this line, which it receives as {form}")
        if isinstance(error, QuorateError):
            return UsageError(f"{location}: {error.message}", hint=hint)
        origin = adapter_error_location(error, type(self.adapter))
        return UsageError(f"{location}: {type(error).__name__}: {error}{origin and f' ({origin})'}", hint=hint)


def as_json_lines(source: Iterable[str]) -> Iterator[str]:
    """Yield the lines of a log. If the log is a single JSON document, yield one line per list element instead."""
    lines = iter(source)
    for line in lines:
        stripped = line.strip()
        if stripped in ("{", "[") or stripped.startswith("[{"):
            try:
                document = json.loads("".join([line, *lines]))
            except ValueError as error:
                message = f"the log is invalid JSON: {error}"
                raise UsageError(message, hint="write one JSON object per line, or a single array of objects") from None
            yield from (json.dumps(item) + "\n" for item in (document if isinstance(document, list) else [document]))
            return
        yield line
        if stripped:
            break
    yield from lines


def adapter_error_location(error: Exception, adapter: type[Adapter]) -> str:
    """Return the innermost traceback line in the adapter's file, as `adapter.py:12`, or "" if there is none."""
    file = getattr(sys.modules.get(adapter.__module__), "__file__", None) or adapter.observe.__code__.co_filename
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == file]
    return f"{Path(file).name}:{lines[-1]}" if lines else ""
