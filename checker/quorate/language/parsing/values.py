"""What people, logs and other tools mean by a value, once its type is known: `"1"`, `1.0`, `W1`, `Role.LEADER`.

This is the one way to read a value that has not been made by the model: parameters and steps that somebody types,
suites, logs and what real code reports, and traces of other tools.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Mapping, Set
from typing import Any, TypeAlias

from quorate.data.lenient_parsing import member_meant, name_meant, number_meant, truth_meant
from quorate.data.trace import Data
from quorate.data.trace_values import fields_of
from quorate.language.parsing.steps import PrintedCall, value_printed
from quorate.language.types import (
    BoolType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NetworkType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

NOTHING = ("none", "null", "")
"""How an absent option is written, in small letters."""


class MeansNothingError(ValueError):
    """A value of a type was wanted, and this is none."""

    def __init__(self, given: Any, kind: Type) -> None:
        super().__init__(f"{given} is no {kind.describe()}")


def node_meant(kind: NodeType, given: Any) -> str | None:
    """The name of the node that is meant by its name, whatever the case."""
    return name_meant(str(given), map(kind.label, range(kind.n)))


NodeReader: TypeAlias = Callable[[NodeType, Any], str | None]
"""Finds the node that is meant: programs have ids of their own."""


def meaning(kind: Type, given: Any, node: NodeReader = node_meant) -> Data:
    """The value that is meant, in data form (see `quorate.data.trace`).

    It may be known in part only: `...` stands for any value, and a record or map has the parts that were given. Numbers
    may be out of range: whoever asks says what that means. Raises MeansNothingError.
    """
    if given is ...:
        return given
    if isinstance(given, enum.Enum) and not isinstance(kind, EnumType):
        given = given.name
    if isinstance(given, str) and not isinstance(kind, BoolType | IntType | EnumType | NodeType | OptionType):
        given = _parsed(given, kind)
    found = _meaning(kind, given, node)
    if found is None and not isinstance(kind, OptionType):
        raise MeansNothingError(given, kind)
    return found


def as_meant(kind: Type, given: Any, node: NodeReader = node_meant) -> Any:
    """The same; but what means nothing stays as it is."""
    try:
        return meaning(kind, given, node)
    except MeansNothingError:
        return given


def _parsed(text: str, kind: Type) -> Any:
    try:
        return value_printed(text)
    except ValueError:
        raise MeansNothingError(text, kind) from None


def _meaning(kind: Type, given: Any, node: NodeReader) -> Data:
    match kind:
        case BoolType():
            return truth_meant(given)
        case IntType():
            return number_meant(given)
        case EnumType():
            return member_meant(kind.enum, given)
        case NodeType():
            return node(kind, given)
        case OptionType():
            return _option(kind, given, node)
        case UnionType():
            return _union(kind, given, node)
        case RecordType():
            return _record(kind, given, node)
        case MapType():
            return _map(kind, given, node)
        case NetworkType():
            return meaning(kind.contents, given, node)
    of: Type = kind.element  # type: ignore[attr-defined]
    items = [meaning(of, one, node) for one in _items(kind, given)]
    if isinstance(kind, SeqType):
        return items
    return {"#set" if isinstance(kind, SetType) else "#bag": items}


def _option(kind: OptionType, given: Any, node: NodeReader) -> Data:
    if given is None:
        return None
    try:
        return meaning(kind.of, given, node)
    except MeansNothingError:
        if isinstance(given, str) and given.strip().lower() in NOTHING:
            return None
        raise


def _union(kind: UnionType, given: Any, node: NodeReader) -> Data:
    for option in kind.options:
        try:
            return meaning(option, given, node)
        except MeansNothingError:
            continue
    return None


def _record(kind: RecordType, given: Any, node: NodeReader) -> Data:
    """The fields that were given; those of a message with its type."""
    tag, known = None, list(kind.fields)
    if isinstance(given, PrintedCall):
        tag, fields = given.name or None, {**dict(zip(known, given.positional, strict=False)), **dict(given.named)}
        if len(given.positional) > len(known):
            return None
    elif isinstance(given, Mapping):
        fields = dict(given)
        if isinstance(kind, MessageType):
            tag, fields = given.get("tag"), dict(fields_of(given, kind.fields.keys()))
    else:
        return None
    if not fields.keys() <= kind.fields.keys() or (tag is not None and tag != kind.name):
        return None
    found = {name: meaning(kind.fields[name], value, node) for name, value in fields.items()}
    return {"tag": kind.name, "value": found} if isinstance(kind, MessageType) else found


def _map(kind: MapType, given: Any, node: NodeReader) -> Data:
    match given:
        case {"#map": list(pairs), **rest} if not rest:
            pass
        case {"#set": [], **rest} if not rest:
            pairs = []
        case Mapping():
            pairs = list(given.items())
        case _:
            return None
    key, value = kind.key_type, kind.value_type
    return {"#map": [[meaning(key, one, node), meaning(value, other, node)] for one, other in pairs]}


def _items(kind: Type, given: Any) -> Iterable[Any]:
    match given:
        case {"#set": list(items), **rest} | {"#bag": list(items), **rest} if not rest:
            return items
        case list() | tuple() | Set():
            return given
    raise MeansNothingError(given, kind)
