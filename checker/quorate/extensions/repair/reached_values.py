"""The values that each variable, record field and map entry takes in the states of a search."""

from collections.abc import Iterator
from typing import Any

import numpy as np

from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import WORD, cell_layout, field_offset, occupied_bits
from quorate.data.nouns import with_article
from quorate.extensions.repair.terms_in_scope import user_variables
from quorate.language.model import Model
from quorate.language.types import MapType, NetworkType, OptionType, RecordType, Type, VersionType
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.liveness.graph import packed_states

type ReachedValues = frozenset[tuple[str, str]]
"""Pairs of a variable or component name, such as `busy[…]`, and a formatted value that it takes."""
MAX_LEAF_BITS = 12
"""The width of the widest component whose values are collected."""
MAX_LEAVES = 300


def find_reached_values(model: Model, search: BreadthFirstSearch) -> ReachedValues:
    """Return the values that the variables take, ignoring internal variables and the transient contents of networks."""
    rows, reached = packed_states(search), set[tuple[str, str]]()
    offsets = search.kernel.layout.offsets
    for name, kind in user_variables(model).items():
        if not (isinstance(kind, NetworkType) or name.startswith("_")):
            for _, (leaf, label, bit) in zip(range(MAX_LEAVES), _leaves(kind, name, offsets[name]), strict=False):
                mask = np.uint64((1 << occupied_bits(leaf)) - 1)
                values = np.unique(rows[:, bit // WORD] >> np.uint64(bit % WORD) & mask)
                reached |= {(label, _format_value(leaf, decode(leaf, int(value)))) for value in values}
    return frozenset(reached)


def _format_value(kind: Type, value: Any) -> str:
    """Format a value. Version numbers all get the same text, because every one of them is reached eventually."""
    inner = kind.of if isinstance(kind, OptionType) else kind
    return with_article(inner.describe()) if isinstance(inner, VersionType) and value is not None else kind.show(value)


def _leaves(kind: Type, label: str, bit: int) -> Iterator[tuple[Type, str, int]]:
    """Yield the type, label and bit offset of each leaf component that is narrow enough and fits within one word."""
    if isinstance(kind, MapType):
        for index in range(kind.key_type.cardinality):
            yield from _leaves(kind.value_type, f"{label}[…]", bit + cell_layout(kind).offset(index))
    elif isinstance(kind, RecordType):
        for name, field in kind.fields.items():
            yield from _leaves(field, f"{label}.{name}", bit + field_offset(kind, name))
    elif occupied_bits(kind) <= MAX_LEAF_BITS and bit % WORD + occupied_bits(kind) <= WORD:
        yield kind, label, bit
