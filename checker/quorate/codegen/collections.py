"""Emission of what is done with sets, bags and sequences: going through them, asking them, changing them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import reduce

from quorate.codegen.llvm.module import I64, Value, boolean, i64
from quorate.codegen.packing.access import PackedPlace
from quorate.codegen.packing.layout import WORD, by_word, cells, head, narrow, slot, width, words
from quorate.codegen.packing.sorted_collections import OrderedEmitter, has_few_slots
from quorate.language.types import BagType, MapType, SeqType, SetType, Type, UnionType


def ranked(kind: Type, option: int | None) -> tuple[Type, int]:
    """The elements of a set of bits, or its messages of one kind, as a type, and the rank of the first."""
    assert isinstance(kind, SetType)
    if option is None:
        return kind.element, 0
    assert isinstance(kind.element, UnionType)
    message = kind.element.options[option]
    return message, kind.element.offsets[message.name]


class CollectionEmitter(OrderedEmitter):
    """Emits operations on collections, which are given as places."""

    # -- going through

    @contextmanager
    def each_element(self, place: PackedPlace, option: int | None = None) -> Iterator[Value]:
        """A loop over the elements in order; with `option` only over one kind of message, itself in register form.

        The body may jump out; it goes on to the next element by falling through.
        """
        kind = place.type
        if isinstance(kind, MapType):
            with self.b.for_range(0, kind.key_type.cardinality) as link:
                queue = self.cell(place, link)
                with self.each_element(queue, option) as element:
                    yield element
        elif isinstance(kind, SeqType):
            with self.b.for_range(i64(0), self.seq_length(place)) as index:
                found = self.load(self.cell(place, index))
                with self._of_option(kind.element, found, option) as element:
                    yield element
        elif kind.has_bits:
            with self._each_bit(place, option) as element:
                yield element
        else:
            with self.each_slot(place) as (_, held):
                holder = slot(kind)
                with self._of_option(holder.of, self.inside(holder, held), option) as element:
                    yield element

    @contextmanager
    def _of_option(self, kind: Type, value: Value, option: int | None) -> Iterator[Value]:
        if option is None:
            yield value
            return
        assert isinstance(kind, UnionType)
        with self.b.if_(self.tagged(kind, option, value)):
            yield self.payload(kind, option, value)

    @contextmanager
    def each_distinct(self, bag: PackedPlace, option: int) -> Iterator[Value]:
        """A loop over the messages of one kind in a bag, equal ones once."""
        b, holder = self.b, slot(bag.type)
        assert isinstance(holder.of, UnionType)
        if has_few_slots(bag.type):
            # a bit for each slot with such a message: most often there is none, and then nothing else is computed
            wanted, before = i64(0), b.variable(I64, i64(0))
            for number, is_wanted in enumerate(self.slots_with(bag, option)):
                wanted = b.or_(wanted, b.shl(b.zext(is_wanted, I64), i64(number)))
            with self.each_one(wanted) as index:
                held = self.load(self.cell(bag, index))
                with b.if_(b.icmp_unsigned("!=", held, before.get())):
                    before.set(held)
                    yield self.payload(holder.of, option, self.inside(holder, held))
            return
        with self.each_slot(bag) as (index, held), b.region("same") as skip:
            with b.if_(b.icmp_unsigned("!=", index, i64(0))):
                b.if_leave(self.equal(holder, self.load(self.cell(bag, b.sub(index, i64(1)))), held), skip)
            with self._of_option(holder.of, self.inside(holder, held), option) as message:
                yield message

    def slots_with(self, bag: PackedPlace, option: int) -> list[Value]:
        """For each of few slots, whether it has a message of one kind."""
        b, messages = self.b, slot(bag.type).of
        assert isinstance(messages, UnionType)
        codes = 1 << head(messages)[0]
        return [b.icmp_unsigned("<", b.sub(held, i64(option * codes + 1)), i64(codes)) for held in self.slots(bag)]

    def may_have(self, place: PackedPlace, option: int) -> Value:
        """False if a set of bits has no message of one kind, nor of another in the same words."""
        element, first = ranked(place.type, option)
        found = i64(0)
        for word in by_word(first, element.cardinality):
            found = self.b.or_(found, self.b.load_at(place.address, word))
        return self.b.icmp_unsigned("!=", found, i64(0))

    @contextmanager
    def _each_bit(self, place: PackedPlace, option: int | None) -> Iterator[Value]:
        kind, b = place.type, self.b
        element, first = ranked(kind, option)
        count = element.cardinality
        if count == 0:
            with b.for_range(0, 0) as index:
                yield index
            return
        if narrow(kind):
            code = self.load_bits(place.address, place.shift, width(kind))
            bits = b.and_(b.lshr(code, i64(first)) if first else code, i64((1 << count) - 1))
            with self.each_one(bits) as index:
                yield self.unrank(element, index)
            return
        found = by_word(first, count)
        low, high = min(found), max(found)
        with b.for_range(low, high + 1) as word:
            inside = b.select(b.icmp_unsigned("==", word, i64(high)), i64(found[high]), i64(-1))
            inside = b.select(b.icmp_unsigned("==", word, i64(low)), i64(found[low]), inside)
            with self.each_one(b.and_(b.load_at(place.address, word), inside)) as index:
                yield self.element_at(element, b.add(b.mul(word, i64(WORD)), index), first)

    def element_at(self, element: Type, index: Value, first: int) -> Value:
        return self.unrank(element, self.b.sub(index, i64(first)) if first else index)

    def ranks_in(self, kind: Type, value: Value) -> Iterator[AbstractContextManager[Value]]:
        """Loops over the ranks of the elements in a set of bits, one for each of its words."""
        if narrow(kind):
            yield self.each_one(value)
            return
        for word in range(words(kind)):
            yield self.each_one(self.b.load_at(value, word), word * WORD)

    @contextmanager
    def each_one(self, bits: Value, first: int = 0) -> Iterator[Value]:
        """A loop over the numbers of the one bits in a word, from the lowest, which has the number `first`."""
        b, left = self.b, self.b.variable(I64, bits)
        with b.while_(lambda: b.icmp_unsigned("!=", left.get(), i64(0))):
            now = left.get()
            index = b.trailing_zeros(now)
            left.set(b.and_(now, b.sub(now, i64(1))))
            with b.region("next"):
                yield b.add(index, i64(first)) if first else index

    @contextmanager
    def each_head(self, place: PackedPlace, option: int) -> Iterator[tuple[PackedPlace, Value]]:
        """A loop over the queues of an ordered network whose first message is of one kind: the queue, the message."""
        kind = place.type
        assert isinstance(kind, MapType)
        assert isinstance(kind.value_type, SeqType)
        with self.b.for_range(0, kind.key_type.cardinality) as link:
            queue = self.cell(place, link)
            with self.b.if_(self.b.icmp_unsigned("!=", self.seq_length(queue), i64(0))):
                head = self.load(self.cell(queue, i64(0)))
                with self._of_option(kind.value_type.element, head, option) as message:
                    yield queue, message

    # -- asking

    def bit(self, place: PackedPlace, rank: Value) -> tuple[Value, Value]:
        """Word address and bit number of an element in a set of bits."""
        bit = self.cell(place, rank)
        return bit.address, i64(bit.shift) if isinstance(bit.shift, int) else bit.shift

    def contains(self, place: PackedPlace, item: Value) -> Value:
        kind, b = place.type, self.b
        element: Type = kind.value_type.element if isinstance(kind, MapType) else kind.element  # type: ignore[attr-defined]
        if element.cardinality == 0:
            return boolean(False)
        if kind.has_bits:
            address, number = self.bit(place, self.rank(element, item))
            return b.trunc(b.lshr(b.load(address), number), boolean(True).type)
        if has_few_slots(kind):
            return b.icmp_unsigned("!=", self.count(place, item), i64(0))
        found = b.variable(boolean(True).type, boolean(False))
        with b.region("found") as leave, self.each_element(place) as other, b.if_(self.equal(element, other, item)):
            found.set(boolean(True))
            b.branch(leave)
        return found.get()

    def count(self, place: PackedPlace, item: Value) -> Value:
        kind = place.type
        element: Type = kind.value_type.element if isinstance(kind, MapType) else kind.element  # type: ignore[attr-defined]
        if has_few_slots(kind):
            b, code = self.b, self.some(slot(kind), item)
            return reduce(b.add, (b.zext(b.icmp_unsigned("==", one, code), I64) for one in self.slots(place)), i64(0))
        total = self.b.variable(I64, i64(0))
        with self.each_element(place) as other:
            total.add(self.b.zext(self.equal(element, other, item), I64))
        return total.get()

    def length(self, place: PackedPlace) -> Value:
        kind, b = place.type, self.b
        if isinstance(kind, SeqType):
            return self.seq_length(place)
        if kind.has_bits:
            if narrow(kind):
                return b.popcount(self.load_bits(place.address, place.shift, width(kind)))
            ones = i64(0)
            for word in range(words(kind)):
                ones = b.add(ones, b.popcount(b.load_at(place.address, word)))
            return ones
        if has_few_slots(kind):
            # the last slot that is used tells: LLVM then compares the length with a number by a look at one slot
            length = i64(0)
            for number, held in enumerate(self.slots(place), 1):
                length = b.select(b.icmp_unsigned("!=", held, i64(0)), i64(number), length)
            return length
        total = b.variable(I64, i64(0))
        if isinstance(kind, MapType):
            with b.for_range(0, kind.key_type.cardinality) as link:
                total.add(self.seq_length(self.cell(place, link)))
        else:
            with self.each_slot(place):
                total.add(i64(1))
        return total.get()

    # -- sets and bags: changing

    def add(self, place: PackedPlace, item: Value, full: Callable[[Value], None]) -> None:
        """Put an element in; `full` emits the fault for the condition that there is no room."""
        kind, b = place.type, self.b
        assert isinstance(kind, SetType | BagType)
        if kind.has_bits:
            address, number = self.bit(place, self.rank(kind.element, item))
            b.store(b.or_(b.load(address), b.shl(i64(1), number)), address)
            return
        full(self.insert(place, item))

    def discard(self, place: PackedPlace, item: Value) -> None:
        """Take an element out, once, if it is there."""
        kind, b = place.type, self.b
        assert isinstance(kind, SetType | BagType)
        if kind.has_bits:
            address, number = self.bit(place, self.rank(kind.element, item))
            b.store(b.and_(b.load(address), b.not_(b.shl(i64(1), number))), address)
            return
        self.remove(place, item)

    def combined(self, name: str, left: PackedPlace, right: PackedPlace, full: Callable[[Value], None]) -> PackedPlace:
        """Union, intersection, difference or symmetric difference of two sets of one type, in memory of its own."""
        kind, b = left.type, self.b
        result = self.zeroed(kind)
        if kind.has_bits:
            bitwise = {
                "union": b.or_,
                "intersection": b.and_,
                "difference": lambda x, y: b.and_(x, b.not_(y)),
                "symmetric_difference": b.xor,
            }[name]
            if narrow(kind):
                b.store(bitwise(self.load(left), self.load(right)), result.address)
            else:
                for word in range(words(kind)):
                    pair = b.load_at(left.address, word), b.load_at(right.address, word)
                    b.store_at(result.address, word, bitwise(*pair))
            return result
        sources = [(left, right)]
        if name in ("union", "symmetric_difference"):
            sources.append((right, left))
        for source, other in sources:
            with self.each_element(source) as element:
                inside = boolean(True) if name == "union" else self.contains(other, element)
                wanted = inside if name in ("union", "intersection") else b.not_(inside)
                with b.if_(wanted):
                    self.add(result, element, full)
        return result

    def subset(self, left: PackedPlace, right: PackedPlace) -> Value:
        kind, b = left.type, self.b
        if kind.has_bits:
            if narrow(kind):
                return b.icmp_unsigned("==", b.and_(self.load(left), b.not_(self.load(right))), i64(0))
            outside = i64(0)
            for word in range(words(kind)):
                here = b.and_(b.load_at(left.address, word), b.not_(b.load_at(right.address, word)))
                outside = b.or_(outside, here)
            return b.icmp_unsigned("==", outside, i64(0))
        inside = b.variable(boolean(True).type, boolean(True))
        with self.each_element(left) as element:
            inside.set(b.and_(inside.get(), self.contains(right, element)))
        return inside.get()

    # -- sequences: changing

    def append(self, place: PackedPlace, item: Value, full: Callable[[Value], None]) -> None:
        kind = place.type
        assert isinstance(kind, SeqType)
        length = self.seq_length(place)
        full(self.b.icmp_unsigned(">=", length, i64(kind.max_len)))
        if kind.max_len:
            self.store(self.cell(place, length), item)
            self.set_seq_length(place, self.b.add(length, i64(1)))

    def position(self, index: Value, length: Value, outside: Callable[[Value], None]) -> Value:
        """A Python index as a position from the start; `outside` emits the fault for the condition that it is none."""
        b = self.b
        position = b.select(b.icmp_signed("<", index, i64(0)), b.add(index, length), index)
        # one unsigned comparison covers both ends
        outside(b.icmp_unsigned(">=", position, length))
        return position

    def pop(self, place: PackedPlace, index: Value, outside: Callable[[Value], None]) -> None:
        kind, b = place.type, self.b
        assert isinstance(kind, SeqType)
        if not kind.max_len:
            outside(boolean(True))
            return
        length = self.seq_length(place)
        last = b.sub(length, i64(1))
        with b.for_range(self.position(index, length, outside), last) as here:
            following = self.load(self.cell(place, b.add(here, i64(1))))
            self.store(self.cell(place, here), following)
        self.clear(self.cell(place, last))
        self.set_seq_length(place, last)

    def extracted(self, result: PackedPlace, source: PackedPlace, start: Value, stop: Value) -> None:
        """Append a stretch of a sequence to another that has room for it."""
        kind, target = source.type, result.type
        assert isinstance(kind, SeqType)
        assert isinstance(target, SeqType)
        if not kind.max_len or not target.max_len:
            return
        b = self.b
        if narrow(kind) and narrow(target) and width(kind.element) == width(target.element):
            self._extracted_at_once(result, source, start, stop)
            return
        with b.for_range(start, stop) as index:
            length = self.seq_length(result)
            item = self.load(self.cell(source, index))
            self.store(self.cell(result, length), item)
            self.set_seq_length(result, b.add(length, i64(1)))

    def _extracted_at_once(self, result: PackedPlace, source: PackedPlace, start: Value, stop: Value) -> None:
        """The same with shifts: the first element has the highest bits, and those of absent ones are zero."""
        b, theirs, mine = self.b, cells(source.type), cells(result.type)
        count = b.select(b.icmp_signed("<", start, stop), b.sub(stop, start), i64(0))
        length = b.add(self.seq_length(result), count)

        def bits(elements: Value) -> Value:
            return b.mul(elements, i64(mine.bits))

        stretch = b.lshr(self.load(source), bits(b.sub(i64(theirs.count), stop)))
        stretch = b.and_(stretch, b.sub(b.shl(i64(1), bits(count)), i64(1)))
        self.store(result, b.or_(self.load(result), b.shl(stretch, bits(b.sub(i64(mine.count), length)))))
        self.set_seq_length(result, length)
