"""Code generation for loading, storing, encoding and ranking packed values.

In *register form*, a bool is an i1. An integer, the rank of a node or enum member, and the code of any other narrow
value is an i64. A wide value is a pointer to its words, which must not be written while the value is in use.
"""

from __future__ import annotations

from dataclasses import dataclass

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.words import copy_words, fill_words
from quorate.codegen.packing.layout import (
    WORD,
    StateLayout,
    TypeTooWide,
    cell_layout,
    field_offset,
    header_bits,
    is_narrow,
    occupied_bits,
    payload_offset,
    width,
    word_count,
)
from quorate.language.types import BoolType, IntType, MapType, OptionType, RecordType, SeqType, Type, UnionType


@dataclass(frozen=True)
class PackedRef:
    """A reference to a packed value in memory: the address of its first word and, if it is narrow, its bit offset.
    `shared` is True for a wide set whose last word also holds other variables."""

    type: Type
    address: Value
    shift: Value | int = 0
    shared: bool = False


def state_var_ref(b: LLVMBuilder, layout: StateLayout, name: str, kind: Type, state: Value) -> PackedRef:
    """Return a reference to the variable `name` in the packed state at address `state`."""
    word, shift = divmod(layout.offsets[name], WORD)
    return PackedRef(kind, b.gep(state, word), shift, name in layout.shared)


