"""The representation of each model type as z3 terms. `encoder_for` returns the encoder of a type.

| type | representation |
|---|---|
| Bool | a Boolean term (`quorate.smt.terms`) |
| Int, enum, node | an integer term; an enum member or node is represented by its rank |
| Option | `Maybe` |
| Record, Message | a tuple of the fields |
| Union | `TaggedUnion` |
| Map | a tuple of the values in key order |
| Set | a tuple with one Boolean per possible element; a set with a capacity is encoded like a Bag |
| Bag | one `Maybe` per slot of its capacity, occupied slots first and in ascending order |
| Seq | `BoundedSequence` |
"""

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
    version_types,
)
from quorate.language.types.networks import SparseSetType
from quorate.smt.terms import (
    BoolTerm,
    IntTerm,
    and_,
    bool_ite,
    fit_width,
    implies,
    in_range,
    int_eq,
    int_lt,
    not_,
    or_,
    signed_width,
)
from quorate.smt.values import BoundedSequence, CannotEncode, Maybe, TaggedUnion, Value, model_bool, model_int

MAX_ELEMENTS = 4096


class SymbolFactory:
    """A factory of fresh z3 constants whose names start with `prefix`. It collects their type constraints."""

    def __init__(self, prefix: str) -> None:
        self.prefix = prefix
        self.constraints: list[BoolTerm] = []
        self._count = 0

    def fresh_value(self, kind: Type, label: str) -> Value:
        return encoder_for(kind).fresh(self, label)

    def fresh_bool(self, label: str) -> BoolTerm:
        self._count += 1
        return z3.Bool(f"{self.prefix}{self._count}.{label}")

    def fresh_int(self, lo: int, hi: int, label: str) -> IntTerm:
        """Return a fresh bit-vector constrained to lo..hi, or the constant `lo` if the range has one value."""
        if lo == hi:
            return lo
        self._count += 1
        number = z3.BitVec(f"{self.prefix}{self._count}.{label}", signed_width(lo, hi))
        self.constraints.append(in_range(number, lo, hi))
        return number


class TypeEncoder:
    """The base class for encoding, decoding and comparing the values of one type.

    None is a "don't care" placeholder for a value that is never read.
    """

    def __init__(self, kind: Any) -> None:
        self.kind = kind

    def unsupported(self) -> CannotEncode:
        return CannotEncode(f"unsupported use of {self.kind.describe()}")

    def encode(self, value: Any) -> Value:
        """Return the constant symbolic value that represents a concrete value."""
        raise self.unsupported()

    def zero(self) -> Value:
        """Return the smallest value of the type, for use as a default."""
        raise self.unsupported()

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        """Return a value made of fresh z3 constants, and add its type constraints to `symbols`."""
        raise self.unsupported()

    def decode(self, value: Value, solution: Any) -> Any:
        """Return the concrete value that a z3 model assigns to a symbolic value."""
        raise self.unsupported()

    def equal(self, left: Value, right: Value) -> BoolTerm:
        """Return the condition that two values are equal. The placeholder None equals every value."""
        return True if left is right or left is None or right is None else self._equal(left, right)

    def precedes(self, left: Value, right: Value) -> BoolTerm:
        """Return the condition that `left` has a lower rank than `right`."""
        return False if left is None or right is None else self._precedes(left, right)

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        raise self.unsupported()

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        raise self.unsupported()


class NothingEncoder(TypeEncoder):
    """The encoder of the empty type, whose only symbolic value is the placeholder None."""

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        return None

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        return True


class BoolEncoder(TypeEncoder):
    def encode(self, value: Any) -> Value:
        return bool(value)

    def zero(self) -> Value:
        return False

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        return symbols.fresh_bool(label)

    def decode(self, value: Value, solution: Any) -> Any:
        return model_bool(value, solution)

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        return bool_ite(left, right, not_(right))

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        return and_(not_(left), right)


class IntEncoder(TypeEncoder):
    """The encoder of integers, and of nodes and enum members by their rank."""

    def encode(self, value: Any) -> Value:
        return int(value) if isinstance(self.kind, IntType) else self.kind.rank(value)

    def zero(self) -> Value:
        return int_bounds(self.kind)[0]

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        return symbols.fresh_int(*int_bounds(self.kind), label)

    def decode(self, value: Value, solution: Any) -> Any:
        number = model_int(value, solution)
        return number if isinstance(self.kind, IntType) else self.kind.unrank(number)

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        return int_eq(left, right)

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        return int_lt(left, right)


