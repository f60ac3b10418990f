"""Import of Informal Trace Format (ITF) traces written by Quorate (see `itf`), Apalache or Quint."""

import json
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from quorate.data.trace import Data, StepData, Trace
from quorate.execution.trace_files.trace_file import MAX_NESTING_DEPTH, metadata_from_data, read_field, read_strings
from quorate.execution.trace_files.version_1 import mark_former_node_names

ACTION_VAR, PICKS_VAR = "mbt::actionTaken", "mbt::nondetPicks"
UNIT: Mapping[str, Any] = {"#tup": []}

# The encodings that other tools use for the payload of a variant that has none.
UNIT_FORMS = (UNIT, "U_OF_UNIT", {"tag": "UNIT"}, {"tag": "UNIT", "value": UNIT})
# A value of an uninterpreted type, as Apalache writes it: s1_OF_SERVER.
UNINTERPRETED_VALUE = re.compile(r"(.+)_OF_([A-Z_][A-Z0-9_]*)")
# An uninterpreted type in `varTypes`. The lookahead excludes field and variant names.
UNINTERPRETED_TYPE = re.compile(r"\b[A-Z_][A-Z0-9_]*\b(?!\s*[:(])")
# Older releases of Quint write a large integer as limbs of 14 decimal digits.
LIMB_DIGITS, MAX_DIGITS = 14, 1000


def trace_from_itf(data: Any) -> Trace:
    """Parse ITF data into a trace. Raises ValueError with a description of any malformed part.

    A trace from another tool gets the kind "run", which claims no violation. Its tuples become sequences, its variants
    without a payload become enum members, and `Some(x)` becomes `x`.
    """
    meta = read_field(data, "#meta", dict, optional=True) or {}
    quorate_meta = _read_quorate_meta(meta)
    types = read_field(meta, "varTypes", dict, optional=True)
    reader = _ItfReader(foreign=quorate_meta is None, sorts=None if types is None else set(_uninterpreted_types(types)))
    names = [name for name in reader.read_names(data, "vars") if name not in (ACTION_VAR, PICKS_VAR)]
    parameters = [name for name in reader.read_names(data, "params") if name not in names]
    states = read_field(data, "states", list)
    if not states:
        raise ValueError("it has no states")
    steps = [reader.read_step(state, index, names) for index, state in enumerate(states)]
    quorate_meta = quorate_meta or {"kind": "run"}
    loop = read_field(data, "loop", int, optional=True)
    if loop is not None and not 0 <= loop < len(steps):
        raise ValueError(f"its loop starts at states[{loop}], but it has {len(steps)} states")
    closing_step = read_field(quorate_meta, "back", dict, optional=True)
    is_open = reader.foreign and loop is not None and loop < len(steps) - 1 and steps[loop].state != steps[-1].state
    if loop is not None and (closing_step is not None or is_open):
        steps.append(replace(reader.read_action(closing_step or {}, len(steps)), state=steps[loop].state))
    trace = Trace(
        model=read_field(meta, "source", str, optional=True) or "?",
        parameters={name: reader.read_field(states[0], name, "state 1") for name in parameters},
        steps=tuple(steps),
        loop=loop,
        **metadata_from_data(quorate_meta),
    )
    # An ITF file without a version may be an export of version 1, or another tool's answer to one.
    return mark_former_node_names(trace) if quorate_meta.get("version", 1) == 1 else trace


def _read_quorate_meta(meta: Mapping[str, Any]) -> Any:
    """Return the object that a `#meta` holds as JSON text under `quorate`, or None. Up to 1.6, it was not encoded."""
    if isinstance(text := meta.get("quorate"), str):
        try:
            meta = {"quorate": json.loads(text)}
        except RecursionError, ValueError:
            raise ValueError('"quorate" in "#meta" is not valid JSON') from None
    return read_field(meta, "quorate", dict, optional=True)


