"""What is done with sets, bags and sequences whose parts are z3 terms."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator, Sequence
from typing import TypeAlias

from quorate.language.types import BagType, MapType, MessageType, RecordType, SeqType, SetType, Type, UnionType
from quorate.smt.terms import Number, Truth, and_, bits, if_, less, narrowed, not_, operate, or_, pick, same
from quorate.smt.type_encodings import literals, terms_of
from quorate.smt.values import BoundedSequence, CannotEncode, Maybe, Tagged, Value, merge

AtRank: TypeAlias = Callable[[int, int], Truth]


def plus(x: Number, y: Number, most: int) -> Number:
    """The sum of two counts that is `most` at most."""
    return narrowed(operate("add", [x, y], 0, most), bits(0, most))


def count(conditions: list[Truth]) -> Number:
    """How many of the conditions are true."""
    total: Number = 0
    for number, condition in enumerate(conditions, 1):
        total = plus(total, pick(condition, 1, 0), number)
    return total


# -- elements


def elements(kind: Type, whole: Value, option: int | None = None) -> Iterator[tuple[Truth, Value]]:
    """The elements a collection may have, in order, each with the condition that it is there. With `option`, of a
    network's contents, only the messages of that position in its union."""
    match kind:
        case MapType():
            for queue in whole:
                yield from elements(kind.value_type, queue, option)
        case SeqType():
            for place, item in enumerate(whole.items):
                yield from _of_option(kind.element, less(place, whole.length), item, option)
        case SetType(capacity=None):
            yield from _members(kind.element, whole, option)
        case SetType() | BagType():
            for slot in whole:
                yield from _of_option(kind.element, slot.present, slot.value, option)
        case _:
            raise CannotEncode(f"unsupported iteration over {kind.describe()}")


def _of_option(kind: Type, there: Truth, item: Value, option: int | None) -> Iterator[tuple[Truth, Value]]:
    if there is False or item is None:
        return
    if option is None:
        yield there, item
    elif item.options[option] is not None:
        there = and_(there, same(item.tag, option))
        if there is not False:
            yield there, item.options[option]


def _members(kind: Type, whole: Value, option: int | None) -> Iterator[tuple[Truth, Value]]:
    if option is None:
        candidates = zip(whole, literals(kind), strict=True)
    else:
        assert isinstance(kind, UnionType)
        message = kind.options[option]
        first = kind.offsets[message.name]
        candidates = zip(whole[first : first + message.cardinality], literals(message), strict=True)
    yield from ((inside, value) for inside, value in candidates if inside is not False)


def heads(kind: MapType, whole: Value, option: int) -> Iterator[tuple[Truth, Value, int]]:
    """The first messages of one kind in the queues of an ordered network, each with its queue's position."""
    assert isinstance(kind.value_type, SeqType)
    for link, queue in enumerate(whole):
        if queue.items:
            first = elements(
                kind.value_type, BoundedSequence(pick(less(0, queue.length), 1, 0), queue.items[:1]), option
            )
            for there, message in first:
                yield there, message, link


# -- membership in sets of truth values


def at_rank(kind: Type, value: Value, rank: int) -> Truth:
    """Whether a value of a type is the one with this rank."""
    return terms_of(kind).equal(value, literals(kind)[rank])


def member(kind: Type, whole: tuple[Truth, ...], item: Value) -> Truth:
    """Whether an item is in a set, field by field where it has fields: the terms for one field are shared."""
    match kind:
        case RecordType():
            return _member_fields(_sizes(kind), _fields_at(kind, item), whole)
        case UnionType():
            return or_(
                *(and_(here, member(option, part, fields)) for here, option, part, fields in _parts(kind, whole, item))
            )
    return or_(*(and_(inside, at_rank(kind, item, rank)) for rank, inside in enumerate(whole) if inside is not False))


def _parts(
    kind: UnionType, whole: tuple[Truth, ...], item: Tagged
) -> Iterator[tuple[Truth, MessageType, tuple[Truth, ...], Value]]:
    """For each kind of message the item may be: whether it is, and the stretch of the set for that kind."""
    for place, option in enumerate(kind.options):
        here = same(item.tag, place)
        if item.options[place] is not None and here is not False:
            first = kind.offsets[option.name]
            yield here, option, whole[first : first + option.cardinality], item.options[place]


def _sizes(kind: RecordType) -> list[int]:
    return [field.cardinality for field in kind.fields.values()]


def _fields_at(kind: RecordType, item: Value) -> AtRank:
    """For a field, by its position, and a rank: whether that field of an item has it. Each is asked once, for each rank
    of the fields before it asks again."""
    fields = list(zip(kind.fields.values(), item, strict=True))
    return functools.cache(lambda place, rank: at_rank(*fields[place], rank))


