"""Emission of access to packed values: places, their parts, codes, ranks.

In registers a bool is an i1; an integer, the rank of a node or enum member, and the code of any other narrow value an
i64; a wide value the address of its words, which nobody writes while it is used.
"""

from __future__ import annotations

from dataclasses import dataclass

from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.packing.layout import (
    WORD,
    StateLayout,
    TooWide,
    body,
    by_word,
    cells,
    field_bit,
    head,
    narrow,
    own_bits,
    width,
    words,
)
from quorate.language.types import (
    BoolType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    Type,
    UnionType,
)


@dataclass(frozen=True)
class PackedPlace:
    """A packed value in memory: the address of its (first) word and, of a narrow one, the bit it starts at. The last
    word of a wide set may be `shared` with other values."""

    type: Type
    address: Value
    shift: Value | int = 0
    shared: bool = False

    @property
    def parts(self) -> list[tuple[int, int]]:
        """The words of a wide value, each with the bits that it has in it."""
        taken = own_bits(self.type) if self.shared else words(self.type) * WORD
        return [(word, bits.bit_length()) for word, bits in by_word(0, taken).items()]


def place_of(b: Builder, layout: StateLayout, name: str, kind: Type, state: Value) -> PackedPlace:
    """The place of a variable in the state at an address."""
    word, shift = divmod(layout.firsts[name], WORD)
    return PackedPlace(kind, b.at(state, word), shift, name in layout.shared)


