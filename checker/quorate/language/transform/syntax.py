"""Constructors for small syntax trees, and for variable-length ones that a template cannot express."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Sequence


def load(name: str, *attributes: str) -> ast.expr:
    """Return `name.attribute...`."""
    return attribute(ast.Name(name, ast.Load()), *attributes)


def attribute(value: ast.expr, *names: str) -> ast.expr:
    """Return `value.name...`."""
    for name in names:
        value = ast.Attribute(value, name, ast.Load())
    return value


def subscript(value: ast.expr, key: ast.expr) -> ast.expr:
    return ast.Subscript(value, key, ast.Load())


def call(function: ast.expr, /, *arguments: ast.expr, **keywords: ast.expr) -> ast.expr:
    """Return `function(arguments, keywords)`."""
    return ast.Call(function, list(arguments), [ast.keyword(name, value) for name, value in keywords.items()])


def assign(name: str, value: ast.expr) -> ast.stmt:
    return ast.Assign([ast.Name(name, ast.Store())], value, lineno=0)


def generator(element: ast.expr, loops: Iterable[tuple[str, ast.expr]]) -> ast.expr:
    """Return `(element for name in iterable ...)`."""
    clauses = [ast.comprehension(ast.Name(name, ast.Store()), iterable, [], 0) for name, iterable in loops]
    return ast.GeneratorExp(element, clauses)


def conjunction(operands: Sequence[ast.expr]) -> ast.expr:
    """Return `a and b and ...`, which is `True` without operands."""
    return _bool_op(ast.And(), operands) if operands else ast.Constant(True)


def disjunction(operands: Sequence[ast.expr]) -> ast.expr:
    """Return `a or b or ...`, which is `False` without operands."""
    return _bool_op(ast.Or(), operands) if operands else ast.Constant(False)


def fold(operator: ast.operator, operands: Sequence[ast.expr]) -> ast.expr:
    """Return one or more operands joined by a left-associative operator."""
    result, *rest = operands
    for operand in rest:
        result = ast.BinOp(result, operator, operand)
    return result


def parenthesize(value: ast.expr) -> ast.expr:
    """Mark an expression to be printed in parentheses, even where precedence does not require them."""
    vars(value)["parenthesized"] = True
    return value


def is_same_code(left: Sequence[ast.AST], right: Sequence[ast.AST]) -> bool:
    """Return True if two lists of nodes are equal apart from their source positions."""
    return list(map(ast.dump, left)) == list(map(ast.dump, right))


def _bool_op(operator: ast.boolop, operands: Sequence[ast.expr]) -> ast.expr:
    return operands[0] if len(operands) == 1 else ast.BoolOp(operator, list(operands))
