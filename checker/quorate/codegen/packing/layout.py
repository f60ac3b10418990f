"""The bit layout of packed values. The encoding is canonical: equal values have equal bits.

A type that needs at most 64 bits is *narrow*: each value is one integer, its *code*, and codes are ordered like the
values. A *wide* type occupies whole words. No narrow value straddles a word boundary. In a state, other variables may
use the spare bits in the last word of a wide set.
"""

import functools
from dataclasses import dataclass
from typing import TYPE_CHECKING

from quorate.codegen.llvm.module import Value, i64
from quorate.data.errors import LoadError
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    NothingType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

if TYPE_CHECKING:
    # The builder is imported only when code is compiled.
    from quorate.codegen.llvm.builder import LLVMBuilder

WORD = 64
MAX_STATE_BYTES = 256 << 10
"""The size limit of a packed state. Compiled code keeps several states on the stack."""


class TypeTooWide(LoadError):  # noqa: N818 - the name describes the problem
    """A type has no packed encoding, or is too wide to be ranked or ordered."""


@functools.cache
def max_code(kind: Type) -> int:
    """Return the largest integer that encodes a value of the type, even if it exceeds 64 bits."""
    match kind:
        case NothingType():
            return 0
        case BoolType() | IntType() | EnumType() | NodeType():
            return kind.cardinality - 1
        case OptionType():
            return max_code(kind.of) + 1
        case RecordType():
            code = 0
            for field in kind.fields.values():
                code = code << width(field) | max_code(field)
            return code
        case UnionType():
            payload = _payload_width(kind)
            return max(tag << payload | max_code(option) for tag, option in enumerate(kind.options))
        case MapType() | SetType() | BagType():
            return _max_repeated_code(*_cell_type_and_count(kind))
        case SeqType():
            length = kind.max_len
            return length << (length * width(kind.element)) | _max_repeated_code(*_cell_type_and_count(kind))
    raise TypeTooWide(f"{kind.describe()} cannot be stored in a packed state")


def _max_repeated_code(kind: Type, times: int) -> int:
    bits, code = width(kind), max_code(kind)
    return sum(code << index * bits for index in range(times))


def width(kind: Type) -> int:
    """Return the number of bits in the packed encoding of type `kind`."""
    return max_code(kind).bit_length()


def is_narrow(kind: Type) -> bool:
    """Return True if every value of the type fits in one 64-bit word."""
    return width(kind) <= WORD


@functools.cache
def word_count(kind: Type) -> int:
    """Return the number of 64-bit words that a value occupies when it is stored on its own."""
    if is_narrow(kind):
        return 1
    match kind:
        case OptionType():
            return 1 + word_count(kind.of)
        case UnionType():
            return 1 + max(map(word_count, kind.options))
        case RecordType():
            return _pack_fields(tuple(kind.fields.items()))[1]
    return cell_layout(kind).end


@functools.cache
def occupied_bits(kind: Type) -> int:
    """Return the number of consecutive bits that a value occupies in a state."""
    if is_narrow(kind):
        return width(kind)
    return cell_layout(kind).count if kind.has_bits else word_count(kind) * WORD


