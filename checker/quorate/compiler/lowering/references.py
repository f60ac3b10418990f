"""Lowering of references (`quorate.language.runtime.references`).

A reference stands for its path, with the keys of the moment when it was bound, so the IR needs no pointers. That is
correct only while the object stays at that path. This module marks each binding, use and write in the IR, and
`object_flow.py` checks them. CPython runs the code that fails the check.
"""

import ast
import copy
from collections.abc import Iterator
from typing import Any, cast

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.coercion import BOOL, non_optional
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.desugar import make_assign
from quorate.compiler.lowering.dropped_operands import keep_errors
from quorate.compiler.lowering.object_events import ANY_KEY, ObjectEvent, ObjectWrite, Reference, ReferenceUse, Shape
from quorate.compiler.lowering.object_flow import mutable_classes
from quorate.compiler.lowering.scope import ModelRef
from quorate.compiler.lowering.values import as_value, convert, lower_value
from quorate.language.runtime.references import reference_names
from quorate.language.source.writes import MUTATING_METHODS, SourceWrite, own_write, root_name, writes_in
from quorate.language.transform.text_templates import parse_expr, parse_statements
from quorate.language.types import MapType, NetworkType, RecordType, SeqType, Type, UnionType
from quorate.language.types.python_classes import is_mutable_class

MODEL_NAME = "the model"
"""The name by which a reference's path reaches the model. It is no identifier, so it cannot clash with a local."""
SIMPLE_STATEMENTS = (ast.Assign, ast.AugAssign, ast.AnnAssign, ast.Delete, ast.Expr)


# -- binding


def bind_reference(
    ctx: LoweringContext, name: str, value: ast.expr, is_written_through: bool, setup: list[ir.Statement]
) -> Reference | None:
    """Return the reference that a local becomes when it receives `value`, or None if it becomes a snapshot.

    `setup` receives the statements that evaluate the value's keys.
    """
    if not is_written_through and not ctx.objects_are_references:
        return None
    types = _types_on_path(ctx, _shape(ctx, value))
    if not types or not types[-1].is_mutable:
        return None
    if not is_written_through and not is_mutable_class(getattr(non_optional(types[-1]), "python_class", None)):
        return None
    return _freeze(ctx, name, value, setup)


def split_bindings(ctx: LoweringContext, node: ast.Assign) -> list[ast.stmt]:
    """Split `me, other = self.peer[a], self.peer[b]` without temporaries, which would be snapshots. Return [] for
    any other assignment, and if no target may be a reference."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if len(targets) == len(values):
            names = [target.id for target in targets if isinstance(target, ast.Name)]
            read = {part.id for part in ast.walk(node.value) if isinstance(part, ast.Name)}
            may_bind = ctx.objects_are_references or any(is_written_through(ctx, name) for name in names)
            has_star = any(isinstance(value, ast.Starred) for value in values)
            if may_bind and len(names) == len(targets) and read.isdisjoint(names) and not has_star:
                return list(map(make_assign, targets, values))
    return []


def is_written_through(ctx: LoweringContext, name: str, function: Any = None) -> bool:
    """Return True for a reference of `function`, which is by default the one being lowered."""
    return name in reference_names(function or ctx.scope.function.code, type(ctx.model))


def unknown_location_error(ctx: LoweringContext, name: str, kind: Type | None, node: ast.AST) -> CompileError:
    """Return the error for a write through a local that does not stand for one location in the state."""
    if kind is not None and mutable_classes(kind):
        ctx.needs_object_references = True
    message = f"{name} is changed in place, but is not bound to one location in the state"
    hint = f"bind it once, to a path such as self.peer[s]; or assign {name} a changed copy"
    return ctx.error("Q503", message, node, hint, is_limit=True)


def _freeze(ctx: LoweringContext, name: str, value: ast.expr, setup: list[ir.Statement], *steps: str) -> Reference:
    """Bind a reference to the path `value`. It depends on the object that is `steps` below that path."""
    checks: list[ir.Assign] = []
    # Reading the location once raises the error of a wrong key.
    keep_errors(ctx, as_value(ctx, ctx.lower(value), value), checks)
    setup += checks
    hidden_names: dict[str, Any] = {MODEL_NAME: ModelRef(0)}
    path = _with_fixed_keys(ctx, value, hidden_names, setup)
    reference = Reference(name, path, hidden_names, (*_shape(ctx, value), *steps))
    ctx.has_references = True
    setup += markers(ctx, [reference])
    return reference


def _with_fixed_keys(
    ctx: LoweringContext, path: ast.expr, hidden_names: dict[str, Any], setup: list[ir.Statement]
) -> ast.expr:
    """Return a copy of a path in which hidden names stand for the present values of its keys."""
    if isinstance(path, ast.Name):
        binding = ctx.scope.names[path.id]
        if not isinstance(binding, Reference):
            hidden_names[MODEL_NAME] = binding
            return _name(MODEL_NAME, path)
        hidden_names |= binding.hidden_names
        return binding.path
    assert isinstance(path, ast.Attribute | ast.Subscript)
    fixed = copy.copy(path)
    fixed.value = _with_fixed_keys(ctx, path.value, hidden_names, setup)
    if isinstance(fixed, ast.Subscript):
        key = _lower_key(ctx, cast("ast.Subscript", path))
        if not _is_constant_in_block(ctx, key):
            slot = ctx.new_slot(key.type)
            setup.append(ir.Assign(slot, key))
            key = ir.Local(key.type, slot)
        hidden = f"key {ctx.new_label()}"
        hidden_names[hidden] = key
        fixed.slice = _name(hidden, path)
    return fixed


def _lower_key(ctx: LoweringContext, node: ast.Subscript) -> ir.Expr:
    owner = non_optional(lower_value(ctx, node.value).type)
    if isinstance(owner, MapType):
        return convert(ctx, lower_value(ctx, node.slice, owner.key_type), owner.key_type, node.slice, "key")
    index = lower_value(ctx, node.slice)
    if getattr(index.type, "lo", -1) >= 0:
        return index
    # The last element stays the same object when the sequence grows.
    parts = {"I": node.slice, "S": node.value, "LEN": ast.copy_location(ast.Constant(cast("Any", len)), node)}
    return lower_value(ctx, parse_expr("I + LEN(S) if I < 0 else I", node.slice, parts))


def _is_constant_in_block(ctx: LoweringContext, key: ir.Expr) -> bool:
    """Return True for a key that needs no copy. Symmetry reduction and proofs recognize a loop's own variable."""
    match key:
        case ir.Const():
            return True
        case ir.Local(_, slot):
            return slot not in ctx.named_slots
        case ir.Field(_, inner) | ir.Convert(_, inner):
            return _is_constant_in_block(ctx, inner)
    return False


