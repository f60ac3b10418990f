"""Code generation for loading, storing and encoding packed values.

In *register form*, a bool is an i1. An integer, the rank of a node or enum member, and the code of any other narrow
value is an i64. A wide value is a pointer to its words, which must not be written while the value is in use.
"""

from dataclasses import dataclass

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.words import copy_words, fill_words
from quorate.codegen.packing.layout import (
    WORD,
    StateLayout,
    cell_layout,
    field_offset,
    header_bits,
    is_narrow,
    occupied_bits,
    payload_offset,
    width,
    word_count,
)
from quorate.language.types import BoolType, IntType, OptionType, RecordType, SeqType, Type, UnionType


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


# -- memory


def allocate(b: LLVMBuilder, kind: Type) -> PackedRef:
    """Allocate uninitialized stack memory for a value of type `kind`."""
    return PackedRef(kind, b.stack_array(I64, word_count(kind)))


def allocate_zeroed(b: LLVMBuilder, kind: Type) -> PackedRef:
    """Allocate stack memory for a value, and zero it each time execution reaches this point."""
    ref = allocate(b, kind)
    fill_words(b, ref.address, word_count(kind))
    return ref


def spill(b: LLVMBuilder, kind: Type, value: Value) -> PackedRef:
    """Return a memory reference to a value, first storing the value on the stack if it is held in a register."""
    if not is_narrow(kind):
        return PackedRef(kind, value)
    ref = allocate(b, kind)
    b.store(to_packed(b, kind, value), ref.address)
    return ref


def load(b: LLVMBuilder, ref: PackedRef) -> Value:
    """Load the value at `ref` and return it in register form."""
    if ref.shared:
        copy = allocate(b, ref.type)
        last, bits = divmod(occupied_bits(ref.type), WORD)
        copy_words(b, copy.address, ref.address, last)
        b.store_at(copy.address, last, load_bits(b, b.gep(ref.address, last), 0, bits))
        return copy.address
    if not is_narrow(ref.type):
        return ref.address
    return from_code(b, ref.type, load_bits(b, ref.address, ref.shift, width(ref.type)))


def store(b: LLVMBuilder, ref: PackedRef, value: Value) -> None:
    if is_narrow(ref.type):
        store_bits(b, ref.address, ref.shift, width(ref.type), to_packed(b, ref.type, value))
    elif ref.shared:
        last, bits = divmod(occupied_bits(ref.type), WORD)
        copy_words(b, ref.address, value, last)
        store_bits(b, b.gep(ref.address, last), 0, bits, b.load_at(value, last))
    else:
        copy_words(b, ref.address, value, word_count(ref.type))


def clear(b: LLVMBuilder, ref: PackedRef) -> None:
    """Zero all bits of the value at `ref`."""
    if is_narrow(ref.type):
        store_bits(b, ref.address, ref.shift, width(ref.type), i64(0))
    else:
        store(b, ref, allocate_zeroed(b, ref.type).address)


def load_bits(b: LLVMBuilder, address: Value, shift: Value | int, bits: int) -> Value:
    if bits == 0:
        return i64(0)
    word = b.load(address)
    if shift != 0:
        word = b.lshr(word, i64(shift) if isinstance(shift, int) else shift)
    return word if bits == WORD else b.and_(word, i64((1 << bits) - 1))


def store_bits(b: LLVMBuilder, address: Value, shift: Value | int, bits: int, code: Value) -> None:
    if bits == 0:
        return
    if bits == WORD:
        b.store(code, address)
        return
    amount = i64(shift) if isinstance(shift, int) else shift
    mask = b.shl(i64((1 << bits) - 1), amount)
    other_bits = b.and_(b.load(address), b.not_(mask))
    b.store(b.or_(other_bits, b.shl(code, amount)), address)


# -- addresses of fields and cells


def _offset_ref(b: LLVMBuilder, ref: PackedRef, kind: Type, word: Value | int, shift: Value | int) -> PackedRef:
    """Return a reference to a component located `word` words and `shift` bits past `ref`."""
    return PackedRef(kind, b.gep(ref.address, word), add_offsets(b, shift, ref.shift))


def add_offsets(b: LLVMBuilder, left: Value | int, right: Value | int) -> Value | int:
    if isinstance(left, int):
        return left + right if isinstance(right, int) else add_offsets(b, right, left)
    if isinstance(right, int):
        return left if right == 0 else b.add(left, i64(right))
    return b.add(left, right)


