"""Arrays of packed states in ascending order: to sort, merge, subtract and compress them, emitted as LLVM.

States are compared word by word, the first word being the most significant. A *sorted* array has no state twice.
"""

from __future__ import annotations

from collections.abc import Iterator

from quorate.machine_code.builder import Builder, MutableLocal, begin_function
from quorate.machine_code.module import I8, I64, POINTER, Function, Module, Value, i64
from quorate.search.visited_code import equal_states, load_state, store_state

_GROUP = 8
"""Words whose changes share a byte."""
_LANES, _LEAP = 8, 32
"""So many states of one word are compared with as many others at once, and so many are passed where there is none."""
TOGETHER = 4
"""The blocks that are decoded side by side: in one, each state has to wait for the length of the one before."""


def emit_sorted_states(module: Module, words: int) -> None:
    """Add the functions for states of `words` 64-bit words to a module.

    `merge(left, lefts, right, rights, out) -> count`
        the states of two sorted arrays, sorted.
    `order(states, spare, count) -> moved`
        puts states in order. They then are in `spare`, an array of the same size, if `moved` is 1.
    `distinct(states, count) -> kept`
        takes repetitions out of states that are in order.
    `subtract(states, cursor, old, count)`
        takes out of a sorted array what is also in `old`, which is sorted too. `old` may come in pieces, in order:
        `cursor` has the next state to compare, how many were kept in front, and the number of all.
    `encode(states, count, out) -> bytes`
        writes sorted states as what differs from one to the next. At most `most_bytes` a state, and 8 more.
    `decode(encoded, states, count)`
        reads them again. It may read 8 bytes behind their end.
    `decode_together(encoded, states, count, starts)`
        reads `TOGETHER` blocks of `count` states each, which begin so many bytes behind `encoded` as `starts` says.
    """
    _emit_merge(module, words, "merge", keep_all=False)
    _emit_order(module, words, _emit_merge(module, words, "merge_all", keep_all=True))
    _emit_distinct(module, words)
    _emit_subtract(module, words)
    _emit_encode(module, words)
    _emit_decode(module, words, "decode", 1)
    _emit_decode(module, words, "decode_together", TOGETHER)


def most_bytes(words: int) -> int:
    """The most bytes that `encode` writes for a state."""
    return 9 * words + len(list(_groups(words)))


def _less(b: Builder, left: list[Value], right: list[Value]) -> Value:
    less = b.icmp_unsigned("<", left[-1], right[-1])
    for mine, theirs in zip(reversed(left[:-1]), reversed(right[:-1]), strict=True):
        less = b.select(b.icmp_unsigned("==", mine, theirs), less, b.icmp_unsigned("<", mine, theirs))
    return less


def _emit_merge(module: Module, words: int, name: str, *, keep_all: bool) -> Function:
    b, (left, lefts, right, rights, out) = begin_function(
        module, name, I64, left=POINTER, lefts=I64, right=POINTER, rights=I64, out=POINTER
    )
    i, j, to = (b.variable(I64, i64(0)) for _ in range(3))
    # no jump depends on a state: which one is less cannot be predicted
    with b.while_(lambda: b.and_(b.icmp_signed("<", i.get(), lefts), b.icmp_signed("<", j.get(), rights))):
        mine, theirs = load_state(b, left, i.get(), words), load_state(b, right, j.get(), words)
        takes_theirs = _less(b, theirs, mine)
        store_state(b, out, to.get(), [b.select(takes_theirs, new, old) for old, new in zip(mine, theirs, strict=True)])
        i.add(b.zext(b.not_(takes_theirs), I64))
        passes_theirs = takes_theirs if keep_all else b.not_(_less(b, mine, theirs))
        j.add(b.zext(passes_theirs, I64))
        to.add(i64(1))
    for source, position, count in ((left, i, lefts), (right, j, rights)):
        with b.for_range(position.get(), count) as place:
            store_state(b, out, to.get(), load_state(b, source, place, words))
            to.add(i64(1))
    b.ret(to.get())
    return b.function


def _emit_order(module: Module, words: int, merge: Function) -> None:
    b, (states, spare, count) = begin_function(module, "order", I64, states=POINTER, spare=POINTER, count=I64)
    source, target = b.variable(POINTER, states), b.variable(POINTER, spare)
    width, moved = b.variable(I64, i64(1)), b.variable(I64, i64(0))

    def at(base: MutableLocal, place: Value) -> Value:
        return b.at(base.get(), b.mul(place, i64(words)))

    def capped(place: Value) -> Value:
        return b.select(b.icmp_signed("<", place, count), place, count)

    with b.while_(lambda: b.icmp_signed("<", width.get(), count)):
        begin = b.variable(I64, i64(0))
        with b.while_(lambda: b.icmp_signed("<", begin.get(), count)):
            middle = capped(b.add(begin.get(), width.get()))
            end = capped(b.add(middle, width.get()))
            lefts, rights = b.sub(middle, begin.get()), b.sub(end, middle)
            b.call(merge, [at(source, begin.get()), lefts, at(source, middle), rights, at(target, begin.get())])
            begin.set(end)
        before = source.get()
        source.set(target.get())
        target.set(before)
        moved.set(b.sub(i64(1), moved.get()))
        width.set(b.shl(width.get(), i64(1)))
    b.ret(moved.get())


