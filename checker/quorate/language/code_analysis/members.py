"""The Python functions behind the attributes of a model class."""

from types import FunctionType, MethodType
from typing import Any

from quorate.language.actions import ActionDeclaration
from quorate.language.properties.base import Property

INSTANCE_STORES = frozenset({"__dict__", "__setattr__", "setattr", "vars"})
"""The names through which a descriptor such as `functools.cached_property` stores a value in its instance."""


def is_caching_descriptor(value: Any) -> bool:
    """Return True for a property with a cached getter, and for a descriptor that stores into its instance when read."""
    if isinstance(value, property) and hasattr(value.fget, "cache_info"):
        return True
    read = getattr(type(value), "__get__", None)
    return isinstance(read, FunctionType) and not INSTANCE_STORES.isdisjoint(read.__code__.co_names)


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
