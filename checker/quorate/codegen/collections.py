"""Code generation for iterating over, querying and updating packed sets, bags and sequences."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import reduce

from quorate.codegen.llvm.module import I1, I64, Value, bool_constant, i64
from quorate.codegen.llvm.words import WordIndex, as_value, each_word, fold_words
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import (
    WORD,
    cell_layout,
    header_bits,
    is_narrow,
    slot_type,
    width,
    word_count,
    word_masks,
)
from quorate.codegen.packing.sorted_collections import SortedSlotEmitter, has_few_slots
from quorate.language.types import BagType, MapType, SeqType, SetType, Type, UnionType


def element_type_and_offset(kind: Type, option: int | None) -> tuple[Type, int]:
    """Return a bitset's element type and 0, or, given `option`, that message type and the index of its first bit."""
    assert isinstance(kind, SetType)
    if option is None:
        return kind.element, 0
    assert isinstance(kind.element, UnionType)
    message = kind.element.options[option]
    return message, kind.element.offsets[message.name]


def _element_type(kind: Type) -> Type:
    """Return the element type of a collection, or of the queues in a map."""
    kind = kind.value_type if isinstance(kind, MapType) else kind
    assert isinstance(kind, SetType | BagType | SeqType)
    return kind.element


class CollectionEmitter(SortedSlotEmitter):
    """Emitter of operations on packed collections in memory."""

    # -- iteration

    @contextmanager
    def each_element(self, ref: PackedRef, option: int | None = None) -> Iterator[Value]:
        """Emit a loop over the elements in order. If `option` selects a message type, visit only those messages,
        unwrapped. The loop body may branch out, or fall through to continue with the next element."""
        kind = ref.type
        if isinstance(kind, MapType):
            with self.b.for_range(0, kind.key_type.cardinality) as link:
                queue = self.cell_ref(ref, link)
                with self.each_element(queue, option) as element:
                    yield element
        elif isinstance(kind, SeqType):
            with self.b.for_range(i64(0), self.seq_length(ref)) as index:
                item = self.load(self.cell_ref(ref, index))
                with self._if_variant(kind.element, item, option) as element:
                    yield element
        elif kind.has_bits:
            with self._each_bitset_element(ref, option) as element:
                yield element
        else:
            with self.each_slot(ref) as (_, entry):
                entry_type = slot_type(kind)
                with self._if_variant(entry_type.of, self.unwrap(entry_type, entry), option) as element:
                    yield element

    @contextmanager
    def _if_variant(self, kind: Type, value: Value, option: int | None) -> Iterator[Value]:
        if option is None:
            yield value
            return
        assert isinstance(kind, UnionType)
        with self.b.if_(self.has_tag(kind, option, value)):
            yield self.extract_message(kind, option, value)

    @contextmanager
    def each_distinct_message(self, bag: PackedRef, option: int) -> Iterator[Value]:
        """Emit a loop over the distinct messages of type `option` in a bag."""
        b, entry_type = self.b, slot_type(bag.type)
        assert isinstance(entry_type.of, UnionType)
        if has_few_slots(bag.type):
            # Build a mask of the matching slots. It is usually zero, and then no further work is done.
            matches, previous = i64(0), b.variable(I64, i64(0))
            for position, is_match in enumerate(self.test_slot_types(bag, option)):
                matches = b.or_(matches, b.shl(b.zext(is_match, I64), i64(position)))
            with self.each_set_bit(matches) as index:
                entry = self.load(self.cell_ref(bag, index))
                with b.if_(b.icmp_unsigned("!=", entry, previous.get())):
                    previous.set(entry)
                    yield self.extract_message(entry_type.of, option, self.unwrap(entry_type, entry))
            return
        with self.each_slot(bag) as (index, entry), b.region("same") as skip:
            with b.if_(b.icmp_unsigned("!=", index, i64(0))):
                b.branch_if(self.equal(entry_type, self.load(self.cell_ref(bag, b.sub(index, i64(1)))), entry), skip)
            with self._if_variant(entry_type.of, self.unwrap(entry_type, entry), option) as message:
                yield message

    def test_slot_types(self, bag: PackedRef, option: int) -> list[Value]:
        """Emit, for each slot of a small bag, a test that it holds a message of type `option`."""
        b, messages = self.b, slot_type(bag.type).of
        assert isinstance(messages, UnionType)
        codes = 1 << header_bits(messages)[0]
        return [b.icmp_unsigned("<", b.sub(code, i64(option * codes + 1)), i64(codes)) for code in self.load_slots(bag)]

    def may_have_message(self, ref: PackedRef, option: int) -> Value:
        """Emit a conservative test that a bitset has a message of type `option`, by checking whole words."""
        element, first = element_type_and_offset(ref.type, option)
        b = self.b
        words = word_masks(first, element.cardinality)
        start = b.gep(ref.address, first // WORD)
        bits = fold_words(b, len(words), i64(0), lambda union, word: b.or_(union, b.load_at(start, word)))
        return b.icmp_unsigned("!=", bits, i64(0))

    @contextmanager
    def _each_bitset_element(self, ref: PackedRef, option: int | None) -> Iterator[Value]:
        kind, b = ref.type, self.b
        element, first = element_type_and_offset(kind, option)
        count = element.cardinality
        if count == 0:
            with b.for_range(0, 0) as index:
                yield index
            return
        if is_narrow(kind):
            code = self.load_bits(ref.address, ref.shift, width(kind))
            bits = b.and_(b.lshr(code, i64(first)) if first else code, i64((1 << count) - 1))
            with self.each_set_bit(bits) as index:
                yield self.unrank(element, index)
            return
        masks = word_masks(first, count)
        low, high = min(masks), max(masks)
        with b.for_range(low, high + 1) as word:
            mask = b.select(b.icmp_unsigned("==", word, i64(high)), i64(masks[high]), i64(-1))
            mask = b.select(b.icmp_unsigned("==", word, i64(low)), i64(masks[low]), mask)
            with self.each_set_bit(b.and_(b.load_at(ref.address, word), mask)) as index:
                yield self.element_at_bit(element, b.add(b.mul(word, i64(WORD)), index), first)

    def element_at_bit(self, element: Type, index: Value, first: int) -> Value:
        return self.unrank(element, self.b.sub(index, i64(first)) if first else index)

    def bitset_word_loops(self, kind: Type, value: Value) -> Iterator[AbstractContextManager[Value]]:
        """Yield one loop per word of a bitset. Each loop visits the indices of that word's set bits."""
        if is_narrow(kind):
            yield self.each_set_bit(value)
            return
        for word in each_word(self.b, word_count(kind)):
            first = word * WORD if isinstance(word, int) else self.b.mul(word, i64(WORD))
            yield self.each_set_bit(self.b.load_at(value, word), first)

    @contextmanager
    def each_set_bit(self, bits: Value, first: int | Value = 0) -> Iterator[Value]:
        """Emit a loop over the set bits of a word, lowest first, yielding each bit's index plus `first`."""
        b, remaining = self.b, self.b.variable(I64, bits)
        with b.while_(lambda: b.icmp_unsigned("!=", remaining.get(), i64(0))):
            current = remaining.get()
            index = b.trailing_zeros(current)
            remaining.set(b.and_(current, b.sub(current, i64(1))))
            with b.region("next"):
                yield index if first == 0 else b.add(index, as_value(first))

    @contextmanager
    def each_queue_head(self, ref: PackedRef, option: int) -> Iterator[tuple[PackedRef, Value]]:
        """Emit a loop over the FIFO queues whose head is a message of type `option`; yield (queue, message)."""
        kind = ref.type
        assert isinstance(kind, MapType)
        assert isinstance(kind.value_type, SeqType)
        with self.b.for_range(0, kind.key_type.cardinality) as link:
            queue = self.cell_ref(ref, link)
            with self.b.if_(self.b.icmp_unsigned("!=", self.seq_length(queue), i64(0))):
                head = self.load(self.cell_ref(queue, i64(0)))
                with self._if_variant(kind.value_type.element, head, option) as message:
                    yield queue, message

    # -- queries

    def locate_bit(self, ref: PackedRef, rank: Value) -> tuple[Value, Value]:
        """Return the word address and bit index of the element with this rank in a bitset."""
        bit = self.cell_ref(ref, rank)
        return bit.address, i64(bit.shift) if isinstance(bit.shift, int) else bit.shift

    def contains(self, ref: PackedRef, item: Value) -> Value:
        kind, b = ref.type, self.b
        element = _element_type(kind)
        if element.cardinality == 0:
            return bool_constant(False)
        if kind.has_bits:
            address, shift = self.locate_bit(ref, self.rank(element, item))
            return b.trunc(b.lshr(b.load(address), shift), I1)
        if has_few_slots(kind):
            return b.icmp_unsigned("!=", self.count(ref, item), i64(0))
        is_present = b.variable(I1, bool_constant(False))
        with b.region("found") as leave, self.each_element(ref) as other, b.if_(self.equal(element, other, item)):
            is_present.set(bool_constant(True))
            b.branch(leave)
        return is_present.get()

    def count(self, ref: PackedRef, item: Value) -> Value:
        kind = ref.type
        if has_few_slots(kind):
            b, code = self.b, self.wrap_some(slot_type(kind), item)
            return reduce(b.add, (b.zext(b.icmp_unsigned("==", c, code), I64) for c in self.load_slots(ref)), i64(0))
        total = self.b.variable(I64, i64(0))
        with self.each_element(ref) as other:
            total.add(self.b.zext(self.equal(_element_type(kind), other, item), I64))
        return total.get()

    def length(self, ref: PackedRef) -> Value:
        kind, b = ref.type, self.b
        if isinstance(kind, SeqType):
            return self.seq_length(ref)
        if kind.has_bits:
            if is_narrow(kind):
                return b.popcount(self.load_bits(ref.address, ref.shift, width(kind)))
            return fold_words(
                b, word_count(kind), i64(0), lambda total, word: b.add(total, b.popcount(b.load_at(ref.address, word)))
            )
        if has_few_slots(kind):
            # Use the last occupied slot, so that LLVM can compare the length to a constant by testing one slot.
            length = i64(0)
            for number, entry in enumerate(self.load_slots(ref), 1):
                length = b.select(b.icmp_unsigned("!=", entry, i64(0)), i64(number), length)
            return length
        total = b.variable(I64, i64(0))
        if isinstance(kind, MapType):
            with b.for_range(0, kind.key_type.cardinality) as link:
                total.add(self.seq_length(self.cell_ref(ref, link)))
        else:
            with self.each_slot(ref):
                total.add(i64(1))
        return total.get()

    # -- set and bag updates

    def add(self, ref: PackedRef, item: Value, fail_if_full: Callable[[Value], None]) -> None:
        """Add an element to a set or bag. `fail_if_full(condition)` emits the overflow error."""
        kind, b = ref.type, self.b
        assert isinstance(kind, SetType | BagType)
        if kind.has_bits:
            address, shift = self.locate_bit(ref, self.rank(kind.element, item))
            b.store(b.or_(b.load(address), b.shl(i64(1), shift)), address)
            return
        fail_if_full(self.insert(ref, item))

    def discard(self, ref: PackedRef, item: Value) -> None:
        """Remove one occurrence of an element, if it is present."""
        kind, b = ref.type, self.b
        assert isinstance(kind, SetType | BagType)
        if kind.has_bits:
            address, shift = self.locate_bit(ref, self.rank(kind.element, item))
            b.store(b.and_(b.load(address), b.not_(b.shl(i64(1), shift))), address)
            return
        self.remove(ref, item)

    def combine_sets(self, name: str, left: PackedRef, right: PackedRef, on_full: Callable[[Value], None]) -> PackedRef:
        """Emit the union, intersection, difference or symmetric difference of two same-typed sets into new memory."""
        kind, b = left.type, self.b
        result = self.allocate_zeroed(kind)
        if kind.has_bits:
            bitwise = {
                "union": b.or_,
                "intersection": b.and_,
                "difference": lambda x, y: b.and_(x, b.not_(y)),
                "symmetric_difference": b.xor,
            }[name]
            if is_narrow(kind):
                b.store(bitwise(self.load(left), self.load(right)), result.address)
            else:
                for word in each_word(b, word_count(kind)):
                    pair = b.load_at(left.address, word), b.load_at(right.address, word)
                    b.store_at(result.address, word, bitwise(*pair))
            return result
        sources = [(left, right)]
        if name in ("union", "symmetric_difference"):
            sources.append((right, left))
        for source, other in sources:
            with self.each_element(source) as element:
                in_other = bool_constant(True) if name == "union" else self.contains(other, element)
                include = in_other if name in ("union", "intersection") else b.not_(in_other)
                with b.if_(include):
                    self.add(result, element, on_full)
        return result

    def is_subset(self, left: PackedRef, right: PackedRef) -> Value:
        kind, b = left.type, self.b
        if kind.has_bits:
            if is_narrow(kind):
                return b.icmp_unsigned("==", b.and_(self.load(left), b.not_(self.load(right))), i64(0))

            def add_excess(excess: Value, word: WordIndex) -> Value:
                return b.or_(excess, b.and_(b.load_at(left.address, word), b.not_(b.load_at(right.address, word))))

            return b.icmp_unsigned("==", fold_words(b, word_count(kind), i64(0), add_excess), i64(0))
        result = b.variable(I1, bool_constant(True))
        with self.each_element(left) as element:
            result.set(b.and_(result.get(), self.contains(right, element)))
        return result.get()

    # -- sequence updates

    def append(self, ref: PackedRef, item: Value, fail_if_full: Callable[[Value], None]) -> None:
        kind = ref.type
        assert isinstance(kind, SeqType)
        length = self.seq_length(ref)
        fail_if_full(self.b.icmp_unsigned(">=", length, i64(kind.max_len)))
        if kind.max_len:
            self.store(self.cell_ref(ref, length), item)
            self.set_seq_length(ref, self.b.add(length, i64(1)))

    def normalize_index(self, index: Value, length: Value, fail_if: Callable[[Value], None]) -> Value:
        """Resolve a possibly negative Python index. `fail_if(condition)` emits the out-of-range error."""
        b = self.b
        position = b.select(b.icmp_signed("<", index, i64(0)), b.add(index, length), index)
        # One unsigned comparison checks both bounds.
        fail_if(b.icmp_unsigned(">=", position, length))
        return position

    def pop(self, ref: PackedRef, index: Value, fail_if: Callable[[Value], None]) -> None:
        kind, b = ref.type, self.b
        assert isinstance(kind, SeqType)
        if not kind.max_len:
            fail_if(bool_constant(True))
            return
        length = self.seq_length(ref)
        last = b.sub(length, i64(1))
        with b.for_range(self.normalize_index(index, length, fail_if), last) as position:
            following = self.load(self.cell_ref(ref, b.add(position, i64(1))))
            self.store(self.cell_ref(ref, position), following)
        self.clear(self.cell_ref(ref, last))
        self.set_seq_length(ref, last)

    def append_slice(self, result: PackedRef, source: PackedRef, start: Value, stop: Value) -> None:
        """Append `source[start:stop]` to the sequence `result`, which must have enough capacity."""
        kind, target = source.type, result.type
        assert isinstance(kind, SeqType)
        assert isinstance(target, SeqType)
        if not kind.max_len or not target.max_len:
            return
        b = self.b
        if is_narrow(kind) and is_narrow(target) and width(kind.element) == width(target.element):
            self._append_narrow_slice(result, source, start, stop)
            return
        with b.for_range(start, stop) as index:
            length = self.seq_length(result)
            item = self.load(self.cell_ref(source, index))
            self.store(self.cell_ref(result, length), item)
            self.set_seq_length(result, b.add(length, i64(1)))

    def _append_narrow_slice(self, result: PackedRef, source: PackedRef, start: Value, stop: Value) -> None:
        """Append a slice using shifts. The first element occupies the highest bits, and unused cells are zero."""
        b, source_cells, target_cells = self.b, cell_layout(source.type), cell_layout(result.type)
        count = b.select(b.icmp_signed("<", start, stop), b.sub(stop, start), i64(0))
        length = b.add(self.seq_length(result), count)

        def bit_count(elements: Value) -> Value:
            return b.mul(elements, i64(target_cells.bits))

        chunk = b.lshr(self.load(source), bit_count(b.sub(i64(source_cells.count), stop)))
        chunk = b.and_(chunk, b.sub(b.shl(i64(1), bit_count(count)), i64(1)))
        self.store(result, b.or_(self.load(result), b.shl(chunk, bit_count(b.sub(i64(target_cells.count), length)))))
        self.set_seq_length(result, length)
