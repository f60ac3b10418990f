"""Code generation for picks. A step runs once for each candidate, and not for each value of the hidden argument.

The guard of a pick assigns its argument, and reports the number of candidates to a loop around the step. So a step that
does not reach the guard runs once.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager

from quorate.codegen.context import EmitContext
from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.words import WordIndex, fold_words
from quorate.codegen.packing import access
from quorate.compiler import ir

MAX_REMEMBERED_OUTCOMES = 1024
_HASH_FACTOR = 0x1E37_79B9_7F4A_7C15


@contextmanager
def each_candidate(ctx: EmitContext, picks: Iterable[ir.Pick]) -> Iterator[None]:
    """Emit a loop over the combinations of candidates. The `with` body emits one run of the action."""
    b = ctx.b
    with ExitStack() as loops:
        for pick in picks:
            count = b.variable(I64, i64(1))
            ctx.frame.picks[pick.slot] = loops.enter_context(_each_position(b, count)), count
        yield


@contextmanager
def _each_position(b: LLVMBuilder, count: MutableLocal) -> Iterator[Value]:
    """Emit a loop from 0 up to `count`, which its body may raise."""
    position = b.variable(I64, i64(0))
    with b.while_(lambda: b.icmp_unsigned("<", position.get(), count.get())):
        yield position.get()
        position.add(i64(1))


def emit_pick(ctx: EmitContext, items: ir.Expr, slot: int) -> None:
    """Assign the current candidate among `items`, which is not empty, to a hidden argument."""
    b = ctx.b
    position, count = ctx.frame.picks[slot]
    candidates = ctx.emit_ref(items)
    length = access.seq_length(b, candidates)
    with b.if_(b.icmp_unsigned("<", count.get(), length)):
        count.set(length)
    # The candidates may depend on another pick. Where it leaves fewer of them, the last one repeats.
    index = b.signed_min(position, b.sub(length, i64(1)))
    ctx.assign_local(slot, access.load(b, access.cell_ref(b, candidates, index)))


class DistinctOutcomes:
    """The hashes of the outcomes of one step so far. As in CPython, the statistics count equal outcomes once.

    Every outcome is still output, so a collision or a full table can affect only those counts.
    """

    def __init__(self, b: LLVMBuilder, picks: Sequence[ir.Pick]) -> None:
        self.b = b
        self.capacity = min(math.prod(pick.max_candidates for pick in picks), MAX_REMEMBERED_OUTCOMES)
        self.hashes = b.stack_array(I64, self.capacity)
        self.count = b.variable(I64, i64(0))

    def add_state(self, state: Value, words: int) -> Value:
        """Emit `add` for a successor."""
        b = self.b

        def mix(digest: Value, word: WordIndex) -> Value:
            product = b.mul(b.xor(digest, b.load_at(state, word)), i64(_HASH_FACTOR))
            return b.xor(product, b.lshr(product, i64(32)))

        return self.add(fold_words(b, words, i64(_HASH_FACTOR), mix))

    def add(self, digest: Value) -> Value:
        """Emit code that records an outcome. Its result is 1 if the outcome is new, and otherwise 0."""
        b = self.b
        is_new = b.variable(I64, i64(1))
        with b.for_range(0, self.count.get(), hint="scalar") as position:
            is_new.set(b.select(b.icmp_unsigned("==", b.load_at(self.hashes, position), digest), i64(0), is_new.get()))
        with b.if_(b.icmp_unsigned("<", self.count.get(), i64(self.capacity))):
            b.store_at(self.hashes, self.count.get(), digest)
            self.count.add(is_new.get())
        return is_new.get()