def _emit_distinct(module: Module, words: int) -> None:
    b, (states, count) = begin_function(module, "distinct", I64, states=POINTER, count=I64)
    with b.if_(b.icmp_signed("<", count, i64(2))):
        b.ret(count)
    kept = b.variable(I64, i64(1))
    with b.for_range(1, count) as place:
        state = load_state(b, states, place, words)
        before = load_state(b, states, b.sub(kept.get(), i64(1)), words)
        store_state(b, states, kept.get(), state)
        kept.add(b.zext(b.not_(equal_states(b, state, before)), I64))
    b.ret(kept.get())


def _emit_subtract(module: Module, words: int) -> None:
    b, (states, cursor, old, count) = begin_function(
        module, "subtract", I64, states=POINTER, cursor=POINTER, old=POINTER, count=I64
    )
    read, kept = b.variable(I64, b.load_at(cursor, 0)), b.variable(I64, b.load_at(cursor, 1))
    end, j = b.load_at(cursor, 2), b.variable(I64, i64(0))

    def have_more(left: int) -> Value:
        mine, theirs = (b.add(place.get(), i64(left)) for place in (read, j))
        return b.and_(b.icmp_signed("<=", mine, end), b.icmp_signed("<=", theirs, count))

    def pass_what_differs() -> None:
        """Most states are new. While some differ from as many old ones, those that end lower are done with. They move
        up afterwards, all at once."""
        first = read.get()
        with b.region("alike") as alike, b.while_(lambda: have_more(_LANES)):
            theirs = b.at(old, j.get())

            def is_below() -> Value:
                last = b.add(read.get(), i64(_LEAP))
                is_there = b.icmp_signed("<=", last, b.sub(end, i64(_LANES)))
                state = b.load_at(states, b.select(is_there, last, read.get()))
                return b.and_(is_there, b.icmp_unsigned("<", state, b.load(theirs)))

            with b.while_(is_below):
                read.add(i64(_LEAP))
            mine = b.at(states, read.get())
            b.if_leave(b.have_one_in_common(mine, theirs, _LANES), alike)
            are_done = b.icmp_unsigned("<", b.load_at(mine, _LANES - 1), b.load_at(theirs, _LANES - 1))
            passed = b.mul(b.zext(are_done, I64), i64(_LANES))
            read.add(passed)
            j.add(b.sub(i64(_LANES), passed))
        behind = b.sub(first, kept.get())
        with b.if_(b.icmp_unsigned("!=", behind, i64(0))), b.for_range(first, read.get()) as place:
            b.store_at(states, b.sub(place, behind), b.load_at(states, place))
        kept.set(b.sub(read.get(), behind))

    with b.while_(lambda: have_more(1)):
        if words == 1:
            pass_what_differs()
        with b.region("some") as some, b.for_range(0, 4 * _LANES):
            b.if_leave(b.not_(have_more(1)), some)
            state, known = load_state(b, states, read.get(), words), load_state(b, old, j.get(), words)
            is_new, is_behind = _less(b, state, known), _less(b, known, state)
            store_state(b, states, kept.get(), state)
            kept.add(b.zext(is_new, I64))
            read.add(b.zext(b.not_(is_behind), I64))
            j.add(b.zext(b.not_(is_new), I64))
    b.store_at(cursor, 0, read.get())
    b.store_at(cursor, 1, kept.get())
    b.ret(j.get())


def _groups(words: int) -> Iterator[range]:
    """The words that share a byte, which says which of them changed; a single word needs none."""
    for first in range(0, words if words > 1 else 0, _GROUP):
        yield range(first, min(words, first + _GROUP))


def _emit_encode(module: Module, words: int) -> None:
    b, (states, count, out) = begin_function(module, "encode", I64, states=POINTER, count=I64, out=POINTER)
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

    with b.for_range(0, count) as place:
        state = load_state(b, states, place, words)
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
    b.ret(to.get())


def _emit_decode(module: Module, words: int, name: str, blocks: int) -> None:
    more = {"starts": POINTER} if blocks > 1 else {}
    b, (encoded, states, count, *starts) = begin_function(
        module, name, I64, encoded=POINTER, states=POINTER, count=I64, **more
    )
    currents = [[b.variable(I64, i64(0)) for _ in range(words)] for _ in range(blocks)]
    places = [b.variable(I64, b.load_at(starts[0], block) if starts else i64(0)) for block in range(blocks)]

    def take(word: MutableLocal, at: MutableLocal) -> None:
        head = b.zext(b.load(b.at(encoded, at.get(), I8), I8), I64)
        length, skipped = b.and_(head, i64(15)), b.lshr(head, i64(4))
        mask = b.lshr(i64(-1), b.sub(i64(64), b.shl(length, i64(3))))
        bits = b.and_(b.load_packed(b.at(encoded, b.add(at.get(), i64(1)), I8)), mask)
        word.set(b.xor(word.get(), b.shl(bits, b.shl(skipped, i64(3)))))
        at.add(b.add(length, i64(1)))

    with b.for_range(0, count) as place:
        for block, (current, at) in enumerate(zip(currents, places, strict=True)):
            if words == 1:
                take(current[0], at)
            for group in _groups(words):
                mask = b.zext(b.load(b.at(encoded, at.get(), I8), I8), I64)
                at.add(i64(1))
                for bit, word in enumerate(group):
                    with b.if_(b.icmp_unsigned("!=", b.and_(mask, i64(1 << bit)), i64(0))):
                        take(current[word], at)
            store_state(b, states, b.add(place, b.mul(count, i64(block))), [value.get() for value in current])
    b.ret(places[-1].get())
