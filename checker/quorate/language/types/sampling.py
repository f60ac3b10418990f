"""Random type-correct values, whether or not a run of the model can reach them."""

from __future__ import annotations

from random import Random
from typing import Any

from quorate.language.types import (
    BagType,
    MapType,
    MapValue,
    NetworkType,
    NothingType,
    OptionType,
    RecordType,
    RecordValue,
    SeqType,
    SetType,
    Type,
    UnionType,
)

MAX_ELEMENTS = 16
"""The largest collection that is sampled. Violations that need more elements are left to z3."""


def sample(kind: Type, random: Random) -> Any:
    """Return a random value of a type. The size of a collection is drawn first, so small ones are common."""
    match kind:
        case NetworkType():
            return _queues(kind, random) if kind.form == "fifo" else sample(kind.contents, random)
        case MapType():
            return MapValue(kind, tuple(sample(kind.value_type, random) for _ in range(kind.key_type.cardinality)))
        case RecordType():
            return RecordValue(kind, tuple(sample(field, random) for field in kind.fields.values()))
        case UnionType():
            return sample(random.choice(kind.options), random)
        case OptionType():
            return None if isinstance(kind.of, NothingType) or random.random() < 1 / 3 else sample(kind.of, random)
        case SeqType():
            return kind.check(_elements(kind.element, kind.max_len, random))
        case BagType():
            return kind.check(_elements(kind.element, kind.capacity, random))
        case SetType():
            # duplicates collapse, so a full set needs more draws than it has elements
            draws = 2 * kind.element.cardinality if kind.capacity is None else kind.capacity
            return kind.check(frozenset(_elements(kind.element, draws, random)))
        case _:
            return kind.unrank(random.randrange(kind.cardinality))


def _elements(kind: Type, limit: int, random: Random) -> list[Any]:
    return [sample(kind, random) for _ in range(random.randint(0, min(limit, MAX_ELEMENTS)))]


def _queues(network: NetworkType, random: Random) -> Any:
    """Return the contents of a FIFO network, with each message in the queue of its own sender and receiver."""
    links = network.contents
    assert isinstance(links, MapType)
    assert isinstance(links.value_type, SeqType)
    queues: dict[Any, list[Any]] = {link: [] for link in links.key_type.values()}
    for message in _elements(network.union, len(queues) * links.value_type.max_len, random):
        queues[network.link(message)].append(message)
    return links.check({link: queue[: links.value_type.max_len] for link, queue in queues.items()})
