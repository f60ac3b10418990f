"""Sorted states in few bytes: each as what differs from the one before. Emitted as LLVM."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.codegen.llvm.builder import MutableLocal, begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, VOID, Module, Value, i64
from quorate.search.visited_set_codegen import load_state, store_state

_GROUP = 8
"""Words whose changes share a byte."""
_TOGETHER = 4
"""The pages that are decoded side by side: in one, each state has to wait for the length of the one before."""


def emit_pages(module: Module, words: int) -> None:
    """Add the functions for states of `words` 64-bit words to a module.

    `encode(states, count, page, out, ends)`
        writes sorted states in pages of so many, each as what differs from one state to the next, and where each page
        ends. At most `most_bytes` a state, and 8 more.
    `decode(encoded, starts, page, count, states)`
        reads `count` states from pages that begin at `starts`; only the last may have fewer than `page`. It may read 8
        bytes behind their end.
    """
    _emit_encode(module, words)
    _emit_decode(module, words)


def most_bytes(words: int) -> int:
    """The most bytes that `encode` writes for a state."""
    return 9 * words + len(list(_groups(words)))


def _groups(words: int) -> Iterator[range]:
    """The words that share a byte, which says which of them changed; a single word needs none."""
    for first in range(0, words if words > 1 else 0, _GROUP):
        yield range(first, min(words, first + _GROUP))


def _emit_encode(module: Module, words: int) -> None:
    b, (states, count, page, out, ends) = begin_function(
        module, "encode", VOID, states=POINTER, count=I64, page=I64, out=POINTER, ends=POINTER
    )
    before = [b.variable(I64, i64(0)) for _ in range(words)]
    to = b.variable(I64, i64(0))

    def put(word: int, change: Value) -> None:
        """The bytes between the first and the last that changed, behind a byte that says which they are."""
        skipped = b.lshr(b.trailing_zeros(b.or_(change, i64(1 << 63))), i64(3))
        bits = b.lshr(change, b.shl(skipped, i64(3)))
        length = b.sub(i64(8), b.lshr(b.leading_zeros(b.or_(bits, i64(1))), i64(3)))
        b.store(b.trunc(b.or_(b.shl(skipped, i64(4)), length), I8), b.at(out, to.get(), I8))
        b.store_packed(bits, b.at(out, b.add(to.get(), i64(1)), I8))
        to.add(b.add(length, i64(1)))

    def put_state(state: list[Value]) -> None:
        changes = [b.xor(value, old.get()) for value, old in zip(state, before, strict=True)]
        for value, old in zip(state, before, strict=True):
            old.set(value)
        if words == 1:
            put(0, changes[0])
        for group in _groups(words):
            changed = [b.icmp_unsigned("!=", changes[word], i64(0)) for word in group]
            mask = i64(0)
            for bit, one in enumerate(changed):
                mask = b.or_(mask, b.shl(b.zext(one, I64), i64(bit)))
            b.store(b.trunc(mask, I8), b.at(out, to.get(), I8))
            to.add(i64(1))
            for word, one in zip(group, changed, strict=True):
                with b.if_(one):
                    put(word, changes[word])

    number = b.variable(I64, i64(0))
    with b.while_(lambda: b.icmp_signed("<", b.mul(number.get(), page), count)):
        first = b.mul(number.get(), page)
        for old in before:
            old.set(i64(0))
        with b.for_range(first, b.least(b.add(first, page), count)) as place:
            put_state(load_state(b, states, place, words))
        b.store_at(ends, number.get(), to.get())
        number.add(i64(1))
    b.ret_void()


def _emit_decode(module: Module, words: int) -> None:
    b, (encoded, starts, page, count, states) = begin_function(
        module, "decode", VOID, encoded=POINTER, starts=POINTER, page=I64, count=I64, states=POINTER
    )
    number = b.variable(I64, i64(0))

    def left() -> Value:
        return b.sub(count, b.mul(number.get(), page))

    def take(word: MutableLocal, at: MutableLocal) -> None:
        head = b.zext(b.load(b.at(encoded, at.get(), I8), I8), I64)
        length, skipped = b.and_(head, i64(15)), b.lshr(head, i64(4))
        mask = b.lshr(i64(-1), b.sub(i64(64), b.shl(length, i64(3))))
        bits = b.and_(b.load_packed(b.at(encoded, b.add(at.get(), i64(1)), I8)), mask)
        word.set(b.xor(word.get(), b.shl(bits, b.shl(skipped, i64(3)))))
        at.add(b.add(length, i64(1)))

    def take_state(current: list[MutableLocal], at: MutableLocal) -> list[Value]:
        if words == 1:
            take(current[0], at)
        for group in _groups(words):
            mask = b.zext(b.load(b.at(encoded, at.get(), I8), I8), I64)
            at.add(i64(1))
            for bit, word in enumerate(group):
                with b.if_(b.icmp_unsigned("!=", b.and_(mask, i64(1 << bit)), i64(0))):
                    take(current[word], at)
        return [value.get() for value in current]

    def take_pages(pages: int, size: Value) -> None:
        numbers = [b.add(number.get(), i64(later)) for later in range(pages)]
        currents = [[b.variable(I64, i64(0)) for _ in range(words)] for _ in numbers]
        places = [b.variable(I64, b.load_at(starts, one)) for one in numbers]
        with b.for_range(0, size) as place:
            for one, current, at in zip(numbers, currents, places, strict=True):
                store_state(b, states, b.add(place, b.mul(one, page)), take_state(current, at))
        number.add(i64(pages))

    with b.while_(lambda: b.icmp_signed(">=", left(), b.mul(page, i64(_TOGETHER)))):
        take_pages(_TOGETHER, page)
    with b.while_(lambda: b.icmp_signed(">", left(), i64(0))):
        take_pages(1, b.least(left(), page))
    b.ret_void()
