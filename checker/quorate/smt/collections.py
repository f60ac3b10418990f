"""Operations on symbolic sets, bags, sequences and maps of bounded size."""

import functools
from collections.abc import Callable, Iterator, Sequence

from quorate.language.types import BagType, MapType, MessageType, RecordType, SeqType, SetType, Type, UnionType
from quorate.smt.terms import (
    BoolTerm,
    IntTerm,
    and_,
    apply_operator,
    bool_ite,
    fit_width,
    int_eq,
    int_ite,
    int_lt,
    not_,
    or_,
    signed_width,
)
from quorate.smt.type_encodings import all_values, encoder_for
from quorate.smt.values import BoundedSequence, CannotEncode, FilteredList, Maybe, TaggedUnion, Value, merge

type RankTest = Callable[[int, int], BoolTerm]


def add_counts(x: IntTerm, y: IntTerm, max_sum: int) -> IntTerm:
    """Add two non-negative counts whose sum is known to be at most `max_sum`."""
    return fit_width(apply_operator("add", [x, y], 0, max_sum), signed_width(0, max_sum))


def count_true(conditions: list[BoolTerm]) -> IntTerm:
    total: IntTerm = 0
    for max_sum, condition in enumerate(conditions, 1):
        total = add_counts(total, int_ite(condition, 1, 0), max_sum)
    return total


def iter_elements(kind: Type, coll: Value, option: int | None = None) -> Iterator[tuple[BoolTerm, Value]]:
    """Yield (presence condition, element) for each possible element of a collection, in order. For a network, `option`
    selects the messages of the type at that position in its union."""
    match kind:
        case MapType():
            for queue in coll:
                yield from iter_elements(kind.value_type, queue, option)
        case SeqType() if isinstance(coll, FilteredList):
            for present, item in coll.pairs:
                yield from _filter_by_tag(kind.element, present, item, option)
        case SeqType():
            for index, item in enumerate(coll.items):
                yield from _filter_by_tag(kind.element, int_lt(index, coll.length), item, option)
        case SetType(capacity=None):
            yield from _bitset_elements(kind.element, coll, option)
        case SetType() | BagType():
            for slot in coll:
                yield from _filter_by_tag(kind.element, slot.present, slot.value, option)
        case _:
            raise CannotEncode(f"unsupported iteration over {kind.describe()}")


def _filter_by_tag(kind: Type, present: BoolTerm, item: Value, option: int | None) -> Iterator[tuple[BoolTerm, Value]]:
    if present is False or item is None:
        return
    if option is None:
        yield present, item
    elif item.options[option] is not None:
        present = and_(present, int_eq(item.tag, option))
        if present is not False:
            yield present, item.options[option]


def _bitset_elements(kind: Type, bitset: Value, option: int | None) -> Iterator[tuple[BoolTerm, Value]]:
    if option is None:
        candidates = zip(bitset, all_values(kind), strict=True)
    else:
        assert isinstance(kind, UnionType)
        message = kind.options[option]
        offset = kind.offsets[message.name]
        candidates = zip(bitset[offset : offset + message.cardinality], all_values(message), strict=True)
    yield from ((present, value) for present, value in candidates if present is not False)


def queue_heads(kind: MapType, queues: Value, option: int) -> Iterator[tuple[BoolTerm, Value, int]]:
    """Yield (condition, message, queue index) for each message of type `option` that may head a FIFO queue."""
    assert isinstance(kind.value_type, SeqType)
    for link, queue in enumerate(queues):
        if queue.items:
            head = iter_elements(
                kind.value_type, BoundedSequence(int_ite(int_lt(0, queue.length), 1, 0), queue.items[:1]), option
            )
            for present, message in head:
                yield present, message, link


# -- bitsets: one Boolean per possible element


def has_rank(kind: Type, value: Value, rank: int) -> BoolTerm:
    """Return the condition that `value` is the value at position `rank` in its type's order."""
    return encoder_for(kind).equal(value, all_values(kind)[rank])


