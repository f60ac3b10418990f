"""The Python functions behind the attributes of a model class."""

from __future__ import annotations

from types import FunctionType, MethodType
from typing import Any

from quorate.language.actions import ActionDeclaration
from quorate.language.properties.base import Property


def method_function(member: Any) -> FunctionType | None:
    """Return the function that runs when code calls or reads an attribute, or None if there is none."""
    match member:
        case ActionDeclaration():
            member = member.body
        case Property():
            member = member.predicate
        case staticmethod() | classmethod() | MethodType():
            return method_function(member.__func__)
        case property():
            member = member.fget
    return member if isinstance(member, FunctionType) else None


def member_functions(member: Any) -> tuple[Any, ...]:
    """Return all functions behind an attribute. A temporal property has one for each of its predicates."""
    if isinstance(member, Property):
        return member.functions
    function = method_function(member)
    return () if function is None else (function,)
