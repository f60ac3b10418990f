"""The k-th smallest or largest number in a list, `sorted(numbers)[k]`, as in the commit index of a leader.

The result is a Skolem term that is defined by counts: at least k + 1 numbers are as good as it, and at most k are
better. Counts of nodes become quorums, so that the intersection axioms apply.
"""

import itertools
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import z3

from quorate.analyses.prove.parameterized.cardinality import CountExpr, size_of
from quorate.analyses.prove.parameterized.count_arithmetic import compare_numbers
from quorate.analyses.prove.parameterized.sequences import sequence_of
from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.unordered_comprehensions import IterationOrder, UnorderedList
from quorate.analyses.prove.parameterized.values import SymbolicSeq, equal_terms, exists, fresh_var, ite, to_term
from quorate.smt.terms import BoolTerm, IntTerm, and_, int_lt, not_, or_

SORTED_ORDER = IterationOrder("sorted", is_encoded=False, is_fixed=False)
MAX_LITERAL_LENGTH = 5
"""A list with a known length up to this is sorted term by term, so that all its positions are known."""


@dataclass(frozen=True)
class SortedList(UnorderedList):
    is_descending: bool


def sort(items: UnorderedList, *, is_descending: bool) -> SortedList | SymbolicSeq:
    """Return a list of numbers in sorted order."""
    is_literal = all(
        not bound and guard is True and isinstance(n, int) and n == 1 for bound, guard, _, n in items.shapes
    )
    if is_literal and 0 < len(items.shapes) <= MAX_LITERAL_LENGTH:
        numbers = _sort_by_swaps([number for _, _, number, _ in items.shapes])
        return sequence_of(numbers[::-1] if is_descending else numbers)
    match items.shapes:
        case [([variable], _, item, _)] if items.order.is_encoded and not is_descending and variable.eq(to_term(item)):
            # A loop over a set of numbers visits them in ascending order.
            return SortedList(items.shapes, items.order, is_descending)
    return SortedList(items.shapes, SORTED_ORDER, is_descending)


def _sort_by_swaps(numbers: list[IntTerm]) -> list[IntTerm]:
    for first, second in itertools.combinations(range(len(numbers)), 2):
        a, b = numbers[first], numbers[second]
        numbers[first] = ite(int_lt(b, a), b, a)
        numbers[second] = ite(int_lt(b, a), a, b)
    return numbers


def has_rank(theory: ModelTheory, items: UnorderedList, rank: Any) -> BoolTerm:
    """Encode that a list has more than `rank` elements. `rank` is a number or a symbolic count."""
    return compare_numbers(theory, "gt", size_of(theory, _count(theory, items, lambda item: True)), rank)


def ranked_value(theory: ModelTheory, items: UnorderedList, rank: Any, *, from_largest: bool) -> IntTerm:
    """Return the number that `rank` others precede in sorted order, or 0 if there is none."""
    value = fresh_var("ranked", z3.IntSort())

    def is_better(a: IntTerm, b: IntTerm) -> BoolTerm:
        return int_lt(b, a) if from_largest else int_lt(a, b)

    elements = items.elements(theory)
    is_attained = or_(*(exists(bound, and_(guard, equal_terms(value, item))) for bound, guard, item, _ in elements))
    as_good = _count(theory, items, lambda item: not_(is_better(value, item)))
    size = size_of(theory, _count(theory, items, lambda item: True))
    if isinstance(size, CountExpr) or not (isinstance(rank, int) or z3.is_ast(rank)):
        few_are_better = compare_numbers(theory, "le", _count(theory, items, lambda item: is_better(item, value)), rank)
    else:
        # z3 can use a quorum that exists, but rarely the fact that none does.
        no_better = _count(theory, items, lambda item: not_(is_better(item, value)))
        few_are_better = compare_numbers(theory, "ge", no_better, size - rank)
    is_ranked = and_(is_attained, compare_numbers(theory, "gt", as_good, rank), few_are_better)
    # The definition must have a solution even where Python does not evaluate the index.
    is_defined = and_(compare_numbers(theory, "ge", rank, 0), has_rank(theory, items, rank))
    return theory.skolem_term(value, or_(and_(is_defined, is_ranked), and_(not_(is_defined), equal_terms(value, 0))))


def _count(theory: ModelTheory, items: UnorderedList, test: Callable[[IntTerm], BoolTerm]) -> CountExpr:
    elements = items.elements(theory)
    return CountExpr(tuple((bound, and_(guard, test(item)), copies) for bound, guard, item, copies in elements))
