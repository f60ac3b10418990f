"""Quorate's own JSON trace format, for saving, sharing and replaying counterexamples."""

import json
import re
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from quorate.data.divergence import EditedLine, VersionDivergence
from quorate.data.errors import Span
from quorate.data.trace import (
    DETAIL_PREFIX,
    BlockedStep,
    Data,
    Fault,
    SequencePosition,
    Source,
    StatePath,
    StepCause,
    StepData,
    Trace,
    UnhandledMessage,
)
from quorate.execution.trace_files.stored_paths import stored_command, stored_path, stored_span
from quorate.execution.trace_files.version_1 import apply_node_labels, mark_former_node_names
from quorate.host.files import safe_file_name

FORMAT_NAME = "quorate-trace"
FORMAT_VERSION = 2
"""Version 1 has other names for some nodes: see `version_1`."""
MAX_NESTING_DEPTH = 50


def trace_to_data(trace: Trace) -> dict[str, Any]:
    """Convert a trace to JSON data: the keys `format` and `version`, followed by the fields of `Trace`."""
    return {
        "format": FORMAT_NAME,
        "version": format_version(trace),
        "model": trace.model,
        "parameters": dict(trace.parameters),
        **metadata_to_data(trace),
        **({"source_lines": dict(trace.source_lines)} if trace.source_lines else {}),
        "loop": trace.loop,
        "steps": [_step_to_data(step) for step in trace.steps],
    }


def format_version(trace: Trace) -> int:
    """Return the version to write. A trace whose nodes could not be renamed keeps version 1, so that it replays."""
    return 1 if trace.has_former_node_names else FORMAT_VERSION


def metadata_to_data(trace: Trace) -> dict[str, Any]:
    """Return the trace fields that all formats share: everything except the model, parameters, steps and loop."""
    return {
        "kind": trace.kind,
        "property": trace.property,
        "reasons": list(trace.reasons),
        "explanation": trace.explanation,
        "decided_by": [list(path) for path in trace.decided_by],
        "reproduce": trace.reproduce and stored_command(trace.reproduce),
        "source": source_to_data(trace.source),
        "lanes": list(trace.lanes),
        "doc": trace.doc,
        "reads": list(trace.reads),
        "is_stuck": trace.is_stuck,
        "fault": None if trace.fault is None else fault_to_data(trace.fault),
        **({"hidden": list(trace.hidden)} if trace.hidden else {}),
        **({"unhandled": [asdict(entry) for entry in trace.unhandled]} if trace.unhandled else {}),
        **({"blocked": list(map(_blocked_to_data, trace.blocked))} if trace.blocked else {}),
        **({"causes": list(map(_cause_to_data, trace.causes))} if trace.causes else {}),
        **({"diagram_variables": list(trace.diagram_variables)} if trace.diagram_variables else {}),
        **({"parties": list(trace.parties)} if trace.parties else {}),
        **({"data_nodes": list(trace.data_nodes)} if trace.data_nodes else {}),
        **({"bound_counters": list(trace.bound_counters)} if trace.bound_counters else {}),
        **({"history": {name: list(trace.history[name]) for name in trace.history}} if trace.history else {}),
        **({"positions": list(map(_position_to_data, trace.positions))} if trace.positions else {}),
        **({"tagged_records": list(trace.tagged_records)} if trace.tagged_records else {}),
        **({"nearest_state": dict(trace.nearest_state)} if trace.nearest_state else {}),
        **({"divergence": _divergence_to_data(trace.divergence)} if trace.divergence else {}),
    }


def trace_to_json(trace: Trace) -> str:
    return json.dumps(trace_to_data(trace), indent=2, ensure_ascii=False) + "\n"


