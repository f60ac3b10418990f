"""The construction of plain Python objects from the values of the state. `Type.check` converts them back."""

import copy
import functools
import operator
import sys
from collections.abc import Callable, Iterator, Mapping, MutableMapping
from typing import Any

from quorate.language.objects.cells import immutable_fields
from quorate.language.objects.containers import PlainBag, PlainDict, PlainFrozenSet, PlainList, PlainSet, PlainTuple
from quorate.language.objects.lazy_objects import UNBUILT, LazyDict, is_built, lazy_record_class
from quorate.language.objects.python_sets import AnyOrderFrozenSet, AnyOrderSet
from quorate.language.types import (
    UNSET,
    BagType,
    Compound,
    MapType,
    ModelFault,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from quorate.language.types.compound import LazyItems
from quorate.language.types.record_objects import RecordObject

Getter = Callable[[Any, Any], Any]
Setter = Callable[[Any, Any, Any], None]


class Builder:
    """The conversion for one type. This base class serves the types whose values are already plain."""

    has_objects = False
    has_collections = False

    def __init__(self, kind: Type) -> None:
        self.kind = kind

    def build(self, value: Any) -> Any:
        """Return a new object for a value of the state."""
        return value

    def build_lazily(self, value: Any) -> Any:
        """Like `build`, but the object of a value with `LazyItems` builds each part on first use."""
        return self.build(value)

    def save(self, item: Any, original: Any) -> Any:
        """Return the value of the object in a cell that had the value `original`, which is that very value if nothing
        has changed. Raise ModelFault if it is outside the type."""
        parts = item if type(item) is LazyDict else getattr(item, "__dict__", None)
        if type(parts) is not LazyDict or parts.source is not original or parts.keys() != parts.layout.keys():
            value = self.kind.check(item)
            return original if value == original else value
        # The object is still in its own cell, so the parts that were never built are unchanged.
        value = original
        for key, part in dict.items(parts):
            old = parts.originals.get(key, UNBUILT)
            if part is not old and (new := parts.layout[key][1].save(part, old)) is not old:
                value = value._with_component(key, new)
        return value

    def adopt(self, holder: Any, key: Any, get: Getter = operator.getitem, put: Setter = operator.setitem) -> None:
        """Replace the built-in collections that a step has stored at `holder[key]` with those of `containers.py`.

        This replaces only immutable objects and those that have no other name, so identity is unaffected.
        """
        is_unshared = _count_references(holder, key, get) <= _SOLE_REFERENCE
        item = get(holder, key)
        if isinstance(item, Compound):
            put(holder, key, self.build(self.kind.check(item)))
        elif item is not None and item is not UNSET:
            adopted = self._adopted(item, is_unshared=is_unshared)
            if adopted is not item:
                put(holder, key, adopted)

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        return item


def _count_references(holder: Any, key: Any, get: Getter) -> int:
    return sys.getrefcount(get(holder, key))


_SOLE_REFERENCE = _count_references([[]], 0, operator.getitem)


@functools.cache
def builder_for(kind: Type, immutable_depth: int | None = None) -> Builder:
    """Return the builder of a type. The collections that are `immutable_depth` map lookups below its values are
    declared as tuples or frozensets."""
    match kind:
        case OptionType(of=inner) if not inner.is_scalar:
            return _OptionBuilder(kind, builder_for(inner, immutable_depth))
        case UnionType():
            return _UnionBuilder(kind)
        case RecordType():
            return _RecordBuilder(kind)
        case MapType():
            return MapBuilder(kind, None if immutable_depth is None else immutable_depth - 1)
        case SeqType():
            return _SeqBuilder(kind, PlainTuple if immutable_depth == 0 else PlainList)
        case SetType():
            return _SetBuilder(kind, PlainFrozenSet if immutable_depth == 0 else PlainSet)
        case BagType():
            return _BagBuilder(kind)
    return Builder(kind)


class _CompoundBuilder(Builder):
    has_objects = True
    has_collections = True

    def build(self, value: Any) -> Any:
        # An `@init` method starts with variables that have no value yet.
        return value if value is UNSET or value is None else self._build(value)

    def _build(self, value: Any) -> Any:
        raise NotImplementedError


class _OptionBuilder(_CompoundBuilder):
    def __init__(self, kind: Type, inner: Builder) -> None:
        super().__init__(kind)
        self.has_collections = inner.has_collections
        self._inner = inner

    def _build(self, value: Any) -> Any:
        return self._inner.build(value)

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        return self._inner._adopted(item, is_unshared=is_unshared)


class _UnionBuilder(_CompoundBuilder):
    def __init__(self, kind: UnionType) -> None:
        super().__init__(kind)
        self._options = {option.name: builder_for(option) for option in kind.options}
        self.has_collections = any(option.has_collections for option in self._options.values())

    def _build(self, value: Any) -> Any:
        return self._options[value._type.name].build(value)

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        option = self._options.get(item._type.name if isinstance(item, RecordObject) else type(item).__name__)
        return item if option is None else option._adopted(item, is_unshared=is_unshared)


class _RecordBuilder(_CompoundBuilder):
    kind: RecordType

    def __init__(self, kind: RecordType) -> None:
        super().__init__(kind)
        immutable = immutable_fields(kind.python_class)
        self._fields = {name: builder_for(part, 0 if name in immutable else None) for name, part in kind.fields.items()}
        self._layout = {name: (kind.positions[name], field) for name, field in self._fields.items()}
        self._collections = {name: field for name, field in self._fields.items() if field.has_collections}
        self.has_collections = bool(self._collections)
        self._has_nested_objects = any(field.has_objects for field in self._fields.values())
        self.cls = kind.python_class or type(kind.describe(), (RecordObject,), {"_type": kind})

    @functools.cached_property
    def _lazy_class(self) -> type | None:
        return lazy_record_class(self.cls, self._fields)

    def build_lazily(self, value: Any) -> Any:
        if not isinstance(value._items, LazyItems) or self._lazy_class is None:
            return self.build(value)
        record: Any = object.__new__(self._lazy_class)
        object.__setattr__(record, "__dict__", LazyDict.of(value, self._layout))
        return record

    def _build(self, value: Any) -> Any:
        items = value._items
        if self._has_nested_objects:
            items = [field.build(item) for field, item in zip(self._fields.values(), items, strict=True)]
        if self.kind.is_plain_tuple:
            return tuple(items)
        if self.kind.python_class is not None:
            return self.cls(**dict(zip(self._fields, items, strict=True)))
        record = object.__new__(self.cls)
        vars(record).update(zip(self._fields, items, strict=True))
        return record

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        # An object of the user's that has another name may be a module-level constant.
        is_own = isinstance(item, RecordObject) or is_unshared
        if is_own and item.__class__ is self.cls and not self.kind.is_tuple:
            for name, field in self._collections.items():
                if type(item) is self.cls or is_built(vars(item), name):
                    field.adopt(item, name, getattr, object.__setattr__)
        return item


class _SeqBuilder(_CompoundBuilder):
    def __init__(self, kind: SeqType, cls: type[PlainList]) -> None:
        super().__init__(kind)
        self._elements = builder_for(kind.element)
        self._cls = cls

    def _build(self, value: Any) -> Any:
        return self._cls(map(self._elements.build, value._items) if self._elements.has_objects else value._items)

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        if type(item) is tuple:
            item = PlainTuple(item)
        elif type(item) is list and is_unshared:
            item = PlainList(item)
        if self._elements.has_collections and isinstance(item, PlainList):
            for position in range(len(item)):
                self._elements.adopt(item, position)
        return item


class _SetBuilder(_CompoundBuilder):
    def __init__(self, kind: SetType, cls: type[PlainSet]) -> None:
        super().__init__(kind)
        self._elements = builder_for(kind.element)
        self._cls = cls

    def _build(self, value: Any) -> Any:
        is_converted = self._elements.has_objects and not self._elements.kind.is_mutable
        return self._cls(self._elements, map(self._elements.build, value._items) if is_converted else value._items)

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        if type(item) in (frozenset, AnyOrderFrozenSet):
            return PlainFrozenSet.of(self._elements, item)
        return PlainSet.of(self._elements, item) if type(item) in (set, AnyOrderSet) and is_unshared else item


class _BagBuilder(_CompoundBuilder):
    def __init__(self, kind: BagType) -> None:
        super().__init__(kind)
        self._elements = builder_for(kind.element)

    def _build(self, value: Any) -> Any:
        return PlainBag(self._elements, value._items)

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        is_replaceable = isinstance(item, tuple) or (isinstance(item, list) and is_unshared)
        return PlainBag(self._elements, item) if is_replaceable and not isinstance(item, PlainBag) else item


class MapBuilder(_CompoundBuilder):
    kind: MapType

    def __init__(self, kind: MapType, immutable_depth: int | None) -> None:
        super().__init__(kind)
        self.key = builder_for(kind.key_type)
        self.entry = builder_for(kind.value_type, immutable_depth)

    @functools.cached_property
    def _keys(self) -> list[Any]:
        return list(map(self.key.build, self.kind.key_type.values()))

    @functools.cached_property
    def _layout(self) -> dict[Any, tuple[int, Builder]]:
        return {key: (rank, self.entry) for rank, key in enumerate(self._keys)}

    def build_lazily(self, value: Any) -> Any:
        is_lazy = isinstance(value._items, LazyItems) and not self.kind.key_type.is_mutable
        return LazyDict.of(value, self._layout) if is_lazy else self.build(value)

    def _build(self, value: Any) -> Any:
        if self.kind.key_type.is_mutable:
            # Python cannot hash such a key.
            return Entries(self, value)
        entries = map(self.entry.build, value._items) if self.entry.has_objects else value._items
        return PlainDict(zip(self._keys, entries, strict=True))

    def _adopted(self, item: Any, *, is_unshared: bool) -> Any:
        is_total = type(item) is dict and not self.kind.key_type.is_mutable and item.keys() == set(self._keys)
        if is_total and is_unshared:
            item = PlainDict((key, item.pop(key)) for key in self._keys)
        elif is_total and list(item) != self._keys:
            # A map iterates in the order of its keys.
            item.update([(key, item.pop(key)) for key in self._keys])
        if self.entry.has_collections and type(item) in (PlainDict, LazyDict):
            for key in item:
                if is_built(item, key):
                    self.entry.adopt(item, key)
        return item


class Entries(MutableMapping[Any, Any]):
    """A `Map` that builds each entry on first use, because a search memoizes a step by the entries that it reads."""

    python_type = dict
    on_build: Callable[[Any], None] | None = None

    def __init__(self, builder: MapBuilder, value: Any) -> None:
        self._builder = builder
        self._value = value
        self._originals: dict[Any, Any] = {}
        self.objects: dict[Any, Any] = {}
        """The entries that have been built or assigned, unless they are scalars."""

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        return dict

    def __getitem__(self, key: Any) -> Any:
        entry = self._builder.entry
        if not entry.has_objects:
            return self._value[key]
        key = self._checked(key)
        if key not in self.objects:
            self._originals[key] = self._value[key]
            self.objects[key] = entry.build_lazily(self._originals[key])
            if self.on_build is not None:
                self.on_build(self.objects[key])
        elif entry.has_collections:
            entry.adopt(self.objects, key)
        return self.objects[key]

    def __setitem__(self, key: Any, item: Any) -> None:
        key = self._checked(key)
        entry = self._builder.entry
        if entry.has_objects:
            self.objects[key] = item
        else:
            self._value = self._value._with_component(key, entry.kind.check(item))

    def _checked(self, key: Any) -> Any:
        try:
            return self._builder.key.kind.check(key)
        except ModelFault as fault:
            raise KeyError(f"{key!r} is not a key: {fault}") from None

    def __delitem__(self, key: Any) -> None:
        raise ModelFault("type", "a Map has every key, so an entry cannot be removed: assign it None")

    def __iter__(self) -> Iterator[Any]:
        return map(self._builder.key.build, self._builder.kind.key_type.values())

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __len__(self) -> int:
        return len(self._value)

    def __contains__(self, key: object) -> bool:
        return key in self._value

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Mapping):
            return NotImplemented
        # `Mapping` would hash the keys, which may be mutable dataclasses.
        return len(self) == len(other) and all(key in other and self[key] == other[key] for key in self)

    def __hash__(self) -> int:
        return hash(self.value())

    def __or__(self, other: Mapping[Any, Any]) -> Any:
        return {**self, **other}

    def __ror__(self, other: Mapping[Any, Any]) -> Any:
        return {**other, **self}

    def __ior__(self, other: Mapping[Any, Any]) -> Entries:
        self.update(other)
        return self

    def copy(self) -> Any:
        return PlainDict(self.items())

    __copy__ = copy

    def __deepcopy__(self, memo: Any) -> Any:
        return copy.deepcopy(self.copy(), memo)

    def __repr__(self) -> str:
        return repr(self.copy())

    def value(self) -> Any:
        """Return the value of the state. It is the very value that the map was built from if nothing has changed."""
        value = self._value
        for key, item in self.objects.items():
            original = self._originals.get(key, UNSET)
            if (entry := self._builder.entry.save(item, original)) is not original:
                value = value._with_component(key, entry)
        return value