def in_bitset(kind: Type, bitset: tuple[BoolTerm, ...], item: Value) -> BoolTerm:
    """Encode membership in a bitset. Records are compared field by field, so that the comparisons are shared."""
    match kind:
        case RecordType():
            return _contains_record(_field_sizes(kind), _make_field_rank_test(kind, item), bitset)
        case UnionType():
            return or_(
                *(
                    and_(is_tag, in_bitset(option, bits, fields))
                    for is_tag, option, bits, fields in _split_by_tag(kind, bitset, item)
                )
            )
    return or_(*(and_(bit, has_rank(kind, item, rank)) for rank, bit in enumerate(bitset) if bit is not False))


def _split_by_tag(
    kind: UnionType, bitset: tuple[BoolTerm, ...], item: TaggedUnion
) -> Iterator[tuple[BoolTerm, MessageType, tuple[BoolTerm, ...], Value]]:
    """Yield (tag condition, message type, slice of the bitset, fields) for each type that `item` may have."""
    for tag, option in enumerate(kind.options):
        has_tag = int_eq(item.tag, tag)
        if item.options[tag] is not None and has_tag is not False:
            offset = kind.offsets[option.name]
            yield has_tag, option, bitset[offset : offset + option.cardinality], item.options[tag]


def _field_sizes(kind: RecordType) -> list[int]:
    return [field.cardinality for field in kind.fields.values()]


def _make_field_rank_test(kind: RecordType, item: Value) -> RankTest:
    """Return a function (index, rank) that encodes whether that field of `item` has that rank. It is memoized because
    callers repeat each test often."""
    fields = list(zip(kind.fields.values(), item, strict=True))
    return functools.cache(lambda index, rank: has_rank(*fields[index], rank))


def _contains_record(sizes: Sequence[int], matches: RankTest, bitset: tuple[BoolTerm, ...], index: int = 0) -> BoolTerm:
    """Encode a record's membership by case analysis on its fields from `index` on. `bitset` is the slice that the
    earlier fields select."""
    if index == len(sizes):
        return bitset[0]
    stride = len(bitset) // sizes[index]
    cases = []
    for rank in range(sizes[index]):
        bits = bitset[rank * stride : (rank + 1) * stride]
        if matches(index, rank) is not False and any(present is not False for present in bits):
            cases.append(and_(matches(index, rank), _contains_record(sizes, matches, bits, index + 1)))
    return or_(*cases)


def set_bit(
    kind: Type, bitset: tuple[BoolTerm, ...], item: Value, condition: BoolTerm, present: bool
) -> tuple[BoolTerm, ...]:
    """Return the bitset with the bit of `item` set to `present` when `condition` holds."""
    if condition is False:
        return bitset
    match kind:
        case RecordType():
            return _set_record_bit(_field_sizes(kind), _make_field_rank_test(kind, item), bitset, condition, present)
        case UnionType():
            result = list(bitset)
            for has_tag, option, bits, fields in _split_by_tag(kind, bitset, item):
                offset = kind.offsets[option.name]
                changed = set_bit(option, bits, fields, and_(condition, has_tag), present)
                result[offset : offset + option.cardinality] = changed
            return tuple(result)
    return tuple(bool_ite(and_(condition, has_rank(kind, item, rank)), present, old) for rank, old in enumerate(bitset))


def _set_record_bit(
    sizes: Sequence[int],
    matches: RankTest,
    bitset: tuple[BoolTerm, ...],
    condition: BoolTerm,
    present: bool,
    index: int = 0,
) -> tuple[BoolTerm, ...]:
    if condition is False:
        return bitset
    if index == len(sizes):
        return (bool_ite(condition, present, bitset[0]),)
    stride = len(bitset) // sizes[index]
    result: list[BoolTerm] = []
    for rank in range(sizes[index]):
        bits = bitset[rank * stride : (rank + 1) * stride]
        result += _set_record_bit(sizes, matches, bits, and_(condition, matches(index, rank)), present, index + 1)
    return tuple(result)


# -- queries


def contains(kind: Type, coll: Value, item: Value) -> BoolTerm:
    """Return the condition that `item` is in a set, bag or network."""
    if isinstance(kind, SetType) and kind.has_bits:
        return in_bitset(kind.element, coll, item)
    return or_(*_element_matches(kind, coll, item))


