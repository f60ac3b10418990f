"""Between native states and packed ones: the encoding of `layout`, in Python. Used at the edges of a search only."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from quorate.codegen.packing.layout import (
    WORD,
    StateLayout,
    body,
    cells,
    field_bit,
    head,
    narrow,
    own_bits,
    slot,
)
from quorate.language.processes.declarations import DONE, Places
from quorate.language.state import State
from quorate.language.types import (
    BagType,
    BagValue,
    EnumType,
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


def encode(kind: Type, value: Any) -> int:
    """The packed form of a canonical value as one number (of a wide value: its words, the first lowest)."""
    match kind:
        case OptionType():
            return 0 if value is None else _there(kind, value)
        case RecordType():
            fields = zip(kind.fields.items(), value._items, strict=True)
            return _together((field_bit(kind, name), encode(field, item)) for (name, field), item in fields)
        case UnionType():
            tag = kind.position(value._type.name)
            return tag << head(kind)[0] | encode(kind.options[tag], value) << body(kind)
        case MapType():
            return _encode_cells(kind, (encode(kind.value_type, item) for item in value._items))
        case SeqType():
            return len(value) << head(kind)[0] | _encode_cells(kind, (encode(kind.element, item) for item in value))
        case SetType() | BagType() if not kind.has_bits:
            return _encode_cells(kind, (_there(slot(kind), item) for item in value))
    return kind.rank(value)


def _there(kind: OptionType, value: Any) -> int:
    """An option with a value in it."""
    return encode(kind.of, value) + 1 if narrow(kind) else 1 | encode(kind.of, value) << body(kind)


def _encode_cells(kind: Type, items: Iterable[int]) -> int:
    return _together((cells(kind).bit(index), item) for index, item in enumerate(items))


def _together(parts: Iterable[tuple[int, int]]) -> int:
    """Parts, each with its first bit, as one number."""
    return sum(part << first for first, part in parts)


def decode(kind: Type, number: int) -> Any:
    """The canonical value of a packed form; the inverse of `encode`."""
    match kind:
        case NothingType():
            raise TypeError("nothing has no value")
        case OptionType():
            if number == 0:
                return None
            return decode(kind.of, number - 1 if narrow(kind) else number >> body(kind))
        case RecordType():
            parts = (decode_part(field, number, field_bit(kind, name)) for name, field in kind.fields.items())
            return RecordValue(kind, tuple(parts))
        case UnionType():
            option = kind.options[_head(kind, number)]
            return decode(option, _part(option, number, body(kind)))
        case MapType():
            return MapValue(kind, _decode_cells(kind, number, kind.key_type.cardinality))
        case SeqType():
            return SeqValue(kind, _decode_cells(kind, number, _head(kind, number)))
        case SetType() | BagType() if not kind.has_bits:
            found = (_part(slot(kind), number, cells(kind).bit(index)) for index in range(kind.slots))
            items = tuple(decode(slot(kind), one) for one in found if one)
            return SetValue(kind, frozenset(items)) if isinstance(kind, SetType) else BagValue(kind, items)
    return kind.unrank(number)


def _head(kind: SeqType | UnionType, number: int) -> int:
    first, bits = head(kind)
    return number >> first & (1 << bits) - 1


def _decode_cells(kind: Type, number: int, count: int) -> tuple[Any, ...]:
    found = cells(kind)
    return tuple(decode_part(found.kind, number, found.bit(index)) for index in range(count))


def decode_part(kind: Type, number: int, first: int) -> Any:
    """The value of a part that begins with some bit."""
    return decode(kind, _part(kind, number, first))


def _part(kind: Type, number: int, first: int) -> int:
    """The packed form of a part that begins with some bit."""
    return number >> first & (1 << own_bits(kind)) - 1


class StateCodec:
    """Encodes and decodes whole states of one model."""

    def __init__(self, variables: tuple[tuple[str, Type], ...], layout: StateLayout) -> None:
        self._variables, self._layout = variables, layout
        self._waiting = [(name, kind) for name, kind in variables if _is_of_process(kind)]
        # random walks end in the same states again and again
        self._has_ended = functools.lru_cache(maxsize=10_000)(self._all_ended)

    def encode(self, state: State) -> tuple[int, ...]:
        """The words of a state."""
        variables = zip(self._variables, state._ranked, strict=True)
        number = _together((self._layout.firsts[name], encode(kind, value)) for (name, kind), value in variables)
        return tuple(number >> i * WORD & ((1 << WORD) - 1) for i in range(self._layout.words))

    def decode(self, state_words: Sequence[int], types: Any) -> State:
        """The state of the words; `types` are the model's variables by name."""
        number = sum(word << i * WORD for i, word in enumerate(state_words))
        firsts = self._layout.firsts
        return State(types, tuple(decode_part(kind, number, firsts[name]) for name, kind in self._variables))

    def stuck(self, live: bytes, state_words: Callable[[int], Sequence[int]]) -> int | None:
        """The first of some states that is a deadlock: no step leaves it, though not all processes are at their end.

        `live` has a byte for each of them, 0 if no step leaves it; `state_words(k)` are the words of one.
        """
        if not self._waiting:
            return live.index(0) if 0 in live else None
        ends = (number for number, is_live in enumerate(live) if not is_live)
        return next((number for number in ends if not self._has_ended(tuple(state_words(number)))), None)

    def _all_ended(self, state_words: tuple[int, ...]) -> bool:
        """True if each process has come to its end."""
        number = sum(word << i * WORD for i, word in enumerate(state_words))
        values = (decode_part(kind, number, self._layout.firsts[name]) for name, kind in self._waiting)
        places = [place for value in values for place in (value.values() if isinstance(value, MapValue) else [value])]
        return all(place == DONE for place in places)


def _is_of_process(kind: Type) -> bool:
    """True for the type of a variable that says where processes are."""
    place = kind.value_type if isinstance(kind, MapType) else kind
    return isinstance(place, EnumType) and issubclass(place.enum, Places)