class MemoryEmitter:
    """Emits loads, stores and address computations through a builder."""

    def __init__(self, builder: Builder) -> None:
        self.b = builder

    # -- places

    def room(self, kind: Type) -> PackedPlace:
        """New memory for a value, undefined at first."""
        return PackedPlace(kind, self.b.stack_array(I64, words(kind)))

    def zeroed(self, kind: Type) -> PackedPlace:
        """New memory that holds the value of all zeros, set so each time the code passes here."""
        place = self.room(kind)
        for word in range(words(kind)):
            self.b.store_at(place.address, word, i64(0))
        return place

    def spilled(self, kind: Type, value: Value) -> PackedPlace:
        """A place for a value in registers."""
        if not narrow(kind):
            return PackedPlace(kind, value)
        place = self.room(kind)
        self.b.store(self.code(kind, value), place.address)
        return place

    def load(self, place: PackedPlace) -> Value:
        """The value at a place, in register form."""
        if place.shared:
            alone = self.room(place.type)
            for word, bits in place.parts:
                self.b.store_at(alone.address, word, self.load_bits(self.b.at(place.address, word), 0, bits))
            return alone.address
        if not narrow(place.type):
            return place.address
        return self.from_code(place.type, self.load_bits(place.address, place.shift, width(place.type)))

    def store(self, place: PackedPlace, value: Value) -> None:
        """Put a value in register form into a place."""
        if not narrow(place.type):
            for word, bits in place.parts:
                self.store_bits(self.b.at(place.address, word), 0, bits, self.b.load_at(value, word))
            return
        self.store_bits(place.address, place.shift, width(place.type), self.code(place.type, value))

    def clear(self, place: PackedPlace) -> None:
        """Set every bit of a place to zero."""
        if narrow(place.type):
            self.store_bits(place.address, place.shift, width(place.type), i64(0))
        else:
            self.store(place, self.zeroed(place.type).address)

    def load_bits(self, address: Value, shift: Value | int, bits: int) -> Value:
        b = self.b
        if bits == 0:
            return i64(0)
        word = b.load(address)
        if shift != 0:
            word = b.lshr(word, i64(shift) if isinstance(shift, int) else shift)
        return word if bits == WORD else b.and_(word, i64((1 << bits) - 1))

    def store_bits(self, address: Value, shift: Value | int, bits: int, code: Value) -> None:
        b = self.b
        if bits == 0:
            return
        if bits == WORD:
            b.store(code, address)
            return
        amount = i64(shift) if isinstance(shift, int) else shift
        mask = b.shl(i64((1 << bits) - 1), amount)
        kept = b.and_(b.load(address), b.not_(mask))
        b.store(b.or_(kept, b.shl(code, amount)), address)

    def part(self, place: PackedPlace, kind: Type, word: Value | int, shift: Value | int) -> PackedPlace:
        """The place of a part, some words and bits behind the whole's."""
        return PackedPlace(kind, self.b.at(place.address, word), self.plus(shift, place.shift))

    def plus(self, left: Value | int, right: Value | int) -> Value | int:
        if isinstance(left, int):
            return left + right if isinstance(right, int) else self.plus(right, left)
        if isinstance(right, int):
            return left if right == 0 else self.b.add(left, i64(right))
        return self.b.add(left, right)

    # -- parts

    def field(self, place: PackedPlace, name: str) -> PackedPlace:
        """The place of a record's field."""
        record = place.type
        assert isinstance(record, RecordType)
        return self.part(place, record.fields[name], *divmod(field_bit(record, name), WORD))

    def cell(self, place: PackedPlace, index: Value) -> PackedPlace:
        """The place of a cell: that of a map by the rank of its key, of any other by its number."""
        found = cells(place.type)
        return self.part(place, found.kind, *found.emit_bit(self.b, index))

    def seq_length(self, place: PackedPlace) -> Value:
        """The length of a sequence."""
        return self.load_bits(*self._length(place))

    def set_seq_length(self, place: PackedPlace, length: Value) -> None:
        self.store_bits(*self._length(place), length)

    def _length(self, place: PackedPlace) -> tuple[Value, Value | int, int]:
        assert isinstance(place.type, SeqType)
        shift, bits = head(place.type)
        return place.address, self.plus(place.shift, shift), bits

    # -- register form and code

    def code(self, kind: Type, value: Value) -> Value:
        """The code of a narrow value in register form."""
        match kind:
            case BoolType():
                return self.b.zext(value, I64)
            case IntType():
                return value if kind.lo == 0 else self.b.sub(value, i64(kind.lo))
        return value

    def from_code(self, kind: Type, code: Value) -> Value:
        """The register form of a code."""
        match kind:
            case BoolType():
                return self.b.icmp_unsigned("!=", code, i64(0))
            case IntType():
                return code if kind.lo == 0 else self.b.add(code, i64(kind.lo))
        return code

    # -- options

    def is_some(self, kind: OptionType, value: Value) -> Value:
        word = value if narrow(kind) else self.b.load(value)
        return self.b.icmp_unsigned("!=", word, i64(0))

    def some(self, kind: OptionType, value: Value) -> Value:
        """An option that holds a value of its inner type."""
        if narrow(kind):
            return self.b.add(self.code(kind.of, value), i64(1))
        place = self.room(kind)
        self.b.store(i64(1), place.address)
        self.store(self.content(kind, kind.of, place.address), value)
        return place.address

    def inside(self, kind: OptionType, value: Value) -> Value:
        """The value in an option that is not None."""
        if narrow(kind):
            return self.from_code(kind.of, self.b.sub(value, i64(1)))
        return self.load(self.content(kind, kind.of, value))

    def content(self, kind: OptionType | UnionType, part: Type, address: Value) -> PackedPlace:
        """The place of what is in a wide option or union: a value of the type `part`."""
        return PackedPlace(part, self.b.at(address, body(kind) // WORD))

    # -- ranks

    def rank(self, kind: Type, value: Value) -> Value:
        """The position of a value in the order of its type."""
        b = self.b
        if kind.cardinality == 0:
            # a loop over an empty display never comes here
            return i64(0)
        if kind.is_scalar:
            return self.code(kind, value)
        if not narrow(kind):
            raise TooWide(f"{kind.describe()} is too wide for the key of a map or the element of a set")
        if kind.has_bits:
            return value
        place = self.spilled(kind, value)
        match kind:
            case OptionType() if kind.of.cardinality == 0:
                # a display that holds nothing but None
                return i64(0)
            case OptionType():
                rank = b.add(self.rank(kind.of, self.inside(kind, value)), i64(1))
                return b.select(self.is_some(kind, value), rank, i64(0))
            case UnionType():
                # the code of the message has the same bits, whichever it is
                tag, code, rank = self.tag(kind, value), self.payload(kind, 0, value), i64(0)
                for position, option in enumerate(kind.options):
                    own = b.add(self.rank(option, code), i64(kind.offsets[option.name]))
                    rank = b.select(b.icmp_unsigned("==", tag, i64(position)), own, rank)
                return rank
            case RecordType():
                rank = i64(0)
                for name, field in kind.fields.items():
                    digit = self.rank(field, self.load(self.field(place, name)))
                    rank = b.add(b.mul(rank, i64(field.cardinality)), digit)
                return rank
            case MapType():
                return self._digits(place, kind.value_type, i64(kind.key_type.cardinality))
            case SeqType():
                length = self.seq_length(place)
                offset = i64(0)
                for longer in range(1, kind.max_len + 1):
                    reached = b.icmp_unsigned(">=", length, i64(longer))
                    offset = b.select(reached, i64(kind.offset(longer)), offset)
                return b.add(offset, self._digits(place, kind.element, length))
        raise TooWide(f"{kind.describe()} cannot be the key of a map or the element of a set")

    def _digits(self, place: PackedPlace, element: Type, count: Value) -> Value:
        if element.cardinality == 0:
            return i64(0)
        rank = self.b.variable(I64, i64(0))
        with self.b.for_range(i64(0), count) as index:
            digit = self.rank(element, self.load(self.cell(place, index)))
            rank.set(self.b.add(self.b.mul(rank.get(), i64(element.cardinality)), digit))
        return rank.get()

    def unrank(self, kind: Type, rank: Value) -> Value:
        """The value at a position; the inverse of `rank`."""
        b = self.b
        if kind.is_scalar:
            return self.from_code(kind, rank)
        if kind.has_bits:
            return rank
        match kind:
            case OptionType() if kind.of.cardinality == 0:
                return i64(0)
            case OptionType():
                inner = self.some(kind, self.unrank(kind.of, b.sub(rank, i64(1))))
                return b.select(b.icmp_unsigned("==", rank, i64(0)), i64(0), inner)
            case UnionType():
                value = i64(0)
                for option in kind.options:
                    offset = i64(kind.offsets[option.name])
                    own = self.inject(kind, option, self.unrank(option, b.sub(rank, offset)))
                    value = b.select(b.icmp_unsigned(">=", rank, offset), own, value)
                return value
            case RecordType():
                place = self.zeroed(kind)
                for name, field in reversed(kind.fields.items()):
                    size = i64(field.cardinality)
                    digit, rank = b.urem(rank, size), b.udiv(rank, size)
                    self.store(self.field(place, name), self.unrank(field, digit))
                return self.load(place)
            case MapType():
                place = self.zeroed(kind)
                self._undigits(place, kind.value_type, i64(kind.key_type.cardinality), rank)
                return self.load(place)
            case SeqType():
                place = self.zeroed(kind)
                length, offset = i64(0), i64(0)
                for longer in range(1, kind.max_len + 1):
                    reached = b.icmp_unsigned(">=", rank, i64(kind.offset(longer)))
                    length = b.select(reached, i64(longer), length)
                    offset = b.select(reached, i64(kind.offset(longer)), offset)
                self.set_seq_length(place, length)
                self._undigits(place, kind.element, length, b.sub(rank, offset))
                return self.load(place)
        raise TooWide(f"{kind.describe()} cannot be the key of a map or the element of a set")

    def _undigits(self, place: PackedPlace, element: Type, count: Value, rank: Value) -> None:
        if element.cardinality == 0:
            return
        b, left = self.b, self.b.variable(I64, rank)
        with b.for_range(i64(0), count) as index:
            size = i64(element.cardinality)
            digit = b.urem(left.get(), size)
            left.set(b.udiv(left.get(), size))
            backwards = b.sub(b.sub(count, i64(1)), index)
            self.store(self.cell(place, backwards), self.unrank(element, digit))

    # -- messages in a union

    def inject(self, kind: UnionType, message: RecordType, value: Value) -> Value:
        """A message as a value of the union it belongs to."""
        tag = kind.position(message.name)
        if narrow(kind):
            return self.b.or_(value, i64(tag << head(kind)[0])) if tag else value
        place = self.zeroed(kind)
        self.b.store(i64(tag), place.address)
        self.store(self.content(kind, message, place.address), value)
        return place.address

    def tag(self, kind: UnionType, value: Value) -> Value:
        """The position of the message in a value of a union among its kinds."""
        if not narrow(kind):
            return self.b.load(value)
        first, bits = head(kind)
        return self.b.lshr(value, i64(first)) if bits else i64(0)

    def tagged(self, kind: UnionType, option: int, value: Value) -> Value:
        """Whether a value of a union is the message of that position."""
        return self.b.icmp_unsigned("==", self.tag(kind, value), i64(option))

    def payload(self, kind: UnionType, option: int, value: Value) -> Value:
        """The message of that position in a value of a union."""
        if narrow(kind):
            return self.b.and_(value, i64((1 << head(kind)[0]) - 1))
        return self.load(self.content(kind, kind.options[option], value))