def _member_fields(sizes: Sequence[int], here: AtRank, whole: tuple[Truth, ...], place: int = 0) -> Truth:
    """Whether the item is in the stretch of a set for the fields before `place`. `sizes` are those of the fields."""
    if place == len(sizes):
        return whole[0]
    step = len(whole) // sizes[place]
    found = []
    for rank in range(sizes[place]):
        part = whole[rank * step : (rank + 1) * step]
        if here(place, rank) is not False and any(inside is not False for inside in part):
            found.append(and_(here(place, rank), _member_fields(sizes, here, part, place + 1)))
    return or_(*found)


def with_member(kind: Type, whole: tuple[Truth, ...], item: Value, condition: Truth, inside: bool) -> tuple[Truth, ...]:
    """The set in which, if the condition holds, the item is (or, with `inside` False, is not)."""
    if condition is False:
        return whole
    match kind:
        case RecordType():
            return _with_fields(_sizes(kind), _fields_at(kind, item), whole, condition, inside)
        case UnionType():
            result = list(whole)
            for here, option, part, fields in _parts(kind, whole, item):
                first = kind.offsets[option.name]
                changed = with_member(option, part, fields, and_(condition, here), inside)
                result[first : first + option.cardinality] = changed
            return tuple(result)
    return tuple(if_(and_(condition, at_rank(kind, item, rank)), inside, before) for rank, before in enumerate(whole))


def _with_fields(
    sizes: Sequence[int], here: AtRank, whole: tuple[Truth, ...], condition: Truth, inside: bool, place: int = 0
) -> tuple[Truth, ...]:
    if condition is False:
        return whole
    if place == len(sizes):
        return (if_(condition, inside, whole[0]),)
    step = len(whole) // sizes[place]
    result: list[Truth] = []
    for rank in range(sizes[place]):
        part = whole[rank * step : (rank + 1) * step]
        result += _with_fields(sizes, here, part, and_(condition, here(place, rank)), inside, place + 1)
    return tuple(result)


# -- asking


def contains(kind: Type, whole: Value, item: Value) -> Truth:
    """Whether an element is in a set, bag or network."""
    if isinstance(kind, SetType) and kind.has_bits:
        return member(kind.element, whole, item)
    element = element_type(kind)
    return or_(*(and_(there, terms_of(element).equal(other, item)) for there, other in elements(kind, whole)))


def element_type(kind: Type) -> Type:
    """What a collection, or the queues of an ordered network, are made of."""
    inner = kind.value_type if isinstance(kind, MapType) else kind
    return inner.element  # type: ignore[attr-defined, no-any-return]


def occurrences(kind: Type, whole: Value, item: Value) -> Number:
    """How often an element is in a collection."""
    element = element_type(kind)
    return count([and_(there, terms_of(element).equal(other, item)) for there, other in elements(kind, whole)])


def length(kind: Type, whole: Value) -> Number:
    """How many elements a collection has."""
    match kind:
        case SeqType():
            return whole.length
        case MapType():
            total: Number = 0
            most = 0
            for queue in whole:
                most += kind.value_type.max_len  # type: ignore[attr-defined]
                total = plus(total, queue.length, most)
            return total
        case SetType(capacity=None):
            return count(list(whole))
        case SetType() | BagType():
            total = 0
            for place, slot in enumerate(whole, 1):
                # the occupied slots come first
                total = pick(slot.present, place, total)
            return total
        case _:
            raise CannotEncode(f"unsupported len() of {kind.describe()}")


def subset(kind: SetType, left: Value, right: Value) -> Truth:
    """Whether every element of one set is in another of the same type."""
    if kind.has_bits:
        return and_(*(or_(not_(a), b) for a, b in zip(left, right, strict=True)))
    return and_(*(or_(not_(there), contains(kind, right, item)) for there, item in elements(kind, left)))


# -- changing; what does not fit is for the caller to rule out


def added(kind: SetType | BagType, whole: Value, item: Value) -> tuple[Value, Truth]:
    """The collection with an element more, and whether there was no room for it."""
    if kind.has_bits:
        return with_member(kind.element, whole, item, True, True), False
    known = contains(kind, whole, item) if isinstance(kind, SetType) else False
    element, slots = kind.element, []
    before: Truth = True  # whether all slots so far hold elements that are not after the new one
    previous: Maybe | None = None
    for slot in whole:
        stays = before
        if slot.present is False:
            stays = False
        elif slot.present is not False:
            stays = and_(before, slot.present, not_(terms_of(element).precedes(item, slot.value)))
        moved = Maybe(True, item) if previous is None else _either(before, item, previous)
        slots.append(_merged(stays, slot, moved))
        before, previous = stays, slot
    full = whole[-1].present if whole else True
    if known is False:
        return tuple(slots), full
    kept = tuple(_merged(known, old, new) for old, new in zip(whole, slots, strict=True))
    return kept, and_(full, not_(known))


def _either(condition: Truth, item: Value, otherwise: Maybe) -> Maybe:
    return _merged(condition, Maybe(True, item), otherwise)


