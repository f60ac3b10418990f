"""Recognition and lowering of the expressions that yield a `LocalDict`: a name, `Counter(...)`, or a view of one."""

import ast
from collections import Counter
from dataclasses import replace

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.coercion import NOTHING
from quorate.compiler.lowering.constant_tables import is_dict_table
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.local_dicts import CountedItems, LocalDict
from quorate.compiler.lowering.scope import Lowered, StaticValue
from quorate.compiler.lowering.values import check_hashable, lower_value
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import MapType, OptionType, SeqType

DICT_VIEWS = ("keys", "values", "items")


def named_dict(ctx: LoweringContext, node: ast.expr) -> LocalDict | None:
    """Return the dict that a local is certainly bound to, or None for any other expression."""
    if not isinstance(node, ast.Name) or node.id not in ctx.scope.assigned or node.id in ctx.scope.poisoned:
        return None
    binding = ctx.scope.names.get(node.id)
    return binding if isinstance(binding, LocalDict) else None


def is_dict_expression(ctx: LoweringContext, node: ast.expr) -> bool:
    """Return True if `lower_dict` handles an expression. Unlike lowering, this allocates no slot and no site."""
    match node:
        case ast.Call(ast.Attribute(owner, method), [], []) if method in DICT_VIEWS:
            return is_dict_expression(ctx, owner)
    return named_dict(ctx, node) is not None or is_counter_call(ctx, node)


def iterates_over_dict(ctx: LoweringContext, source: ast.expr) -> bool:
    """Return True if an iterable may take its order from a local dict. CPython does not pick from a dict's keys."""
    roots = (
        [loop.iter for loop in source.generators] if isinstance(source, ast.GeneratorExp | ast.ListComp) else [source]
    )
    nodes = (node for root in roots for node in ast.walk(root) if isinstance(node, ast.expr))
    return any(is_dict_expression(ctx, node) for node in nodes)


def is_counter_call(ctx: LoweringContext, node: ast.expr) -> bool:
    match node:
        case ast.Call(ast.Name(root) | ast.Attribute(ast.Name(root), "Counter")) if root not in ctx.scope.names:
            callee = ctx.lower(node.func)
            return isinstance(callee, StaticValue) and callee.value is Counter
    return False


def lower_dict(ctx: LoweringContext, node: ast.expr, setup: list[ir.Assign]) -> LocalDict:
    """Lower an expression for which `is_dict_expression` holds. `setup` receives the assignments that evaluate it."""
    if (named := named_dict(ctx, node)) is not None:
        return named
    assert isinstance(node, ast.Call)
    if is_counter_call(ctx, node):
        items = lower_counted_items(ctx, node)
        slot = ctx.new_slot(items.type)
        setup.append(ir.Assign(slot, items))
        return LocalDict(CountedItems(slot))
    assert isinstance(node.func, ast.Attribute)
    owner = lower_dict(ctx, node.func.value, setup)
    if owner.view is not None:
        raise ctx.error(
            "Q212", f"{owner.noun_phrase()} has no method {node.func.attr}", node, "remove the call", is_limit=True
        )
    return replace(owner, view=node.func.attr)


def lower_counted_items(ctx: LoweringContext, call: ast.Call) -> ir.Expr:
    """Return the list of the items that `Counter(...)` counts."""
    if call.keywords or len(call.args) > 1:
        raise ctx.error("Q210", "Counter takes at most one iterable", call, "write Counter(items)", is_limit=True)
    if not call.args:
        return lower_value(ctx, parse_expr("[]", call))
    [source] = call.args
    _check_countable(ctx, source)
    items = lower_value(ctx, desugar.call_builtin(list, source))
    assert isinstance(items.type, SeqType)
    check_hashable(ctx, ir.Local(items.type.element, 0), "be a key of a Counter", source)
    return items


def _check_countable(ctx: LoweringContext, source: ast.expr) -> None:
    """Reject a mapping, whose values Counter takes as counts, and None, which it takes as empty."""
    text = ast.unparse(source)
    if is_dict_expression(ctx, source):
        is_mapping = lower_dict(ctx, source, []).view is None
    else:
        operand = _lower_unless_iterator(ctx, source)
        kind = operand.type if isinstance(operand, ir.Expr) else NOTHING
        if isinstance(kind, OptionType):
            raise ctx.error("Q401", f"{text} may be None", source, f"write Counter(list({text}))", is_limit=True)
        is_mapping = isinstance(kind, MapType) or (isinstance(operand, StaticValue) and is_dict_table(operand.value))
    if is_mapping:
        hint = f"to count its values, write Counter({text}.values())"
        raise ctx.unsupported(source, "a Counter of a mapping", hint, "Q401", is_limit=True)


def _lower_unless_iterator(ctx: LoweringContext, source: ast.expr) -> Lowered | None:
    """Lower an iterable, or return None for one that has no value, such as a generator or `m.values()`."""
    try:
        return ctx.lower(source)
    except CompileError:
        # Any real error recurs when the iterable is listed.
        return None
