"""`pop` in the argument of a call, as in `self.apply(s, self.inbox[s].pop(0))`.

Expressions of the IR have no effects, so the `pop` becomes an assignment before the statement. That is equivalent only
if nothing that Python evaluates earlier can fail, or can see the sequence.
"""

import ast
import copy

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.state_writes import lower_target
from quorate.compiler.lowering.versions import reads_new_version
from quorate.compiler.speculation_safety import may_fail
from quorate.language.types import SeqType

PLAIN_READS = (ast.Name, ast.Attribute, ast.Subscript, ast.Constant, ast.Load)


def split_popped_argument(ctx: LoweringContext, statement: ast.stmt) -> list[ast.stmt]:
    """Return the assignment of the popped item and the rest of the statement, or [] if that is not equivalent."""
    if ctx.pure or not isinstance(statement, ast.Expr) or not any(map(_is_pop, ast.walk(statement))):
        return []
    # Queries and new versions have already been moved before the statement, and so before the `pop`.
    if ctx.model._has_database or reads_new_version(statement):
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
        variable = _popped_variable(ctx, argument)
        if variable is not None and all(_is_independent(ctx, operand, variable) for operand in earlier):
            [assignment], [item] = desugar.bind_temps([argument])
            _replace_argument(call, argument, item)
            return [assignment, rest]
        call = argument
    return []


def _is_pop(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "pop"


def _popped_variable(ctx: LoweringContext, node: ast.expr) -> int | None:
    """Return the state variable from which `node` pops an item, or None for anything else, such as a helper `pop`."""
    # A `:=` in the receiver or the index could change an earlier operand.
    if any(isinstance(part, ast.NamedExpr) for part in ast.walk(node)):
        return None
    match node:
        case ast.Call(ast.Attribute(ast.Attribute() | ast.Subscript() as receiver, "pop")):
            sequence = ctx.lower(receiver)
            if isinstance(sequence, ir.Expr) and isinstance(sequence.type, SeqType):
                return lower_target(ctx, receiver).variable
    return None


def _is_independent(ctx: LoweringContext, operand: ast.expr, variable: int) -> bool:
    """Return True if an operand can neither fail nor read a state variable."""
    if not all(isinstance(part, PLAIN_READS) for part in ast.walk(operand)):
        return False
    lowered = ctx.lower(operand)
    if not isinstance(lowered, ir.Expr):
        return True
    reads = {node.index for node in walk_ir(lowered) if isinstance(node, ir.Variable)}
    return variable not in reads and not may_fail(lowered)


def _replace_argument(call: ast.Call, old: ast.expr, new: ast.expr) -> None:
    call.args = [new if argument is old else argument for argument in call.args]
    for keyword in call.keywords:
        if keyword.value is old:
            keyword.value = new
