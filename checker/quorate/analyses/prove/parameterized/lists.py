"""Operations on lists that are encoded by their elements: concatenation, choice, pairs and the best tuple."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import z3

from quorate.analyses.prove.parameterized import refusals, sequences
from quorate.analyses.prove.parameterized.extrema import extremum, first_element
from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.unordered_comprehensions import (
    POSITION_ORDER,
    ElementShape,
    IterationOrder,
    UnorderedList,
    nested_order,
)
from quorate.analyses.prove.parameterized.values import SymbolicSeq, Value, equal_terms, fresh_var, ite
from quorate.language.types import EnumType, NodeType, SeqType, Type
from quorate.smt.terms import BoolTerm, IntTerm, and_, int_lt, not_, or_

AnyList = SymbolicSeq | UnorderedList


@dataclass(frozen=True)
class NodeIndexedSeq(SymbolicSeq):
    """A list with one item for each ordered `node`, so that a count of its items is a count of nodes."""

    node: NodeType


def as_elements(theory: ModelTheory, items: AnyList) -> UnorderedList:
    """Return the elements of any list, in its order."""
    if isinstance(items, UnorderedList):
        return items
    shapes: list[ElementShape]
    if isinstance(items.length, int):
        # Unroll, because no trigger would make z3 instantiate an index variable.
        shapes = [([], True, items.at(index), 1) for index in range(items.length)]
    elif isinstance(items, NodeIndexedSeq):
        shapes = [(nodes, guard, items.at(node), 1) for nodes, guard, node in theory.encoding(items.node).shapes()]
    else:
        index = fresh_var("place", z3.IntSort())
        shapes = [([index], sequences.in_bounds(items, index), items.at(index), 1)]
    return UnorderedList(tuple(shapes), POSITION_ORDER)


def concatenate(theory: ModelTheory, first: AnyList, second: AnyList) -> AnyList:
    if isinstance(first, SymbolicSeq) and isinstance(second, SymbolicSeq):
        return sequences.concatenate(first, second)
    parts = as_elements(theory, first), as_elements(theory, second)
    return UnorderedList(parts[0].shapes + parts[1].shapes, _joint_order(parts, "then"))


def choose_list(theory: ModelTheory, test: BoolTerm, then: AnyList, otherwise: AnyList) -> UnorderedList:
    """Return `then if test else otherwise`. A common prefix, as before a conditional `append`, needs no test."""
    parts = as_elements(theory, then), as_elements(theory, otherwise)
    pairs = zip(parts[0].shapes, parts[1].shapes, strict=False)
    shapes = [shape for shape, _ in itertools.takewhile(lambda pair: pair[0] is pair[1], pairs)]
    shared = len(shapes)
    for condition, part in zip((test, not_(test)), parts, strict=True):
        shapes += [(bound, and_(condition, guard), item, copies) for bound, guard, item, copies in part.shapes[shared:]]
    return UnorderedList(tuple(shapes), _joint_order(parts, f"after {shared} or else"))


def _joint_order(parts: tuple[UnorderedList, ...], connective: str) -> IterationOrder:
    name = f" {connective} ".join(f"({len(part.shapes)} of {part.order.name})" for part in parts)
    is_encoded = all(part.order.is_encoded for part in parts)
    return IterationOrder(name, is_encoded, all(part.order.is_fixed for part in parts))


# -- pairs


def pairs_of(theory: ModelTheory, items: UnorderedList, *, in_both_orders: bool) -> UnorderedList:
    """Return `permutations(items, 2)` if `in_both_orders`, or else `combinations(items, 2)`."""
    if not in_both_orders and not items.order.is_encoded:
        raise refusals.ORDER_IN_PAIR.error()
    shapes: list[ElementShape] = []
    lefts = enumerate(items.elements(theory))
    rights = enumerate(items.elements(theory))
    for (i, (xs, in_left, left, left_copies)), (j, (ys, in_right, right, copies)) in itertools.product(lefts, rights):
        is_same = and_(*map(equal_terms, xs, ys)) if i == j else False
        if not in_both_orders:
            # A collection with an encoded order has no duplicates.
            is_pair, copies = _precedes(xs, ys) if i == j else i < j, 1
        elif isinstance(copies, int) and copies == 1:
            is_pair, copies = not_(is_same), left_copies
        else:
            is_pair = or_(not_(is_same), int_lt(1, copies))
            copies = left_copies * ite(is_same, copies - 1, copies)
        if is_pair is not False:
            shapes.append(([*xs, *ys], and_(in_left, in_right, is_pair), sequences.sequence_of([left, right]), copies))
    # The first pair is not always that of the first variables that satisfy the guard: in a bag, they may be equal.
    order = nested_order([items.order, items.order], shapes)
    return UnorderedList(tuple(shapes), IterationOrder(f"pairs of {order.name}", order.is_encoded, order.is_encoded))


def _precedes(xs: list[Any], ys: list[Any]) -> BoolTerm:
    """Compare two tuples of integers lexicographically."""
    result: BoolTerm = False
    for x, y in reversed(list(zip(xs, ys, strict=True))):
        result = or_(int_lt(x, y), and_(equal_terms(x, y), result))
    return result


# -- the best tuple


def best_tuple(theory: ModelTheory, items: UnorderedList, kind: Type, *, is_min: bool) -> Value:
    """Return the smallest or largest tuple in a list that may have one. The best value of each item in turn narrows the
    candidates, until only equal tuples remain."""
    candidates = list(items.elements(theory))
    rows = [list(_numbers(theory, item, kind)) for _, _, item, _ in candidates]
    if len(set(map(_structure, (item for _, _, item, _ in candidates)))) > 1:
        raise refusals.SEQUENCE_EXTREMUM.error()
    for column in zip(*rows, strict=True):
        numbers = [(bound, guard, number) for (bound, guard, _, _), number in zip(candidates, column, strict=True)]
        best = extremum(theory, numbers, None, is_min=is_min)
        candidates = [
            (bound, and_(guard, equal_terms(number, best)), item, copies)
            for (bound, guard, item, copies), number in zip(candidates, column, strict=True)
        ]
    # Any order finds one of the equal tuples.
    order = items.order if items.order.is_fixed else IterationOrder("any", is_encoded=False)
    return first_element(theory, UnorderedList(tuple(candidates), order))


def _parts(value: Value) -> list[Value] | None:
    """Return the items of a tuple or record, or None for a scalar."""
    if isinstance(value, SymbolicSeq | UnorderedList):
        if not isinstance(value, SymbolicSeq) or not isinstance(value.length, int):
            raise refusals.SEQUENCE_EXTREMUM.error()
        return [value.at(index) for index in range(value.length)]
    return list(value) if isinstance(value, tuple) else None


def _structure(value: Value) -> Any:
    parts = _parts(value)
    return None if parts is None else tuple(map(_structure, parts))


def _numbers(theory: ModelTheory, value: Value, kind: Type) -> Iterator[IntTerm]:
    """Yield the scalars of a nested tuple as integers, in the order in which Python compares them."""
    parts = _parts(value)
    if parts is not None:
        for position, part in enumerate(parts):
            part_type = kind.element if isinstance(kind, SeqType) else kind.parts[position]
            yield from _numbers(theory, part, part_type)
    elif isinstance(kind, EnumType):
        encoding = theory.encoding(kind)
        number = kind.members[0].value
        for rank, member in enumerate(kind.members[1:], start=1):
            number = ite(encoding.equal(value, encoding.literal(rank)), member.value, number)
        yield number
    else:
        yield ite(value, 1, 0) if isinstance(value, bool) or z3.is_bool(value) else value
