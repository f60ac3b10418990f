"""Mistakes in what a model declares: initial values, properties of one name, arguments of actions."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping, Sequence

from quorate.compiler import ir
from quorate.compiler.check_temporal_formulas import joined_by_python
from quorate.compiler.compile_error import Mistake
from quorate.compiler.ir_walk import written
from quorate.compiler.source import SourceFunction
from quorate.data.errors import Diagnostic, nearest
from quorate.language.actions import Action
from quorate.language.initial_value_hints import with_first_value
from quorate.language.model import Model, own_classes
from quorate.language.properties.base import Property
from quorate.language.source.locations import declaration, names_used, replaced_class, replaced_methods
from quorate.language.types import BagType, BoolType, MapType, NodeType, OptionType, SeqType, SetType, Type


def argument_mistake(action: Action, function: SourceFunction, types: Mapping[str, Type]) -> Mistake | None:
    """The mistake in the parameters of an action's method, if its decorator declares others."""
    first = ["self", *(["the message"] if action.message is not None else [])]
    parameters = function.tree.args.args
    own = function.name_span()
    if function.tree.args.posonlyargs:
        return Mistake("Q101", f"{action.name} has positional-only parameters", own, "remove the /")
    if len(parameters) < len(first):
        what = " and ".join(first)
        return Mistake("Q601", f"{action.name} takes {what} first", own, f"write def {action.name}(self, ...)")
    rest = parameters[len(first) :]
    for parameter in rest:
        if parameter.arg not in action.arguments:
            near = nearest(parameter.arg, action.arguments)
            cure = near or f"declare it: @{action.kind}({parameter.arg}={_type_meant(parameter, types)})"
            span = function.span(parameter)
            return Mistake("Q601", f"{action.name} has an argument {parameter.arg} without a type", span, cure)
    names = [parameter.arg for parameter in rest]
    for name in action.arguments:
        if name not in names:
            keywords = [
                keyword
                for decorator in function.tree.decorator_list
                if isinstance(decorator, ast.Call)
                for keyword in decorator.keywords
                if keyword.arg == name
            ]
            span = function.span(keywords[0]) if keywords else own
            message = f"{name} has a type, but {action.name} takes no argument {name}"
            if action.message is not None and parameters[1].arg == name:
                message = f"{action.name} takes {name} in the place of the message it receives"
                cure = f"write def {action.name}(self, m, {name})"
                return Mistake("Q602", message, function.span(parameters[1]), cure)
            return Mistake("Q602", message, span, f"write def {action.name}({', '.join([*first[:1], *names, name])})")
    return None


def _type_meant(parameter: ast.arg, types: Mapping[str, Type]) -> str:
    """The type that an argument is meant to have: what is written behind it, or the one kind of nodes."""
    written = "" if parameter.annotation is None else ast.unparse(parameter.annotation)
    nodes = [name for name, kind in types.items() if isinstance(kind, NodeType) and kind.name == name]
    if written in types:
        return written
    return nodes[0] if len(nodes) == 1 and parameter.arg[0].lower() == nodes[0][0].lower() else "..."


def declaration_mistakes(model: Model) -> Iterator[Diagnostic]:
    """Initial values that do not fit, and methods or properties that share a name."""
    for name, message in model.unfit_initial_values().items():
        place = declaration(type(model), name)
        span = None if place is None else place.argument("init")
        hint = _cure(model, name)
        yield Diagnostic("Q006", f"the init= of {name} does not fit its type: {message}", span, hint)
    for owner in own_classes(type(model)):
        for name, span in replaced_methods(owner):
            what = f"{name} is defined twice in the class, and Python keeps the other one"
            yield Diagnostic("Q608", what, span, "rename one of them, or take it out")
        replaced = replaced_class(owner)
        if replaced is not None:
            what = f"{owner.__name__} is defined twice in the file, and Python keeps the other one"
            yield Diagnostic("Q609", what, replaced, "rename one of them, or take it out")
    # classes of one module share what stands beside them
    yield from dict.fromkeys(one for owner in own_classes(type(model)) for one in joined_by_python(owner))
    seen: dict[str, Property] = {}
    for prop in (*model.model_properties(), *model.constraints()):
        if prop.name in seen:
            place = declaration(type(model), prop.name)
            span = None if place is None else place.span()
            yield Diagnostic("Q607", f"there are two properties named {prop.name}", span, "rename one of them")
        seen[prop.name] = prop


def forgotten_init(model: Model) -> Iterator[Diagnostic]:
    """Collections that are declared without init= and used in no other declaration: hardly meant as types."""
    collections = {
        name: declaration(type(model), name)
        for name, kind in model.types.items()
        if name not in model.variables
        and isinstance(kind, MapType | SetType | SeqType | BagType | OptionType)
        and kind.name == name
    }
    used = names_used(own_classes(type(model))) if collections else set()
    for name, place in collections.items():
        if place is not None and place.value is not None and name not in used:
            what = f"{name} names a type that no declaration uses, and is no variable"
            written_out = with_first_value(type(model), name, model.types[name])
            hint = f"write {written_out or 'a value behind init='}, if it is a state variable"
            yield Diagnostic("Q905", what, place.span(), hint, "warning")


def _cure(model: Model, name: str) -> str | None:
    """A cure for an initial value that does not fit."""
    kind = model.variables[name]
    if isinstance(kind, MapType) and isinstance(model._declared[name].init, dict):
        empty = {SetType: "set()", SeqType: "()", BagType: "()", BoolType: "False", OptionType: "None"}.get(
            type(kind.value_type), "0"
        )
        return f"init= may be one value for every key, such as init={empty}"
    if isinstance(kind, SetType) and model._declared[name].init == {}:
        return "write set(): Python reads {} as a dict"
    if isinstance(kind, NodeType):
        return f"write init=..., and choose the node in a method under @init(x={kind.name})"
    return None


def left_out(model: Model, inits: Sequence[tuple[SourceFunction, ir.ActionIR]]) -> Iterator[Diagnostic]:
    """Variables with `init=...` that an @init method, or the lack of one, leaves without a value."""
    open_ones = [name for name in model.variables if model._declared[name].init is ...]
    if not any(action.kind == "init" for action in model.actions):
        for name in open_ones:
            place = declaration(type(model), name)
            span = None if place is None else place.argument("init")
            written_out = with_first_value(type(model), name, model.variables[name])
            cure = f"write {written_out}; or an @init method that assigns self.{name}"
            if written_out is None:
                cure = f"write an @init method that assigns self.{name}"
            yield Diagnostic("Q606", f"nothing initialises {name}", span, cure)
        return
    numbers = list(model.variables)
    for function, action in inits:
        assigned = written(action.body)
        for name in open_ones:
            if numbers.index(name) not in assigned:
                message = f"{action.name} gives {name} no value, and it was declared with init=..."
                yield Diagnostic("Q606", message, function.name_span(), f"assign self.{name} there")