def trace_from_data(data: Any, *, renames_nodes: bool = True) -> Trace:
    """Parse the output of `trace_to_data`. Raises ValueError with a description of any malformed part.

    Without `renames_nodes`, the nodes in a file of version 1 keep the names that the file has.
    """
    if not isinstance(data, dict) or data.get("format") != FORMAT_NAME:
        raise ValueError('it has no "format": "quorate-trace"')
    version = data.get("version")
    if version not in (1, FORMAT_VERSION):
        raise ValueError(f"its version is {version!r}, but this release of Quorate reads 1 to {FORMAT_VERSION}")
    if version == FORMAT_VERSION:
        return _parse_trace(data)
    labels = read_field(data, "node_labels", dict, optional=True)
    if labels and renames_nodes:
        _require_strings(list(labels.values()), "node_labels")
        return _parse_trace(apply_node_labels(data, labels))
    return mark_former_node_names(_parse_trace(data))


def _parse_trace(data: Mapping[str, Any]) -> Trace:
    steps = tuple(_step_from_data(step, index) for index, step in enumerate(read_field(data, "steps", list)))
    if not steps:
        raise ValueError("it has no steps")
    loop = read_field(data, "loop", int, optional=True)
    if loop is not None and not 0 <= loop < len(steps):
        raise ValueError(f"its loop starts at steps[{loop}], but it has {len(steps)} steps")
    source_lines = read_field(data, "source_lines", dict, optional=True) or {}
    _require_strings(list(source_lines.values()), "source_lines")
    return Trace(
        model=read_field(data, "model", str),
        parameters=_read_values(data, "parameters"),
        steps=steps,
        loop=loop,
        source_lines=source_lines,
        **metadata_from_data(data),
    )


def metadata_from_data(data: Mapping[str, Any]) -> dict[str, Any]:
    """Parse the output of `metadata_to_data` into keyword arguments for `Trace`. Raises ValueError if malformed."""
    if data.get("version") != FORMAT_VERSION:
        from quorate.execution.trace_files.legacy_traces import upgrade_legacy_metadata

        data = upgrade_legacy_metadata(data)
    fault = read_field(data, "fault", dict, optional=True)
    history = read_field(data, "history", dict, optional=True) or {}
    return {
        "kind": read_field(data, "kind", str),
        "property": read_field(data, "property", str, optional=True),
        "reasons": read_strings(data, "reasons"),
        "summary": _read_summary(data),
        "decided_by": read_decided_by(data),
        "reproduce": read_field(data, "reproduce", str, optional=True),
        "source": source_from_data(data),
        "lanes": read_unique_names(data, "lanes"),
        "doc": read_field(data, "doc", str, optional=True) or "",
        "reads": read_unique_names(data, "reads"),
        "is_stuck": read_field(data, "is_stuck", bool, optional=True) or False,
        "fault": None if fault is None else fault_from_data(fault),
        "hidden": read_unique_names(data, "hidden"),
        "unhandled": tuple(map(_unhandled_from_data, read_field(data, "unhandled", list, optional=True) or ())),
        "blocked": tuple(map(_blocked_from_data, read_field(data, "blocked", list, optional=True) or ())),
        "causes": tuple(map(_cause_from_data, read_field(data, "causes", list, optional=True) or ())),
        "diagram_variables": read_unique_names(data, "diagram_variables"),
        "parties": read_unique_names(data, "parties"),
        "data_nodes": read_unique_names(data, "data_nodes"),
        "bound_counters": read_unique_names(data, "bound_counters"),
        "history": {name: read_strings(history, name) for name in history},
        "positions": tuple(map(_position_from_data, read_field(data, "positions", list, optional=True) or ())),
        "tagged_records": read_unique_names(data, "tagged_records"),
        "nearest_state": read_field(data, "nearest_state", dict, optional=True),
        "divergence": _divergence_from_data(read_field(data, "divergence", dict, optional=True)),
    }


def _read_summary(data: Mapping[str, Any]) -> str:
    if not any(line.startswith(DETAIL_PREFIX) for line in read_strings(data, "reasons")):
        return ""
    explanation: str = read_field(data, "explanation", str, optional=True) or ""
    return explanation.partition("\n")[0]


