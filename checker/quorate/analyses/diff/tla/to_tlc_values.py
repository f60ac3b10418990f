"""Values of a model in the form that TLC's have, so that both can be compared."""

from __future__ import annotations

import enum
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias

from quorate.analyses.diff.tla.tlc_values import TlaFunction
from quorate.data.errors import UsageError
from quorate.language.state import data_of
from quorate.language.types import Compound, NodeValue

Term: TypeAlias = "bool | int | str | tuple[Term, ...] | frozenset[Term] | TlaFunction | TlaBag | TlaRecord | None"


@dataclass(frozen=True)
class TlaBag:
    """A bag, as pairs of an element and how often it is there."""

    counts: frozenset[tuple[Any, int]]


@dataclass(frozen=True)
class TlaRecord:
    """A record or message, with its fields in order. `tag` is the name of its type, if there may be several."""

    tag: str | None
    fields: tuple[tuple[str, Any], ...]


def term_of(value: Any) -> Term:
    """A value of a model, or one that a mapping has made of such values."""
    if isinstance(value, Compound | enum.Enum | NodeValue):
        return term_of_data(data_of(value))
    match value:
        case None | bool() | int() | str():
            return value
        case set() | frozenset() | Iterator():
            # dicts cannot be in a set of Python: `({"bal": m.bal} for m in ...)` is one of records
            return frozenset(map(term_of, value))
        case list() | tuple():
            return tuple(map(term_of, value))
        case Mapping() if all(isinstance(key, str) for key in value) and value:
            return TlaRecord(None, tuple((key, term_of(item)) for key, item in sorted(value.items())))
        case Mapping():
            return TlaFunction(frozenset((term_of(key), term_of(item)) for key, item in value.items()))
    hint = "numbers, texts, sets, tuples, dicts, and values of the model can be compared with a specification"
    raise UsageError(f"the mapping gives {value!r}", hint=hint)


def term_of_data(data: Any) -> Term:
    """A value in the plain form of a trace."""
    match data:
        case list():
            return tuple(map(term_of_data, data))
        case {"#set": items}:
            return frozenset(map(term_of_data, items))
        case {"#bag": items}:
            return TlaBag(frozenset(Counter(map(term_of_data, items)).items()))
        case {"#map": [[{"src": _, "dst": _}, _], *_] as links}:
            return _channels(links)
        case {"#map": pairs}:
            return TlaFunction(frozenset((term_of_data(key), term_of_data(item)) for key, item in pairs))
        case {"tag": str(tag), "value": Mapping() as fields}:
            return TlaRecord(tag, _fields(fields))
        case Mapping():
            return TlaRecord(None, _fields(data))
    return data  # type: ignore[no-any-return]


def _fields(data: Mapping[str, Any]) -> tuple[tuple[str, Any], ...]:
    return tuple((name, term_of_data(item)) for name, item in data.items())


def _channels(links: Sequence[Any]) -> TlaFunction:
    """The queues of a network as TLA+ has them: by the sender, then by the receiver. Messages need not say it again."""
    channels = dict[Term, set[tuple[Term, Term]]]()
    for link, queue in links:
        messages = tuple(_without_ends(term_of_data(message)) for message in queue)
        channels.setdefault(term_of_data(link["src"]), set()).add((term_of_data(link["dst"]), messages))
    return TlaFunction(frozenset((source, TlaFunction(frozenset(queues))) for source, queues in channels.items()))


def _without_ends(message: Term) -> Term:
    assert isinstance(message, TlaRecord)
    return TlaRecord(message.tag, tuple(field for field in message.fields if field[0] not in ("src", "dst")))


def printed(term: Term) -> str:
    """A node, a name or a tuple of them as text."""
    return ", ".join(map(printed, term)) if isinstance(term, tuple) else str(term)
