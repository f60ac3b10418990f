"""`pop` in the argument of a call, as in `self.apply(s, self.inbox[s].pop(0))`.

Expressions of the IR have no effects, so the `pop` becomes an assignment before the statement. That is equivalent only
if nothing that Python evaluates earlier can fail, or can see the sequence.
"""

from __future__ import annotations

import ast
import copy

from quorate.compiler import ir
from quorate.compiler.access_paths import path_of
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.speculation_safety import may_fail

PLAIN_READS = (ast.Name, ast.Attribute, ast.Subscript, ast.Constant, ast.Load)


def split_popped_argument(ctx: LoweringContext, statement: ast.stmt) -> list[ast.stmt]:
    """Return the assignment of the popped item and the rest of the statement, or [] if that is not equivalent."""
    if ctx.pure or not isinstance(statement, ast.Expr) or not any(map(_is_pop, ast.walk(statement))):
        return []
    rest = copy.deepcopy(statement)
    earlier: list[ast.expr] = []
    call = rest.value
    while isinstance(call, ast.Call) and isinstance(call.func, ast.Attribute) and not _is_pop(call):
        earlier.append(call.func.value)
        arguments = [*call.args, *(keyword.value for keyword in call.keywords)]
        position = next((n for n, item in enumerate(arguments) if any(map(_is_pop, ast.walk(item)))), None)
        if position is None or any(isinstance(item, ast.Starred) for item in arguments):
            return []
        earlier += arguments[:position]
        argument = arguments[position]
        if _is_pop(argument) and all(_is_independent(ctx, operand, argument) for operand in earlier):
            [assignment], [item] = desugar.bind_temps([argument])
            _replace_argument(call, argument, item)
            return [assignment, rest]
        call = argument
    return []


def _is_pop(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "pop"


def _is_independent(ctx: LoweringContext, operand: ast.expr, pop: ast.expr) -> bool:
    """Return True if evaluating `operand` after `pop` makes no difference."""
    assert isinstance(pop, ast.Call)
    variable = path_of(pop.func)[:2]
    parts = list(ast.walk(operand))
    if not variable or not all(isinstance(part, PLAIN_READS) for part in parts):
        return False
    # A `:=` in the receiver or the index of the `pop` could change the operand.
    if any(isinstance(part, ast.NamedExpr) for part in ast.walk(pop)):
        return False
    lowered = ctx.lower(operand)
    if not isinstance(lowered, ir.Expr):
        return True
    popped = variable[1].removeprefix(".")
    return not may_fail(lowered) and not _reads(ctx, lowered, popped)


def _reads(ctx: LoweringContext, expression: ir.Expr, variable: str) -> bool:
    reads = (node for node in walk_ir(expression) if isinstance(node, ir.Variable))
    return any(ctx.shared.variables[node.index] == variable for node in reads)


def _replace_argument(call: ast.Call, old: ast.expr, new: ast.expr) -> None:
    call.args = [new if argument is old else argument for argument in call.args]
    for keyword in call.keywords:
        if keyword.value is old:
            keyword.value = new
