"""The parts of a constant that code can depend on without naming them, as in `a == b` or `Role(2)`.

A fingerprint finds all other parts of an object by the attribute names in the model's source. Like `meaning.py`, this
module is frozen, because baselines store its results.
"""

import dataclasses
import enum
import pickle
import sys
from collections.abc import Mapping
from pathlib import PurePath
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any

from quorate.language.loading.importer import is_user_file
from quorate.language.source.locations import is_library_module

PICKLE_PROTOCOL = 4
"""The last protocol in which an array reports its content as `bytes`."""


def has_quorate_class(value: Any) -> bool:
    """Return True for an instance of a class of Quorate, or of a subclass."""
    return any(_package(cls) == "quorate" for cls in type(value).__mro__)


def chosen_values(value: Any) -> list[Any]:
    """Return the values of an enum class, by which code can look up a member, unless they are those of `auto()`."""
    members: Mapping[str, enum.Enum] = value.__members__ if isinstance(value, enum.EnumMeta) else {}
    values = [member.value for member in members.values()]
    return [] if values == list(range(1, len(values) + 1)) else values


def uncompared_fields(value: Any) -> list[str]:
    """Return the names of the fields of a dataclass that its `==` ignores."""
    compares = type(value).__dataclass_params__.eq
    return [field.name for field in dataclasses.fields(value) if not (compares and field.compare)]


def hidden_state(value: Any) -> Any:
    """Return what `pickle` would store of an object that a library's code reads, or None for any other object.

    Its `repr` would not do: that of a long array, for example, leaves out the middle.
    """
    if isinstance(value, type | ModuleType) or has_quorate_class(value) or not _is_read_by_library(value):
        return None
    try:
        recipe = value.__reduce_ex__(PICKLE_PROTOCOL)
    except TypeError, pickle.PicklingError:
        return ascii(value)
    # A recipe is the name of a global, or has a constructor, its arguments, a state, and iterators over any items.
    return recipe if isinstance(recipe, str) else [*recipe[1:3], *(list(items or ()) for items in recipe[3:5])]


def _is_read_by_library(value: Any) -> bool:
    """Return True if an object's class or its `==` is not the user's, and its `repr` may be incomplete."""
    cls = type(value)
    if is_library_module(sys.modules.get(cls.__module__)):
        return _package(cls) not in sys.stdlib_module_names or isinstance(value, PurePath | SimpleNamespace)
    equality = next(vars(base)["__eq__"] for base in cls.__mro__ if "__eq__" in vars(base))
    is_user_code = isinstance(equality, FunctionType) and is_user_file(equality.__code__.co_filename)
    return not is_user_code and equality is not vars(object)["__eq__"]


def _package(cls: type) -> str:
    return cls.__module__.partition(".")[0]
