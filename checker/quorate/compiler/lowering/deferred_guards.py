"""Loops over a set whose order decides only whether the step fails or a guard ends it, such as a broadcast with a range
check on a pruning network.

A set has no order, so a search reports an error that any order has. Compiled code finds it in one pass. A guard that
fails ends only its iteration and clears a flag, and the flags are tested after the loop.

This is exact if `LoopOrder.can_defer_guards` holds. Then each iteration has a *head*, which depends on no other
iteration, and a *tail*, which cannot fail and whose writes commute. All guards end the step alike. So the pass has the
same outcome in every order, which also keeps the symmetry. Compare it with the orders of the original loop:

* If an order fails, a head does, and the pass runs every head.
* If a head fails in the pass, so does any order that starts with its element.
* Otherwise the pass in some order runs the same code as that order, up to the first guard that fails.

A loop that one order prunes and another disables stays in CPython, since deadlock and fairness need both outcomes.
"""

from dataclasses import replace
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import map_children, walk_ir
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.iteration_order import OrderUses


def defer_guards(ctx: LoweringContext, action: ir.ActionIR) -> ir.ActionIR:
    """Defer the guards of each loop over a set that needs it in order to compile."""
    order = OrderUses(action, list(ctx.model._meta.variables.items()), ctx.combination_pools)
    loops = (node for node in walk_ir(action) if isinstance(node, ir.For) and node.slot in ctx.unordered_loops)
    chosen = {id(loop) for loop in loops if _has_movable_guards(ctx, loop) and order.can_defer_guards(loop)}

    def rewrite(node: Any) -> Any:
        if id(node) in chosen:
            return _with_deferred_guards(ctx, node)
        return map_children(node, rewrite) if isinstance(node, tuple | ir.Branch | ir.Block | ir.For) else node

    return replace(action, body=rewrite(action.body)) if chosen else action


def _has_movable_guards(ctx: LoweringContext, loop: ir.For) -> bool:
    inner = [node for node in walk_ir(loop.body) if isinstance(node, ir.For | ir.Do)]
    if _guards(tuple(inner)):
        return False
    sites = [*ctx.shared.sites, *ctx.sites]
    # Liveness needs `late=` at the send.
    return not any(guard.kind == "within" and sites[guard.site].is_late for guard in _guards(loop))


def _guards(code: Any) -> list[ir.Guard]:
    return [node for node in walk_ir(code) if isinstance(node, ir.Guard) and node.kind != "assert"]


def _with_deferred_guards(ctx: LoweringContext, loop: ir.For) -> ir.Block:
    flags = {(guard.kind, guard.site): ctx.new_slot(BOOL) for guard in _guards(loop)}

    def rewrite(node: Any) -> Any:
        if isinstance(node, ir.Guard) and node.kind != "assert":
            clear_flag = ir.Assign(flags[node.kind, node.site], ir.Const(BOOL, False))
            return ir.Branch(ir.Operate(BOOL, "not", (node.condition,)), (clear_flag, ir.Leave(loop.label)), ())
        return map_children(node, rewrite) if isinstance(node, tuple | ir.Branch | ir.Block) else node

    setup = [ir.Assign(slot, ir.Const(BOOL, True)) for slot in flags.values()]
    single_pass = replace(loop, body=rewrite(loop.body), defers_guards=True)
    tests = [ir.Guard(kind, ir.Local(BOOL, slot), site) for (kind, site), slot in flags.items()]
    return ir.Block(ctx.new_label(), (*setup, single_pass, *tests))
