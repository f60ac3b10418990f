"""The inner loops of the search, emitted as LLVM for states of a fixed number of 64-bit words.

The visited set is an open-addressing index over the state store. The upper k bits of a state's hash (its *tag*) say
which of the 2**k slots is its home. A slot is one u32: the lower k bits hold the state's id plus one, the others the
rest of its tag; zero is a free slot. A state takes the first free slot from its home on, round the line of the cache,
and then round the next line; all slots of a line are looked at in one go. A tag that matches proves nothing: the full
states are compared, always.
"""

from __future__ import annotations

from quorate.machine_code.builder import Builder, MutableLocal, begin_function
from quorate.machine_code.lately import cell_of, multiplier
from quorate.machine_code.module import I16, I32, I64, LINE, POINTER, VOID, Module, Value, boolean, i32, i64
from quorate.machine_code.vectors import copy_twice, in_range
from quorate.search.recent import recent_states

# How many successors ahead a line of the index is asked for, and how many ahead the state it points to.
INDEX_AHEAD = 32
STATE_AHEAD = 12
# The same for states that all go into a new index; a power of two.
ENTER_AHEAD = 128


def emit_search(module: Module, words: int) -> None:
    """Add `sift`, `absorb`, `enter`, `lookup` and `variation`, for states of `words` 64-bit words, to a module.

    Arrays are plain memory: states are `words` u64 each, parents u32, the index u32 slots. The index has
    2**(32 - shift) slots and must always keep one empty.

    `sift(successors, origins, filled, tags, recent) -> kept`
        takes most of those out of `filled` states at `successors`, with their origins, that repeat one before, in this
        call or in earlier ones with the same `recent`, and writes the tags, u32, of those that are left. `recent` is an
        array of `recent_states(words)` states, all zero at first.
    `absorb(store, parents, index, shift, count, limit, successors, origins, tags, pending) -> consumed`
        adds those of `pending` states at `successors` that are new, in order. An origin is a u64 with the parent's id
        in its lower half. `count` points to the number of states, `limit` is what it may reach; it stops early there.
    `enter(store, first, end, index, shift)`
        enters the states `first` .. `end` - 1 into an index that has none of them; other threads may enter others.
    `lookup(store, index, shift, state) -> id`
        the id of a state, or -1.
    `variation(store, count, bits)`
        sets in `bits`, a state's words, each bit that is not the same in all of `count` states.
    """
    _emit_sift(module, words)
    _emit_absorb(module, words)
    _emit_enter(module, words)
    _emit_lookup(module, words)
    _emit_variation(module, words)


def tag_of(b: Builder, state: list[Value]) -> Value:
    """The hash of a state, 32 bits in an i64. A bit of any word reaches every bit of it. No word waits for another, so
    that LLVM can make vector instructions of a loop over many states."""
    total = i64(0)
    for number, word in enumerate(state):
        # the shift carries high bits down, so that the multiplication spreads them too
        total = b.add(total, b.mul(b.xor(word, b.lshr(word, i64(31))), multiplier(number)))
    return b.lshr(b.mul(b.xor(total, b.lshr(total, i64(32))), multiplier(len(state))), i64(32))


def load_state(b: Builder, base: Value, position: Value, words: int) -> list[Value]:
    """Emit the reading of the state at a position of an array: its words."""
    start = b.at(base, b.mul(position, i64(words)))
    return [b.load_at(start, word) for word in range(words)]


def store_state(b: Builder, base: Value, position: Value, state: list[Value]) -> None:
    """Emit the writing of a state to a position of an array."""
    start = b.at(base, b.mul(position, i64(len(state))))
    for word, value in enumerate(state):
        b.store_at(start, word, value)


def equal_states(b: Builder, left: list[Value], right: list[Value]) -> Value:
    """Emit the comparison of two states."""
    different = i64(0)
    for one, other in zip(left, right, strict=True):
        different = b.or_(different, b.xor(one, other))
    return b.icmp_unsigned("==", different, i64(0))


