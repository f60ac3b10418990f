"""Emission of what keeps bags, and sets with a capacity, in order: one encoding for each value.

Their slots are filled from the first on, in the order of the elements. Putting an element in and taking one out are
functions of their own in the emitted module, one for each type: models do both in many places.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import reduce

from quorate.codegen.llvm.builder import MutableLocal, begin_function
from quorate.codegen.llvm.module import I1, I64, POINTER, BasicBlock, Value, boolean, i64
from quorate.codegen.packing.access import MemoryEmitter, PackedPlace
from quorate.codegen.packing.layout import TooWide, cells, narrow, slot, words
from quorate.host.digest import digest
from quorate.language.types import BagType, MapType, OptionType, RecordType, SeqType, SetType, Type, UnionType

FEW_SLOTS = 6
"""So many slots are all looked at, each time: that takes less than one jump that the processor did not expect."""


def has_few_slots(kind: Type) -> bool:
    """True for a bag, or a set with a capacity, whose slots are few and a number each."""
    return isinstance(kind, SetType | BagType) and not kind.has_bits and kind.slots <= FEW_SLOTS and narrow(slot(kind))


class OrderedEmitter(MemoryEmitter):
    """Emits comparisons of values, and changes of slots."""

    def equal(self, kind: Type, left: Value, right: Value) -> Value:
        b = self.b
        if narrow(kind):
            return b.icmp_unsigned("==", left, right)
        same = boolean(True)
        for word in range(words(kind)):
            same = b.and_(same, b.icmp_unsigned("==", b.load_at(left, word), b.load_at(right, word)))
        return same

    def precedes(self, kind: Type, left: Value, right: Value) -> Value:
        """Whether one value comes before another in the order of their type."""
        if narrow(kind):
            # codes are ordered like their values
            return self.b.icmp_unsigned("<", self.code(kind, left), self.code(kind, right))
        before = self.b.variable(boolean(True).type, boolean(False))
        with self.b.region("compared") as done:
            self._compare(kind, left, right, before, done)
        return before.get()

    def _compare(self, kind: Type, left: Value, right: Value, before: MutableLocal, done: BasicBlock) -> None:
        """Jump to `done` where two values differ, having noted whether the left one comes first."""
        b = self.b
        if narrow(kind):
            return self._compare_words(self.code(kind, left), self.code(kind, right), before, done)
        one, other = PackedPlace(kind, left), PackedPlace(kind, right)
        match kind:
            case OptionType():
                self._compare_words(b.load(left), b.load(right), before, done)
                with b.if_(self.is_some(kind, left)):
                    self._compare(kind.of, self.inside(kind, left), self.inside(kind, right), before, done)
            case UnionType():
                self._compare_words(b.load(left), b.load(right), before, done)
                for position, option in enumerate(kind.options):
                    with b.if_(self.tagged(kind, position, left)):
                        pair = self.payload(kind, position, left), self.payload(kind, position, right)
                        self._compare(option, *pair, before, done)
            case RecordType():
                for name, field in kind.fields.items():
                    pair = self.load(self.field(one, name)), self.load(self.field(other, name))
                    self._compare(field, *pair, before, done)
            case SetType(capacity=None):
                # the greatest element in which they differ decides
                for word in reversed(range(words(kind))):
                    self._compare_words(b.load_at(left, word), b.load_at(right, word), before, done)
            case MapType():
                self._compare_cells(one, other, i64(kind.key_type.cardinality), before, done)
            case SeqType():
                length = self.seq_length(one)
                self._compare_words(length, self.seq_length(other), before, done)
                self._compare_cells(one, other, length, before, done)
            case _:
                raise TooWide(f"{kind.describe()} has no order")
        return None

    def _compare_words(self, left: Value, right: Value, before: MutableLocal, done: BasicBlock) -> None:
        with self.b.if_(self.b.icmp_unsigned("!=", left, right)):
            before.set(self.b.icmp_unsigned("<", left, right))
            self.b.branch(done)

    def _compare_cells(
        self, one: PackedPlace, other: PackedPlace, count: Value, before: MutableLocal, done: BasicBlock
    ) -> None:
        with self.b.for_range(i64(0), count) as index:
            pair = self.load(self.cell(one, index)), self.load(self.cell(other, index))
            self._compare(cells(one.type).kind, *pair, before, done)

    # -- slots

    @contextmanager
    def each_slot(self, place: PackedPlace) -> Iterator[tuple[Value, Value]]:
        """A loop over the used slots: position, and what is in it, which is not nothing."""
        kind = place.type
        assert isinstance(kind, SetType | BagType)
        with self.b.region("slots") as done, self.b.for_range(0, kind.slots) as index:
            held = self.load(self.cell(place, index))
            self.b.if_leave(self.b.not_(self.is_some(slot(kind), held)), done)
            yield index, held

    def slots(self, place: PackedPlace) -> list[Value]:
        """The codes in all of few slots; 0 is nothing."""
        return [self.load(self.cell(place, i64(index))) for index in range(cells(place.type).count)]

    def insert(self, place: PackedPlace, item: Value) -> Value:
        """Put an element in, unless it is in a set already; whether there was no room for it."""
        return self._call("insert", OrderedEmitter._insert, place, item)

    def remove(self, place: PackedPlace, item: Value) -> None:
        """Take an element out, once, if it is there."""
        self._call("remove", OrderedEmitter._remove, place, item)

    def _call(
        self, name: str, body: Callable[[OrderedEmitter, PackedPlace, Value], None], place: PackedPlace, item: Value
    ) -> Value:
        """Call a function of the module that works on a place of this type and a filled slot; emit it if it is new."""
        kind, module = place.type, self.b.module
        holder = slot(kind)
        label = f"{name}.{digest(repr(kind))[:16]}"
        if label not in module.functions:
            held = I64 if narrow(holder) else POINTER
            b, (address, shift, filled) = begin_function(module, label, I1, address=POINTER, shift=I64, filled=held)
            b.function.internal = True
            if has_few_slots(kind):
                # else the state would have to lie in memory for it
                b.function.attributes.append("alwaysinline")
            body(OrderedEmitter(b), PackedPlace(kind, address, shift), filled)
        offset = i64(place.shift) if isinstance(place.shift, int) else place.shift
        return self.b.call(module.functions[label], [place.address, offset, self.some(holder, item)])

    def _insert(self, place: PackedPlace, filled: Value) -> None:
        kind, b = place.type, self.b
        assert isinstance(kind, SetType | BagType)
        if not kind.slots:
            b.ret(boolean(True))
            return
        if has_few_slots(kind):
            self._insert_among_few(place, filled)
            return
        holder, last = slot(kind), i64(kind.slots - 1)
        position = b.variable(I64, last)
        with b.region("place") as found, b.for_range(0, kind.slots) as index:
            here = self.load(self.cell(place, index))
            if isinstance(kind, SetType):
                with b.if_(self.equal(holder, here, filled)):
                    b.ret(boolean(False))
            position.set(index)
            b.if_leave(b.not_(self.is_some(holder, here)), found)
            b.if_leave(self.precedes(holder, filled, here), found)
        with b.if_(self.is_some(holder, self.load(self.cell(place, last)))):
            b.ret(boolean(True))
        with b.for_range(position.get(), last) as moved:
            # those behind it move up a slot, the last one first
            above = b.sub(b.add(last, position.get()), moved)
            self.store(self.cell(place, above), self.load(self.cell(place, b.sub(above, i64(1)))))
        self.store(self.cell(place, position.get()), filled)
        b.ret(boolean(False))

    def _insert_among_few(self, place: PackedPlace, filled: Value) -> None:
        b, held = self.b, self.slots(place)
        if isinstance(place.type, SetType):
            with b.if_(reduce(b.or_, (b.icmp_unsigned("==", one, filled) for one in held))):
                b.ret(boolean(False))
        with b.if_(b.icmp_unsigned("!=", held[-1], i64(0)), likely=False):
            b.ret(boolean(True))
        for index, one in enumerate(held):
            # less one, nothing is the greatest; each slot keeps the lesser, and hands the other on
            stays = b.icmp_unsigned("<", b.sub(one, i64(1)), b.sub(filled, i64(1)))
            self.store(self.cell(place, i64(index)), b.select(stays, one, filled))
            filled = b.select(stays, filled, one)
        b.ret(boolean(False))

    def _remove_among_few(self, place: PackedPlace, filled: Value) -> None:
        b, held, is_behind = self.b, self.slots(place), boolean(False)
        for index, (one, following) in enumerate(zip(held, [*held[1:], i64(0)], strict=False)):
            is_behind = b.or_(is_behind, b.icmp_unsigned("==", one, filled))
            self.store(self.cell(place, i64(index)), b.select(is_behind, following, one))
        b.ret(boolean(False))

    def _remove(self, place: PackedPlace, filled: Value) -> None:
        kind, b = place.type, self.b
        assert isinstance(kind, SetType | BagType)
        if has_few_slots(kind):
            self._remove_among_few(place, filled)
            return
        holder, last = slot(kind), i64(kind.slots - 1)
        with b.for_range(0, kind.slots) as index, b.if_(self.equal(holder, self.load(self.cell(place, index)), filled)):
            with b.for_range(index, last) as behind:
                self.store(self.cell(place, behind), self.load(self.cell(place, b.add(behind, i64(1)))))
            self.clear(self.cell(place, last))
            b.ret(boolean(False))
        b.ret(boolean(False))
