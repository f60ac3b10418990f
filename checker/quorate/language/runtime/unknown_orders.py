"""The refusal of library code that may read a set in an order that Quorate cannot pick.

`runtime_hooks.callee` knows which functions iterate over their arguments, and gives them each order of a set. Any other
function of the standard library would see only one order, and a check could miss a behavior. So it gets a set only if
it is known to ignore the order. Converting a set to text, as `str` and f-strings do, also reads the order.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping, MappingView
from types import FunctionType
from typing import Any

from quorate.language.code_analysis.containers import contained_values
from quorate.language.runtime.picks import ACTIVE_RUN
from quorate.language.runtime.set_order import is_unordered
from quorate.language.source.locations import is_library_module
from quorate.language.types import Compound, ModelFault, RecordValue
from quorate.language.types.python_classes import fields_of, is_data_object
from quorate.language.types.record_objects import RecordObject

ORDER_INDEPENDENT = frozenset(
    {
        *("bool", "callable", "cast", "getattr", "hasattr", "issubclass", "len", "next", "partial", "setattr"),
        *("asdict", "astuple", "copy", "deepcopy", "fields", "is_dataclass", "replace"),
        *("append", "appendleft", "count", "get", "index", "insert", "move_to_end", "pop", "remove", "setdefault"),
        *("add", "and", "concat", "iand", "ior", "isdisjoint", "isub", "ixor", "mul", "or", "sub", "xor"),
        *("contains", "countOf", "eq", "ge", "gt", "is", "is_not", "le", "lt", "ne", "not", "truth"),
        *("attrgetter", "delitem", "getitem", "itemgetter"),
    }
)
"""The functions and methods that store, compare or combine a set. Underscores around a name are omitted."""


def may_read_order(function: Any) -> bool:
    """Return True for a callable of the standard library, or a special method of a set, that may read a set's order."""
    name = getattr(function, "__name__", type(function).__name__)
    if name.strip("_") in ORDER_INDEPENDENT:
        return False
    return (name.startswith("__") and is_unordered(getattr(function, "__self__", None))) or _is_standard(function)


def _is_standard(function: Any) -> bool:
    if isinstance(function, type):
        # A subclass of `list` inherits a constructor that iterates. That of a dataclass or a named tuple is generated.
        constructors = {function.__new__, function.__init__} - {object.__new__, object.__init__}  # type: ignore[misc]
        return any(map(_is_standard, constructors))
    function = getattr(function, "__func__", function)
    module = (function if isinstance(function, FunctionType) else type(function)).__module__ or ""
    return module.partition(".")[0] in sys.stdlib_module_names and is_library_module(sys.modules.get(module))


def without_sets(value: Any, reader: str = "this text") -> Any:
    """Return a value that `reader` may traverse. Raise ModelFault if it is or holds a set of several elements."""
    if ACTIVE_RUN.get() is not None and _has_order(value):
        raise ModelFault("pick", f"{reader} may depend on the order of a set: use sorted(...) or list(...) of the set")
    return value


def _has_order(value: Any) -> bool:
    parts = list(_parts(value))
    return (is_unordered(value) and len(parts) > 1) or any(map(_has_order, parts))


def _parts(value: Any) -> Iterable[Any]:
    match value:
        case int() | str():
            return ()
        case Mapping():
            return value.items()
        case RecordValue():
            return value._items  # type: ignore[no-any-return]
        case RecordObject():
            return vars(value).values()
        case Compound() | MappingView() if isinstance(value, Iterable):
            return value
    return fields_of(value).values() if is_data_object(value) else contained_values(value) or ()
