"""Lowering of versions (order-only counters): allocation with `self.Ver.new()`, and version-typed arguments."""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator
from functools import partial

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import has_type
from quorate.compiler.lowering.scope import ModelRef
from quorate.data.nouns import with_article
from quorate.language.types import IntType, RecordType, SetType, UnionType, VersionType, version_types
from quorate.language.versions import version_counter_name

SIMPLE_STATEMENTS = ast.Assign | ast.AnnAssign | ast.AugAssign | ast.Expr | ast.Assert | ast.Return
"""The statements that may allocate a version."""
LAZY_NODES = (ast.comprehension, ast.IfExp, ast.BoolOp, ast.Lambda)
"""Syntax nodes whose children may be evaluated zero or several times, so nothing is hoisted out of them."""
NEW_VERSION = "<new version"
"""The prefix of a hoisted version's name. It is not an identifier, so it cannot clash with user names."""


def hoist_new_versions(ctx: LoweringContext, node: ast.stmt) -> tuple[list[ir.Statement], ast.stmt]:
    """Hoist the `new()` calls out of a statement, and return the allocations and the rewritten statement."""
    prelude: list[ir.Statement] = []
    if isinstance(node, SIMPLE_STATEMENTS) and any(map(partial(_new_version_type, ctx), ast.walk(node))):
        node = copy.deepcopy(node)
        _replace_new_calls(ctx, node, prelude)
    return prelude, node


def reads_new_version(node: ast.stmt) -> bool:
    """Return True if `hoist_new_versions` has taken a `new()` call out of a statement."""
    return any(isinstance(part, ast.Name) and part.id.startswith(NEW_VERSION) for part in ast.walk(node))


def _replace_new_calls(ctx: LoweringContext, node: ast.AST, prelude: list[ir.Statement]) -> None:
    """Replace `new()` calls with temporaries in source order, appending the allocations to `prelude`."""
    for field, part in ast.iter_fields(node):
        parts = part if isinstance(part, list) else [part]
        for position, child in enumerate(parts):
            if (kind := _new_version_type(ctx, child)) is not None:
                name = ast.copy_location(ast.Name(f"{NEW_VERSION} {len(ctx.slot_types)}>", ast.Load()), child)
                prelude += _allocate_version(ctx, name.id, kind, child)
                parts[position] = name
            elif isinstance(child, ast.AST) and not isinstance(child, LAZY_NODES):
                _replace_new_calls(ctx, child, prelude)
        if not isinstance(part, list):
            setattr(node, field, parts[0])


def _new_version_type(ctx: LoweringContext, node: object) -> VersionType | None:
    """Return the version type if `node` is a call like `self.Ver.new()`, or else None."""
    match node:
        case ast.Call(ast.Attribute(ast.Attribute(ast.Name(owner), name), "new"), [], []):
            if isinstance(ctx.scope.names.get(owner), ModelRef):
                kind = ctx.model._meta.types.get(name)
                return kind if isinstance(kind, VersionType) and kind.base_version_type == kind else None
    return None


def _allocate_version(ctx: LoweringContext, name: str, kind: VersionType, node: ast.AST) -> list[ir.Statement]:
    """Bind `name` to the counter's value and increment the counter. Prune the step if no version is left."""
    if ctx.pure:
        raise ctx.error("Q504", f"{kind.describe()}.new() changes the state", node, "call it in an action")
    counter = _version_counter(ctx, kind)
    slot = ctx.new_slot(kind)
    ctx.scope.names[name] = ir.Local(kind, slot)
    limit = kind.cardinality - kind.plus
    has_room = ir.Operate(BOOL, "lt", (counter, ir.Const(IntType(limit, limit), limit)))
    successor = ir.Operate(IntType(1, kind.cardinality + 1), "add", (counter, ir.Const(IntType(1, 1), 1)))
    site = ctx.new_site("range", node)
    return [
        ir.Guard("within", has_room, ctx.new_site("within", node, is_written=False)),
        ir.Assign(slot, ir.Convert(kind, counter, site)),
        ir.Store(ir.Target(counter.type, counter.index, ()), ir.Convert(counter.type, successor, site)),
    ]


def _version_counter(ctx: LoweringContext, kind: VersionType) -> ir.Variable:
    """Return the state variable that counts the allocated versions of a type."""
    name = version_counter_name(kind)
    return ir.Variable(ctx.model._meta.variables[name], ctx.shared.variables.index(name))


def version_guards(ctx: LoweringContext, choices: list[ir.Choice]) -> Iterator[ir.Guard]:
    """Yield guards that restrict the versions in an action's arguments to those in use: the ranks below the
    counter."""
    for choice in choices:
        for root in version_types(choice.domain.type) if isinstance(choice.domain, ir.AllOf) else ():
            value = ir.Local(choice.domain.type, choice.slot)
            yield ir.Guard("require", _is_in_use(ctx, value, root), ctx.new_site("require", None, is_written=False))


def _is_in_use(ctx: LoweringContext, value: ir.Expr, root: VersionType) -> ir.Expr:
    """Build the condition that every version of type `root` inside `value` is in use, that is, below its
    counter."""
    kind = value.type
    match kind:
        case VersionType():
            return ir.Operate(BOOL, "lt", (value, _version_counter(ctx, root)))
        case RecordType():
            fields = [(name, field) for name, field in kind.fields.items() if root in version_types(field)]
            parts = [_is_in_use(ctx, ir.Field(field, value, name), root) for name, field in fields]
            return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "and", tuple(parts))
        case UnionType():
            options = [t for t in kind.options if root in version_types(t)]
            in_use = [_is_in_use(ctx, ir.Convert(t, value, ctx.new_site("range", None)), root) for t in options]
            mismatches = (ir.Operate(BOOL, "not", (has_type(value, t),)) for t in options)
            parts = [ir.Lazy(BOOL, "or", pair) for pair in zip(mismatches, in_use, strict=True)]
            return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "and", tuple(parts))
        case SetType():
            slot = ctx.new_slot(kind.element)
            loop = ir.Loop(slot, ir.Elements(kind.element, value), (), ())
            condition = _is_in_use(ctx, ir.Local(kind.element, slot), root)
            return ir.Fold(BOOL, "all", (loop,), condition, None, ctx.new_site("range", None))
    message = f"an argument cannot be {kind.noun_phrase()} that contains {with_article(root.describe())}"
    raise ctx.error("Q601", message, None, f"take the {root.describe()} alone as an argument")
