"""The base class of values with components.

The state holds immutable values. Reading `self.log[i]` returns a snapshot that remembers its location, and
`self.log[i].append(e)` stores a new sequence there. A snapshot changes only by the writes that go through it.
`quorate.language.runtime.references` makes a local follow all other writes too.
"""

import dataclasses
import enum
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Self

from quorate.language.types.base import UNSET, ModelFault, Type
from quorate.language.types.locations import ObjectStore, StatePath
from quorate.language.types.scalars import NodeValue


class Compound:
    """A value with components. `_place` is the location that it was read from, or None if it is read-only.

    Its methods are private so that they cannot hide a field of a record.
    """

    __slots__ = ("_items", "_place", "_type")
    _type: Any
    _items: Any
    _place: StatePath | None

    def __init__(self, kind: Type, items: Any, path: StatePath | None = None) -> None:
        self._type, self._items, self._place = kind, items, path

    def _component(self, key: Any) -> Any:
        """Return the component at `key` as a plain value, without a link to its location in the state."""
        raise NotImplementedError

    def _with_component(self, key: Any, new: Any) -> Any:
        """Return a copy with the component at `key` replaced. The result is checked when it is stored."""
        raise NotImplementedError

    def _at(self, place: StatePath | None) -> Self:
        """Return a copy of the value whose mutating methods update the location `place`."""
        return type(self)(self._type, self._items, place)

    def _as_new(self) -> Self:
        """Return a copy that is not part of the state, and that code may change in place like any new object."""
        return self._at(StatePath.private(self._at(None)))

    def __hash__(self) -> int:
        return hash(self._items)

    def __repr__(self) -> str:
        return str(self._type.show(self))

    def __deepcopy__(self, memo: Any) -> Self:
        return self._as_new()

    def _read_component(self, key: Any) -> Any:
        part = self._component(key)
        if part is UNSET:
            raise ModelFault("none", f"there is no value yet at {key!r}")
        # The elements of a slice already have their locations in the state.
        if self._place is not None and isinstance(part, Compound) and part._place is None:
            return part._at(self._place.child(key, self))
        return part

    def _dereference(self, name: str) -> Self:
        """Return the present value of the object that the local `name` refers to."""
        if self._place is None or not self._type.is_mutable:
            return self
        place = self._place.follow()
        place.require_present(name)
        self._refresh(place)
        # The caller may keep the result as a snapshot, so it must not be the object that the next use refreshes.
        own = place.follow()
        own.holder = self
        return self._at(own)

    def _refresh(self, place: StatePath) -> None:
        """Take the present value of `place`, which is the present location of this object."""
        object.__setattr__(self, "_place", place)
        object.__setattr__(self, "_items", place.read()._items)

    def _writable_place(self) -> StatePath:
        if self._place is None:
            message = "this value is read-only: it is an argument, a message or a set element, or a property reads it"
            raise ModelFault("frozen", message)
        place = self._place.follow()
        place.require_present("a local")
        return place

    def _update(self, change: Callable[[Any], Any]) -> None:
        """Change this object in place, without moving any of its components."""
        place = self._writable_place()
        place.write(change(place.read()))
        self._refresh_holders()

    def _assign(self, key: Any, new: Any) -> None:
        """Replace the component at `key`."""
        place = self._writable_place()
        before = place.state[place.variable]
        is_replaced = replaces_object(place.child(key, None), new)
        place.write(place.read()._with_component(key, new))
        if is_replaced:
            place.log_move(before, (key,))
            note_store(place, (key,), new)
        self._refresh_holders()

    def _rearrange(self, items: Any, positions: Mapping[int, int]) -> None:
        """Store the items of a sequence. `positions` maps the old position of each kept element to its new one."""
        place = self._writable_place()
        before = place.state[place.variable]
        place.write(items)
        place.log_move(before, positions=positions)
        self._refresh_holders()

    def _refresh_holders(self) -> None:
        """Show a write to this value, and to the values that it was reached through."""
        value: Compound | None = self
        while value is not None and value._place is not None:
            value._refresh(value._place.follow())
            value = value._place.holder


class LazyItems:
    """The `_items` of a map or a record that a search reads one at a time. Any use but a subscript reads them all, and
    `Type.check` returns a value without them."""

    __slots__ = ()
    changes: Mapping[int, Any]
    """The items that the step has written, by position."""

    def __iter__(self) -> Iterator[Any]:
        raise NotImplementedError

    def replaced(self, position: int, new: Any) -> LazyItems:
        """Return a copy with another item, which this checks."""
        raise NotImplementedError

    def __eq__(self, other: object) -> bool:
        return self is other or tuple(self) == other

    def __hash__(self) -> int:
        return hash(tuple(self))


def note_store(place: StatePath, keys: tuple[Any, ...], value: Any) -> None:
    """Record where a write has put the mutable dataclasses in `value`, so that their names can follow them."""
    if place.types is None:
        return
    for key, part in _parts_to_follow(value):
        if _may_contain_objects(part):
            note_store(place, (*keys, _stored_key(place, keys, key)), part)
    if not _is_mutable_object(value):
        return
    target = StatePath(place.state, place.types, place.variable, (*place.keys, *keys))
    if not isinstance(value, Compound):
        place.state.stores += (ObjectStore(value, target, None),)
    elif value._place is not None:
        source = value._place.follow()
        # The store is logged where the object is now, or was last.
        owner = source.state if source.state.origin is None else source.state.origin
        owner.stores += (ObjectStore(source, target, target.read()),)
        if source.types is None and source.removal is None:
            # The object was outside the state, as after `pop`, so this is now its only location.
            source.log_move(source.state[source.variable])


def _may_contain_objects(value: Any) -> bool:
    return isinstance(value, Compound | tuple | list | dict) or dataclasses.is_dataclass(value)


def _stored_key(place: StatePath, keys: tuple[Any, ...], key: Any) -> Any:
    """Return the key of a component in the state. A tuple may be stored as a record, whose fields have names."""
    owner = place.read()
    for step in keys:
        owner = owner._component(step)
    fields = getattr(owner._type, "fields", None)
    return list(fields)[key] if fields is not None and isinstance(key, int) else key


def _parts_to_follow(value: Any) -> Iterable[tuple[Any, Any]]:
    """Return the components of a stored value that may be, or contain, objects with names of their own."""
    if isinstance(value, Compound):
        has_objects = isinstance(value, Sequence) and any(map(_is_mutable_object, value._items))
        return enumerate(value) if has_objects and not hasattr(value._type, "fields") else ()  # type: ignore[arg-type]
    if dataclasses.is_dataclass(value):
        return [(field.name, getattr(value, field.name)) for field in dataclasses.fields(value)]
    if isinstance(value, tuple | list):
        return enumerate(value)
    return value.items() if isinstance(value, dict) else ()


def _is_mutable_object(value: Any) -> bool:
    parameters = getattr(value.__class__, "__dataclass_params__", None)
    return parameters is not None and not parameters.frozen


def replaces_object(place: StatePath, new: Any) -> bool:
    """Return True unless `new` is a scalar, or the very object that is at `place`, as in `self.peer[s] = me`."""
    if not isinstance(new, Compound) or new._place is None:
        return not isinstance(new, int | enum.Enum | NodeValue)
    # An older snapshot of the same location is another object.
    return not (new._place.follow().is_same(place) and new == place.read())


def is_initialized(value: Any) -> bool:
    """Return True if neither the value nor any of its components is `UNSET`."""
    return all(map(is_initialized, value._items)) if isinstance(value, Compound) else value is not UNSET
