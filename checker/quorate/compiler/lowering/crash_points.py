"""Lowering of `run_until_send`: each send counts down a local, and leaves the step when that reaches zero."""

import ast
from collections.abc import Callable

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.values import convert, lower_value
from quorate.language.types import IntType


def lower_run_until_send(
    ctx: LoweringContext, node: ast.Call, lower_call: Callable[[LoweringContext, ast.Call], list[ir.Statement]]
) -> list[ir.Statement]:
    """Lower `run_until_send(number, lambda: self.step(...))`, which only generated code calls."""
    number, step = lower_value(ctx, node.args[0]), node.args[1]
    assert isinstance(number.type, IntType)
    assert isinstance(step, ast.Lambda)
    assert isinstance(step.body, ast.Call)
    kind = IntType(0, number.type.hi)
    left = ir.Local(kind, ctx.new_slot(kind))
    label = ctx.new_label()
    is_last = ir.Operate(BOOL, "eq", (left, ir.Const(kind, 0)))
    count_down = ir.Assign(left.slot, ir.Operate(kind, "sub", (left, ir.Const(kind, 1))))
    ctx.crash_point = count_down, ir.Branch(is_last, (ir.Leave(label),), ())
    body = lower_call(ctx, step.body)
    ctx.crash_point = ()
    has_stopped = ir.Guard("require", is_last, ctx.new_site("require", node, is_written=False))
    return [ir.Assign(left.slot, convert(ctx, number, kind, node)), ir.Block(label, tuple(body)), has_stopped]
