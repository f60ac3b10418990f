"""The guard that keeps sets away from library code that would see only one of their orders.

The order of a set is nondeterministic, so a step has the outcomes of all orders. `runtime_hooks.py` intercepts the
functions that are known to iterate, such as `list` and `set.pop`, and runs the step once for each order. Any other
function of the standard library could hide an outcome. Passing a set to one is therefore an error, unless the function
is known to ignore the order. The same goes for converting a set to text, as `str` and f-strings do.
"""

from __future__ import annotations

import enum
import sys
from collections.abc import Iterable, Mapping, MappingView
from types import BuiltinMethodType, FunctionType, MethodType, MethodWrapperType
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
        # Functions that inspect, copy or pass on a value.
        *("assert_type", "bool", "callable", "cast", "issubclass", "len", "next", "setattr"),
        *("ChainMap", "asdict", "astuple", "copy", "deepcopy", "fields", "is_dataclass", "partial", "replace"),
        # Methods of lists and dicts, to which a set is an element or a key.
        *("append", "appendleft", "count", "get", "index", "insert", "move_to_end", "pop", "remove", "setdefault"),
        # Operators, and commutative folds.
        *("and", "fsum", "iand", "isdisjoint", "isub", "ixor", "mul", "or", "prod", "sub", "xor"),
        *("contains", "countOf", "eq", "ge", "gt", "is", "is_not", "le", "lt", "ne", "not", "truth"),
        *("delitem", "getitem", "itemgetter"),
    }
)
"""The names of the callables that ignore the order of an argument. "or" stands for both `or_` and `__or__`."""


def callable_name(function: Any) -> str:
    return str(getattr(function, "__name__", type(function).__name__))


def may_read_order(function: Any) -> bool:
    """Return True for a callable of the standard library, or a special method of a set, that may read a set's order."""
    name = callable_name(function)
    if name.strip("_") in ORDER_INDEPENDENT:
        return False
    return (name.startswith("__") and is_unordered(getattr(function, "__self__", None))) or _is_standard(function)


def _is_standard(function: Any) -> bool:
    """Return True if a call runs code of the standard library on the arguments. All C code counts as such."""
    if isinstance(function, type):
        # An exception only stores its arguments, and an enum looks a member up.
        if issubclass(function, BaseException) or (issubclass(function, enum.Enum) and len(function)):
            return False
        # A subclass of `list` inherits a standard constructor. A dataclass or a named tuple has its own.
        constructors = {function.__new__, function.__init__} - {object.__new__, object.__init__}
        return any(map(_is_standard, constructors))
    function = getattr(function, "__func__", function)
    module = (function if isinstance(function, FunctionType) else type(function)).__module__ or ""
    # The name alone would also match a user's `queue.py`.
    return module.partition(".")[0] in sys.stdlib_module_names and is_library_module(sys.modules.get(module))


def reject_sets(value: Any, reader: str = "this text") -> Any:
    """Return `value`, or raise ModelFault if it is or holds a set of several elements. The message names the `reader`.

    Outside a step or a property that tries the orders of its sets, nothing is rejected.
    """
    if ACTIVE_RUN.get() is not None and _has_several_orders(value):
        raise ModelFault("pick", f"{reader} may depend on the order of a set: use sorted(...) or list(...) of the set")
    return value


def _has_several_orders(value: Any) -> bool:
    pending = [value]
    # The values keep each object alive, so that no other gets its `id`.
    visited: dict[int, Any] = {}
    while pending:
        item = pending.pop()
        if isinstance(item, int | str) or id(item) in visited:
            continue
        visited[id(item)] = item
        parts = list(_parts(item))
        if is_unordered(item) and len(parts) > 1:
            return True
        pending += parts
    return False


def _parts(value: Any) -> Iterable[Any]:
    """Return the objects that a container, a record or a bound method of a set refers to."""
    match value:
        case Mapping():
            return value.items()
        case RecordValue():
            return value._items
        case RecordObject():
            return vars(value).values()
        case Compound() | MappingView() if isinstance(value, Iterable):
            return value
        case BaseException():
            return value.args
        case BuiltinMethodType() | MethodType() | MethodWrapperType() if is_unordered(value.__self__):
            return [value.__self__]
        case _ if is_data_object(value):
            return fields_of(value).values()
    return contained_values(value) or ()
