"""Reading of OpenTelemetry spans as steps with a beginning and an end.

The format is OTLP/JSON (opentelemetry-proto, `ExportTraceServiceRequest`). The collector's file exporter writes one
request per line.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.analyses.conformance.logs.line import LogEvent

SPANS_KEY = "resourceSpans"
"""The top-level key that identifies an OTLP trace export."""
SECONDS_PER_NANO = 1e-9


def flatten_spans(export: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield each span of an export as the dict that an adapter receives: `name`, `service`, `status`, the ids, `begin`
    and `end` in seconds, and `attributes`, which include those of the service."""
    for resource in export.get(SPANS_KEY) or ():
        inherited = _decode_attributes(resource.get("resource") or {})
        for scope in resource.get("scopeSpans") or resource.get("instrumentationLibrarySpans") or ():
            for span in scope.get("spans") or ():
                code = (span.get("status") or {}).get("code")
                yield {
                    "name": span.get("name"),
                    "service": inherited.get("service.name"),
                    "attributes": {**inherited, **_decode_attributes(span)},
                    "begin": int(span.get("startTimeUnixNano") or 0) * SECONDS_PER_NANO,
                    "end": int(span.get("endTimeUnixNano") or 0) * SECONDS_PER_NANO,
                    "status": {1: "OK", 2: "ERROR", "STATUS_CODE_OK": "OK", "STATUS_CODE_ERROR": "ERROR"}.get(code),
                    **{name: span[name] for name in ("traceId", "spanId", "parentSpanId") if span.get(name)},
                }


def _decode_attributes(owner: Mapping[str, Any]) -> dict[str, Any]:
    return {pair["key"]: _decode_value(pair.get("value") or {}) for pair in owner.get("attributes") or ()}


def _decode_value(encoded: Mapping[str, Any]) -> Any:
    """Decode an OTLP `AnyValue`, in which integers are encoded as strings."""
    for kind, value in encoded.items():
        match kind:
            case "intValue":
                return int(value)
            case "arrayValue":
                return [_decode_value(item) for item in value.get("values") or ()]
            case "kvlistValue":
                return {pair["key"]: _decode_value(pair.get("value") or {}) for pair in value.get("values") or ()}
            case _:
                return value
    return None


class SpanTimeline:
    """A buffer that sorts span events by time, because spans are exported only when they end."""

    def __init__(self) -> None:
        self._events: list[tuple[float, int, LogEvent]] = []

    def add(self, span: Mapping[str, Any], event: LogEvent) -> None:
        """Add the event for a span as a call that takes effect while the span is open."""
        index = len(self._events)
        opening = LogEvent(event.line, event.action, event.arguments, {}, event.text, event.node_id)
        opening.begins = event.ends = "span", index
        opening.time, event.time = span["begin"], span["end"]
        if event.action is None:
            self._events.append((span["end"], index, event))
            event.ends = None
            return
        # At equal times a begin sorts before an end: clocks are imprecise, so touching spans may have overlapped.
        self._events += [(span["begin"], -1, opening), (span["end"], index, event)]

    def sorted_events(self) -> Iterator[LogEvent]:
        self._events.sort(key=lambda entry: entry[:2])
        return (event for _, _, event in self._events)
