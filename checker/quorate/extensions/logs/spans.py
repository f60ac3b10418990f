"""Conversion of spans to steps with a beginning and an end, and detection of spans that were exported twice."""

import base64
import hashlib
import json
from collections.abc import Hashable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from quorate.data.errors import UsageError
from quorate.extensions.conformance.log_line import LogEvent

EXPORT_PRECISION_SECONDS = 3e-6
"""Jaeger and Zipkin round the start and the duration of a span to microseconds."""


class SpanTimeline:
    """A buffer that sorts span events by time, because spans are exported only when they end."""

    def __init__(self) -> None:
        self._events: list[tuple[float, int, LogEvent]] = []

    def __bool__(self) -> bool:
        return bool(self._events)

    def add(self, span: Mapping[str, Any], event: LogEvent) -> None:
        """Add the event for a span as a call that takes effect while the span is open. Raises UsageError if the span
        has no such interval."""
        begin, end, index = span["begin"], span["end"], len(self._events)
        if begin is None or end is None:
            message = f"the span has no {'start' if begin is None else 'end'} time"
            raise UsageError(message, hint="export only finished spans, or return None for it from observe")
        if end < begin:
            raise UsageError("time runs backwards: the span ends before it starts", hint="record it with one clock")
        if event.begins is not None:
            # The adapter pairs this span with another one, which ends the step.
            event.time = begin
            self._events.append((begin, -1, event))
            return
        event.time = end
        if event.action is not None and event.ends is None:
            opening = event.split_off_begin(("span", index))
            opening.time = begin
            # At equal times a begin sorts before an end: clocks are imprecise, so touching spans may have overlapped.
            self._events.append((begin, -1, opening))
        self._events.append((end, index, event))

    def sorted_events(self) -> Iterator[LogEvent]:
        self._events.sort(key=lambda entry: entry[:2])
        return (event for _, _, event in self._events)


class SeenSpans:
    """The spans and batches of log records read so far from all files. An exporter that retries writes them again."""

    def __init__(self) -> None:
        self._by_id: dict[Hashable, list[Mapping[str, Any]]] = {}
        self._log_batches: set[bytes] = set()

    def is_duplicate(self, span: Mapping[str, Any]) -> bool:
        """Record a span, and return True if an earlier one has its ids, name and start. Raises UsageError if the two
        contradict each other."""
        span_id = _hex_id(span.get("spanId"))
        if not span_id or span["begin"] is None or span["end"] is None:
            return False
        earlier = self._by_id.setdefault((_hex_id(span.get("traceId")), span_id, str(span["name"])), [])
        for other in earlier:
            if abs(span["begin"] - other["begin"]) <= EXPORT_PRECISION_SECONDS and not _are_rpc_halves(span, other):
                if difference := _first_difference(span, other):
                    message = f"the span {span['spanId']} was exported twice, and the copies differ in {difference}"
                    raise UsageError(message, hint="remove the wrong copy from the export")
                return True
        earlier.append(span)
        return False

    def is_duplicate_batch(self, records: Sequence[Mapping[str, Any]]) -> bool:
        """Record a batch of log records, and return True if an earlier one is equal. Log records have no ids, so only
        their timestamps distinguish a retry from a repeated event."""
        if not records or any(record["time"] is None for record in records):
            return False
        digest = hashlib.sha256(json.dumps(records).encode()).digest()
        is_known = digest in self._log_batches
        self._log_batches.add(digest)
        return is_known


def _are_rpc_halves(first: Mapping[str, Any], second: Mapping[str, Any]) -> bool:
    """Return True for the client's and the server's span of one call, which share their ids in Zipkin."""
    pairs = [(first.get(key), second.get(key)) for key in ("service", "kind")]
    return any(a and b and str(a).removeprefix("SpanKind.") != str(b).removeprefix("SpanKind.") for a, b in pairs)


def _first_difference(first: Mapping[str, Any], second: Mapping[str, Any]) -> str | None:
    """Name a field in which two copies of a span conflict. Formats add attributes, and Zipkin's values are text."""
    if abs(first["end"] - second["end"]) > EXPORT_PRECISION_SECONDS:
        return "their end time"
    if (first["status"] == "ERROR") != (second["status"] == "ERROR"):
        return "their status"
    for key, value in first["attributes"].items():
        if _as_text(value) != _as_text(second["attributes"].get(key, value)):
            return f"the attribute {key}"
    return None


def _as_text(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, separators=(",", ":"))


def _hex_id(value: Any) -> str:
    """Return an id in hexadecimal without leading zeros. Tempo and the protobuf libraries write ids in base64."""
    text = str(value or "")
    if text.endswith("="):
        with suppress(ValueError):
            text = base64.b64decode(text).hex()
    return text.lower().removeprefix("0x").lstrip("0")
