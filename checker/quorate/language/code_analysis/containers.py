"""The contents of the standard library's containers, for the analyses that follow a model's constants."""

from __future__ import annotations

import functools
from collections import UserList, deque
from collections.abc import Mapping
from string.templatelib import Interpolation, Template
from typing import Any, TypeAliasType

MAPPING_MODULES = ("builtins", "collections")
"""The modules of `frozendict`, `MappingProxyType`, `ChainMap` and `UserDict`, which do not derive from `dict`."""
COMPARISON_KEY = type(functools.cmp_to_key(max))
"""The class of a key from `cmp_to_key`. Comparing such a key with a function raises TypeError."""


def is_plain_mapping(value: Any) -> bool:
    """Return True for a mapping of the standard library, which can be read without running the user's code."""
    return isinstance(value, dict) or (type(value).__module__ in MAPPING_MODULES and isinstance(value, Mapping))


def contained_values(value: Any) -> list[Any] | None:
    """Return the objects that a container holds, or None if the value is not a container."""
    match value:
        case list() | tuple() | set() | frozenset() | deque() | UserList() | Template():
            return list(value)
        case functools.partial():
            return [value.func, *value.args, *value.keywords.values()]
        case Interpolation():
            return [value.value, value.conversion, value.format_spec]
        case TypeAliasType():
            try:
                return [value.__value__]
            except NameError:  # the alias names something that only a type checker imports
                return []
    return [*value, *value.values()] if is_plain_mapping(value) else None
