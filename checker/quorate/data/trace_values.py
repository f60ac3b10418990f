"""The values of a trace as plain Python: numbers, names, lists, sets and dicts.

A set may have any of them as elements, so that lists and dicts are hashable here. They are made anew each time that a
trace is asked for them: changing one changes no trace.
"""

from __future__ import annotations

import enum
from collections.abc import Mapping, Set
from typing import Any

from quorate.data.errors import listed


class Name(str):
    """The name of a node or of a member of an enumeration. It equals that member, too: `state.job == Job.TAKEN`."""

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        return str.__eq__(self, other.name if isinstance(other, enum.Enum) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    # an enumeration hashes its members by their names, too
    __hash__ = str.__hash__


class Items(list[Any]):
    """A sequence, or what is in a bag. It equals a tuple, too: a set that one writes has no lists."""

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        return list.__eq__(self, list(other) if isinstance(other, tuple) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(tuple(self))


class Table(dict[Any, Any]):
    """A map."""

    __slots__ = ()

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(dict.items(self)))


class Fields(Table):
    """The variables of a state, or the fields of a record or message: `state["charges"]`, or `state.charges`.

    `message.tag` is the type of a message, as in `message.tag == "Vote"`.
    """

    __slots__ = ("_tag",)

    def __init__(self, data: Mapping[str, Any], tag: str | None = None) -> None:
        super().__init__((name, plain(value)) for name, value in data.items())
        self._tag = tag

    def __getattribute__(self, name: str) -> Any:
        # a variable may be called `items` or `values`, and is meant by those who ask for it
        if name[:1] != "_" and name in self:
            return self[name]
        return super().__getattribute__(name)

    def __getattr__(self, name: str) -> Any:
        if name == "tag" and self._tag is not None:
            return self._tag
        raise AttributeError(f"there is no {name} here, only {listed(list(self)) or 'nothing'}")

    def __dir__(self) -> list[str]:
        return [*super().__dir__(), *self]

    def __eq__(self, other: object) -> bool:
        return dict.__eq__(self, other) and (not isinstance(other, Fields) or self._tag == other._tag)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = Table.__hash__

    def __repr__(self) -> str:
        if self._tag is None:
            return super().__repr__()
        return f"{self._tag}({', '.join(f'{name}={value!r}' for name, value in dict.items(self))})"


def plain(data: Any) -> Any:
    """A value in data form (see `quorate.data.trace`) as plain Python."""
    match data:
        case str():
            return Name(data)
        case list():
            return Items(map(plain, data))
        case {"#set": list(elements), **rest} if not rest:
            return frozenset(map(plain, elements))
        case {"#bag": list(elements), **rest} if not rest:
            return Items(map(plain, elements))
        case {"#map": list(pairs), **rest} if not rest:
            return Table((plain(key), plain(value)) for key, value in pairs)
        case {"tag": str(tag), "value": dict(fields), **rest} if not rest:
            return Fields(fields, tag)
        case dict():
            return Fields(data)
    return data


def fields_of(message: Mapping[str, Any], names: Set[str]) -> Mapping[str, Any]:
    """The fields of a message that somebody gives, in data form or beside its `tag`. `names` are all that it has: one
    may be called `value`."""
    inner = message.get("value")
    # in data form there is nothing beside the two
    is_whole = message.keys() == {"tag", "value"}
    if isinstance(inner, Mapping) and ("value" not in names or (is_whole and inner.keys() <= names)):
        return inner
    return {name: value for name, value in message.items() if name != "tag"}
