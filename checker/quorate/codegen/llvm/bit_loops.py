"""Code generation for loops over the set bits of a word, and over the nonzero words of a sparse array."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.words import as_value

MIN_SCANNED_WORDS = 8
"""In a shorter array, finding the zero words costs more than visiting them."""
_MASK_BITS = 64


@contextmanager
def each_set_bit(b: LLVMBuilder, bits: Value, first: int | Value = 0) -> Iterator[Value]:
    """Emit a loop over the set bits of a word, lowest first, yielding each bit's index plus `first`."""
    remaining = b.variable(I64, bits)
    with b.while_(lambda: b.icmp_unsigned("!=", remaining.get(), i64(0))):
        current = remaining.get()
        index = b.trailing_zeros(current)
        remaining.set(b.and_(current, b.sub(current, i64(1))))
        with b.region("next"):
            yield index if first == 0 else b.add(index, as_value(first))


@contextmanager
def each_nonzero_word(b: LLVMBuilder, words: range, load: Callable[[Value], Value]) -> Iterator[Value]:
    """Emit a loop over the indices in `words`, in order, which may skip those for which `load` emits zero. The body
    must not change the later words.

    A test of each word would often be mispredicted. The nonzero words among the next 64 are therefore first collected
    in a mask, by a loop that LLVM vectorizes.
    """
    if len(words) < MIN_SCANNED_WORDS:
        with b.for_range(words.start, words.stop) as word:
            yield word
        return
    with b.for_range(words.start, words.stop, _MASK_BITS) as first:
        mask = b.variable(I64, i64(0))
        with b.for_range(0, b.signed_min(b.sub(i64(words.stop), first), i64(_MASK_BITS)), hint="short") as offset:
            is_nonzero = b.icmp_unsigned("!=", load(b.add(first, offset)), i64(0))
            mask.set(b.or_(mask.get(), b.shl(b.zext(is_nonzero, I64), offset)))
        with each_set_bit(b, mask.get(), first) as word:
            yield word


def each_differing_word(b: LLVMBuilder, left: Value, right: Value, count: int) -> AbstractContextManager[Value]:
    """Emit a loop over the indices of two arrays of `count` words, which may skip those where the arrays agree."""
    return each_nonzero_word(b, range(count), lambda word: b.xor(b.load_at(left, word), b.load_at(right, word)))
