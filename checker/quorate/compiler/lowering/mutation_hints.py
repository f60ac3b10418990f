"""Errors and hints for unsupported ways to modify a value: `del`, slice assignment and mutating a local."""

import ast

from quorate.compiler import builtin_hints
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.coercion import non_optional
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.functions import is_argument
from quorate.compiler.lowering.values import lower_value
from quorate.language.types import BagType, OptionType, SeqType, SetType, Type

DECLARE_VARIABLE_HINT = "declare a state variable in the class body instead"
UNLESS_SHARED = "if no other name must see the change"


def local_mutation_error(
    ctx: LoweringContext, local: ast.Name, method: str, node: ast.Call, kind: Type
) -> CompileError:
    """Return the compile error for mutating a local in place, with a hint to reassign it instead."""
    if local.id not in ctx.scope.names:
        return ctx.error("Q503", f"the module-level {local.id} is read-only", local, DECLARE_VARIABLE_HINT)
    if is_argument(ctx, ctx.lower(local)):
        return argument_write_error(ctx, local)
    hint = f"modify the state through self, or assign a new value {UNLESS_SHARED}"
    if (updated := _value_after_mutation(local, method, node, non_optional(kind))) is not None:
        hint = f"write {local.id} = {updated}, {UNLESS_SHARED}"
        if method in ("append", "extend"):
            # A local has one maximum length, so it cannot be assigned a longer version of itself.
            hint = f"use a comprehension or a new name: write longer_{local.id} = {updated}, {UNLESS_SHARED}"
    return ctx.unsupported(local, f"this change to the local {local.id}", hint, "Q503", is_limit=True)


def argument_write_error(ctx: LoweringContext, local: ast.Name) -> CompileError:
    message = f"{local.id} is an argument of the action, or a part of one, and cannot be changed in place"
    # The change is lost unless the function sends or stores the object.
    nodes = ctx.scope.function.nodes
    kept = [part for node in nodes if isinstance(node, ast.Call) for part in node.args]
    kept += [node.value for node in nodes if isinstance(node, ast.Assign)]
    is_kept = local.id in map(ast.unparse, kept)
    return ctx.error("Q503", message, local, "make a changed copy, and send or store that", is_limit=is_kept)


def _value_after_mutation(local: ast.Name, method: str, node: ast.Call, kind: Type) -> str | None:
    """Return the source of an expression for a local collection after a mutating method, or None if there is none."""
    assert isinstance(node.func, ast.Attribute)
    if isinstance(kind, SetType) and method in desugar.SET_UPDATES:
        return ast.unparse(desugar.set_update_as_value(node, node.func))
    template = builtin_hints.MUTATION_RESULTS.get(type(kind), {}).get(method)
    arguments = ", ".join(map(ast.unparse, [*node.args, *node.keywords]))
    return None if template is None else template.format(s=local.id, x=arguments).replace(", )", ")")


def hint_for_del(ctx: LoweringContext, target: ast.expr) -> str:
    text = ast.unparse(target)
    if isinstance(target, ast.Name):
        return "remove it: locals are discarded after each step"
    if isinstance(target, ast.Subscript) and isinstance(target.slice, ast.Slice):
        return slice_replacement_hint(target.value, target.slice, None)
    kind = lower_value(ctx, target).type
    owner = lower_value(ctx, target.value).type if isinstance(target, ast.Subscript) else None
    if isinstance(target, ast.Subscript) and isinstance(owner, SeqType):
        return "assign a new sequence, built with slices or a comprehension"
    if isinstance(kind, SetType | SeqType | BagType) and owner is None:
        return f"write {text}.clear()"
    return f"write {text} = None" + ("" if isinstance(kind, OptionType) else ", and declare its type as T | None")


def slice_replacement_hint(sequence: ast.expr, bounds: ast.Slice, inserted: str | None) -> str:
    """Return the assignment that replaces a slice with `inserted`, or that deletes the slice."""
    if bounds.step is not None:
        return "assign a new sequence, built with a comprehension"
    text = ast.unparse(sequence)
    before = bounds.lower and f"{text}[:{ast.unparse(bounds.lower)}]"
    after = bounds.upper and f"{text}[{ast.unparse(bounds.upper)}:]"
    return f"write {text} = {' + '.join(part for part in (before, inserted, after) if part) or '()'}"
