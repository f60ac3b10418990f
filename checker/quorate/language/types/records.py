"""Record, message and tagged union types, and record values."""

from __future__ import annotations

import functools
import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from quorate.language.types.base import Compound, ModelFault, StatePath, Type


def check_field_names(name: str | None, declared: Mapping[str, Any], given: Mapping[str, Any]) -> None:
    """Raise TypeError unless `given` has exactly the declared fields."""
    if given.keys() != declared.keys():
        mismatched = sorted(given.keys() ^ declared.keys())
        raise TypeError(f"{name} has the fields {', '.join(declared)}; wrong or missing: {', '.join(mismatched)}")


class RecordType(Type):
    """A type with named fields. Call it to construct a value: `self.Entry(term=1, value=v)`."""

    def __init__(self, **fields: Type) -> None:
        self.fields = fields
        self.positions = {name: position for position, name in enumerate(fields)}

    def key(self) -> tuple[Any, ...]:
        return (self.name, tuple(self.fields.items()))

    @property
    def parts(self) -> tuple[Type, ...]:
        return tuple(self.fields.values())

    @property
    def is_tuple(self) -> bool:
        """True for the compiler's type of a tuple with mixed item types, whose fields are named by position."""
        return "0" in self.fields

    def describe(self) -> str:
        return f"tuple[{', '.join(part.describe() for part in self.parts)}]" if self.is_tuple else super().describe()

    @property
    def cardinality(self) -> int:
        return math.prod(field.cardinality for field in self.fields.values())

    def rank(self, value: Any) -> int:
        rank = 0
        for field, item in zip(self.fields.values(), value._items, strict=True):
            rank = rank * field.cardinality + field.rank(item)
        return rank

    def sort_key(self, value: Any) -> Any:
        return tuple(field.sort_key(item) for field, item in zip(self.fields.values(), value._items, strict=True))

    def unrank(self, rank: int) -> RecordValue:
        items: list[Any] = []
        for field in reversed(self.fields.values()):
            rank, digit = divmod(rank, field.cardinality)
            items.append(field.unrank(digit))
        return RecordValue(self, tuple(reversed(items)))

    def uninitialized_value(self) -> RecordValue:
        return RecordValue(self, tuple(field.uninitialized_value() for field in self.fields.values()))

    def __call__(self, /, *values: Any, **fields: Any) -> RecordValue:
        if values:
            fields = name_positional_fields(self.name, self.fields, values, fields)
        check_field_names(self.name, self.fields, fields)
        return RecordValue(self, tuple(kind.check(fields[name]) for name, kind in self.fields.items()))

    def check(self, value: Any) -> RecordValue:
        if not isinstance(value, RecordValue) or value._type.name != self.name:
            raise self._range_fault(value)
        if value._type == self and value._place is None:
            return value
        return self(**dict(zip(value._type.fields, value._items, strict=True)))

    def show(self, value: Any) -> str:
        fields = zip(self.fields.items(), value._items, strict=True)
        # A leading underscore marks a generated type, such as that of a table's rows.
        prefix = "" if self.name is None or self.name.startswith("_") else self.name
        return f"{prefix}({', '.join(f'{name}={kind.show(item)}' for (name, kind), item in fields)})"

    def to_data(self, value: Any) -> Any:
        fields = zip(self.fields.items(), value._items, strict=True)
        return {name: kind.to_data(item) for (name, kind), item in fields}

    def from_data(self, data: Any) -> Any:
        if not isinstance(data, Mapping) or data.keys() != self.fields.keys():
            raise self._range_fault(data)
        return self(**{name: kind.from_data(data[name]) for name, kind in self.fields.items()})

    def __instancecheck__(self, value: object) -> bool:
        """Support `isinstance(m, self.Ask)` in a model."""
        return isinstance(value, RecordValue) and value._type.name == self.name


class MessageType(RecordType):
    """A record type tagged with its name, used as a message or a union variant. `src` and `dst` fields are optional."""

    @property
    def options(self) -> tuple[MessageType, ...]:
        """A tuple of just this type, so that callers can treat it like a union with one variant."""
        return (self,)

    def to_data(self, value: Any) -> Any:
        return {"tag": self.name, "value": super().to_data(value)}

    def from_data(self, data: Any) -> Any:
        if not isinstance(data, Mapping) or data.get("tag") != self.name:
            raise self._range_fault(data)
        return super().from_data(data.get("value"))