class IndexEmitter:
    """Emits the access to an index."""

    def __init__(self, b: Builder, address: Value, shift: Value) -> None:
        self.b, self.address, self.shift = b, address, shift
        self.bits = b.sub(i64(32), shift)
        self.mask = b.sub(b.shl(i64(1), self.bits), i64(1))

    def home(self, tag: Value) -> Value:
        """The position of the slot in which a tag is at home."""
        return self.b.lshr(tag, self.shift)

    def behind(self, start: Value) -> Value:
        """The same position in the next line."""
        return self.b.and_(self.b.add(start, i64(LINE)), self.mask)

    def at(self, position: Value) -> Value:
        """The address of a slot."""
        return self.b.at(self.address, position, I32)

    def free(self, start: Value) -> Value:
        """A bit for each slot of a line that is free, the lowest for the one at `start`."""
        return self._from(start, i32(0), i32(1))

    def alike(self, start: Value, tag: Value, free: Value) -> Value:
        """The same for those before the first `free` one whose state may have a tag."""
        b = self.b
        # less one, no other free slot has a bit that a taken one has
        return b.and_(self._from(start, self.content(tag, i64(1)), b.trunc(self.mask, I32)), b.sub(free, i64(1)))

    def _from(self, start: Value, least: Value, count: Value) -> Value:
        b = self.b
        slots = b.trunc(in_range(b, self.at(b.and_(start, i64(-LINE))), least, count), I16)
        turn = b.trunc(start, I16)
        down, up = (b.and_(by, Value(I16, str(LINE - 1))) for by in (turn, b.sub(Value(I16, "0"), turn)))
        return b.zext(b.or_(b.lshr(slots, down), b.shl(slots, up)), I64)

    def first(self, start: Value, slots: Value) -> Value:
        """The position of the first of such slots."""
        b = self.b
        return b.or_(b.and_(start, i64(-LINE)), b.and_(b.add(start, b.trailing_zeros(slots)), i64(LINE - 1)))

    def number(self, position: Value) -> Value:
        """The id plus one of the state in a slot."""
        return self.b.and_(self.b.load_wide(self.address, position, I32), self.mask)

    def content(self, tag: Value, number: Value) -> Value:
        """The content of the slot of a state with this tag; `number` is its id plus one."""
        return self.b.trunc(self.b.or_(self.b.shl(tag, self.bits), number), I32)


def prefetch_line(index: IndexEmitter, tag: Value) -> None:
    """Emit the request for the home of a tag."""
    index.b.prefetch(index.at(index.home(tag)))


def prefetch_state(index: IndexEmitter, store: Value, tag: Value, words: int) -> None:
    """Emit the request for the state that a tag most likely belongs to, if there is one in the line of its home."""
    b, home = index.b, index.home(tag)
    alike = index.alike(home, tag, index.free(home))
    number = index.number(index.first(home, b.or_(alike, i64(1 << LINE))))
    # all ones if there is any: LLVM would make a jump of a choice, and nobody can foresee it
    number = b.and_(number, b.ashr(b.sub(i64(0), alike), i64(32)))
    b.prefetch(b.at(store, b.mul(b.sub(number, i64(1)), i64(words)), inside=False))


def emit_probe(index: IndexEmitter, store: Value, tag: Value, state: list[Value]) -> tuple[MutableLocal, MutableLocal]:
    """Emit the search for a state. Returns its id plus one, second; if that is 0, the first is a free slot for it."""
    b = index.b
    start, position, number = b.variable(I64, index.home(tag)), b.variable(I64, i64(0)), b.variable(I64)
    with b.region("found") as found, b.while_(lambda: boolean(True)):
        free = index.free(start.get())
        left = b.variable(I64, index.alike(start.get(), tag, free))
        with b.while_(lambda: b.icmp_unsigned("!=", left.get(), i64(0))):
            number.set(index.number(index.first(start.get(), left.get())))
            known = load_state(b, store, b.sub(number.get(), i64(1)), len(state))
            with b.if_(equal_states(b, state, known), likely=True):
                b.branch(found)
            left.set(b.and_(left.get(), b.sub(left.get(), i64(1))))
        number.set(i64(0))
        with b.if_(b.icmp_unsigned("!=", free, i64(0)), likely=True):
            position.set(index.first(start.get(), free))
            b.branch(found)
        start.set(index.behind(start.get()))
    return position, number


def _emit_sift(module: Module, words: int) -> None:
    """Neighbouring states share most of their successors, so the larger part goes here, without a miss or a jump."""
    b, (successors, origins, filled, tags, recent) = begin_function(
        module, "sift", I64, successors=POINTER, origins=POINTER, filled=I64, tags=POINTER, recent=POINTER
    )
    kept, zeros = b.variable(I64, i64(0)), [i64(0)] * words
    # The state that is all zeros seems to be in its cell if that was never written. This one belongs into another.
    with b.if_(equal_states(b, load_state(b, recent, i64(0), words), zeros)):
        store_state(b, recent, i64(0), [i64(1), *zeros[1:]])
    with b.for_range(0, filled) as place:
        state, origin, to = load_state(b, successors, place, words), b.load_at(origins, place), kept.get()
        cell = cell_of(b, state, recent_states(words).bit_length() - 1)
        arrays = (successors, place), (recent, cell), (successors, to)
        source, noted, target = (b.at(array, b.mul(position, i64(words))) for array, position in arrays)
        kept.add(b.zext(copy_twice(b, source, noted, target, words), I64))
        b.store_at(origins, to, origin)
    with b.for_range(0, kept.get()) as place:
        b.store_at(tags, place, b.trunc(tag_of(b, load_state(b, successors, place, words)), I32))
    b.ret(kept.get())