def loop_over_keys(ctx: LoweringContext, loop: ast.For, setup: list[ir.Statement]) -> ast.For:
    """Rewrite `for p in self.peer.values()` as a loop over the keys that starts with `p = self.peer[key]`, if `p` must
    be a reference. Return any other loop unchanged."""
    key: ast.expr | None = None
    match loop.target, loop.iter:
        case ast.Name() as target, ast.Call(ast.Attribute(source, "values"), [], []):
            expected: type = MapType
        case ast.Tuple([ast.Name() as key, ast.Name() as target]), ast.Call(ast.Attribute(source, "items"), [], []):
            expected = MapType
        case ast.Tuple([ast.Name() as key, ast.Name() as target]), ast.Call(ast.Name("enumerate") as f, [source], []):
            expected = SeqType if getattr(ctx.lower(f), "value", None) is enumerate else type(None)
        case ast.Name() as target, source:
            expected = SeqType
        case _:
            return loop
    if not ctx.objects_are_references and not is_written_through(ctx, target.id):
        return loop
    types = _types_on_path(ctx, _shape(ctx, source))
    kind = non_optional(types[-1]) if types else None
    if not isinstance(kind, expected) or not isinstance(kind, MapType | SeqType) or not kind.parts[-1].is_mutable:
        return loop
    if not is_written_through(ctx, target.id) and not mutable_classes(kind):
        return loop
    collection = f"the collection in line {loop.lineno}"
    ctx.scope.names[collection] = _freeze(ctx, target.id, source, setup, ANY_KEY)
    ctx.scope.assigned.add(collection)
    index = key.id if isinstance(key, ast.Name) else f"the key in line {loop.lineno}"
    parts: dict[str, Any] = {"TARGET": target, "ITEMS": _name(collection, source), "KEY": _name(index, source)}
    parts |= {name.upper(): ast.copy_location(ast.Constant(value), source) for name, value in _BUILTINS.items()}
    keys = parts["ITEMS"] if expected is MapType else parse_expr("RANGE(LEN(ITEMS))", source, parts)
    [binding] = parse_statements("TARGET = ITEMS[KEY]", source, parts)
    variable = ast.copy_location(ast.Name(index, ast.Store()), target)
    return ast.copy_location(ast.For(variable, keys, [binding, *loop.body], loop.orelse), loop)


_BUILTINS: dict[str, Any] = {"range": range, "len": len}


# -- uses


def read_reference(ctx: LoweringContext, reference: Reference, node: ast.Name) -> ast.expr:
    """Record a use of a reference, and return its path with the source position of the use."""
    if node.id in ctx.scope.ambiguous_references:
        raise unknown_location_error(ctx, node.id, None, node)
    ctx.unmarked_uses.append(ReferenceUse(reference, ctx.span(node)))
    ctx.scope.names |= reference.hidden_names
    path = copy.deepcopy(reference.path)
    for part in ast.walk(path):
        ast.copy_location(part, node)
    return path


