"""LLVM code generation for delta compression of sorted states: each state is XORed with its predecessor."""

from collections.abc import Iterator, Sequence

from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal, begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, VOID, Module, Value, i64
from quorate.codegen.llvm.words import WordArray, WordIndex, fill_words, is_unrolled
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
    return 9 * words + (-(-words // _WORDS_PER_MASK) if words > 1 else 0)


def _mask_groups(b: LLVMBuilder, words: int) -> Iterator[Sequence[WordIndex]]:
    """Yield the groups of words that share a mask byte, from inside a loop if the state is wide. A single-word state
    needs no mask."""
    looped = 0 if is_unrolled(words) else words - words % _WORDS_PER_MASK
    if looped:
        with b.for_range(0, looped, _WORDS_PER_MASK, hint="short") as start:
            yield [b.add(start, i64(offset)) for offset in range(_WORDS_PER_MASK)]
    for first in range(looped, words if words > 1 else 0, _WORDS_PER_MASK):
        yield range(first, min(words, first + _WORDS_PER_MASK))


def _emit_encode(module: Module, words: int) -> None:
    b, (states, count, page, out, ends) = begin_function(
        module, "encode", VOID, states=POINTER, count=I64, page=I64, out=POINTER, ends=POINTER
    )
    previous = b.stack_array(I64, words)
    offset = b.variable(I64, i64(0))

    def write_delta(delta: Value) -> None:
        """Write the significant bytes of `delta` after a header byte that gives their offset and length."""
        skipped = b.lshr(b.trailing_zeros(b.or_(delta, i64(1 << 63))), i64(3))
        bits = b.lshr(delta, b.shl(skipped, i64(3)))
        length = b.sub(i64(8), b.lshr(b.leading_zeros(b.or_(bits, i64(1))), i64(3)))
        b.store(b.trunc(b.or_(b.shl(skipped, i64(4)), length), I8), b.gep(out, offset.get(), I8))
        b.store_unaligned(bits, b.gep(out, b.add(offset.get(), i64(1)), I8))
        offset.add(b.add(length, i64(1)))

    def write_state(state: WordArray) -> None:
        def take_delta(word: WordIndex) -> Value:
            delta = b.xor(state[word], b.load_at(previous, word))
            b.store_at(previous, word, state[word])
            return delta

        if words == 1:
            write_delta(take_delta(0))
        for group in _mask_groups(b, words):
            deltas = list(map(take_delta, group))
            changed = [b.icmp_unsigned("!=", delta, i64(0)) for delta in deltas]
            mask = i64(0)
            for bit, is_changed in enumerate(changed):
                mask = b.or_(mask, b.shl(b.zext(is_changed, I64), i64(bit)))
            b.store(b.trunc(mask, I8), b.gep(out, offset.get(), I8))
            offset.add(i64(1))
            for delta, is_changed in zip(deltas, changed, strict=True):
                with b.if_(is_changed):
                    write_delta(delta)

    page_index = b.variable(I64, i64(0))
    with b.while_(lambda: b.icmp_signed("<", b.mul(page_index.get(), page), count)):
        first = b.mul(page_index.get(), page)
        fill_words(b, previous, words)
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

    def read_delta(word: Value, cursor: MutableLocal) -> None:
        header = b.zext(b.load(b.gep(encoded, cursor.get(), I8), I8), I64)
        length, skipped = b.and_(header, i64(15)), b.lshr(header, i64(4))
        mask = b.lshr(i64(-1), b.sub(i64(64), b.shl(length, i64(3))))
        bits = b.and_(b.load_unaligned(b.gep(encoded, b.add(cursor.get(), i64(1)), I8)), mask)
        b.store(b.xor(b.load(word), b.shl(bits, b.shl(skipped, i64(3)))), word)
        cursor.add(b.add(length, i64(1)))

    def read_state(current: Value, cursor: MutableLocal) -> WordArray:
        if words == 1:
            read_delta(current, cursor)
        for group in _mask_groups(b, words):
            mask = b.zext(b.load(b.gep(encoded, cursor.get(), I8), I8), I64)
            cursor.add(i64(1))
            for bit, word in enumerate(group):
                with b.if_(b.icmp_unsigned("!=", b.and_(mask, i64(1 << bit)), i64(0))):
                    read_delta(b.gep(current, word), cursor)
        return WordArray.load(b, current, words)

    def read_pages(pages: int, size: Value) -> None:
        indices = [b.add(next_page.get(), i64(k)) for k in range(pages)]
        currents = [b.stack_array(I64, words) for _ in indices]
        for current in currents:
            fill_words(b, current, words)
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