class MemoryEmitter:
    """Emitter of loads, stores and address computations for packed values."""

    def __init__(self, builder: LLVMBuilder) -> None:
        self.b = builder

    # -- memory

    def allocate(self, kind: Type) -> PackedRef:
        """Allocate uninitialized stack memory for a value of type `kind`."""
        return PackedRef(kind, self.b.stack_array(I64, word_count(kind)))

    def allocate_zeroed(self, kind: Type) -> PackedRef:
        """Allocate stack memory for a value, and zero it each time execution reaches this point."""
        ref = self.allocate(kind)
        fill_words(self.b, ref.address, word_count(kind))
        return ref

    def spill(self, kind: Type, value: Value) -> PackedRef:
        """Return a memory reference to a value, first storing the value on the stack if it is held in a register."""
        if not is_narrow(kind):
            return PackedRef(kind, value)
        ref = self.allocate(kind)
        self.b.store(self.to_packed(kind, value), ref.address)
        return ref

    def load(self, ref: PackedRef) -> Value:
        """Load the value at `ref` and return it in register form."""
        if ref.shared:
            copy = self.allocate(ref.type)
            last, bits = divmod(occupied_bits(ref.type), WORD)
            copy_words(self.b, copy.address, ref.address, last)
            self.b.store_at(copy.address, last, self.load_bits(self.b.gep(ref.address, last), 0, bits))
            return copy.address
        if not is_narrow(ref.type):
            return ref.address
        return self.from_code(ref.type, self.load_bits(ref.address, ref.shift, width(ref.type)))

    def store(self, ref: PackedRef, value: Value) -> None:
        if is_narrow(ref.type):
            self.store_bits(ref.address, ref.shift, width(ref.type), self.to_packed(ref.type, value))
        elif ref.shared:
            last, bits = divmod(occupied_bits(ref.type), WORD)
            copy_words(self.b, ref.address, value, last)
            self.store_bits(self.b.gep(ref.address, last), 0, bits, self.b.load_at(value, last))
        else:
            copy_words(self.b, ref.address, value, word_count(ref.type))

    def clear(self, ref: PackedRef) -> None:
        """Zero all bits of the value at `ref`."""
        if is_narrow(ref.type):
            self.store_bits(ref.address, ref.shift, width(ref.type), i64(0))
        else:
            self.store(ref, self.allocate_zeroed(ref.type).address)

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
        other_bits = b.and_(b.load(address), b.not_(mask))
        b.store(b.or_(other_bits, b.shl(code, amount)), address)

    def offset_ref(self, ref: PackedRef, kind: Type, word: Value | int, shift: Value | int) -> PackedRef:
        """Return a reference to a component located `word` words and `shift` bits past `ref`."""
        return PackedRef(kind, self.b.gep(ref.address, word), self.add_offsets(shift, ref.shift))

    def add_offsets(self, left: Value | int, right: Value | int) -> Value | int:
        if isinstance(left, int):
            return left + right if isinstance(right, int) else self.add_offsets(right, left)
        if isinstance(right, int):
            return left if right == 0 else self.b.add(left, i64(right))
        return self.b.add(left, right)

    # -- components

    def field_ref(self, ref: PackedRef, name: str) -> PackedRef:
        record = ref.type
        assert isinstance(record, RecordType)
        return self.offset_ref(ref, record.fields[name], *divmod(field_offset(record, name), WORD))

    def cell_ref(self, ref: PackedRef, index: Value) -> PackedRef:
        """Return a reference to a collection's entry. `index` is its position, or its key's rank in a map."""
        cells = cell_layout(ref.type)
        return self.offset_ref(ref, cells.kind, *cells.emit_offset(self.b, index))

    def seq_length(self, ref: PackedRef) -> Value:
        return self.load_bits(*self._length_field(ref))

    def set_seq_length(self, ref: PackedRef, length: Value) -> None:
        self.store_bits(*self._length_field(ref), length)

    def _length_field(self, ref: PackedRef) -> tuple[Value, Value | int, int]:
        assert isinstance(ref.type, SeqType)
        shift, bits = header_bits(ref.type)
        return ref.address, self.add_offsets(ref.shift, shift), bits

    # -- conversion between register form and packed code

    def to_packed(self, kind: Type, value: Value) -> Value:
        """Convert a value of at most 64 bits from its register representation to its packed encoding."""
        match kind:
            case BoolType():
                return self.b.zext(value, I64)
            case IntType():
                return value if kind.lo == 0 else self.b.sub(value, i64(kind.lo))
        return value

    def from_code(self, kind: Type, code: Value) -> Value:
        """Convert a value of at most 64 bits from its packed encoding to its register representation."""
        match kind:
            case BoolType():
                return self.b.icmp_unsigned("!=", code, i64(0))
            case IntType():
                return code if kind.lo == 0 else self.b.add(code, i64(kind.lo))
        return code

    # -- options

    def is_some(self, kind: OptionType, value: Value) -> Value:
        word = value if is_narrow(kind) else self.b.load(value)
        return self.b.icmp_unsigned("!=", word, i64(0))

    def wrap_some(self, kind: OptionType, value: Value) -> Value:
        if is_narrow(kind):
            return self.b.add(self.to_packed(kind.of, value), i64(1))
        ref = self.allocate(kind)
        self.b.store(i64(1), ref.address)
        self.store(self.payload_ref(kind, kind.of, ref.address), value)
        return ref.address

    def unwrap(self, kind: OptionType, value: Value) -> Value:
        """Return the value inside an option, which must not be None."""
        if is_narrow(kind):
            return self.from_code(kind.of, self.b.sub(value, i64(1)))
        return self.load(self.payload_ref(kind, kind.of, value))

    def payload_ref(self, kind: OptionType | UnionType, payload_type: Type, address: Value) -> PackedRef:
        """Return a reference to the payload of the wide option or union at `address`."""
        return PackedRef(payload_type, self.b.gep(address, payload_offset(kind) // WORD))

    # -- ranks

    def rank(self, kind: Type, value: Value) -> Value:
        """Emit the rank of a value: its zero-based position in the order of its type."""
        b = self.b
        if kind.cardinality == 0:
            # Unreachable: the value comes from a loop over an empty collection literal.
            return i64(0)
        if kind.is_scalar:
            return self.to_packed(kind, value)
        if not is_narrow(kind):
            raise TypeTooWide(f"{kind.describe()} is too wide to be a map key or a set element")
        if kind.has_bits:
            return value
        ref = self.spill(kind, value)
        match kind:
            case OptionType() if kind.of.cardinality == 0:
                # The element type of a literal that contains only None.
                return i64(0)
            case OptionType():
                rank = b.add(self.rank(kind.of, self.unwrap(kind, value)), i64(1))
                return b.select(self.is_some(kind, value), rank, i64(0))
            case UnionType():
                # The payload occupies the same bits for every message type.
                tag, code, rank = self.tag(kind, value), self.extract_message(kind, 0, value), i64(0)
                for position, option in enumerate(kind.options):
                    candidate = b.add(self.rank(option, code), i64(kind.offsets[option.name]))
                    rank = b.select(b.icmp_unsigned("==", tag, i64(position)), candidate, rank)
                return rank
            case RecordType():
                rank = i64(0)
                for name, field in kind.fields.items():
                    digit = self.rank(field, self.load(self.field_ref(ref, name)))
                    rank = b.add(b.mul(rank, i64(field.cardinality)), digit)
                return rank
            case MapType():
                return self._rank_cells(ref, kind.value_type, i64(kind.key_type.cardinality))
            case SeqType():
                length = self.seq_length(ref)
                offset = i64(0)
                for size in range(1, kind.max_len + 1):
                    reached = b.icmp_unsigned(">=", length, i64(size))
                    offset = b.select(reached, i64(kind.rank_offset(size)), offset)
                return b.add(offset, self._rank_cells(ref, kind.element, length))
        raise TypeTooWide(f"{kind.describe()} cannot be a map key or a set element")

    def _rank_cells(self, ref: PackedRef, element: Type, count: Value) -> Value:
        """Emit the number whose digits are the ranks of the first `count` cells, most significant first."""
        if element.cardinality == 0:
            return i64(0)
        rank = self.b.variable(I64, i64(0))
        with self.b.for_range(i64(0), count) as index:
            digit = self.rank(element, self.load(self.cell_ref(ref, index)))
            rank.set(self.b.add(self.b.mul(rank.get(), i64(element.cardinality)), digit))
        return rank.get()

    def unrank(self, kind: Type, rank: Value) -> Value:
        """Emit the value that has the given rank; the inverse of `rank`."""
        b = self.b
        if kind.is_scalar:
            return self.from_code(kind, rank)
        if kind.has_bits:
            return rank
        match kind:
            case OptionType() if kind.of.cardinality == 0:
                return i64(0)
            case OptionType():
                inner = self.wrap_some(kind, self.unrank(kind.of, b.sub(rank, i64(1))))
                return b.select(b.icmp_unsigned("==", rank, i64(0)), i64(0), inner)
            case UnionType():
                value = i64(0)
                for option in kind.options:
                    offset = i64(kind.offsets[option.name])
                    candidate = self.wrap_message(kind, option, self.unrank(option, b.sub(rank, offset)))
                    value = b.select(b.icmp_unsigned(">=", rank, offset), candidate, value)
                return value
            case RecordType():
                ref = self.allocate_zeroed(kind)
                for name, field in reversed(kind.fields.items()):
                    size = i64(field.cardinality)
                    digit, rank = b.urem(rank, size), b.udiv(rank, size)
                    self.store(self.field_ref(ref, name), self.unrank(field, digit))
                return self.load(ref)
            case MapType():
                ref = self.allocate_zeroed(kind)
                self._unrank_cells(ref, kind.value_type, i64(kind.key_type.cardinality), rank)
                return self.load(ref)
            case SeqType():
                ref = self.allocate_zeroed(kind)
                length, offset = i64(0), i64(0)
                for n in range(1, kind.max_len + 1):
                    reached = b.icmp_unsigned(">=", rank, i64(kind.rank_offset(n)))
                    length = b.select(reached, i64(n), length)
                    offset = b.select(reached, i64(kind.rank_offset(n)), offset)
                self.set_seq_length(ref, length)
                self._unrank_cells(ref, kind.element, length, b.sub(rank, offset))
                return self.load(ref)
        raise TypeTooWide(f"{kind.describe()} cannot be a map key or a set element")

    def _unrank_cells(self, ref: PackedRef, element: Type, count: Value, rank: Value) -> None:
        if element.cardinality == 0:
            return
        b, remaining = self.b, self.b.variable(I64, rank)
        with b.for_range(i64(0), count) as index:
            size = i64(element.cardinality)
            digit = b.urem(remaining.get(), size)
            remaining.set(b.udiv(remaining.get(), size))
            backwards = b.sub(b.sub(count, i64(1)), index)
            self.store(self.cell_ref(ref, backwards), self.unrank(element, digit))

    # -- unions of message types

    def wrap_message(self, kind: UnionType, message: RecordType, value: Value) -> Value:
        """Convert a message to a tagged value of the union type `kind`."""
        tag = kind.variant_index(message.name)
        if is_narrow(kind):
            return self.b.or_(value, i64(tag << header_bits(kind)[0])) if tag else value
        ref = self.allocate_zeroed(kind)
        self.b.store(i64(tag), ref.address)
        self.store(self.payload_ref(kind, message, ref.address), value)
        return ref.address

    def tag(self, kind: UnionType, value: Value) -> Value:
        """Emit the tag of a union value: the index of its message type."""
        if not is_narrow(kind):
            return self.b.load(value)
        first, bits = header_bits(kind)
        return self.b.lshr(value, i64(first)) if bits else i64(0)

    def has_tag(self, kind: UnionType, option: int, value: Value) -> Value:
        return self.b.icmp_unsigned("==", self.tag(kind, value), i64(option))

    def extract_message(self, kind: UnionType, option: int, value: Value) -> Value:
        """Extract the message from a union value whose tag is `option`."""
        if is_narrow(kind):
            return self.b.and_(value, i64((1 << header_bits(kind)[0]) - 1))
        return self.load(self.payload_ref(kind, kind.options[option], value))
