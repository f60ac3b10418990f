"""Matching of a partial JSON observation of a program against a state of its model."""

import enum
import marshal
from collections.abc import Iterator, Mapping
from typing import Any

from quorate.data.trace import Data
from quorate.data.trace_values import FieldDict, message_fields, to_python


def mismatched_names(data: Mapping[str, Data], observed: Mapping[str, Any]) -> Iterator[str]:
    """Yield the names in `observed` whose values do not match `data`. Names that it omits may have any value.

    `data` is in data form (see `quorate.data.trace`). `observed` is in data form or plain JSON. In JSON, a map, record
    or message is an object with the known keys or fields (`{"s1": 3}`), a set or bag is a list in any order, and an
    enum member or node is its name.
    """
    return (name for name, value in observed.items() if name not in data or not partially_matches(data[name], value))


def partially_matches(data: Data, observed: Any) -> bool:
    """Return True if a value is consistent with a partial observation of it. `...` matches any value."""
    if observed is ...:
        return True
    observed = normalize_observation(observed)
    match data:
        case {"#map": list(pairs), **rest} if not rest:
            entries = {str(key): value for key, value in pairs}
            return isinstance(observed, Mapping) and not any(
                mismatched_names(entries, {str(key): value for key, value in observed.items()})
            )
        case {"#set": list(items), **rest} | {"#bag": list(items), **rest} if not rest:
            return isinstance(observed, list | tuple | set | frozenset) and _match_unordered(items, list(observed))
        case {"tag": str(tag), "value": dict(fields), **rest} if not rest:
            if not isinstance(observed, Mapping) or observed.get("tag", tag) != tag:
                return False
            return not any(mismatched_names(fields, message_fields(observed, fields.keys())))
        case dict():
            return isinstance(observed, Mapping) and not any(mismatched_names(data, observed))
        case list():
            same_size = isinstance(observed, list | tuple) and len(data) == len(observed)
            return same_size and all(partially_matches(item, seen) for item, seen in zip(data, observed, strict=True))
        case _:
            # Compare the types too, because 1 == True in Python.
            return type(data) is type(observed) and bool(data == observed)


def mismatched_parts(name: str, data: Data, observed: Any) -> Iterator[tuple[str, Any, Any]]:
    """Yield (path, observed, actual), with plain Python values, for each part such as `busy[w1]` that mismatches."""
    observed, parts = normalize_observation(observed), dict[str, tuple[str, Data]]()
    match data:
        case {"#map": list(pairs), **rest} if not rest:
            parts = {str(key): (f"{name}[{key}]", value) for key, value in pairs}
        case dict() if not data.keys() & {"#set", "#bag", "tag"}:
            parts = {key: (f"{name}.{key}", value) for key, value in data.items()}
    if not isinstance(observed, Mapping) or not {str(key) for key in observed} <= parts.keys():
        yield name, to_python(observed), to_python(data)
        return
    for key, value in observed.items():
        path, actual = parts[str(key)]
        if not partially_matches(actual, value):
            yield from mismatched_parts(path, actual, value)


def normalize_observation(observed: Any) -> Any:
    """Convert the outermost level of a value in data form, or from `quorate.data.trace_values`, to plain JSON."""
    if observed.__class__ is dict and len(observed) > 1:
        # Fast path, mostly for messages.
        return observed
    match observed:
        case str():
            return str(observed)
        case enum.Enum():
            return observed.name
        case FieldDict():
            tag = getattr(observed, "tag", None)
            return ({} if tag is None else {"tag": tag}) | dict(observed)
        case {"#map": list(pairs), **rest} if not rest:
            return {str(key): value for key, value in pairs}
        case {"#set": list(items), **rest} | {"#bag": list(items), **rest} if not rest:
            return items
    return observed


def _match_unordered(items: list[Data], observed: list[Any]) -> bool:
    """Return True if the items can be matched one-to-one with the observations."""
    if len(items) != len(observed):
        return False
    free, owners = list(range(len(items))), dict[int, Any]()

    def augment_matching(observation: Any, visited: set[int]) -> bool:
        """Try to match an observation with an item, reassigning earlier matches along an augmenting path."""
        index = next((index for index in free if partially_matches(items[index], observation)), None)
        if index is not None:
            free.remove(index)
            owners[index] = observation
            return True
        for index in list(owners):
            if index not in visited and partially_matches(items[index], observation):
                visited.add(index)
                if augment_matching(owners[index], visited):
                    owners[index] = observation
                    return True
        return False

    return all(augment_matching(observation, set()) for observation in observed)


def observation_key(observed: Any) -> bytes | str:
    """Return a cache key that two observations share only if they match the same values."""
    try:
        # Version 0 has no back-references, so equal values serialize to equal bytes.
        return marshal.dumps(observed, 0)
    except ValueError:
        return repr(observed)
