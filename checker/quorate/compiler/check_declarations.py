"""Static checks of a model's declarations: initial values, duplicate names and action arguments."""

import ast
from collections.abc import Collection, Iterator, Mapping, Sequence
from types import FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.ir_walk import write_set
from quorate.compiler.redeclared_types import resized_type_errors, stale_receiver_errors
from quorate.compiler.source import SourceFunction
from quorate.data.errors import Diagnostic, Span, did_you_mean
from quorate.host.frozen_dict import frozendict
from quorate.language.actions import Action
from quorate.language.code_analysis.call_graph import definition_tree
from quorate.language.construction.initial_value_hints import suggest_init
from quorate.language.hints.declaration_hints import MISSING_KEYS_HINT
from quorate.language.history.effects import reads_history
from quorate.language.inspection.boolean_operators import boolean_operator_errors
from quorate.language.model import Model, user_classes
from quorate.language.properties.base import Property
from quorate.language.source.locations import (
    attributes_used_in_classes,
    find_declaration,
    find_redefined_class,
    names_read_in_classes,
    redefined_methods,
)
from quorate.language.type_forms.whole_types import EveryValue
from quorate.language.types import BagType, BoolType, MapType, NodeType, OptionType, SeqType, SetType, Type
from quorate.language.types.maps import MISSING_KEY


def declaration_span(model: Model, name: str) -> Span | None:
    declared = find_declaration(type(model), name)
    return None if declared is None else declared.span()


def signature_error(action: Action, function: SourceFunction, types: Mapping[str, Type]) -> CompileError | None:
    """Return the error if an action's parameters do not match the arguments that its decorator declares."""
    fixed = ["self", *(["the message"] if action.message is not None else [])]
    parameters = function.tree.args.args
    def_span = function.name_span()
    if function.tree.args.posonlyargs:
        return CompileError("Q101", f"{action.name} has positional-only parameters", def_span, "remove the /")
    if len(parameters) < len(fixed):
        needed = " and ".join(fixed)
        return CompileError(
            "Q601", f"{action.name} must take {needed} first", def_span, f"write def {action.name}(self, ...)"
        )
    rest = parameters[len(fixed) :]
    for parameter in rest:
        if parameter.arg not in action.arguments:
            suggestion = did_you_mean(parameter.arg, action.arguments)
            hint = suggestion or f"declare it: @{action.kind}({parameter.arg}={_guess_type(parameter, types)})"
            span = function.span(parameter)
            return CompileError("Q601", f"{action.name} has an argument {parameter.arg} without a type", span, hint)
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
            span = function.span(keywords[0]) if keywords else def_span
            message = f"the decorator declares {name}, but {action.name} takes no argument {name}"
            if action.message is not None and parameters[1].arg == name:
                message = f"{action.name} takes {name} where the received message belongs"
                hint = f"write def {action.name}(self, m, {name})"
                return CompileError("Q602", message, function.span(parameters[1]), hint)
            signature = ", ".join([*function.parameters, name])
            return CompileError("Q602", message, span, f"write def {action.name}({signature})")
    return None


def _guess_type(parameter: ast.arg, types: Mapping[str, Type]) -> str:
    """Guess a parameter's type: its annotation, or the model's only node type if both start with the same letter."""
    annotation = "" if parameter.annotation is None else ast.unparse(parameter.annotation)
    nodes = [name for name, kind in types.items() if isinstance(kind, NodeType) and kind.name == name]
    if annotation in types:
        return annotation
    return nodes[0] if len(nodes) == 1 and parameter.arg[0].lower() == nodes[0][0].lower() else "..."


def declaration_errors(model: Model) -> Iterator[Diagnostic]:
    """Yield errors for ill-typed initial values, duplicate names, and `and`/`or`/`not` in temporal formulas."""
    for name, message in model._interpreter.unfit_initial_values().items():
        declared = find_declaration(type(model), name)
        span = None if declared is None else declared.keyword_span("init")
        hint = _initial_value_hint(model, name) or (MISSING_KEYS_HINT if MISSING_KEY in message else None)
        yield Diagnostic("Q006", f"the init= of {name} does not fit its type: {message}", span, hint)
    for owner in user_classes(type(model)):
        for name, span in redefined_methods(owner):
            problem = f"{name} is defined twice in the class; the later definition replaces this one"
            yield Diagnostic("Q608", problem, span, "rename or remove one of them")
        replaced = find_redefined_class(owner)
        if replaced is not None:
            problem = f"{owner.__name__} is defined twice in the file; the later definition replaces this one"
            yield Diagnostic("Q609", problem, replaced, "rename or remove one of them")
    # Deduplicate, because classes in one module share its top-level assignments.
    yield from dict.fromkeys(error for owner in user_classes(type(model)) for error in boolean_operator_errors(owner))
    for constraint in model._meta.fairness:
        # Only CPython runs these filters, so the lowering does not see them.
        if reads_history(type(model), [constraint.where]):
            problem = f"the fairness of {constraint.actions[0]} depends on a history variable"
            yield Diagnostic("Q507", problem, declaration_span(model, "fairness"), "only lemmas may read history")
    yield from stale_receiver_errors(model)
    yield from resized_type_errors(model)
    if model._failing is not None and "crash" in model.fault_actions.values():
        # Imported lazily, because most models have no injected faults.
        from quorate.language.faults.hidden_steps import hidden_step_errors

        yield from hidden_step_errors(model)
    seen: dict[str, Property] = {}
    for prop in (*model._meta.model_properties(), *model._meta.constraints()):
        if prop.name in seen:
            span = declaration_span(model, prop.name)
            yield Diagnostic("Q607", f"there are two properties named {prop.name}", span, "rename one of them")
        seen[prop.name] = prop


