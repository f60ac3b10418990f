"""A model's named types as a step on plain objects sees them: as constructors, patterns and collections of objects."""

import functools
from collections.abc import Iterator
from typing import Any

from quorate.language.objects.builders import builder_for
from quorate.language.objects.constant_sets import with_picking_sets
from quorate.language.types import RecordType, Type, UnionType, check_field_names
from quorate.language.types.records import RecordProxyMeta, name_positional_fields


def object_type(kind: Type) -> Any:
    """Return a form of a type whose values are plain objects."""
    # Equal scalar types may have different names, so only the others are cached.
    return _object_type(kind) if builder_for(kind).has_objects else kind


@functools.cache
def _object_type(kind: Type) -> Any:
    if isinstance(kind, RecordType | UnionType):
        return _ObjectClass(kind.describe(), (), {"_kind": kind})
    return _ObjectCollection(kind)


class _ObjectClass(RecordProxyMeta, type):
    """The metaclass of a record or union type, which `isinstance` and `match` accept."""

    def __call__(cls, /, *values: Any, **fields: Any) -> Any:
        kind: Any = cls._kind
        if kind.python_class is not None:
            return with_picking_sets(kind.python_class(*values, **fields))
        if values:
            fields = name_positional_fields(kind.name, kind.fields, values, fields)
        check_field_names(kind.name, kind.fields, fields)
        if kind.is_plain_tuple:
            return tuple(fields.values())
        builder: Any = builder_for(kind)
        record = object.__new__(builder.cls)
        for name in kind.fields:
            setattr(record, name, fields.pop(name))
        return builder._adopted(record, is_unshared=True)

    def __iter__(cls) -> Iterator[Any]:
        return iter(_ObjectCollection(cls._kind))

    def __reversed__(cls) -> Iterator[Any]:
        return reversed(_ObjectCollection(cls._kind))

    def __getitem__(cls, index: Any) -> Any:
        return _ObjectCollection(cls._kind)[index]


class _ObjectCollection:
    """A type as the collection of its values."""

    def __init__(self, kind: Type) -> None:
        self._kind = kind
        self._build = builder_for(kind).build

    def __iter__(self) -> Iterator[Any]:
        return map(self._build, self._kind)

    def __reversed__(self) -> Iterator[Any]:
        return map(self._build, reversed(self._kind))

    def __getitem__(self, index: Any) -> Any:
        return list(map(self._build, self._kind[index])) if isinstance(index, slice) else self._build(self._kind[index])

    def __len__(self) -> int:
        return len(self._kind)

    def __bool__(self) -> bool:
        return True

    def __contains__(self, item: object) -> bool:
        return item in self._kind

    def __repr__(self) -> str:
        return self._kind.describe()
