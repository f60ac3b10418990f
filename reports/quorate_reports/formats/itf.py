"""Export of traces in the Informal Trace Format (ITF) of Apalache, Quint and model-based testing tools.

The format follows Apalache's ADR 15, plus Quint's variants and its variables `mbt::actionTaken` and `mbt::nondetPicks`.
Every integer is a `#bigint`, sets and maps are sorted, and an absent option is the variant `None`. ITF has no bags, so
a bag is the variant `Bag` around a map from elements to multiplicities. Quorate's own data in a `#meta` is JSON text,
because the Rust crate `itf` accepts only strings there.
"""

import json
from collections.abc import Iterable, Mapping
from typing import Any

from quorate.data.errors import UsageError
from quorate.data.trace import Data, StepData, Trace
from quorate.execution.trace_building.tagged_records import VARIANT_FIELDS
from quorate.execution.trace_files.itf_reader import ACTION_VAR, PICKS_VAR, UNIT
from quorate.execution.trace_files.trace_file import format_version, metadata_to_data
from quorate_reports.text.wording import failure_label

ITF_SPEC_URL = "https://apalache-mc.org/docs/adr/015adr-trace.html"


def trace_to_itf(trace: Trace) -> dict[str, Any]:
    """Convert a trace to the JSON data of an `.itf.json` file.

    As ITF requires, parameters are stored in the first state. For a lasso, `loop` is the index of the state that the
    trace returns to. That state is not repeated at the end, and the closing step is stored in `#meta`.
    """
    reject_growing_loop(trace)
    steps = trace.steps[:-1] if trace.returns() else trace.steps
    argument_names = dict.fromkeys(name for step in steps for name in step.arguments)
    states = [_encode_state(step, index, argument_names) for index, step in enumerate(steps)]
    parameters = {name: _encode(value) for name, value in trace.parameters.items()}
    states[0] = {"#meta": states[0].pop("#meta"), **parameters, **states[0]}
    metadata = {
        "version": format_version(trace),
        **metadata_to_data(trace),
        "back": _encode_step(trace.steps[-1]) if trace.returns() else None,
    }
    return {
        "#meta": {
            "format": "ITF",
            "format-description": ITF_SPEC_URL,
            "source": trace.model,
            "description": failure_label(trace),
            "status": "ok" if trace.kind in ("reachable", "run") else "violation",
            "quorate": json.dumps(metadata, ensure_ascii=False),
        },
        "params": list(trace.parameters),
        "vars": [*trace.steps[0].state, ACTION_VAR, PICKS_VAR],
        "states": states,
        **({} if trace.loop is None else {"loop": trace.loop}),
    }


def reject_growing_loop(trace: Trace) -> None:
    """Raise UsageError if `Version` counters increase in a lasso's loop, since an ITF loop must repeat a state."""
    if trace.returns() and trace.steps[-1].state != trace.steps[trace.loop or 0].state:
        hint = "save it as .json, which `quorate show` reads"
        raise UsageError("ITF cannot represent this lasso, because Version values grow in its loop", hint=hint)


def trace_to_itf_json(trace: Trace) -> str:
    return json.dumps(trace_to_itf(trace), indent=2, ensure_ascii=False) + "\n"


def variant_warning(trace: Trace, *, with_arguments: bool = True) -> str | None:
    """Return a warning if an ITF reader would take one of the trace's records for a variant, or else None."""
    # The values are inspected too, because older traces and computed columns are missing from `tagged_records`.
    names = {
        name
        for step in trace.steps
        for name, value in step.state.items()
        if name in trace.tagged_records or _has_tagged_record(value)
    }
    arguments = [pair for step in trace.steps for pair in step.arguments.items()] if with_arguments else []
    # The arguments of all steps are the fields of one record.
    if {name for name, _ in arguments} == VARIANT_FIELDS or any(_has_tagged_record(value) for _, value in arguments):
        names.add(PICKS_VAR)
    if not names:
        return None
    return (
        f"ITF readers will mistake a record in {', '.join(sorted(names))} for a variant, "
        "because its only fields are `tag` and `value`; rename one of them"
    )


