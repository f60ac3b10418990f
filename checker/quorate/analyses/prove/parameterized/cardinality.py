"""How many things there are, compared with a number: the only arithmetic over counts that has a formula."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.analyses.prove.parameterized.signature import World
from quorate.analyses.prove.parameterized.unordered_comprehensions import UNORDERED, Unordered
from quorate.analyses.prove.parameterized.values import (
    equal_terms,
    exists,
    for_all,
    merged,
    open_variables,
    renamed,
    replaced,
    symbols,
    under,
)
from quorate.language.types import NodeType
from quorate.smt.terms import Number, Truth, and_, less, not_, or_
from quorate.smt.values import CannotEncode

Group = tuple[list[Any], Truth, Number]
"""Things that are counted: a variable for each part of one, what must be true of it, and how often it counts."""


@dataclass(frozen=True)
class Count:
    """The number of things in some groups, so many times, and a constant more."""

    groups: tuple[Group, ...]
    more: int = 0
    times: int = 1

    def plus(self, other: Any) -> Count:
        """The sum of a count and another count or a constant."""
        if isinstance(other, Count) and other.groups:
            if not self.groups:
                return other.plus(self)
            if self.times != other.times:
                raise CannotEncode("a sum of counts, of which one is multiplied")
            return Count(self.groups + other.groups, self.more + other.more, self.times)
        if not isinstance(other, int | Count):
            raise CannotEncode("a count is added to a number that is not known")
        return Count(self.groups, self.more + (other if isinstance(other, int) else other.more), self.times)

    def multiplied(self, by: int) -> Count:
        """So many times the count."""
        return Count(self.groups, self.more * by, self.times * by)

    def when(self, condition: Truth) -> Count:
        """The same where a condition holds, and else 0."""
        if condition is True:
            return self
        if self.times != 1:
            raise CannotEncode("a count that is multiplied only in some cases")
        groups = tuple((variables, and_(condition, there), times) for variables, there, times in self.groups)
        return Count((*groups, ([], condition, self.more)) if self.more else groups)

    def summed_over(self, variables: list[Any], there: Truth, copies: Number) -> list[Group]:
        """Return the groups of the sum of this count over a domain whose elements occur `copies` times each."""
        constant = [(variables, there, self.more * copies)] if self.more else []
        factor = copies if self.times == 1 else self.times * copies
        return constant + [
            ([*variables, *inner], and_(there, also), weight * factor) for inner, also, weight in self.groups
        ]


def compared(world: World, operator: str, count: Count, number: Any) -> Truth:
    """A count beside a number: `lt`, `le`, `eq`, `ge` or `gt`."""
    match operator:
        case "ge":
            return at_least(world, count, number)
        case "gt":
            return at_least(world, count, number + 1)
        case "lt":
            return not_(at_least(world, count, number))
        case "le":
            return not_(at_least(world, count, number + 1))
        case "eq":
            return and_(at_least(world, count, number), not_(at_least(world, count, number + 1)))
    raise CannotEncode("arithmetic over how many there are")


def at_least(world: World, count: Count, number: Number) -> Truth:
    """Whether there are at least so many. The number is small, or as many as all nodes, or the size of a quorum."""
    sure, least = world.sizes.sure, number - count.more
    if count.times != 1:
        # twice as many are at least five if they are at least three
        least = (
            (least + (count.times - 1)) // count.times
            if isinstance(least, int)
            else (least + (count.times - 1)) / count.times
        )
    if sure(less(least, 1)):
        return True
    if sure(equal_terms(least, 1)):
        return or_(*(exists(variables, and_(there, less(0, times))) for variables, there, times in count.groups))
    node, inside = _nodes(world, count)
    if node is not None:
        size = world.sizes.size(node)
        if sure(less(size, least)):
            return False
        if sure(equal_terms(size, least)):
            return world.all_nodes(node, inside)
    if sure(equal_terms(least, 2)):
        return not_(_at_most_one(count))
    if node is not None:
        number = world.totals.how_many(node, inside) if _is_reckoned(world, node, least) else None
        return world.some_quorum(node, least, inside) if number is None else not_(less(number, least))
    return not_(less(as_number(world, Count(count.groups)), least))


def _is_reckoned(world: World, node: NodeType, least: Number) -> bool:
    """Whether a number has nothing to do with how many nodes there are. Else it may be that of a quorum, which z3 gets
    along with better than with numbers."""
    size = world.sizes.size(node)
    return not symbols(least).keys() & symbols(size).keys() and not world.sizes.sure(less(size, least + least))


def _nodes(world: World, count: Count) -> tuple[NodeType | None, Callable[[Any], Truth]]:
    """The node type whose nodes are counted, each once, and whether one is."""
    if len(count.groups) != 1:
        return None, bool
    (variables, there, times), *_ = count.groups
    if len(variables) != 1 or not isinstance(times, int) or times != 1:
        return None, bool
    return world.node_of(variables[0]), lambda one: replaced(there, [(variables[0], one)])


def _at_most_one(count: Count) -> Truth:
    """No group has a thing that counts twice, and no two things, of one group or of two, are there at once."""
    claims: list[Truth] = []
    for place, (variables, there, times) in enumerate(count.groups):
        claims.append(for_all(variables, under(there, less(times, 2))))
        for other, (others, also, often) in enumerate(count.groups[place:], place):
            copies, pairs = renamed(others)
            both = and_(there, less(0, times), replaced(also, pairs), less(0, replaced(often, pairs)))
            same = and_(*map(equal_terms, variables, copies)) if other == place else False
            claims.append(for_all([*variables, *copies], under(both, same)))
    return and_(*claims)


def as_number(world: World, value: Any) -> Any:
    """Return a value in a form that can be stored: a count becomes a number. Raises CannotEncode if there is none."""
    if isinstance(value, Unordered):
        raise CannotEncode(UNORDERED)
    if not isinstance(value, Count):
        return value
    if value.times != 1:
        return value.times * as_number(world, Count(value.groups)) + value.more
    total: Any = value.more
    for variables, there, times in value.groups:
        total = total + summed(world, variables, there, times)
    return total


def summed(world: World, variables: list[Any], there: Truth, share: Number) -> Number:
    """The sum of a number that some things have."""
    if not variables:
        return merged(there, share, 0)
    node = world.node_of(variables[0]) if len(variables) == 1 else None
    if node is not None and not open_variables(share):
        many = world.totals.how_many(node, lambda one: replaced(there, [(variables[0], one)]))
        total = None if many is None else many * share
    else:
        total = world.totals.sum_of(variables, there, share)
    if total is None:
        raise CannotEncode("a number of things, or their sum, that differs from one turn to the next")
    return total


def things(shapes: Sequence[tuple[list[Any], Truth, Any]]) -> Count:
    """The number of all things of some shapes, each of which counts once."""
    return Count(tuple((variables, there, 1) for variables, there, _ in shapes))
