"""Lowering of comparisons, including chained ones."""

import ast
import math

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError, as_limits
from quorate.compiler.lowering.coercion import BOOL, non_optional, shared_strings
from quorate.compiler.lowering.conditions import negate
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import with_prelude
from quorate.compiler.lowering.equality import equals, not_equals
from quorate.compiler.lowering.foreign_constants import reject_foreign_constant
from quorate.compiler.lowering.membership import lower_membership
from quorate.compiler.lowering.operators import lower_operands
from quorate.compiler.lowering.ordering import compare_lexicographically, compare_order
from quorate.compiler.lowering.scope import StaticValue
from quorate.compiler.lowering.values import (
    common_type,
    convert,
    hoist,
    lower_value,
    network_type,
    to_constant,
)
from quorate.language.types import BoolType, EnumType, IntType, NothingType, SetType
from quorate.language.types.python_classes import is_mutable_class

MAX_DIVISOR = 100
MAX_EXACT_NUMERATOR = 2**40


def lower_comparison(ctx: LoweringContext, node: ast.Compare) -> ir.Expr:
    operands = [node.left, *node.comparators]
    parts = []
    for left, op, right in zip(operands, node.ops, operands[1:], strict=False):
        try:
            parts.append(_compare_pair(ctx, left, op, right, node))
        except CompileError as error:
            if error.diagnostic.is_limit and error.diagnostic.code == "Q310":
                reject_foreign_constant(ctx, left, right)
                reject_foreign_constant(ctx, right, left)
            raise
    return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "and", tuple(parts))


def _compare_pair(ctx: LoweringContext, left: ast.expr, op: ast.cmpop, right: ast.expr, node: ast.AST) -> ir.Expr:
    if isinstance(op, ast.In | ast.NotIn):
        is_member = lower_membership(ctx, left, right, node)
        return is_member if isinstance(op, ast.In) else ir.Operate(BOOL, "not", (is_member,))
    if not isinstance(op, ast.Is | ast.IsNot):
        left, right = _clear_denominator(ctx, left, right)
        right, left = _clear_denominator(ctx, right, left)
    same = _compare_static(ctx, left, right, by_identity=isinstance(op, ast.Is | ast.IsNot))
    if same is not None and isinstance(op, ast.Eq | ast.Is | ast.NotEq | ast.IsNot):
        return ir.Const(BOOL, same == isinstance(op, ast.Eq | ast.Is))
    if isinstance(op, ast.Lt | ast.LtE | ast.Gt | ast.GtE) and (pairs := _zip_literal_items(left, right)):
        return _compare_tuples(ctx, pairs, op, node)
    networks = _network_operands(ctx, left, right)
    first, second = networks or lower_operands(ctx, left, right, None)
    if isinstance(op, ast.Is | ast.IsNot) and not (_supports_identity(first) or _supports_identity(second)):
        # Only a mutable dataclass has an identity in the state: its location.
        is_object = is_mutable_class(getattr(non_optional(first.type), "python_class", None))
        raise ctx.unsupported(node, "`is` between values", "write == or !=", "Q109", is_limit=is_object)
    if isinstance(op, ast.Is | ast.IsNot) and shared_strings(non_optional(first.type), non_optional(second.type)):
        raise ctx.unsupported(node, "`is` between strings", "write == or !=", "Q109")
    if isinstance(op, ast.Eq | ast.Is):
        return equals(ctx, first, second, node)
    if isinstance(op, ast.NotEq | ast.IsNot):
        return negate(equals(ctx, first, second, node))
    if networks is None and isinstance(first.type, SetType) and isinstance(second.type, SetType):
        return compare_sets(ctx, first, op, second, node)
    are_sets = all(isinstance(non_optional(operand.type), SetType) for operand in (first, second))
    with as_limits(*(["Q305"] if are_sets else [])):
        return compare_order(ctx, first, op, second, node)