def field_ref(b: LLVMBuilder, ref: PackedRef, name: str) -> PackedRef:
    record = ref.type
    assert isinstance(record, RecordType)
    return _offset_ref(b, ref, record.fields[name], *divmod(field_offset(record, name), WORD))


def cell_ref(b: LLVMBuilder, ref: PackedRef, index: Value) -> PackedRef:
    """Return a reference to a collection's entry. `index` is its position, or its key's rank in a map."""
    cells = cell_layout(ref.type)
    return _offset_ref(b, ref, cells.kind, *cells.emit_offset(b, index))


def seq_length(b: LLVMBuilder, ref: PackedRef) -> Value:
    return load_bits(b, *_length_field(b, ref))


def set_seq_length(b: LLVMBuilder, ref: PackedRef, length: Value) -> None:
    store_bits(b, *_length_field(b, ref), length)


def _length_field(b: LLVMBuilder, ref: PackedRef) -> tuple[Value, Value | int, int]:
    assert isinstance(ref.type, SeqType)
    shift, bits = header_bits(ref.type)
    return ref.address, add_offsets(b, ref.shift, shift), bits


# -- register form and packed codes


def to_packed(b: LLVMBuilder, kind: Type, value: Value) -> Value:
    """Convert a value of at most 64 bits from its register representation to its packed encoding."""
    match kind:
        case BoolType():
            return b.zext(value, I64)
        case IntType():
            return value if kind.lo == 0 else b.sub(value, i64(kind.lo))
    return value


def from_code(b: LLVMBuilder, kind: Type, code: Value) -> Value:
    """Convert a value of at most 64 bits from its packed encoding to its register representation."""
    match kind:
        case BoolType():
            return b.icmp_unsigned("!=", code, i64(0))
        case IntType():
            return code if kind.lo == 0 else b.add(code, i64(kind.lo))
    return code


# -- optional values


def is_some(b: LLVMBuilder, kind: OptionType, value: Value) -> Value:
    word = value if is_narrow(kind) else b.load(value)
    return b.icmp_unsigned("!=", word, i64(0))


def wrap_some(b: LLVMBuilder, kind: OptionType, value: Value) -> Value:
    if is_narrow(kind):
        return b.add(to_packed(b, kind.of, value), i64(1))
    ref = allocate(b, kind)
    b.store(i64(1), ref.address)
    store(b, payload_ref(b, kind, kind.of, ref.address), value)
    return ref.address


def unwrap(b: LLVMBuilder, kind: OptionType, value: Value) -> Value:
    """Return the value inside an option, which must not be None."""
    if is_narrow(kind):
        return from_code(b, kind.of, b.sub(value, i64(1)))
    return load(b, payload_ref(b, kind, kind.of, value))


def payload_ref(b: LLVMBuilder, kind: OptionType | UnionType, payload_type: Type, address: Value) -> PackedRef:
    """Return a reference to the payload of the wide option or union at `address`."""
    return PackedRef(payload_type, b.gep(address, payload_offset(kind) // WORD))


# -- unions of message types


def wrap_message(b: LLVMBuilder, kind: UnionType, message: RecordType, value: Value) -> Value:
    """Convert a message to a tagged value of the union type `kind`."""
    tag = kind.variant_index(message.name)
    if is_narrow(kind):
        return b.or_(value, i64(tag << header_bits(kind)[0])) if tag else value
    ref = allocate_zeroed(b, kind)
    b.store(i64(tag), ref.address)
    store(b, payload_ref(b, kind, message, ref.address), value)
    return ref.address


def tag(b: LLVMBuilder, kind: UnionType, value: Value) -> Value:
    """Emit the tag of a union value: the index of its message type."""
    if not is_narrow(kind):
        return b.load(value)
    first, bits = header_bits(kind)
    return b.lshr(value, i64(first)) if bits else i64(0)


def has_tag(b: LLVMBuilder, kind: UnionType, option: int, value: Value) -> Value:
    return b.icmp_unsigned("==", tag(b, kind, value), i64(option))


def extract_message(b: LLVMBuilder, kind: UnionType, option: int, value: Value) -> Value:
    """Extract the message from a union value whose tag is `option`."""
    if is_narrow(kind):
        return b.and_(value, i64((1 << header_bits(kind)[0]) - 1))
    return load(b, payload_ref(b, kind, kind.options[option], value))
