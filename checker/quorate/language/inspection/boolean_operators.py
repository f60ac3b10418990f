"""Detection of `and`, `or` and `not` in temporal formulas: Python reads `eventually(a and b)` as `eventually(b)`."""

import ast
from collections.abc import Iterator

from quorate.data.errors import Diagnostic
from quorate.language.hints.declaration_hints import DECORATORS, LTL_USAGE
from quorate.language.source.locations import assigned_expressions, node_span

BOOLEAN_OPERATORS: dict[type[ast.AST], tuple[str, str]] = {
    ast.And: ("and_", "`and` in a temporal formula keeps only its last operand"),
    ast.Or: ("or_", "`or` in a temporal formula keeps only its first operand"),
    ast.Not: ("not_", "`not` in a temporal formula always evaluates to False"),
}
"""The replacement function and the error message for each of Python's boolean operators."""


def boolean_operator_errors(model: type) -> Iterator[Diagnostic]:
    """Yield an error for each boolean operator in the formulas of a class body or its module."""
    for path, value in assigned_expressions(model):
        for node in _find_boolean_operators(value, in_formula=False):
            message = BOOLEAN_OPERATORS[type(node.op)][1]
            yield Diagnostic("Q021", message, node_span(node, path), f"write {ast.unparse(_fix_formula(node))}")


def _find_boolean_operators(node: ast.expr, *, in_formula: bool) -> Iterator[ast.BoolOp | ast.UnaryOp]:
    """Yield the outermost boolean operators that are applied to formulas or occur inside one."""
    match node:
        case ast.BoolOp() | ast.UnaryOp(op=ast.Not()):
            if in_formula or any(_is_formula(part) for part in ast.walk(node)):
                yield node
        case ast.Call() if _is_formula(node):
            for argument in node.args:
                yield from _find_boolean_operators(argument, in_formula=True)
        case ast.List(elts=parts) | ast.Tuple(elts=parts):
            for part in parts:
                yield from _find_boolean_operators(part, in_formula=in_formula)
        case ast.IfExp():
            for part in (node.body, node.orelse):
                yield from _find_boolean_operators(part, in_formula=in_formula)


def _is_formula(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id in (*LTL_USAGE, *DECORATORS)


def _fix_formula(node: ast.expr) -> ast.expr:
    """Rewrite a formula to use `and_`, `or_` and `not_`."""
    match node:
        case ast.BoolOp(op=operator, values=parts):
            return ast.Call(ast.Name(BOOLEAN_OPERATORS[type(operator)][0]), [_fix_formula(part) for part in parts], [])
        case ast.UnaryOp(op=ast.Not(), operand=part):
            return ast.Call(ast.Name("not_"), [_fix_formula(part)], [])
        case ast.Call() if _is_formula(node):
            return ast.Call(node.func, [_fix_formula(part) for part in node.args], node.keywords)
    return node
