"""The correspondence between a symbolic value and a native one, scalar by scalar."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Any

import z3

from quorate.analyses.prove.parameterized.collection_encodings import HOW_OFTEN
from quorate.analyses.prove.parameterized.signature import World
from quorate.analyses.prove.parameterized.validation.evaluator import Environment
from quorate.analyses.prove.parameterized.validation.terms import PlainTerm, TermConverter
from quorate.analyses.prove.parameterized.values import Value, each_kind, fresh
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

Scalar = tuple[PlainTerm, Environment, Any]
"""A term, the values of its variables, and the value that it should have."""
Probes = Callable[[Type], Sequence[Any]]
"""Returns native values of an element type at which to read a set or bag, besides its own elements."""
OnCollection = Callable[[Type, Any], None]
"""Is called for each native collection that is used as a key or element, and so is a value of a z3 sort."""


class ValueView:
    """A symbolic value of a type, with a variable for each key and position in it. It is built once for all samples."""

    def __init__(
        self, world: World, terms: TermConverter, kind: Type, value: Value, variables: Sequence[Any] = ()
    ) -> None:
        self.world, self.kind = world, kind

        def view(part: Type, symbolic: Value, more: Sequence[Any] = ()) -> ValueView:
            return ValueView(world, terms, part, symbolic, [*variables, *more])

        self.term: PlainTerm | None = None
        self.parts: list[ValueView] = []
        self.keys: list[Value] = []
        """For a map, set or bag, the symbolic key of each part. For a union, the position of each part's type."""
        if value is None:
            return  # the content of an option that is always None
        match kind:
            case BoolType() | IntType() | EnumType() | NodeType():
                self.term = terms.of(value, variables)
            case OptionType():
                self.parts = [view(BoolType(), value.present), view(kind.of, value.value)]
            case RecordType():
                self.parts = [view(*field) for field in zip(kind.fields.values(), value, strict=True)]
            case UnionType():
                self.parts = [view(HOW_OFTEN, value.kind)]
                for _, position, fields in each_kind(value):
                    self.keys.append(position)
                    self.parts.append(view(kind.options[position], fields))
            case SeqType():
                place = fresh("place", z3.IntSort())
                self.parts = [view(HOW_OFTEN, value.length), view(kind.element, value.at(place), [place])]
            case MapType() | SetType() | BagType():
                keys, values = _signature(kind)
                for more, _, key in world.of(keys).every():
                    self.keys.append(key)
                    self.parts.append(view(values, value(key), more))
            case _:
                raise NotImplementedError(kind)

    def leaves(self) -> Iterator[ValueView]:
        """Yield the scalar parts."""
        if self.term is not None:
            yield self
        for part in self.parts:
            yield from part.leaves()

    def scalars(self, native: Any, probes: Probes, found: OnCollection, env: Environment = ()) -> Iterator[Scalar]:
        """Yield what each term must evaluate to if the symbolic value equals a native one.

        A tag, a length or a presence flag precedes the parts that exist only if it is right.
        """
        kind, parts = self.kind, self.parts
        if self.term is not None:
            yield self.term, env, _scalar(kind, native)
            return
        pairs: list[tuple[ValueView, Any, Environment]] = []
        match kind:
            case OptionType():
                pairs = [(parts[0], native is not None, ()), *([] if native is None else [(parts[1], native, ())])]
            case RecordType():
                pairs = [(part, field, ()) for part, field in zip(parts, native._items, strict=True)]
            case UnionType():
                position = kind.position(native._type.name)
                pairs = [(parts[0], position, ())]
                pairs += [(part, native, ()) for key, part in zip(self.keys, parts[1:], strict=True) if key == position]
            case SeqType():
                pairs = [(parts[0], len(native), ()), *((parts[1], item, (i,)) for i, item in enumerate(native))]
            case MapType() | SetType() | BagType():
                keys = _signature(kind)[0]
                for key, value in _entries(kind, native, probes):
                    matches = (self._match(keys, symbolic, key, found) for symbolic in self.keys)
                    pairs.append(next((p, value, m) for p, m in zip(parts, matches, strict=True) if m is not None))
            case _:
                raise NotImplementedError(kind)
        for part, value, more in pairs:
            yield from part.scalars(value, probes, found, env + more)

    def _match(self, kind: Type, symbolic: Value, native: Any, found: OnCollection) -> Environment | None:
        """Return the values of a symbolic key's variables that make it a native key, or None if the shapes differ."""
        parts: list[tuple[Type, Value, Any]]
        match kind:
            case IntType() | NodeType():
                return (_scalar(kind, native),)
            case BoolType():
                return () if symbolic is native else None
            case EnumType():
                return () if symbolic is self.world.of(kind).members[kind.rank(native)] else None
            case OptionType():
                if symbolic.present is (native is None):
                    return None
                parts = [] if native is None else [(kind.of, symbolic.value, native)]
            case RecordType():
                parts = list(zip(kind.fields.values(), symbolic, native._items, strict=True))
            case UnionType():
                if kind.options[symbolic.kind].name != native._type.name:
                    return None
                parts = [(kind.options[symbolic.kind], symbolic.fields, native)]
            case SeqType() if self.world.of(kind).is_short:
                if symbolic.length != len(native):
                    return None
                parts = [(kind.element, symbolic.at(place), item) for place, item in enumerate(native)]
            case SeqType() | MapType() | SetType() | BagType():
                found(kind, native)
                return (native,)
            case _:
                raise NotImplementedError(kind)
        env: Environment = ()
        for part in parts:
            if (more := self._match(*part, found)) is None:
                return None
            env += more
        return env


def _signature(kind: MapType | SetType | BagType) -> tuple[Type, Type]:
    """Return the argument and result type of the function that encodes a collection."""
    if isinstance(kind, MapType):
        return kind.key_type, kind.value_type
    return kind.element, BoolType() if isinstance(kind, SetType) else HOW_OFTEN


def _entries(kind: MapType | SetType | BagType, native: Any, probes: Probes) -> list[tuple[Any, Any]]:
    if isinstance(kind, MapType):
        return list(zip(native, native._items, strict=True))
    items = dict.fromkeys([*native, *probes(native._type.element)])
    return [(item, item in native._items if isinstance(kind, SetType) else native.count(item)) for item in items]


def _scalar(kind: Type, native: Any) -> Any:
    return native.index if isinstance(kind, NodeType) else native.name if isinstance(kind, EnumType) else native
