"""Lowering of versions (order-only counters): allocation with `self.Ver.new()`, and version-typed arguments."""

import ast
import copy
from collections.abc import Iterator
from functools import partial
from typing import Literal, NamedTuple

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import has_type
from quorate.compiler.lowering.dropped_operands import keep_errors
from quorate.compiler.lowering.refused_code import tentative_errors
from quorate.compiler.lowering.scope import Lowered, ModelRef
from quorate.compiler.lowering.values import unwrap_optional_of
from quorate.data.nouns import with_article
from quorate.language.types import IntType, RecordType, SetType, Type, UnionType, VersionType, version_types
from quorate.language.versions import version_counter_name

SIMPLE_STATEMENTS = ast.Assign | ast.AnnAssign | ast.AugAssign | ast.Expr | ast.Assert | ast.Return
"""The statements that may allocate a version."""
LAZY_NODES = (ast.IfExp, ast.BoolOp, ast.Lambda, ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
"""Syntax nodes whose children may be evaluated zero or several times, so nothing is hoisted out of them."""
NEW_VERSION = "<new version"
"""The prefix of a hoisted version's name. It is not an identifier, so it cannot clash with user names."""


class _Operand(NamedTuple):
    """An expression that Python evaluates before a `new()` call. A receiver also fails if it is None."""

    node: ast.expr
    role: Literal["value", "receiver", "target"]


def hoist_new_versions(ctx: LoweringContext, node: ast.stmt) -> tuple[list[ir.Statement], ast.stmt]:
    """Hoist the `new()` calls out of a statement, and return the allocations and the rewritten statement."""
    prelude: list[ir.Statement] = []
    may_allocate = ctx.shared.has_versions and isinstance(node, SIMPLE_STATEMENTS)
    if may_allocate and any(map(partial(_new_version_type, ctx), ast.walk(node))):
        node = copy.deepcopy(node)
        _replace_new_calls(ctx, node, [], prelude)
    return prelude, node


def reads_new_version(node: ast.stmt) -> bool:
    """Return True if `hoist_new_versions` has taken a `new()` call out of a statement."""
    return any(isinstance(part, ast.Name) and part.id.startswith(NEW_VERSION) for part in ast.walk(node))


def _replace_new_calls(
    ctx: LoweringContext, node: ast.AST, earlier: list[_Operand], prelude: list[ir.Statement]
) -> None:
    """Replace `new()` calls with temporaries in the order of evaluation, appending the allocations to `prelude`.

    Python evaluates the operands in `earlier` before `node`. Their failure takes precedence over a lack of versions.
    """
    for child in _eager_children(node):
        if (kind := _new_version_type(ctx, child)) is not None:
            prelude += _check_operands(ctx, earlier, child)
            name = ast.copy_location(ast.Name(f"{NEW_VERSION} {len(ctx.slot_types)}>", ast.Load()), child)
            prelude += _allocate_version(ctx, name.id, kind, child)
            _replace_child(node, child, name)
        else:
            _replace_new_calls(ctx, child, earlier, prelude)
            earlier = [*earlier, *_operands_in(child, node)]


def _eager_children(node: ast.AST) -> list[ast.AST]:
    """Return the children of a node that Python evaluates exactly once, in the order of evaluation."""
    match node:
        case _ if isinstance(node, LAZY_NODES):
            return []
        case ast.Assign(targets, value):
            return [value, *targets]
        case ast.AnnAssign(target, _, value):
            return [] if value is None else [value, target]
        case ast.Assert(test):
            return [test]
        case ast.Compare(left, _, comparators):
            return [left, comparators[0]]
        case ast.Dict(keys, values):
            return [part for pair in zip(keys, values, strict=True) for part in pair if part is not None]
    return [child for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr | ast.keyword)]


def _replace_child(node: ast.AST, old: ast.AST, new: ast.AST) -> None:
    for field, part in ast.iter_fields(node):
        if isinstance(part, list):
            part[:] = [new if child is old else child for child in part]
        elif part is old:
            setattr(node, field, new)


def _operands_in(node: ast.AST, parent: ast.AST) -> list[_Operand]:
    """Split a child of `parent` into the expressions that have a type without their context, and may fail."""
    match node:
        case ast.Attribute(receiver) if isinstance(parent, ast.Call) and node is parent.func:
            return [_Operand(receiver, "receiver")]
        case ast.Name() if isinstance(parent, ast.Call) and node is parent.func:
            return []
        case ast.keyword() | ast.Tuple() | ast.List() | ast.Set() | ast.Dict() | ast.Slice():
            return [operand for child in _eager_children(node) for operand in _operands_in(child, node)]
        case ast.Starred(value):
            return [_Operand(value, "receiver")]
        case ast.Constant():
            return []
    assert isinstance(node, ast.expr)
    is_stored = isinstance(getattr(node, "ctx", None), ast.Store) and not isinstance(parent, ast.AugAssign)
    return [_Operand(node, "target" if is_stored else "value")]


def _check_operands(ctx: LoweringContext, operands: list[_Operand], call: ast.AST) -> list[ir.Assign]:
    """Evaluate the operands that may fail. Record a limit if one has an effect, which must not happen twice."""
    checks: list[ir.Assign] = []
    for node, role in operands:
        value = None if role == "target" else _lower_if_pure(ctx, node)
        if value is None:
            # If the operand is a mistake instead, lowering the statement reports that too.
            hint = "split the statement into several, with one change in each"
            ctx.record_error(ctx.unsupported(call, f"new() after {ast.unparse(node)}", hint, is_limit=True))
            break
        if isinstance(value, ir.Expr):
            keep_errors(ctx, unwrap_optional_of(ctx, value, Type, node) if role == "receiver" else value, checks)
    return checks


def _lower_if_pure(ctx: LoweringContext, node: ast.expr) -> Lowered | None:
    """Lower an operand, or return None if it does not compile as an expression, which can have no effect."""
    with tentative_errors(ctx) as errors:
        try:
            value = ctx.lower(node)
        except CompileError:
            return None
    return None if errors else value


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
