"""Memoization of property checks, keyed by the state bits that a property reads.

Most properties read few variables, whose values repeat across thousands of consecutively discovered states.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.words import WordArray
from quorate.codegen.packing.footprint import bits_read
from quorate.codegen.packing.layout import WORD, StateLayout, occupied_bits
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir

MEMO_INDEX_BITS = 10
MAX_KEY_BITS, MIN_MEMO_NODES = 512, 25
"""Longer keys rarely repeat, and a property with fewer IR nodes is as fast to evaluate as to look up."""
HASH_BLOCK_WORDS = 8
"""The number of words that one iteration of a loop hashes."""
_WORD_MASK = (1 << WORD) - 1


def hash_multiplier(word: int) -> Value:
    """Return a pseudorandom odd constant for a word index, using the SplitMix64 mixing steps."""
    mixed = (word + 1) * 0x9E3779B97F4A7C15 & _WORD_MASK
    mixed = (mixed ^ mixed >> 30) * 0xBF58476D1CE4E5B9 & _WORD_MASK
    return i64((mixed ^ mixed >> 27) * 0x94D049BB133111EB | 1)


def emit_weighted_sum(b: LLVMBuilder, words: list[Value] | WordArray, prepare: Callable[[Value], Value]) -> Value:
    """Emit the sum of `prepare(word)` times a multiplier per position. Zeros that `prepare` preserves add nothing."""

    def add_block(total: Value, block: Iterable[Value]) -> Value:
        for index, word in enumerate(block):
            total = b.add(total, b.mul(prepare(word), hash_multiplier(index)))
        return total

    if isinstance(words, list) or words.registers:
        return add_block(i64(0), words if isinstance(words, list) else words.registers)

    def add_next_block(total: Value, start: Value, length: int) -> Value:
        # All blocks use the same multipliers, so the sum so far is mixed to make their order matter.
        mixed = b.mul(b.xor(total, b.lshr(total, i64(29))), hash_multiplier(HASH_BLOCK_WORDS))
        return add_block(mixed, (b.load_at(start, word) for word in range(length)))

    rest = words.count % HASH_BLOCK_WORDS
    running = b.variable(I64, i64(0))
    with b.for_range(0, words.count - rest, HASH_BLOCK_WORDS, hint="short") as first:
        running.set(add_next_block(running.get(), b.gep(words.address, first), HASH_BLOCK_WORDS))
    return add_next_block(running.get(), b.gep(words.address, words.count - rest), rest)


def emit_table_hash(b: LLVMBuilder, words: list[Value] | WordArray, bits: int) -> Value:
    """Emit a fast multiply-shift hash of `words` that is `bits` wide. All-zero words hash to 0."""
    return b.lshr(emit_weighted_sum(b, words, lambda word: word), i64(WORD - bits))


class PropertyMemo:
    """A direct-mapped table of the keys seen in one kernel call. `masks` selects the key bits of each state word."""

    def __init__(self, b: LLVMBuilder, masks: dict[int, int]) -> None:
        self.b, self.masks = b, masks
        self.table = b.stack_array(I64, len(masks) << MEMO_INDEX_BITS)
        # No state has the all-ones key, because it sets bits outside the masks.
        with b.for_range(0, len(masks) << MEMO_INDEX_BITS) as index:
            b.store_at(self.table, index, i64(-1))

    @classmethod
    def for_property(
        cls, b: LLVMBuilder, system: ir.System, layout: StateLayout, prop: ir.PropertyIR
    ) -> PropertyMemo | None:
        """Return a memo table for a property, or None if memoizing it would not save time."""
        masks = bits_read(prop, system, layout)
        bits = sum(map(int.bit_count, masks.values()))
        reads_few_bits = 0 < bits <= MAX_KEY_BITS and bits < sum(occupied_bits(kind) for _, kind in system.variables)
        # The all-ones key marks an empty cell, so it must be impossible.
        has_spare_bit = bits < WORD * len(masks)
        return cls(b, masks) if reads_few_bits and has_spare_bit and len([*walk_ir(prop)]) >= MIN_MEMO_NODES else None

    @contextmanager
    def if_unseen(self, state: Value) -> Iterator[Value]:
        """Emit the `with` body so that it runs only if the key of `state` is not in the table, and insert the key.
        Yield the number of the key's cell."""
        b = self.b
        key = [b.and_(b.load_at(state, word), i64(bits)) for word, bits in self.masks.items()]
        slot = emit_table_hash(b, key, MEMO_INDEX_BITS)
        cell = b.gep(self.table, b.mul(slot, i64(len(key))))
        different = i64(0)
        for index, word in enumerate(key):
            different = b.or_(different, b.xor(word, b.load_at(cell, index)))
        with b.if_(b.icmp_unsigned("!=", different, i64(0)), likely=False):
            for index, word in enumerate(key):
                b.store_at(cell, index, word)
            yield slot
