"""The limits on the work of lowering one action or property, which can be exponential in the source."""

import ast

from quorate.compiler import ir
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.scope import Lowered
from quorate.data.errors import Diagnostic, LoadError
from quorate.language.type_forms.annotation_forms import MAX_COMPONENTS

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


def with_bounded_type(ctx: LoweringContext, value: Lowered, node: ast.expr) -> Lowered:
    """Return a constructed value, unless its type is too large. Each `pair = (pair, pair)` doubles that type."""
    if isinstance(value, ir.Expr) and value.type.component_count > MAX_COMPONENTS:
        construct = f"a value with more than {MAX_COMPONENTS:,} components"
        raise ctx.unsupported(node, construct, "use fewer levels of nesting", is_limit=True)
    return value
