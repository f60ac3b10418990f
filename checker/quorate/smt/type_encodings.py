"""How the values of each kind are told in formulas: a class for each kind, which `terms_of` finds.

| type | structure |
|---|---|
| Bool | a truth value (`quorate.smt.terms`) |
| Int, an enum, a node | a number; of an enum member or node its rank |
| Option | `Maybe` |
| Record, Message | a tuple of its fields |
| Union | `Tagged` |
| Map | a tuple of its values in the order of the keys |
| Set | a tuple of truth values, one for each possible element; with a capacity as a Bag |
| Bag | a tuple of `Maybe`, as many as its capacity: those that are there first, in ascending order |
| Seq | `BoundedSequence` |
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import z3

from quorate.language.types import (
    BagType,
    BagValue,
    BoolType,
    EndlessType,
    EnumType,
    IntType,
    MapType,
    MapValue,
    MessageType,
    NodeType,
    NothingType,
    OptionType,
    RecordType,
    RecordValue,
    SeqType,
    SeqValue,
    SetType,
    SetValue,
    Type,
    UnionType,
    versions_in,
)
from quorate.smt.terms import (
    Number,
    Truth,
    and_,
    between,
    bits,
    if_,
    implies,
    less,
    narrowed,
    not_,
    or_,
    same,
)
from quorate.smt.values import BoundedSequence, CannotEncode, Maybe, Tagged, Value, decided, whole

MOST_ELEMENTS = 4096


class Unknowns:
    """Makes unknown values, and keeps what they must satisfy to be values of their types.

    `name` begins the names of all.
    """

    def __init__(self, name: str) -> None:
        self.name = name
        self.constraints: list[Truth] = []
        self._count = 0

    def value(self, kind: Type, label: str) -> Value:
        """An unknown value of a type."""
        return terms_of(kind).unknown(self, label)

    def truth(self, label: str) -> Truth:
        """An unknown truth value."""
        self._count += 1
        return z3.Bool(f"{self.name}{self._count}.{label}")

    def number(self, lo: int, hi: int, label: str) -> Number:
        """An unknown number in lo..hi."""
        if lo == hi:
            return lo
        self._count += 1
        number = z3.BitVec(f"{self.name}{self._count}.{label}", bits(lo, hi))
        self.constraints.append(between(number, lo, hi))
        return number


class Terms:
    """What is done with the terms that values of a type are told in.

    A value that says nothing is None: it stands where none is, and is not looked at.
    """

    def __init__(self, kind: Any) -> None:
        self.kind = kind

    def unsupported(self) -> CannotEncode:
        """Return the error for an operation that has no formula on this type."""
        return CannotEncode(f"unsupported use of {self.kind.describe()}")

    def literal(self, value: Any) -> Value:
        """A native value."""
        raise self.unsupported()

    def zero(self) -> Value:
        """Some value: the least."""
        raise self.unsupported()

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        """An unknown value."""
        raise self.unsupported()

    def native(self, value: Value, solution: Any) -> Any:
        """The native value that a solver's model gives."""
        raise self.unsupported()

    def equal(self, left: Value, right: Value) -> Truth:
        """Whether two values are the same."""
        return True if left is right or left is None or right is None else self._equal(left, right)

    def precedes(self, left: Value, right: Value) -> Truth:
        """Whether one value comes before another in the order of the type (that of ranks)."""
        return False if left is None or right is None else self._precedes(left, right)

    def _equal(self, left: Value, right: Value) -> Truth:
        raise self.unsupported()

    def _precedes(self, left: Value, right: Value) -> Truth:
        raise self.unsupported()


class NothingTerms(Terms):
    """There is no such value."""

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        return None

    def _equal(self, left: Value, right: Value) -> Truth:
        return True


class BoolTerms(Terms):
    """Truth values."""

    def literal(self, value: Any) -> Value:
        return bool(value)

    def zero(self) -> Value:
        return False

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        return unknowns.truth(label)

    def native(self, value: Value, solution: Any) -> Any:
        return decided(value, solution)

    def _equal(self, left: Value, right: Value) -> Truth:
        return if_(left, right, not_(right))

    def _precedes(self, left: Value, right: Value) -> Truth:
        return and_(not_(left), right)


