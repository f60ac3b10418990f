"""The objects that a container of the standard library refers to.

Several analyses search a model's constants for functions and mutable objects, which any container could hide. So a
`partial`, a type alias and a function with attributes also count as containers.
"""

import functools
from collections import UserList, deque
from collections.abc import Callable, Iterable, Mapping
from string.templatelib import Interpolation, Template
from types import FunctionType
from typing import Any, TypeAliasType

from quorate.language.types.unordered import members

MAPPING_MODULES = ("builtins", "collections")
"""The modules of the standard mappings that do not derive from `dict`, such as `frozendict` and `ChainMap`."""
INTERNAL_ATTRIBUTES = ("__", "_quorate")
"""The prefixes of the attributes that Python and Quorate keep on a function."""


def function_attributes(value: Any) -> dict[str, Any]:
    """Return what is stored on a function or a `partial`, as by `quorum.size = 2`."""
    stored = vars(value) if isinstance(value, FunctionType | functools.partial) else {}
    return {name: item for name, item in stored.items() if not name.startswith(INTERNAL_ATTRIBUTES)}


def is_plain_mapping(value: Any) -> bool:
    """Return True for a dict, and for any other mapping whose class is in the standard library."""
    return isinstance(value, dict) or (type(value).__module__ in MAPPING_MODULES and isinstance(value, Mapping))


def contained_values(value: Any) -> list[Any] | None:
    """Return the objects that a container holds, or None if the value is not a container."""
    match value:
        case list() | tuple() | set() | frozenset() | deque() | UserList() | Template():
            return list(members(value))
        case functools.partial():
            return [value.func, *value.args, *value.keywords.values(), *function_attributes(value).values()]
        case FunctionType():
            return [*function_attributes(value).values()] or None
        case Interpolation():
            return [value.value, value.conversion, value.format_spec]
        case TypeAliasType():
            try:
                return [value.__value__]
            except NameError:  # the alias names something that only a type checker imports
                return []
    return [*value, *value.values()] if is_plain_mapping(value) else None


def reachable(roots: Iterable[Any], parts_of: Callable[[Any], Iterable[Any]]) -> list[Any]:
    """Return the roots, followed by their parts at any depth. Each object occurs once, even in a cycle."""
    objects = {id(root): root for root in roots}
    queue = list(objects.values())
    for item in queue:  # the list grows
        new_parts = {id(part): part for part in parts_of(item) if id(part) not in objects}
        objects |= new_parts
        queue += new_parts.values()
    return queue