def _emit_absorb(module: Module, words: int) -> None:
    b, (store, parents, index, shift, count, limit, successors, origins, tags, pending) = begin_function(
        module,
        "absorb",
        I64,
        store=POINTER,
        parents=POINTER,
        index=POINTER,
        shift=I64,
        count=POINTER,
        limit=I64,
        successors=POINTER,
        origins=POINTER,
        tags=POINTER,
        pending=I64,
    )
    total, slots = b.variable(I64, b.load(count)), IndexEmitter(b, index, shift)

    def tag_at(place: Value) -> Value:
        return b.load_wide(tags, place, I32)

    # One loop, three stages at different distances, so that a successor's two cache misses overlap with the work on
    # others.
    with b.for_range(0, b.add(pending, i64(INDEX_AHEAD))) as ahead:
        with b.if_(b.icmp_signed("<", ahead, pending)):
            prefetch_line(slots, tag_at(ahead))
        peeked = b.sub(ahead, i64(INDEX_AHEAD - STATE_AHEAD))
        with b.if_(b.icmp_unsigned("<", peeked, pending)):
            prefetch_state(slots, store, tag_at(peeked), words)
        place = b.sub(ahead, i64(INDEX_AHEAD))
        with b.if_(b.icmp_signed(">=", place, i64(0))):
            tag, state = tag_at(place), load_state(b, successors, place, words)
            position, number = emit_probe(slots, store, tag, state)
            with b.if_(b.icmp_unsigned("==", number.get(), i64(0))):
                new = total.get()
                with b.if_(b.icmp_unsigned(">=", new, limit), likely=False):
                    b.store(new, count)
                    b.ret(place)
                store_state(b, store, new, state)
                b.store_at(parents, new, b.trunc(b.load_at(origins, place), I32))
                total.add(i64(1))
                b.store_at(index, position.get(), slots.content(tag, total.get()))
    b.store(total.get(), count)
    b.ret(pending)


def _emit_enter(module: Module, words: int) -> None:
    b, (store, first, end, index, shift) = begin_function(
        module, "enter", VOID, store=POINTER, first=I64, end=I64, index=POINTER, shift=I64
    )
    slots = IndexEmitter(b, index, shift)
    tags = b.stack_array(I64, ENTER_AHEAD)
    with b.for_range(first, b.add(end, i64(ENTER_AHEAD))) as ahead:
        tag_at = b.at(tags, b.and_(ahead, i64(ENTER_AHEAD - 1)))
        with b.if_(b.icmp_signed(">=", b.sub(ahead, first), i64(ENTER_AHEAD))):
            tag = b.load(tag_at)
            line, content = b.variable(I64, slots.home(tag)), slots.content(tag, b.sub(ahead, i64(ENTER_AHEAD - 1)))
            with b.region("entered") as entered, b.while_(lambda: boolean(True)):
                free = slots.free(line.get())
                with b.if_else(b.icmp_unsigned("!=", free, i64(0)), likely=True) as (has_room, is_full):
                    with has_room:
                        b.if_leave(b.claim(slots.at(slots.first(line.get(), free)), content), entered)
                    with is_full:
                        line.set(slots.behind(line.get()))
        with b.if_(b.icmp_signed("<", ahead, end)):
            tag = tag_of(b, load_state(b, store, ahead, words))
            b.store(tag, tag_at)
            prefetch_line(slots, tag)
    b.ret_void()


def _emit_lookup(module: Module, words: int) -> None:
    b, (store, index, shift, state) = begin_function(
        module, "lookup", I64, store=POINTER, index=POINTER, shift=I64, state=POINTER
    )
    wanted = load_state(b, state, i64(0), words)
    _, number = emit_probe(IndexEmitter(b, index, shift), store, tag_of(b, wanted), wanted)
    b.ret(b.sub(number.get(), i64(1)))


def _emit_variation(module: Module, words: int) -> None:
    b, (store, count, bits) = begin_function(module, "variation", VOID, store=POINTER, count=I64, bits=POINTER)
    first = load_state(b, store, i64(0), words)
    different = [b.variable(I64, i64(0)) for _ in range(words)]
    with b.for_range(1, count) as position:
        for word, value in enumerate(load_state(b, store, position, words)):
            different[word].set(b.or_(different[word].get(), b.xor(value, first[word])))
    for word, found in enumerate(different):
        b.store_at(bits, word, found.get())
    b.ret_void()
