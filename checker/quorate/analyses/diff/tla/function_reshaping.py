"""Reshaping of a model's maps to match a specification's functions.

A specification may use a function of tuples where the model nests maps, and may omit keys whose value is constant.
"""

from collections.abc import Collection, Iterable, Mapping

from quorate.analyses.diff.tla.tlc_values import TlaFunction, TlaValue
from quorate.analyses.diff.tla.to_tlc_values import Term


def match_function_shape(spec_values: Collection[TlaValue], terms: Collection[Term]) -> Mapping[Term, Term]:
    """Map each value of a model variable to its uncurried form if the specification uses functions of tuples."""
    arities = {len(key) if isinstance(key, tuple) else 1 for value in spec_values for key in _domain(value)}
    arity = arities.pop() if len(arities) == 1 else 1
    if arity < 2 or any(isinstance(key, tuple) for value in terms for key in _domain(value)):
        return {term: term for term in terms}
    return {term: _uncurry(term, arity) for term in terms}


def _domain(value: TlaValue | Term) -> Iterable[Term]:
    return [key for key, _ in value] if isinstance(value, TlaFunction) else ()


def _uncurry(term: Term, arity: int) -> Term:
    """Convert nested functions to one function of `arity`-tuples. Return any other term unchanged."""
    if not isinstance(term, TlaFunction):
        return term
    pairs: list[tuple[tuple[Term, ...], Term]] = [((key,), item) for key, item in term]
    for _ in range(arity - 1):
        inner = [(keys, item) for keys, item in pairs if isinstance(item, TlaFunction)]
        if len(inner) < len(pairs):
            return term
        pairs = [((*keys, key), value) for keys, item in inner for key, value in item]
    return TlaFunction(frozenset(pairs))


def constant_extra_keys(spec_terms: Collection[Term], model_terms: Collection[Term]) -> frozenset[Term]:
    """Return the map keys that occur only in the model and have the same value in every state."""
    if not all(isinstance(term, TlaFunction) for term in (*spec_terms, *model_terms)):
        return frozenset()
    spec_keys = {key for term in spec_terms for key in _domain(term)}
    values = dict[Term, set[Term]]()
    for term in model_terms:
        assert isinstance(term, TlaFunction)
        for key, item in term:
            if key not in spec_keys:
                values.setdefault(key, set()).add(item)
    return frozenset(key for key, items in values.items() if len(items) == 1)


def drop_keys(term: Term, keys: frozenset[Term]) -> Term:
    """Remove keys from a function's domain. Return any other term unchanged."""
    if not keys or not isinstance(term, TlaFunction):
        return term
    return TlaFunction(frozenset((key, item) for key, item in term if key not in keys))
