"""Code generation for iterating over, querying and updating packed sets, bags and sequences."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial, reduce

from quorate.codegen.llvm.bit_loops import each_nonzero_word, each_set_bit
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I1, I64, Value, bool_constant, i64
from quorate.codegen.llvm.words import WordIndex, each_word, fold_words
from quorate.codegen.packing import access, ranking, sorted_collections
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
from quorate.codegen.packing.sorted_collections import has_few_slots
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


# -- iteration


@contextmanager
def each_element(
    b: LLVMBuilder, ref: PackedRef, option: int | None = None, *, use_tables: bool = False
) -> Iterator[Value]:
    """Emit a loop over the elements in order. If `option` selects a message type, visit only those messages,
    unwrapped. The loop body may branch out, or fall through to continue with the next element."""
    kind = ref.type
    if isinstance(kind, MapType):
        with b.for_range(0, kind.key_type.cardinality) as link:
            queue = access.cell_ref(b, ref, link)
            with each_element(b, queue, option, use_tables=use_tables) as element:
                yield element
    elif isinstance(kind, SeqType):
        with b.for_range(i64(0), access.seq_length(b, ref)) as index:
            item = access.load(b, access.cell_ref(b, ref, index))
            with _if_variant(b, kind.element, item, option) as element:
                yield element
    elif kind.has_bits:
        with _each_bitset_element(b, ref, option, use_tables=use_tables) as element:
            yield element
    else:
        with sorted_collections.each_slot(b, ref) as (_, entry):
            entry_type = slot_type(kind)
            with _if_variant(b, entry_type.of, access.unwrap(b, entry_type, entry), option) as element:
                yield element


@contextmanager
def _if_variant(b: LLVMBuilder, kind: Type, value: Value, option: int | None) -> Iterator[Value]:
    if option is None:
        yield value
        return
    assert isinstance(kind, UnionType)
    with b.if_(access.has_tag(b, kind, option, value)):
        yield access.extract_message(b, kind, option, value)


@contextmanager
def each_distinct_message(b: LLVMBuilder, bag: PackedRef, option: int) -> Iterator[Value]:
    """Emit a loop over the distinct messages of type `option` in a bag."""
    entry_type = slot_type(bag.type)
    assert isinstance(entry_type.of, UnionType)
    if has_few_slots(bag.type):
        # Build a mask of the matching slots. It is usually zero, and then no further work is done.
        matches = i64(0)
        previous = b.variable(I64, i64(0))
        for position, is_match in enumerate(match_slot_types(b, bag, option)):
            matches = b.or_(matches, b.shl(b.zext(is_match, I64), i64(position)))
        with each_set_bit(b, matches) as index:
            entry = access.load(b, access.cell_ref(b, bag, index))
            with b.if_(b.icmp_unsigned("!=", entry, previous.get())):
                previous.set(entry)
                yield access.extract_message(b, entry_type.of, option, access.unwrap(b, entry_type, entry))
        return
    with sorted_collections.each_slot(b, bag) as (index, entry), b.region("same") as skip:
        with b.if_(b.icmp_unsigned("!=", index, i64(0))):
            b.branch_if(
                sorted_collections.equal(
                    b, entry_type, access.load(b, access.cell_ref(b, bag, b.sub(index, i64(1)))), entry
                ),
                skip,
            )
        with _if_variant(b, entry_type.of, access.unwrap(b, entry_type, entry), option) as message:
            yield message


def match_slot_types(b: LLVMBuilder, bag: PackedRef, option: int) -> list[Value]:
    """Emit, for each slot of a small bag, a test that it holds a message of type `option`."""
    messages = slot_type(bag.type).of
    assert isinstance(messages, UnionType)
    codes = 1 << header_bits(messages)[0]
    return [
        b.icmp_unsigned("<", b.sub(code, i64(option * codes + 1)), i64(codes))
        for code in sorted_collections.load_slots(b, bag)
    ]


def may_have_message(b: LLVMBuilder, ref: PackedRef, option: int) -> Value:
    """Emit a conservative test that a bitset has a message of type `option`, by checking whole words."""
    element, first = element_type_and_offset(ref.type, option)
    words = word_masks(first, element.cardinality)
    start = b.gep(ref.address, first // WORD)
    bits = fold_words(b, len(words), i64(0), lambda union, word: b.or_(union, b.load_at(start, word)))
    return b.icmp_unsigned("!=", bits, i64(0))


@contextmanager
def _each_bitset_element(b: LLVMBuilder, ref: PackedRef, option: int | None, *, use_tables: bool) -> Iterator[Value]:
    kind = ref.type
    element, first = element_type_and_offset(kind, option)
    count = element.cardinality
    if count == 0:
        with b.for_range(0, 0) as index:
            yield index
        return
    if is_narrow(kind):
        code = access.load_bits(b, ref.address, ref.shift, width(kind))
        bits = b.and_(b.lshr(code, i64(first)) if first else code, i64((1 << count) - 1))
        with each_set_bit(b, bits) as index:
            yield ranking.unrank(b, element, index, use_tables=use_tables)
        return
    masks = word_masks(first, count)
    low = min(masks)
    high = max(masks)
    with each_nonzero_word(b, range(low, high + 1), partial(b.load_at, ref.address)) as word:
        mask = b.select(b.icmp_unsigned("==", word, i64(high)), i64(masks[high]), i64(-1))
        mask = b.select(b.icmp_unsigned("==", word, i64(low)), i64(masks[low]), mask)
        with each_set_bit(b, b.and_(b.load_at(ref.address, word), mask)) as index:
            yield element_at_bit(b, element, b.add(b.mul(word, i64(WORD)), index), first, use_tables=use_tables)


def element_at_bit(b: LLVMBuilder, element: Type, index: Value, first: int, *, use_tables: bool = False) -> Value:
    return ranking.unrank(b, element, b.sub(index, i64(first)) if first else index, use_tables=use_tables)


@contextmanager
def each_queue_head(b: LLVMBuilder, ref: PackedRef, option: int) -> Iterator[tuple[PackedRef, Value]]:
    """Emit a loop over the FIFO queues whose head is a message of type `option`; yield (queue, message)."""
    kind = ref.type
    assert isinstance(kind, MapType)
    assert isinstance(kind.value_type, SeqType)
    with b.for_range(0, kind.key_type.cardinality) as link:
        queue = access.cell_ref(b, ref, link)
        with b.if_(b.icmp_unsigned("!=", access.seq_length(b, queue), i64(0))):
            head = access.load(b, access.cell_ref(b, queue, i64(0)))
            with _if_variant(b, kind.value_type.element, head, option) as message:
                yield queue, message


# -- queries


def locate_bit(b: LLVMBuilder, ref: PackedRef, rank: Value) -> tuple[Value, Value]:
    """Return the word address and bit index of the element with this rank in a bitset."""
    bit = access.cell_ref(b, ref, rank)
    return bit.address, i64(bit.shift) if isinstance(bit.shift, int) else bit.shift


def contains(b: LLVMBuilder, ref: PackedRef, item: Value) -> Value:
    kind = ref.type
    element = _element_type(kind)
    if element.cardinality == 0:
        return bool_constant(False)
    if kind.has_bits:
        address, shift = locate_bit(b, ref, ranking.rank(b, element, item))
        return b.trunc(b.lshr(b.load(address), shift), I1)
    if has_few_slots(kind):
        return b.icmp_unsigned("!=", count(b, ref, item), i64(0))
    is_present = b.variable(I1, bool_constant(False))
    with (
        b.region("found") as leave,
        each_element(b, ref) as other,
        b.if_(sorted_collections.equal(b, element, other, item)),
    ):
        is_present.set(bool_constant(True))
        b.branch(leave)
    return is_present.get()


def count(b: LLVMBuilder, ref: PackedRef, item: Value) -> Value:
    kind = ref.type
    if has_few_slots(kind):
        code = access.wrap_some(b, slot_type(kind), item)
        slots = sorted_collections.load_slots(b, ref)
        return reduce(b.add, (b.zext(b.icmp_unsigned("==", slot, code), I64) for slot in slots), i64(0))
    total = b.variable(I64, i64(0))
    with each_element(b, ref) as other:
        total.add(b.zext(sorted_collections.equal(b, _element_type(kind), other, item), I64))
    return total.get()


def length(b: LLVMBuilder, ref: PackedRef) -> Value:
    kind = ref.type
    if isinstance(kind, SeqType):
        return access.seq_length(b, ref)
    if kind.has_bits:
        if is_narrow(kind):
            return b.popcount(access.load_bits(b, ref.address, ref.shift, width(kind)))
        return fold_words(
            b, word_count(kind), i64(0), lambda total, word: b.add(total, b.popcount(b.load_at(ref.address, word)))
        )
    if has_few_slots(kind):
        # Use the last occupied slot, so that LLVM can compare the length to a constant by testing one slot.
        length = i64(0)
        for number, entry in enumerate(sorted_collections.load_slots(b, ref), 1):
            length = b.select(b.icmp_unsigned("!=", entry, i64(0)), i64(number), length)
        return length
    total = b.variable(I64, i64(0))
    if isinstance(kind, MapType):
        with b.for_range(0, kind.key_type.cardinality) as link:
            total.add(access.seq_length(b, access.cell_ref(b, ref, link)))
    else:
        with sorted_collections.each_slot(b, ref):
            total.add(i64(1))
    return total.get()


# -- set and bag updates


def add(b: LLVMBuilder, ref: PackedRef, item: Value, fail_if_full: Callable[[Value], None]) -> None:
    """Add an element to a set or bag. `fail_if_full(condition)` emits the overflow error."""
    kind = ref.type
    assert isinstance(kind, SetType | BagType)
    if kind.has_bits:
        address, shift = locate_bit(b, ref, ranking.rank(b, kind.element, item))
        b.store(b.or_(b.load(address), b.shl(i64(1), shift)), address)
        return
    fail_if_full(sorted_collections.insert(b, ref, item))


def discard(b: LLVMBuilder, ref: PackedRef, item: Value) -> None:
    """Remove one occurrence of an element, if it is present."""
    kind = ref.type
    assert isinstance(kind, SetType | BagType)
    if kind.has_bits:
        address, shift = locate_bit(b, ref, ranking.rank(b, kind.element, item))
        b.store(b.and_(b.load(address), b.not_(b.shl(i64(1), shift))), address)
        return
    sorted_collections.remove(b, ref, item)


def combine_sets(
    b: LLVMBuilder, name: str, left: PackedRef, right: PackedRef, on_full: Callable[[Value], None]
) -> PackedRef:
    """Emit the union, intersection, difference or symmetric difference of two same-typed sets into new memory."""
    kind = left.type
    result = access.allocate_zeroed(b, kind)
    if kind.has_bits:
        bitwise = {
            "union": b.or_,
            "intersection": b.and_,
            "difference": lambda x, y: b.and_(x, b.not_(y)),
            "symmetric_difference": b.xor,
        }[name]
        if is_narrow(kind):
            b.store(bitwise(access.load(b, left), access.load(b, right)), result.address)
        else:
            for word in each_word(b, word_count(kind)):
                pair = b.load_at(left.address, word), b.load_at(right.address, word)
                b.store_at(result.address, word, bitwise(*pair))
        return result
    sources = [(left, right)]
    if name in ("union", "symmetric_difference"):
        sources.append((right, left))
    for source, other in sources:
        with each_element(b, source) as element:
            in_other = bool_constant(True) if name == "union" else contains(b, other, element)
            include = in_other if name in ("union", "intersection") else b.not_(in_other)
            with b.if_(include):
                add(b, result, element, on_full)
    return result


def is_subset(b: LLVMBuilder, left: PackedRef, right: PackedRef) -> Value:
    kind = left.type
    if kind.has_bits:
        if is_narrow(kind):
            return b.icmp_unsigned("==", b.and_(access.load(b, left), b.not_(access.load(b, right))), i64(0))

        def add_excess(excess: Value, word: WordIndex) -> Value:
            return b.or_(excess, b.and_(b.load_at(left.address, word), b.not_(b.load_at(right.address, word))))

        return b.icmp_unsigned("==", fold_words(b, word_count(kind), i64(0), add_excess), i64(0))
    result = b.variable(I1, bool_constant(True))
    with each_element(b, left) as element:
        result.set(b.and_(result.get(), contains(b, right, element)))
    return result.get()


# -- sequence updates


def append(b: LLVMBuilder, ref: PackedRef, item: Value, fail_if_full: Callable[[Value], None]) -> None:
    kind = ref.type
    assert isinstance(kind, SeqType)
    length = access.seq_length(b, ref)
    fail_if_full(b.icmp_unsigned(">=", length, i64(kind.max_len)))
    if kind.max_len:
        access.store(b, access.cell_ref(b, ref, length), item)
        access.set_seq_length(b, ref, b.add(length, i64(1)))


def normalize_index(b: LLVMBuilder, index: Value, length: Value, fail_if: Callable[[Value], None]) -> Value:
    """Resolve a possibly negative Python index. `fail_if(condition)` emits the out-of-range error."""
    position = b.select(b.icmp_signed("<", index, i64(0)), b.add(index, length), index)
    # One unsigned comparison checks both bounds.
    fail_if(b.icmp_unsigned(">=", position, length))
    return position


def pop(b: LLVMBuilder, ref: PackedRef, index: Value, fail_if: Callable[[Value], None]) -> None:
    kind = ref.type
    assert isinstance(kind, SeqType)
    if not kind.max_len:
        fail_if(bool_constant(True))
        return
    length = access.seq_length(b, ref)
    last = b.sub(length, i64(1))
    with b.for_range(normalize_index(b, index, length, fail_if), last) as position:
        following = access.load(b, access.cell_ref(b, ref, b.add(position, i64(1))))
        access.store(b, access.cell_ref(b, ref, position), following)
    access.clear(b, access.cell_ref(b, ref, last))
    access.set_seq_length(b, ref, last)


def append_slice(b: LLVMBuilder, result: PackedRef, source: PackedRef, start: Value, stop: Value) -> None:
    """Append `source[start:stop]` to the sequence `result`, which must have enough capacity."""
    kind = source.type
    target = result.type
    assert isinstance(kind, SeqType)
    assert isinstance(target, SeqType)
    if not kind.max_len or not target.max_len:
        return
    if is_narrow(kind) and is_narrow(target) and width(kind.element) == width(target.element):
        _append_narrow_slice(b, result, source, start, stop)
        return
    with b.for_range(start, stop) as index:
        length = access.seq_length(b, result)
        item = access.load(b, access.cell_ref(b, source, index))
        access.store(b, access.cell_ref(b, result, length), item)
        access.set_seq_length(b, result, b.add(length, i64(1)))


def _append_narrow_slice(b: LLVMBuilder, result: PackedRef, source: PackedRef, start: Value, stop: Value) -> None:
    """Append a slice using shifts. The first element occupies the highest bits, and unused cells are zero."""
    source_cells = cell_layout(source.type)
    target_cells = cell_layout(result.type)
    count = b.select(b.icmp_signed("<", start, stop), b.sub(stop, start), i64(0))
    length = b.add(access.seq_length(b, result), count)

    def bit_count(elements: Value) -> Value:
        return b.mul(elements, i64(target_cells.bits))

    chunk = b.lshr(access.load(b, source), bit_count(b.sub(i64(source_cells.count), stop)))
    chunk = b.and_(chunk, b.sub(b.shl(i64(1), bit_count(count)), i64(1)))
    access.store(
        b, result, b.or_(access.load(b, result), b.shl(chunk, bit_count(b.sub(i64(target_cells.count), length))))
    )
    access.set_seq_length(b, result, length)