def word_masks(first: int, count: int) -> dict[int, int]:
    """Split the range of `count` bits starting at bit `first` into a mask per word index."""
    end = first + count
    masks = {}
    for word in range(first // WORD, -(-end // WORD)):
        low = max(0, first - word * WORD)
        high = min(WORD, end - word * WORD)
        masks[word] = (1 << high) - (1 << low)
    return masks


# -- bit offsets of components, counted from the lowest bit of the value's first word


@functools.cache
def field_offset(kind: RecordType, name: str) -> int:
    """Return the bit offset of the field `name` within a packed record."""
    if not is_narrow(kind):
        return _pack_fields(tuple(kind.fields.items()))[0][name]
    following = list(kind.fields)[list(kind.fields).index(name) + 1 :]
    return sum(width(kind.fields[later]) for later in following)


@functools.cache
def header_bits(kind: SeqType | UnionType) -> tuple[int, int]:
    """Return (bit offset, bit count) of a sequence's length or of a union's tag."""
    if not is_narrow(kind):
        return 0, WORD
    first = _payload_width(kind) if isinstance(kind, UnionType) else kind.max_len * width(kind.element)
    return first, width(kind) - first


def _payload_width(kind: UnionType) -> int:
    return max(width(option) for option in kind.options)


def payload_offset(kind: OptionType | UnionType) -> int:
    """Return the bit offset of the payload of an option or union. A multiword value starts with a tag word. A one-word
    option has no tag: it stores the payload plus one."""
    return 0 if is_narrow(kind) else WORD


@functools.cache
def slot_type(kind: Type) -> OptionType:
    """Return the type of one slot of a bag or bounded set: an optional element."""
    assert isinstance(kind, SetType | BagType)
    return OptionType(kind.element)


def _cell_type_and_count(kind: Type) -> tuple[Type, int]:
    """Return the type and number of a collection's cells: one value per key for a map, one bit per possible element for
    a bitset, and otherwise one slot per element up to the capacity."""
    match kind:
        case MapType():
            return kind.value_type, kind.key_type.cardinality
        case SeqType():
            return kind.element, kind.max_len
        case SetType(capacity=None):
            return BoolType(), kind.element.cardinality
        case SetType() | BagType():
            return slot_type(kind), kind.slots
    raise TypeTooWide(f"{kind.describe()} cannot be stored in a packed state")


@dataclass(frozen=True)
class CellLayout:
    """The layout of a collection's `count` cells of type `kind`, starting at word `first`.

    A wide cell occupies `words` whole words. Narrow cells share words and take `bits` bits each. The first cell has the
    lowest bits, or the highest if `msb_first`.
    """

    kind: Type
    count: int
    bits: int
    words: int = 0
    first: int = 0
    msb_first: bool = False

    @property
    def cells_per_word(self) -> int:
        return max(1, WORD // self.bits) if self.bits else self.count or 1

    @property
    def end(self) -> int:
        """The index one past the last word that holds a cell."""
        return self.first + (self.count * self.words if self.words else -(-self.count // self.cells_per_word))

    def offset(self, index: int) -> int:
        """Return the bit offset of cell `index`."""
        if self.words:
            return (self.first + index * self.words) * WORD
        word, position = divmod(index, self.cells_per_word)
        return (self.first + word) * WORD + (self.count - 1 - position if self.msb_first else position) * self.bits

    def emit_offset(self, b: LLVMBuilder, index: Value) -> tuple[Value | int, Value | int]:
        """Emit the (word, shift) offset of a cell whose index is known only at run time."""
        if self.words:
            return b.add(b.mul(index, i64(self.words)), i64(self.first)), 0
        if self.end == self.first + 1:
            return self.first, self.emit_shift(b, index)
        word, position = b.udivmod(index, self.cells_per_word)
        return b.add(word, i64(self.first)) if self.first else word, self.emit_shift(b, position)

    def emit_shift(self, b: LLVMBuilder, position: Value) -> Value:
        """Emit the bit offset within a word of the cell at `position` in that word."""
        if self.msb_first:
            position = b.sub(i64(self.count - 1), position)
        return position if self.bits == 1 else b.mul(position, i64(self.bits))

    def emit_index(self, b: LLVMBuilder, bit: Value) -> Value:
        """Emit the position within a word of the cell that contains `bit`; the inverse of `emit_shift`."""
        position = b.udiv(bit, i64(self.bits))
        return b.sub(i64(self.count - 1), position) if self.msb_first else position


@functools.cache
def cell_layout(kind: Type) -> CellLayout:
    """Return the layout of a collection's cells: map values in key order, sequence elements, set bits or slots."""
    cell_type, count = _cell_type_and_count(kind)
    if is_narrow(kind):
        # The first cell of a map or sequence is the most significant, so that codes are ordered like values.
        return CellLayout(cell_type, count, width(cell_type), msb_first=isinstance(kind, MapType | SeqType))
    first = 1 if isinstance(kind, SeqType) else 0  # word 0 holds the length
    return CellLayout(cell_type, count, width(cell_type), 0 if is_narrow(cell_type) else word_count(cell_type), first)


def _pack_fields(fields: tuple[tuple[str, Type], ...], *, share_words: bool = False) -> tuple[dict[str, int], int]:
    """Assign fields to words by first-fit decreasing; return the bit offsets by name and the number of words. With
    `share_words`, narrow fields may use the spare bits in the last word of a wide set."""
    offsets: dict[str, int] = {}
    used_bits: list[int] = []
    for name, kind in sorted(fields, key=lambda item: -width(item[1])):
        if not is_narrow(kind):
            offsets[name] = len(used_bits) * WORD
            used_bits += [WORD] * word_count(kind)
            if share_words:
                used_bits[-1] -= word_count(kind) * WORD - occupied_bits(kind)
            continue
        bits = width(kind)
        word = next((word for word, used in enumerate(used_bits) if used + bits <= WORD), len(used_bits))
        if word == len(used_bits):
            used_bits.append(0)
        offsets[name] = word * WORD + used_bits[word]
        used_bits[word] += bits
    return offsets, max(1, len(used_bits))


@dataclass(frozen=True)
class StateLayout:
    """The bit offset of each variable in a packed state, and the state's size in words. `shared` names the wide sets
    whose last word also holds other variables."""

    offsets: dict[str, int]
    words: int
    shared: frozenset[str]

    def masks(self, name: str, kind: Type) -> dict[int, int]:
        """Return the bits that a variable occupies, as a mask per word index."""
        return word_masks(self.offsets[name], occupied_bits(kind))


def _min_bits(kind: Type) -> int:
    """Return a lower bound of the bits that a value occupies, without computing its codes."""
    match kind:
        case MapType() | SeqType() | SetType() | BagType():
            cell, count = _cell_type_and_count(kind)
            return count * _min_bits(cell)
        case RecordType():
            return sum(map(_min_bits, kind.fields.values()))
        case OptionType() | UnionType():
            return max(map(_min_bits, kind.parts), default=0)
    return width(kind)


def _require_state_size(variables: tuple[tuple[str, Type], ...], size: int) -> None:
    if size > MAX_STATE_BYTES:
        largest = max(variables, key=lambda variable: _min_bits(variable[1]))[0]
        raise TypeTooWide(
            f"a state needs at least {size:,} bytes; the limit is {MAX_STATE_BYTES:,}",
            hint=f"lower the size of {largest}, the largest variable",
        )


def state_layout(variables: tuple[tuple[str, Type], ...]) -> StateLayout:
    """Lay out a model's variables in a packed state. Raise TypeTooWide if a type has no packed encoding or the state
    exceeds `MAX_STATE_BYTES`."""
    # The exact layout computes with integers as long as the state, so rule out a huge state first.
    _require_state_size(variables, sum(_min_bits(kind) for _, kind in variables) // 8)
    offsets, size = _pack_fields(variables, share_words=True)
    _require_state_size(variables, 8 * size)
    narrow_words = {offsets[name] // WORD for name, kind in variables if is_narrow(kind)}
    padded = [(name, kind) for name, kind in variables if not is_narrow(kind) and occupied_bits(kind) % WORD]
    shared = frozenset(name for name, kind in padded if offsets[name] // WORD + word_count(kind) - 1 in narrow_words)
    return StateLayout(offsets, size, shared)


@dataclass(frozen=True)
class LayoutField:
    """One variable in a layout report: its type as text, its size in bits, and its starting word and bit offset."""

    name: str
    type_text: str
    bits: int
    word: int
    offset: int


@dataclass(frozen=True)
class LayoutReport:
    """A description of a packed state for display: its size in 64-bit words and its variables."""

    words: int
    fields: tuple[LayoutField, ...]


def describe_layout(variables: tuple[tuple[str, Type], ...]) -> LayoutReport:
    """Return the layout report that `--show-layout` prints."""
    layout = state_layout(variables)
    fields = (
        LayoutField(name, kind.describe(), occupied_bits(kind), *divmod(layout.offsets[name], WORD))
        for name, kind in variables
    )
    return LayoutReport(layout.words, tuple(sorted(fields, key=lambda field: (field.word, field.offset))))