def with_written_paths(ctx: LoweringContext, statement: ast.stmt) -> ast.stmt:
    """Return a statement in which each write through a reference is a write to the reference's path."""
    if not isinstance(statement, SIMPLE_STATEMENTS) or not ctx.has_references:
        return statement
    if not any(_root_reference(ctx, write.owner) for write in _state_writes(statement)):
        return statement
    statement = copy.deepcopy(statement)
    roots = {root_name(write.owner) for write in _state_writes(statement)}

    class RootReplacer(ast.NodeTransformer):
        def visit_Name(self, node: ast.Name) -> ast.expr:
            reference = _root_reference(ctx, node) if node in roots else None
            return node if reference is None else read_reference(ctx, reference, node)

    result: ast.stmt = RootReplacer().visit(statement)
    return result


def _root_reference(ctx: LoweringContext, path: ast.expr) -> Reference | None:
    root = root_name(path)
    binding = None if root is None or root.id in ctx.scope.poisoned else ctx.scope.names.get(root.id)
    return binding if isinstance(binding, Reference) else None


# -- writes


def write_events(ctx: LoweringContext, statement: ast.stmt) -> Iterator[ObjectEvent]:
    """Yield the writes of a statement. Each follows a use of its reference, which Python evaluates after the value."""
    for write in _state_writes(statement) if isinstance(statement, SIMPLE_STATEMENTS) else ():
        shape = _shape(ctx, write.place)
        types = _types_on_path(ctx, shape)
        if not types:
            continue
        span = ctx.span(write.place)
        if (reference := _root_reference(ctx, write.owner)) is not None:
            yield ReferenceUse(reference, span)
        replaced = (*shape, ANY_KEY) if write.shifts else None
        if write.target is not None and ast.unparse(write.target) not in ctx.scope.changed_in_place:
            replaced = shape
        owners = ((cls, step) for kind, step in zip(types, shape[1:], strict=False) for cls in _own_classes(kind))
        yield ObjectWrite(replaced, frozenset(owners), span)


def collections_changed_in_place(statement: ast.stmt) -> frozenset[str]:
    """Return the text of each collection that a simple statement changes without assigning to it."""
    writes = _state_writes(statement) if isinstance(statement, SIMPLE_STATEMENTS) else ()
    return frozenset(ast.unparse(write.owner) for write in writes if write.target is None)


def _state_writes(statement: ast.stmt) -> list[SourceWrite]:
    """Return the writes of a statement, without the call of a helper or a method, which is inlined."""
    writes = writes_in(statement)
    match statement:
        case ast.Expr(ast.Call(ast.Attribute(_, method))) if method not in MUTATING_METHODS:
            writes.remove(cast("SourceWrite", own_write(statement)))
    return writes


def markers(ctx: LoweringContext, events: list[ObjectEvent]) -> list[ir.Statement]:
    """Return a statement for each event. Code that writes nothing needs none."""
    statements: list[ir.Statement] = []
    for event in () if ctx.pure else events:
        slot = ctx.new_slot(BOOL)
        ctx.object_events[slot] = event
        statements.append(ir.Assign(slot, ir.Const(BOOL, True)))
    return statements


# -- paths


def _shape(ctx: LoweringContext, node: ast.expr) -> Shape:
    """Return the locations in the state that an expression may denote, or () if it is no path."""
    match node:
        case ast.Name() if (reference := _root_reference(ctx, node)) is not None:
            ctx.scope.names |= reference.hidden_names
            return _shape(ctx, reference.path)
        case ast.Attribute(ast.Name(name), variable) if isinstance(ctx.scope.names.get(name), ModelRef):
            return (variable,)
        case ast.Attribute(owner, field) if prefix := _shape(ctx, owner):
            return (*prefix, field)
        case ast.Subscript(owner, index) if not isinstance(index, ast.Slice) and (prefix := _shape(ctx, owner)):
            return (*prefix, ANY_KEY)
    return ()


def _types_on_path(ctx: LoweringContext, shape: Shape) -> list[Type]:
    """Return the type of a variable and of each step below it, or [] unless all steps are fields and subscripts."""
    kind = ctx.model._meta.variables.get(shape[0]) if shape else None
    types = []
    for step in shape[1:]:
        if kind is None or isinstance(kind, NetworkType):
            return []
        types.append(kind)
        match non_optional(kind):
            case MapType() | SeqType() as collection if step == ANY_KEY:
                kind = collection.parts[-1]
            case RecordType() as record:
                kind = record.fields.get(step)
            case UnionType(options=options):
                kind = next((option.fields[step] for option in options if step in option.fields), None)
            case _:
                return []
    return [] if kind is None else [*types, kind]


def _own_classes(kind: Type) -> list[type]:
    """Return the mutable dataclasses that a value of a type may be an instance of."""
    kind = non_optional(kind)
    classes = (getattr(option, "python_class", None) for option in getattr(kind, "options", [kind]))
    return [cast("type", cls) for cls in classes if is_mutable_class(cls)]


def _name(name: str, origin: ast.AST) -> ast.Name:
    return ast.copy_location(ast.Name(name, ast.Load()), origin)
