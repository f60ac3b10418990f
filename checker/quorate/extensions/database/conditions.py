"""Translation of SQL's NULL semantics to two-valued Python expressions.

A comparison with NULL is unknown, and WHERE keeps only the rows for which its condition is true. Unknown therefore
becomes False in a `filter`, and True under the NOT of an `exclude`. Only nullable operands get a NULL test.
"""

import ast
import copy
from collections.abc import Callable

from quorate.language.transform.text_templates import parse_expr

IsNullable = Callable[[ast.expr], bool]


def compare(
    column: ast.expr, operator: str, value: ast.expr, is_nullable: IsNullable, *, is_negated: bool
) -> list[ast.expr]:
    """Return the conjuncts of one lookup. `is_negated` is True if the caller negates their conjunction."""
    test = parse_expr(f"LEFT {operator} RIGHT", value, {"LEFT": column, "RIGHT": value})
    is_equality = operator in ("==", "!=") and not reads_row(value)
    if is_equality and (operator == "==" or is_null(value)):
        # As in Django, equality with the Python value None is IS NULL.
        return [test]
    # Django adds IS NOT NULL for a nullable column under NOT, so that `exclude` keeps the rows where it is NULL.
    guards = [_is_not_null(column)] if is_nullable(column) else []
    operands = [] if is_equality or operator == "in" else nullable_operands(value, is_nullable)
    if any(map(is_null, operands)):
        return [*guards, ast.copy_location(ast.Constant(is_negated), value)]
    is_known = [*map(_is_not_null, operands)]
    if is_negated and is_known and not _is_column(value):
        is_false = conjoin([*is_known, negate(test)], value)
        return [*guards, negate(is_false)]
    return [*guards, *is_known, test]


def propagate_null(value: ast.expr, is_nullable: IsNullable) -> ast.expr:
    """Return an expression that is None if `value` is SQL arithmetic with a NULL operand, and else equals `value`."""
    operands = nullable_operands(value, is_nullable) if _is_arithmetic(value) else []
    if not operands:
        return value
    if any(map(is_null, operands)):
        return ast.copy_location(ast.Constant(None), value)
    is_known = conjoin([*map(_is_not_null, operands)], value)
    return parse_expr("VALUE if KNOWN else None", value, {"VALUE": value, "KNOWN": is_known})


def truncate_division(value: ast.expr, may_be_negative: Callable[[ast.expr], bool]) -> ast.expr:
    """Return `value` with the server's `//` and `%`, which round toward zero where Python rounds down."""
    for name, child in ast.iter_fields(value):
        if isinstance(child, ast.expr):
            setattr(value, name, truncate_division(child, may_be_negative))
        elif isinstance(child, list):
            child[:] = [truncate_division(x, may_be_negative) if isinstance(x, ast.expr) else x for x in child]
    match value:
        case ast.BinOp(left, ast.FloorDiv() | ast.Mod() as op, right) if reads_row(value) and (
            may_be_negative(left) or may_be_negative(right)
        ):
            symbol = "%" if isinstance(op, ast.Mod) else "//"
            # Later passes rewrite operands in place, so each occurrence needs its own copy.
            parts = {f"{name}{n}": copy.deepcopy(side) for name, side in (("A", left), ("B", right)) for n in range(3)}
            return parse_expr(f"A0 {symbol} B0 if A1 * B1 >= 0 else -(-A2 {symbol} B2)", value, parts)
    return value


def nullable_operands(value: ast.expr, is_nullable: IsNullable) -> list[ast.expr]:
    """Return the operands of an SQL expression that may be NULL."""
    return [operand for operand in sql_operands(value) if is_nullable(operand)]


def sql_operands(value: ast.expr) -> list[ast.expr]:
    """Return the leaves of the arithmetic that the server evaluates: columns, and values that Python computes."""
    if not _is_arithmetic(value):
        return [value]
    children = (child for child in ast.iter_child_nodes(value) if isinstance(child, ast.expr))
    return [operand for child in children for operand in sql_operands(child)]


def reads_row(node: ast.expr) -> bool:
    """Return True if an expression reads a column of the current row."""
    return any(isinstance(child, ast.Name) and child.id in ("row_", "r_") for child in ast.walk(node))


def is_null(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and node.value is None


def conjoin(tests: list[ast.expr], origin: ast.expr) -> ast.expr:
    return tests[0] if len(tests) == 1 else ast.copy_location(ast.BoolOp(ast.And(), tests), origin)


def negate(test: ast.expr) -> ast.expr:
    return ast.copy_location(ast.UnaryOp(ast.Not(), test), test)


def _is_arithmetic(node: ast.expr) -> bool:
    return isinstance(node, ast.BinOp | ast.UnaryOp) and reads_row(node)


def _is_column(node: ast.expr) -> bool:
    return isinstance(node, ast.Attribute) and reads_row(node)


def _is_not_null(node: ast.expr) -> ast.expr:
    return parse_expr("VALUE != None", node, {"VALUE": copy.deepcopy(node)})
