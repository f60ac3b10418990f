"""Compares what is seen of a program with a state of its model: plain JSON, and only in part."""

from __future__ import annotations

import enum
import marshal
from collections.abc import Iterator, Mapping
from typing import Any

from quorate.data.trace import Data
from quorate.data.trace_values import Fields, fields_of, plain


def mismatches(data: Mapping[str, Data], observed: Mapping[str, Any]) -> Iterator[str]:
    """The names in `observed` whose value is not the one in `data`: names that it does not mention may have any.

    `data` is in data form (see `quorate.data.trace`). What is seen is plain JSON: a map is an object with the keys
    that are known (`{"s1": 3}`), a record or message an object with the fields that are known, a set or bag a list in
    any order, an enum member or node its name. The data form itself is understood too.
    """
    return (name for name, value in observed.items() if name not in data or not fits(data[name], value))


def fits(data: Data, observed: Any) -> bool:
    """True if a value is what was seen of it; `...` was not seen."""
    if observed is ...:
        return True
    observed = simple(observed)
    match data:
        case {"#map": list(pairs), **rest} if not rest:
            known = {str(key): value for key, value in pairs}
            return isinstance(observed, Mapping) and not any(
                mismatches(known, {str(key): value for key, value in observed.items()})
            )
        case {"#set": list(items), **rest} | {"#bag": list(items), **rest} if not rest:
            return isinstance(observed, list | tuple | set | frozenset) and _as_bags(items, list(observed))
        case {"tag": str(tag), "value": dict(fields), **rest} if not rest:
            if not isinstance(observed, Mapping) or observed.get("tag", tag) != tag:
                return False
            return not any(mismatches(fields, fields_of(observed, fields.keys())))
        case dict():
            return isinstance(observed, Mapping) and not any(mismatches(data, observed))
        case list():
            same = isinstance(observed, list | tuple) and len(data) == len(observed)
            return same and all(fits(one, other) for one, other in zip(data, observed, strict=True))
        case _:
            # 1 is not True, though Python says so
            return type(data) is type(observed) and bool(data == observed)


def differences(name: str, data: Data, observed: Any) -> Iterator[tuple[str, Any, Any]]:
    """The parts in which a value is not as it was seen: their names, such as `busy[w1]`, what was seen, and the value.
    Both are plain Python."""
    observed, parts = simple(observed), dict[str, tuple[str, Data]]()
    match data:
        case {"#map": list(pairs), **rest} if not rest:
            parts = {str(key): (f"{name}[{key}]", value) for key, value in pairs}
        case dict() if not data.keys() & {"#set", "#bag", "tag"}:
            parts = {key: (f"{name}.{key}", value) for key, value in data.items()}
    if not isinstance(observed, Mapping) or not {str(key) for key in observed} <= parts.keys():
        yield name, plain(observed), plain(data)
        return
    for key, value in observed.items():
        part, own = parts[str(key)]
        if not fits(own, value):
            yield from differences(part, own, value)


def simple(observed: Any) -> Any:
    """Anything that was seen as plain JSON, be it in data form or as `quorate.data.trace_values` gives it."""
    if observed.__class__ is dict and len(observed) > 1:
        # a message most often
        return observed
    match observed:
        case str():
            return str(observed)
        case enum.Enum():
            return observed.name
        case Fields():
            kind = getattr(observed, "tag", None)
            return ({} if kind is None else {"tag": kind}) | dict(observed)
        case {"#map": list(pairs), **rest} if not rest:
            return {str(key): value for key, value in pairs}
        case {"#set": list(items), **rest} | {"#bag": list(items), **rest} if not rest:
            return items
    return observed


def _as_bags(items: list[Data], observed: list[Any]) -> bool:
    """True if each item can be given to something that was seen, one to one."""
    if len(items) != len(observed):
        return False
    if not observed:
        return True
    first, *others = observed
    rests = ((item, items[:number] + items[number + 1 :]) for number, item in enumerate(items))
    return any(fits(item, first) and _as_bags(rest, others) for item, rest in rests)


def as_key(observed: Any) -> bytes | str:
    """The same for what is seen twice, and for nothing that differs in what it fits: a key for what was found out."""
    try:
        # in version 0 equal values are equal bytes
        return marshal.dumps(observed, 0)
    except ValueError:
        return repr(observed)
