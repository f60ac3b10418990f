"""Lowering of the collection and network methods that only read their receiver."""

from __future__ import annotations

import ast

from quorate.compiler import builtin_hints, ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.coercion import BOOL, describe_type, int_bounds, set_op_type
from quorate.compiler.lowering.collections import VIEW_METHODS, element_type, length_of
from quorate.compiler.lowering.comparisons import compare_sets
from quorate.compiler.lowering.constant_lookups import lower_dict_method
from quorate.compiler.lowering.constant_tables import is_dict_table
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import ZERO, with_prelude
from quorate.compiler.lowering.equality import equals
from quorate.compiler.lowering.functions import positional_args
from quorate.compiler.lowering.membership import lower_count
from quorate.compiler.lowering.scope import Method, ModelRef, StaticValue
from quorate.compiler.lowering.values import convert, describe_value, hoist, lower_value, network_type, unwrap
from quorate.data.errors import did_you_mean
from quorate.language.types import BagType, IntType, SeqType, SetType, Type

MUTATING_METHODS = {
    "add": SetType | BagType,
    "discard": SetType | BagType,
    "append": SeqType,
    "pop": SeqType,
    "clear": SetType | BagType | SeqType,
    "extend": SeqType,
}
"""The methods that mutate a state collection, mapped to the types that have them."""


def lower_collection_method(ctx: LoweringContext, node: ast.Call, function: ast.Attribute) -> ir.Expr | None:
    """Lower a call of a read-only collection method, or return None for any other call."""
    owner = ctx.lower(function.value)
    if isinstance(owner, StaticValue) and is_dict_table(owner.value):
        return lower_dict_method(ctx, owner.value, function, node)
    if isinstance(owner, StaticValue | ModelRef | Method):
        return None
    owner = unwrap(ctx, owner, function.value)
    kind = owner.type
    if node.keywords and builtin_hints.hint_for_method(kind, function.attr, "", ""):
        raise unknown_method_error(ctx, function, kind, node)
    arguments = positional_args(ctx, node)
    is_network = network_type(ctx, owner) is not None
    if function.attr == "count" and len(arguments) == 1 and (is_network or isinstance(kind, SeqType | BagType)):
        return lower_count(ctx, owner, lower_value(ctx, arguments[0], element_type(ctx, kind, node)), node)
    if function.attr == "index" and len(arguments) == 1 and isinstance(kind, SeqType):
        return _lower_index_of(ctx, owner, lower_value(ctx, arguments[0], kind.element), node)
    if function.attr == "isdisjoint" and len(arguments) == 1 and isinstance(kind, SetType):
        return _lower_isdisjoint(ctx, owner, lower_value(ctx, arguments[0], kind), node)
    if function.attr in ("issubset", "issuperset") and len(arguments) == 1 and isinstance(kind, SetType):
        op = ast.LtE() if function.attr == "issubset" else ast.GtE()
        return compare_sets(ctx, owner, op, lower_value(ctx, arguments[0], kind), node)
    if function.attr in ("of", *VIEW_METHODS):
        raise ctx.error(
            "Q405", f".{function.attr}() can only be iterated over", node, "use it in a `for` or comprehension"
        )
    if function.attr in ("add", "append", "discard", "send", "clear", "extend", "pop", "remove", "update"):
        hint = f"write x = {ast.unparse(node)} first" if function.attr == "pop" else "put it on its own line"
        message = f".{function.attr}() changes the state, so it cannot be used in an expression"
        raise ctx.error("Q505", message, node, hint)
    raise unknown_method_error(ctx, function, kind, node)


def unknown_method_error(ctx: LoweringContext, function: ast.Attribute, kind: Type, node: ast.Call) -> CompileError:
    argument = ast.unparse(node.args[0]) if node.args else "x"
    fix = builtin_hints.hint_for_method(kind, function.attr, ast.unparse(function.value), argument)
    names = [name for name, kinds in MUTATING_METHODS.items() if isinstance(kind, kinds)]
    hint = (
        fix
        or did_you_mean(function.attr, names)
        or (f"its methods are {', '.join(names)}" if names else "assign it a value")
    )
    return ctx.error("Q212", f"{describe_type(kind)} has no method {function.attr}", node, hint)


def _lower_isdisjoint(ctx: LoweringContext, left: ir.Expr, right: ir.Expr, node: ast.Call) -> ir.Expr:
    common = (
        set_op_type(left.type, right.type)
        if isinstance(left.type, SetType) and isinstance(right.type, SetType)
        else None
    )
    if common is None:
        raise ctx.error("Q301", f"expected a set with the same element type, got {describe_value(right)}", node)
    pair = (convert(ctx, left, common, node), convert(ctx, right, common, node))
    overlap = ir.Operate(common, "intersection", pair, ctx.new_site("capacity", node))
    return ir.Operate(BOOL, "eq", (length_of(ctx, overlap), ZERO))


def _lower_index_of(ctx: LoweringContext, sequence: ir.Expr, item: ir.Expr, node: ast.Call) -> ir.Expr:
    """Lower `sequence.index(item)`. A missing item is a runtime error."""
    element = element_type(ctx, sequence.type, node)
    indices = IntType(0, max(0, int_bounds(length_of(ctx, sequence).type)[1] - 1))
    prelude: list[ir.Assign] = []
    sequence = hoist(ctx, sequence, prelude)
    item = hoist(ctx, item, prelude)
    i = ir.Local(indices, ctx.new_slot(indices))
    matches = equals(ctx, ir.Index(element, sequence, i, ctx.new_site("index", node)), item, node)
    loop = ir.Loop(i.slot, ir.Range(indices, ZERO, length_of(ctx, sequence)), (), (matches,))
    return with_prelude(prelude, ir.Fold(indices, "min", (loop,), i, None, ctx.new_site("empty", node)))
