"""Arrays of packed states in ascending order: to sort, merge and subtract them, emitted as LLVM.

States are compared word by word, the first word being the most significant. A *sorted* array has no state twice.
"""

from __future__ import annotations

from quorate.codegen.llvm.builder import Builder, MutableLocal, begin_function
from quorate.codegen.llvm.module import I32, I64, POINTER, VOID, BasicBlock, Function, Module, Value, i64
from quorate.codegen.llvm.vectors import have_one_in_common
from quorate.search.visited_set_codegen import equal_states, load_state, store_state

_LANES = 8
"""So many states of one word are compared with as many others at once."""
_LEAPS, _ROUNDS = (32, 4), 16
"""So many states are passed at once where the other side has none; that is tried again after so many comparisons."""
_AHEAD = 16
"""So many words behind a state that is put into its place are asked for: no processor follows that many streams."""
DIGIT = 11
"""The bits by which states are put in order in one pass: with more, the places that are written leave the cache."""


def emit_sorted_states(module: Module, words: int) -> None:
    """Add the functions for states of `words` 64-bit words to a module.

    `merge(left, lefts, right, rights, out) -> count`
        the states of two sorted arrays, sorted.
    `order(states, spare, count) -> moved`
        puts states in order. They then are in `spare`, an array of the same size, if `moved` is 1.
    `order_by(states, spare, count, digits, passes)`
        puts states in the order of some digits, the least significant first; each pass moves them to the other array.
        A digit is two numbers, a word and a shift, and has `DIGIT` bits. One more must follow the last.
    `distinct(states, count) -> kept`
        takes repetitions out of states that are in order.
    `subtract(states, cursor, old, count)`
        takes out of a sorted array what is also in `old`, which is sorted too. `old` may come in pieces, in order:
        `cursor` has the next state to compare, how many were kept in front, and the number of all.
    `places(states, count, wanted, wanteds, out)`
        writes for each of the sorted states `wanted` how many of the sorted `states` are less.
    """
    _emit_merge(module, words, "merge", keep_all=False)
    _emit_order(module, words, _emit_merge(module, words, "merge_all", keep_all=True))
    _emit_order_by(module, words)
    _emit_distinct(module, words)
    _emit_subtract(module, words)
    _emit_places(module, words)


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
            middle = b.least(b.add(begin.get(), width.get()), count)
            end = b.least(b.add(middle, width.get()), count)
            lefts, rights = b.sub(middle, begin.get()), b.sub(end, middle)
            b.call(merge, [at(source, begin.get()), lefts, at(source, middle), rights, at(target, begin.get())])
            begin.set(end)
        before = source.get()
        source.set(target.get())
        target.set(before)
        moved.set(b.sub(i64(1), moved.get()))
        width.set(b.shl(width.get(), i64(1)))
    b.ret(moved.get())


def _emit_order_by(module: Module, words: int) -> None:
    b, (states, spare, count, digits, passes) = begin_function(
        module, "order_by", VOID, states=POINTER, spare=POINTER, count=I64, digits=POINTER, passes=I64
    )
    places, counts = (b.stack_array(I32, 1 << DIGIT) for _ in range(2))
    source, target = b.variable(POINTER, states), b.variable(POINTER, spare)

    def digit_at(number: Value) -> list[Value]:
        return [b.load_at(b.at(digits, b.mul(number, i64(2))), part) for part in range(2)]

    def counted(table: Value, place: Value, word: Value, shift: Value) -> Value:
        """The number that is noted for a digit of a state, before it is raised."""
        bits = b.load_at(source.get(), b.add(b.mul(place, i64(words)), word if words > 1 else i64(0)))
        digit = b.and_(b.lshr(bits, shift), i64((1 << DIGIT) - 1))
        before = b.load_wide(table, digit, I32)
        b.store_at(table, digit, b.trunc(b.add(before, i64(1)), I32))
        return before

    with b.for_range(0, 1 << DIGIT) as digit:
        b.store_at(counts, digit, Value(I32, "0"))
    first = digit_at(i64(0))
    with b.for_range(0, count) as place:
        counted(counts, place, *first)
    with b.for_range(0, passes) as number:
        total = b.variable(I64, i64(0))
        with b.for_range(0, 1 << DIGIT) as digit:
            b.store_at(places, digit, b.trunc(total.get(), I32))
            total.add(b.load_wide(counts, digit, I32))
            b.store_at(counts, digit, Value(I32, "0"))
        this, following = digit_at(number), digit_at(b.add(number, i64(1)))
        # the next digit is counted on the way: the states are read once a pass
        with b.for_range(0, count) as place:
            counted(counts, place, *following)
            to = counted(places, place, *this)
            store_state(b, target.get(), to, load_state(b, source.get(), place, words))
            b.prefetch(b.at(target.get(), b.add(b.mul(to, i64(words)), i64(_AHEAD)), inside=False))
        before = source.get()
        source.set(target.get())
        target.set(before)
    b.ret_void()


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

    def leap(array: Value, place: MutableLocal, length: Value, limit: list[Value]) -> None:
        """Pass states that are less than one of the other side. Some are left: nothing is read behind the end."""
        for size in _LEAPS:

            def is_below(size: int = size) -> Value:
                last = b.add(place.get(), i64(size))
                is_there = b.icmp_signed("<=", last, b.sub(length, i64(_LANES)))
                state = load_state(b, array, b.select(is_there, last, place.get()), words)
                return b.and_(is_there, _less(b, state, limit))

            with b.while_(is_below):
                place.add(i64(size))

    def compare_lanes(alike: BasicBlock) -> None:
        """While some states differ from as many old ones, those that end lower are done with."""
        with b.for_range(0, _ROUNDS):
            b.if_leave(b.not_(have_more(_LANES)), alike)
            mine, theirs = b.at(states, read.get()), b.at(old, j.get())
            b.if_leave(have_one_in_common(b, mine, theirs, _LANES), alike)
            are_done = b.icmp_unsigned("<", b.load_at(mine, _LANES - 1), b.load_at(theirs, _LANES - 1))
            passed = b.mul(b.zext(are_done, I64), i64(_LANES))
            read.add(passed)
            j.add(b.sub(i64(_LANES), passed))

    def pass_what_differs() -> None:
        """Most states are new, and come in long stretches. They move up afterwards, all at once."""
        first = read.get()
        with b.region("alike") as alike, b.while_(lambda: have_more(_LANES)):
            leap(states, read, end, load_state(b, old, j.get(), words))
            leap(old, j, count, load_state(b, states, read.get(), words))
            if words == 1:
                compare_lanes(alike)
            else:
                b.branch(alike)
        behind = b.sub(first, kept.get())
        with b.if_(b.icmp_unsigned("!=", behind, i64(0))), b.for_range(first, read.get()) as place:
            store_state(b, states, b.sub(place, behind), load_state(b, states, place, words))
        kept.set(b.sub(read.get(), behind))

    with b.while_(lambda: have_more(1)):
        pass_what_differs()
        with b.region("some") as some, b.for_range(0, _ROUNDS):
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
