"""The part of a statement or expression that Python evaluates first, which can therefore be moved before it."""

import ast
import copy
from collections.abc import Callable
from typing import Any

from quorate.compiler.lowering import desugar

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


def split_leading_assignment[AstNode: ast.AST](
    root: AstNode, has_effect: Callable[[ast.Call], bool] = lambda call: False
) -> tuple[ast.Assign, AstNode] | None:
    """Split off the `:=`, or the method call with an effect, that `root` starts with.

    Return the assignment and a copy of `root` that reads the assigned name, or None if `root` starts with neither.
    """

    def split(node: Any) -> tuple[ast.Assign, Any] | None:
        if isinstance(node, ast.NamedExpr):
            name = ast.copy_location(ast.Name(node.target.id, ast.Load()), node)
            return desugar.make_assign(node.target, node.value), name
        if isinstance(node, ast.Call) and not isinstance(node.func, ast.Name):
            if not has_effect(node):
                return None
            [assignment], [result] = desugar.bind_temps([node])
            assert isinstance(assignment, ast.Assign)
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
        parts = operand and split(operand[0] if isinstance(operand, list) else operand)
        if not parts:
            return None
        assignment, first = parts
        rest = copy.copy(node)
        setattr(rest, field, [first, *operand[1:]] if isinstance(operand, list) else first)
        return assignment, rest

    return split(root)