def _element_matches(kind: Type, coll: Value, item: Value) -> list[BoolTerm]:
    """Return, for each possible element, the condition that it is present and equal to `item`."""
    element = element_type(kind)
    return [and_(guard, encoder_for(element).equal(other, item)) for guard, other in iter_elements(kind, coll)]


def element_type(kind: Type) -> Type:
    """Return the element type of a collection, or of the queues of an ordered network."""
    inner = kind.value_type if isinstance(kind, MapType) else kind
    return inner.element  # type: ignore[attr-defined, no-any-return]


def count_occurrences(kind: Type, coll: Value, item: Value) -> IntTerm:
    return count_true(_element_matches(kind, coll, item))


def length(kind: Type, coll: Value) -> IntTerm:
    """Return the number of elements in a collection, or in all queues of an ordered network."""
    match kind:
        case SeqType():
            return coll.length
        case MapType():
            total: IntTerm = 0
            max_total = 0
            for queue in coll:
                max_total += kind.value_type.max_len  # type: ignore[attr-defined]
                total = add_counts(total, queue.length, max_total)
            return total
        case SetType(capacity=None):
            return count_true(list(coll))
        case SetType() | BagType():
            total = 0
            for size, slot in enumerate(coll, 1):
                # Occupied slots precede empty ones.
                total = int_ite(slot.present, size, total)
            return total
        case _:
            raise CannotEncode(f"unsupported len() of {kind.describe()}")


def is_subset(kind: SetType, left: Value, right: Value) -> BoolTerm:
    if kind.has_bits:
        return and_(*(or_(not_(a), b) for a, b in zip(left, right, strict=True)))
    return and_(*(or_(not_(present), contains(kind, right, item)) for present, item in iter_elements(kind, left)))


# -- updates; the caller must handle capacity overflow


def add_element(kind: SetType | BagType, coll: Value, item: Value) -> tuple[Value, BoolTerm]:
    """Insert `item` in sorted order. Return the new set or bag and the condition that it overflows."""
    if kind.has_bits:
        return set_bit(kind.element, coll, item, True, True), False
    is_duplicate = contains(kind, coll, item) if isinstance(kind, SetType) else False
    element, slots = kind.element, []
    prefix_stays: BoolTerm = True  # all slots so far hold elements <= item
    previous: Maybe | None = None
    for slot in coll:
        stays: BoolTerm = False
        if slot.present is not False:
            stays = and_(prefix_stays, slot.present, not_(encoder_for(element).precedes(item, slot.value)))
        shifted = Maybe(True, item) if previous is None else merge(prefix_stays, Maybe(True, item), previous)
        slots.append(merge(stays, slot, shifted))
        prefix_stays, previous = stays, slot
    full = coll[-1].present if coll else True
    if is_duplicate is False:
        return tuple(slots), full
    result = tuple(merge(is_duplicate, old, new) for old, new in zip(coll, slots, strict=True))
    return result, and_(full, not_(is_duplicate))


def discard_element(kind: SetType | BagType, coll: Value, item: Value) -> Value:
    """Return the set or bag with one occurrence of `item` removed, if it has any."""
    if kind.has_bits:
        return set_bit(kind.element, coll, item, True, False)
    slots, removed = [], False
    for index, slot in enumerate(coll):
        if slot.present is not False:
            removed = or_(removed, and_(slot.present, encoder_for(kind.element).equal(slot.value, item)))
        next_slot = coll[index + 1] if index + 1 < len(coll) else Maybe(False, None)
        slots.append(merge(removed, next_slot, slot))
    return tuple(slots)


def append_item(kind: SeqType, seq: BoundedSequence, item: Value) -> tuple[BoundedSequence, BoolTerm]:
    """Return the sequence with `item` appended, and the condition that it overflows."""
    max_len = kind.max_len
    items = []
    for index in range(max_len):
        old = seq.items[index] if index < len(seq.items) else None
        items.append(merge(int_eq(seq.length, index), item, old))
    return BoundedSequence(add_counts(seq.length, 1, max_len + 1), tuple(items)), not_(int_lt(seq.length, max_len))