class NumberTerms(Terms):
    """Integers, and the ranks of nodes and of the members of an enum."""

    def literal(self, value: Any) -> Value:
        return int(value) if isinstance(self.kind, IntType) else self.kind.rank(value)

    def zero(self) -> Value:
        return ends(self.kind)[0]

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        return unknowns.number(*ends(self.kind), label)

    def native(self, value: Value, solution: Any) -> Any:
        number = whole(value, solution)
        return number if isinstance(self.kind, IntType) else self.kind.unrank(number)

    def _equal(self, left: Value, right: Value) -> Truth:
        return same(left, right)

    def _precedes(self, left: Value, right: Value) -> Truth:
        return less(left, right)


class OptionTerms(Terms):
    """Values that may be absent."""

    def __init__(self, kind: OptionType) -> None:
        super().__init__(kind)
        self.inner = terms_of(kind.of)

    def literal(self, value: Any) -> Value:
        return Maybe(False, None) if value is None else Maybe(True, self.inner.literal(value))

    def zero(self) -> Value:
        return Maybe(False, None)

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        return Maybe(unknowns.truth(f"{label}?"), self.inner.unknown(unknowns, label))

    def native(self, value: Value, solution: Any) -> Any:
        return self.inner.native(value.value, solution) if decided(value.present, solution) else None

    def _equal(self, left: Value, right: Value) -> Truth:
        if left.present is False or right.present is False:
            return and_(not_(left.present), not_(right.present))
        alike = self.inner.equal(left.value, right.value)
        return and_(if_(left.present, right.present, not_(right.present)), or_(not_(left.present), alike))

    def _precedes(self, left: Value, right: Value) -> Truth:
        if left.value is None or right.value is None:
            return and_(not_(left.present), right.present)
        return and_(right.present, or_(not_(left.present), self.inner.precedes(left.value, right.value)))


class TupleTerms(Terms):
    """Values that are tuples of `parts`."""

    parts: Sequence[Terms] = ()

    def literal(self, value: Any) -> Value:
        return tuple(part.literal(item) for part, item in zip(self.parts, value._items, strict=True))

    def zero(self) -> Value:
        return tuple(part.zero() for part in self.parts)

    def _equal(self, left: Value, right: Value) -> Truth:
        return and_(*(part.equal(a, b) for part, a, b in zip(self.parts, left, right, strict=True)))

    def _precedes(self, left: Value, right: Value) -> Truth:
        return self._lexical(zip(self.parts, left, right, strict=True))

    @staticmethod
    def _lexical(compared: Iterable[tuple[Terms, Value, Value]]) -> Truth:
        before: Truth = False
        for part, left, right in reversed(list(compared)):
            before = or_(part.precedes(left, right), and_(part.equal(left, right), before))
        return before

    def _natives(self, value: Value, solution: Any) -> tuple[Any, ...]:
        return tuple(part.native(item, solution) for part, item in zip(self.parts, value, strict=True))


class RecordTerms(TupleTerms):
    """Records and messages."""

    def __init__(self, kind: RecordType) -> None:
        super().__init__(kind)
        self.parts = list(map(terms_of, kind.fields.values()))

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        fields = zip(self.kind.fields, self.parts, strict=True)
        return tuple(part.unknown(unknowns, f"{label}.{name}") for name, part in fields)

    def native(self, value: Value, solution: Any) -> Any:
        return RecordValue(self.kind, self._natives(value, solution))


class MapTerms(TupleTerms):
    """Maps."""

    def __init__(self, kind: MapType) -> None:
        super().__init__(kind)
        self.parts = [terms_of(kind.value_type)] * kind.key_type.cardinality

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        return tuple(part.unknown(unknowns, f"{label}[{key}]") for key, part in enumerate(self.parts))

    def native(self, value: Value, solution: Any) -> Any:
        return MapValue(self.kind, self._natives(value, solution))


