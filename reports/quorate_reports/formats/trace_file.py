"""Trace files: a counterexample as JSON, to keep, to send and to look at again."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from quorate.data.errors import Span
from quorate.data.trace import VIOLATED, Data, Fault, Place, Source, StepData, Trace
from quorate.host.files import allowed_name, portable
from quorate_reports.formats.legacy_traces import in_todays_keys

FORMAT = "quorate-trace"
VERSION = 1
DEEPEST = 50
"""How deep values may be nested in a trace file."""


def trace_to_data(trace: Trace) -> dict[str, Any]:
    """A trace as JSON objects: the fields of `Trace`, with the keys `format` and `version` before them."""
    return {
        "format": FORMAT,
        "version": VERSION,
        "model": trace.model,
        "parameters": dict(trace.parameters),
        **shown_to_data(trace),
        "loop": trace.loop,
        "steps": [_step_to_data(step) for step in trace.steps],
    }


def shown_to_data(trace: Trace) -> dict[str, Any]:
    """What a trace shows, and of what. The model and the run itself each format writes in its own form."""
    return {
        "kind": trace.kind,
        "property": trace.property,
        "reasons": list(trace.reasons),
        "explanation": trace.explanation,
        "decided_by": [list(place) for place in trace.decided_by],
        "reproduce": trace.reproduce,
        "source": source_to_data(trace.source),
        "lanes": list(trace.lanes),
        "doc": trace.doc,
        "reads": list(trace.reads),
        "is_stuck": trace.is_stuck,
        "fault": None if trace.fault is None else fault_to_data(trace.fault),
        **({"hidden": list(trace.hidden)} if trace.hidden else {}),
    }


def trace_to_json(trace: Trace) -> str:
    """The text of a trace file."""
    return json.dumps(trace_to_data(trace), indent=2, ensure_ascii=False) + "\n"


def trace_from_data(data: Any) -> Trace:
    """The inverse of `trace_to_data`. Raises ValueError, naming what is wrong."""
    if not isinstance(data, dict) or data.get("format") != FORMAT:
        raise ValueError('it has no "format": "quorate-trace"')
    if data.get("version") != VERSION:
        raise ValueError(f"its version is {data.get('version')!r}, and this Quorate reads {VERSION}")
    steps = tuple(_step(step, number) for number, step in enumerate(get(data, "steps", list)))
    if not steps:
        raise ValueError("it has no steps")
    loop = get(data, "loop", int, optional=True)
    if loop is not None and not 0 <= loop < len(steps):
        raise ValueError(f"its loop goes back to steps[{loop}], and it has {len(steps)} steps")
    return Trace(
        model=get(data, "model", str),
        parameters=_values(data, "parameters"),
        steps=steps,
        loop=loop,
        **shown_from_data(data),
    )


def shown_from_data(data: Mapping[str, Any]) -> dict[str, Any]:
    """The inverse of `shown_to_data`, by the names of the fields. Raises ValueError, naming what is wrong."""
    data = in_todays_keys(data)
    fault = get(data, "fault", dict, optional=True)
    return {
        "kind": get(data, "kind", str),
        "property": get(data, "property", str, optional=True),
        "reasons": tuple(map(_with_true_heading, lines_of(data, "reasons"))),
        "decided_by": places_of(data),
        "reproduce": get(data, "reproduce", str, optional=True),
        "source": source_from_data(data),
        "lanes": names_of(data, "lanes"),
        "doc": get(data, "doc", str, optional=True) or "",
        "reads": names_of(data, "reads"),
        "is_stuck": get(data, "is_stuck", bool, optional=True) or False,
        "fault": None if fault is None else fault_from_data(fault),
        "hidden": names_of(data, "hidden"),
    }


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
    }


def source_to_data(source: Source | None) -> dict[str, Any] | None:
    """What a trace is of, as JSON objects."""
    return None if source is None else {"place": source.place, "name": source.name, "faults": dict(source.faults)}


def source_from_data(data: Mapping[str, Any]) -> Source | None:
    """What a trace is of. Raises ValueError, naming what is wrong."""
    source = get(data, "source", dict, optional=True)
    if source is None:
        return None
    faults = get(source, "faults", dict)
    return Source(
        get(source, "place", str), get(source, "name", str), {name: get(faults, name, int) for name in faults}
    )


def fault_to_data(fault: Fault) -> dict[str, Any]:
    """A fault as JSON objects: the fields of `Fault`."""
    span = fault.span
    return {
        "kind": fault.kind,
        "message": fault.message,
        "action": fault.action,
        "arguments": dict(fault.arguments),
        "span": None
        if span is None
        else {
            "path": portable(span.path),
            "line": span.line,
            "column": span.column,
            "end_line": span.end_line,
            "end_column": span.end_column,
        },
        "values": dict(fault.values),
        **({"title": fault.title} if fault.title else {}),
    }


def fault_from_data(data: Mapping[str, Any]) -> Fault:
    """The inverse of `fault_to_data`. Raises ValueError, naming what is wrong."""
    span = get(data, "span", dict, optional=True)
    numbers = ("line", "column", "end_line", "end_column")
    return Fault(
        kind=get(data, "kind", str),
        message=get(data, "message", str),
        action=get(data, "action", str),
        arguments=_values(data, "arguments"),
        span=None if span is None else Span(get(span, "path", str), *(get(span, name, int) for name in numbers)),
        values=_texts(get(data, "values", dict)),
        title=get(data, "title", str, optional=True) or "",
    )


def names_of(data: Mapping[str, Any], key: str) -> tuple[str, ...]:
    """The names under a key, such as the lanes of a trace, all different. Raises ValueError for anything else."""
    names = lines_of(data, key)
    if len(set(names)) < len(names):
        raise ValueError(f'"{key}" are not different names')
    return names


def lines_of(data: Mapping[str, Any], key: str) -> tuple[str, ...]:
    """The texts under a key. Raises ValueError for anything else."""
    return _strings(get(data, key, list, optional=True) or [], key)


def places_of(data: Mapping[str, Any]) -> tuple[Place, ...]:
    """The places that decide. Raises ValueError for anything else."""
    key = "decided_by"
    places = get(data, key, list, optional=True) or []
    if not all(isinstance(place, list) and place for place in places):
        raise ValueError(f'"{key}" are not places')
    return tuple(_strings(place, key) for place in places)


def _strings(found: list[Any], key: str) -> tuple[str, ...]:
    if not all(isinstance(text, str) for text in found):
        raise ValueError(f'"{key}" are not texts')
    return tuple(found)


def _texts(data: Mapping[str, Any]) -> tuple[tuple[str, str], ...]:
    if not all(isinstance(text, str) for text in data.values()):
        raise ValueError('"values" are not texts')
    return tuple(data.items())


def _step(data: Any, number: int) -> StepData:
    if not isinstance(data, dict):
        raise ValueError(f"steps[{number}] is not an object")
    try:
        return StepData(
            get(data, "action", str, optional=True),
            _values(data, "arguments"),
            _values(data, "state"),
            node=get(data, "node", str, optional=True),
            received=_message(data.get("received"), "received"),
            sent=tuple(_message(item, "sent") for item in get(data, "sent", list, optional=True) or ()),
            failure=get(data, "failure", str, optional=True),
            is_tick=get(data, "is_tick", bool, optional=True) or False,
            is_guess=get(data, "is_guess", bool, optional=True) or False,
            title=get(data, "title", str, optional=True) or "",
        )
    except ValueError as error:
        raise ValueError(f"steps[{number}]: {error}") from None


def _message(value: Any, key: str) -> Data:
    if not _is_data(value, DEEPEST):
        raise ValueError(f'"{key}" has a message of no known form')
    return value


def get(data: Mapping[str, Any], key: str, kind: type, *, optional: bool = False) -> Any:
    """The value of a kind under a key, or None where that is `optional`. Raises ValueError for anything else."""
    value = data.get(key)
    if value is None and optional:
        return None
    if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
        raise ValueError(f'"{key}" is missing or is no {kind.__name__}')
    return value


def _values(data: Mapping[str, Any], key: str) -> dict[str, Data]:
    """A mapping from names to values in data form."""
    values: dict[str, Data] = get(data, key, dict)
    for name, value in values.items():
        if not _is_data(value, DEEPEST):
            raise ValueError(f'"{key}": {name} has a value of no known form')
    return values


def _is_data(value: Any, depth: int) -> bool:
    """True if a value is in data form, nested no deeper than `depth`."""
    if depth == 0:
        return False
    match value:
        case None | bool() | int() | str():
            return True
        case list():
            return all(_is_data(item, depth - 1) for item in value)
        case {"#map": pairs, **rest}:
            return (
                not rest
                and isinstance(pairs, list)
                and all(isinstance(pair, list) and len(pair) == 2 and _is_data(pair, depth - 1) for pair in pairs)
            )
        case {"#set": items, **rest} | {"#bag": items, **rest}:
            return not rest and isinstance(items, list) and _is_data(items, depth)
        case dict():
            return all(not name.startswith("#") and _is_data(item, depth - 1) for name, item in value.items())
        case _:
            return False


def stem_of(trace: Trace) -> str:
    """The name of a trace's files, without a suffix: the property, or for a fault the action and what failed.

    A counterexample to induction has that in its name too, for it shows another thing than a violation does.
    """
    if trace.fault is not None:
        return file_name(f"{trace.fault.action}-{trace.fault.kind}")
    if trace.kind == "induction" and trace.property:
        return file_name(f"{trace.property}-induction")
    return file_name(trace.property or trace.kind)


def file_name(text: str) -> str:
    """The text as the name of a file: letters, digits, `-`, `_`, `=`, `.` and `,` stay."""
    return allowed_name(re.sub(r"[^\w=.,-]+", "-", text).strip("-.") or "trace")


def _with_true_heading(reason: str) -> str:
    """Correct the heading that earlier releases saved above conditions that all hold."""
    bindings, heading, _ = reason.partition("not all of these hold:")
    if not heading:
        return reason
    where = f" for {bindings.removesuffix(': ')}," if bindings else ""
    return f"{VIOLATED}{where} because all of these hold:"
