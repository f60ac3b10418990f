"""Translation of partially observed values into bit masks over the packed form, for fast compiled matching.

A mask has the semantics of `partially_matches`. If bits cannot express an observation exactly, the mask
over-approximates it.
"""

import functools
from collections.abc import Callable, Mapping
from operator import getitem
from typing import Any, NamedTuple

from quorate.codegen.packing.codec import decode, encode
from quorate.codegen.packing.layout import (
    cell_layout,
    field_offset,
    header_bits,
    is_narrow,
    occupied_bits,
    payload_offset,
)
from quorate.data.trace_values import message_fields
from quorate.execution.partial_state_match import normalize_observation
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

MAX_CACHE_ENTRIES = 10_000


class NoMatchingValue(Exception):  # noqa: N818 - a result, not an error
    """No value of the type matches the observation."""


class KnownBits(NamedTuple):
    """A constraint `packed & mask == value` on a packed value. `is_exact` means that it captures the whole observation,
    and `is_complete` that only one value satisfies it."""

    mask: int
    value: int
    is_exact: bool = True
    is_complete: bool = False


type BitsReader = Callable[[Any], KnownBits]
ANY_VALUE = KnownBits(0, 0)
NO_KNOWN_BITS = KnownBits(0, 0, is_exact=False)
SCALAR_TYPES = frozenset({str, int, bool, type(None)})
MAPPING_TYPES = dict, Mapping
"""`dict` comes first so that `isinstance` usually avoids the slow ABC check."""


class FieldMaskEncoder:
    """A translator from observed fields to known bits, for a record, a map, an action's arguments or a state.

    Observations repeat, so the mask is cached per shape (field names and Python types), and the bits per scalar value.
    """

    def __init__(self, fields: Mapping[str, tuple[int, Type]]) -> None:
        """`fields` maps each name to its bit offset and type."""
        self._fields = {name: (shift, bits_reader_for(kind)) for name, (shift, kind) in fields.items()}
        self._shapes: dict[tuple[Any, ...], tuple[int, list[ScalarBitsCache], bool]] = {}

    def known_bits(self, observed: Mapping[str, Any]) -> KnownBits:
        """Return the bits that the observed fields determine. Raises NoMatchingValue if no value matches them."""
        if len(observed) == len(self._fields) == 1:
            ((name, item),) = observed.items()
            if isinstance(item, dict) and name in self._fields:
                # A received message is the only argument, so delegate to the cache for its fields.
                return self._fields[name][1](normalize_observation(item))
        shape = (*observed, *map(type, observed.values()))
        cached = self._shapes.get(shape)
        if cached is not None:
            mask, tables, is_complete = cached
            return KnownBits(mask, sum(map(getitem, tables, observed.values())), True, is_complete)
        mask = value = 0
        is_exact, is_complete = True, True
        for name, item in observed.items():
            if name not in self._fields:
                raise NoMatchingValue
            shift, read = self._fields[name]
            bits = ANY_VALUE if item is ... else read(normalize_observation(item))
            mask |= bits.mask << shift
            value |= bits.value << shift
            is_exact, is_complete = is_exact and bits.is_exact, is_complete and bits.is_complete
        is_cacheable = is_complete and SCALAR_TYPES.issuperset(shape[len(observed) :])
        is_complete = is_complete and len(observed) == len(self._fields)
        if is_cacheable:
            if len(self._shapes) >= MAX_CACHE_ENTRIES:
                self._shapes.clear()
            self._shapes[shape] = mask, [ScalarBitsCache(*self._fields[name]) for name in observed], is_complete
        return KnownBits(mask, value, is_exact, is_complete)


class ScalarBitsCache(dict[Any, int]):
    """A lazily filled table from the observed values of a scalar field to their shifted bits."""

    def __init__(self, shift: int, read: BitsReader) -> None:
        super().__init__()
        self._shift, self._read = shift, read

    def __missing__(self, item: Any) -> int:
        if len(self) >= MAX_CACHE_ENTRIES:
            self.clear()
        self[item] = bits = self._read(item).value << self._shift
        return bits


def known_bits(kind: Type, observed: Any) -> KnownBits:
    """Return the bits that an observation determines in a value of type `kind`. Raises NoMatchingValue."""
    return ANY_VALUE if observed is ... else bits_reader_for(kind)(normalize_observation(observed))


@functools.cache
def bits_reader_for(kind: Type) -> BitsReader:
    """Return the function that computes the known bits of a type from an observation in plain JSON form."""
    match kind:
        case OptionType():
            return functools.partial(_option_bits, kind)
        case UnionType():
            return functools.partial(_union_bits, kind)
        case RecordType():
            return functools.partial(_record_bits, kind, _record_reader(kind))
        case MapType():
            return functools.partial(_map_bits, kind)
        case SeqType():
            return functools.partial(_sequence_bits, kind)
        case SetType() | BagType():
            return functools.partial(_collection_bits, kind)
    return functools.partial(_scalar_bits, kind)


def _fully_known_bits(kind: Type, value: Any) -> KnownBits:
    return KnownBits((1 << occupied_bits(kind)) - 1, encode(kind, value), is_complete=True)