def filtered_list(kind: SeqType, pairs: list[tuple[BoolTerm, Value]]) -> FilteredList:
    """Return the list of the items whose condition holds. At most `kind.max_len` conditions may hold."""

    def compact() -> BoundedSequence:
        result: BoundedSequence = encoder_for(kind).zero()
        for present, item in pairs:
            extended, _ = append_item(kind, result, item)
            result = merge(present, extended, result)
        return result

    return FilteredList(pairs, lambda: count_true([present for present, _ in pairs]), compact)


def remove_at(seq: BoundedSequence, position: IntTerm) -> BoundedSequence:
    """Return the sequence without the item at `position`, which must be in range."""
    items = []
    for index, item in enumerate(seq.items):
        next_item = seq.items[index + 1] if index + 1 < len(seq.items) else None
        items.append(merge(int_lt(index, position), item, next_item))
    new_length = fit_width(apply_operator("sub", [seq.length, 1], -1, len(items)), signed_width(0, len(items)))
    return BoundedSequence(new_length, tuple(items))


def item_at(seq: BoundedSequence, position: IntTerm) -> Value:
    """Return the item at a non-negative position. The result is unspecified if the position is out of range."""
    result: Value = None
    for index, item in enumerate(seq.items):
        matches = int_eq(position, index)
        if matches is not False:
            result = merge(matches, item, result)
    return result


def apply_set_operator(name: str, kind: SetType, left: Value, right: Value) -> tuple[Value, BoolTerm]:
    """Encode a union, intersection or (symmetric) difference. Return the set and the condition that it overflows."""
    if kind.has_bits:
        pairs = zip(left, right, strict=True)
        match name:
            case "union":
                return tuple(or_(a, b) for a, b in pairs), False
            case "intersection":
                return tuple(and_(a, b) for a, b in pairs), False
            case "difference":
                return tuple(and_(a, not_(b)) for a, b in pairs), False
        return tuple(bool_ite(a, not_(b), b) for a, b in pairs), False
    sources = [(left, right)]
    if name in ("union", "symmetric_difference"):
        sources.append((right, left))
    result: Value = (Maybe(False, None),) * kind.slots
    overflows: BoolTerm = False
    for source, other in sources:
        for present, item in iter_elements(kind, source):
            if name == "union":
                included = present
            else:
                in_other = contains(kind, other, item)
                included = and_(present, in_other if name == "intersection" else not_(in_other))
            extended, is_full = add_element(kind, result, item)
            overflows = or_(overflows, and_(included, is_full))
            result = merge(included, extended, result)
    return result, overflows


def full_set(kind: SetType) -> Value:
    return (
        (True,) * kind.element.cardinality if kind.has_bits else tuple(Maybe(True, v) for v in all_values(kind.element))
    )


def map_lookup(key_type: Type, cells: tuple[Value, ...], key: Value) -> Value:
    result: Value = None
    for rank in reversed(range(key_type.cardinality)):
        matches = has_rank(key_type, key, rank)
        if matches is True:
            return cells[rank]
        if matches is not False:
            result = cells[rank] if result is None else merge(matches, cells[rank], result)
    return result


def _link_types(kind: Type) -> Iterator[tuple[int, RecordType]]:
    """Yield (index of first queue, record type) for each kind of sender-receiver link in an ordered network."""
    match kind:
        case UnionType():
            yield from ((kind.offsets[link.name], link) for link in kind.options)
        case RecordType():
            yield 0, kind
        case _:
            raise CannotEncode(f"unsupported link type {kind.describe()}")


def queue_index(kind: MapType, message: TaggedUnion, union: UnionType) -> IntTerm:
    """Return the index of the queue for the sender and receiver of a message."""
    result: IntTerm = 0
    for tag, option in enumerate(union.options):
        fields = message.options[tag]
        if fields is None:
            continue
        values = dict(zip(option.fields, fields, strict=True))
        ends = [(option.fields[end], values[end]) for end in ("src", "dst")]
        rank: IntTerm = 0
        for offset, link in _link_types(kind.key_type):
            if [*link.fields.values()] == [end_type for end_type, _ in ends]:
                for index, key in enumerate(all_values(link), offset):
                    matches = and_(*(encoder_for(k).equal(v, n) for (k, v), n in zip(ends, key, strict=True)))
                    rank = int_ite(matches, index, rank)
        result = int_ite(int_eq(message.tag, tag), rank, result)
    return result
