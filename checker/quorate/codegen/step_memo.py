"""Memo tables for the step invariants of a model that has many, shared by all actions of one thread.

The tables follow the flags in the array `Job.STUTTER`. A key has exactly the bits that the invariants read, so a
collision costs only time.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from quorate.codegen.kernel_abi import MIN_MEMOIZED_STEP_INVARIANTS, STEP_MEMO_WORDS, STRIP, Job
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I8, POINTER, Value, i64
from quorate.codegen.llvm.words import is_unrolled
from quorate.codegen.packing.footprint import bits_read
from quorate.codegen.packing.layout import StateLayout
from quorate.codegen.property_memo import emit_table_hash
from quorate.compiler import ir


def shares_step_check(system: ir.System, layout: StateLayout) -> bool:
    """Return True if the actions call one memoized function instead of each testing every step invariant."""
    count = sum(prop.is_step_invariant for prop in system.properties)
    return count >= MIN_MEMOIZED_STEP_INVARIANTS and is_unrolled(layout.words)


class StepMemo:
    """An emitter of lookups in the table of states and in the table of steps."""

    def __init__(self, b: LLVMBuilder, job: Value, system: ir.System, layout: StateLayout) -> None:
        invariants = tuple(prop for prop in system.properties if prop.is_step_invariant)
        self.b = b
        self.count = len(invariants)
        self.masks = bits_read(invariants, system, layout)
        self.tables = b.gep(b.load_at(job, int(Job.STUTTER), POINTER), STRIP * self.count // 8)

    @contextmanager
    def if_new_step(self, old: Value, new: Value) -> Iterator[None]:
        """Emit the body so that it is skipped if it has run to its end for an equivalent step."""
        with self._on_miss(self.tables, (old, new), 0):
            yield

    @contextmanager
    def if_new_state(self, state: Value, flags: Value) -> Iterator[None]:
        """Emit the body, which computes a state's `flags`, so that those of an equivalent state replace it."""
        with self._on_miss(self.b.gep(self.tables, STEP_MEMO_WORDS), (state,), -(-self.count // 8)) as saved:
            yield
            self._copy_flags(saved, flags)
        self._copy_flags(flags, saved)

    @contextmanager
    def _on_miss(self, table: Value, states: Sequence[Value], value_words: int) -> Iterator[Value]:
        """Emit a lookup, and the body for a miss. Yield the address of the cell's value."""
        b = self.b
        # The leading 1 distinguishes every key from an empty cell.
        key = [i64(1)]
        key += [b.and_(b.load_at(state, word), i64(bits)) for state in states for word, bits in self.masks.items()]
        size = len(key) + value_words
        slot = emit_table_hash(b, key, (STEP_MEMO_WORDS // size).bit_length() - 1)
        cell = b.gep(table, b.mul(slot, i64(size)))
        value = b.gep(cell, len(key))
        different = i64(0)
        for index, word in enumerate(key):
            different = b.or_(different, b.xor(word, b.load_at(cell, index)))
        with b.if_(b.icmp_unsigned("!=", different, i64(0))):
            yield value
            for index, word in enumerate(key):
                b.store_at(cell, index, word)

    def _copy_flags(self, target: Value, source: Value) -> None:
        for index in range(self.count):
            self.b.store_at(target, index, self.b.load_at(source, index, I8))
