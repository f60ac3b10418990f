"""LLVM code generation for converting states to and from rows, which keep only the bits that vary.

A state differs in few bits from its parent, and from the state before it. A conversion therefore starts from such a
*reference*, whose result is known, and moves only the differences. Bits that are adjacent in a word of both the state
and the row form a *run*, and are moved together.
"""

from array import array

from quorate.codegen.llvm.bit_loops import each_differing_word
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I32, I64, POINTER, Module, Value, i64
from quorate.codegen.llvm.words import ALL_BITS, copy_words, fill_words
from quorate.codegen.packing.layout import WORD

_NO_MOVE = 0xFFFF_FFFF


def move_table(targets: dict[int, int], words: int) -> array[int]:
    """Return the table for a conversion from `words` words, which moves each bit in `targets` to its target. A bit's
    entry encodes its target, and the length of the rest of its run."""
    table = array("I", [_NO_MOVE]) * (WORD * words)
    length = 0
    for source, target in sorted(targets.items(), reverse=True):
        ends_word = WORD - 1 in (source % WORD, target % WORD)
        length = 1 if ends_word or targets.get(source + 1) != target + 1 else length + 1
        table[source] = WORD * target + WORD - length
    return table


def emit_row_conversions(words: int, row_words: int) -> Module:
    """Return a module with two functions, for states of `words` u64 and rows of `row_words` u64.

    `shrink(states, count, moves, origins, references, reference_rows) -> done`
        Replaces `count` states with their rows. The low half of a state's u64 in `origins` is the index of its
        reference, in an array of states and in an array of their rows.
    `restore(states, count, moves, rows, base, mask, first_word, end_word) -> done`
        Converts `count` rows to states, possibly at the same address. `base` is the state of the zero row. It reads
        only the bits of a row in `mask`, and writes only the words `first_word` .. `end_word` - 1 of a state.

    `moves` is a `move_table`. Both functions stop at a difference in a bit that has no target.
    """
    module = Module()
    _emit_shrink(module, words, row_words)
    _emit_restore(module, words, row_words)
    return module


def _emit_shrink(module: Module, words: int, row_words: int) -> None:
    arrays = dict.fromkeys(("moves", "origins", "references", "reference_rows"), POINTER)
    b, (states, count, moves, origins, references, reference_rows) = begin_function(
        module, "shrink", I64, states=POINTER, count=I64, **arrays
    )
    row = b.stack_array(I64, row_words)
    with b.for_range(0, count) as index:
        parent = b.and_(b.load_at(origins, index), i64(0xFFFF_FFFF))
        copy_words(b, row, _element(b, reference_rows, parent, row_words), row_words)
        state = _element(b, states, index, words)
        reference = _element(b, references, parent, words)
        with each_differing_word(b, state, reference, words) as word:
            _move_difference(b, b.xor(b.load_at(state, word), b.load_at(reference, word)), word, moves, row, index)
        copy_words(b, _element(b, states, index, row_words), row, row_words)
    b.ret(count)


def _emit_restore(module: Module, words: int, row_words: int) -> None:
    arrays = dict.fromkeys(("moves", "rows", "base", "mask"), POINTER)
    b, (states, count, moves, rows, base, mask, first_word, end_word) = begin_function(
        module, "restore", I64, states=POINTER, count=I64, **arrays, first_word=I64, end_word=I64
    )
    state = b.stack_array(I64, words)
    reference = b.stack_array(I64, row_words)
    copy_words(b, state, base, words)
    fill_words(b, reference, row_words)
    # In place, a state overwrites the rows after its own, so those are converted first.
    with b.for_range(0, count) as done:
        index = b.sub(count, b.add(done, i64(1)))
        row = _element(b, rows, index, row_words)
        with b.for_range(0, row_words, hint="short") as word:
            bits = b.and_(b.load_at(row, word), b.load_at(mask, word))
            _move_difference(b, b.xor(bits, b.load_at(reference, word)), word, moves, state, done)
            b.store_at(reference, word, bits)
        target = _element(b, states, index, words)
        with b.for_range(first_word, end_word, hint="short") as word:
            b.store_at(target, word, b.load_at(state, word))
    b.ret(count)


def _element(b: LLVMBuilder, elements: Value, index: Value, words: int) -> Value:
    # The array of references may be a window, which starts after index 0.
    return b.gep(elements, b.mul(index, i64(words)), inbounds=False)


def _move_difference(b: LLVMBuilder, difference: Value, word: Value, moves: Value, result: Value, done: Value) -> None:
    """Emit code that flips the targets in `result` of the bits `difference` of an input's word. If a bit has no
    target, the function returns `done`."""
    remaining = b.variable(I64, difference)
    with b.while_(lambda: b.icmp_unsigned("!=", remaining.get(), i64(0))):
        first = b.trailing_zeros(remaining.get())
        move = b.load_zext(moves, b.add(b.mul(word, i64(WORD)), first), I32)
        with b.if_(b.icmp_unsigned("==", move, i64(_NO_MOVE)), likely=False):
            b.ret(done)
        target, excess = b.udivmod(move, WORD)
        run = b.and_(b.lshr(remaining.get(), first), b.lshr(i64(ALL_BITS), excess))
        remaining.set(b.xor(remaining.get(), b.shl(run, first)))
        target_word, shift = b.udivmod(target, WORD)
        b.store_at(result, target_word, b.xor(b.load_at(result, target_word), b.shl(run, shift)))
