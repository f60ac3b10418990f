"""LLVM code generation for converting states to and from rows, which keep only the bytes that vary.

Byte `c` of a row is byte `columns[c]` of the state's difference (exclusive or) from a base state. The difference is
followed by a zero byte, to which the unused columns refer.
"""

from __future__ import annotations

from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I8, I32, I64, POINTER, VOID, Module, Value, i64
from quorate.codegen.llvm.words import WordIndex, each_word, fill_words, fold_words

_PARAMETERS = {"states": POINTER, "rows": POINTER, "count": I64, "base": POINTER, "columns": POINTER}


def emit_row_conversions(words: int, row_words: int) -> Module:
    """Return a module with two functions, for states of `words` u64 and rows of `row_words` u64.

    `shrink(states, rows, count, base, columns, constant) -> done`
        Converts `count` states to rows. It stops at a state that differs from `base` within the mask `constant`.
    `restore(states, rows, count, base, columns)`
        Converts `count` rows to states.

    `states` and `rows` may be the same address.
    """
    module = Module()
    _emit_shrink(module, words, row_words)
    _emit_restore(module, words, row_words)
    return module


def _emit_shrink(module: Module, words: int, row_words: int) -> None:
    b, (states, rows, count, base, columns, constant) = begin_function(
        module, "shrink", I64, **_PARAMETERS, constant=POINTER
    )
    difference = _zeroed_difference(b, words)
    with b.for_range(0, count) as position:
        state = b.gep(states, b.mul(position, i64(words)))

        def compare(unexpected: Value, word: WordIndex) -> Value:
            changed = b.xor(b.load_at(state, word), b.load_at(base, word))
            b.store_at(difference, word, changed)
            return b.or_(unexpected, b.and_(changed, b.load_at(constant, word)))

        with b.if_(b.icmp_unsigned("!=", fold_words(b, words, i64(0), compare), i64(0)), likely=False):
            b.ret(position)
        row = b.gep(rows, b.mul(position, i64(row_words)))
        with b.for_range(0, 8 * row_words, 8, hint="short") as first:
            for column in (b.add(first, i64(offset)) for offset in range(8)):
                b.store_at(row, column, b.load_at(difference, b.load_zext(columns, column, I32), I8))
    b.ret(count)


def _emit_restore(module: Module, words: int, row_words: int) -> None:
    b, (states, rows, count, base, columns) = begin_function(module, "restore", VOID, **_PARAMETERS)
    difference = _zeroed_difference(b, words)
    # In place, a state overwrites the rows after its own, so those are converted first.
    with b.for_range(0, count) as done:
        position = b.sub(count, b.add(done, i64(1)))
        row = b.gep(rows, b.mul(position, i64(row_words)))
        with b.for_range(0, 8 * row_words, 8, hint="short") as first:
            for column in (b.add(first, i64(offset)) for offset in range(8)):
                b.store_at(difference, b.load_zext(columns, column, I32), b.load_at(row, column, I8))
        state = b.gep(states, b.mul(position, i64(words)))
        for word in each_word(b, words):
            b.store_at(state, word, b.xor(b.load_at(difference, word), b.load_at(base, word)))
    b.ret_void()


def _zeroed_difference(b: LLVMBuilder, words: int) -> Value:
    difference = b.stack_array(I64, words + 1)
    fill_words(b, difference, words + 1)
    return difference
