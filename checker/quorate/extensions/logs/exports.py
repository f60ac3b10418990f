"""Readers for the JSON that tracing systems export. Each yields the entries of one format in a common form."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal

type Json = Mapping[str, Any]
type Entry = tuple[Literal["span", "log", "other"], dict[str, Any]]
"""A span or a log record as the dict that an adapter receives, or a batch of another signal, such as metrics."""
NANOS, MICROS = 10**9, 10**6
STATUS_CODES = {1: "OK", 2: "ERROR", "STATUS_CODE_OK": "OK", "STATUS_CODE_ERROR": "ERROR", "OK": "OK", "ERROR": "ERROR"}
MAX_WRAPPER_DEPTH = 3


@dataclass(frozen=True)
class ExportFormat:
    """An export format. `read` returns None for an object of another format; one of this format has one of `keys`."""

    name: str
    keys: tuple[str, ...]
    read: Callable[[Json], Iterable[Entry] | None]


def _span(
    name: Any, attributes: dict[str, Any], begin: float | None, end: float | None, status: Any, *ids: Any
) -> dict[str, Any]:
    """Build the common form of a span. `ids` are those of the trace, the span and its parent."""
    return {
        "name": name,
        "service": attributes.get("service.name"),
        "attributes": attributes,
        "begin": begin,
        "end": end,
        "status": STATUS_CODES.get(status),
        **{key: value for key, value in zip(("traceId", "spanId", "parentSpanId"), ids, strict=True) if value},
    }


# -- OTLP/JSON, which the Collector's file exporter writes and which Tempo and Jaeger's API v3 wrap


def _read_otlp(export: Json) -> Iterable[Entry] | None:
    match export:
        case {"resourceSpans": resources}:
            return _otlp_spans(resources)
        case {"resourceLogs": resources}:
            return _otlp_logs(resources)
        case {"resourceMetrics": _} | {"resourceProfiles": _} | {"resource_metrics": _}:
            return [("other", {})]
    return None


def _read_tempo(export: Json) -> Iterable[Entry] | None:
    match export:
        case {"trace": {"resourceSpans": resources}}:
            return _otlp_spans(resources)
        case {"batches": [{"scopeSpans": _} | {"instrumentationLibrarySpans": _} | {"resource": _}, *_] as resources}:
            return _otlp_spans(resources)
    return None


def _otlp_spans(resources: Any) -> Iterator[Entry]:
    for resource in resources or ():
        inherited = _otlp_attributes(resource.get("resource") or {})
        for scope in resource.get("scopeSpans") or resource.get("instrumentationLibrarySpans") or ():
            for span in scope.get("spans") or ():
                begin, end = _otlp_time(span.get("startTimeUnixNano")), _otlp_time(span.get("endTimeUnixNano"))
                attributes, status = inherited | _otlp_attributes(span), (span.get("status") or {}).get("code")
                ids = map(span.get, ("traceId", "spanId", "parentSpanId"))
                yield "span", _span(span.get("name"), attributes, begin, end, status, *ids)


def _otlp_logs(resources: Any) -> Iterator[Entry]:
    for resource in resources or ():
        inherited = _otlp_attributes(resource.get("resource") or {})
        for scope in resource.get("scopeLogs") or ():
            for record in scope.get("logRecords") or ():
                fields = {
                    "body": _otlp_value(record.get("body") or {}),
                    "service": inherited.get("service.name"),
                    "attributes": inherited | _otlp_attributes(record),
                    "severity": record.get("severityText"),
                    "time": _otlp_time(record.get("timeUnixNano")) or _otlp_time(record.get("observedTimeUnixNano")),
                }
                yield "log", fields
    if not resources:
        yield "other", {}


def _otlp_time(nanoseconds: Any) -> float | None:
    """Convert a time to seconds. In OTLP, 0 means that the time is unknown."""
    return int(nanoseconds or 0) / NANOS or None


def _otlp_attributes(owner: Json, key: str = "attributes") -> dict[str, Any]:
    return {pair["key"]: _otlp_value(pair.get("value") or {}) for pair in owner.get(key) or ()}


def _otlp_value(encoded: Json) -> Any:
    """Decode an OTLP `AnyValue`, in which integers are encoded as strings."""
    match encoded:
        case {"intValue": value}:
            return int(value)
        case {"arrayValue": value}:
            return [_otlp_value(item) for item in value.get("values") or ()]
        case {"kvlistValue": value}:
            return _otlp_attributes(value, "values")
    return next(iter(encoded.values()), None)


# -- the console exporters of the OpenTelemetry SDK for Python


def _read_console(record: Json) -> Iterable[Entry] | None:
    match record:
        case {"name": name, "context": {"trace_id": trace_id, "span_id": span_id}, "start_time": _, "end_time": _}:
            resource = record.get("resource") or {}
            attributes = {**(resource.get("attributes") or {}), **(record.get("attributes") or {})}
            begin, end = _iso_time(record["start_time"]), _iso_time(record["end_time"])
            status = (record.get("status") or {}).get("status_code")
            span = _span(name, attributes, begin, end, status, trace_id, span_id, record.get("parent_id"))
            return [("span", {**record, **span})]
        case {"body": _, "severity_number": _, "observed_timestamp": observed, "resource": {"attributes": inherited}}:
            fields = {
                "service": inherited.get("service.name"),
                "attributes": {**inherited, **(record.get("attributes") or {})},
                "severity": record.get("severity_text"),
                "time": _iso_time(record.get("timestamp") or observed),
            }
            return [("log", {**record, **fields})]
    return None


def _iso_time(text: str | None) -> float | None:
    return None if text is None else datetime.fromisoformat(text).timestamp()


# -- Jaeger's query API and the download in its UI


def _read_jaeger(export: Json) -> Iterable[Entry] | None:
    match export:
        case {"result": {"resourceSpans": resources}}:
            return _otlp_spans(resources)
        case {"data": [{"traceID": _, "spans": _}, *_] as traces}:
            return (entry for trace in traces for entry in _jaeger_spans(trace))
        case {"traceID": _, "spans": [{"operationName": _}, *_]}:
            return _jaeger_spans(export)
    return None


def _jaeger_spans(trace: Json) -> Iterator[Entry]:
    for span in trace["spans"]:
        process = span.get("process") or (trace.get("processes") or {}).get(span.get("processID")) or {}
        tags = {tag["key"]: tag.get("value") for owner in (process, span) for tag in owner.get("tags") or ()}
        if "serviceName" in process:
            tags["service.name"] = process["serviceName"]
        status = tags.get("otel.status_code") or ("ERROR" if tags.get("error") in (True, "true") else None)
        parent = next((link["spanID"] for link in span.get("references") or () if link["refType"] == "CHILD_OF"), None)
        begin, end = _micros_interval(span.get("startTime"), span.get("duration"))
        yield "span", _span(span["operationName"], tags, begin, end, status, trace["traceID"], span["spanID"], parent)


def _micros_interval(start: Any, duration: Any) -> tuple[float | None, float | None]:
    if start is None:
        return None, None
    return int(start) / MICROS, None if duration is None else (int(start) + int(duration)) / MICROS


# -- Zipkin's API v2, whose arrays of spans arrive one element at a time


def _read_zipkin(span: Json) -> Iterable[Entry] | None:
    match span:
        case {"traceId": trace_id, "id": span_id, "localEndpoint": _} | {
            "traceId": trace_id,
            "id": span_id,
            "name": _,
            "timestamp": int(),
            "duration": int(),
        }:
            service = (span.get("localEndpoint") or {}).get("serviceName")
            tags = ({"service.name": service} if service else {}) | (span.get("tags") or {})
            status = tags.get("otel.status_code") or ("ERROR" if "error" in tags else None)
            begin, end = _micros_interval(span.get("timestamp"), span.get("duration"))
            common = _span(span.get("name"), tags, begin, end, status, trace_id, span_id, span.get("parentId"))
            return [("span", {**span, **common})]
    return None


OTLP_KEYS = ("resourceSpans", "resourceLogs", "resourceMetrics", "resourceProfiles", "resource_metrics")
FORMATS = (
    ExportFormat("OTLP", OTLP_KEYS, _read_otlp),
    ExportFormat("OpenTelemetry console", ("start_time", "observed_timestamp"), _read_console),
    ExportFormat("Jaeger", ("data", "result", "traceID"), _read_jaeger),
    ExportFormat("Tempo", ("batches", "trace"), _read_tempo),
    ExportFormat("Zipkin", ("traceId",), _read_zipkin),
)
EXPORT_KEYS = frozenset(key for export_format in FORMATS for key in export_format.keys)


def read_export(record: Json) -> list[Entry] | None:
    """Return the entries of an export, or None if the object is no export. Raises ValueError if it is malformed."""
    for export_format in FORMATS:
        if not record.keys().isdisjoint(export_format.keys):
            try:
                entries = export_format.read(record)
                if entries is not None:
                    return list(entries)
            except (AttributeError, KeyError, TypeError, ValueError, OverflowError, RecursionError) as error:
                raise ValueError(f"malformed {export_format.name} export: {error!r}") from error
    return None


def wrapped_array(record: Json, depth: int = MAX_WRAPPER_DEPTH) -> str | None:
    """Return the path, such as `.hits.hits`, of an array of records inside an object, or None if it has none."""
    for key, value in record.items():
        if isinstance(value, list) and value and isinstance(value[0], dict):
            return f".{key}"
        if isinstance(value, dict) and depth > 1 and (path := wrapped_array(value, depth - 1)):
            return f".{key}{path}"
    return None