def missing_init_warnings(model: Model, skipped: Collection[str] = ()) -> Iterator[Diagnostic]:
    """Warn about unused collection types, which are probably state variables that lack `init=`."""
    collections = {
        name: find_declaration(type(model), name)
        for name, kind in model._meta.types.items()
        if name not in model._meta.variables
        and name not in skipped
        and isinstance(kind, MapType | SetType | SeqType | BagType | OptionType)
        and kind.name == name
    }
    classes = user_classes(type(model)) if collections else []
    # A method can use a type as a collection, so only a capital letter tells it from a variable that lacks `init=`.
    used = names_read_in_classes(classes) | {name for name in attributes_used_in_classes(classes) if name[0].isupper()}
    for name, declared in collections.items():
        if declared is not None and declared.value is not None and name not in used:
            message = f"{name} has no init=, so it declares an unused type, not a state variable"
            suggestion = suggest_init(type(model), name, model._meta.types[name])
            hint = f"write {suggestion or 'init= with an initial value'} to make it a state variable"
            yield Diagnostic("Q905", message, declared.span(), hint, "warning")


def _map_comprehension(init: Any, kind: Type) -> str | None:
    """Return the dict comprehension that a lambda from the keys of a map to its values stands for."""
    if isinstance(kind, MapType) and kind.key_type.name and isinstance(init, FunctionType):
        match definition_tree(init):
            case ast.FunctionDef(args=ast.arguments(args=[ast.arg(key)]), body=[ast.Return(ast.expr() as value)]):
                return f"{{{key}: {ast.unparse(value)} for {key} in self.{kind.key_type.name}}}"
    return None


def _has_inner_keys(init: dict[Any, Any], kind: MapType) -> bool:
    """Return True if a dict was meant as the value of every key in a map of maps."""
    inner = kind.value_type
    if not init or not isinstance(inner, MapType) or not kind.key_type.name or inner.key_type == kind.key_type:
        return False
    return all(isinstance(key, EveryValue) or key in inner.key_type for key in init)


def _initial_value_hint(model: Model, name: str) -> str | None:
    kind = model._meta.variables[name]
    if callable(init := model._declared[name].init):
        value = _map_comprehension(init, kind)
        assignment = f"assign self.{name}" if value is None else f"write self.{name} = {value}"
        return f"write init=..., and {assignment} in a method under @init"
    if isinstance(kind, MapType) and isinstance(init, dict | frozendict):
        if _has_inner_keys(dict(init), kind):
            return f"a dict needs the keys of the outer Map: write init={{key: DICT for key in {kind.key_type.name}}}"
        empty = {SetType: "set()", SeqType: "()", BagType: "()", BoolType: "False", OptionType: "None"}.get(
            type(kind.value_type), "0"
        )
        return f"init= may be one value for every key, such as init={empty}; {MISSING_KEYS_HINT}"
    if init is None and not isinstance(kind, NodeType):
        element = kind.value_type if isinstance(kind, MapType) else kind
        return f"to allow None, write {element.describe()} | None in place of {element.describe()}"
    if isinstance(kind, SetType) and model._declared[name].init == {}:
        return "write set(): Python reads {} as a dict"
    if isinstance(kind, NodeType):
        return f"write init=..., and choose the node in a method under @init(x={kind.name})"
    return None


def uninitialized_errors(model: Model, inits: Sequence[tuple[SourceFunction, ir.ActionIR]]) -> Iterator[Diagnostic]:
    """Yield an error for each `init=...` variable that some `@init` method leaves unassigned, or if there is none."""
    deferred = [name for name in model._meta.variables if model._declared[name].init is ...]
    if not any(action.kind == "init" for action in model._meta.actions):
        for name in deferred:
            declared = find_declaration(type(model), name)
            span = None if declared is None else declared.keyword_span("init")
            suggestion = suggest_init(type(model), name, model._meta.variables[name])
            hint = f"write {suggestion}; or an @init method that assigns self.{name}"
            if suggestion is None:
                hint = f"write an @init method that assigns self.{name}"
            yield Diagnostic("Q606", f"{name} is never initialized", span, hint)
        return
    names = list(model._meta.variables)
    for function, action in inits:
        assigned = write_set(action.body)
        for name in deferred:
            if names.index(name) not in assigned:
                message = f"{action.name} does not assign {name}, which is declared with init=..."
                yield Diagnostic("Q606", message, function.name_span(), f"assign self.{name} there")