class OptionEncoder(TypeEncoder):
    def __init__(self, kind: OptionType) -> None:
        super().__init__(kind)
        self.inner = encoder_for(kind.of)

    def encode(self, value: Any) -> Value:
        return Maybe(False, None) if value is None else Maybe(True, self.inner.encode(value))

    def zero(self) -> Value:
        return Maybe(False, None)

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        return Maybe(symbols.fresh_bool(f"{label}?"), self.inner.fresh(symbols, label))

    def decode(self, value: Value, solution: Any) -> Any:
        return self.inner.decode(value.value, solution) if model_bool(value.present, solution) else None

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        if left.present is False or right.present is False:
            return and_(not_(left.present), not_(right.present))
        values_equal = self.inner.equal(left.value, right.value)
        return and_(bool_ite(left.present, right.present, not_(right.present)), or_(not_(left.present), values_equal))

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        if left.value is None or right.value is None:
            return and_(not_(left.present), right.present)
        return and_(right.present, or_(not_(left.present), self.inner.precedes(left.value, right.value)))


class TupleEncoder(TypeEncoder):
    """The base class for types that are encoded as a fixed-length tuple, with one encoder per item in `parts`."""

    parts: Sequence[TypeEncoder] = ()

    def encode(self, value: Any) -> Value:
        return tuple(part.encode(item) for part, item in zip(self.parts, value._items, strict=True))

    def zero(self) -> Value:
        return tuple(part.zero() for part in self.parts)

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        return and_(*(part.equal(a, b) for part, a, b in zip(self.parts, left, right, strict=True)))

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        return self._lexicographic_less(zip(self.parts, left, right, strict=True))

    @staticmethod
    def _lexicographic_less(triples: Iterable[tuple[TypeEncoder, Value, Value]]) -> BoolTerm:
        is_less: BoolTerm = False
        for part, left, right in reversed(list(triples)):
            is_less = or_(part.precedes(left, right), and_(part.equal(left, right), is_less))
        return is_less

    def _decode_parts(self, value: Value, solution: Any) -> tuple[Any, ...]:
        return tuple(part.decode(item, solution) for part, item in zip(self.parts, value, strict=True))


class RecordEncoder(TupleEncoder):
    """The encoder of records and messages, as a tuple of their fields."""

    def __init__(self, kind: RecordType) -> None:
        super().__init__(kind)
        self.parts = list(map(encoder_for, kind.fields.values()))

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        fields = zip(self.kind.fields, self.parts, strict=True)
        return tuple(part.fresh(symbols, f"{label}.{name}") for name, part in fields)

    def decode(self, value: Value, solution: Any) -> Any:
        return RecordValue(self.kind, self._decode_parts(value, solution))


class MapEncoder(TupleEncoder):
    """The encoder of maps, as a tuple of their values in key order."""

    def __init__(self, kind: MapType) -> None:
        super().__init__(kind)
        self.parts = [encoder_for(kind.value_type)] * kind.key_type.cardinality

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        return tuple(part.fresh(symbols, f"{label}[{key}]") for key, part in enumerate(self.parts))

    def decode(self, value: Value, solution: Any) -> Any:
        return MapValue(self.kind, self._decode_parts(value, solution))


class BitSetEncoder(TupleEncoder):
    """The encoder of sets as one Boolean per possible element."""

    def __init__(self, kind: SetType) -> None:
        super().__init__(kind)
        self.parts = [BoolEncoder(BoolType())] * kind.element.cardinality

    def encode(self, value: Any) -> Value:
        ranks = {self.kind.element.rank(item) for item in value}
        return tuple(rank in ranks for rank in range(len(self.parts)))

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        if is_oversized_set(self.kind):
            raise CannotEncode(f"the set {label} has too many possible elements")
        return tuple(symbols.fresh_bool(f"{label}{{{rank}}}") for rank in range(len(self.parts)))

    def decode(self, value: Value, solution: Any) -> Any:
        ranks = (rank for rank, present in enumerate(value) if model_bool(present, solution))
        return SetValue(self.kind, frozenset(map(self.kind.element.unrank, ranks)))

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        # The largest element in which the sets differ decides the order.
        return self._lexicographic_less(zip(self.parts, reversed(left), reversed(right), strict=True))


