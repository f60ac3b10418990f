"""Packs values into bits: one encoding for each value, equal values are equal bits.

A type whose values need at most 64 bits is *narrow*: a value is one number, its *code*, and codes order like the
values. A wider type takes whole words. No narrow value straddles a word boundary. In a state, other variables may use
the bits that a wide set leaves free in its last word.
"""

from __future__ import annotations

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
    # it is only loaded when something is compiled
    from quorate.codegen.llvm.builder import Builder

WORD = 64


class TooWide(LoadError):  # noqa: N818 - it says what is wrong with the type
    """A type that the packed state has no encoding for."""


@functools.cache
def most(kind: Type) -> int:
    """The largest code of a type, were its codes as wide as it takes."""
    match kind:
        case NothingType():
            return 0
        case BoolType() | IntType() | EnumType() | NodeType():
            return kind.cardinality - 1
        case OptionType():
            return most(kind.of) + 1
        case RecordType():
            code = 0
            for field in kind.fields.values():
                code = code << width(field) | most(field)
            return code
        case UnionType():
            payload = _payload_width(kind)
            return max(tag << payload | most(option) for tag, option in enumerate(kind.options))
        case MapType() | SetType() | BagType():
            return _repeated(*_equal_parts(kind))
        case SeqType():
            length = kind.max_len
            return length << (length * width(kind.element)) | _repeated(*_equal_parts(kind))
    raise TooWide(f"{kind.describe()} has no packed form")


def _repeated(kind: Type, times: int) -> int:
    bits, code = width(kind), most(kind)
    return sum(code << number * bits for number in range(times))


def width(kind: Type) -> int:
    """Bits of a code of the type."""
    return most(kind).bit_length()


def narrow(kind: Type) -> bool:
    """True if a value is one code of at most 64 bits."""
    return width(kind) <= WORD


@functools.cache
def words(kind: Type) -> int:
    """Words that a value takes in memory of its own."""
    if narrow(kind):
        return 1
    match kind:
        case OptionType():
            return 1 + words(kind.of)
        case UnionType():
            return 1 + max(map(words, kind.options))
        case RecordType():
            return _pack(tuple(kind.fields.items()))[1]
    return cells(kind).end


def own_bits(kind: Type) -> int:
    """The bits that a value takes in a state, from its first one on."""
    if narrow(kind):
        return width(kind)
    return cells(kind).count if kind.has_bits else words(kind) * WORD


