"""The static types of native code, which are its annotations."""

import functools
import types
import typing
from collections.abc import Callable
from typing import Any

from quorate.codegen.native.primitives import Small


@functools.cache
def annotations_of(owner: Any) -> dict[str, Any]:
    """Return the types of a dataclass's fields, or of a function's parameters and its "return", in order."""
    return {name: without_none(kind) for name, kind in typing.get_type_hints(owner, include_extras=True).items()}


def without_none(kind: Any) -> Any:
    """Return `T` for `T | None`. Only a reference can be optional, since None is 0."""
    if typing.get_origin(kind) not in (types.UnionType, typing.Union):
        return kind
    [present] = (option for option in typing.get_args(kind) if option is not types.NoneType)
    if present in (int, bool, Small):
        raise TypeError(f"native code cannot represent {kind}")
    return present


def class_of(kind: Any) -> Any:
    return typing.get_origin(kind) or kind


def last_argument(kind: Any) -> Any:
    """Return the element type of a list or a generic class, or the result type of a `Callable`."""
    return without_none(typing.get_args(kind)[-1])


def specialized(kind: Any, owner: Any) -> Any:
    """Replace the type variable in the type of a member by the argument of its generic `owner`."""
    if not typing.get_args(owner):
        return kind
    if isinstance(kind, typing.TypeVar):
        return last_argument(owner)
    return kind[last_argument(owner)] if getattr(kind, "__parameters__", ()) else kind


def size_of(kind: Any) -> int:
    """Return the bytes that a value takes in a field or a list."""
    return 8 if kind is int or class_of(kind) is Callable else 4


@functools.cache
def _offsets(cls: Any) -> dict[str, int]:
    """Return the byte offset of each field. The wide ones come first, which aligns them."""
    fields = sorted(annotations_of(cls).items(), key=lambda field: -size_of(field[1]))
    return {name: sum(size_of(kind) for _, kind in fields[:position]) for position, (name, _) in enumerate(fields)}


def words_in(cls: Any) -> int:
    """Return the size of a dataclass."""
    return -(-sum(map(size_of, annotations_of(cls).values())) // 8)


@functools.cache
def field_of(owner: Any, name: str) -> tuple[int, Any]:
    """Return the byte offset and the type of a field."""
    cls = class_of(owner)
    return _offsets(cls)[name], specialized(annotations_of(cls)[name], owner)
