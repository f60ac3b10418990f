"""What comes about in the states of a search: the values that each variable takes, and each kind of part of one."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, TypeAlias

import numpy as np

from quorate.analyses.repair.terms_in_scope import variables_of_text
from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import WORD, cells, field_bit, own_bits
from quorate.language.model import Model
from quorate.language.types import MapType, NetworkType, OptionType, RecordType, Type, VersionType
from quorate.search.bfs import Search
from quorate.search.liveness.graph import packed_states

Outcomes: TypeAlias = frozenset[tuple[str, str]]
"""A variable, or a part of it (`busy[…]`), and a value that it takes."""
WIDEST = 12
"""The bits of a part whose values are told apart."""
MOST_PARTS = 300


def outcomes(model: Model, search: Search) -> Outcomes:
    """The values that come about, but for what Quorate keeps itself, and for networks: what is on its way is no end."""
    rows, found = packed_states(search), set[tuple[str, str]]()
    firsts = search.kernel.layout.firsts
    for name, kind in variables_of_text(model).items():
        if not (isinstance(kind, NetworkType) or name.startswith("_")):
            for _, (part, text, bit) in zip(range(MOST_PARTS), _parts(kind, name, firsts[name]), strict=False):
                mask = np.uint64((1 << own_bits(part)) - 1)
                values = np.unique(rows[:, bit // WORD] >> np.uint64(bit % WORD) & mask)
                found |= {(text, _shown(part, decode(part, int(value)))) for value in values}
    return frozenset(found)


def _shown(kind: Type, value: Any) -> str:
    """A value as text. Which of its kind a version is says nothing: they all come about in time."""
    one = kind.of if isinstance(kind, OptionType) else kind
    return f"a {one.describe()}" if isinstance(one, VersionType) and value is not None else kind.show(value)


def _parts(kind: Type, text: str, bit: int) -> Iterator[tuple[Type, str, int]]:
    """The parts of a variable whose values can be told apart, each with its name and its first bit."""
    if isinstance(kind, MapType):
        for index in range(kind.key_type.cardinality):
            yield from _parts(kind.value_type, f"{text}[…]", bit + cells(kind).bit(index))
    elif isinstance(kind, RecordType):
        for name, field in kind.fields.items():
            yield from _parts(field, f"{text}.{name}", bit + field_bit(kind, name))
    elif own_bits(kind) <= WIDEST and bit % WORD + own_bits(kind) <= WORD:
        yield kind, text, bit
