"""Types whose values change when nodes get other names, and how."""

from __future__ import annotations

import functools
import math
from collections.abc import Iterable

from quorate.language.types import MapType, NodeType, OptionType, RecordType, SeqType, SetType, Type, UnionType


def nodes_in(kind: Type) -> tuple[NodeType, ...]:
    """The types of interchangeable nodes that a value of a type may name."""
    own = (kind,) if isinstance(kind, NodeType) and kind.symmetric else ()
    return tuple(dict.fromkeys((*own, *(node for part in kind.parts for node in nodes_in(part)))))


def renamings(nodes: Iterable[NodeType]) -> int:
    """In how many ways the nodes of some types can be named."""
    return math.prod(math.factorial(node.n) for node in nodes)


def starts(nodes: tuple[NodeType, ...]) -> list[int]:
    """The nodes of all types are numbered one after the other: the number of the first of each type."""
    return [sum(node.n for node in nodes[:position]) for position in range(len(nodes))]


@functools.cache
def exchanged_ranks(kind: Type, node: NodeType, first: int) -> tuple[int, ...]:
    """For each value of a type, by rank, the rank that it has after the exchange."""
    if node not in nodes_in(kind):
        return tuple(range(kind.cardinality))
    match kind:
        case NodeType():
            return (*range(first), first + 1, first, *range(first + 2, kind.n))
        case OptionType():
            return (0, *(1 + rank for rank in exchanged_ranks(kind.of, node, first)))
        case UnionType():
            return tuple(
                kind.offsets[option.name] + rank
                for option in kind.options
                for rank in exchanged_ranks(option, node, first)
            )
        case RecordType():
            return _digits([exchanged_ranks(field, node, first) for field in kind.fields.values()])
        case MapType():
            keys, values = (exchanged_ranks(part, node, first) for part in (kind.key_type, kind.value_type))
            return _digits([values] * len(keys), keys)
        case SeqType():
            element = exchanged_ranks(kind.element, node, first)
            return tuple(
                kind.offset(length) + rank for length in range(kind.max_len + 1) for rank in _digits([element] * length)
            )
        case SetType(capacity=None):
            sets = [0]
            for bit in exchanged_ranks(kind.element, node, first):
                sets += [one | 1 << bit for one in sets]
            return tuple(sets)
    raise TypeError(kind)


def _digits(digits: list[tuple[int, ...]], places: tuple[int, ...] | None = None) -> tuple[int, ...]:
    """The ranks of all combinations of digits, the first one highest; each may go to another of the `places`."""
    weights = [1]
    for digit in reversed(digits[1:]):
        weights.insert(0, weights[0] * len(digit))
    ranks = [0]
    for place, digit in zip(places or range(len(digits)), digits, strict=True):
        ranks = [rank + weights[place] * value for rank in ranks for value in digit]
    return tuple(ranks)
