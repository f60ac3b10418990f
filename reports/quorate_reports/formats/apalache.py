"""Traces as Apalache reads them: ITF in which each variable has a type.

The rules are those of its ADR 15, *ITF as input to Apalache*, and the types those of ADR 2. Parameters are variables
that never change, since Apalache takes no others. Quint's variables and its way to write `None` have no type there, so
that one file cannot serve both.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.data.trace import Data, Trace
from quorate_reports.formats.itf import DESCRIPTION, refuse_growth
from quorate_reports.text.wording import failing

UNIT = "U_OF_UNIT"
"""The value of what has none, of the type UNIT."""


@dataclass(frozen=True)
class ApalacheType:
    """A type by its text, and how a value of it is written."""

    text: str
    write: Callable[[Data], Any]


def trace_to_apalache_json(trace: Trace) -> str:
    """The text of an `.itf.json` file for Apalache. Raises ValueError for a value that it has no type for."""
    refuse_growth(trace)
    steps = trace.steps[:-1] if trace.returns() else trace.steps
    states = [{**trace.parameters, **step.state} for step in steps]
    types = {name: type_of([state[name] for state in states]) for name in states[0]}
    data = {
        "#meta": {
            "format": "ITF",
            "format-description": DESCRIPTION,
            "description": failing(trace),
            "varTypes": {name: kind.text for name, kind in types.items()},
        },
        "vars": list(types),
        "states": [
            {"#meta": {"index": number}, **{name: kind.write(state[name]) for name, kind in types.items()}}
            for number, state in enumerate(states)
        ],
        **({} if trace.loop is None else {"loop": trace.loop}),
    }
    return json.dumps(data, indent=2, ensure_ascii=False) + "\n"


def type_of(values: Sequence[Data]) -> ApalacheType:
    """The type that has all these values. Raises ValueError if there is none."""
    there = [value for value in values if value is not None]
    if len(there) < len(values):
        of = type_of(there)
        nothing = _tagged("None", UNIT)
        text = f"(None(UNIT) | Some({of.text}))"
        return ApalacheType(text, lambda value: nothing if value is None else _tagged("Some", of.write(value)))
    first = there[0] if there else ""
    if any(type(value) is not type(first) for value in there):
        raise ValueError("a variable has values of several kinds, and Apalache has no type for them")
    match first:
        case str():
            # what has _OF_ in it would be a value of a type
            return ApalacheType("Str", lambda text: text.replace("_OF_", "_of_"))
        case bool():
            return ApalacheType("Bool", bool)
        case int():
            return ApalacheType("Int", lambda number: {"#bigint": str(number)})
        case list():
            of = type_of([item for items in there for item in items])
            return ApalacheType(f"Seq({of.text})", lambda items: list(map(of.write, items)))
        case {"tag": str(), "value": dict()}:
            return _variant(there)
    return _collection(there) if next(iter(first), "").startswith("#") else _record(there)


def _tagged(tag: str, value: Any) -> dict[str, Any]:
    return {"tag": tag, "value": value}


def _collection(values: Sequence[Mapping[str, Any]]) -> ApalacheType:
    """The type of sets, maps and bags; a bag is a map from its elements to how often they are in it."""
    form = next(iter(values[0]))
    items = [item for value in values for item in value[form]]
    if form == "#set":
        of = type_of(items)
        return ApalacheType(f"Set({of.text})", lambda value: {"#set": list(map(of.write, value["#set"]))})
    if form == "#bag":
        of = type_of(items)
        return ApalacheType(f"({of.text} -> Int)", lambda value: {"#map": _counted(map(of.write, value["#bag"]))})
    keys, others = type_of([key for key, _ in items]), type_of([other for _, other in items])
    return ApalacheType(
        f"({keys.text} -> {others.text})",
        lambda value: {"#map": [[keys.write(key), others.write(other)] for key, other in value["#map"]]},
    )


def _counted(items: Iterable[Any]) -> list[list[Any]]:
    counts: dict[str, list[Any]] = {}
    for item in items:
        counts.setdefault(json.dumps(item), [item, 0])[1] += 1
    return [[item, {"#bigint": str(count)}] for item, count in counts.values()]


def _record(values: Sequence[Mapping[str, Any]]) -> ApalacheType:
    if not values[0]:
        return ApalacheType("UNIT", lambda _: UNIT)
    if any(value.keys() != values[0].keys() for value in values):
        raise ValueError("a variable has records with other fields, and Apalache has no type for them")
    fields = {name: type_of([value[name] for value in values]) for name in values[0]}
    text = ", ".join(f"{name}: {kind.text}" for name, kind in fields.items())
    return ApalacheType(f"{{ {text} }}", lambda value: {name: kind.write(value[name]) for name, kind in fields.items()})


def _variant(values: Sequence[Mapping[str, Any]]) -> ApalacheType:
    """The type of messages: one of several."""
    tags = dict.fromkeys(value["tag"] for value in values)
    fields = {tag: _record([value["value"] for value in values if value["tag"] == tag]) for tag in tags}
    text = " | ".join(f"{tag}({kind.text})" for tag, kind in fields.items())
    return ApalacheType(f"({text})", lambda value: _tagged(value["tag"], fields[value["tag"]].write(value["value"])))