class SortedSlotsEncoder(TupleEncoder):
    """The encoder of bags and capacity-limited sets, as sorted slots with the occupied ones first."""

    def __init__(self, kind: SetType | BagType) -> None:
        super().__init__(kind)
        self.element = encoder_for(kind.element)
        self.parts = [encoder_for(OptionType(kind.element))] * kind.slots

    def encode(self, value: Any) -> Value:
        filled = [Maybe(True, self.element.encode(item)) for item in value]
        return (*filled, *[Maybe(False, None)] * (len(self.parts) - len(filled)))

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        slots: list[Maybe] = []
        for index in range(len(self.parts)):
            slot = Maybe(symbols.fresh_bool(f"{label}[{index}]?"), self.element.fresh(symbols, f"{label}[{index}]"))
            if slots:
                previous = slots[-1]
                symbols.constraints.append(implies(slot.present, previous.present))
                if isinstance(self.kind, SetType):
                    ascending = self.element.precedes(previous.value, slot.value)
                else:
                    ascending = not_(self.element.precedes(slot.value, previous.value))
                symbols.constraints.append(implies(slot.present, ascending))
            slots.append(slot)
        return tuple(slots)

    def decode(self, value: Value, solution: Any) -> Any:
        held = (self.element.decode(slot.value, solution) for slot in value if model_bool(slot.present, solution))
        return (
            SetValue(self.kind, frozenset(held)) if isinstance(self.kind, SetType) else BagValue(self.kind, tuple(held))
        )

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        if isinstance(self.kind, BagType):
            raise self.unsupported()
        # The largest element in which the sets differ decides the order.
        only_left, only_right = self._difference(left, right), self._difference(right, left)
        return or_(*(and_(slot.present, self._all_precede(only_left, slot.value)) for slot in only_right))

    def _difference(self, slots: Value, others: Value) -> list[Maybe]:
        """Return the set difference as slots. A slot is empty if its element is also in `others`."""
        result = []
        for slot in slots:
            is_shared = or_(*(and_(other.present, self.element.equal(slot.value, other.value)) for other in others))
            result.append(Maybe(and_(slot.present, not_(is_shared)), slot.value))
        return result

    def _all_precede(self, slots: Value, element: Value) -> BoolTerm:
        return and_(*(implies(slot.present, self.element.precedes(slot.value, element)) for slot in slots))


class SequenceEncoder(TypeEncoder):
    def __init__(self, kind: SeqType) -> None:
        super().__init__(kind)
        self.element = encoder_for(kind.element)

    def encode(self, value: Any) -> Value:
        return BoundedSequence(len(value), tuple(map(self.element.encode, value)))

    def zero(self) -> Value:
        return BoundedSequence(0, ())

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        max_len = self.kind.max_len
        items = tuple(self.element.fresh(symbols, f"{label}[{index}]") for index in range(max_len))
        return BoundedSequence(symbols.fresh_int(0, max_len, f"len({label})"), items)

    def decode(self, value: Value, solution: Any) -> Any:
        items = value.items[: model_int(value.length, solution)]
        return SeqValue(self.kind, tuple(self.element.decode(item, solution) for item in items))

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        conjuncts = [int_eq(left.length, right.length)]
        for index, (a, b) in enumerate(zip(left.items, right.items, strict=False)):
            conjuncts.append(or_(not_(int_lt(index, left.length)), self.element.equal(a, b)))
        return and_(*conjuncts)

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        shorter = int_lt(left.length, right.length)
        is_less: BoolTerm = False
        for index, (a, b) in reversed(list(enumerate(zip(left.items, right.items, strict=False)))):
            suffix_less = or_(self.element.precedes(a, b), and_(self.element.equal(a, b), is_less))
            is_less = and_(int_lt(index, left.length), suffix_less)
        return or_(shorter, and_(int_eq(left.length, right.length), is_less))


