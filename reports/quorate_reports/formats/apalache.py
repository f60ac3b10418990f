"""Export of traces as typed ITF, the dialect that Apalache accepts as input.

The rules come from Apalache's ADR 15, *ITF as input to Apalache*, and the types from ADR 2. Apalache accepts no
parameters, so they are written as constant variables. Quint's extra variables and its encoding of `None` have no
Apalache type, so one file cannot serve both tools.
"""

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.data.trace import Data, Trace
from quorate_reports.formats.itf import ITF_SPEC_URL, bag_pairs, reject_growing_loop
from quorate_reports.text.wording import failure_label

UNIT = "U_OF_UNIT"
"""The only value of Apalache's type `UNIT`, used for variants without a payload."""


@dataclass(frozen=True)
class ApalacheType:
    """An Apalache type, with its `name` as written in annotations and the function that encodes its values as ITF."""

    name: str
    encode: Callable[[Data], Any]


def trace_to_apalache_json(trace: Trace) -> str:
    """Serialize a trace as an `.itf.json` file for Apalache. Raises ValueError if a value has no Apalache type."""
    reject_growing_loop(trace)
    steps = trace.steps[:-1] if trace.returns() else trace.steps
    states = [{**trace.parameters, **step.state} for step in steps]
    types = {name: infer_type([state[name] for state in states]) for name in states[0]}
    data = {
        "#meta": {
            "format": "ITF",
            "format-description": ITF_SPEC_URL,
            "description": failure_label(trace),
            "varTypes": {name: kind.name for name, kind in types.items()},
        },
        "vars": list(types),
        "states": [
            {"#meta": {"index": index}, **{name: kind.encode(state[name]) for name, kind in types.items()}}
            for index, state in enumerate(states)
        ],
        **({} if trace.loop is None else {"loop": trace.loop}),
    }
    return json.dumps(data, indent=2, ensure_ascii=False) + "\n"


def infer_type(values: Sequence[Data]) -> ApalacheType:
    """Infer one Apalache type for all of `values`. Raises ValueError if there is none."""
    present = [value for value in values if value is not None]
    if len(present) < len(values):
        inner = infer_type(present)
        none = _make_variant("None", UNIT)
        text = f"(None(UNIT) | Some({inner.name}))"
        return ApalacheType(text, lambda value: none if value is None else _make_variant("Some", inner.encode(value)))
    first = present[0] if present else ""
    if any(type(value) is not type(first) for value in present):
        raise ValueError("a variable holds values of different types, which Apalache cannot represent")
    match first:
        case str():
            # Apalache would read a string that contains _OF_ as a value of an uninterpreted type.
            return ApalacheType("Str", lambda text: text.replace("_OF_", "_of_"))
        case bool():
            return ApalacheType("Bool", bool)
        case int():
            return ApalacheType("Int", lambda number: {"#bigint": str(number)})
        case list():
            inner = infer_type([item for items in present for item in items])
            return ApalacheType(f"Seq({inner.name})", lambda items: list(map(inner.encode, items)))
        case {"tag": str(), "value": dict()}:
            return _infer_variant_type(present)
    return _infer_collection_type(present) if next(iter(first), "").startswith("#") else _infer_record_type(present)


def _make_variant(tag: str, value: Any) -> dict[str, Any]:
    return {"tag": tag, "value": value}


def _infer_collection_type(values: Sequence[Mapping[str, Any]]) -> ApalacheType:
    """Infer the type of sets, maps or bags. A bag becomes a map from elements to multiplicities."""
    form = next(iter(values[0]))
    items = [item for value in values for item in value[form]]
    if form == "#set":
        inner = infer_type(items)
        return ApalacheType(f"Set({inner.name})", lambda value: {"#set": list(map(inner.encode, value["#set"]))})
    if form == "#bag":
        inner = infer_type(items)
        return ApalacheType(f"({inner.name} -> Int)", lambda bag: {"#map": bag_pairs(map(inner.encode, bag["#bag"]))})
    keys, entries = infer_type([key for key, _ in items]), infer_type([entry for _, entry in items])
    return ApalacheType(
        f"({keys.name} -> {entries.name})",
        lambda value: {"#map": [[keys.encode(key), entries.encode(entry)] for key, entry in value["#map"]]},
    )


def _infer_record_type(values: Sequence[Mapping[str, Any]]) -> ApalacheType:
    if not values[0]:
        return ApalacheType("UNIT", lambda _: UNIT)
    if any(value.keys() != values[0].keys() for value in values):
        raise ValueError("a variable holds records with different fields, which Apalache cannot represent")
    fields = {name: infer_type([value[name] for value in values]) for name in values[0]}
    text = ", ".join(f"{name}: {kind.name}" for name, kind in fields.items())
    return ApalacheType(
        f"{{ {text} }}", lambda value: {name: kind.encode(value[name]) for name, kind in fields.items()}
    )


def _infer_variant_type(values: Sequence[Mapping[str, Any]]) -> ApalacheType:
    """Infer the variant type of messages, with one case per tag."""
    tags = dict.fromkeys(value["tag"] for value in values)
    fields = {tag: _infer_record_type([value["value"] for value in values if value["tag"] == tag]) for tag in tags}
    text = " | ".join(f"{tag}({kind.name})" for tag, kind in fields.items())
    return ApalacheType(
        f"({text})", lambda value: _make_variant(value["tag"], fields[value["tag"]].encode(value["value"]))
    )
