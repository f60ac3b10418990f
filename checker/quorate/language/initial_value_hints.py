"""A declaration with an initial value that fits, as one would write it: the cure where one is missing."""

from __future__ import annotations

import ast

from quorate.language.source.locations import declaration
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


def first_value(kind: Type) -> str | None:
    """An initial value of a type, as text; None if it takes more than a value, as for a node."""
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
            return first_value(value)
    return None


def with_first_value(model: type, name: str, kind: Type) -> str | None:
    """The declaration of a name with an initial value, such as `sold = Int(0, 2, init=0)`; None if nobody can tell."""
    place, value = declaration(model, name), first_value(kind)
    if place is None or value is None or not isinstance(place.value, ast.Call):
        return None
    call = place.value
    others = [one for one in call.keywords if one.arg != "init"]
    begun = ast.keyword("init", ast.parse(value, mode="eval").body)
    return f"{name} = {ast.unparse(ast.Call(call.func, call.args, [*others, begun]))}"
