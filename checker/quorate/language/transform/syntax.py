"""Constructors for small syntax trees, and for variable-length ones that a template cannot express."""

import ast
from collections.abc import Iterable, Sequence


def load(name: str, *attributes: str) -> ast.expr:
    """Build the AST that reads a variable or a dotted name such as `self.term`."""
    return attribute(ast.Name(name, ast.Load()), *attributes)


def attribute(value: ast.expr, *names: str) -> ast.expr:
    """Build the AST of a chain of attribute accesses on `value`."""
    for name in names:
        value = ast.Attribute(value, name, ast.Load())
    return value


def subscript(value: ast.expr, key: ast.expr) -> ast.expr:
    return ast.Subscript(value, key, ast.Load())


def call(function: ast.expr, /, *arguments: ast.expr, **keywords: ast.expr) -> ast.expr:
    """Build the AST of a call to `function` with positional and keyword arguments."""
    return ast.Call(function, list(arguments), [ast.keyword(name, value) for name, value in keywords.items()])


def assign(name: str, value: ast.expr) -> ast.stmt:
    return ast.Assign([ast.Name(name, ast.Store())], value, lineno=0)


def generator(element: ast.expr, loops: Iterable[tuple[str, ast.expr]]) -> ast.expr:
    """Build the AST of a generator expression with one or more `for` clauses."""
    clauses = [ast.comprehension(ast.Name(name, ast.Store()), iterable, [], 0) for name, iterable in loops]
    return ast.GeneratorExp(element, clauses)


def conjunction(operands: Sequence[ast.expr]) -> ast.expr:
    """Build the AST of `a and b and ...`, or of `True` if there are no operands."""
    return _bool_op(ast.And(), operands) if operands else ast.Constant(True)


def disjunction(operands: Sequence[ast.expr]) -> ast.expr:
    """Build the AST of `a or b or ...`, or of `False` if there are no operands."""
    return _bool_op(ast.Or(), operands) if operands else ast.Constant(False)


def fold_op(operator: ast.operator, operands: Sequence[ast.expr]) -> ast.expr:
    """Build the AST that joins one or more operands with a left-associative operator."""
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