def by_word(first: int, count: int) -> dict[int, int]:
    """The words in which `count` bits from one on lie, each with a mask of these bits."""
    whole = (1 << count) - 1 << first
    return {word: whole >> word * WORD & (1 << WORD) - 1 for word in range(first // WORD, -(-(first + count) // WORD))}


# -- where the parts of a value lie: at which bit of it, the lowest of its first word being 0


@functools.cache
def field_bit(kind: RecordType, name: str) -> int:
    """The first bit of a field."""
    if not narrow(kind):
        return _pack(tuple(kind.fields.items()))[0][name]
    behind = list(kind.fields)[list(kind.fields).index(name) + 1 :]
    return sum(width(kind.fields[later]) for later in behind)


@functools.cache
def head(kind: SeqType | UnionType) -> tuple[int, int]:
    """The first bit, and the number of bits, of the length of a sequence, or of the tag of a union: the position of the
    message among its kinds."""
    if not narrow(kind):
        return 0, WORD
    first = _payload_width(kind) if isinstance(kind, UnionType) else kind.max_len * width(kind.element)
    return first, width(kind) - first


def _payload_width(kind: UnionType) -> int:
    return max(width(option) for option in kind.options)


def body(kind: OptionType | UnionType) -> int:
    """The first bit of the value in an option, or of the message in a union: in a wide one behind a word that says
    whether there is one, or of what kind it is. The code of a narrow option is one more than that of its value."""
    return 0 if narrow(kind) else WORD


@functools.cache
def slot(kind: Type) -> OptionType:
    """The type of a slot of a bag, or of a set with a capacity: an element or nothing."""
    assert isinstance(kind, SetType | BagType)
    return OptionType(kind.element)


def _equal_parts(kind: Type) -> tuple[Type, int]:
    """What the values of a collection have many of, and how many: a value for each key of a map, a bit for each
    possible element of a set, and in other collections room for as many elements as there may be."""
    match kind:
        case MapType():
            return kind.value_type, kind.key_type.cardinality
        case SeqType():
            return kind.element, kind.max_len
        case SetType(capacity=None):
            return BoolType(), kind.element.cardinality
        case SetType() | BagType():
            return slot(kind), kind.slots
    raise TooWide(f"{kind.describe()} has no packed form")


@dataclass(frozen=True)
class Cells:
    """Where the equal parts of a value lie: `count` of a type, from the word `first` on.

    A wide cell takes `words` of its own. Others share a word, with `bits` each: the first one has the lowest, or, if it
    `leads`, the highest.
    """

    kind: Type
    count: int
    bits: int
    words: int = 0
    first: int = 0
    leads: bool = False

    @property
    def per_word(self) -> int:
        """How many cells share a word."""
        return max(1, WORD // self.bits) if self.bits else self.count or 1

    @property
    def end(self) -> int:
        """The word behind the last cell."""
        return self.first + (self.count * self.words if self.words else -(-self.count // self.per_word))

    def bit(self, index: int) -> int:
        """The first bit of a cell."""
        if self.words:
            return (self.first + index * self.words) * WORD
        word, number = divmod(index, self.per_word)
        return (self.first + word) * WORD + (self.count - 1 - number if self.leads else number) * self.bits

    def emit_bit(self, b: Builder, index: Value) -> tuple[Value | int, Value | int]:
        """The same of a cell that is known when the code runs: its word, and the bit there."""
        if self.words:
            return b.add(b.mul(index, i64(self.words)), i64(self.first)), 0
        if self.end == self.first + 1:
            return self.first, self.emit_shift(b, index)
        word, number = b.divided(index, self.per_word)
        return b.add(word, i64(self.first)) if self.first else word, self.emit_shift(b, number)

    def emit_shift(self, b: Builder, number: Value) -> Value:
        """The bit at which a cell begins, given its number in its word."""
        if self.leads:
            number = b.sub(i64(self.count - 1), number)
        return number if self.bits == 1 else b.mul(number, i64(self.bits))

    def emit_index(self, b: Builder, bit: Value) -> Value:
        """The number, in its word, of the cell that a bit belongs to."""
        number = b.udiv(bit, i64(self.bits))
        return b.sub(i64(self.count - 1), number) if self.leads else number


@functools.cache
def cells(kind: Type) -> Cells:
    """The cells of a map, in the order of its keys, and of a sequence; the bits of a set; the slots of a bag, and of a
    set with a capacity."""
    part, count = _equal_parts(kind)
    if narrow(kind):
        # the first value of a map or sequence leads, so that codes are ordered like their values
        return Cells(part, count, width(part), leads=isinstance(kind, MapType | SeqType))
    first = 1 if isinstance(kind, SeqType) else 0  # behind the length
    return Cells(part, count, width(part), 0 if narrow(part) else words(part), first)


def _pack(fields: tuple[tuple[str, Type], ...], *, shares: bool = False) -> tuple[dict[str, int], int]:
    """Place fields into words, the widest first, each where it first fits: the first bits by name, and the words. With
    `shares`, narrow ones may use what a wide set leaves free in its last word."""
    firsts: dict[str, int] = {}
    free: list[int] = []  # used bits of each word
    for name, kind in sorted(fields, key=lambda item: -width(item[1])):
        if not narrow(kind):
            firsts[name] = len(free) * WORD
            free += [WORD] * words(kind)
            if shares:
                free[-1] -= words(kind) * WORD - own_bits(kind)
            continue
        bits = width(kind)
        word = next((word for word, used in enumerate(free) if used + bits <= WORD), len(free))
        if word == len(free):
            free.append(0)
        firsts[name] = word * WORD + free[word]
        free[word] += bits
    return firsts, max(1, len(free))


@dataclass(frozen=True)
class StateLayout:
    """The first bit of each variable in a state, and the words of a state. Variables that are `shared` have others in
    their last word."""

    firsts: dict[str, int]
    words: int
    shared: frozenset[str]

    def bits(self, name: str, kind: Type) -> dict[int, int]:
        """The bits that a variable takes, by word."""
        return by_word(self.firsts[name], own_bits(kind))


def state_layout(variables: tuple[tuple[str, Type], ...]) -> StateLayout:
    """Pack the variables of a model into a state. Raises TooWide for a type without a packed form."""
    firsts, size = _pack(variables, shares=True)
    begun = {firsts[name] // WORD for name, kind in variables if narrow(kind)}
    roomy = [(name, kind) for name, kind in variables if not narrow(kind) and own_bits(kind) % WORD]
    shared = frozenset(name for name, kind in roomy if firsts[name] // WORD + words(kind) - 1 in begun)
    return StateLayout(firsts, size, shared)


@dataclass(frozen=True)
class LayoutField:
    """One variable in the packed state: its type in words, its bits, the word it starts in and the bit there."""

    name: str
    type_text: str
    bits: int
    word: int
    offset: int


@dataclass(frozen=True)
class LayoutReport:
    """The layout of a state: 64-bit words and the variables in them."""

    words: int
    fields: tuple[LayoutField, ...]


def report(variables: tuple[tuple[str, Type], ...]) -> LayoutReport:
    """The packed layout for `--show-layout`."""
    layout = state_layout(variables)
    fields = (
        LayoutField(name, kind.describe(), own_bits(kind), *divmod(layout.firsts[name], WORD))
        for name, kind in variables
    )
    return LayoutReport(layout.words, tuple(sorted(fields, key=lambda field: (field.word, field.offset))))
