"""Lowering of the `if` filters of a comprehension, which may bind names with `:=`."""

import ast
from collections.abc import Iterator
from dataclasses import replace

from quorate.compiler import ir
from quorate.compiler.lowering.conditions import lower_condition
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.evaluation_order import split_leading_assignment
from quorate.compiler.lowering.iterators import single_iteration
from quorate.compiler.lowering.loop_targets import bind_target
from quorate.compiler.lowering.unions import narrow_types
from quorate.compiler.lowering.values import lower_value


def apply_filters(ctx: LoweringContext, loop: ir.Loop, filters: list[ast.expr]) -> list[ir.Loop]:
    """Add the filters to a loop. Return it, followed by the clauses that evaluate a `:=` after an earlier filter."""
    loops = [loop]
    for condition in (part for test in filters for part in _conjuncts(test)):
        while (parts := split_leading_assignment(condition)) is not None:
            assignment, condition = parts
            lets = _bind_name(ctx, assignment)
            # A loop evaluates all its `lets` before its first condition.
            if loops[-1].conditions:
                loops.append(single_iteration(ctx, lets))
            else:
                loops[-1] = replace(loops[-1], lets=(*loops[-1].lets, *lets))
        loops[-1] = replace(loops[-1], conditions=(*loops[-1].conditions, lower_condition(ctx, condition)))
        narrow_types(ctx, condition, True)
    return loops


def _conjuncts(test: ast.expr) -> Iterator[ast.expr]:
    """Split an `and` that contains `:=` into consecutive filters, each of which may start with one."""
    is_conjunction = isinstance(test, ast.BoolOp) and isinstance(test.op, ast.And)
    if isinstance(test, ast.BoolOp) and is_conjunction and any(isinstance(n, ast.NamedExpr) for n in ast.walk(test)):
        for operand in test.values:
            yield from _conjuncts(operand)
    else:
        yield test


def _bind_name(ctx: LoweringContext, assignment: ast.Assign) -> list[ir.Assign]:
    """Bind the target of a `:=` until the end of the comprehension, and return the assignments of each iteration."""
    [target] = assignment.targets
    assert isinstance(target, ast.Name)
    # Python assigns the function's own local, so any other value of that name would be overwritten.
    is_capture = any(isinstance(node, ast.MatchAs) and node.name == target.id for node in ctx.scope.function.nodes)
    if is_capture or target.id in ctx.scope.names:
        construct = f"overwriting {target.id} with ':=' in a comprehension"
        raise ctx.unsupported(target, construct, "use a new name, and read it only in the comprehension", is_limit=True)
    lets: list[ir.Assign] = []
    bind_target(ctx, target, lower_value(ctx, assignment.value), lets)
    return lets