def _step_to_data(step: StepData) -> dict[str, Any]:
    return {
        "action": step.action,
        "arguments": dict(step.arguments),
        "state": dict(step.state),
        "node": step.node,
        "received": step.received,
        "sent": list(step.sent),
        "failure": step.failure,
        "is_tick": step.is_tick,
        "is_guess": step.is_guess,
        **({"title": step.title} if step.title else {}),
        **({"condition": step.condition} if step.condition else {}),
        **({"read": list(step.read)} if step.read else {}),
        **({"actor": step.actor} if step.actor else {}),
        **({"milestones": list(step.milestones)} if step.milestones else {}),
        **({"bystanders": list(step.bystanders)} if step.bystanders else {}),
        **({"ignored_because": step.ignored_because} if step.ignored_because else {}),
        **({"copied_from": step.copied_from} if step.copied_from else {}),
    }


def source_to_data(source: Source | None) -> dict[str, Any] | None:
    """Return the JSON data that identifies the model and the injected faults behind a trace."""
    if source is None:
        return None
    return {"place": stored_path(source.place), "name": source.name, "faults": dict(source.faults)}


def source_from_data(data: Mapping[str, Any]) -> Source | None:
    """Parse the optional `source` key of a trace. Raises ValueError if it is malformed."""
    source = read_field(data, "source", dict, optional=True)
    if source is None:
        return None
    faults = read_field(source, "faults", dict)
    return Source(
        read_field(source, "place", str),
        read_field(source, "name", str),
        {name: read_field(faults, name, int) for name in faults},
    )


def fault_to_data(fault: Fault) -> dict[str, Any]:
    return {
        "kind": fault.kind,
        "message": fault.message,
        "action": fault.action,
        "arguments": dict(fault.arguments),
        "span": _span_to_data(fault.span),
        "values": dict(fault.values),
        **({"title": fault.title} if fault.title else {}),
        **({"transaction": fault.transaction} if fault.transaction else {}),
    }


def fault_from_data(data: Mapping[str, Any]) -> Fault:
    """Parse the output of `fault_to_data`. Raises ValueError with a description of any malformed part."""
    return Fault(
        kind=read_field(data, "kind", str),
        message=read_field(data, "message", str),
        action=read_field(data, "action", str),
        arguments=_read_values(data, "arguments"),
        span=_read_span(data),
        transaction=read_field(data, "transaction", str, optional=True) or "",
        values=_require_string_values(read_field(data, "values", dict)),
        title=read_field(data, "title", str, optional=True) or "",
    )


def _span_to_data(span: Span | None) -> dict[str, Any] | None:
    return None if span is None else asdict(stored_span(span))


def _read_span(data: Mapping[str, Any]) -> Span | None:
    span = read_field(data, "span", dict, optional=True)
    if span is None:
        return None
    positions = (read_field(span, name, int) for name in ("line", "column", "end_line", "end_column"))
    return Span(read_field(span, "path", str), *positions)


def _divergence_to_data(divergence: VersionDivergence) -> dict[str, Any]:
    return {
        "kind": divergence.kind,
        "summary": divergence.summary,
        "steps": list(divergence.steps),
        "lines": [asdict(line) for line in divergence.lines],
        "span": _span_to_data(divergence.span),
        "cells": [list(path) for path in divergence.cells],
    }


def _divergence_from_data(data: Mapping[str, Any] | None) -> VersionDivergence | None:
    if data is None:
        return None
    steps, lines = read_field(data, "steps", list), read_field(data, "lines", list)
    if not all(type(step) is int for step in steps) or not all(isinstance(line, dict) for line in lines):
        raise ValueError('"divergence" has a malformed step or line')
    types = {"file": str, "number": int, "text": str, "is_removed": bool}
    return VersionDivergence(
        read_field(data, "kind", str),
        read_field(data, "summary", str),
        tuple(steps),
        tuple(EditedLine(*(read_field(line, key, kind) for key, kind in types.items())) for line in lines),
        _read_span(data),
        read_decided_by(data, "cells"),
    )


