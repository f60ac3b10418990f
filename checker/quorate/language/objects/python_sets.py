"""The subclasses of `set` and `frozenset` that pick their order. In a step, they stand in for Python's own."""

import functools
import operator
from collections.abc import Callable, ItemsView, Iterable, Iterator, KeysView
from typing import Any

from quorate.language.types import ModelFault, untyped_sort_key
from quorate.language.types.unordered import Comprehension, Unordered, members
from quorate.language.types.value_kinds import kind_of

SET_CLASSES = (set, frozenset)
SET_METHODS = (
    *(f"__{prefix}{name}__" for name in ("or", "and", "sub", "xor") for prefix in ("", "r", "i")),
    *("union", "intersection", "difference", "symmetric_difference", "issubset", "issuperset", "isdisjoint"),
    *("update", "intersection_update", "difference_update", "symmetric_difference_update", "copy"),
)


class EmptySetError(ModelFault, KeyError):
    """The error of `pop`, which `except KeyError` catches as it does for Python's own sets."""

    __str__ = ModelFault.__str__


class PickingSet(Unordered):
    """The methods that both subclasses add. `python_type` is the class that a model sees."""

    __slots__ = ()
    python_type: type

    def _members(self: Any) -> Iterable[Any]:
        return _builtin_class(self).__iter__(self)  # type: ignore[no-any-return]

    def _ascending(self) -> list[Any]:
        return sorted(self._members(), key=_sort_key)

    def _in_any_order(self: Any, select: Comprehension | None) -> Iterator[Any]:
        return _checking_size(self, super()._in_any_order(select))

    def _operand(self, items: Any) -> Any:
        """Return an argument of a method such as `union`, in a form whose iteration does not pick."""
        return _builtin_class(items)(items) if isinstance(items, SET_CLASSES) else members(items)

    def _result(self, items: Any) -> Any:
        return as_picking(items)

    def __reduce_ex__(self, protocol: Any) -> Any:
        return type(self), (list(self._members()),), getattr(self, "__dict__", None)

    def __repr__(self) -> str:
        elements = ", ".join(map(repr, self))
        text = elements and f"{{{elements}}}"
        return text if text and self.python_type is set else f"{self.python_type.__name__}({text})"


def with_set_methods[T: type](cls: T) -> T:
    """Override the built-in methods that read other collections, or return a built-in set even for a subclass."""
    builtin = set if issubclass(cls, set) else frozenset
    for name in vars(builtin).keys() & SET_METHODS:
        setattr(cls, name, _set_method(name, getattr(builtin, name)))
    return cls


def _set_method(name: str, method: Callable[..., Any]) -> Callable[..., Any]:
    def call(self: PickingSet, *others: Any) -> Any:
        if name in ("__and__", "__or__", "__sub__", "__xor__") and isinstance(others[0], KeysView | ItemsView):
            # The reflected method of the view would iterate over this set.
            return as_picking(getattr(operator, name)(set(self._members()), others[0]))
        if name.startswith("__") and not isinstance(others[0], SET_CLASSES):
            return NotImplemented
        result = method(self, *map(self._operand, others))
        return self._result(result) if type(result) in (set, frozenset) else result

    return call


@with_set_methods
class AnyOrderSet(PickingSet, set[Any]):
    __slots__ = ()
    python_type: type = set

    def pop(self) -> Any:
        if not self:
            raise EmptySetError("empty", "pop from an empty set")
        element = next(iter(self))
        self.remove(element)
        return element


@with_set_methods
class AnyOrderFrozenSet(PickingSet, frozenset[Any]):
    __slots__ = ()
    python_type: type = frozenset


def is_python_set(value: Any) -> bool:
    """Return True for a set that iterates in the order of its hashes."""
    return issubclass(type(value), SET_CLASSES) and not isinstance(value, PickingSet)


@functools.cache
def picking_class(cls: type) -> Any:
    """Return the class that stands in for `set`, `frozenset` or a subclass of the user's, whose methods come first."""
    base = AnyOrderSet if issubclass(cls, set) else AnyOrderFrozenSet
    if cls is base.python_type:
        return base
    return type(cls.__name__, (cls, base), {"__slots__": (), "python_type": cls})


def as_picking(value: Any, convert: Callable[[Any], Any] = lambda part: part) -> Any:
    """Return a copy of a Python set that picks, and any other value unchanged. `convert` copies the parts."""
    if not is_python_set(value):
        return value
    builtin = _builtin_class(value)
    elements = list(map(convert, builtin.__iter__(value)))
    # The constructor of a user's subclass may take other arguments.
    copied = builtin.__new__(picking_class(value.__class__), elements)
    if builtin is set:
        set.update(copied, elements)
    for name, item in getattr(value, "__dict__", {}).items():
        vars(copied)[name] = convert(item)
    return copied


def _builtin_class(items: Any) -> Any:
    return set if isinstance(items, set) else frozenset


def _sort_key(value: Any) -> Any:
    # The name of the class separates elements that have no common order.
    return "" if value is None else kind_of(value) or type(value).__name__, untyped_sort_key(value)


def _checking_size(original: Any, items: Iterable[Any]) -> Iterator[Any]:
    """Iterate over the ordered `items` of a set, and fail as Python does if the set changes its size meanwhile."""
    size = len(original)
    for item in items:
        yield item
        if len(original) != size:
            raise RuntimeError("Set changed size during iteration")
