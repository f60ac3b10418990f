"""The finite iterators of `itertools`, as the clauses of a comprehension."""

import ast
import itertools
from dataclasses import dataclass
from typing import Any

from quorate.compiler import ir
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.coercion import BOOL, int_bounds
from quorate.compiler.lowering.collections import length_limit, length_of
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.dropped_operands import keep_errors
from quorate.compiler.lowering.equality import equals
from quorate.compiler.lowering.python_containers import tag_native
from quorate.compiler.lowering.scope import Lowered, StaticValue
from quorate.compiler.lowering.values import convert, hoist, lower_value
from quorate.compiler.speculation_safety import may_fail
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import IntType, NodeType, SeqType, SetType, Type

POSITION_TESTS = {
    itertools.combinations: "EARLIER < LATER",
    itertools.combinations_with_replacement: "EARLIER <= LATER",
    itertools.permutations: "EARLIER != LATER",
    itertools.pairwise: "EARLIER + 1 == LATER",
}
"""For each function that selects from one iterable, the relation between the positions of two selected items."""
COMBINATORS = (*POSITION_TESTS, itertools.product)
MAX_WIDTH = 4
MAX_COMBINATION_WIDTH = 5
"""Each item is one nested loop. LLVM's optimizer can be slow for six such loops, and crash for seven."""
QUORUM_HINT = "for a quorum, declare Group = Set(Server), iterate over self.Group and test the length"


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
            if ctx.span(source) in ctx.generator_calls:
                raise ctx.unsupported(source, "a generator here", "wrap it in list(...)", "Q403", is_limit=True)
        case _, [source, count], [] if function is not itertools.pairwise:
            _add_selection(ctx, nest, function, source, _width(ctx, count, function))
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
            if _width(ctx, count, function) != 2 or (function is itertools.permutations and _is_type(ctx, source)):
                return None
            items = lower_value(ctx, desugar.call_builtin(list, source))
            assert isinstance(items.type, SeqType)
            pair = tag_native(tuple, SeqType(items.type.element, 2), items.type.element)
            pairs = tag_native(list, SeqType(pair, length_limit(ctx, items.type.max_len**2)), pair)
            return ir.Operate(pairs, function.__name__, (items,), ctx.proof_site(call))
    return None


def has_free_length(ctx: LoweringContext, call: ast.expr) -> bool:
    """Return True for `combinations(items, k)` in a proof for any size, if `k` has several values."""
    match call:
        case ast.Call(_, [_, count], []) if ctx.has_free_parameters:
            kind = lower_value(ctx, count).type if called_combinator(ctx, call) is itertools.combinations else None
            return isinstance(kind, IntType) and kind.lo < kind.hi
    return False


def lower_subsets(ctx: LoweringContext, call: ast.Call, setup: list[ir.Assign]) -> tuple[list[ir.Loop], ir.Expr]:
    """Lower `combinations(nodes, k)` to the loops over the subsets of size `k`, and the tuple of a subset's nodes.

    Python lists the subsets in another order. For any number of nodes, a proof covers every order. For a fixed number
    the subsets count as Python sets, so code that depends on their order is refused.
    """
    source, count = call.args
    pool = ctx.lower(source)
    nodes = pool.value if isinstance(pool, StaticValue) else None
    if isinstance(pool, ir.Expr) and isinstance(pool.type, SetType):
        nodes = pool.type.element
    if not isinstance(nodes, NodeType):
        raise ctx.unsupported(
            count, "a free length of combinations of this iterable", QUORUM_HINT, "Q210", is_limit=True
        )
    kind = SetType(nodes) if nodes.is_parametric else tag_native(frozenset, SetType(nodes), nodes)
    subset = ir.Local(kind, ctx.new_slot(kind))
    tests: list[ir.Expr] = []
    if isinstance(pool, ir.Expr):
        tests.append(ir.Operate(BOOL, "subset", (subset, keep_errors(ctx, convert(ctx, pool, kind, source), setup))))
    size = lower_value(ctx, count)
    lo, hi = int_bounds(size.type)
    # A negative length is a runtime error.
    keep_errors(ctx, convert(ctx, size, IntType(0, max(0, hi)), count) if lo < 0 else size, setup)
    tests.append(equals(ctx, length_of(ctx, subset), size, call))
    loop = ir.Loop(subset.slot, ir.AllOf(kind), (), tuple(tests))
    return [loop], lower_value(ctx, desugar.call_builtin(tuple, _bind(ctx, subset, call)))


def _width(ctx: LoweringContext, node: ast.expr, function: Any = None) -> int:
    width = lower_value(ctx, node)
    match width:
        case ir.Const(IntType(), int(literal), None) if 1 <= literal <= MAX_WIDTH:
            return literal
    if function is not itertools.combinations:
        message = f"the length of the tuples must be a literal from 1 to {MAX_WIDTH}"
    elif (length := _only_value(width)) is not None and 0 <= length <= MAX_COMBINATION_WIDTH:
        return length
    else:
        message = f"the length of the tuples must be at most {MAX_COMBINATION_WIDTH}, and depend only on parameters"
    raise ctx.error("Q210", message, node, QUORUM_HINT, is_limit=True)


def _only_value(number: ir.Expr) -> int | None:
    kind = number.type
    return kind.lo if isinstance(kind, IntType) and kind.lo == kind.hi and not may_fail(number) else None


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
    if function is itertools.permutations and (members := _as_set(ctx, source)) is not None:
        # The elements of a set are distinct too, and have no positions.
        name = _bind(ctx, hoist(ctx, members, nest.setup), source)
        nest.items.extend(_add_clause(ctx, nest, name, test) for _ in range(width))
        return
    pool = _listed(ctx, nest, source)
    if function is itertools.combinations and isinstance(pool, ir.Local):
        ctx.combination_pools.add(pool.slot)
    values: dict[str, Lowered] = {"POOL": pool, "RANGE": StaticValue(range), "SIZE": length_of(ctx, pool)}
    parts = {name: _bind(ctx, value, source) for name, value in values.items()}
    if not width:
        _add_clause(ctx, nest, parse_expr("RANGE(1)", source, parts), None)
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


def _as_set(ctx: LoweringContext, source: ast.expr) -> ir.Expr | None:
    is_value = isinstance(source, ast.Attribute | ast.Subscript | ast.BinOp | ast.SetComp)
    is_local = isinstance(source, ast.Name) and isinstance(ctx.scope.names.get(source.id), int | ir.Expr)
    lowered = ctx.lower(source) if is_value or is_local else None
    return lowered if isinstance(lowered, ir.Expr) and isinstance(lowered.type, SetType) else None


def _listed(ctx: LoweringContext, nest: NestedClauses, source: ast.expr) -> ir.Expr:
    return hoist(ctx, lower_value(ctx, desugar.call_builtin(list, source)), nest.setup)


def _bind(ctx: LoweringContext, value: Lowered, location: ast.expr) -> ast.expr:
    name = _new_name(ctx, location)
    ctx.scope.names[name.id] = value
    return name


def _new_name(ctx: LoweringContext, location: ast.expr) -> ast.Name:
    """Return a name that is no identifier, and so cannot clash with the user's."""
    return ast.copy_location(ast.Name(f"item {ctx.new_label()}", ast.Load()), location)
