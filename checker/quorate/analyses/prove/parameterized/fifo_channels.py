"""First-order encoding of FIFO networks: one message queue per link from a sender to a receiver."""

from collections.abc import Iterator
from typing import Any

import z3

from quorate.analyses.prove.parameterized import sequences
from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.values import SymbolicSeq, TaggedRecord, Value, fresh_var, ite, variants
from quorate.language.types import MapType, UnionType
from quorate.smt.terms import BoolTerm, and_, int_lt


def find_queues(
    kind: MapType, network: Value, message: Value
) -> Iterator[tuple[BoolTerm, TaggedRecord, Value, SymbolicSeq]]:
    """Yield the guard, typed message, link and queue for each type that `message` may have."""
    union: Any = kind.value_type.element  # type: ignore[attr-defined]
    for guard, tag, fields in variants(message):
        record = union.options[tag]
        by_name = dict(zip(record.fields, fields, strict=True))
        link: Value = by_name["src"], by_name["dst"]
        if isinstance(kind.key_type, UnionType):
            ends = {end: record.fields[end] for end in ("src", "dst")}
            link = TaggedRecord(next(n for n, alt in enumerate(kind.key_type.options) if alt.fields == ends), link)
        yield guard, TaggedRecord(tag, fields), link, network(link)


def queued_messages(
    theory: ModelTheory, kind: MapType, network: Value, option: int | None
) -> Iterator[tuple[list[Any], BoolTerm, Value, int]]:
    """Yield the bound variables, guard, value and multiplicity of a queued message, of variant `option` if given.

    The variables are a link and a position. Quantifying over a message's fields would need a term for each nested
    collection, which the head of a queue does not provide.
    """
    for variables, is_link, link in theory.encoding(kind.key_type).shapes():
        queue, index = network(link), fresh_var("place", z3.IntSort())
        for has_tag, tag, fields in variants(queue.at(index)):
            if option in (None, tag):
                guard = and_(is_link, sequences.in_bounds(queue, index), has_tag)
                yield [*variables, index], guard, TaggedRecord(tag, fields) if option is None else fields, 1


def encode_receive(theory: ModelTheory, kind: MapType, network: Value, message: TaggedRecord) -> tuple[BoolTerm, Value]:
    """Return the condition that `message` is at the head of its queue, and the network after its removal."""
    [(_, _, link, queue)] = find_queues(kind, network, message)
    is_head = and_(int_lt(0, queue.length), theory.encoding(kind.value_type).element.equal(queue.at(0), message))
    rest = sequences.remove_at(queue, 0)
    links = theory.encoding(kind.key_type)
    return is_head, lambda other: ite(links.equal(other, link), rest, network(other))
