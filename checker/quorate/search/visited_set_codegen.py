"""The inner loops of the search, emitted as LLVM for states of a fixed number of 64-bit words.

The visited set is an open-addressing index over the state store. The upper k bits of a state's hash (its *tag*) say
which of the 2**k slots is its home. A slot is one u32: the lower k bits hold the state's id plus one, the others the
rest of its tag; zero is an empty slot. Where the home is taken, the other slots of the same cache line come next, and
then the next line. A tag that matches proves nothing: the full states are compared, always.
"""

from __future__ import annotations

from quorate.codegen.llvm.builder import Builder, MutableLocal, begin_function
from quorate.codegen.llvm.module import I32, I64, POINTER, VOID, Module, Value, boolean, i64
from quorate.codegen.llvm.vectors import copy_twice
from quorate.codegen.property_memo import cell_of, multiplier
from quorate.search.recent_state_cache import recent_states

# How many successors ahead a line of the index is asked for, and how many ahead the state it points to.
INDEX_AHEAD = 32
STATE_AHEAD = 12
# The same for states that all go into a new index; a power of two.
ENTER_AHEAD = 128
# Slots in a cache line of the index.
LINE = 16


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
        """The address of the slot in which a tag is at home."""
        return self.b.at(self.address, self.b.lshr(tag, self.shift), I32)

    def slot(self, position: Value) -> Value:
        """The content of a slot."""
        return self.b.zext(self.b.load_at(self.address, position, I32), I64)

    def content(self, tag: Value, number: Value) -> Value:
        """The content of the slot of a state with this tag; `number` is its id plus one."""
        return self.b.trunc(self.b.or_(self._rest(tag), number), I32)

    def number(self, slot: Value, tag: Value) -> tuple[Value, Value]:
        """The id plus one in the content of a slot, and whether that has this tag."""
        number = self.b.xor(slot, self._rest(tag))
        return number, self.b.icmp_unsigned("<=", number, self.mask)

    def _rest(self, tag: Value) -> Value:
        """The bits of a tag that a slot holds, in their place."""
        return self.b.and_(self.b.shl(tag, self.bits), i64(0xFFFF_FFFF))


class _Probe:
    """Emits the way through the index from the home of a tag: `position` is the slot that it has come to."""

    def __init__(self, index: IndexEmitter, tag: Value) -> None:
        b = index.b
        self.b, self.mask, self.home = b, index.mask, b.lshr(tag, index.shift)
        self.position, self.passed = b.variable(I64, self.home), b.variable(I64, i64(0))

    def go_on(self) -> None:
        """Go to the next slot: all of a line in turn, so that a search mostly waits for memory once."""
        b = self.b
        self.passed.add(i64(1))
        inside = b.and_(self.passed.get(), i64(LINE - 1))
        line = b.add(self.home, b.sub(self.passed.get(), inside))
        self.position.set(b.and_(b.xor(line, inside), self.mask))


def prefetch_state(index: IndexEmitter, store: Value, tag: Value, words: int) -> None:
    """Emit the request for the state that a tag most likely belongs to: the one in its home, if that has this tag."""
    b = index.b
    number, is_same = index.number(index.slot(b.lshr(tag, index.shift)), tag)
    state = b.at(store, b.mul(b.sub(number, i64(1)), i64(words)), inside=False)
    b.prefetch(b.select(is_same, state, index.home(tag)))


def emit_probe(index: IndexEmitter, store: Value, tag: Value, state: list[Value]) -> tuple[MutableLocal, MutableLocal]:
    """Emit the search for a state. Returns where it ended, and the state's id plus one, which is 0 if it is new."""
    b, probe = index.b, _Probe(index, tag)
    found_number = b.variable(I64)
    with b.region("found") as found:
        again = b.append_basic_block("probe")
        b.branch(again)
        b.position_at_end(again)
        slot = index.slot(probe.position.get())
        found_number.set(i64(0))
        b.if_leave(b.icmp_unsigned("==", slot, i64(0)), found)
        number, is_same = index.number(slot, tag)
        found_number.set(number)
        with b.if_(is_same):
            known = load_state(b, store, b.sub(number, i64(1)), len(state))
            b.if_leave(equal_states(b, state, known), found)
        probe.go_on()
        b.branch(again)
    return probe.position, found_number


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
            b.prefetch(slots.home(tag_at(ahead)))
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
            probe, content = _Probe(slots, tag), slots.content(tag, b.sub(ahead, i64(ENTER_AHEAD - 1)))
            with b.region("entered") as entered, b.while_(lambda: boolean(True)):
                with b.if_(b.icmp_unsigned("==", slots.slot(probe.position.get()), i64(0))):
                    b.if_leave(b.claim(b.at(index, probe.position.get(), I32), content), entered)
                probe.go_on()
        with b.if_(b.icmp_signed("<", ahead, end)):
            tag = tag_of(b, load_state(b, store, ahead, words))
            b.store(tag, tag_at)
            b.prefetch(slots.home(tag))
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