class _ItfReader:
    """A decoder of ITF values. `foreign` marks a file from another tool, whose values get the closest Quorate types."""

    def __init__(self, *, foreign: bool, sorts: Collection[str] | None = None) -> None:
        """`sorts` are the names of the uninterpreted types, or None if the file does not declare its types."""
        self.foreign, self.sorts = foreign, sorts

    def read_names(self, data: Mapping[str, Any], key: str) -> list[str]:
        names = read_field(data, key, list, optional=key == "params") or []
        if not all(isinstance(name, str) for name in names):
            raise ValueError(f'"{key}" is not a list of strings')
        return list(names)

    def read_step(self, state: Any, index: int, names: list[str]) -> StepData:
        context = f"states[{index}]"
        if not isinstance(state, dict):
            raise ValueError(f"{context} is not an object")
        values = {name: self.read_field(state, name, context) for name in names}
        return replace(self.read_action(state, index), state=self.strip_module_paths(values))

    def strip_module_paths(self, values: dict[str, Data]) -> dict[str, Data]:
        """Shorten another tool's qualified names, such as `main::count::n` to `n`, unless they would then collide."""
        names = [name.rpartition("::")[2] for name in values]
        return (
            dict(zip(names, values.values(), strict=True)) if self.foreign and len(set(names)) == len(names) else values
        )

    def read_action(self, state: Mapping[str, Any], index: int) -> StepData:
        """Decode the step that led to a state, leaving the step's `state` empty."""
        context = f"states[{index}]"
        if not self.foreign:
            meta = read_field(state, "#meta", dict, optional=True) or state
            meta = _read_quorate_meta(meta) or meta
            arguments = read_field(meta, "arguments", dict)
            sent = read_field(meta, "sent", list, optional=True) or []
            read = read_field(meta, "read", list, optional=True) or []
            return StepData(
                read_field(meta, "action", str, optional=True),
                {name: self.read_field(arguments, name, context) for name in arguments},
                {},
                node=read_field(meta, "node", str, optional=True),
                received=self.read_field(meta, "received", context) if "received" in meta else None,
                sent=tuple(self.read_value(message, f"{context}: sent", MAX_NESTING_DEPTH) for message in sent),
                read=tuple(self.read_value(message, f"{context}: read", MAX_NESTING_DEPTH) for message in read),
                actor=read_field(meta, "actor", str, optional=True) or "",
                failure=read_field(meta, "failure", str, optional=True),
                is_tick=read_field(meta, "is_tick", bool, optional=True) or False,
                is_guess=read_field(meta, "is_guess", bool, optional=True) or False,
                milestones=read_strings(meta, "milestones"),
                bystanders=read_strings(meta, "bystanders"),
                ignored_because=read_field(meta, "ignored_because", str, optional=True) or "",
                copied_from=read_field(meta, "copied_from", str, optional=True) or "",
            )
        action = read_field(state, ACTION_VAR, str, optional=True)
        picks = read_field(state, PICKS_VAR, dict, optional=True) or {}
        chosen = {name: value for name, value in picks.items() if not _is_unit_variant(value, "None")}
        # The first state is initial, whatever the other tool calls its init action.
        return (
            StepData(None, {}, {})
            if index == 0
            else StepData(
                (action or "").rpartition("::")[2] or None,
                self.strip_module_paths({name: self.read_field(chosen, name, context) for name in chosen}),
                {},
            )
        )

    def read_field(self, state: Mapping[str, Any], name: str, context: str) -> Data:
        if name not in state:
            raise ValueError(f"{context} has no value for {name}")
        return self.read_value(state[name], f"{context}: {name}", MAX_NESTING_DEPTH)

    def read_value(self, value: Any, context: str, depth: int) -> Data:
        if depth == 0:
            raise ValueError(f"{context} is nested too deeply")

        def read_nested(item: Any) -> Data:
            return self.read_value(item, context, depth - 1)

        match value:
            case str() if (
                self.foreign
                and (parts := UNINTERPRETED_VALUE.fullmatch(value))
                and self.is_uninterpreted(parts[2], parts[1])
            ):
                return parts[1]
            case bool() | int() | str():
                return value
            case {"#bigint": str(digits), **rest} if not rest and re.fullmatch(r"-?[0-9]+", digits):
                return int(digits)
            case list() | {"#tup": list()}:
                return list(map(read_nested, value if isinstance(value, list) else value["#tup"]))
            case {"#set": list(items), **rest} if not rest:
                return {"#set": list(map(read_nested, items))}
            case {"#map": list(pairs), **rest} if not rest and all(map(_is_pair, pairs)):
                return {"#map": [list(map(read_nested, pair)) for pair in pairs]}
            case {"tag": str(tag), "value": payload, **rest} if not rest:
                return self.read_variant(tag, payload, read_nested, context)
            case dict() if not any(name.startswith("#") for name in value):
                fields = {name: read_nested(item) for name, item in value.items()}
                number = _decode_legacy_bigint(fields) if self.foreign else None
                return fields if number is None else number
            case {"#unserializable": text}:
                raise ValueError(f"{context} is marked as unserializable: {text}")
        raise ValueError(f"{context} has a value in an unknown format: {_abbreviate(value)}")

    def is_uninterpreted(self, sort: str, value: str) -> bool:
        """Return True if a string like `a_OF_NODE` is a value of an uninterpreted type, unlike `OUT_OF_STOCK`."""
        return not value.isupper() if self.sorts is None else sort in self.sorts

    def read_variant(self, tag: str, payload: Any, read_nested: Any, context: str) -> Data:
        if payload == UNIT or (self.foreign and payload in UNIT_FORMS):
            return None if tag == "None" else tag
        if self.foreign and tag in ("Some", "None"):
            # Older releases of Quint wrote an empty record as the payload of None.
            return read_nested(payload) if tag == "Some" else None
        match payload:
            case {"#map": list(pairs), **rest} if tag == "Bag" and not rest and all(map(_is_pair, pairs)):
                counted = [(read_nested(item), read_nested(count)) for item, count in pairs]
                if all(type(count) is int and 0 < count <= 4096 for _, count in counted):
                    return {"#bag": [item for item, count in counted for _ in range(count)]}
                raise ValueError(f"{context} is a bag with invalid multiplicities")
        return {"tag": tag, "value": read_nested(payload)}


