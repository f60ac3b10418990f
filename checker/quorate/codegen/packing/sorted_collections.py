"""Code generation for bags and bounded sets, whose slots are kept sorted so that each value has one encoding.

Occupied slots come first, in element order. Insertion and removal are emitted as one function per collection type,
because models use them in many places.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import reduce

from quorate.codegen.llvm.builder import MutableLocal, begin_function
from quorate.codegen.llvm.module import I1, I64, POINTER, BasicBlock, Value, bool_constant, i64
from quorate.codegen.llvm.words import WordArray, each_word
from quorate.codegen.packing.access import MemoryEmitter, PackedRef
from quorate.codegen.packing.layout import TypeTooWide, cell_layout, is_narrow, slot_type, word_count
from quorate.host.digest import digest
from quorate.language.types import BagType, MapType, OptionType, RecordType, SeqType, SetType, Type, UnionType

FEW_SLOTS = 6
"""Up to this many slots, processing all of them costs less than one mispredicted branch."""


def has_few_slots(kind: Type) -> bool:
    """Return True for a bag or bounded set whose slots each fit in a word and are few enough for branchless code."""
    return (
        isinstance(kind, SetType | BagType)
        and not kind.has_bits
        and kind.slots <= FEW_SLOTS
        and is_narrow(slot_type(kind))
    )


class SortedSlotEmitter(MemoryEmitter):
    """Emitter of value comparisons, and of insertion into and removal from sorted slots."""

    def equal(self, kind: Type, left: Value, right: Value) -> Value:
        b = self.b
        if is_narrow(kind):
            return b.icmp_unsigned("==", left, right)
        return WordArray.load(b, left, word_count(kind)).equals(WordArray.load(b, right, word_count(kind)))

    def less_than(self, kind: Type, left: Value, right: Value) -> Value:
        """Emit a test that `left` precedes `right` in the order of their type."""
        if is_narrow(kind):
            # Codes are ordered like their values.
            return self.b.icmp_unsigned("<", self.to_packed(kind, left), self.to_packed(kind, right))
        is_less = self.b.variable(I1, bool_constant(False))
        with self.b.region("compared") as done:
            self._compare(kind, left, right, is_less, done)
        return is_less.get()

    def _compare(self, kind: Type, left: Value, right: Value, is_less: MutableLocal, done: BasicBlock) -> None:
        """Emit a lexicographic comparison that sets `is_less` and branches to `done` at the first difference."""
        b = self.b
        if is_narrow(kind):
            return self._compare_words(self.to_packed(kind, left), self.to_packed(kind, right), is_less, done)
        left_ref, right_ref = PackedRef(kind, left), PackedRef(kind, right)
        match kind:
            case OptionType():
                self._compare_words(b.load(left), b.load(right), is_less, done)
                with b.if_(self.is_some(kind, left)):
                    self._compare(kind.of, self.unwrap(kind, left), self.unwrap(kind, right), is_less, done)
            case UnionType():
                self._compare_words(b.load(left), b.load(right), is_less, done)
                for position, option in enumerate(kind.options):
                    with b.if_(self.has_tag(kind, position, left)):
                        pair = self.extract_message(kind, position, left), self.extract_message(kind, position, right)
                        self._compare(option, *pair, is_less, done)
            case RecordType():
                for name, field in kind.fields.items():
                    pair = self.load(self.field_ref(left_ref, name)), self.load(self.field_ref(right_ref, name))
                    self._compare(field, *pair, is_less, done)
            case SetType(capacity=None):
                # The greatest element in which the sets differ decides the order.
                last = word_count(kind) - 1
                for index in each_word(b, word_count(kind)):
                    word = last - index if isinstance(index, int) else b.sub(i64(last), index)
                    self._compare_words(b.load_at(left, word), b.load_at(right, word), is_less, done)
            case MapType():
                self._compare_cells(left_ref, right_ref, i64(kind.key_type.cardinality), is_less, done)
            case SeqType():
                length = self.seq_length(left_ref)
                self._compare_words(length, self.seq_length(right_ref), is_less, done)
                self._compare_cells(left_ref, right_ref, length, is_less, done)
            case _:
                raise TypeTooWide(f"values of {kind.describe()} cannot be ordered")
        return None

    def _compare_words(self, left: Value, right: Value, is_less: MutableLocal, done: BasicBlock) -> None:
        with self.b.if_(self.b.icmp_unsigned("!=", left, right)):
            is_less.set(self.b.icmp_unsigned("<", left, right))
            self.b.branch(done)

    def _compare_cells(
        self, left: PackedRef, right: PackedRef, count: Value, is_less: MutableLocal, done: BasicBlock
    ) -> None:
        with self.b.for_range(i64(0), count) as index:
            pair = self.load(self.cell_ref(left, index)), self.load(self.cell_ref(right, index))
            self._compare(cell_layout(left.type).kind, *pair, is_less, done)

    # -- slots

    @contextmanager
    def each_slot(self, ref: PackedRef) -> Iterator[tuple[Value, Value]]:
        """Emit a loop over the occupied slots, yielding each slot's index and its contents as an option."""
        kind = ref.type
        assert isinstance(kind, SetType | BagType)
        with self.b.region("slots") as done, self.b.for_range(0, kind.slots) as index:
            entry = self.load(self.cell_ref(ref, index))
            self.b.branch_if(self.b.not_(self.is_some(slot_type(kind), entry)), done)
            yield index, entry

    def load_slots(self, ref: PackedRef) -> list[Value]:
        """Load the codes in all slots of a small collection. An empty slot has code 0."""
        return [self.load(self.cell_ref(ref, i64(index))) for index in range(cell_layout(ref.type).count)]

    def insert(self, ref: PackedRef, item: Value) -> Value:
        """Insert `item`, unless a set already contains it; return an i1 that is true if the collection overflowed."""
        return self._call_helper("insert", SortedSlotEmitter._emit_insert, ref, item)

    def remove(self, ref: PackedRef, item: Value) -> None:
        """Remove one occurrence of `item`, if it is present."""
        self._call_helper("remove", SortedSlotEmitter._emit_remove, ref, item)

    def _call_helper(
        self, name: str, emit_body: Callable[[SortedSlotEmitter, PackedRef, Value], None], ref: PackedRef, item: Value
    ) -> Value:
        """Call the helper function `name` for this collection type on `ref` and `item`, emitting it on first use."""
        kind, module = ref.type, self.b.module
        entry_type = slot_type(kind)
        label = f"{name}.{digest(repr(kind))[:16]}"
        if label not in module.functions:
            llvm_type = I64 if is_narrow(entry_type) else POINTER
            b, (address, shift, entry) = begin_function(module, label, I1, address=POINTER, shift=I64, item=llvm_type)
            b.function.internal = True
            if has_few_slots(kind):
                # A real call would force the state out of registers and into memory.
                b.function.attributes.append("alwaysinline")
            emit_body(SortedSlotEmitter(b), PackedRef(kind, address, shift), entry)
        offset = i64(ref.shift) if isinstance(ref.shift, int) else ref.shift
        return self.b.call(module.functions[label], [ref.address, offset, self.wrap_some(entry_type, item)])

    def _emit_insert(self, ref: PackedRef, entry: Value) -> None:
        kind, b = ref.type, self.b
        assert isinstance(kind, SetType | BagType)
        if not kind.slots:
            b.ret(bool_constant(True))
            return
        if has_few_slots(kind):
            self._emit_branchless_insert(ref, entry)
            return
        entry_type, last = slot_type(kind), i64(kind.slots - 1)
        position = b.variable(I64, last)
        with b.region("place") as search_end, b.for_range(0, kind.slots) as index:
            current = self.load(self.cell_ref(ref, index))
            if isinstance(kind, SetType):
                with b.if_(self.equal(entry_type, current, entry)):
                    b.ret(bool_constant(False))
            position.set(index)
            b.branch_if(b.not_(self.is_some(entry_type, current)), search_end)
            b.branch_if(self.less_than(entry_type, entry, current), search_end)
        with b.if_(self.is_some(entry_type, self.load(self.cell_ref(ref, last)))):
            b.ret(bool_constant(True))
        with b.for_range(position.get(), last) as moved:
            # Shift the later elements up by one slot, starting with the last.
            above = b.sub(b.add(last, position.get()), moved)
            self.store(self.cell_ref(ref, above), self.load(self.cell_ref(ref, b.sub(above, i64(1)))))
        self.store(self.cell_ref(ref, position.get()), entry)
        b.ret(bool_constant(False))

    def _emit_branchless_insert(self, ref: PackedRef, entry: Value) -> None:
        b, codes = self.b, self.load_slots(ref)
        if isinstance(ref.type, SetType):
            with b.if_(reduce(b.or_, (b.icmp_unsigned("==", code, entry) for code in codes))):
                b.ret(bool_constant(False))
        with b.if_(b.icmp_unsigned("!=", codes[-1], i64(0)), likely=False):
            b.ret(bool_constant(True))
        for index, code in enumerate(codes):
            # Subtracting 1 makes an empty slot sort last. Each slot keeps the smaller code and passes on the larger.
            stays = b.icmp_unsigned("<", b.sub(code, i64(1)), b.sub(entry, i64(1)))
            self.store(self.cell_ref(ref, i64(index)), b.select(stays, code, entry))
            entry = b.select(stays, entry, code)
        b.ret(bool_constant(False))

    def _emit_branchless_remove(self, ref: PackedRef, entry: Value) -> None:
        b, codes, is_shifted = self.b, self.load_slots(ref), bool_constant(False)
        for index, (code, following) in enumerate(zip(codes, [*codes[1:], i64(0)], strict=False)):
            is_shifted = b.or_(is_shifted, b.icmp_unsigned("==", code, entry))
            self.store(self.cell_ref(ref, i64(index)), b.select(is_shifted, following, code))
        b.ret(bool_constant(False))

    def _emit_remove(self, ref: PackedRef, entry: Value) -> None:
        kind, b = ref.type, self.b
        assert isinstance(kind, SetType | BagType)
        if has_few_slots(kind):
            self._emit_branchless_remove(ref, entry)
            return
        option, last = slot_type(kind), i64(kind.slots - 1)
        with (
            b.for_range(0, kind.slots) as index,
            b.if_(self.equal(option, self.load(self.cell_ref(ref, index)), entry)),
        ):
            with b.for_range(index, last) as later:
                self.store(self.cell_ref(ref, later), self.load(self.cell_ref(ref, b.add(later, i64(1)))))
            self.clear(self.cell_ref(ref, last))
            b.ret(bool_constant(False))
        b.ret(bool_constant(False))
