"""Types of expressions: how two join, and when a value of one fits another."""

from __future__ import annotations

import enum

from quorate.compiler.lowering.python_containers import combined, made_like
from quorate.language.types import (
    WIDE,
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NothingType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
)

MOST_BITS = 4096
"""Sets of a type with more values than this have slots."""


NOTHING = NothingType()
BOOL = BoolType()


def integers(lo: int, hi: int) -> IntType:
    """The integer type of a range, no wider than `WIDE`."""
    return WIDE if lo < WIDE.lo or hi > WIDE.hi else IntType(lo, hi)


def join(left: Type, right: Type) -> Type | None:
    """The least type that holds the values of both, or None if no type does."""
    both = _join(left, right)
    return None if both is None else made_like(both, left, right)


def _join(left: Type, right: Type) -> Type | None:
    if left == right:
        return left
    if isinstance(left, NothingType):
        return right
    if isinstance(right, NothingType):
        return left
    if isinstance(left, OptionType) or isinstance(right, OptionType):
        inner = _join(
            left.of if isinstance(left, OptionType) else left,
            right.of if isinstance(right, OptionType) else right,
        )
        return None if inner is None else OptionType(inner)
    if isinstance(left, VersionType) or isinstance(right, VersionType):
        return versions(left, right)
    match left, right:
        case IntType(), IntType():
            return integers(min(left.lo, right.lo), max(left.hi, right.hi))
        case SetType(), SetType():
            element = _join(left.element, right.element)
            if element is None:
                return None
            if isinstance(left.element, NothingType) or isinstance(right.element, NothingType):
                return right if isinstance(left.element, NothingType) else left
            return sets(element, max(left.most_elements, right.most_elements))
        case SeqType(), SeqType():
            element = _join(left.element, right.element)
            return None if element is None else SeqType(element, max(left.max_len, right.max_len))
        case MapType(), MapType() if left.key_type == right.key_type:
            value = _join(left.value_type, right.value_type)
            return None if value is None else MapType(left.key_type, value)
        case ((MessageType() | UnionType()), (MessageType() | UnionType())) if UnionType in (type(left), type(right)):
            both = of_either(left, right)
            # what has no type in common never compares
            return both if len(both.options) < len(names_of(left)) + len(names_of(right)) else None
    return None


def versions(left: Type, right: Type) -> VersionType | None:
    """The type of versions and sums of both types. A version is no number, and none of another type."""
    if not isinstance(left, VersionType) or not isinstance(right, VersionType) or left.root != right.root:
        return None
    return left if left.free < right.free else right


def hold(left: Type, right: Type) -> Type | None:
    """The least type that a name or a collection has for values of both. Beyond `join` that is a record of either type,
    which they never compare as."""
    both = join(left, right)
    bare = [kind.of if isinstance(kind, OptionType) else kind for kind in (left, right)]
    records = [kind for kind in bare if isinstance(kind, MessageType | UnionType)]
    if both is not None or len(records) < 2:
        return both
    either = of_either(*records)
    return OptionType(either) if isinstance(left, OptionType) or isinstance(right, OptionType) else either


def of_either(left: MessageType | UnionType, right: MessageType | UnionType) -> UnionType:
    """The type of records that are of one type or the other: one of both, where it has all."""
    if isinstance(right, UnionType) and right.names >= names_of(left):
        return right
    options = (kind.options if isinstance(kind, UnionType) else (kind,) for kind in (left, right))
    either = UnionType(tuple({option.name: option for some in options for option in some}.values()))
    return left if isinstance(left, UnionType) and left.names == either.names else either


def names_of(kind: RecordType | UnionType) -> frozenset[str | None]:
    """The names of the types that a record may have."""
    return kind.names if isinstance(kind, UnionType) else frozenset({kind.name})


def in_words(kind: Type, constant: object = None) -> str:
    """A value of a type in a message, or a number that is known."""
    return f"the number {constant}" if isinstance(kind, IntType) and isinstance(constant, int) else kind.in_words()


def is_int_enum(kind: Type) -> bool:
    """Return True for an IntEnum, also for an optional one."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    return isinstance(kind, EnumType) and issubclass(kind.enum, enum.IntEnum)


def bounds(kind: Type) -> tuple[int, int]:
    """The least and the greatest integer of a type."""
    assert isinstance(kind, IntType)
    return kind.lo, kind.hi


def sets(element: Type, most: int) -> SetType:
    """The type of sets of at most so many elements: a bit for each possible one, or slots where those are many."""
    return SetType(element) if element.cardinality <= MOST_BITS else SetType(element, capacity=most)


def set_made(element: Type, most: int, expected: Type | None) -> SetType:
    """The type of a set that a body makes of at most so many elements: the expected one if they surely fit into it.

    What is expected may be no more than the type of the other side of a comparison.
    """
    fits = isinstance(expected, SetType) and expected.element == element and expected.most_elements >= most
    return expected if isinstance(expected, SetType) and fits else sets(element, most)


def united(left: SetType, right: SetType, *, is_union: bool = False) -> SetType | None:
    """The type of what set operators make of two sets. A union may have records of several types, which only one of
    them has: the others compare elements, and none of these is ever equal."""
    element = (hold if is_union else join)(left.element, right.element)
    return None if element is None else combined(sets(element, left.most_elements + right.most_elements), left, right)


def fits(source: Type, target: Type) -> bool:
    """True if values of `source` may be used where `target` is wanted, with a check of range where needed."""
    if source == target or isinstance(source, NothingType):
        return True
    if isinstance(target, OptionType):
        return fits(source.of if isinstance(source, OptionType) else source, target.of)
    if isinstance(source, OptionType):
        return fits(source.of, target)
    if isinstance(source, VersionType) or isinstance(target, VersionType):
        return versions(source, target) == target
    match source, target:
        case IntType(), IntType():
            return True
        case (SetType(), SetType()) | (SeqType(), SeqType()) | (BagType(), BagType()):
            return fits(source.element, target.element)  # type: ignore[attr-defined]
        case MapType(), MapType():
            return source.key_type == target.key_type and fits(source.value_type, target.value_type)
        case ((RecordType() | UnionType()), (RecordType() | UnionType())) if UnionType in (type(source), type(target)):
            return not names_of(source).isdisjoint(names_of(target))
        case RecordType(), RecordType():
            return source.name == target.name and source.name is not None
    return False
