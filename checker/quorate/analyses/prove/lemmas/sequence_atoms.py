"""Conditions on sequences: on what is at a place in one, on its first element, and on two of them side by side."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence

from quorate.analyses.prove.lemmas.bound_variables import BoundNames
from quorate.analyses.prove.lemmas.integer_sorts import DeclaredSeq
from quorate.language.types import IntType, RecordType, Type


def about_sequences(
    bound: BoundNames, rows: Sequence[tuple[str, DeclaredSeq]], *, rich: bool
) -> Iterator[tuple[str, float]]:
    """Conditions on the sequences in some cells, each with its weight. They also speak of the element before a place
    if they are `rich`, or if the model hands places around."""
    for text, kind in rows:
        yield from ((one, 1.0) for one in _about_whole(bound, text, kind))
        for place in bound.places(kind):
            yield f"{place} < len({text})", 1.0
            yield from ((one, 1.0) for one in _about_place(bound, f"{place} < len({text})", f"{text}[{place}]", kind))
            if rich or not bound.is_only_a_place(place):
                before = _about_place(bound, f"0 < {place} <= len({text})", f"{text}[{place} - 1]", kind)
                yield from ((one, 1.5) for one in before)
    for (a, row), (b, longer) in itertools.permutations(rows, 2):
        if row.element == longer.element:
            yield f"{a} == {b}[:len({a})]", 1.5


def _about_whole(bound: BoundNames, text: str, kind: DeclaredSeq) -> Iterator[str]:
    yield from (f"len({text}) > 0 and {text}[0] == {value}" for value in bound.values(kind.element))
    if isinstance(kind.element, IntType):
        yield f"all({text}[other] < {text}[one] for one in range(len({text})) for other in range(one))"
        yield f"all({text}[one] == {text}[0] + one for one in range(len({text})))"


def _about_place(bound: BoundNames, is_there: str, element: str, kind: DeclaredSeq) -> Iterator[str]:
    for cell, part in _parts(element, kind.element):
        yield from (f"{is_there} and {cell} == {value}" for value in bound.values(part) if f"[{value}" not in cell)


def _parts(text: str, kind: Type) -> Iterator[tuple[str, Type]]:
    """A value, and the fields of a record."""
    yield text, kind
    if isinstance(kind, RecordType):
        yield from ((f"{text}.{name}", part) for name, part in kind.fields.items())
