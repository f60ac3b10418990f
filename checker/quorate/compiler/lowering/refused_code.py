"""What the compiler can still learn from a statement that it does not translate.

CPython will run the statement, and would accept some mistakes in it without complaint, such as `self.role == 1`.
"""

import ast
from collections.abc import Iterator
from contextlib import contextmanager

from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.conditions import lower_condition
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.control_flow import names_bound_by
from quorate.compiler.lowering.loops import nested_scope
from quorate.compiler.lowering.scope import ModelRef
from quorate.data.errors import Diagnostic
from quorate.language.types import NothingType

CONTEXT_FREE_MISTAKES = ("Q106", "Q109", "Q201", "Q203", "Q208", "Q209", "Q304", "Q306", "Q307", "Q313")
"""The mistakes that an expression has wherever it stands. Any other error may be due to taking it out of context."""
STATEMENTS_WITH_LOWERED_BODIES = (ast.If, ast.For, ast.While, ast.Try)


@contextmanager
def tentative_errors(ctx: LoweringContext) -> Iterator[list[Diagnostic]]:
    """Collect the errors of the `with` block, without recording them or letting them poison a name."""
    saved = ctx.diagnostics, set(ctx.scope.poisoned), ctx.scope.is_result_poisoned
    ctx.diagnostics = []
    try:
        yield ctx.diagnostics
    finally:
        ctx.diagnostics, ctx.scope.poisoned, ctx.scope.is_result_poisoned = saved


def report_hidden_mistakes(ctx: LoweringContext, statement: ast.stmt) -> None:
    """Lower the conditions, comparisons and calls in a refused statement one by one, and record their mistakes."""
    if not ctx.reports_nested_errors:
        # Lowering them now would change the numbering of slots between the passes.
        ctx.has_skipped_bodies = True
        return
    parts = list(ast.iter_child_nodes(statement))
    if isinstance(statement, STATEMENTS_WITH_LOWERED_BODIES):
        parts = [part for part in parts if part not in statement.body and part not in statement.orelse]
    with tentative_errors(ctx) as errors, nested_scope(ctx):
        ctx.scope.poisoned |= {name for part in parts for name in _names_of_unknown_type(part)}
        for part in parts:
            _lower_parts(ctx, part, is_condition=part is getattr(statement, "test", None))
    ctx.diagnostics += [error for error in errors if error.code in CONTEXT_FREE_MISTAKES and not error.is_limit]


def _lower_parts(ctx: LoweringContext, node: ast.AST, *, is_condition: bool) -> None:
    if isinstance(node, ast.expr) and (is_condition or _is_worth_lowering(ctx, node)):
        try:
            lower_condition(ctx, node) if is_condition else ctx.lower(node)
        except CompileError as error:
            ctx.record_error(error)
        else:
            return
    conditions = _conditions_in(node, is_condition=is_condition)
    for field, value in ast.iter_fields(node):
        for child in value if isinstance(value, list) else [value]:
            if isinstance(child, ast.AST) and field not in ("annotation", "returns"):
                _lower_parts(ctx, child, is_condition=child in conditions)


def _is_worth_lowering(ctx: LoweringContext, node: ast.expr) -> bool:
    match node:
        case ast.Attribute(ast.Name(owner)):
            return isinstance(ctx.scope.names.get(owner), ModelRef)
        case ast.Name(_, ast.Load()) | ast.Compare() | ast.Call():
            return True
    return False


def _conditions_in(node: ast.AST, *, is_condition: bool) -> list[ast.expr]:
    """Return the children of a node that are tested for truth."""
    match node:
        case ast.If(test) | ast.While(test) | ast.IfExp(test) | ast.Assert(test) | ast.UnaryOp(ast.Not(), test):
            return [test]
        case ast.Call(ast.Name("require" | "within"), tests) | ast.comprehension(ifs=tests):
            return tests
        case ast.BoolOp(_, tests) if is_condition:
            return tests
    return []


def _names_of_unknown_type(root: ast.AST) -> Iterator[str]:
    """Yield the names that a node binds, including the parameters of its functions."""
    yield from names_bound_by(root)
    for node in ast.walk(root):
        if isinstance(node, ast.arg):
            yield node.arg
        elif type(node).__name__ in ("TypeVar", "TypeVarTuple", "ParamSpec"):
            yield vars(node)["name"]


def locals_changed_by(ctx: LoweringContext, statement: ast.stmt) -> Iterator[str]:
    """Yield the locals that a refused statement may give other values than their inferred types allow."""
    yield from names_bound_by(statement)
    for node in ast.walk(statement):
        slot = ctx.scope.names.get(node.id) if isinstance(node, ast.Name) else None
        kind = ctx.slot_types[slot] if isinstance(slot, int) else None
        # The statement may add to a Python collection, as `heappush(heap, x)` does.
        if kind is not None and any(part.made_as or isinstance(part, NothingType) for part in kind.walk()):
            assert isinstance(node, ast.Name)
            yield node.id
