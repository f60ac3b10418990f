"""A function from the states of a model to those of another one, compiled as a step that writes them down."""

from __future__ import annotations

import ast
import copy
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from types import FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.lowering.bodies import BodyLowerer, packed_variables
from quorate.compiler.lowering.scope import SharedScope
from quorate.compiler.source import Sources
from quorate.data.errors import Diagnostic, LoadError, Span
from quorate.language.actions import Action
from quorate.language.declarations import Declaration, Resolver
from quorate.language.model import Model, version_of
from quorate.language.refinement import Refinement
from quorate.language.source.locations import declaration, span_of
from quorate.language.transform.generated_functions import made_function
from quorate.language.transform.text_templates import statements
from quorate.language.types import BoolType, NetworkType, Type, versions_in

IMAGE = "image_of_"
"""The prefix of the variables that hold the state of the other model."""
DONE = "image_is_there"
"""A variable that the step sets, so that it always changes something."""


class KnownType(Declaration):
    """A variable whose type is known."""

    def __init__(self, kind: Type) -> None:
        super().__init__(init=None)
        self.kind = kind

    def resolve(self, resolver: Resolver) -> Type:
        return self.kind


@dataclass(frozen=True)
class ImageSystem:
    """The model with variables for a state of another one, and a step that sets them: all but those that are `copied`,
    each from the variable of this model that it is."""

    system: ir.System
    copied: Mapping[str, str]


def image_system(
    model: Model, mapping: Callable[..., Any] | None, wanted: Mapping[str, Type], place: Span | None
) -> ImageSystem:
    """The mapping, compiled. It returns a dict with the `wanted` variables, in its last line; without one, each is the
    variable of that name.

    Raises LoadError with what is wrong in it; where there is none, at the `place` that asks for it.
    """
    sources = Sources()
    if any(map(versions_in, wanted.values())):
        what = "a model with versions cannot be refined"
        hint = "declare an Int instead of the Version, in both models"
        raise LoadError(what, diagnostics=(Diagnostic("Q617", what, place, hint),))
    if mapping is None:
        strange = [name for name, kind in wanted.items() if model.variables.get(name) != kind]
        if strange:
            what = f"{type(model).__name__} has no variable like {', '.join(strange)} of the other model"
            hint = "write a function that returns a dict with its variables, and name it: refines(Voting, as_voting)"
            raise LoadError(what, diagnostics=(Diagnostic("Q617", what, place, hint),))
        values, copied = dict[str, ast.expr](), {name: name for name in wanted}
        tree = ast.parse("def as_it_is(self): pass").body[0]
        assert isinstance(tree, ast.FunctionDef)
        assert isinstance(_like, FunctionType)
        like = _like
    else:
        function = sources.function(mapping)
        tree, like = copy.deepcopy(function.tree), function.code
        values = _returned(tree.body[-1]) or {}
        _refuse_other_variables(values, wanted, tree, function.path)
        copied = {
            name: value.attr
            for name, value in values.items()
            if isinstance(value, ast.Attribute)
            and ast.unparse(value.value) == function.parameters[0]
            and model.variables.get(value.attr) == wanted[name]
        }
    kinds = {
        name: kind.contents if isinstance(kind, NetworkType) else kind
        for name, kind in wanted.items()
        if name not in copied
    }
    more = {IMAGE + name: KnownType(kind) for name, kind in kinds.items()} | {DONE: KnownType(BoolType())}
    other = version_of(type(model), more)(**model.parameters_in_use)
    tree.decorator_list = []
    tree.body[-1:] = _stored(tree.args.args[0].arg, {name: values[name] for name in kinds}, tree.body[-1])
    step, shared = made_function(tree, like, {}), SharedScope(other, sources)
    lowerer = BodyLowerer(shared, pure=False)
    lowered = lowerer.settle(step, partial(lowerer.action, Action("action", step), None, None))
    if shared.diagnostics:
        count = len(shared.diagnostics)
        what = f"{like.__name__} has {count} mistake{'s' * (count > 1)}"
        raise LoadError(what, diagnostics=tuple(shared.diagnostics))
    made = ir.System(type(model).__name__, packed_variables(other), (lowered,), (), (), tuple(shared.sites))
    return ImageSystem(made, copied)


def mapping_mistakes(model: Model, prop: Refinement) -> tuple[Diagnostic, ...]:
    """The mistakes in the mapping of a refinement."""
    place = declaration(type(model), prop.name)
    try:
        image_system(model, prop.mapping, prop.model_above(model).variables, None if place is None else place.span())
    except LoadError as error:
        return error.diagnostics
    return ()


def _refuse_other_variables(
    values: Mapping[str, ast.expr], wanted: Mapping[str, Type], tree: ast.FunctionDef, path: str
) -> None:
    """Raises LoadError unless a mapping returns all variables, and no others."""
    if values.keys() == wanted.keys():
        return
    missing = ", ".join(name for name in wanted if name not in values)
    strange = ", ".join(name for name in values if name not in wanted)
    told = f"{tree.name} leaves out {missing}" if missing else f"the other model has no {strange}"
    what = told if values else f"{tree.name} does not end by returning the variables of the other model"
    hint = f"write return {{...}}, once and at the end, with {', '.join(wanted)}"
    raise LoadError(what, diagnostics=(Diagnostic("Q617", what, span_of(tree.body[-1], path), hint),))


def _like() -> None:
    """Gives its place to functions that have no text."""


def _stored(owner: str, values: Mapping[str, ast.expr], where: ast.AST) -> list[ast.stmt]:
    lines = [f"{owner}.{IMAGE}{name} = VALUE_OF_{name}" for name in values]
    parts = {f"VALUE_OF_{name}": value for name, value in values.items()}
    return statements("\n".join([*lines, f"{owner}.{DONE} = True"]), where, parts)


def _returned(last: ast.stmt) -> dict[str, ast.expr] | None:
    """The names and values of the dict that a statement returns, if it is written out there."""
    match last:
        case ast.Return(ast.Dict(keys, values)) if all(isinstance(one, ast.Constant) for one in keys):
            return {
                str(one.value): value for one, value in zip(keys, values, strict=True) if isinstance(one, ast.Constant)
            }
        case ast.Return(ast.Call(ast.Name("dict"), [], keywords)) if all(one.arg for one in keywords):
            return {str(one.arg): one.value for one in keywords}
    return None
