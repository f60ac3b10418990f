"""Conversion between Python states and packed states, used only for the inputs and results of a search."""

import functools
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from quorate.codegen.packing.buffers import join_words, split_words
from quorate.codegen.packing.layout import (
    StateLayout,
    cell_layout,
    field_offset,
    header_bits,
    is_narrow,
    occupied_bits,
    payload_offset,
    slot_type,
)
from quorate.language.processes.declarations import DONE, ProcessLabel
from quorate.language.state import State
from quorate.language.types import (
    BagType,
    BagValue,
    EnumType,
    GivenType,
    MapType,
    MapValue,
    NothingType,
    OptionType,
    RecordType,
    RecordValue,
    SeqType,
    SeqValue,
    SetType,
    SetValue,
    Type,
    UnionType,
)
from quorate.language.types.versions import live_versions


def encode(kind: Type, value: Any) -> int:
    """Pack a canonical value into one integer. The first word of a wide value is the least significant."""
    match kind:
        case OptionType():
            return 0 if value is None else _encode_some(kind, value)
        case RecordType():
            fields = zip(kind.fields.items(), value._items, strict=True)
            return _join_bits((field_offset(kind, name), encode(field, item)) for (name, field), item in fields)
        case UnionType():
            tag = kind.variant_index(value._type.name)
            return tag << header_bits(kind)[0] | encode(kind.options[tag], value) << payload_offset(kind)
        case MapType():
            return _encode_cells(kind, (encode(kind.value_type, item) for item in value._items))
        case SeqType():
            return len(value) << header_bits(kind)[0] | _encode_cells(
                kind, (encode(kind.element, item) for item in value)
            )
        case SetType() | BagType() if not kind.has_bits:
            return _encode_cells(kind, (_encode_some(slot_type(kind), item) for item in value))
    return kind.rank(value)


def _encode_some(kind: OptionType, value: Any) -> int:
    return encode(kind.of, value) + 1 if is_narrow(kind) else 1 | encode(kind.of, value) << payload_offset(kind)


def _encode_cells(kind: Type, items: Iterable[int]) -> int:
    return _join_bits((cell_layout(kind).offset(index), item) for index, item in enumerate(items))


def _join_bits(parts: Iterable[tuple[int, int]]) -> int:
    """Combine (bit offset, packed value) pairs into one integer."""
    return sum(part << offset for offset, part in parts)


def decode(kind: Type, packed: int) -> Any:
    """Unpack an integer into a canonical value; the inverse of `encode`."""
    match kind:
        case NothingType():
            raise TypeError("cannot decode a value of the empty type")
        case OptionType():
            if packed == 0:
                return None
            return decode(kind.of, packed - 1 if is_narrow(kind) else packed >> payload_offset(kind))
        case RecordType():
            parts = (decode_at(field, packed, field_offset(kind, name)) for name, field in kind.fields.items())
            return RecordValue(kind, tuple(parts))
        case UnionType():
            option = kind.options[_decode_header(kind, packed)]
            return decode(option, _extract_bits(option, packed, payload_offset(kind)))
        case MapType():
            return MapValue(kind, _decode_cells(kind, packed, kind.key_type.cardinality))
        case SeqType():
            return SeqValue(kind, _decode_cells(kind, packed, _decode_header(kind, packed)))
        case SetType() | BagType() if not kind.has_bits:
            codes = (_extract_bits(slot_type(kind), packed, cell_layout(kind).offset(i)) for i in range(kind.slots))
            items = tuple(decode(slot_type(kind), code) for code in codes if code)
            return SetValue(kind, frozenset(items)) if isinstance(kind, SetType) else BagValue(kind, items)
    return kind.unrank(packed)


def _decode_header(kind: SeqType | UnionType, packed: int) -> int:
    first, bits = header_bits(kind)
    return packed >> first & (1 << bits) - 1


def _decode_cells(kind: Type, packed: int, count: int) -> tuple[Any, ...]:
    cells = cell_layout(kind)
    return tuple(decode_at(cells.kind, packed, cells.offset(index)) for index in range(count))


def decode_at(kind: Type, packed: int, offset: int) -> Any:
    """Decode the value of type `kind` that starts at bit `offset` of `packed`."""
    return decode(kind, _extract_bits(kind, packed, offset))


def _extract_bits(kind: Type, packed: int, offset: int) -> int:
    return packed >> offset & (1 << occupied_bits(kind)) - 1


class StateCodec:
    """Encoder and decoder for the complete states of one model."""

    def __init__(self, variables: tuple[tuple[str, Type], ...], layout: StateLayout) -> None:
        self._variables, self._layout = variables, layout
        self._program_counters = [(name, kind) for name, kind in variables if is_program_counter(kind)]
        # Random walks reach the same final states repeatedly.
        self._is_terminated = functools.lru_cache(maxsize=10_000)(self._all_processes_done)

    def encode(self, state: State) -> tuple[int, ...]:
        return self._encode_values(state._ranked_values)

    def encode_unranked(self, state: State) -> tuple[int, ...]:
        """Pack a successor as a compiled step leaves it, before its versions are renumbered, if they fit."""
        counters = (kind for _, kind in self._variables if isinstance(kind, GivenType))
        fits = all(max(live_versions(state._types, state._values, c.of), default=0) < c.hi for c in counters)
        return self._encode_values(state._values if fits else state._ranked_values)

    def _encode_values(self, values: Sequence[Any]) -> tuple[int, ...]:
        variables = zip(self._variables, values, strict=True)
        packed = _join_bits((self._layout.offsets[name], encode(kind, value)) for (name, kind), value in variables)
        return split_words(packed, self._layout.words)

    def decode(self, state_words: Sequence[int], types: Any) -> State:
        """Unpack a state from its words. `types` maps the model's variable names to their types."""
        packed = join_words(state_words)
        offsets = self._layout.offsets
        return State(types, tuple(decode_at(kind, packed, offsets[name]) for name, kind in self._variables))

    def find_deadlock(self, live: bytes, state_words: Callable[[int], Sequence[int]]) -> int | None:
        """Return the index of the first state that has no outgoing step but has not terminated, or None. `live[k]` is 0
        if state k has no outgoing step, and `state_words(k)` returns its packed words."""
        if not self._program_counters:
            return live.index(0) if 0 in live else None
        terminal = (index for index, is_live in enumerate(live) if not is_live)
        return next((index for index in terminal if not self._is_terminated(tuple(state_words(index)))), None)

    def _all_processes_done(self, state_words: tuple[int, ...]) -> bool:
        packed = join_words(state_words)
        values = (decode_at(kind, packed, self._layout.offsets[name]) for name, kind in self._program_counters)
        counters = [pc for value in values for pc in (value.values() if isinstance(value, MapValue) else [value])]
        return all(pc == DONE for pc in counters)


def is_program_counter(kind: Type) -> bool:
    """Return True if `kind` is the type of a process's program counter, or of a map of them."""
    pc_type = kind.value_type if isinstance(kind, MapType) else kind
    return isinstance(pc_type, EnumType) and issubclass(pc_type.enum, ProcessLabel)
