"""Arrays of packed states in ascending order: to sort, merge, subtract and compress them, emitted as LLVM.

States are compared word by word, the first word being the most significant. A *sorted* array has no state twice.
"""

from __future__ import annotations

from collections.abc import Iterator

from quorate.machine_code.builder import Builder, MutableLocal, begin_function
from quorate.machine_code.module import I8, I64, POINTER, VOID, Function, Module, Value, i64
from quorate.search.visited_code import equal_states, load_state, store_state

_GROUP = 8
"""Words whose changes share a byte."""
_LANES, _LEAP = 8, 32
"""So many states of one word are compared with as many others at once, and so many are passed where there is none."""
_TOGETHER = 4
"""The pages that are decoded side by side: in one, each state has to wait for the length of the one before."""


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
    `places(states, count, wanted, wanteds, out)`
        writes for each of the sorted states `wanted` how many of the sorted `states` are less.
    `encode(states, count, page, out, ends)`
        writes sorted states in pages of so many, each as what differs from one state to the next, and where each page
        ends. At most `most_bytes` a state, and 8 more.
    `decode(encoded, starts, page, count, states)`
        reads `count` states from pages that begin at `starts`; only the last may have fewer than `page`. It may read 8
        bytes behind their end.
    """
    _emit_merge(module, words, "merge", keep_all=False)
    _emit_order(module, words, _emit_merge(module, words, "merge_all", keep_all=True))
    _emit_distinct(module, words)
    _emit_subtract(module, words)
    _emit_places(module, words)
    _emit_encode(module, words)
    _emit_decode(module, words)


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

    with b.while_(lambda: b.icmp_signed("<", width.get(), count)):
        begin = b.variable(I64, i64(0))
        with b.while_(lambda: b.icmp_signed("<", begin.get(), count)):
            middle = _least(b, b.add(begin.get(), width.get()), count)
            end = _least(b, b.add(middle, width.get()), count)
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


def _emit_places(module: Module, words: int) -> None:
    b, (states, count, wanted, wanteds, out) = begin_function(
        module, "places", VOID, states=POINTER, count=I64, wanted=POINTER, wanteds=I64, out=POINTER
    )
    low = b.variable(I64, i64(0))
    with b.for_range(0, wanteds) as number:
        state, high = load_state(b, wanted, number, words), b.variable(I64, count)
        with b.while_(lambda: b.icmp_signed("<", low.get(), high.get())):
            middle = b.lshr(b.add(low.get(), high.get()), i64(1))
            is_less = _less(b, load_state(b, states, middle, words), state)
            low.set(b.select(is_less, b.add(middle, i64(1)), low.get()))
            high.set(b.select(is_less, high.get(), middle))
        b.store_at(out, number, low.get())
    b.ret_void()


def _least(b: Builder, one: Value, other: Value) -> Value:
    return b.select(b.icmp_signed("<", one, other), one, other)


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
        with b.for_range(first, _least(b, b.add(first, page), count)) as place:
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
        take_pages(1, _least(b, left(), page))
    b.ret_void()