def _merged(condition: Truth, then: Maybe, otherwise: Maybe) -> Maybe:
    merged: Maybe = merge(condition, then, otherwise)
    return merged


def discarded(kind: SetType | BagType, whole: Value, item: Value) -> Value:
    """The collection without an element, taken out once if it is there."""
    if kind.has_bits:
        return with_member(kind.element, whole, item, True, False)
    slots, found = [], False
    for place, slot in enumerate(whole):
        found = (
            or_(found, and_(slot.present, terms_of(kind.element).equal(slot.value, item)))
            if slot.present is not False
            else found
        )
        following = whole[place + 1] if place + 1 < len(whole) else Maybe(False, None)
        slots.append(_merged(found, following, slot))
    return tuple(slots)


def appended(kind: SeqType, whole: BoundedSequence, item: Value) -> tuple[BoundedSequence, Truth]:
    """The sequence with an item more, and whether there was no room for it."""
    most = kind.max_len
    items = []
    for place in range(most):
        old = whole.items[place] if place < len(whole.items) else None
        items.append(merge(same(whole.length, place), item, old))
    return BoundedSequence(plus(whole.length, 1, most + 1), tuple(items)), not_(less(whole.length, most))


def popped(whole: BoundedSequence, position: Number) -> BoundedSequence:
    """The sequence without the item at a position, which must be one of it."""
    items = []
    for place, item in enumerate(whole.items):
        following = whole.items[place + 1] if place + 1 < len(whole.items) else None
        items.append(merge(less(place, position), item, following))
    shorter = narrowed(operate("sub", [whole.length, 1], -1, len(items)), bits(0, len(items)))
    return BoundedSequence(shorter, tuple(items))


def item_at(whole: BoundedSequence, position: Number) -> Value:
    """The item of a sequence at a position from its start (anything if it has none there)."""
    found: Value = None
    for place, item in enumerate(whole.items):
        here = same(position, place)
        if here is not False:
            found = merge(here, item, found)
    return found


def combined(name: str, kind: SetType, left: Value, right: Value) -> tuple[Value, Truth]:
    """Union, intersection, difference or symmetric difference of two sets of a type; whether there was no room."""
    if kind.has_bits:
        pairs = zip(left, right, strict=True)
        match name:
            case "union":
                return tuple(or_(a, b) for a, b in pairs), False
            case "intersection":
                return tuple(and_(a, b) for a, b in pairs), False
            case "difference":
                return tuple(and_(a, not_(b)) for a, b in pairs), False
        return tuple(if_(a, not_(b), b) for a, b in pairs), False
    sources = [(left, right)]
    if name in ("union", "symmetric_difference"):
        sources.append((right, left))
    result: Value = (Maybe(False, None),) * kind.slots
    full: Truth = False
    for source, other in sources:
        for there, item in elements(kind, source):
            if name == "union":
                wanted = there
            else:
                inside = contains(kind, other, item)
                wanted = and_(there, inside if name == "intersection" else not_(inside))
            more, no_room = added(kind, result, item)
            full = or_(full, and_(wanted, no_room))
            result = merge(wanted, more, result)
    return result, full


def everything(kind: SetType) -> Value:
    """The set of all values of a type."""
    return (
        (True,) * kind.element.cardinality if kind.has_bits else tuple(Maybe(True, v) for v in literals(kind.element))
    )


def mapped(kind: Type, cells: tuple[Value, ...], key: Value) -> Value:
    """The value of a map at a key."""
    found: Value = None
    for rank in reversed(range(kind.cardinality)):
        here = at_rank(kind, key, rank)
        if here is True:
            return cells[rank]
        if here is not False:
            found = cells[rank] if found is None else merge(here, cells[rank], found)
    return found


def _links(kind: Type) -> Iterator[tuple[int, RecordType]]:
    """The types of the links that have queues, each with the rank of its first."""
    match kind:
        case UnionType():
            yield from ((kind.offsets[link.name], link) for link in kind.options)
        case RecordType():
            yield 0, kind
        case _:
            raise CannotEncode(f"unsupported link type {kind.describe()}")


def link_rank(kind: MapType, message: Tagged, union: UnionType) -> Number:
    """The position of the queue that a message waits in: of the pair of its sender and its receiver."""
    found: Number = 0
    for place, option in enumerate(union.options):
        fields = message.options[place]
        if fields is None:
            continue
        parts = dict(zip(option.fields, fields, strict=True))
        ends = [(option.fields[end], parts[end]) for end in ("src", "dst")]
        rank: Number = 0
        for first, link in _links(kind.key_type):
            if [*link.fields.values()] == [kind_of_end for kind_of_end, _ in ends]:
                for number, literal_key in enumerate(literals(link), first):
                    here = and_(*(terms_of(k).equal(v, one) for (k, v), one in zip(ends, literal_key, strict=True)))
                    rank = pick(here, number, rank)
        found = pick(same(message.tag, place), rank, found)
    return found
