"""Hints that suggest an `init=` value for a declaration that lacks one."""

from __future__ import annotations

import ast

from quorate.language.source.locations import find_declaration
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    SeqType,
    SetType,
    Type,
)


def default_init_source(kind: Type) -> str | None:
    """Return the source of a valid initial value, or None if the type has no literal for one (such as a node)."""
    match kind:
        case BoolType():
            return "False"
        case IntType(lo=lo):
            return str(lo)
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
    return None


def suggest_init(model: type, name: str, kind: Type) -> str | None:
    """Return the declaration of `name` with an `init=` added, as in `sold = Int(0, 2, init=0)`, or None."""
    assignment, value = find_declaration(model, name), default_init_source(kind)
    if assignment is None or value is None or not isinstance(assignment.value, ast.Call):
        return None
    call = assignment.value
    others = [keyword for keyword in call.keywords if keyword.arg != "init"]
    init = ast.keyword("init", ast.parse(value, mode="eval").body)
    return f"{name} = {ast.unparse(ast.Call(call.func, call.args, [*others, init]))}"
