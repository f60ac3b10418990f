"""Spans of OpenTelemetry in its JSON export: steps that have a beginning and an end.

The form is that of OTLP/JSON (opentelemetry-proto, `ExportTraceServiceRequest`), of which the collector's file exporter
writes one on each line.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.analyses.conformance.logs.line import LogEvent

SPANS = "resourceSpans"
"""What an object with spans has."""
NANO = 1e-9


def spans_of(said: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """The spans of one export, as an adapter is given them: `name`, `service`, `status`, the ids, `begin` and `end` in
    seconds, and `attributes`, also those of the service.
    """
    for resource in said.get(SPANS) or ():
        about = _attributes(resource.get("resource") or {})
        for scope in resource.get("scopeSpans") or resource.get("instrumentationLibrarySpans") or ():
            for span in scope.get("spans") or ():
                code = (span.get("status") or {}).get("code")
                yield {
                    "name": span.get("name"),
                    "service": about.get("service.name"),
                    "attributes": {**about, **_attributes(span)},
                    "begin": int(span.get("startTimeUnixNano") or 0) * NANO,
                    "end": int(span.get("endTimeUnixNano") or 0) * NANO,
                    "status": {1: "OK", 2: "ERROR", "STATUS_CODE_OK": "OK", "STATUS_CODE_ERROR": "ERROR"}.get(code),
                    **{name: span[name] for name in ("traceId", "spanId", "parentSpanId") if span.get(name)},
                }


def _attributes(owner: Mapping[str, Any]) -> dict[str, Any]:
    return {one["key"]: _value(one.get("value") or {}) for one in owner.get("attributes") or ()}


def _value(given: Mapping[str, Any]) -> Any:
    """A value of OTLP, in which whole numbers are texts."""
    for kind, value in given.items():
        match kind:
            case "intValue":
                return int(value)
            case "arrayValue":
                return [_value(one) for one in value.get("values") or ()]
            case "kvlistValue":
                return {one["key"]: _value(one.get("value") or {}) for one in value.get("values") or ()}
            case _:
                return value
    return None


class SpanEvents:
    """The events of spans, which are exported as they end, in the order of time."""

    def __init__(self) -> None:
        self._events: list[tuple[float, int, LogEvent]] = []

    def add(self, span: Mapping[str, Any], event: LogEvent) -> None:
        """Add what an adapter made of a span: its step happens while the span is open."""
        number = len(self._events)
        begins = LogEvent(event.line, event.action, event.arguments, {}, event.text, event.own)
        begins.begins = event.ends = "span", number
        begins.time, event.time = span["begin"], span["end"]
        if event.action is None:
            self._events.append((span["end"], number, event))
            event.ends = None
            return
        # two that touch may have overlapped: clocks are not that exact
        self._events += [(span["begin"], -1, begins), (span["end"], number, event)]

    def in_order(self) -> Iterator[LogEvent]:
        """All events, the first one first."""
        self._events.sort(key=lambda one: one[:2])
        return (event for _, _, event in self._events)