def _clear_denominator(ctx: LoweringContext, other: ast.expr, quotient: ast.expr) -> tuple[ast.expr, ast.expr]:
    """Rewrite the operands of `votes > n / 2` as those of `2 * votes > n`. Return any others unchanged."""
    match quotient:
        case ast.BinOp(numerator, ast.Div(), ast.Constant(int(divisor)) as factor) if 0 < divisor <= MAX_DIVISOR:
            kinds = [lower_value(ctx, operand).type for operand in (other, numerator)]
            # A float cannot represent every large integer. A proof's unbounded integers are mathematical.
            limit = math.inf if ctx.has_free_parameters else MAX_EXACT_NUMERATOR
            if all(isinstance(kind, IntType) and max(-kind.lo, kind.hi) <= limit for kind in kinds):
                return ast.copy_location(ast.BinOp(factor, ast.Mult(), other), other), numerator
    return other, quotient


def _compare_tuples(
    ctx: LoweringContext, pairs: list[tuple[ast.expr, ast.expr]], op: ast.cmpop, node: ast.AST
) -> ir.Expr:
    """Compare two tuple displays lexicographically."""
    prelude: list[ir.Assign] = []
    lefts, rights = ([hoist(ctx, lower_value(ctx, e), prelude) for e in side] for side in zip(*pairs, strict=True))
    return with_prelude(prelude, compare_lexicographically(ctx, lefts, op, rights, node))


def _compare_static(ctx: LoweringContext, left: ast.expr, right: ast.expr, *, by_identity: bool) -> bool | None:
    """Compare two compile-time objects, such as types or strings. Return None for other operands."""
    if not all(isinstance(side, ast.Name | ast.Attribute | ast.Constant) for side in (left, right)):
        return None
    first = ctx.lower(left)
    second = ctx.lower(right)
    if isinstance(first, StaticValue) and isinstance(second, StaticValue) and not to_constant(first.value):
        if by_identity and not isinstance(first.value, str):
            return first.value is second.value
        return bool(first.value == second.value)
    return None


def _network_operands(ctx: LoweringContext, left: ast.expr, right: ast.expr) -> tuple[ir.Expr, ir.Expr] | None:
    """Return the lowered operands if both refer to the same network (in two states), or else None."""
    if not isinstance(left, ast.Attribute) or not isinstance(right, ast.Attribute):
        return None
    first = ctx.lower(left)
    second = ctx.lower(right)
    if isinstance(first, ir.Variable) and isinstance(second, ir.Variable) and first.index == second.index:
        return (first, second) if network_type(ctx, first) is not None else None
    return None


def compare_sets(ctx: LoweringContext, left: ir.Expr, op: ast.cmpop, right: ir.Expr, node: ast.AST) -> ir.Expr:
    common = common_type(ctx, left, right, node)
    pair = (convert(ctx, left, common, node), convert(ctx, right, common, node))
    if isinstance(op, ast.Gt | ast.GtE):
        pair = (pair[1], pair[0])
    result: ir.Expr = ir.Operate(BOOL, "subset", pair)
    if isinstance(op, ast.Lt | ast.Gt):
        result = ir.Lazy(BOOL, "and", (result, not_equals(*pair)))
    return result


def _supports_identity(value: ir.Expr) -> bool:
    """Return True if equal values of this type are the same Python object, so that `is` means `==`."""
    kind = non_optional(value.type)
    return isinstance(kind, NothingType | BoolType | EnumType)


def _zip_literal_items(left: ast.expr, right: ast.expr) -> list[tuple[ast.expr, ast.expr]]:
    """Pair up the items of two tuple or two list literals of equal length. Return [] for other operands."""
    if not isinstance(left, ast.Tuple | ast.List) or not isinstance(right, ast.Tuple | ast.List):
        return []
    no_stars = not any(isinstance(part, ast.Starred) for part in (*left.elts, *right.elts))
    same_shape = type(left) is type(right) and len(left.elts) == len(right.elts)
    return list(zip(left.elts, right.elts, strict=True)) if no_stars and same_shape else []