class BitSetTerms(TupleTerms):
    """Sets with a truth value for each possible element."""

    def __init__(self, kind: SetType) -> None:
        super().__init__(kind)
        self.parts = [BoolTerms(BoolType())] * kind.element.cardinality

    def literal(self, value: Any) -> Value:
        inside = {self.kind.element.rank(item) for item in value}
        return tuple(rank in inside for rank in range(len(self.parts)))

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        if len(self.parts) > MOST_ELEMENTS:
            raise CannotEncode(f"the set {label} has too many possible elements")
        return tuple(unknowns.truth(f"{label}{{{rank}}}") for rank in range(len(self.parts)))

    def native(self, value: Value, solution: Any) -> Any:
        ranks = (rank for rank, inside in enumerate(value) if decided(inside, solution))
        return SetValue(self.kind, frozenset(map(self.kind.element.unrank, ranks)))

    def _precedes(self, left: Value, right: Value) -> Truth:
        # the greatest element in which they differ decides
        return self._lexical(zip(self.parts, reversed(left), reversed(right), strict=True))


class SlotTerms(TupleTerms):
    """Bags, and sets with a capacity."""

    def __init__(self, kind: SetType | BagType) -> None:
        super().__init__(kind)
        self.element = terms_of(kind.element)
        self.parts = [terms_of(OptionType(kind.element))] * kind.slots

    def literal(self, value: Any) -> Value:
        filled = [Maybe(True, self.element.literal(item)) for item in value]
        return (*filled, *[Maybe(False, None)] * (len(self.parts) - len(filled)))

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        slots: list[Maybe] = []
        for place in range(len(self.parts)):
            here = Maybe(unknowns.truth(f"{label}[{place}]?"), self.element.unknown(unknowns, f"{label}[{place}]"))
            if slots:
                last = slots[-1]
                unknowns.constraints.append(implies(here.present, last.present))
                if isinstance(self.kind, SetType):
                    ascending = self.element.precedes(last.value, here.value)
                else:
                    ascending = not_(self.element.precedes(here.value, last.value))
                unknowns.constraints.append(implies(here.present, ascending))
            slots.append(here)
        return tuple(slots)

    def native(self, value: Value, solution: Any) -> Any:
        held = (self.element.native(slot.value, solution) for slot in value if decided(slot.present, solution))
        return (
            SetValue(self.kind, frozenset(held)) if isinstance(self.kind, SetType) else BagValue(self.kind, tuple(held))
        )

    def _precedes(self, left: Value, right: Value) -> Truth:
        raise self.unsupported()


class SequenceTerms(Terms):
    """Sequences."""

    def __init__(self, kind: SeqType) -> None:
        super().__init__(kind)
        self.element = terms_of(kind.element)

    def literal(self, value: Any) -> Value:
        return BoundedSequence(len(value), tuple(map(self.element.literal, value)))

    def zero(self) -> Value:
        return BoundedSequence(0, ())

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        most = self.kind.max_len
        items = tuple(self.element.unknown(unknowns, f"{label}[{place}]") for place in range(most))
        return BoundedSequence(unknowns.number(0, most, f"len({label})"), items)

    def native(self, value: Value, solution: Any) -> Any:
        items = value.items[: whole(value.length, solution)]
        return SeqValue(self.kind, tuple(self.element.native(item, solution) for item in items))

    def _equal(self, left: Value, right: Value) -> Truth:
        alike = [same(left.length, right.length)]
        for place, (a, b) in enumerate(zip(left.items, right.items, strict=False)):
            alike.append(or_(not_(less(place, left.length)), self.element.equal(a, b)))
        return and_(*alike)

    def _precedes(self, left: Value, right: Value) -> Truth:
        shorter = less(left.length, right.length)
        before: Truth = False
        for place, (a, b) in reversed(list(enumerate(zip(left.items, right.items, strict=False)))):
            here = or_(self.element.precedes(a, b), and_(self.element.equal(a, b), before))
            before = and_(less(place, left.length), here)
        return or_(shorter, and_(same(left.length, right.length), before))


