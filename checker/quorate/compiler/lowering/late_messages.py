"""Lowering of the bound `Network(late=N)` to `within` guards, as `Interpreter.run_body` applies it.

An action gets a guard before each send and another at its end. The `require`s before a guard therefore still decide
whether the step is enabled, and a pruned step never overflows the network.
"""

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.collections import length_of
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.values import hoist
from quorate.language.actions import Action
from quorate.language.types import IntType


def begin_late_bound(ctx: LoweringContext, action: Action) -> list[ir.Assign]:
    """Return the statement that evaluates the bound in the action's pre-state, or none if the bound does not apply."""
    bound = ctx.model._meta.late_bound
    if bound is None or action.kind != "action":
        return []
    count = length_of(ctx, ir.Variable(bound.kind.contents, ctx.shared.variables.index(bound.network)))
    limit = ir.Const(IntType(bound.limit, bound.limit), bound.limit)
    slot = ctx.new_slot(BOOL)
    site = ctx.add_site(ir.Site("within", bound.span, is_written=False, is_late=True))
    ctx.late_guards = (ir.Guard("within", ir.Local(BOOL, slot), site),)
    return [ir.Assign(slot, ir.Operate(BOOL, "le", (count, limit)))]


def guard_send(ctx: LoweringContext, send: ir.Update) -> tuple[ir.Statement, ...]:
    """Return a send with the bound's guard, which follows the evaluation of the message."""
    if not ctx.late_guards:
        return (send,)
    prelude: list[ir.Assign] = []
    message = hoist(ctx, send.arguments[0], prelude)
    return *prelude, *ctx.late_guards, ir.Update(send.target, send.operator, (message,), send.site)
