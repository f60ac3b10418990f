"""Rewrites of single expressions, shared by candidate repairs and by the mutants of `quorate mutate`."""

import ast
from collections.abc import Iterator, Mapping
from typing import NamedTuple


class Comparison(NamedTuple):
    """A comparison operator's symbol, its negation, and its strict or non-strict counterpart (`<=` for `<`)."""

    symbol: str
    negated: type[ast.cmpop]
    off_by_one: type[ast.cmpop] | None = None


COMPARISONS: Mapping[type[ast.cmpop], Comparison] = {
    ast.Lt: Comparison("<", ast.GtE, ast.LtE),
    ast.LtE: Comparison("<=", ast.Gt, ast.Lt),
    ast.Gt: Comparison(">", ast.LtE, ast.GtE),
    ast.GtE: Comparison(">=", ast.Lt, ast.Gt),
    ast.Eq: Comparison("==", ast.NotEq),
    ast.NotEq: Comparison("!=", ast.Eq),
    ast.In: Comparison("in", ast.NotIn),
    ast.NotIn: Comparison("not in", ast.In),
    ast.Is: Comparison("is", ast.IsNot),
    ast.IsNot: Comparison("is not", ast.Is),
}
EQUALITY_OPERATORS = (ast.Eq, ast.NotEq)
INTEGER_OPERATORS = (ast.Lt, ast.LtE, ast.Gt, ast.GtE, *EQUALITY_OPERATORS)


def swap_operator(node: ast.Compare, operator: type[ast.cmpop]) -> str:
    """Return the source of a comparison of two operands, with `operator` in place of its own."""
    return ast.unparse(ast.Compare(node.left, [operator()], node.comparators))


def drop_each_operand(node: ast.BoolOp) -> Iterator[list[ast.expr]]:
    """Yield the list of operands once per operand, with that operand left out."""
    return (node.values[:index] + node.values[index + 1 :] for index in range(len(node.values)))


def adjacent_literals(value: int) -> list[str]:
    """Return the non-negative integer literals that differ from `value` by one."""
    return [str(other) for other in (value + 1, value - 1) if other >= 0]


def format_operand(node: ast.expr, operator: type[ast.And | ast.Not], text: str = "") -> str:
    """Return an expression's source, or its given `text`, parenthesized if it binds more loosely than `operator`."""
    text = text or ast.unparse(node)
    is_loose = isinstance(node, ast.BoolOp) and not isinstance(node.op, operator)
    return f"({text})" if is_loose or isinstance(node, ast.IfExp | ast.Lambda) else text
