"""Conversion of model values to terms, a hashable form that can be compared with TLC's values."""

import enum
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.analyses.diff.tla.tlc_values import TlaFunction
from quorate.data.errors import UsageError
from quorate.language.state import value_to_data
from quorate.language.types import Compound, NodeValue

type Term = bool | int | str | tuple[Term, ...] | frozenset[Term] | TlaFunction | TlaBag | TlaRecord | None


@dataclass(frozen=True)
class TlaBag:
    """A multiset, as (element, multiplicity) pairs."""

    counts: frozenset[tuple[Any, int]]


@dataclass(frozen=True)
class TlaRecord:
    """A record or message with ordered fields. `tag` is the type name of a message, and None for a plain record."""

    tag: str | None
    fields: tuple[tuple[str, Any], ...]


def to_term(value: Any) -> Term:
    """Convert a model value, or a Python collection that a mapping built from such values, to a term."""
    if isinstance(value, Compound | enum.Enum | NodeValue):
        return data_to_term(value_to_data(value))
    match value:
        case None | bool() | int() | str():
            return value
        case set() | frozenset() | Iterator():
            # Python sets cannot hold dicts, so a generator like `({"bal": m.bal} for m in ...)` is a set of records.
            return frozenset(map(to_term, value))
        case list() | tuple():
            return tuple(map(to_term, value))
        case Mapping() if all(isinstance(key, str) for key in value) and value:
            return TlaRecord(None, tuple((key, to_term(item)) for key, item in sorted(value.items())))
        case Mapping():
            return TlaFunction(frozenset((to_term(key), to_term(item)) for key, item in value.items()))
    hint = "return only integers, strings, sets, tuples, dicts and values of the model"
    raise UsageError(f"the mapping returns {value!r}, which has no TLA+ equivalent", hint=hint)


def data_to_term(data: Any) -> Term:
    match data:
        case list():
            return tuple(map(data_to_term, data))
        case {"#set": items}:
            return frozenset(map(data_to_term, items))
        case {"#bag": items}:
            return TlaBag(frozenset(Counter(map(data_to_term, items)).items()))
        case {"#map": [[{"src": _, "dst": _}, _], *_] as links}:
            return _channels_to_function(links)
        case {"#map": pairs}:
            return TlaFunction(frozenset((data_to_term(key), data_to_term(item)) for key, item in pairs))
        case {"tag": str(tag), "value": Mapping() as fields}:
            return TlaRecord(tag, _fields_to_terms(fields))
        case Mapping():
            return TlaRecord(None, _fields_to_terms(data))
    return data  # type: ignore[no-any-return]


def _fields_to_terms(data: Mapping[str, Any]) -> tuple[tuple[str, Any], ...]:
    return tuple((name, data_to_term(item)) for name, item in data.items())


def _channels_to_function(links: Sequence[Any]) -> TlaFunction:
    """Convert a network's queues to the usual TLA+ form, `[src][dst]`, dropping those fields from the messages."""
    channels = dict[Term, set[tuple[Term, Term]]]()
    for link, queue in links:
        messages = tuple(_strip_endpoints(data_to_term(message)) for message in queue)
        channels.setdefault(data_to_term(link["src"]), set()).add((data_to_term(link["dst"]), messages))
    return TlaFunction(frozenset((source, TlaFunction(frozenset(queues))) for source, queues in channels.items()))


def _strip_endpoints(message: Term) -> Term:
    assert isinstance(message, TlaRecord)
    return TlaRecord(message.tag, tuple(field for field in message.fields if field[0] not in ("src", "dst")))


def format_key(term: Term) -> str:
    """Format a function key: a node, a name or a tuple of them."""
    return ", ".join(map(format_key, term)) if isinstance(term, tuple) else str(term)
