"""Reading traces in the Informal Trace Format: ours, and those that Apalache and Quint write (see `itf`)."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from quorate.data.trace import Data, StepData, Trace
from quorate_reports.formats.itf import ACTION, PICKS, UNIT
from quorate_reports.formats.trace_file import DEEPEST, get, shown_from_data

# what other tools write for the value of a variant that has none
UNITS = (UNIT, "U_OF_UNIT", {"tag": "UNIT"}, {"tag": "UNIT", "value": UNIT})
# a value of an uninterpreted type, as Apalache writes it: s1_OF_SERVER
OF_TYPE = re.compile(r"(.+)_OF_([A-Z_][A-Z0-9_]*)")
# such a type in `varTypes`, and not the name of a field or variant
UNINTERPRETED = re.compile(r"\b[A-Z_][A-Z0-9_]*\b(?!\s*[:(])")
# the digits in each part of a large number, as older releases of Quint write it
PART, MOST_DIGITS = 14, 1000


def trace_from_itf(data: Any) -> Trace:
    """The trace that a file in this format means. Raises ValueError, naming what is wrong, for what cannot be read.

    One that another tool wrote is of the kind "run", which says nothing of what it violates. Its tuples are sequences,
    its variants without a value are enum members, its `Some` is what is in it.
    """
    meta = get(data, "#meta", dict, optional=True) or {}
    own = get(meta, "quorate", dict, optional=True)
    types = get(meta, "varTypes", dict, optional=True)
    reader = _ItfReader(foreign=own is None, sorts=None if types is None else set(_sorts(types)))
    names = [name for name in reader.names(data, "vars") if name not in (ACTION, PICKS)]
    parameters = [name for name in reader.names(data, "params") if name not in names]
    states = get(data, "states", list)
    if not states:
        raise ValueError("it has no states")
    steps = [reader.step(state, number, names) for number, state in enumerate(states)]
    own = own or {"kind": "run"}
    loop = get(data, "loop", int, optional=True)
    if loop is not None and not 0 <= loop < len(steps):
        raise ValueError(f"its loop goes back to states[{loop}], and it has {len(steps)} states")
    back = get(own, "back", dict, optional=True)
    closes = reader.foreign and loop is not None and loop < len(steps) - 1 and steps[loop].state != steps[-1].state
    if loop is not None and (back is not None or closes):
        steps.append(replace(reader.call(back or {}, len(steps)), state=steps[loop].state))
    return Trace(
        model=get(meta, "source", str, optional=True) or "?",
        parameters={name: reader.named(states[0], name, "state 1") for name in parameters},
        steps=tuple(steps),
        loop=loop,
        **shown_from_data(own),
    )


class _ItfReader:
    """Reads values; the forms of a file that another tool wrote, a `foreign` one, are taken for the nearest of ours."""

    def __init__(self, *, foreign: bool, sorts: Collection[str] | None = None) -> None:
        """`sorts` are the uninterpreted types, if they are known."""
        self.foreign, self.sorts = foreign, sorts

    def names(self, data: Mapping[str, Any], key: str) -> list[str]:
        found = get(data, key, list, optional=key == "params") or []
        if not all(isinstance(name, str) for name in found):
            raise ValueError(f'"{key}" are not names')
        return list(found)

    def step(self, state: Any, number: int, names: list[str]) -> StepData:
        where = f"states[{number}]"
        if not isinstance(state, dict):
            raise ValueError(f"{where} is not an object")
        values = {name: self.named(state, name, where) for name in names}
        return replace(self.call(state, number), state=self.without_paths(values))

    def without_paths(self, values: dict[str, Data]) -> dict[str, Data]:
        """Values under the names that they have in their module, such as `n` for `main::count::n`, if these differ."""
        names = [name.rpartition("::")[2] for name in values]
        return (
            dict(zip(names, values.values(), strict=True)) if self.foreign and len(set(names)) == len(names) else values
        )

    def call(self, state: Mapping[str, Any], number: int) -> StepData:
        """The step that led to a state, without that state."""
        where = f"states[{number}]"
        if not self.foreign:
            meta = get(state, "#meta", dict, optional=True) or state
            found = get(meta, "arguments", dict)
            sent = get(meta, "sent", list, optional=True) or []
            return StepData(
                get(meta, "action", str, optional=True),
                {name: self.named(found, name, where) for name in found},
                {},
                node=get(meta, "node", str, optional=True),
                received=self.named(meta, "received", where) if "received" in meta else None,
                sent=tuple(self.value(message, f"{where}: sent", DEEPEST) for message in sent),
                failure=get(meta, "failure", str, optional=True),
                is_tick=get(meta, "is_tick", bool, optional=True) or False,
                is_guess=get(meta, "is_guess", bool, optional=True) or False,
            )
        action = get(state, ACTION, str, optional=True)
        picks = get(state, PICKS, dict, optional=True) or {}
        known = {name: value for name, value in picks.items() if not _is_unit(value, "None")}
        # the first state is an initial one, by whatever name its tool has for that
        return (
            StepData(None, {}, {})
            if number == 0
            else StepData(
                (action or "").rpartition("::")[2] or None,
                self.without_paths({name: self.named(known, name, where) for name in known}),
                {},
            )
        )

    def named(self, state: Mapping[str, Any], name: str, where: str) -> Data:
        if name not in state:
            raise ValueError(f"{where} has no value of {name}")
        return self.value(state[name], f"{where}: {name}", DEEPEST)

    def value(self, value: Any, where: str, depth: int) -> Data:
        if depth == 0:
            raise ValueError(f"{where} is nested too deep")

        def inner(item: Any) -> Data:
            return self.value(item, where, depth - 1)

        match value:
            case str() if self.foreign and (found := OF_TYPE.fullmatch(value)) and self.is_sort(found[2], found[1]):
                return found[1]
            case bool() | int() | str():
                return value
            case {"#bigint": str(digits), **rest} if not rest and re.fullmatch(r"-?[0-9]+", digits):
                return int(digits)
            case list() | {"#tup": list()}:
                return list(map(inner, value if isinstance(value, list) else value["#tup"]))
            case {"#set": list(items), **rest} if not rest:
                return {"#set": list(map(inner, items))}
            case {"#map": list(pairs), **rest} if not rest and all(map(_is_pair, pairs)):
                return {"#map": [list(map(inner, pair)) for pair in pairs]}
            case {"tag": str(tag), "value": inside, **rest} if not rest:
                return self.variant(tag, inside, inner, where)
            case dict() if not any(name.startswith("#") for name in value):
                fields = {name: inner(item) for name, item in value.items()}
                number = _large(fields) if self.foreign else None
                return fields if number is None else number
            case {"#unserializable": text}:
                raise ValueError(f"{where} is a value that its tool could not write: {text}")
        raise ValueError(f"{where} has a value of no known form: {_short(value)}")

    def is_sort(self, name: str, value: str) -> bool:
        """True if a text is a value of an uninterpreted type, and no text such as `OUT_OF_STOCK`."""
        return not value.isupper() if self.sorts is None else name in self.sorts

    def variant(self, tag: str, inside: Any, inner: Any, where: str) -> Data:
        if inside == UNIT or (self.foreign and inside in UNITS):
            return None if tag == "None" else tag
        if self.foreign and tag in ("Some", "None"):
            # Quint once wrote an empty record for no value
            return inner(inside) if tag == "Some" else None
        match inside:
            case {"#map": list(pairs), **rest} if tag == "Bag" and not rest and all(map(_is_pair, pairs)):
                counted = [(inner(item), inner(count)) for item, count in pairs]
                if all(type(count) is int and 0 < count <= 4096 for _, count in counted):
                    return {"#bag": [item for item, count in counted for _ in range(count)]}
                raise ValueError(f"{where} is a bag without counts")
        return {"tag": tag, "value": inner(inside)}


def _sorts(types: Mapping[str, Any]) -> Iterator[str]:
    """The uninterpreted types among those of the variables."""
    for text in types.values():
        yield from UNINTERPRETED.findall(str(text))


def _large(fields: Mapping[str, Data]) -> int | None:
    """The number that older releases of Quint write as its sign, its exponent and its digits in parts; None for a
    record that only has such fields."""
    match fields:
        case {"s": 1 | -1 as sign, "e": int(exponent), "c": [int(first), *others], **rest} if not rest:
            digits = str(first) + "".join(str(part).zfill(PART) for part in others if isinstance(part, int))
            is_number = len(str(first)) == exponent % PART + 1 and len(digits) <= exponent + 1 <= MOST_DIGITS
            # smaller ones have a form of their own
            if is_number and exponent > PART and len(digits) == len(str(first)) + PART * len(others):
                return int(sign) * int(digits.ljust(exponent + 1, "0"))
    return None


def _is_pair(pair: Any) -> bool:
    return isinstance(pair, list) and len(pair) == 2


def _is_unit(value: Any, tag: str) -> bool:
    return isinstance(value, dict) and value.get("tag") == tag and value.get("value", UNIT) in (*UNITS, {})


def _short(value: Any) -> str:
    text = json.dumps(value)
    return text if len(text) <= 60 else f"{text[:57]}..."