class UnionEncoder(TypeEncoder):
    """The encoder of message unions, as a tag and the fields of every message type."""

    def __init__(self, kind: UnionType) -> None:
        super().__init__(kind)
        self.options = list(map(encoder_for, kind.options))

    def encode(self, value: Any) -> Value:
        tag = self.kind.variant_index(value._type.name)
        return inject_into_union(self.kind, self.kind.options[tag], self.options[tag].encode(value))

    def zero(self) -> Value:
        return inject_into_union(self.kind, self.kind.options[0], self.options[0].zero())

    def fresh(self, symbols: SymbolFactory, label: str) -> Value:
        tag = symbols.fresh_int(0, len(self.options) - 1, f"{label}#")
        return TaggedUnion(tag, tuple(option.fresh(symbols, f"{label}.{option.kind.name}") for option in self.options))

    def decode(self, value: Value, solution: Any) -> Any:
        tag = model_int(value.tag, solution)
        return self.options[tag].decode(value.options[tag], solution)

    def _equal(self, left: Value, right: Value) -> BoolTerm:
        conjuncts = [int_eq(left.tag, right.tag)]
        for tag, (option, a, b) in enumerate(zip(self.options, left.options, right.options, strict=True)):
            if a is not None and b is not None:
                has_tag = int_eq(left.tag, tag)
                if has_tag is not False:
                    conjuncts.append(implies(has_tag, option.equal(a, b)))
        return and_(*conjuncts)

    def _precedes(self, left: Value, right: Value) -> BoolTerm:
        is_less = int_lt(left.tag, right.tag)
        for tag, (option, a, b) in enumerate(zip(self.options, left.options, right.options, strict=True)):
            if a is not None and b is not None:
                is_less = or_(is_less, and_(int_eq(left.tag, tag), int_eq(right.tag, tag), option.precedes(a, b)))
        return is_less


ENCODER_FACTORIES: dict[type[Type], Callable[[Any], TypeEncoder]] = {
    NothingType: NothingEncoder,
    BoolType: BoolEncoder,
    IntType: IntEncoder,
    EndlessType: IntEncoder,
    EnumType: IntEncoder,
    NodeType: IntEncoder,
    OptionType: OptionEncoder,
    RecordType: RecordEncoder,
    MessageType: RecordEncoder,
    UnionType: UnionEncoder,
    MapType: MapEncoder,
    SetType: lambda kind: (BitSetEncoder if kind.has_bits else SortedSlotsEncoder)(kind),
    BagType: SortedSlotsEncoder,
    SeqType: SequenceEncoder,
}


@functools.cache
def encoder_for(kind: Type) -> TypeEncoder:
    """Return the encoder of a type. Raises CannotEncode if the type is unsupported."""
    reject_version_types(kind)
    if type(kind) not in ENCODER_FACTORIES:
        raise CannotEncode(f"unsupported type {kind.describe()}")
    return ENCODER_FACTORIES[type(kind)](kind)


def is_oversized_set(kind: Type) -> bool:
    """Return True for a set that would need too many Booleans, such as a large network without a capacity."""
    if isinstance(kind, SparseSetType):
        return True
    return isinstance(kind, SetType) and kind.has_bits and kind.element.cardinality > MAX_ELEMENTS


def reject_version_types(kind: Type) -> None:
    """Raise CannotEncode if the type contains a `Version` counter, which has no SMT encoding."""
    for version in version_types(kind):
        raise CannotEncode(f"proofs do not support {version.noun_phrase()}; use `quorate check`")


def inject_into_union(kind: UnionType, message: RecordType, fields: Value) -> TaggedUnion:
    """Wrap the fields of a message as a value of the union type `kind`."""
    tag = kind.variant_index(message.name)
    return TaggedUnion(tag, tuple(fields if index == tag else None for index in range(len(kind.options))))


def int_bounds(kind: Type) -> tuple[int, int]:
    """Return the inclusive range of the integers that encode an integer, enum or node type."""
    return (kind.lo, kind.hi) if isinstance(kind, IntType) else (0, kind.cardinality - 1)


def out_of_range(value: IntTerm, source: Type, target: Type) -> BoolTerm:
    """Return the condition that an integer of type `source` is outside the range of `target`."""
    (source_lo, source_hi), (lo, hi) = int_bounds(source), int_bounds(target)
    return or_(False if source_lo >= lo else int_lt(value, lo), False if source_hi <= hi else int_lt(hi, value))


def fit_to_type(kind: Type, value: IntTerm) -> IntTerm:
    """Resize an integer term that is known to be in range to the bit width of `kind`."""
    return fit_width(value, signed_width(*int_bounds(kind)))


@functools.lru_cache(maxsize=64)
def all_values(kind: Type) -> tuple[Value, ...]:
    """Return every value of a type, encoded and in rank order. Raise CannotEncode if they cannot be listed."""
    if not kind.is_enumerable:
        raise CannotEncode(f"the values of {kind.describe()} cannot be listed")
    if kind.cardinality > MAX_ELEMENTS:
        raise CannotEncode(f"{kind.describe()} has too many values to enumerate")
    return tuple(map(encoder_for(kind).encode, kind.values()))