class UnionTerms(Terms):
    """Messages of one of several kinds."""

    def __init__(self, kind: UnionType) -> None:
        super().__init__(kind)
        self.options = list(map(terms_of, kind.options))

    def literal(self, value: Any) -> Value:
        tag = self.kind.position(value._type.name)
        return inject(self.kind, self.kind.options[tag], self.options[tag].literal(value))

    def zero(self) -> Value:
        return inject(self.kind, self.kind.options[0], self.options[0].zero())

    def unknown(self, unknowns: Unknowns, label: str) -> Value:
        tag = unknowns.number(0, len(self.options) - 1, f"{label}#")
        return Tagged(tag, tuple(one.unknown(unknowns, f"{label}.{one.kind.name}") for one in self.options))

    def native(self, value: Value, solution: Any) -> Any:
        tag = whole(value.tag, solution)
        return self.options[tag].native(value.options[tag], solution)

    def _equal(self, left: Value, right: Value) -> Truth:
        alike = [same(left.tag, right.tag)]
        for place, (option, a, b) in enumerate(zip(self.options, left.options, right.options, strict=True)):
            if a is not None and b is not None:
                here = same(left.tag, place)
                if here is not False:
                    alike.append(implies(here, option.equal(a, b)))
        return and_(*alike)

    def _precedes(self, left: Value, right: Value) -> Truth:
        first = less(left.tag, right.tag)
        for place, (option, a, b) in enumerate(zip(self.options, left.options, right.options, strict=True)):
            if a is not None and b is not None:
                first = or_(first, and_(same(left.tag, place), same(right.tag, place), option.precedes(a, b)))
        return first


OF_KIND: dict[type[Type], Callable[[Any], Terms]] = {
    NothingType: NothingTerms,
    BoolType: BoolTerms,
    IntType: NumberTerms,
    EndlessType: NumberTerms,
    EnumType: NumberTerms,
    NodeType: NumberTerms,
    OptionType: OptionTerms,
    RecordType: RecordTerms,
    MessageType: RecordTerms,
    UnionType: UnionTerms,
    MapType: MapTerms,
    SetType: lambda kind: (BitSetTerms if kind.has_bits else SlotTerms)(kind),
    BagType: SlotTerms,
    SeqType: SequenceTerms,
}


@functools.cache
def terms_of(kind: Type) -> Terms:
    """The terms that values of a type are told in."""
    refuse_versions(kind)
    if type(kind) not in OF_KIND:
        raise CannotEncode(f"unsupported type {kind.describe()}")
    return OF_KIND[type(kind)](kind)


def refuse_versions(kind: Type) -> None:
    """Refuse a type with versions. Raises CannotEncode."""
    for version in versions_in(kind):
        raise CannotEncode(f"there is no formula for {version.in_words()}: `quorate check` goes through all states")


def inject(kind: UnionType, message: RecordType, fields: Value) -> Tagged:
    """A message as one of several kinds."""
    tag = kind.position(message.name)
    return Tagged(tag, tuple(fields if place == tag else None for place in range(len(kind.options))))


def ends(kind: Type) -> tuple[int, int]:
    """The least and greatest number of a type with one."""
    return (kind.lo, kind.hi) if isinstance(kind, IntType) else (0, kind.cardinality - 1)


def beyond(value: Number, source: Type, target: Type) -> Truth:
    """Whether a number of one type is not of another."""
    (low, high), (least, most) = ends(source), ends(target)
    return or_(False if low >= least else less(value, least), False if high <= most else less(most, value))


def fitted(kind: Type, value: Number) -> Number:
    """A number within a type's range, in the sort of the type."""
    return narrowed(value, bits(*ends(kind)))


@functools.lru_cache(maxsize=64)
def literals(kind: Type) -> tuple[Value, ...]:
    """All values of a type, in order. `CannotEncode` if they are too many to go through."""
    if kind.cardinality > MOST_ELEMENTS:
        raise CannotEncode(f"{kind.describe()} has too many values to go through one by one")
    return tuple(map(terms_of(kind).literal, kind.values()))
