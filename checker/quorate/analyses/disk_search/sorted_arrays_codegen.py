"""LLVM code generation for sorting, merging and subtracting arrays of packed states.

States are compared lexicographically, with the first word most significant. A *sorted* array has no duplicates.
"""

from quorate.codegen.llvm.builder import MutableLocal, begin_function
from quorate.codegen.llvm.module import I32, I64, POINTER, VOID, BasicBlock, Function, Module, Value, i64
from quorate.codegen.llvm.vectors import have_common_word
from quorate.codegen.llvm.words import WordArray
from quorate.search.visited_set_codegen import load_state, store_state

_LANES = 8
"""The SIMD width at which single-word states are compared, all against all."""
_GALLOP_STRIDES, _COMPARE_ROUNDS = (32, 4), 16
"""The strides for skipping states that the other array lacks, and the comparisons between attempts to skip."""
_PREFETCH_WORDS = 16
"""The prefetch distance after each radix sort write. Hardware prefetchers cannot follow that many streams."""
RADIX_BITS = 11
"""The bits sorted per radix pass. With more, the write positions of the buckets no longer fit in the cache."""


def emit_sorted_array_ops(module: Module, words: int) -> None:
    """Emit the array functions for states of `words` 64-bit words.

    `merge(left, n_left, right, n_right, out) -> count`
        Write the sorted union of two sorted arrays to `out`.
    `merge_sort(states, spare, count) -> moved`
        Merge sort. If `moved` is 1, the result is in `spare`, an array of the same size.
    `radix_sort(states, spare, count, digits, passes)`
        LSD radix sort, in which each pass moves the states to the other array.
        A digit is a (word, shift) pair and spans `RADIX_BITS`. A dummy digit must follow the last one.
    `deduplicate(states, count) -> kept`
        Remove adjacent duplicates in place.
    `subtract(states, cursor, old, count)`
        Remove the states of the sorted array `old` from `states` in place. `old` may arrive in ascending chunks;
        `cursor` holds the read index, the number of states kept, and the total count between calls.
    `lower_bounds(states, count, targets, target_count, out)`
        For each of the sorted states `targets`, write the number of smaller states in the sorted array `states`.
    """
    _emit_merge(module, words, "merge", keep_duplicates=False)
    _emit_merge_sort(module, words, _emit_merge(module, words, "merge_all", keep_duplicates=True))
    _emit_radix_sort(module, words)
    _emit_deduplicate(module, words)
    _emit_subtract(module, words)
    _emit_lower_bounds(module, words)


def _emit_merge(module: Module, words: int, name: str, *, keep_duplicates: bool) -> Function:
    b, (left, n_left, right, n_right, out) = begin_function(
        module, name, I64, left=POINTER, n_left=I64, right=POINTER, n_right=I64, out=POINTER
    )
    i, j, written = (b.variable(I64, i64(0)) for _ in range(3))
    # Branch-free, because the comparison is unpredictable.
    with b.while_(lambda: b.and_(b.icmp_signed("<", i.get(), n_left), b.icmp_signed("<", j.get(), n_right))):
        x, y = load_state(b, left, i.get(), words), load_state(b, right, j.get(), words)
        take_right = y.is_less_than(x)
        store_state(b, out, written.get(), x.replaced_if(take_right, y))
        i.add(b.zext(b.not_(take_right), I64))
        advance_right = take_right if keep_duplicates else b.not_(x.is_less_than(y))
        j.add(b.zext(advance_right, I64))
        written.add(i64(1))
    for source, position, count in ((left, i, n_left), (right, j, n_right)):
        with b.for_range(position.get(), count) as index:
            store_state(b, out, written.get(), load_state(b, source, index, words))
            written.add(i64(1))
    b.ret(written.get())
    return b.function


