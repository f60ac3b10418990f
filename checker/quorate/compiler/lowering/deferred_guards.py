"""Loops over a set whose order decides only how the step is aborted, such as a broadcast on a pruning network.

A set has no order, so the step has the outcomes of all orders, and a search reports the worst: an error before a
bound, and a bound before a disabled step. Compiled code finds that outcome in one pass. A guard that fails ends only
its iteration and clears a flag, and the flags are tested after the loop.

This is exact if `LoopOrder.can_defer_guards` holds. Then each iteration has a *head*, which depends on no other
iteration, and a *tail*, whose writes commute and which can abort the step in only one way. So the pass ends alike in
every order, which also keeps the symmetry. Compare it with the orders of the original loop:

* If an order completes, fails or is pruned, the pass in that order runs the same code up to that point. It therefore
  finds the same outcome or a worse one.
* If a head aborts in the pass, it also aborts the order that starts with its element.
* If a tail aborts in the pass, so does the order that starts with the elements whose heads complete, because their
  tails accumulate the same total. No other abort can precede it there.
"""

from __future__ import annotations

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
    bounds = {guard.site for guard in _guards(loop) if guard.kind == "within"}
    sites = [*ctx.shared.sites, *ctx.sites]
    # A result names every bound that prunes, but a compiled step has one. Liveness needs `late=` at the send.
    return len(bounds) <= 1 and not any(sites[site].is_late for site in bounds)


def _guards(code: Any) -> list[ir.Guard]:
    return [node for node in walk_ir(code) if isinstance(node, ir.Guard) and node.kind != "assert"]


def _with_deferred_guards(ctx: LoweringContext, loop: ir.For) -> ir.Block:
    bounds_first = sorted(_guards(loop), key=lambda guard: guard.kind != "within")
    flags = {(guard.kind, guard.site): ctx.new_slot(BOOL) for guard in bounds_first}

    def rewrite(node: Any) -> Any:
        if isinstance(node, ir.Guard) and node.kind != "assert":
            clear_flag = ir.Assign(flags[node.kind, node.site], ir.Const(BOOL, False))
            return ir.Branch(ir.Operate(BOOL, "not", (node.condition,)), (clear_flag, ir.Leave(loop.label)), ())
        return map_children(node, rewrite) if isinstance(node, tuple | ir.Branch | ir.Block) else node

    setup = [ir.Assign(slot, ir.Const(BOOL, True)) for slot in flags.values()]
    single_pass = replace(loop, body=rewrite(loop.body), defers_guards=True)
    tests = [ir.Guard(kind, ir.Local(BOOL, slot), site) for (kind, site), slot in flags.items()]
    return ir.Block(ctx.new_label(), (*setup, single_pass, *tests))
