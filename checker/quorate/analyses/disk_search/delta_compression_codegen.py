"""LLVM code generation for delta compression of sorted states: each state is XORed with its predecessor."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.codegen.llvm.builder import MutableLocal, begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, VOID, Module, Value, i64
from quorate.search.visited_set_codegen import load_state, store_state

_WORDS_PER_MASK = 8
"""The number of words whose changed flags share one mask byte."""
_INTERLEAVED_PAGES = 4
"""The number of pages decoded in lockstep. Within a page, each state depends on the length of the previous one."""


def emit_page_codec(module: Module, words: int) -> None:
    """Emit the compression functions for states of `words` 64-bit words.

    `encode(states, count, page, out, ends)`
        Compress sorted states into pages of `page` states, and write each page's end offset to `ends`.
        `out` needs `max_encoded_bytes` per state, plus 8 bytes.
    `decode(encoded, starts, page, count, states)`
        Decompress `count` states from the pages at the offsets `starts`. Only the last page may be partial.
        It may read 8 bytes past the end of the last page.
    """
    _emit_encode(module, words)
    _emit_decode(module, words)


def max_encoded_bytes(words: int) -> int:
    """Return the worst-case compressed size of one state."""
    return 9 * words + len(list(_mask_groups(words)))


def _mask_groups(words: int) -> Iterator[range]:
    """Yield the ranges of words that share a mask byte. A single-word state needs no mask."""
    for first in range(0, words if words > 1 else 0, _WORDS_PER_MASK):
        yield range(first, min(words, first + _WORDS_PER_MASK))


def _emit_encode(module: Module, words: int) -> None:
    b, (states, count, page, out, ends) = begin_function(
        module, "encode", VOID, states=POINTER, count=I64, page=I64, out=POINTER, ends=POINTER
    )
    previous = [b.variable(I64, i64(0)) for _ in range(words)]
    offset = b.variable(I64, i64(0))

    def write_delta(word: int, delta: Value) -> None:
        """Write the significant bytes of `delta` after a header byte that gives their offset and length."""
        skipped = b.lshr(b.trailing_zeros(b.or_(delta, i64(1 << 63))), i64(3))
        bits = b.lshr(delta, b.shl(skipped, i64(3)))
        length = b.sub(i64(8), b.lshr(b.leading_zeros(b.or_(bits, i64(1))), i64(3)))
        b.store(b.trunc(b.or_(b.shl(skipped, i64(4)), length), I8), b.gep(out, offset.get(), I8))
        b.store_unaligned(bits, b.gep(out, b.add(offset.get(), i64(1)), I8))
        offset.add(b.add(length, i64(1)))

    def write_state(state: list[Value]) -> None:
        deltas = [b.xor(value, old.get()) for value, old in zip(state, previous, strict=True)]
        for value, old in zip(state, previous, strict=True):
            old.set(value)
        if words == 1:
            write_delta(0, deltas[0])
        for group in _mask_groups(words):
            changed = [b.icmp_unsigned("!=", deltas[word], i64(0)) for word in group]
            mask = i64(0)
            for bit, is_changed in enumerate(changed):
                mask = b.or_(mask, b.shl(b.zext(is_changed, I64), i64(bit)))
            b.store(b.trunc(mask, I8), b.gep(out, offset.get(), I8))
            offset.add(i64(1))
            for word, is_changed in zip(group, changed, strict=True):
                with b.if_(is_changed):
                    write_delta(word, deltas[word])

    page_index = b.variable(I64, i64(0))
    with b.while_(lambda: b.icmp_signed("<", b.mul(page_index.get(), page), count)):
        first = b.mul(page_index.get(), page)
        for old in previous:
            old.set(i64(0))
        with b.for_range(first, b.signed_min(b.add(first, page), count)) as i:
            write_state(load_state(b, states, i, words))
        b.store_at(ends, page_index.get(), offset.get())
        page_index.add(i64(1))
    b.ret_void()


def _emit_decode(module: Module, words: int) -> None:
    b, (encoded, starts, page, count, states) = begin_function(
        module, "decode", VOID, encoded=POINTER, starts=POINTER, page=I64, count=I64, states=POINTER
    )
    next_page = b.variable(I64, i64(0))

    def remaining_states() -> Value:
        return b.sub(count, b.mul(next_page.get(), page))

    def read_delta(word: MutableLocal, cursor: MutableLocal) -> None:
        header = b.zext(b.load(b.gep(encoded, cursor.get(), I8), I8), I64)
        length, skipped = b.and_(header, i64(15)), b.lshr(header, i64(4))
        mask = b.lshr(i64(-1), b.sub(i64(64), b.shl(length, i64(3))))
        bits = b.and_(b.load_unaligned(b.gep(encoded, b.add(cursor.get(), i64(1)), I8)), mask)
        word.set(b.xor(word.get(), b.shl(bits, b.shl(skipped, i64(3)))))
        cursor.add(b.add(length, i64(1)))

    def read_state(current: list[MutableLocal], cursor: MutableLocal) -> list[Value]:
        if words == 1:
            read_delta(current[0], cursor)
        for group in _mask_groups(words):
            mask = b.zext(b.load(b.gep(encoded, cursor.get(), I8), I8), I64)
            cursor.add(i64(1))
            for bit, word in enumerate(group):
                with b.if_(b.icmp_unsigned("!=", b.and_(mask, i64(1 << bit)), i64(0))):
                    read_delta(current[word], cursor)
        return [value.get() for value in current]

    def read_pages(pages: int, size: Value) -> None:
        indices = [b.add(next_page.get(), i64(k)) for k in range(pages)]
        currents = [[b.variable(I64, i64(0)) for _ in range(words)] for _ in indices]
        cursors = [b.variable(I64, b.load_at(starts, index)) for index in indices]
        with b.for_range(0, size) as i:
            for index, current, cursor in zip(indices, currents, cursors, strict=True):
                store_state(b, states, b.add(i, b.mul(index, page)), read_state(current, cursor))
        next_page.add(i64(pages))

    with b.while_(lambda: b.icmp_signed(">=", remaining_states(), b.mul(page, i64(_INTERLEAVED_PAGES)))):
        read_pages(_INTERLEAVED_PAGES, page)
    with b.while_(lambda: b.icmp_signed(">", remaining_states(), i64(0))):
        read_pages(1, b.signed_min(remaining_states(), page))
    b.ret_void()
