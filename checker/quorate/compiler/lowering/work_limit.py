"""The limit on the work of lowering one action or property, which inlining can make exponential in the source."""

from __future__ import annotations

import ast

from quorate.compiler.lowering.context import LoweringContext
from quorate.data.errors import Diagnostic, LoadError

MAX_EXPRESSIONS = 25_000
"""The limit on the expressions lowered in all passes. The bundled models reach about 2,500."""
FREE_LITERAL_DEPTH = 3
"""The call depth up to which literals are not counted. A large constant table is legitimate, unless deeply nested
helpers multiply it."""
ERROR_WEIGHT = 10
"""The work of a compile error and its hint, in expressions."""
_LITERALS = (ast.Constant, ast.Tuple, ast.List, ast.Set)


def count_expression(ctx: LoweringContext, node: ast.expr) -> None:
    """Count one lowered expression, and raise LoadError if it exceeds the limit.

    After a CompileError, the compiler would continue, and repeat the work for every other caller of the same helpers.
    """
    if isinstance(node, _LITERALS) and len(ctx.call_stack) <= FREE_LITERAL_DEPTH:
        return
    ctx.expression_count += 1
    if ctx.expression_count + ERROR_WEIGHT * ctx.refusal_count <= MAX_EXPRESSIONS:
        return
    function = ctx.shared.sources.function(ctx.call_stack[0]) if ctx.call_stack else ctx.scope.function
    message = f"{function.name} exceeds the compiler's limit of {MAX_EXPRESSIONS:,} expressions after inlining"
    hint = "each call of a helper is inlined: store a repeated result in a local, or replace repeated calls with a loop"
    diagnostic = Diagnostic("Q113", message, function.name_span(), hint)
    raise LoadError(f"{type(ctx.model).__name__} is too large to compile", diagnostics=(diagnostic,))
