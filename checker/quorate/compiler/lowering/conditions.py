"""Lowering of truth tests, `and`, `or` and conditional expressions."""

from __future__ import annotations

import ast
from collections.abc import Callable
from functools import partial

from quorate.compiler import ir
from quorate.compiler.lowering import type_error_hints
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.collections import length_of
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import ZERO
from quorate.compiler.lowering.equality import not_equals
from quorate.compiler.lowering.scope import Lowered
from quorate.compiler.lowering.unions import narrow_types, narrowing_scope
from quorate.compiler.lowering.values import (
    as_value,
    common_type,
    convert,
    describe_value,
    is_fifo_network,
    lower_value,
)
from quorate.language.types import BagType, BoolType, IntType, MapType, SeqType, SetType, Type, VersionType


def lower_condition(ctx: LoweringContext, node: ast.expr) -> ir.Expr:
    """Lower a truth test. As in Python, a collection or an integer is true unless it is empty or zero."""
    if isinstance(node, ast.BoolOp):
        return lower_and_or(ctx, node, partial(lower_condition, ctx))
    if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        return negate(lower_condition(ctx, node.operand))
    value = as_value(ctx, ctx.lower(node), node)
    match value.type:
        case BoolType():
            return value
        case IntType() if not isinstance(value.type, VersionType):
            return not_equals(value, ZERO)
        case MapType() if not is_fifo_network(ctx, value):
            return ir.Const(BOOL, True)
        case SetType() | SeqType() | BagType() | MapType():
            return ir.Operate(BOOL, "gt", (length_of(ctx, value), ZERO))
    raise ctx.error(
        "Q306",
        f"expected a boolean condition, got {describe_value(value)}",
        node,
        type_error_hints.hint_for_condition(value.type),
    )


def lower_and_or(ctx: LoweringContext, node: ast.BoolOp, lower: Callable[[ast.expr], ir.Expr]) -> ir.Expr:
    """Lower `and` or `or`, dropping the operands after a None test that decides the result at compile time.

    This allows `best is None or self.age[best] < 3` in a pass that has so far inferred only None for `best`.
    """
    is_or = isinstance(node.op, ast.Or)
    parts: list[ir.Expr] = []
    with narrowing_scope(ctx):
        for operand in node.values:
            parts.append(lower(operand))
            if isinstance(parts[-1], ir.Const) and parts[-1].value == is_or and _is_none_test(operand):
                break
            narrow_types(ctx, operand, not is_or)
    return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "or" if is_or else "and", tuple(parts))


def lower_boolean(ctx: LoweringContext, node: ast.expr) -> ir.Expr:
    value = lower_value(ctx, node)
    if not isinstance(value.type, BoolType):
        hint = "write a if ... else b to choose between values"
        raise ctx.error("Q306", f"expected a boolean, got {describe_value(value)}", node, hint)
    return value


def lower_if_expression(ctx: LoweringContext, node: ast.IfExp, expected: Type | None) -> Lowered:
    condition = lower_condition(ctx, node.test)
    if isinstance(condition, ir.Const):
        return ctx.lower(node.body if condition.value else node.orelse, expected)
    with narrowing_scope(ctx, node.test):
        then = lower_value(ctx, node.body, expected)
    with narrowing_scope(ctx, node.test, outcome=False):
        otherwise = lower_value(ctx, node.orelse, expected)
    common = common_type(ctx, then, otherwise, node)
    return ir.Choose(
        common, condition, convert(ctx, then, common, node.body), convert(ctx, otherwise, common, node.orelse)
    )


def negate(condition: ir.Expr) -> ir.Expr:
    if isinstance(condition, ir.Const) and condition.source is None:
        return ir.Const(BOOL, not condition.value)
    return ir.Operate(BOOL, "not", (condition,))


def _is_none_test(node: ast.expr) -> bool:
    """Return True for a comparison with None, such as `x is None` or `not x != None`."""
    while isinstance(node, ast.UnaryOp):
        node = node.operand
    sides = [node.left, *node.comparators] if isinstance(node, ast.Compare) else []
    return any(isinstance(side, ast.Constant) and side.value is None for side in sides)