def _emit_merge_sort(module: Module, words: int, merge: Function) -> None:
    b, (states, spare, count) = begin_function(module, "merge_sort", I64, states=POINTER, spare=POINTER, count=I64)
    source, target = b.variable(POINTER, states), b.variable(POINTER, spare)
    width, moved = b.variable(I64, i64(1)), b.variable(I64, i64(0))

    def addr(base: MutableLocal, index: Value) -> Value:
        return b.gep(base.get(), b.mul(index, i64(words)))

    with b.while_(lambda: b.icmp_signed("<", width.get(), count)):
        begin = b.variable(I64, i64(0))
        with b.while_(lambda: b.icmp_signed("<", begin.get(), count)):
            middle = b.signed_min(b.add(begin.get(), width.get()), count)
            end = b.signed_min(b.add(middle, width.get()), count)
            n_left, n_right = b.sub(middle, begin.get()), b.sub(end, middle)
            b.call(merge, [addr(source, begin.get()), n_left, addr(source, middle), n_right, addr(target, begin.get())])
            begin.set(end)
        previous = source.get()
        source.set(target.get())
        target.set(previous)
        moved.set(b.sub(i64(1), moved.get()))
        width.set(b.shl(width.get(), i64(1)))
    b.ret(moved.get())


def _emit_radix_sort(module: Module, words: int) -> None:
    b, (states, spare, count, digits, passes) = begin_function(
        module, "radix_sort", VOID, states=POINTER, spare=POINTER, count=I64, digits=POINTER, passes=I64
    )
    offsets, counts = (b.stack_array(I32, 1 << RADIX_BITS) for _ in range(2))
    source, target = b.variable(POINTER, states), b.variable(POINTER, spare)

    def digit_at(number: Value) -> list[Value]:
        return [b.load_at(b.gep(digits, b.mul(number, i64(2))), part) for part in range(2)]

    def bump_bucket(table: Value, index: Value, word: Value, shift: Value) -> Value:
        """Increment the `table` entry for one digit of a state, and return its previous value."""
        bits = b.load_at(source.get(), b.add(b.mul(index, i64(words)), word if words > 1 else i64(0)))
        digit = b.and_(b.lshr(bits, shift), i64((1 << RADIX_BITS) - 1))
        previous = b.load_zext(table, digit, I32)
        b.store_at(table, digit, b.trunc(b.add(previous, i64(1)), I32))
        return previous

    with b.for_range(0, 1 << RADIX_BITS) as digit:
        b.store_at(counts, digit, Value(I32, "0"))
    first = digit_at(i64(0))
    with b.for_range(0, count) as index:
        bump_bucket(counts, index, *first)
    with b.for_range(0, passes) as number:
        total = b.variable(I64, i64(0))
        with b.for_range(0, 1 << RADIX_BITS) as digit:
            b.store_at(offsets, digit, b.trunc(total.get(), I32))
            total.add(b.load_zext(counts, digit, I32))
            b.store_at(counts, digit, Value(I32, "0"))
        current, following = digit_at(number), digit_at(b.add(number, i64(1)))
        # Count the next digit in the same loop, so that each pass reads the states only once.
        with b.for_range(0, count) as index:
            bump_bucket(counts, index, *following)
            destination = bump_bucket(offsets, index, *current)
            store_state(b, target.get(), destination, load_state(b, source.get(), index, words))
            b.prefetch(b.gep(target.get(), b.add(b.mul(destination, i64(words)), i64(_PREFETCH_WORDS)), inbounds=False))
        previous = source.get()
        source.set(target.get())
        target.set(previous)
    b.ret_void()


def _emit_deduplicate(module: Module, words: int) -> None:
    b, (states, count) = begin_function(module, "deduplicate", I64, states=POINTER, count=I64)
    with b.if_(b.icmp_signed("<", count, i64(2))):
        b.ret(count)
    kept = b.variable(I64, i64(1))
    with b.for_range(1, count) as index:
        state = load_state(b, states, index, words)
        previous = load_state(b, states, b.sub(kept.get(), i64(1)), words)
        store_state(b, states, kept.get(), state)
        kept.add(b.zext(b.not_(state.equals(previous)), I64))
    b.ret(kept.get())


