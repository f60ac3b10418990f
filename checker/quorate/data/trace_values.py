"""Conversion of trace values from data form to Python numbers, strings, lists, sets and dicts.

The list and dict subclasses are hashable, so that they can be set elements. They are created on each access, so
mutating one does not affect the trace.
"""

import enum
from collections.abc import Mapping, Set
from typing import Any

from quorate.data.errors import join_names


class MemberName(str):
    """The name of a node or enum member. It also compares equal to the member: `state.job == Job.TAKEN`."""

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        return str.__eq__(self, other.name if isinstance(other, enum.Enum) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    # Enum members also hash by name.
    __hash__ = str.__hash__


class HashableList(list[Any]):
    """A sequence or bag. It also compares equal to a tuple, because a set literal cannot contain lists."""

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        return list.__eq__(self, list(other) if isinstance(other, tuple) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(tuple(self))


class HashableDict(dict[Any, Any]):
    __slots__ = ()

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(dict.items(self)))


class FieldDict(HashableDict):
    """The variables of a state or the fields of a record or message, read as `state["charges"]` or `state.charges`.

    `message.tag` is the name of a message's type, as in `message.tag == "Vote"`.
    """

    __slots__ = ("_tag",)

    def __init__(self, data: Mapping[str, Any], tag: str | None = None) -> None:
        super().__init__((name, to_python(value)) for name, value in data.items())
        self._tag = tag

    def __getattribute__(self, name: str) -> Any:
        # A variable named `items` or `values` takes precedence over the dict method.
        if name[:1] != "_" and name in self:
            return self[name]
        return super().__getattribute__(name)

    def __getattr__(self, name: str) -> Any:
        if name == "tag" and self._tag is not None:
            return self._tag
        raise AttributeError(f"no variable or field named {name} (available: {join_names(list(self)) or 'none'})")

    def __dir__(self) -> list[str]:
        return [*super().__dir__(), *self]

    def __eq__(self, other: object) -> bool:
        return dict.__eq__(self, other) and (not isinstance(other, FieldDict) or self._tag == other._tag)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = HashableDict.__hash__

    def __repr__(self) -> str:
        if self._tag is None:
            return super().__repr__()
        return f"{self._tag}({', '.join(f'{name}={value!r}' for name, value in dict.items(self))})"


def to_python(data: Any) -> Any:
    """Convert a value from data form (see `quorate.data.trace`) to its Python representation."""
    match data:
        case str():
            return MemberName(data)
        case list():
            return HashableList(map(to_python, data))
        case {"#set": list(elements), **rest} if not rest:
            return frozenset(map(to_python, elements))
        case {"#bag": list(elements), **rest} if not rest:
            return HashableList(map(to_python, elements))
        case {"#map": list(pairs), **rest} if not rest:
            return HashableDict((to_python(key), to_python(value)) for key, value in pairs)
        case {"tag": str(tag), "value": dict(fields), **rest} if not rest:
            return FieldDict(fields, tag)
        case dict():
            return FieldDict(data)
    return data


def message_fields(message: Mapping[str, Any], names: Set[str]) -> Mapping[str, Any]:
    """Return the fields of a user-supplied message, given either nested under "value" or next to "tag". The declared
    field `names` disambiguate a field that is itself called "value"."""
    nested = message.get("value")
    is_data_form = message.keys() == {"tag", "value"}
    if isinstance(nested, Mapping) and ("value" not in names or (is_data_form and nested.keys() <= names)):
        return nested
    return {name: value for name, value in message.items() if name != "tag"}
