"""The lines of a log, one after the other, as events of its model. What no adapter can read is counted."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.analyses.conformance.adapter import Adapter
from quorate.analyses.conformance.logs.id_mapping import NodeNames
from quorate.analyses.conformance.logs.line import AN_OBJECT, LogEvent, event_of, read
from quorate.analyses.conformance.logs.opentelemetry import SPANS, SpanEvents, spans_of
from quorate.analyses.conformance.logs.step_statistics import time_of
from quorate.data.errors import QuorateError, UsageError

MOST_KEPT = 10
"""The skipped lines that are kept to be shown."""
MOST_UNREAD = 1_000
"""So many lines of text may come before the first object: the rest of a message whose beginning is in an older file."""


@dataclass(frozen=True)
class SkippedLine:
    """A line that cannot be read, though all is well with the log."""

    number: int
    text: str


class LogReader:
    """The events that a log means to an adapter, in its order. Each line is read when it is asked for.

    Among objects there may be text, such as a panic with its stack, and the last line may be cut: such lines are
    `skipped`, the first ones of them kept. `lines` and `silent` count the lines that there were, and those that said
    nothing to the adapter. A span counts as a line, wherever it stands; `part` is the word for it. Raises UsageError,
    with its line, for anything else that cannot be read.
    """

    def __init__(self, adapter: Adapter, source: Iterable[str], name: str, names: NodeNames | None = None) -> None:
        self.adapter, self.source, self.name, self.names = adapter, source, name, names
        self.lines = self.silent = self.skips = 0
        self.skipped: list[SkippedLine] = []
        self.part = "line"
        self._has_objects = False
        self._spans = SpanEvents()
        self._doubt: UsageError | None = None
        """The first line of text that the adapter could not read, before there was an object."""

    def __iter__(self) -> Iterator[LogEvent]:
        for number, whole in enumerate(one_by_one(self.source), start=1):
            line = whole.rstrip("\r\n")
            if not line or line.isspace():
                continue
            self.lines += 1
            try:
                said = read(line)
            except UsageError as error:
                if not self._has_objects or whole.endswith("\n"):
                    raise self._refusal(number, line, error) from error
                # whoever wrote it has ended, or has not come to its end yet
                self._skip(number, line)
                continue
            if isinstance(said, Mapping) and SPANS in said:
                self.lines, self.part = self.lines - 1, "span"
                for span in spans_of(said):
                    self.lines += 1
                    event = self._event(self.lines, json.dumps(span), span)
                    if event is not None:
                        self._spans.add(span, event)
                continue
            event = self._event(number, line, said)
            if event is not None:
                yield event
        if self._doubt is not None:
            raise self._doubt
        yield from self._spans.in_order()

    def _event(self, number: int, line: str, said: Any) -> LogEvent | None:
        is_text = isinstance(said, str)
        if not is_text:
            self._has_objects, self._doubt = True, None
        try:
            event = event_of(number, self.adapter.observe(said), line, self.names)
        except Exception as error:
            refusal = self._refusal(number, line, error)
            if not is_text or (self.skips >= MOST_UNREAD and not self._has_objects):
                raise refusal from error
            if not self._has_objects:
                self._doubt = self._doubt or refusal
            self._skip(number, line)
            return None
        if self._doubt is not None and event is not None:
            # it is a log of text after all
            raise self._doubt
        if event is not None and event.begins is not event.ends:
            event.time = time_of(said)
        self.silent += event is None
        return event

    def _skip(self, number: int, line: str) -> None:
        self.skips += 1
        if len(self.skipped) < MOST_KEPT:
            self.skipped.append(SkippedLine(number, line))

    def _refusal(self, number: int, line: str, error: Exception) -> UsageError:
        """What is wrong with a line, with the place in the adapter that says so."""
        given = "an object" if AN_OBJECT.match(line) else "a text"
        where, hint = f"{self.name}, {self.part} {number}", getattr(error, "hint", f"observe was given {given}")
        if isinstance(error, QuorateError):
            return UsageError(f"{where}: {error.message}", hint=hint)
        at = line_of(error, type(self.adapter))
        return UsageError(f"{where}: {type(error).__name__}: {error}{at and f' ({at})'}", hint=hint)


def one_by_one(source: Iterable[str]) -> Iterator[str]:
    """The lines of a log. One that is a single document of JSON, written over many lines, has an object for each part
    of its list."""
    lines = iter(source)
    for line in lines:
        begins = line.strip()
        if begins in ("{", "[") or begins.startswith("[{"):
            try:
                said = json.loads("".join([line, *lines]))
            except ValueError as error:
                message = f"it begins as JSON, and cannot be read: {error}"
                raise UsageError(message, hint="a log has an object a line, or is one list of them") from None
            yield from (json.dumps(one) + "\n" for one in (said if isinstance(said, list) else [said]))
            return
        yield line
        if begins:
            break
    yield from lines


def line_of(error: Exception, adapter: type[Adapter]) -> str:
    """The line of an adapter's file that an error came through last, as `adapter.py:12`."""
    import sys
    import traceback
    from pathlib import Path

    file = getattr(sys.modules.get(adapter.__module__), "__file__", None) or adapter.observe.__code__.co_filename
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == file]
    return f"{Path(file).name}:{lines[-1]}" if lines else ""
