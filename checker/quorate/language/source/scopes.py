"""The values of the names that a function takes from its closure and its module."""

import sys
import types
from collections.abc import Iterable
from contextlib import suppress
from types import FunctionType
from typing import Any

LAZY_IMPORT: Any = getattr(types, "LazyImportType", None)
"""None in the browser playground, which runs Python 3.14."""


def resolve_imports(namespace: dict[str, Any], names: Iterable[str]) -> None:
    """Run the `lazy` imports behind some names of a module. Until then, its namespace has only their proxies."""
    for name in list(names):
        if type(namespace.get(name)) is LAZY_IMPORT:
            namespace[name] = namespace[name].resolve()
    # `lazy import package.module` leaves the package without that attribute.
    for pending in list(getattr(sys, "lazy_modules", ())) if "__path__" in namespace else ():
        package, _, name = pending.rpartition(".")
        if package == namespace["__name__"]:
            getattr(sys.modules.get(package), name, None)


def closure_values(function: FunctionType) -> dict[str, Any]:
    """Return the closure variables of a function, without those that the enclosing function has not assigned."""
    values = {}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with suppress(ValueError):  # The cell is empty.
            values[name] = cell.cell_contents
    return values


def visible_names(function: FunctionType) -> dict[str, Any]:
    """Return the globals and closure variables of a function, in a new dict."""
    names = dict(function.__globals__)
    # Even an unassigned closure variable hides the global of the same name.
    for name in function.__code__.co_freevars:
        names.pop(name, None)
    return names | closure_values(function)


def is_local(function: FunctionType, name: str) -> bool:
    """Return True for a parameter or a local variable of a function."""
    return name in function.__code__.co_varnames or name in function.__code__.co_cellvars


def nonlocal_value(function: FunctionType, name: str) -> Any:
    """Return the value of a closure variable or a global. Return None for a local, or a name without a value."""
    if name in function.__code__.co_freevars:
        return closure_values(function).get(name)
    return None if is_local(function, name) else function.__globals__.get(name)
