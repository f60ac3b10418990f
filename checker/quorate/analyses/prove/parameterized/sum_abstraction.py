"""Totals over any number of nodes or messages, as numbers that can be reckoned with: how many nodes have something in
common, and the sum of what each has. *What is not free is in use. No money is lost.*

z3 knows no such numbers. It is told what is true of any: what is nowhere larger has no larger total, and if two things
that are summed up differ at one node or two, so do their totals.
"""

from __future__ import annotations

import hashlib
import itertools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias

import z3

from quorate.analyses.prove.parameterized.instantiation_hints import known
from quorate.analyses.prove.parameterized.scalar_encodings import FactsOfKinds
from quorate.analyses.prove.parameterized.values import (
    equal_terms,
    exists,
    for_all,
    for_all_in,
    fresh,
    merged,
    numbered,
    open_variables,
    parts,
    term,
    under,
)
from quorate.language.types import NodeType
from quorate.smt.terms import Number, Truth, and_, not_, or_, truth

Share: TypeAlias = Any
"""What a thing adds to a total: a number, or whether it counts."""


@dataclass(frozen=True)
class Total:
    """A total over all things that are told by values of some sorts: a constant, and the share of a thing."""

    number: Any
    sorts: tuple[Any, ...]
    share: Callable[..., Share]
    counts: bool


class Totals:
    """The totals that a model's formulas speak of."""

    def __init__(self, world: FactsOfKinds) -> None:
        self.world = world
        self.known: dict[str, Total] = {}

    def how_many(self, node: NodeType, inside: Callable[[Any], Truth]) -> Any | None:
        """The number of nodes of which something is true; None if it depends on what a formula goes through."""
        one, size = fresh("one", self.world.of(node).sort()), term(self.world.sizes.size(node))
        any_one = truth(self.world.of(node).inside(one))
        those = truth(and_(any_one, inside(one)))
        total = self._total([one], those)
        if total is not None:
            everybody = truth(for_all([one], under(any_one, those)))
            self.world.note(and_(total <= size, truth(total == size) == everybody), total.decl())
        return total

    def sum_of(self, things: Sequence[Any], there: Truth, share: Number) -> Any | None:
        """The sum of what each thing has that is there, told by some variables; None as above."""
        return self._total(things, term(merged(there, share, 0)))

    def _total(self, things: Sequence[Any], share: Share) -> Any | None:
        if any(not any(other.eq(one) for one in things) for other in open_variables(share)):
            return None
        same = z3.substitute(share, *zip(things, numbered(things), strict=True))
        sorts = tuple(one.sort() for one in things)
        text = f"{sorts} {same.sexpr()}"
        name = f"total {hashlib.sha256(text.encode()).hexdigest()[:16]}"
        if name not in self.known:
            total = Total(
                z3.Int(name), sorts, lambda *others: z3.substitute(share, *zip(things, others, strict=True)),
                z3.is_bool(share),
            )  # fmt: skip
            self._describe(total)
            for other in self.known.values():
                if other.sorts == sorts and other.counts == total.counts:
                    self._compare(*sorted((total, other), key=lambda one: str(one.number)))
            self.known[name] = total
        return self.known[name].number

    # -- what is true of any total

    def _describe(self, total: Total) -> None:
        """Note what is true of one total."""
        number, share, note = total.number, total.share, self.world.note
        one, other = _things("one", total), _things("other", total)
        if total.counts:
            both = and_(share(*one), share(*other))
            note(number >= 0, number.decl())
            note(truth(number > 0) == truth(exists(one, share(*one))), number.decl())
            note(truth(number < 2) == truth(for_all([*one, *other], under(both, _same(one, other)))), number.decl())
        else:
            no_more = for_all_in([known(part) for part in one], one, share(*one) <= number)
            note(under(for_all(one, share(*one) >= 0), no_more), number.decl())
            note(under(for_all(one, equal_terms(share(*one), 0)), equal_terms(number, 0)), number.decl())
        if len(one) > 1:
            # a message may be sent with a plain number
            for written in filter(z3.is_int_value, parts(share(*one))):
                note(known(written), number.decl())

    def _compare(self, a: Total, b: Total) -> None:
        """Note how two totals compare, if what is summed up does."""
        about, one = (a.number.decl(), b.number.decl()), _things("one", a)
        for few, many in itertools.permutations((a, b)):
            smaller = under(few.share(*one), many.share(*one)) if a.counts else few.share(*one) <= many.share(*one)
            self.world.note(under(for_all(one, smaller), few.number <= many.number), *about)
        same = truth(a.share(*one) == b.share(*one))
        # only where a question speaks of the things: each other one would bring up another
        for at_once in (1, 2) if len(one) == 1 else (1,):
            here = [_things("here", a) for _ in range(at_once)]
            elsewhere = for_all(one, or_(*(_same(one, place) for place in here), same))
            more = sum(_number(a.share(*place)) - _number(b.share(*place)) for place in here)
            apart = not_(_same(*here)) if at_once == 2 else True
            differ = under(and_(apart, elsewhere), a.number - b.number == more)
            places = list(itertools.chain(*here))
            self.world.note(for_all_in([known(part) for part in places], places, differ), *about)


def _things(name: str, total: Total) -> list[Any]:
    return [fresh(name, sort) for sort in total.sorts]


def _same(one: Sequence[Any], other: Sequence[Any]) -> Truth:
    return and_(*map(equal_terms, one, other))


def _number(share: Share) -> Number:
    """What a share adds to a total."""
    return term(merged(share, 1, 0)) if z3.is_bool(share) else share
