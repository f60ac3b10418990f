"""The finite iterators of `itertools`, as the clauses of a comprehension."""

from __future__ import annotations

import ast
import itertools
from dataclasses import dataclass
from typing import Any

from quorate.compiler import ir
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.collections import length_limit, length_of
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.python_containers import tag_native
from quorate.compiler.lowering.scope import Lowered, StaticValue
from quorate.compiler.lowering.values import hoist, lower_value
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import IntType, SeqType, Type

POSITION_TESTS = {
    itertools.combinations: "EARLIER < LATER",
    itertools.combinations_with_replacement: "EARLIER <= LATER",
    itertools.permutations: "EARLIER != LATER",
    itertools.pairwise: "EARLIER + 1 == LATER",
}
"""For each function that selects from one iterable, the relation between the positions of two selected items."""
COMBINATORS = (*POSITION_TESTS, itertools.product)
MAX_WIDTH = 4


@dataclass(frozen=True)
class NestedClauses:
    """Clauses that run after `setup`, and the `items` of the tuple that each iteration yields."""

    setup: list[ir.Assign]
    clauses: list[ast.comprehension]
    items: list[ast.expr]


def called_combinator(ctx: LoweringContext, node: ast.expr) -> Any:
    """Return the member of `COMBINATORS` that `node` calls, or None."""
    match node:
        case ast.Call(ast.Name(root) | ast.Attribute(ast.Name(root)) as function) if root not in ctx.scope.names:
            if isinstance(function, ast.Attribute) and ctx.lower(function.value) != StaticValue(itertools):
                return None
            callee = ctx.lower(function)
            return next((known for known in COMBINATORS if callee == StaticValue(known)), None)
    return None


def expand_combinator(ctx: LoweringContext, call: ast.Call) -> NestedClauses:
    function = called_combinator(ctx, call)
    nest = NestedClauses([], [], [])
    match function, call.args, call.keywords:
        case itertools.product, [_, *_], []:
            _add_product(ctx, nest, call.args)
        case itertools.product, [_, *_], [ast.keyword("repeat", count)]:
            _add_product(ctx, nest, call.args * _width(ctx, count))
        # Unlike the others, `pairwise` would run a generator between the iterations.
        case itertools.pairwise, [source], [] if not isinstance(source, ast.GeneratorExp):
            _add_selection(ctx, nest, function, source, 2)
        case _, [source, count], [] if function is not itertools.pairwise:
            _add_selection(ctx, nest, function, source, _width(ctx, count))
        case _:
            hint = "write product(a, b), pairwise(items), combinations(items, 2) or permutations(items, 2)"
            raise ctx.error("Q210", f"{function.__name__} does not support these arguments", call, hint, is_limit=True)
    return nest


def lower_pairs(ctx: LoweringContext, call: ast.expr) -> ir.Expr | None:
    """Lower `combinations(items, 2)` or `permutations(items, 2)` to a list, if the model has free parameters.

    Return None for any other iterable. A proof cannot read a filtered list by position, as `expand_combinator` does.
    """
    function = called_combinator(ctx, call) if ctx.has_free_parameters else None
    match call:
        case ast.Call(_, [source, count], []) if function in (itertools.combinations, itertools.permutations):
            if _width(ctx, count) != 2 or (function is itertools.permutations and _is_type(ctx, source)):
                return None
            items = lower_value(ctx, desugar.call_builtin(list, source))
            assert isinstance(items.type, SeqType)
            pair = tag_native(tuple, SeqType(items.type.element, 2), items.type.element)
            pairs = tag_native(list, SeqType(pair, length_limit(ctx, items.type.max_len**2)), pair)
            return ir.Operate(pairs, function.__name__, (items,), ctx.proof_site(call))
    return None


def _width(ctx: LoweringContext, node: ast.expr) -> int:
    match lower_value(ctx, node):
        case ir.Const(IntType(), int(width), None) if 1 <= width <= MAX_WIDTH:
            return width
    hint = "for a quorum, declare Group = Set(Server), iterate over self.Group and test the length"
    raise ctx.error(
        "Q210", f"the length of the tuples must be a literal from 1 to {MAX_WIDTH}", node, hint, is_limit=True
    )


def _add_product(ctx: LoweringContext, nest: NestedClauses, sources: list[ast.expr]) -> None:
    for source in sources:
        pool = source if _is_type(ctx, source) else _bind(ctx, _listed(ctx, nest, source), source)
        nest.items.append(_add_clause(ctx, nest, pool, None))


def _add_selection(ctx: LoweringContext, nest: NestedClauses, function: Any, source: ast.expr, width: int) -> None:
    test = POSITION_TESTS[function]
    if function is itertools.permutations and _is_type(ctx, source):
        # The values of a type are distinct. Without positions, symmetry reduction and proofs still apply.
        nest.items.extend(_add_clause(ctx, nest, source, test) for _ in range(width))
        return
    pool = _listed(ctx, nest, source)
    values: dict[str, Lowered] = {"POOL": pool, "RANGE": StaticValue(range), "SIZE": length_of(ctx, pool)}
    parts = {name: _bind(ctx, value, source) for name, value in values.items()}
    for _ in range(width):
        position = _add_clause(ctx, nest, parse_expr("RANGE(SIZE)", source, parts), test)
        nest.items.append(parse_expr("POOL[I]", source, {**parts, "I": position}))


def _add_clause(ctx: LoweringContext, nest: NestedClauses, source: ast.expr, test: str | None) -> ast.expr:
    name = _new_name(ctx, source)
    tests = [parse_expr(test, source, {"EARLIER": outer.target, "LATER": name}) for outer in nest.clauses if test]
    nest.clauses.append(ast.comprehension(name, source, tests, 0))
    return name


def _is_type(ctx: LoweringContext, source: ast.expr) -> bool:
    lowered = ctx.lower(source) if isinstance(source, ast.Attribute) else None
    return isinstance(lowered, StaticValue) and isinstance(lowered.value, Type)


def _listed(ctx: LoweringContext, nest: NestedClauses, source: ast.expr) -> ir.Expr:
    return hoist(ctx, lower_value(ctx, desugar.call_builtin(list, source)), nest.setup)


def _bind(ctx: LoweringContext, value: Lowered, location: ast.expr) -> ast.expr:
    name = _new_name(ctx, location)
    ctx.scope.names[name.id] = value
    return name


def _new_name(ctx: LoweringContext, location: ast.expr) -> ast.Name:
    """Return a name that is no identifier, and so cannot clash with the user's."""
    return ast.copy_location(ast.Name(f"item {ctx.new_label()}", ast.Load()), location)
