"""What leads z3 to the right instance of a hypothesis.

z3 looks at *for all ballots* for those terms that a function in the formula is applied to. If nothing but an inner
quantifier speaks of the ballot, as in *no quorum has voted in it*, there is no such function, and the hypothesis is
never used. So what a question speaks of is `known`, and such a hypothesis is one about what is known. That makes
hypotheses weaker, and nothing else: a proof stays one.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

import z3

from quorate.analyses.prove.parameterized.values import ELEMENT, for_all, fresh, parts


def known(one: Any) -> Any:
    """That a term is one that hypotheses are looked at for."""
    return z3.Function(f"known {one.sort().name()}", one.sort(), z3.BoolSort())(one)


def opened(claims: Sequence[Any]) -> tuple[list[Any], list[Any]]:
    """Claims with a constant for each thing that there is, and what is known then."""
    opening = _Opening()
    made = [opening.without(claim, True) for claim in claims]
    spoken_of = {one.sexpr(): one for one in parts(*made) if _is_thing(one)}
    return made, [known(spoken_of[text]) for text in sorted(spoken_of)]


def _is_thing(one: Any) -> bool:
    """True for a constant, and for what is at a place in a sequence."""
    if not z3.is_app(one) or one.decl().kind() != z3.Z3_OP_UNINTERPRETED or z3.is_bool(one):
        return False
    return one.num_args() == 0 or (one.decl().name().endswith(ELEMENT) and not any(map(z3.is_var, parts(one))))


class _Opening:
    """Puts constants in the place of variables of which there is one for all."""

    def __init__(self) -> None:
        self.made = 0

    def without(self, formula: Any, positive: bool) -> Any:
        """A formula, or what is under a `not`, without the quantifiers that say *there is*."""
        if z3.is_not(formula):
            return z3.Not(self.without(formula.arg(0), not positive))
        if z3.is_and(formula) or z3.is_or(formula):
            inner = [self.without(one, positive) for one in formula.children()]
            return z3.And(inner) if z3.is_and(formula) else z3.Or(inner)
        if z3.is_quantifier(formula) and formula.is_exists() == positive:
            there = [self._witness(formula.var_sort(place)) for place in range(formula.num_vars())]
            return self.without(z3.substitute_vars(formula.body(), *reversed(there)), positive)
        return formula

    def _witness(self, sort: Any) -> Any:
        self.made += 1
        return z3.Const(f"witness {self.made}", sort)


def led(formula: Any, positive: bool = True) -> Any:
    """A hypothesis, or what is under a `not`, whose variables are known where no function would lead to them."""
    if z3.is_not(formula):
        return z3.Not(led(formula.arg(0), not positive))
    if z3.is_and(formula) or z3.is_or(formula):
        inner = [led(one, positive) for one in formula.children()]
        return z3.And(inner) if z3.is_and(formula) else z3.Or(inner)
    if not z3.is_quantifier(formula) or formula.num_patterns() or formula.is_exists() == positive:
        return formula
    variables = [fresh("led", formula.var_sort(place)) for place in range(formula.num_vars())]
    body = led(z3.substitute_vars(formula.body(), *reversed(variables)), positive)
    found = {one.get_id() for one in _reached(body)}
    unless = [z3.Not(known(one)) for one in variables if one.get_id() not in found]
    whole = for_all(variables, z3.Or(*unless, body if positive else z3.Not(body)))
    return whole if positive else z3.Not(whole)


def _reached(formula: Any) -> Iterator[Any]:
    """What functions of the model are applied to, outside of inner quantifiers."""
    todo = [formula]
    while todo:
        one = todo.pop()
        if z3.is_quantifier(one):
            continue
        todo += one.children()
        if z3.is_app(one) and one.decl().kind() == z3.Z3_OP_UNINTERPRETED:
            yield from one.children()