def read_unique_names(data: Mapping[str, Any], key: str) -> tuple[str, ...]:
    """Return the optional list of distinct strings under `key`. Raises ValueError for anything else."""
    names = read_strings(data, key)
    if len(set(names)) < len(names):
        raise ValueError(f'"{key}" contains duplicate names')
    return names


def read_strings(data: Mapping[str, Any], key: str) -> tuple[str, ...]:
    """Return the optional list of strings under `key`. Raises ValueError for anything else."""
    return _require_strings(read_field(data, key, list, optional=True) or [], key)


def read_decided_by(data: Mapping[str, Any], key: str = "decided_by") -> tuple[StatePath, ...]:
    """Read the paths of the state components that decide a verdict or a guard. Raises ValueError if invalid."""
    paths = read_field(data, key, list, optional=True) or []
    if not all(isinstance(path, list) and path for path in paths):
        raise ValueError(f'"{key}" is not a list of state paths')
    return tuple(_require_strings(path, key) for path in paths)


def _require_strings(items: list[Any], key: str) -> tuple[str, ...]:
    if not all(isinstance(text, str) for text in items):
        raise ValueError(f'"{key}" contains a value that is not a string')
    return tuple(items)


def _require_string_values(data: Mapping[str, Any]) -> tuple[tuple[str, str], ...]:
    if not all(isinstance(text, str) for text in data.values()):
        raise ValueError('"values" contains a value that is not a string')
    return tuple(data.items())


def _step_from_data(data: Any, index: int) -> StepData:
    if not isinstance(data, dict):
        raise ValueError(f"steps[{index}] is not an object")
    try:
        return StepData(
            read_field(data, "action", str, optional=True),
            _read_values(data, "arguments"),
            _read_values(data, "state"),
            node=read_field(data, "node", str, optional=True),
            received=_require_message(data.get("received"), "received"),
            sent=tuple(_require_message(item, "sent") for item in read_field(data, "sent", list, optional=True) or ()),
            failure=read_field(data, "failure", str, optional=True),
            is_tick=read_field(data, "is_tick", bool, optional=True) or False,
            is_guess=read_field(data, "is_guess", bool, optional=True) or False,
            read=tuple(_require_message(item, "read") for item in read_field(data, "read", list, optional=True) or ()),
            actor=read_field(data, "actor", str, optional=True) or "",
            milestones=read_strings(data, "milestones"),
            condition=read_field(data, "condition", str, optional=True) or "",
            bystanders=read_strings(data, "bystanders"),
            title=read_field(data, "title", str, optional=True) or "",
            ignored_because=read_field(data, "ignored_because", str, optional=True) or "",
            copied_from=read_field(data, "copied_from", str, optional=True) or "",
        )
    except ValueError as error:
        raise ValueError(f"steps[{index}]: {error}") from None


def _cause_to_data(cause: StepCause) -> dict[str, Any]:
    return {"step": cause.step, "cells": [list(path) for path in cause.cells], "remark": cause.remark}


def _cause_from_data(data: Any) -> StepCause:
    if not isinstance(data, dict):
        raise ValueError('"causes" contains a value that is not an object')
    return StepCause(read_field(data, "step", int), read_decided_by(data, "cells"), read_field(data, "remark", str))


def _unhandled_from_data(data: Any) -> UnhandledMessage:
    if not isinstance(data, dict):
        raise ValueError('"unhandled" contains a value that is not an object')
    return UnhandledMessage(
        _require_message(read_field(data, "message", dict), "unhandled"),
        read_field(data, "handler", str),
        read_field(data, "node", str, optional=True),
        read_field(data, "is_rejected", bool, optional=True) or False,
        read_field(data, "condition", str, optional=True) or "",
        read_field(data, "after_step", int, optional=True),
    )


