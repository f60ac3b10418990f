"""The same function in other shapes. A specification has one of pairs where a model has a map in a map, and may leave
out arguments at which the model's value never changes."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping

from quorate.analyses.diff.tla.tlc_values import TlaFunction, Value
from quorate.analyses.diff.tla.to_tlc_values import Term


def alike(values: Collection[Value], terms: Collection[Term]) -> Mapping[Term, Term]:
    """The values that a variable of the model has, with the shape that those of the specification have."""
    width = {len(key) if isinstance(key, tuple) else 1 for one in values for key in _arguments(one)}
    deep = width.pop() if len(width) == 1 else 1
    if deep < 2 or any(isinstance(key, tuple) for one in terms for key in _arguments(one)):
        return {term: term for term in terms}
    return {term: _flat(term, deep) for term in terms}


def _arguments(value: Value | Term) -> Iterable[Term]:
    return [key for key, _ in value] if isinstance(value, TlaFunction) else ()


def _flat(term: Term, deep: int) -> Term:
    """A function of functions as one of tuples; itself where it is none."""
    if not isinstance(term, TlaFunction):
        return term
    pairs: list[tuple[tuple[Term, ...], Term]] = [((key,), item) for key, item in term]
    for _ in range(deep - 1):
        inner = [(keys, item) for keys, item in pairs if isinstance(item, TlaFunction)]
        if len(inner) < len(pairs):
            return term
        pairs = [((*keys, key), value) for keys, item in inner for key, value in item]
    return TlaFunction(frozenset(pairs))


def never_changing(theirs: Collection[Term], ours: Collection[Term]) -> frozenset[Term]:
    """The arguments that the specification leaves out, and at which the model always has the same value."""
    if not all(isinstance(one, TlaFunction) for one in (*theirs, *ours)):
        return frozenset()
    known = {key for one in theirs for key in _arguments(one)}
    found = dict[Term, set[Term]]()
    for one in ours:
        assert isinstance(one, TlaFunction)
        for key, item in one:
            if key not in known:
                found.setdefault(key, set()).add(item)
    return frozenset(key for key, items in found.items() if len(items) == 1)


def without(term: Term, left_out: frozenset[Term]) -> Term:
    """A function without some of its arguments."""
    if not left_out or not isinstance(term, TlaFunction):
        return term
    return TlaFunction(frozenset((key, item) for key, item in term if key not in left_out))
