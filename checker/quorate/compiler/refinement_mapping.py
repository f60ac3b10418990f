"""Compilation of a refinement mapping into an action that stores the abstract state in extra variables."""

import ast
import copy
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from types import FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.lowering.bodies import lower_action, lower_to_fixpoint, new_context, stored_variable_types
from quorate.compiler.lowering.scope import SharedScope
from quorate.compiler.source import SourceCache
from quorate.data.errors import Diagnostic, LoadError, Span
from quorate.language.actions import Action
from quorate.language.declarations import Declaration, Resolver
from quorate.language.model import Model, derive_model
from quorate.language.refinement import Refinement
from quorate.language.source.locations import node_span
from quorate.language.transform.generated_functions import compile_function
from quorate.language.transform.text_templates import parse_statements
from quorate.language.types import BoolType, NetworkType, Type, version_types

MAPPED_PREFIX = "image_of_"
"""The name prefix of the variables that hold the abstract state."""
MAPPED_FLAG = "image_is_there"
"""A variable that the mapping action sets, so that the action always changes the state."""


class TypedVariable(Declaration):
    """A variable declaration whose type is already resolved."""

    def __init__(self, kind: Type) -> None:
        super().__init__(init=None)
        self.kind = kind

    def resolve(self, resolver: Resolver) -> Type:
        return self.kind


@dataclass(frozen=True)
class CompiledMapping:
    """The concrete model, extended with the abstract variables and one action that computes them.

    `copied` maps each abstract variable that needs no computation to the concrete variable that it equals.
    """

    system: ir.System
    copied: Mapping[str, str]


def compile_mapping(
    model: Model, mapping: Callable[..., Any] | None, abstract: Mapping[str, Type], span: Span | None
) -> CompiledMapping:
    """Compile a refinement mapping, a function that ends by returning a dict of the `abstract` variables.

    If `mapping` is None, match variables by name and report errors at `span`. Raise LoadError for any error.
    """
    sources = SourceCache()
    if any(map(version_types, abstract.values())):
        message = "the abstract model of a refinement cannot use Version"
        hint = "declare an Int instead of the Version, in both models"
        raise LoadError(message, diagnostics=(Diagnostic("Q617", message, span, hint),))
    if mapping is None:
        unmatched = [name for name, kind in abstract.items() if model._meta.variables.get(name) != kind]
        if unmatched:
            message = f"{type(model).__name__} has no variable matching {', '.join(unmatched)} of the abstract model"
            hint = "pass a refinement mapping that returns a dict of the abstract variables: refines(Voting, as_voting)"
            raise LoadError(message, diagnostics=(Diagnostic("Q617", message, span, hint),))
        values, copied = dict[str, ast.expr](), {name: name for name in abstract}
        tree = ast.parse("def as_it_is(self): pass").body[0]
        assert isinstance(tree, ast.FunctionDef)
        assert isinstance(_identity_template, FunctionType)
        template = _identity_template
    else:
        function = sources.function(mapping)
        tree, template = copy.deepcopy(function.tree), function.code
        values = _returned_items(tree.body[-1]) or {}
        _check_mapping_keys(values, abstract, tree, function.path)
        copied = {
            name: value.attr
            for name, value in values.items()
            if isinstance(value, ast.Attribute)
            and ast.unparse(value.value) == function.parameters[0]
            and model._meta.variables.get(value.attr) == abstract[name]
        }
    kinds = {
        name: kind.contents if isinstance(kind, NetworkType) else kind
        for name, kind in abstract.items()
        if name not in copied
    }
    extra = {MAPPED_PREFIX + name: TypedVariable(kind) for name, kind in kinds.items()} | {
        MAPPED_FLAG: TypedVariable(BoolType())
    }
    extended = derive_model(type(model), extra)(**model._meta.parameters_in_use)
    tree.decorator_list = []
    tree.body[-1:] = _store_statements(tree.args.args[0].arg, {name: values[name] for name in kinds}, tree.body[-1])
    step, shared = compile_function(tree, template, {}), SharedScope(extended, sources)
    ctx = new_context(shared, pure=False)
    lowered = lower_to_fixpoint(ctx, step, partial(lower_action, ctx, Action("action", step), None, None))
    if shared.diagnostics:
        count = len(shared.diagnostics)
        message = f"{template.__name__} has {count} error{'s' * (count > 1)}"
        raise LoadError(message, diagnostics=tuple(shared.diagnostics))
    system = ir.System(type(model).__name__, stored_variable_types(extended), (lowered,), (), (), tuple(shared.sites))
    return CompiledMapping(system, copied)


def mapping_errors(model: Model, prop: Refinement) -> tuple[Diagnostic, ...]:
    try:
        compile_mapping(
            model, prop.mapping, prop.abstract_model(model)._meta.variables, declaration_span(model, prop.name)
        )
    except LoadError as error:
        return error.diagnostics
    return ()


def _check_mapping_keys(
    values: Mapping[str, ast.expr], abstract: Mapping[str, Type], tree: ast.FunctionDef, path: str
) -> None:
    """Raise LoadError unless a mapping returns exactly the abstract variables."""
    if values.keys() == abstract.keys():
        return
    missing = ", ".join(name for name in abstract if name not in values)
    unknown = ", ".join(name for name in values if name not in abstract)
    mismatch = f"{tree.name} omits {missing}" if missing else f"the abstract model has no variable {unknown}"
    message = mismatch if values else f"{tree.name} does not end by returning a dict of the abstract variables"
    hint = f"end it with a single return {{...}} that has the keys {', '.join(abstract)}"
    raise LoadError(message, diagnostics=(Diagnostic("Q617", message, node_span(tree.body[-1], path), hint),))


def _identity_template() -> None:
    """An empty function that lends its globals and file name to the generated identity mapping, which has no source."""


def _store_statements(owner: str, values: Mapping[str, ast.expr], location: ast.AST) -> list[ast.stmt]:
    lines = [f"{owner}.{MAPPED_PREFIX}{name} = VALUE_OF_{name}" for name in values]
    parts = {f"VALUE_OF_{name}": value for name, value in values.items()}
    return parse_statements("\n".join([*lines, f"{owner}.{MAPPED_FLAG} = True"]), location, parts)


def _returned_items(statement: ast.stmt) -> dict[str, ast.expr] | None:
    """Return the items of the dict literal or `dict(...)` call that a statement returns, or None."""
    match statement:
        case ast.Return(ast.Dict(keys, values)) if all(isinstance(key, ast.Constant) for key in keys):
            return {
                str(key.value): value for key, value in zip(keys, values, strict=True) if isinstance(key, ast.Constant)
            }
        case ast.Return(ast.Call(ast.Name("dict"), [], keywords)) if all(keyword.arg for keyword in keywords):
            return {str(key.arg): key.value for key in keywords}
    return None