def _scalar_bits(kind: Type, observed: Any) -> KnownBits:
    if not isinstance(observed, str | int | None):
        raise NoMatchingValue
    try:
        value = kind.from_data(observed)
    except ModelFault, TypeError, ValueError:
        raise NoMatchingValue from None
    data = kind.to_data(value)
    # Compare the types too, because 1 == True in Python.
    if type(data) is not type(observed) or data != observed:
        raise NoMatchingValue
    return _fully_known_bits(kind, value)


def _merge_bits(parts: list[tuple[int, KnownBits]], count: int) -> KnownBits:
    """Merge (offset, bits) pairs. The result is complete only if all `count` parts are present and complete."""
    mask = value = 0
    for shift, part in parts:
        mask |= part.mask << shift
        value |= part.value << shift
    constraints = [part for _, part in parts]
    is_complete = len(parts) == count and all(part.is_complete for part in constraints)
    return KnownBits(mask, value, all(part.is_exact for part in constraints), is_complete)


def _option_bits(kind: OptionType, observed: Any) -> KnownBits:
    if observed is None:
        return NO_KNOWN_BITS if isinstance(kind.of, OptionType) else _fully_known_bits(kind, None)
    inner = known_bits(kind.of, observed)
    if not is_narrow(kind):
        offset = payload_offset(kind)
        return KnownBits(1 | inner.mask << offset, 1 | inner.value << offset, inner.is_exact, inner.is_complete)
    # A narrow option stores the value's code plus one, so partial bits of the value do not carry over.
    return _fully_known_bits(kind, decode(kind.of, inner.value)) if inner.is_complete else NO_KNOWN_BITS


def _union_bits(kind: UnionType, observed: Any) -> KnownBits:
    tags = [index for index, option in enumerate(kind.options) if _matches_tag(option, observed)]
    if not tags:
        raise NoMatchingValue
    if len(tags) > 1:
        return NO_KNOWN_BITS
    return _merge_bits(
        [(0, _header_bits(kind, tags[0])), (payload_offset(kind), known_bits(kind.options[tags[0]], observed))], 2
    )


def _header_bits(kind: SeqType | UnionType, number: int) -> KnownBits:
    """Return the bits that store a sequence's length or a union's tag."""
    offset, width = header_bits(kind)
    return KnownBits((1 << width) - 1 << offset, number << offset, is_complete=True)


def _matches_tag(message: MessageType, observed: Any) -> bool:
    return isinstance(observed, MAPPING_TYPES) and observed.get("tag", message.name) == message.name


def _record_bits(kind: RecordType, fields: FieldMaskEncoder, observed: Any) -> KnownBits:
    if not isinstance(observed, MAPPING_TYPES):
        raise NoMatchingValue
    if isinstance(kind, MessageType):
        if not _matches_tag(kind, observed):
            raise NoMatchingValue
        observed = message_fields(observed, kind.fields.keys())
    return fields.known_bits(observed)


def _record_reader(kind: RecordType) -> FieldMaskEncoder:
    return FieldMaskEncoder({name: (field_offset(kind, name), part) for name, part in kind.fields.items()})


def _map_bits(kind: MapType, observed: Any) -> KnownBits:
    if not isinstance(observed, MAPPING_TYPES):
        raise NoMatchingValue
    return _map_reader(kind).known_bits({str(key): item for key, item in observed.items()})


@functools.cache
def _map_reader(kind: MapType) -> FieldMaskEncoder:
    """Return the reader for a map's entries, keyed by the strings that a log uses for the keys."""
    keys = enumerate(kind.key_type.values())
    return FieldMaskEncoder(
        {str(kind.key_type.to_data(key)): (cell_layout(kind).offset(index), kind.value_type) for index, key in keys}
    )


def _sequence_bits(kind: SeqType, observed: Any) -> KnownBits:
    if not isinstance(observed, list | tuple) or len(observed) > kind.max_len:
        raise NoMatchingValue
    items = [known_bits(kind.element, item) for item in observed]
    if all(item.is_complete for item in items):
        return _fully_known_bits(kind, kind.check([decode(kind.element, item.value) for item in items]))
    parts = [(cell_layout(kind).offset(index), item) for index, item in enumerate(items)]
    return _merge_bits([*parts, (0, _header_bits(kind, len(items)))], len(parts) + 2)


def _collection_bits(kind: SetType | BagType, observed: Any) -> KnownBits:
    """Return the bits of a set or bag. Elements are stored in canonical order, so all must be fully observed."""
    if not isinstance(observed, list | tuple | set | frozenset):
        raise NoMatchingValue
    items = [known_bits(kind.element, item) for item in observed]
    if not all(item.is_complete for item in items):
        return NO_KNOWN_BITS
    elements = [decode(kind.element, item.value) for item in items]
    try:
        value = kind.check(set(elements) if isinstance(kind, SetType) else elements)
    except ModelFault:
        raise NoMatchingValue from None
    if len(value) != len(elements):
        raise NoMatchingValue
    return _fully_known_bits(kind, value)