class UnionType(Type):
    """A tagged union of record types, such as the messages that a `Network` carries."""

    def __init__(self, options: tuple[Any, ...]) -> None:
        # Each option is a `MessageType`, except that network links are untagged records.
        self.options = options
        self.offsets = {}
        offset = 0
        for option in options:
            self.offsets[option.name] = offset
            offset += option.cardinality
        self._cardinality = offset

    def key(self) -> tuple[Any, ...]:
        return self.options

    @property
    def parts(self) -> tuple[Type, ...]:
        return self.options

    @property
    def fields(self) -> dict[str, Type]:
        """The fields that have the same name and type in every variant."""
        first, *others = self.options
        return {
            name: kind for name, kind in first.fields.items() if all(other.fields.get(name) == kind for other in others)
        }

    @property
    def variant_names(self) -> frozenset[str | None]:
        return frozenset(self.offsets)

    def variant_index(self, name: str | None) -> int:
        return list(self.offsets).index(name)

    def describe(self) -> str:
        return " | ".join(option.describe() for option in self.options)

    def noun_phrase(self) -> str:
        return " or ".join(option.noun_phrase() for option in self.options)

    @property
    def cardinality(self) -> int:
        return self._cardinality

    def rank(self, value: Any) -> int:
        return self.offsets[value._type.name] + int(value._type.rank(value))

    def sort_key(self, value: Any) -> Any:
        return self.offsets[value._type.name], value._type.sort_key(value)

    def unrank(self, rank: int) -> Any:
        for option in self.options:
            if rank < option.cardinality:
                return option.unrank(rank)
            rank -= option.cardinality
        raise IndexError(rank)

    def check(self, value: Any) -> Any:
        for option in self.options:
            if isinstance(value, RecordValue) and value._type.name == option.name:
                return option.check(value)
        raise self._range_fault(value)

    def show(self, value: Any) -> str:
        return str(value._type.show(value))

    def to_data(self, value: Any) -> Any:
        return value._type.to_data(value)

    def from_data(self, data: Any) -> Any:
        for option in self.options:
            if isinstance(data, Mapping) and data.get("tag") == option.name:
                return option.from_data(data)
            if not isinstance(option, MessageType):
                with suppress(ModelFault):
                    return option.from_data(data)
        raise self._range_fault(data)

    def __instancecheck__(self, value: object) -> bool:
        """Support `isinstance(m, self.Request)` for `Request = Ask | Vote`."""
        return any(isinstance(value, option) for option in self.options)


class RecordProxyMeta(type):
    """The metaclass of classes that wrap record and union types, because `match` patterns require real classes."""

    _kind: RecordType | UnionType

    @property  # type: ignore[misc]
    def __class__(cls) -> Any:
        return type(cls._kind)

    def __getattr__(cls, name: str) -> Any:
        return getattr(cls._kind, name)

    def __call__(cls, /, *values: Any, **fields: Any) -> Any:
        return cls._kind(*values, **fields)  # type: ignore[operator]

    def __instancecheck__(cls, value: object) -> bool:
        return cls._kind.__instancecheck__(value)

    def __iter__(cls) -> Iterator[Any]:
        return iter(cls._kind)

    def __len__(cls) -> int:
        return len(cls._kind)

    def __contains__(cls, value: object) -> bool:
        return value in cls._kind

    def __bool__(cls) -> bool:
        return True

    def __eq__(cls, other: object) -> bool:
        return cls is other or cls._kind == other

    def __hash__(cls) -> int:
        return hash(cls._kind)

    def __repr__(cls) -> str:
        return repr(cls._kind)


@functools.cache
def as_pattern_class(kind: RecordType | UnionType) -> RecordProxyMeta:
    """Wrap a record or union type in a class that `match` statements accept."""
    return RecordProxyMeta(kind.describe(), (), {"_kind": kind})


class RecordValue(Compound):
    """A record or message whose fields are attributes."""

    __slots__ = ()
    _items: tuple[Any, ...]

    def __init__(self, record_type: RecordType, items: tuple[Any, ...], path: StatePath | None = None) -> None:
        put = object.__setattr__
        put(self, "_type", record_type)
        put(self, "_items", items)
        put(self, "_place", path)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__") or name not in self._type.fields:
            raise AttributeError(f"{self._type.name or 'the record'} has no field {name!r}")
        return self._read_component(name)

    def __setattr__(self, name: str, value: Any) -> None:
        if name not in self._type.fields:
            raise AttributeError(f"{self._type.name or 'the record'} has no field {name!r}")
        self._update(lambda current: current._with_component(name, value))

    def _component(self, key: Any) -> Any:
        return self._items[self._type.positions[key]]

    def _with_component(self, key: Any, new: Any) -> RecordValue:
        position = self._type.positions[key]
        # Check the field now, because `RecordType.check` trusts a record that already has the right type.
        checked = self._type.fields[key].check(new)
        return RecordValue(self._type, (*self._items[:position], checked, *self._items[position + 1 :]))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, RecordValue) and self._type == other._type and self._items == other._items

    __hash__ = Compound.__hash__


def name_positional_fields(
    record: str | None, declared: Iterable[str], values: Sequence[Any], keywords: Mapping[str, Any]
) -> dict[str, Any]:
    """Return a constructor's arguments by name. Raises TypeError if there are too many, or a field is given twice."""
    fields = {**dict(zip(declared, values, strict=False)), **keywords}
    if len(fields) < len(values) + len(keywords):
        raise TypeError(f"{record} takes each of its fields once: {', '.join(declared)}")
    return fields