def _uninterpreted_types(types: Mapping[str, Any]) -> Iterator[str]:
    for annotation in types.values():
        yield from UNINTERPRETED_TYPE.findall(str(annotation))


def _decode_legacy_bigint(fields: Mapping[str, Data]) -> int | None:
    """Decode older Quint's form of a large integer (sign, exponent, limbs); return None for any other record."""
    match fields:
        case {"s": 1 | -1 as sign, "e": int(exponent), "c": [int(first), *limbs], **rest} if not rest:
            digits = str(first) + "".join(str(limb).zfill(LIMB_DIGITS) for limb in limbs if isinstance(limb, int))
            is_number = len(str(first)) == exponent % LIMB_DIGITS + 1 and len(digits) <= exponent + 1 <= MAX_DIGITS
            # Quint writes smaller integers in a different form.
            if is_number and exponent > LIMB_DIGITS and len(digits) == len(str(first)) + LIMB_DIGITS * len(limbs):
                return int(sign) * int(digits.ljust(exponent + 1, "0"))
    return None


def _is_pair(pair: Any) -> bool:
    return isinstance(pair, list) and len(pair) == 2


def _is_unit_variant(value: Any, tag: str) -> bool:
    return isinstance(value, dict) and value.get("tag") == tag and value.get("value", UNIT) in (*UNIT_FORMS, {})


def _abbreviate(value: Any) -> str:
    text = json.dumps(value)
    return text if len(text) <= 60 else f"{text[:57]}..."


def is_itf(data: Any) -> bool:
    """Return True if parsed JSON looks like an ITF trace."""
    return isinstance(data, dict) and "vars" in data and "states" in data
