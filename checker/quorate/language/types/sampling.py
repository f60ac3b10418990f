"""Random sampling of well-typed values, regardless of reachability."""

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
"""The maximum size of a sampled collection. Violations that need more elements are left to z3."""


def sample_value(kind: Type, rng: Random) -> Any:
    """Return a random value of a type. The size of a collection is drawn first, so small ones are common."""
    match kind:
        case NetworkType():
            return _sample_queues(kind, rng) if kind.form == "fifo" else sample_value(kind.contents, rng)
        case MapType():
            return MapValue(kind, tuple(sample_value(kind.value_type, rng) for _ in range(kind.key_type.cardinality)))
        case RecordType():
            return RecordValue(kind, tuple(sample_value(field, rng) for field in kind.fields.values()))
        case UnionType():
            return sample_value(rng.choice(kind.options), rng)
        case OptionType():
            return None if isinstance(kind.of, NothingType) or rng.random() < 1 / 3 else sample_value(kind.of, rng)
        case SeqType():
            return kind.check(_sample_elements(kind.element, kind.max_len, rng))
        case BagType():
            return kind.check(_sample_elements(kind.element, kind.capacity, rng))
        case SetType():
            # Duplicates collapse, so filling a set takes more draws than it has elements.
            draws = 2 * kind.element.cardinality if kind.capacity is None else kind.capacity
            return kind.check(frozenset(_sample_elements(kind.element, draws, rng)))
        case _:
            return kind.unrank(rng.randrange(kind.cardinality))


def _sample_elements(kind: Type, limit: int, rng: Random) -> list[Any]:
    return [sample_value(kind, rng) for _ in range(rng.randint(0, min(limit, MAX_ELEMENTS)))]


def _sample_queues(network: NetworkType, rng: Random) -> Any:
    """Sample the contents of a FIFO network, with each message in the queue for its sender and receiver."""
    links = network.contents
    assert isinstance(links, MapType)
    assert isinstance(links.value_type, SeqType)
    queues: dict[Any, list[Any]] = {link: [] for link in links.key_type.values()}
    for message in _sample_elements(network.union, len(queues) * links.value_type.max_len, rng):
        queues[network.link(message)].append(message)
    return links.check({link: queue[: links.value_type.max_len] for link, queue in queues.items()})
