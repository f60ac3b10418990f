"""Code generation for picks. A step runs once for each candidate, and not for each value of the hidden argument.

A *pick*, such as `next(iter(s))`, takes any element of a set. `compiler/lowering/picks.py` makes it an argument.
The guard of a pick assigns its argument, and reports the number of candidates to a loop around the step. So a step that
does not reach the guard runs once.
"""

from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager

from quorate.codegen.context import EmitContext
from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal
from quorate.codegen.llvm.module import I64, BasicBlock, Value, i64
from quorate.codegen.llvm.words import ALL_BITS, copy_words, differing_bits
from quorate.codegen.packing import access
from quorate.compiler import ir

MAX_TABLE_WORDS = 4096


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


class SeenOutcomes:
    """The outcomes of one step so far, each of `words` words. As in CPython, equal outcomes are only one step.

    Once the table is full, an outcome may repeat, which only raises the number of steps.
    """

    def __init__(self, b: LLVMBuilder, most: int, words: int) -> None:
        self.b = b
        self.words = words
        self.capacity = min(most, 1 + MAX_TABLE_WORDS // words)
        self.table = b.stack_array(I64, self.capacity * words)
        self.count = b.variable(I64, i64(0))

    def add_or_skip(self, outcome: Value, skip: BasicBlock) -> None:
        """Emit code that records the outcome at an address, or jumps to `skip` if it has been seen."""
        b = self.b
        masks = dict.fromkeys(range(self.words), ALL_BITS)
        with b.for_range(0, self.count.get(), hint="scalar") as position:
            difference = differing_bits(b, self._entry(position), outcome, masks)
            b.branch_if(b.icmp_unsigned("==", difference, i64(0)), skip)
        with b.if_(b.icmp_unsigned("<", self.count.get(), i64(self.capacity))):
            copy_words(b, self._entry(self.count.get()), outcome, self.words)
            self.count.add(i64(1))

    def _entry(self, position: Value) -> Value:
        return self.b.gep(self.table, self.b.mul(position, i64(self.words)))
