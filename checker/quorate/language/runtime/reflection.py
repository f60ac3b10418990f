"""The guard on `getattr` and similar functions, which name an attribute in a string.

Quorate finds the helpers and constants of a step or a property by the attribute names in its source. One that only a
string names would escape the checks for purity and for the order of sets, and `quorate test` would miss its edits. So
a string may name only state: a variable, a parameter, a type or a field.
"""

import enum
import operator
import string
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any

from quorate.language.declarations import Declaration
from quorate.language.params import Expression
from quorate.language.runtime.picks import ACTIVE_RUN
from quorate.language.source.locations import is_library_module
from quorate.language.types import ModelFault
from quorate.language.types.python_classes import field_names, is_data_class

REFLECTIVE_BUILTINS = (getattr, hasattr, setattr)


def is_reflective(function: Any) -> bool:
    is_builtin = any(function is builtin for builtin in REFLECTIVE_BUILTINS)
    return is_builtin or isinstance(function, operator.attrgetter | operator.methodcaller) or is_raw_lookup(function)


def is_raw_lookup(function: Any) -> bool:
    return getattr(function, "__name__", None) == "__getattribute__"


def call_reflective(function: Callable[..., Any], owner: Any, /, *arguments: Any) -> Any:
    """Call a reflective function. Raise ModelFault if it names a method, a property or a constant of the user's."""
    if isinstance(function, operator.methodcaller):
        raise ModelFault("type", "Quorate cannot follow methodcaller: write a lambda that calls the method")
    if is_raw_lookup(function):
        raise ModelFault("type", "Quorate cannot follow __getattribute__: write the attribute in the code")
    paths = function.__reduce__()[1] if isinstance(function, operator.attrgetter) else arguments[:1]
    for path in paths:
        part = owner
        for name in path.split("."):
            if _is_defined_by_user(part, name):
                raise ModelFault("type", f"Quorate cannot follow a string to {name}: write .{name} in the code")
            part = getattr(part, name, None)
    return function(owner, *arguments)


def reject_attribute_fields(template: str) -> None:
    """Raise ModelFault for a format string such as "{0.votes}", except in the message of a failed `assert`."""
    for _, field, specification, _ in string.Formatter().parse(template):
        if "." in (field or "") and ACTIVE_RUN.get() is not None:
            raise ModelFault("type", f"Quorate cannot follow a format string to {field}: write an f-string")
        reject_attribute_fields(specification or "")


def _is_defined_by_user(owner: Any, name: str) -> bool:
    # A record of the state has the `__class__` of the dataclass that it stands for.
    cls = owner if isinstance(owner, type) else owner.__class__
    if cls is not owner and is_data_class(cls) and name in field_names(cls):
        return False
    namespaces = [vars(base) for base in cls.__mro__ if not is_library_module(sys.modules.get(base.__module__))]
    is_users_object = not is_library_module(owner) if isinstance(owner, ModuleType) else bool(namespaces)
    if is_users_object and not hasattr(cls, "_declaring_classes"):
        namespaces.append(getattr(owner, "__dict__", {}))
    members = (namespace[name] for namespace in namespaces if name in namespace)
    return not all(isinstance(member, Declaration | Expression) or _is_member_of(owner, member) for member in members)


def _is_member_of(owner: Any, value: Any) -> bool:
    return isinstance(owner, enum.EnumType) and isinstance(value, owner)
