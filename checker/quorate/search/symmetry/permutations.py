"""Node permutations: the types that they affect, and how a transposition maps the ranks of a type's values."""

import functools
import math
from collections.abc import Iterable
from typing import Any

from quorate.language.types import (
    BagType,
    MapType,
    MapValue,
    NodeType,
    OptionType,
    RecordType,
    RecordValue,
    SeqType,
    SetType,
    Type,
    UnionType,
)


def symmetric_node_types(kind: Type) -> tuple[NodeType, ...]:
    direct = (kind,) if isinstance(kind, NodeType) and kind.symmetric else ()
    return tuple(dict.fromkeys((*direct, *(node for part in kind.parts for node in symmetric_node_types(part)))))


def count_permutations(nodes: Iterable[NodeType]) -> int:
    """Return the order of the symmetry group: the product of n! over the node types."""
    return math.prod(math.factorial(node.n) for node in nodes)


def node_offsets(nodes: tuple[NodeType, ...]) -> list[int]:
    """Return the global index of each type's first node, with the nodes of all types numbered consecutively."""
    return [sum(node.n for node in nodes[:position]) for position in range(len(nodes))]


@functools.cache
def transposed_ranks(kind: Type, node: NodeType, first: int) -> tuple[int, ...]:
    """Return a table that maps each value's rank to its rank after the nodes `first` and `first + 1` are swapped."""
    if node not in symmetric_node_types(kind):
        return tuple(range(kind.cardinality))
    match kind:
        case NodeType():
            return (*range(first), first + 1, first, *range(first + 2, kind.n))
        case OptionType():
            return (0, *(1 + rank for rank in transposed_ranks(kind.of, node, first)))
        case UnionType():
            return tuple(
                kind.offsets[option.name] + rank
                for option in kind.options
                for rank in transposed_ranks(option, node, first)
            )
        case RecordType():
            return _combine_rank_maps([transposed_ranks(field, node, first) for field in kind.fields.values()])
        case MapType():
            keys, values = (transposed_ranks(part, node, first) for part in (kind.key_type, kind.value_type))
            return _combine_rank_maps([values] * len(keys), keys)
        case SeqType():
            element = transposed_ranks(kind.element, node, first)
            return tuple(
                kind.rank_offset(length) + rank
                for length in range(kind.max_len + 1)
                for rank in _combine_rank_maps([element] * length)
            )
        case SetType(capacity=None):
            sets = [0]
            for bit in transposed_ranks(kind.element, node, first):
                sets += [mask | 1 << bit for mask in sets]
            return tuple(sets)
    raise TypeError(kind)


def transposed_value(kind: Type, value: Any, node: NodeType, first: int) -> Any:
    """Return a value with the nodes `first` and `first + 1` swapped. Its type may be too large for a table of ranks."""
    if value is None or node not in symmetric_node_types(kind):
        return value
    transpose = functools.partial(transposed_value, node=node, first=first)
    match kind:
        case OptionType():
            return transpose(kind.of, value)
        case UnionType():
            return transpose(value._type, value)
        case RecordType():
            return RecordValue(kind, tuple(map(transpose, kind.fields.values(), value._items)))
        case MapType():
            ranks = transposed_ranks(kind.key_type, node, first)
            return MapValue(kind, tuple(transpose(kind.value_type, value._items[rank]) for rank in ranks))
        case SeqType() | SetType() | BagType():
            items = (transpose(kind.element, item) for item in value._items)
            return kind.check(frozenset(items) if isinstance(kind, SetType) else tuple(items))
    return kind.unrank(transposed_ranks(kind, node, first)[kind.rank(value)])


def _combine_rank_maps(digits: list[tuple[int, ...]], positions: tuple[int, ...] | None = None) -> tuple[int, ...]:
    """Combine per-digit permutations, most significant first, into a permutation of mixed-radix numbers. `positions`
    also reorders the digits."""
    weights = [1]
    for digit in reversed(digits[1:]):
        weights.insert(0, weights[0] * len(digit))
    ranks = [0]
    for position, digit in zip(positions or range(len(digits)), digits, strict=True):
        ranks = [rank + weights[position] * value for rank in ranks for value in digit]
    return tuple(ranks)