def _emit_subtract(module: Module, words: int) -> None:
    b, (states, cursor, old, count) = begin_function(
        module, "subtract", I64, states=POINTER, cursor=POINTER, old=POINTER, count=I64
    )
    read, kept = b.variable(I64, b.load_at(cursor, 0)), b.variable(I64, b.load_at(cursor, 1))
    end, j = b.load_at(cursor, 2), b.variable(I64, i64(0))

    def both_have(amount: int) -> Value:
        new_end, old_end = (b.add(index.get(), i64(amount)) for index in (read, j))
        return b.and_(b.icmp_signed("<=", new_end, end), b.icmp_signed("<=", old_end, count))

    def gallop(array: Value, index: MutableLocal, length: Value, limit: WordArray) -> None:
        """Skip states that are less than `limit`, but stop early enough to avoid reading past the end."""
        for size in _GALLOP_STRIDES:

            def is_below(size: int = size) -> Value:
                last = b.add(index.get(), i64(size))
                in_bounds = b.icmp_signed("<=", last, b.sub(length, i64(_LANES)))
                state = load_state(b, array, b.select(in_bounds, last, index.get()), words)
                return b.and_(in_bounds, state.is_less_than(limit))

            with b.while_(is_below):
                index.add(i64(size))

    def skip_disjoint_blocks(stop: BasicBlock) -> None:
        """While the next blocks of both arrays are disjoint, skip the block whose last state is smaller."""
        with b.for_range(0, _COMPARE_ROUNDS):
            b.branch_if(b.not_(both_have(_LANES)), stop)
            new_block, old_block = b.gep(states, read.get()), b.gep(old, j.get())
            b.branch_if(have_common_word(b, new_block, old_block, _LANES), stop)
            ends_lower = b.icmp_unsigned("<", b.load_at(new_block, _LANES - 1), b.load_at(old_block, _LANES - 1))
            advance = b.mul(b.zext(ends_lower, I64), i64(_LANES))
            read.add(advance)
            j.add(b.sub(i64(_LANES), advance))

    def skip_new_states() -> None:
        """Skip a stretch of states absent from `old` (the common case), then move it down in place in one loop."""
        first = read.get()
        with b.region("overlap") as stop, b.while_(lambda: both_have(_LANES)):
            gallop(states, read, end, load_state(b, old, j.get(), words))
            gallop(old, j, count, load_state(b, states, read.get(), words))
            if words == 1:
                skip_disjoint_blocks(stop)
            else:
                b.branch(stop)
        gap = b.sub(first, kept.get())
        with b.if_(b.icmp_unsigned("!=", gap, i64(0))), b.for_range(first, read.get()) as index:
            store_state(b, states, b.sub(index, gap), load_state(b, states, index, words))
        kept.set(b.sub(read.get(), gap))

    with b.while_(lambda: both_have(1)):
        skip_new_states()
        with b.region("compared") as done, b.for_range(0, _COMPARE_ROUNDS):
            b.branch_if(b.not_(both_have(1)), done)
            state, visited = load_state(b, states, read.get(), words), load_state(b, old, j.get(), words)
            is_new, is_ahead = state.is_less_than(visited), visited.is_less_than(state)
            store_state(b, states, kept.get(), state)
            kept.add(b.zext(is_new, I64))
            read.add(b.zext(b.not_(is_ahead), I64))
            j.add(b.zext(b.not_(is_new), I64))
    b.store_at(cursor, 0, read.get())
    b.store_at(cursor, 1, kept.get())
    b.ret(j.get())


def _emit_lower_bounds(module: Module, words: int) -> None:
    b, (states, count, targets, target_count, out) = begin_function(
        module, "lower_bounds", VOID, states=POINTER, count=I64, targets=POINTER, target_count=I64, out=POINTER
    )
    low = b.variable(I64, i64(0))
    with b.for_range(0, target_count) as number:
        state, high = load_state(b, targets, number, words), b.variable(I64, count)
        with b.while_(lambda: b.icmp_signed("<", low.get(), high.get())):
            middle = b.lshr(b.add(low.get(), high.get()), i64(1))
            is_less = load_state(b, states, middle, words).is_less_than(state)
            low.set(b.select(is_less, b.add(middle, i64(1)), low.get()))
            high.set(b.select(is_less, high.get(), middle))
        b.store_at(out, number, low.get())
    b.ret_void()
