"""Values that were seen, or parts of them, as bits of the packed form, which machine code compares in no time.

It means the same as `fits` in the module `observed`. Where bits cannot say it, they say as much as they can.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from operator import getitem
from typing import Any, NamedTuple, TypeAlias

from quorate.codegen.packing.codec import decode, encode
from quorate.codegen.packing.layout import body, cells, field_bit, head, narrow, own_bits
from quorate.data.trace_values import fields_of
from quorate.execution.partial_state_match import simple
from quorate.language.types import (
    BagType,
    MapType,
    MessageType,
    ModelFault,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

MOST_KEPT = 10_000


class UnlikeAll(Exception):  # noqa: N818 - it is no error, but an answer
    """No value of the type is like what was seen."""


class Bits(NamedTuple):
    """The bits of a packed value that are known (`mask`), and what they are. `is_all`: they are all that was seen;
    `is_whole`: only one value has them."""

    mask: int
    value: int
    is_all: bool = True
    is_whole: bool = False


Reader: TypeAlias = Callable[[Any], Bits]
NOTHING = Bits(0, 0, is_all=False)
SIMPLE = frozenset({str, int, bool, type(None)})
"""What numbers and names are seen as."""
MAPPINGS = dict, Mapping
"""For `isinstance`, which knows a dict at once."""


class SeenParts:
    """Named parts of something packed: the fields of a record, the arguments of an action, the variables of a state.

    The same numbers and names are seen of them again and again. For each *kind* of what is seen, which is the names of
    the parts and the Python types, it is worked out once which bits are known, and for each value what they are.
    """

    def __init__(self, places: Mapping[str, tuple[int, Type]]) -> None:
        """`places` has the first bit of each part, and its type."""
        self._places = {name: (shift, reader(kind)) for name, (shift, kind) in places.items()}
        self._kinds: dict[tuple[Any, ...], tuple[int, list[SeenPart], bool]] = {}

    def known(self, observed: Mapping[str, Any]) -> Bits:
        """The known bits of the whole, if some parts were seen. Raises UnlikeAll."""
        if len(observed) == len(self._places) == 1:
            ((name, item),) = observed.items()
            if isinstance(item, dict) and name in self._places:
                # a message that is received is the only argument, and read as fast as its fields are
                return self._places[name][1](simple(item))
        seen_as = (*observed, *map(type, observed.values()))
        kind = self._kinds.get(seen_as)
        if kind is not None:
            mask, parts, is_whole = kind
            return Bits(mask, sum(map(getitem, parts, observed.values())), True, is_whole)
        mask = value = 0
        is_all, is_whole = True, True
        for name, item in observed.items():
            if name not in self._places:
                raise UnlikeAll
            shift, read = self._places[name]
            bits = read(simple(item))
            mask |= bits.mask << shift
            value |= bits.value << shift
            is_all, is_whole = is_all and bits.is_all, is_whole and bits.is_whole
        is_simple = is_whole and SIMPLE.issuperset(seen_as[len(observed) :])
        is_whole = is_whole and len(observed) == len(self._places)
        if is_simple:
            if len(self._kinds) >= MOST_KEPT:
                self._kinds.clear()
            self._kinds[seen_as] = mask, [SeenPart(*self._places[name]) for name in observed], is_whole
        return Bits(mask, value, is_all, is_whole)


class SeenPart(dict[Any, int]):
    """The numbers or names that were seen of a part, and their bits. They are worked out when they are asked for."""

    def __init__(self, shift: int, read: Reader) -> None:
        super().__init__()
        self._shift, self._read = shift, read

    def __missing__(self, item: Any) -> int:
        if len(self) >= MOST_KEPT:
            self.clear()
        self[item] = found = self._read(item).value << self._shift
        return found


def known(kind: Type, observed: Any) -> Bits:
    """The known bits of a value of a type. Raises UnlikeAll."""
    return reader(kind)(simple(observed))


@functools.cache
def reader(kind: Type) -> Reader:
    """The function that finds the known bits of values of a type, which were seen as `simple` has them."""
    match kind:
        case OptionType():
            return functools.partial(_option, kind)
        case UnionType():
            return functools.partial(_union, kind)
        case RecordType():
            return functools.partial(_record, kind, _fields(kind))
        case MapType():
            return functools.partial(_map, kind)
        case SeqType():
            return functools.partial(_sequence, kind)
        case SetType() | BagType():
            return functools.partial(_collection, kind)
    return functools.partial(_scalar, kind)


def _whole(kind: Type, value: Any) -> Bits:
    """All bits of a value."""
    return Bits((1 << own_bits(kind)) - 1, encode(kind, value), is_whole=True)


def _scalar(kind: Type, observed: Any) -> Bits:
    if not isinstance(observed, str | int | None):
        raise UnlikeAll
    try:
        value = kind.from_data(observed)
    except (ModelFault, TypeError, ValueError):
        raise UnlikeAll from None
    data = kind.to_data(value)
    # 1 is not True, though Python says so
    if type(data) is not type(observed) or data != observed:
        raise UnlikeAll
    return _whole(kind, value)


def _together(parts: list[tuple[int, Bits]], count: int) -> Bits:
    """The bits of some of `count` parts, each moved to its place."""
    mask = value = 0
    for shift, part in parts:
        mask |= part.mask << shift
        value |= part.value << shift
    known_parts = [part for _, part in parts]
    is_whole = len(parts) == count and all(part.is_whole for part in known_parts)
    return Bits(mask, value, all(part.is_all for part in known_parts), is_whole)


def _option(kind: OptionType, observed: Any) -> Bits:
    if observed is None:
        return NOTHING if isinstance(kind.of, OptionType) else _whole(kind, None)
    inner = known(kind.of, observed)
    if not narrow(kind):
        behind = body(kind)
        return Bits(1 | inner.mask << behind, 1 | inner.value << behind, inner.is_all, inner.is_whole)
    # its code is one more than that of the value, and no bit of it stays in its place
    return _whole(kind, decode(kind.of, inner.value)) if inner.is_whole else NOTHING


def _union(kind: UnionType, observed: Any) -> Bits:
    tags = [number for number, option in enumerate(kind.options) if _is_tagged(option, observed)]
    if not tags:
        raise UnlikeAll
    if len(tags) > 1:
        return NOTHING
    return _together([(0, _head(kind, tags[0])), (body(kind), known(kind.options[tags[0]], observed))], 2)


def _head(kind: SeqType | UnionType, number: int) -> Bits:
    """The length of a sequence, or the position of a message among its kinds."""
    first, bits = head(kind)
    return Bits((1 << bits) - 1 << first, number << first, is_whole=True)


def _is_tagged(message: MessageType, observed: Any) -> bool:
    return isinstance(observed, MAPPINGS) and observed.get("tag", message.name) == message.name


def _record(kind: RecordType, fields: SeenParts, observed: Any) -> Bits:
    if not isinstance(observed, MAPPINGS):
        raise UnlikeAll
    if isinstance(kind, MessageType):
        if not _is_tagged(kind, observed):
            raise UnlikeAll
        observed = fields_of(observed, kind.fields.keys())
    return fields.known(observed)


def _fields(kind: RecordType) -> SeenParts:
    return SeenParts({name: (field_bit(kind, name), part) for name, part in kind.fields.items()})


def _map(kind: MapType, observed: Any) -> Bits:
    if not isinstance(observed, MAPPINGS):
        raise UnlikeAll
    return _cells(kind).known({str(key): item for key, item in observed.items()})


@functools.cache
def _cells(kind: MapType) -> SeenParts:
    """The cells of a map, by their keys as they are written in a log."""
    keys = enumerate(kind.key_type.values())
    return SeenParts(
        {str(kind.key_type.to_data(key)): (cells(kind).bit(number), kind.value_type) for number, key in keys}
    )


def _sequence(kind: SeqType, observed: Any) -> Bits:
    if not isinstance(observed, list | tuple) or len(observed) > kind.max_len:
        raise UnlikeAll
    items = [known(kind.element, item) for item in observed]
    if all(item.is_whole for item in items):
        return _whole(kind, kind.check([decode(kind.element, item.value) for item in items]))
    parts = [(cells(kind).bit(number), item) for number, item in enumerate(items)]
    return _together([*parts, (0, _head(kind, len(items)))], len(parts) + 2)


def _collection(kind: SetType | BagType, observed: Any) -> Bits:
    """A set or bag: its elements are in an order of its own, so that something is known only if all is."""
    if not isinstance(observed, list | tuple | set | frozenset):
        raise UnlikeAll
    items = [known(kind.element, item) for item in observed]
    if not all(item.is_whole for item in items):
        return NOTHING
    elements = [decode(kind.element, item.value) for item in items]
    try:
        value = kind.check(set(elements) if isinstance(kind, SetType) else elements)
    except ModelFault:
        raise UnlikeAll from None
    if len(value) != len(elements):
        raise UnlikeAll
    return _whole(kind, value)
