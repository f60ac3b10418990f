"""Lowering of `next`, as a loop that ends at its first element, or as a pick from a set."""

import ast

from quorate.compiler import ir
from quorate.compiler.lowering.aggregates import or_default
from quorate.compiler.lowering.collections import check_iteration_order, is_unordered, pick_error
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import ZERO
from quorate.compiler.lowering.desugar import is_view_call
from quorate.compiler.lowering.dict_sources import iterates_over_dict
from quorate.compiler.lowering.functions import bind_builtin_arguments, called_builtin
from quorate.compiler.lowering.iterators import ITERATORS
from quorate.compiler.lowering.loops import lower_elements, nest_loops
from quorate.compiler.lowering.sorting import collect
from quorate.compiler.lowering.values import convert, eval_once, lower_value, unify
from quorate.language.types import SeqType, Type


def lower_next(ctx: LoweringContext, call: ast.Call, expected: Type | None) -> ir.Expr:
    """Lower `next(iterator)` or `next(iterator, default)`. Elements after the first are not evaluated."""
    arguments = bind_builtin_arguments(ctx, call, "next")
    source = _iterable_of(ctx, arguments["iterator"])
    loops, element = lower_elements(ctx, source)
    if any(is_unordered(loop.domain) for loop in loops) and not iterates_over_dict(ctx, source):
        return _pick(ctx, loops, element, arguments.get("default"), call)
    for loop in loops:
        check_iteration_order(ctx, loop.domain, source)
    if "default" in arguments:
        element, default, kind = unify(ctx, element, lower_value(ctx, arguments["default"], expected), call)
        return _first_or(ctx, loops, convert(ctx, element, kind, call), convert(ctx, default, kind, call), call)
    # The element may itself be None, so an empty sequence stands for an exhausted iterator.
    box = SeqType(element.type, 1)
    site = ctx.new_site("empty", call)
    first = _first_or(ctx, loops, ir.Display(box, (element,), site), ir.Display(box, (), site), call)
    return ir.Index(element.type, first, ZERO, site)


def _pick(
    ctx: LoweringContext, loops: tuple[ir.Loop, ...], element: ir.Expr, default: ast.expr | None, call: ast.Call
) -> ir.Expr:
    """Lower `next` over a set to the first item of a list, which `picks.py` replaces.

    The list evaluates every element. That adds no error, because any element can come first.
    """
    ctx.unordered_loops |= {loop.slot: pick_error(ctx, call) for loop in loops if is_unordered(loop.domain)}

    def first_item(items: ir.Expr) -> ir.Expr:
        first = ir.Index(element.type, items, ZERO, ctx.new_site("empty", call))
        return or_default(ctx, items, first, default, call)

    return eval_once(ctx, collect(ctx, loops, element, call), first_item)


def _iterable_of(ctx: LoweringContext, iterator: ast.expr) -> ast.expr:
    """Return the iterable whose first element `next(iterator)` yields. Reject an argument that is no iterator."""
    builtin = called_builtin(ctx, iterator)
    if isinstance(iterator, ast.GeneratorExp) or builtin in ITERATORS:
        return iterator
    if isinstance(iterator, ast.Call) and builtin is iter:
        return bind_builtin_arguments(ctx, iterator, "iter")["iterable"]
    if builtin is not range and not is_view_call(iterator):
        ctx.lower(iterator)  # Raises the error for an iterator that does not compile.
    text = ast.unparse(iterator)
    raise ctx.error("Q401", f"{text} is not an iterator", iterator, f"write iter({text})")


def _first_or(
    ctx: LoweringContext, loops: tuple[ir.Loop, ...], element: ir.Expr, default: ir.Expr, call: ast.Call
) -> ir.Expr:
    result = ir.Local(element.type, ctx.new_slot(element.type))
    found = ctx.new_label()
    body = nest_loops(ctx, loops, (ir.Assign(result.slot, element), ir.Leave(found)), call)
    return ir.Do(result.type, (ir.Assign(result.slot, default), ir.Block(found, body)), result)
