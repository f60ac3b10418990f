"""`:=`, and helpers that change the state, inside a statement.

Expressions of the IR have no effects. An effect that Python evaluates before anything else in its statement can become
an assignment before that statement.
"""

import ast

from quorate.compiler.lowering.assignments import mutating_helper
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.evaluation_order import split_leading_assignment


def split_leading_effect(ctx: LoweringContext, statement: ast.stmt) -> list[ast.stmt]:
    """Return the assignment and the rest of the statement, or [] if the statement starts with no effect."""

    def has_effect(call: ast.Call) -> bool:
        return not ctx.pure and isinstance(statement, ast.If) and mutating_helper(ctx, call) is not None

    return list(split_leading_assignment(statement, has_effect) or ())
