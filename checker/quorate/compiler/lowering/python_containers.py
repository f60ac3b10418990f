"""What native Python has where the compiler has a collection: a value of the state, or a list, tuple, set, frozenset or
dict that a body has made.

Python tells them apart: a list never equals a tuple and cannot be put into a set, and a set that a body makes has no
order. So the type of an expression says what its value may be made as (`Type.made_as`). The engines do not care: types
that differ in nothing else are equal.
"""

from __future__ import annotations

import copy
from typing import Any, TypeVar

from quorate.language.types import MapType, OptionType, SeqType, SetType, Type

Kind = TypeVar("Kind", bound=Type)


def made_as(builtin: type, shape: Kind, parts: Type) -> Kind:
    """The type `shape` for collections that Python makes as a list, tuple, set, frozenset or dict, with parts of the
    other type."""
    part = _part(shape)
    assert part is not None
    made = copy.copy(shape)
    setattr(made, part, made_like(getattr(shape, part), parts))
    made.made_as = frozenset({builtin})
    return made


def made_like(shape: Kind, *sources: Type) -> Kind:
    """The type `shape` for values that are made, with all their parts, like those of the other types."""
    bare = [source.of if isinstance(source, OptionType) else source for source in sources]
    part = _part(shape)
    if part is None:
        return shape
    if isinstance(shape, OptionType):
        inner, builtins = made_like(shape.of, *bare), shape.made_as
    else:
        same = [source for source in bare if type(source) is type(shape)]
        inner = made_like(getattr(shape, part), *(getattr(source, part) for source in same))
        builtins = frozenset[type]().union(*(source.made_as for source in same))
    if inner is getattr(shape, part) and builtins == shape.made_as:
        return shape
    made = copy.copy(shape)
    setattr(made, part, inner)
    made.made_as = builtins
    return made


def combined(result: Kind, left: Type, right: Type) -> Kind:
    """The type of what an operator makes of two collections: a value of the state, unless Python has made both."""
    made = copy.copy(result)
    made.made_as = left.made_as | right.made_as if left.made_as and right.made_as else frozenset()
    return made


def makes(kind: Type) -> tuple[Any, ...]:
    """What the values of a type, and their parts, may be made as: two types with the same are made alike."""
    part = _part(kind)
    return () if part is None else (kind.made_as, makes(getattr(kind, part)))


def never_equal(left: Type, right: Type) -> bool:
    """True if Python may have a list where it has a tuple in the other value; they differ, whatever is in them."""
    left, right = (kind.of if isinstance(kind, OptionType) else kind for kind in (left, right))
    part = _part(left)
    if part is None or type(left) is not type(right):
        return False
    return list_beside_tuple(left, right) or never_equal(getattr(left, part), getattr(right, part))


def list_beside_tuple(left: Type, right: Type) -> bool:
    """True if of two sequences one may be a list where the other is a tuple."""
    return bool(left.made_as and right.made_as) and left.made_as | right.made_as >= {list, tuple}


def hashable(kind: Type) -> bool:
    """True if Python can put each value of a type into a set, and use it as the key of a dict."""
    part = _part(kind)
    return part is None or (kind.made_as.isdisjoint({list, set, dict}) and hashable(getattr(kind, part)))


def _part(kind: Type) -> str | None:
    """The attribute that holds the type of a collection's parts; None where all parts are values of the state."""
    match kind:
        case OptionType():
            return "of"
        case SeqType() | SetType():
            return "element"
        case MapType():
            return "value_type"
    return None
