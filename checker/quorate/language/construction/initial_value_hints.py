"""Hints that suggest an `init=` value for a declaration that lacks one."""

import ast
from collections.abc import Sequence
from typing import Any

from quorate.data.errors import Diagnostic
from quorate.language.declarations import Message, Record
from quorate.language.node_declarations import Node
from quorate.language.source.locations import attributes_used_in_classes, find_declaration, names_read_in_classes
from quorate.language.types import (
    BagType,
    BoolType,
    EndlessType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
)
from quorate.language.versions import Version

TYPES_ONLY = (Node, Message, Version)
"""The declarations that only ever name a type."""
VARIABLE_KEYWORDS = ("init", "durable", "hidden")


def default_init_source(kind: Type) -> str | None:
    """Return the source of a valid initial value, or None if the type has no literal for one (such as a node)."""
    match kind:
        case BoolType():
            return "False"
        case IntType(lo=lo, hi=hi):
            return "0" if lo <= 0 <= hi else str(lo)
        case EnumType(enum=members):
            return f"{members.__name__}.{next(iter(members.__members__))}"
        case OptionType():
            return "None"
        case SetType():
            return "set()"
        case SeqType() | BagType():
            return "()"
        case MapType(value_type=value) if not isinstance(value, NodeType):
            return default_init_source(value)
        case RecordType(name=str(name)):
            values = {field: default_init_source(part) for field, part in kind.fields.items()}
            arguments = ", ".join(f"{field}={value}" for field, value in values.items())
            return None if None in values.values() else f"{name}({arguments})"
        case UnionType():
            return next(filter(None, map(default_init_source, kind.options)), None)
    return None


def suggest_init(model: type, name: str, kind: Type) -> str | None:
    """Return the declaration of `name` with an `init=` added, as in `sold = Int(0, 2, init=0)`, or None."""
    call = _declaring_call(model, name)
    value = default_init_source(kind)
    # A record that is declared in place has no constructor before its own declaration.
    if call is None or value is None or value.startswith(f"{name}("):
        return None
    return _with_init(name, call, value)


def possible_variables(model: Any, classes: Sequence[type]) -> list[str]:
    """Return the declarations without `init=` that the methods of `classes` may have meant as state variables."""
    used_in_methods = attributes_used_in_classes(classes)
    records = {name for name, declared in model._declared.items() if isinstance(declared, Record)}
    # By convention, a capitalized name is a type if it is a record, or if other declarations use it.
    types = {name for name in names_read_in_classes(classes) | records if name[0].isupper()}
    return [
        name
        for name, declared in model._declared.items()
        if not declared.is_variable and not isinstance(declared, TYPES_ONLY) and name in used_in_methods - types
    ]


def missing_init_error(model: Any, name: str) -> Diagnostic:
    """Build the error for a declaration that lacks `init=`. Its hint shows a fixed initial value and a free one."""
    declared = find_declaration(type(model), name)
    span = None if declared is None else declared.span()
    message = f"{name} has no init=, so it declares a type, but methods use it as a state variable"
    call = _declaring_call(type(model), name)
    if call is None:
        return Diagnostic("Q028", message, span, f"write {name} = Var(T, init=...), with its type and initial value")
    forms = [_fixed_value_form(model, name, call), _chosen_value_form(model, name, call)]
    return Diagnostic("Q028", message, span, "; or ".join(filter(None, forms)))


def _fixed_value_form(model: Any, name: str, call: ast.Call) -> str | None:
    kind = model._meta.types[name]
    if (source := suggest_init(type(model), name, kind)) is not None:
        return f"write {source}"
    if isinstance(kind, NodeType) and _is_var(call):
        # A node has no literal, so None is the only fixed value.
        optional = ast.BinOp(call.args[0], ast.BitOr(), ast.Constant(None))
        return f"write {_with_init(name, ast.Call(call.func, [optional], call.keywords), 'None')}"
    return None


def _chosen_value_form(model: Any, name: str, call: ast.Call) -> str:
    kind = model._meta.types[name]
    deferred = _with_init(name, call, "...")
    # Each `@init` method must assign all such variables, so a second method would not help.
    inits = [action.name for action in model._meta.actions if action.kind == "init"]
    method = f"the @init method {inits[0]}" if inits else "an @init method"
    is_listable = not any(isinstance(part, BagType | EndlessType | VersionType) for part in kind.walk())
    if not is_listable or (isinstance(kind, RecordType) and kind.name == name):
        return f"write {deferred} and assign self.{name} in {method}"
    if _is_var(call):
        type_source = ast.unparse(call.args[0])
    else:
        keywords = [keyword for keyword in call.keywords if keyword.arg not in VARIABLE_KEYWORDS]
        type_source = ast.unparse(ast.Call(call.func, call.args, keywords))
    choice = f"@init(x={type_source})"
    place = f"{inits[0]}, with x added as in {choice}" if inits else f"a method under {choice}"
    return f"to start with any value, write {deferred} and assign self.{name} = x in {place}"


def _declaring_call(model: type, name: str) -> ast.Call | None:
    """Return the call that declares `name`. A type expression such as `Worker | None` is wrapped in `Var`."""
    declared = find_declaration(model, name)
    if declared is None or declared.value is None:
        return None
    if isinstance(declared.value, ast.Call):
        return declared.value
    return ast.Call(ast.Name("Var"), [declared.value], [])


def _is_var(call: ast.Call) -> bool:
    return ast.unparse(call.func).rpartition(".")[2] == "Var" and bool(call.args)


def _with_init(name: str, call: ast.Call, value: str) -> str:
    others = [keyword for keyword in call.keywords if keyword.arg != "init"]
    init = ast.keyword("init", ast.parse(value, mode="eval").body)
    return f"{name} = {ast.unparse(ast.Call(call.func, call.args, [*others, init]))}"
