"""Sequences of any length: what is at a place of a new one is said by what is at places of the old ones."""

from __future__ import annotations

from typing import Any

from quorate.analyses.prove.parameterized.values import AnySequence, Value, equal_terms, merged, term
from quorate.language.types import IntType, Type
from quorate.smt.terms import Number, Truth, and_, less, not_
from quorate.smt.type_encodings import ends


def plus(a: Number, b: Number) -> Number:
    """The sum of two numbers. z3 does not look at a hypothesis about `place + 0` when a question is about a place."""
    if _is_zero(a) or _is_zero(b):
        return b if _is_zero(a) else a
    return a + b if isinstance(a, int) and isinstance(b, int) else term(a) + term(b)


def minus(a: Number, b: Number) -> Number:
    """The difference of two numbers."""
    if _is_zero(b):
        return a
    return a - b if isinstance(a, int) and isinstance(b, int) else term(a) - term(b)


def within(row: AnySequence, place: Number) -> Truth:
    """Whether a sequence has something at a place."""
    return and_(not_(less(place, 0)), less(place, row.length))


def position(row: AnySequence, index: Number, kind: Type) -> Number:
    """A Python index as a place. It may count from the end, unless its type says otherwise: then z3 sees at once which
    place is meant."""
    if _is_positive(kind):
        return index
    return merged(less(index, 0), plus(index, row.length), index)


def listed(items: list[Value]) -> AnySequence:
    """A sequence of known length, which has something at all."""

    def at(place: Any) -> Value:
        found = items[-1]
        for number, item in reversed(list(enumerate(items[:-1]))):
            found = merged(equal_terms(place, number), item, found)
        return found

    return AnySequence(len(items), at)


def concatenated(a: AnySequence, b: AnySequence) -> AnySequence:
    """One sequence behind another."""

    def at(place: Any) -> Value:
        return merged(less(place, a.length), a.at(place), b.at(minus(place, a.length)))

    return AnySequence(plus(a.length, b.length), at)


def appended(row: AnySequence, item: Value) -> AnySequence:
    """A sequence with an element more."""
    return AnySequence(plus(row.length, 1), lambda place: merged(equal_terms(place, row.length), item, row.at(place)))


def popped(row: AnySequence, taken: Number) -> AnySequence:
    """A sequence without the element at a place."""
    return AnySequence(
        minus(row.length, 1), lambda place: merged(less(place, taken), row.at(place), row.at(plus(place, 1)))
    )


def placed(row: AnySequence, where: Number, item: Value) -> AnySequence:
    """A sequence with another element at a place."""
    return AnySequence(row.length, lambda place: merged(equal_terms(place, where), item, row.at(place)))


def sliced(row: AnySequence, start: Number | None, stop: Number | None) -> AnySequence:
    """A part of a sequence between two places within it."""
    first, last = 0 if start is None else start, row.length if stop is None else stop
    length = minus(last, first)
    return AnySequence(merged(less(length, 0), 0, length), lambda place: row.at(plus(place, first)))


def clamped(row: AnySequence, bound: Number, kind: Type) -> Number:
    """The end of a slice as a place in a sequence, as Python has it."""
    place = position(row, bound, kind)
    if not _is_positive(kind):
        place = merged(less(place, 0), 0, place)
    return merged(less(row.length, place), row.length, place)


def _is_zero(number: Number) -> bool:
    return isinstance(number, int) and number == 0


def _is_positive(kind: Type) -> bool:
    return isinstance(kind, IntType) and ends(kind)[0] >= 0