def _blocked_from_data(data: Any) -> BlockedStep:
    if not isinstance(data, dict) or data.get("cause") not in ("guard", "no effect", "no message"):
        raise ValueError('"blocked" contains a value that is not an object with a known "cause"')
    return BlockedStep(
        read_field(data, "call", str),
        data["cause"],
        read_field(data, "condition", str),
        read_field(data, "after_step", int, optional=True),
        read_field(data, "counter", str, optional=True) or "",
        read_decided_by(data, "cells"),
    )


def _blocked_to_data(step: BlockedStep) -> dict[str, Any]:
    return asdict(step) | {"cells": [list(path) for path in step.cells]}


def _position_to_data(position: SequencePosition) -> dict[str, Any]:
    return asdict(position) | {"sequence": list(position.sequence), "index": list(position.index)}


def _position_from_data(data: Any) -> SequencePosition:
    if not isinstance(data, dict):
        raise ValueError('"positions" contains a value that is not an object')
    sequence, index = read_strings(data, "sequence"), read_strings(data, "index")
    return SequencePosition(sequence, index, read_field(data, "offset", int), read_field(data, "is_slice", bool))


def _require_message(value: Any, key: str) -> Data:
    if not _is_trace_value(value, MAX_NESTING_DEPTH):
        raise ValueError(f'"{key}" has a message in an unknown format')
    return value


def read_field(data: Mapping[str, Any], key: str, expected: type, *, optional: bool = False) -> Any:
    """Return `data[key]`, or None if it is `optional` and absent. Raises ValueError unless it has the expected type."""
    value = data.get(key)
    if value is None and optional:
        return None
    if not isinstance(value, expected) or (expected is int and isinstance(value, bool)):
        raise ValueError(f'"{key}" is missing or is not of type {expected.__name__}')
    return value


def _read_values(data: Mapping[str, Any], key: str) -> dict[str, Data]:
    """Return the mapping under `key`. Raises ValueError unless every value is a valid serialized model value."""
    values: dict[str, Data] = read_field(data, key, dict)
    for name, value in values.items():
        if not _is_trace_value(value, MAX_NESTING_DEPTH):
            raise ValueError(f'"{key}": {name} has a value in an unknown format')
    return values


def _is_trace_value(value: Any, depth: int) -> bool:
    """Return True if `value` is a valid serialized model value, nested no deeper than `depth`."""
    if depth == 0:
        return False
    match value:
        case None | bool() | int() | str():
            return True
        case list():
            return all(_is_trace_value(item, depth - 1) for item in value)
        case {"#map": pairs, **rest}:
            return (
                not rest
                and isinstance(pairs, list)
                and all(
                    isinstance(pair, list) and len(pair) == 2 and _is_trace_value(pair, depth - 1) for pair in pairs
                )
            )
        case {"#set": items, **rest} | {"#bag": items, **rest}:
            return not rest and isinstance(items, list) and _is_trace_value(items, depth)
        case dict():
            return all(not name.startswith("#") and _is_trace_value(item, depth - 1) for name, item in value.items())
        case _:
            return False


def trace_file_stem(trace: Trace) -> str:
    """Return the file name of a trace without a suffix: the property, or the action and the kind of its fault. A
    counterexample to induction gets "-induction" appended, to distinguish it from a violation of that property."""
    if trace.fault is not None:
        return sanitize_file_name(f"{trace.fault.transaction or trace.fault.action}-{trace.fault.kind}")
    if trace.kind == "induction" and trace.property:
        return sanitize_file_name(f"{trace.property}-induction")
    return sanitize_file_name(trace.property or trace.kind)


def sanitize_file_name(text: str) -> str:
    """Turn text into a safe file name, keeping only letters, digits, `-`, `_`, `=`, `.` and `,`."""
    return safe_file_name(re.sub(r"[^\w=.,-]+", "-", text).strip("-.") or "trace")
