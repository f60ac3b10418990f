"""Networks that keep their order, over any number of nodes: a row of messages for each link from one to another."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from quorate.analyses.prove.parameterized import sequences
from quorate.analyses.prove.parameterized.signature import World
from quorate.analyses.prove.parameterized.values import AnySequence, SentMessage, Value, each_kind, merged
from quorate.language.types import MapType, UnionType
from quorate.smt.terms import Truth, and_, less


def queues_of(kind: MapType, whole: Value, message: Value) -> Iterator[tuple[Truth, SentMessage, Value, AnySequence]]:
    """Where a message waits or would wait, for each type that it may have: when it has it, the message, its link, and
    the queue there."""
    union: Any = kind.value_type.element  # type: ignore[attr-defined]
    for here, place, fields in each_kind(message):
        record = union.options[place]
        parts = dict(zip(record.fields, fields, strict=True))
        link: Value = parts["src"], parts["dst"]
        if isinstance(kind.key_type, UnionType):
            ends = {end: record.fields[end] for end in ("src", "dst")}
            link = SentMessage(next(n for n, one in enumerate(kind.key_type.options) if one.fields == ends), link)
        yield here, SentMessage(place, fields), link, whole(link)


def received(world: World, kind: MapType, whole: Value, message: SentMessage) -> tuple[Truth, Value]:
    """The condition that a message is the first of its queue, and the network without it."""
    [(_, _, link, queue)] = queues_of(kind, whole, message)
    first = and_(less(0, queue.length), world.of(kind.value_type).element.equal(queue.at(0), message))
    rest = sequences.popped(queue, 0)
    links = world.of(kind.key_type)
    return first, lambda other: merged(links.equal(other, link), rest, whole(other))
