"""A property is not asked again of values that it has just been asked of.

Most properties read a few variables, and those have the same values in thousands of states that are found together.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.packing.footprint import bits_read
from quorate.codegen.packing.layout import WORD, StateLayout, own_bits
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes

CELL_BITS = 10
MOST_BITS, LEAST_NODES = 63, 25
"""More bits are seldom the same, and a shorter property is asked as quickly as it is looked up."""
_ALL = (1 << WORD) - 1


def multiplier(word: int) -> Value:
    """An odd number without structure for each word of a state (the steps of SplitMix64)."""
    mixed = (word + 1) * 0x9E3779B97F4A7C15 & _ALL
    mixed = (mixed ^ mixed >> 30) * 0xBF58476D1CE4E5B9 & _ALL
    return i64((mixed ^ mixed >> 27) * 0x94D049BB133111EB | 1)


def cell_of(b: Builder, words: list[Value], bits: int) -> Value:
    """Emit a quick hash of some words, of so many bits. That of zeros is 0."""
    total = i64(0)
    for number, word in enumerate(words):
        total = b.add(total, b.mul(word, multiplier(number)))
    return b.lshr(total, i64(WORD - bits))


class LatelySeen:
    """Emits a small table of the bits that were seen in one call. `masks` has them by the word of a state."""

    def __init__(self, b: Builder, masks: dict[int, int]) -> None:
        self.b, self.masks = b, masks
        self.table = b.stack_array(I64, len(masks) << CELL_BITS)
        # some of these bits are not among those that are read, so that no state is like it
        with b.for_range(0, len(masks) << CELL_BITS) as place:
            b.store_at(self.table, place, i64(-1))

    @classmethod
    def of(cls, b: Builder, system: ir.System, layout: StateLayout, prop: ir.PropertyIR) -> LatelySeen | None:
        """The table for a property; None if it would not pay."""
        masks = bits_read(prop, system, layout)
        bits = sum(map(int.bit_count, masks.values()))
        is_part = 0 < bits <= MOST_BITS and bits < sum(own_bits(kind) for _, kind in system.variables)
        return cls(b, masks) if is_part and len([*nodes(prop)]) >= LEAST_NODES else None

    @contextmanager
    def if_new(self, state: Value) -> Iterator[None]:
        """Code that runs if the state at an address has other bits than those lately; from now on it has not."""
        b = self.b
        own = [b.and_(b.load_at(state, word), i64(bits)) for word, bits in self.masks.items()]
        cell, different = b.at(self.table, b.mul(cell_of(b, own, CELL_BITS), i64(len(own)))), i64(0)
        for place, word in enumerate(own):
            different = b.or_(different, b.xor(word, b.load_at(cell, place)))
        with b.if_(b.icmp_unsigned("!=", different, i64(0)), likely=False):
            for place, word in enumerate(own):
                b.store_at(cell, place, word)
            yield
