"""The static types of native code, which are its annotations."""

from __future__ import annotations

import functools
import types
import typing
from typing import Any


@functools.cache
def annotations_of(owner: Any) -> dict[str, Any]:
    """Return the types of a dataclass's fields, or of a function's parameters and its "return", in order."""
    return {name: without_none(kind) for name, kind in typing.get_type_hints(owner).items()}


def without_none(kind: Any) -> Any:
    """Return `T` for `T | None`. Only an address can be optional, since None is 0."""
    if typing.get_origin(kind) not in (types.UnionType, typing.Union):
        return kind
    [present] = (option for option in typing.get_args(kind) if option is not types.NoneType)
    if present in (int, bool):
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


@functools.cache
def field_of(owner: Any, name: str) -> tuple[int, Any]:
    """Return the position and the type of a field."""
    fields = annotations_of(class_of(owner))
    return list(fields).index(name), specialized(fields[name], owner)
