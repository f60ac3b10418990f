"""`:=`, and helpers that change the state, inside a statement.

Expressions of the IR have no effects. An effect that Python evaluates before anything else in its statement can become
an assignment before that statement.
"""

from __future__ import annotations

import ast
import copy
from typing import Any

from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.assignments import mutating_helper
from quorate.compiler.lowering.context import LoweringContext

EVALUATED_FIRST: dict[type[ast.AST], str] = {
    ast.Assert: "test",
    ast.Assign: "value",
    ast.Attribute: "value",
    ast.BinOp: "left",
    ast.BoolOp: "values",
    ast.Call: "args",
    ast.Compare: "left",
    ast.Expr: "value",
    ast.If: "test",
    ast.IfExp: "test",
    ast.Return: "value",
    ast.Subscript: "value",
    ast.UnaryOp: "operand",
}
"""The field that Python evaluates first, or whose first item it does."""


def split_leading_effect(ctx: LoweringContext, statement: ast.stmt) -> list[ast.stmt]:
    """Return the assignment and the rest of the statement, or [] if the statement starts with no effect."""

    def split(node: Any) -> tuple[ast.stmt, Any] | None:
        if isinstance(node, ast.NamedExpr):
            name = ast.copy_location(ast.Name(node.target.id, ast.Load()), node)
            return desugar.make_assign(node.target, node.value), name
        if isinstance(node, ast.Call) and not isinstance(node.func, ast.Name):
            if ctx.pure or not isinstance(statement, ast.If) or mutating_helper(ctx, node) is None:
                return None
            [assignment], [result] = desugar.bind_temps([node])
            return assignment, result
        field = EVALUATED_FIRST.get(type(node), "")
        match node:
            case ast.Compare(ast.Name(read) | ast.Attribute(ast.Name(read)), _, [ast.NamedExpr(target, value), *_]):
                # Without a call, the value cannot change the left operand, so the two may be swapped.
                if read != target.id and not any(
                    isinstance(part, ast.Call | ast.NamedExpr) for part in ast.walk(value)
                ):
                    field = "comparators"
        operand = getattr(node, field, None)
        found = operand and split(operand[0] if isinstance(operand, list) else operand)
        if not found:
            return None
        assignment, first = found
        rest = copy.copy(node)
        setattr(rest, field, [first, *operand[1:]] if isinstance(operand, list) else first)
        return assignment, rest

    return list(split(statement) or ())