def _has_tagged_record(data: Data) -> bool:
    match data:
        case {"tag": str(), "value": dict(fields), **rest} if not rest and all(map(str.isidentifier, fields)):
            # This is the form of a message, which is meant to be a variant.
            return _has_tagged_record(fields)
        case dict():
            return set(data) == VARIANT_FIELDS or any(map(_has_tagged_record, data.values()))
        case list():
            return any(map(_has_tagged_record, data))
    return False


def _encode_state(step: StepData, index: int, argument_names: Mapping[str, None]) -> dict[str, Any]:
    # Typed readers require the same fields in every state.
    picks = {
        name: {"tag": "Some", "value": _encode(step.arguments[name])} if name in step.arguments else _none_value()
        for name in argument_names
    }
    return {
        "#meta": {"index": index, "quorate": json.dumps(_encode_step(step), ensure_ascii=False)},
        **{name: _encode(value) for name, value in step.state.items()},
        # Quint writes an empty string for an unknown action.
        ACTION_VAR: step.action or ("" if index else "init"),
        PICKS_VAR: picks,
    }


def _encode_step(step: StepData) -> dict[str, Any]:
    """Encode a step's action and arguments, plus its node, messages and flags if it has them."""
    optional = {
        "node": step.node,
        "received": None if step.received is None else _encode(step.received),
        "sent": [_encode(message) for message in step.sent] or None,
        "read": [_encode(message) for message in step.read] or None,
        "actor": step.actor or None,
        "failure": step.failure,
        "is_tick": step.is_tick or None,
        "is_guess": step.is_guess or None,
        "milestones": list(step.milestones) or None,
        "bystanders": list(step.bystanders) or None,
        "ignored_because": step.ignored_because or None,
        "copied_from": step.copied_from or None,
    }
    return {
        "action": step.action,
        "arguments": {name: _encode(value) for name, value in step.arguments.items()},
        **{name: value for name, value in optional.items() if value is not None},
    }


def _none_value() -> dict[str, Any]:
    return {"tag": "None", "value": dict(UNIT)}


def _encode(data: Data) -> Any:
    match data:
        case None:
            return _none_value()
        case bool() | str():
            return data
        case int():
            return {"#bigint": str(data)}
        case list():
            return [_encode(item) for item in data]
        case {"#set": list(items), **rest} if not rest:
            return {"#set": sorted(map(_encode, items), key=_sort_key)}
        case {"#bag": list(items), **rest} if not rest:
            return {"tag": "Bag", "value": {"#map": sorted(bag_pairs(map(_encode, items)), key=_sort_key)}}
        case {"#map": list(pairs), **rest} if not rest:
            return {"#map": sorted(([_encode(key), _encode(value)] for key, value in pairs), key=_sort_key)}
        case _:
            return {name: _encode(item) for name, item in data.items()}


def bag_pairs(items: Iterable[Any]) -> list[list[Any]]:
    """Pair each distinct ITF value with its multiplicity."""
    counts: dict[str, list[Any]] = {}
    for item in items:
        counts.setdefault(json.dumps(item), [item, 0])[1] += 1
    return [[item, {"#bigint": str(count)}] for item, count in counts.values()]


def _sort_key(value: Any) -> tuple[Any, ...]:
    """Return a key that totally orders ITF values: by kind, then numerically, alphabetically or by their parts."""
    match value:
        case bool():
            return (0, value)
        case {"#bigint": str(digits)}:
            return (1, int(digits))
        case str():
            return (2, value)
        case list():
            return (3, len(value), *map(_sort_key, value))
        case _:
            return (4, *(part for name, item in value.items() for part in ((2, name), _sort_key(item))))
