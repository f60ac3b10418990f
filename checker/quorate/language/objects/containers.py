"""The lists, sets and dicts that stand for the collections of the state.

They are thin subclasses, which add only what the language documents: a `Seq` also passes for a tuple, and any value
can be an element of a set. Identity and changes in place are Python's own.
"""

import copy
import functools
import operator
from collections.abc import Callable, Iterable
from typing import Any, Protocol, Self

from quorate.language.objects.python_sets import AnyOrderSet, with_set_methods
from quorate.language.types import ModelFault, Type, to_hashable, untyped_sort_key
from quorate.language.types.unordered import Unordered, members


class ElementBuilder(Protocol):
    """The conversion of the elements of a set or a bag."""

    kind: Type
    has_objects: bool

    def build(self, value: Any) -> Any: ...


class PlainList(list[Any]):
    """A `Seq`."""

    __slots__ = ()
    python_type: type = list

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(tuple(map(to_hashable, self)))

    def __getitem__(self, index: Any) -> Any:
        item = super().__getitem__(index)
        return type(self)(item) if isinstance(index, slice) else item

    def __add__(self, other: Any) -> Any:
        return type(self)((*self, *other)) if isinstance(other, list | tuple) else NotImplemented

    def __radd__(self, other: Any) -> Any:
        return type(self)((*other, *self)) if isinstance(other, list | tuple) else NotImplemented

    def __mul__(self, count: Any) -> Any:
        return type(self)(super().__mul__(count))

    def _compare(self, other: Any, test: Callable[[Any, Any], bool]) -> Any:
        return test(tuple(self), tuple(other)) if isinstance(other, list | tuple) else NotImplemented

    __eq__ = functools.partialmethod(_compare, test=operator.eq)
    __ne__ = functools.partialmethod(_compare, test=operator.ne)
    __lt__ = functools.partialmethod(_compare, test=operator.lt)
    __le__ = functools.partialmethod(_compare, test=operator.le)
    __gt__ = functools.partialmethod(_compare, test=operator.gt)
    __ge__ = functools.partialmethod(_compare, test=operator.ge)


class PlainTuple(PlainList):
    """A `Seq` that is declared or assigned as a tuple, so that `+=` with another tuple leaves it unchanged."""

    __slots__ = ()
    python_type = tuple

    def __iadd__(self, other: Any) -> Self:
        return self + other if isinstance(other, tuple | PlainTuple) else super().__iadd__(other)


def _member(elements: ElementBuilder, item: Any) -> Any:
    """Return the form in which a set or a bag holds an item. Python cannot hash a mutable one, so that is a copy."""
    if not elements.has_objects:
        return item
    try:
        value = elements.kind.check(item)
    except ModelFault:
        return to_hashable(item)
    return value if elements.kind.is_mutable else elements.build(value)


def _in_order(elements: ElementBuilder, items: Iterable[Any]) -> list[Any]:
    """Return the items of a set or a bag in the order of their type."""
    kind = elements.kind
    items = list(members(items))
    try:
        values = sorted(map(kind.check, items), key=kind.sort_key)
    except ModelFault:
        # A set operation may produce elements outside the type.
        return sorted(items, key=untyped_sort_key)
    return list(map(elements.build, values)) if elements.has_objects else values


@with_set_methods
class PlainSet(AnyOrderSet):
    """A `Set`."""

    __slots__ = ("_elements",)

    def __init__(self, elements: ElementBuilder, items: Iterable[Any]) -> None:
        super().__init__(items)
        self._elements = elements

    @classmethod
    def of(cls, elements: ElementBuilder, items: Iterable[Any]) -> Self:
        return cls(elements, (_member(elements, item) for item in members(items)) if elements.has_objects else items)

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(self))

    def _ascending(self) -> list[Any]:
        return _in_order(self._elements, self)

    def _operand(self, items: Any) -> Any:
        # The items may be unhashable.
        return super()._operand(PlainSet.of(self._elements, items) if self._elements.has_objects else items)

    def _result(self, items: Any) -> Self:
        return type(self)(self._elements, items)

    def __contains__(self, item: Any) -> bool:
        return super().__contains__(_member(self._elements, item))

    def add(self, item: Any) -> None:
        super().add(_member(self._elements, item))

    def discard(self, item: Any) -> None:
        super().discard(_member(self._elements, item))

    def remove(self, item: Any) -> None:
        if item not in self:
            raise KeyError(f"{item!r} is not in the set")
        self.discard(item)

    def __copy__(self) -> Self:
        return type(self)(self._elements, self)

    def __deepcopy__(self, memo: Any) -> Self:
        return copy.copy(self)

    def __repr__(self) -> str:
        return f"{{{', '.join(map(repr, self))}}}"


class PlainFrozenSet(PlainSet):
    """A `Set` that is declared or assigned as a frozenset, so that `|=` leaves it unchanged."""

    __slots__ = ()
    python_type = frozenset
    __ior__ = PlainSet.__or__  # type: ignore[assignment]
    __iand__ = PlainSet.__and__  # type: ignore[assignment]
    __isub__ = PlainSet.__sub__  # type: ignore[assignment]
    __ixor__ = PlainSet.__xor__  # type: ignore[assignment]


class PlainBag(Unordered, list[Any]):
    """A `Bag`, as a sorted list. Python has no such class, and a loop over this one sees the elements at its start."""

    __slots__ = ("_elements",)
    python_type: type = list

    def __init__(self, elements: ElementBuilder, items: Iterable[Any]) -> None:
        super().__init__(_member(elements, item) for item in _in_order(elements, items))
        self._elements = elements

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(tuple(list.copy(self)))

    def _ascending(self) -> list[Any]:
        return _in_order(self._elements, list.copy(self))

    def _on_list(self, reader: Callable[..., Any], *arguments: Any) -> Any:
        """Run a method of `list`, which would bypass `__iter__`, on the elements in any order."""
        return reader(list(self), *arguments)

    __getitem__ = functools.partialmethod(_on_list, list.__getitem__)
    __add__ = functools.partialmethod(_on_list, list.__add__)
    __radd__ = functools.partialmethod(_on_list, lambda items, other: other + items)
    __mul__ = __rmul__ = functools.partialmethod(_on_list, list.__mul__)
    __reversed__ = functools.partialmethod(_on_list, list.__reversed__)
    __repr__ = functools.partialmethod(_on_list, list.__repr__)
    copy = functools.partialmethod(_on_list, list.copy)
    index = functools.partialmethod(_on_list, list.index)

    def pop(self, index: Any = -1) -> Any:
        item = self[index]
        self.discard(item)
        return item

    def __contains__(self, item: Any) -> bool:
        return self.count(item) > 0

    def count(self, item: Any) -> int:
        return super().count(_member(self._elements, item))

    def add(self, item: Any) -> None:
        kind = self._elements.kind
        self.append(_member(self._elements, item))
        self.sort(key=lambda member: kind.sort_key(kind.check(member)))

    def discard(self, item: Any) -> None:
        if item in self:
            super().remove(_member(self._elements, item))

    def remove(self, item: Any) -> None:
        if item not in self:
            raise KeyError(f"{item!r} is not in the bag")
        self.discard(item)

    def __copy__(self) -> PlainBag:
        return PlainBag(self._elements, self)

    def __deepcopy__(self, memo: Any) -> PlainBag:
        return copy.copy(self)


class PlainDict(dict[Any, Any]):
    """A `Map`."""

    __slots__ = ()
    python_type: type = dict

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(tuple(map(to_hashable, self.values())))
