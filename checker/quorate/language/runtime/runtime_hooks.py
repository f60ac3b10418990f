"""The functions that instrumented code calls. `references.py` and `runtime_checks.py` insert the calls."""

from __future__ import annotations

import builtins
import contextvars
import enum
import functools
import itertools
import math
import operator
import string
from collections import ChainMap, Counter, UserDict, UserList, UserString, deque
from collections.abc import Callable, ItemsView, Iterable, Iterator, KeysView, Mapping, MutableSequence, Set, ValuesView
from itertools import combinations, combinations_with_replacement, permutations, product
from types import (
    BuiltinFunctionType,
    FunctionType,
    GeneratorType,
    GenericAlias,
    MethodDescriptorType,
    MethodType,
    SimpleNamespace,
)
from typing import Any, NewType

from quorate.host.step_polling import tick
from quorate.language.code_analysis.call_graph import is_library_function
from quorate.language.objects import containers
from quorate.language.objects.builders import Entries
from quorate.language.objects.declared_types import object_type
from quorate.language.objects.sharing import ACTIVE_HISTORY
from quorate.language.objects.sharing import before_write as before_write
from quorate.language.placeholders.values import read_constant as read_constant
from quorate.language.python_types import enum_classes
from quorate.language.runtime.order_guard import callable_name, may_read_order
from quorate.language.runtime.order_guard import reject_sets as reject_sets
from quorate.language.runtime.picks import ACTIVE_RUN, PickRun
from quorate.language.runtime.reflection import call_reflective, is_reflective, reject_attribute_fields
from quorate.language.runtime.set_order import (
    Comprehension,
    UnorderedMessages,
    ascending,
    in_any_order,
    is_unordered,
    kind_of,
    pick_extremum,
    ranked,
    set_comparands,
)
from quorate.language.runtime.set_order import comparands as comparands
from quorate.language.runtime.set_order import quantify as quantify
from quorate.language.type_forms.aliases import running_model, running_state
from quorate.language.types import (
    Compound,
    ModelFault,
    NodeValue,
    RecordValue,
    SeqValue,
    SetValue,
)
from quorate.language.types.networks import ComparableNetwork
from quorate.language.types.python_classes import CmpKey, is_mutable_class
from quorate.language.types.record_objects import RecordObject
from quorate.language.types.records import as_pattern_class

MAX_ITERATIONS = 10_000
"""The number of iterations after which a loop that may be endless counts as endless."""


def dereference(value: Any, name: str) -> Any:
    """Return the present value of the object that the reference `name` holds."""
    if isinstance(value, Compound):
        return value._dereference(name)
    if is_mutable_class(type(value)) and (state := running_state()) is not None:
        # Once a new object is stored, its name refers to the object in the state.
        for store in state.stores:
            if store.source is value:
                present = store.target.follow(store.number)
                present.require_present(name)
                return present.read()._at(present)
    return value


def boxed(value: Any) -> SimpleNamespace:
    """Give a value a dotted name, which a pattern can contain."""
    return SimpleNamespace(value=value)


# -- loops


def count_iteration(count: int) -> int:
    """Return the next iteration number. Raise ModelFault if the loop seems endless."""
    if count >= MAX_ITERATIONS:
        raise ModelFault("loop", f"this loop has run {MAX_ITERATIONS:,} times in one step")
    return tick(count + 1)


def iterable(source: Any, select: Comprehension | None = None) -> Any:
    """Return what a loop iterates over in place of `source`: a set in the order that the tape selects, and an
    iteration that can be stopped. `select` applies the filter of the loop."""
    if is_unordered(tick(source)):
        return in_any_order(source, select)
    return _limited(source, -len(source)) if isinstance(source, list) else _polled(source)


Shape = tuple[tuple[int, "Shape"], ...]
"""The positions in a target list that are themselves target lists, each with its shape."""


def unpacked(source: Any, shape: Shape) -> Any:
    """Return the value to assign to a target list."""
    if not shape:
        return iterable(source)
    items = list(iterable(source))
    for position, inner in shape:
        if -len(items) <= position < len(items):
            items[position] = unpacked(items[position], inner)
    return items


def rows(source: Any, shape: Shape) -> Any:
    """Return the source of a loop that unpacks each element."""
    return (unpacked(row, shape) for row in source)


def _limited(items: Iterable[Any], count: int) -> Iterator[Any]:
    for item in items:
        count = count_iteration(count)
        yield item


def _polled(value: Any) -> Any:
    # A generator runs instrumented code, which polls by itself.
    is_native_iterator = hasattr(type(value), "__next__") and type(value) is not GeneratorType
    is_long = bool(value[MAX_ITERATIONS:]) if type(value) is range else is_native_iterator
    return map(tick, value) if is_long else value


# The playground's Python has no `frozendict`.
MAPPING_CLASSES = (dict, getattr(builtins, "frozendict", dict))
ITERATING_BUILTINS = (
    *(bytearray, bytes, enumerate, filter, iter, list, map, max, min, sorted, sum, tuple, zip),
    *(Counter, deque, functools.reduce, math.dist, math.sumprod, operator.indexOf),
)
ENDLESS_ITERATORS = (itertools.count, itertools.cycle, itertools.repeat)
LONG_ITERATORS = (combinations, combinations_with_replacement, permutations, product)
ITERATING_MODULES = ("itertools", "heapq", "_heapq", "_bisect", "statistics")
ITERATING_METHODS = ("extend", "extendleft", "fromkeys", "join", "subtract", "update")
ITERATED_ARGUMENTS = {
    "reduce": slice(1, 2),
    **dict.fromkeys(("fromkeys", "indexOf", "sum"), slice(1)),
    **dict.fromkeys(("bisect_left", "bisect_right", "insort_left", "insort_right"), slice(0)),
    **dict.fromkeys(("heappush_max", "heappushpop_max", "heapreplace_max"), slice(0)),
    **dict.fromkeys(("heappush", "heappushpop", "heapreplace", "repeat"), slice(0)),
}
"""The positions of the iterables, for the functions that also take other values."""


def callee(function: Any) -> Any:
    """Return a function that acts like `function`, except that it picks the elements of each set, and sees each value
    of the state as the Python object that it stands for."""
    if tick(function) is any or function is all:
        return functools.partial(_test_elements, function)
    if type(function) in (CmpKey, NewType):
        return function
    # An indirect call gets the treatment of the direct call that it stands for.
    if type(function) is functools.partial:
        return functools.partial(callee(function.func), *function.args, **function.keywords)
    if isinstance(function, MethodDescriptorType):
        return lambda owner, /, *arguments, **keywords: callee(function.__get__(owner))(*arguments, **keywords)
    if function is itertools.starmap:
        return lambda inner, groups: function(callee(inner), map(iterated, iterated(groups)))
    if function in ENDLESS_ITERATORS:
        return lambda *arguments, **keywords: _limited(_call_iterating(function, *arguments, **keywords), 0)
    if function in LONG_ITERATORS:
        # Any native code may consume the result, such as `in` or a method of a set.
        return lambda *arguments, **keywords: _polled(_call_iterating(function, *arguments, **keywords))
    if isinstance(function, GenericAlias):
        return callee(function.__origin__)
    if _has_constructor_of(function, (set, frozenset)):
        return lambda *arguments: function(*map(_in_ignored_order, arguments))
    if _has_constructor_of(function, MAPPING_CLASSES) and not issubclass(function, Counter):
        return functools.partial(_call_with_pairs, function)
    if function is reversed:
        return lambda items: reversed(list(items) if isinstance(items, KeysView | ValuesView | ItemsView) else items)
    if function is operator.add or function is operator.concat:
        return add
    if function is itertools.accumulate:
        return lambda iterable, func=None, **keywords: _call_iterating(function, iterable, func or add, **keywords)
    if function is operator.iadd or function is operator.iconcat:
        return _add_in_place
    if function is operator.ior:
        return _or_in_place
    if is_reflective(function):
        return functools.partial(call_reflective, function)
    if function is type:
        return _type_of
    if function is isinstance:
        return _is_instance
    owner = before_write(getattr(function, "__self__", None))
    name = getattr(function, "__name__", None)
    if isinstance(owner, set) and name == "pop":
        return functools.partial(pop, owner)
    if isinstance(owner, string.Formatter):
        raise ModelFault("type", "Quorate cannot follow string.Formatter: write an f-string")
    if isinstance(owner, str | UserString) and name in ("format", "format_map"):
        reject_attribute_fields(str(owner))
    if str(name).startswith("__") and may_read_order(function):
        return functools.partial(_call_guarded, function)
    if isinstance(owner, set | frozenset | SetValue):
        return lambda *arguments: function(*map(_in_ignored_order, before_change(arguments)))
    if name == "update" and _takes_pairs(owner, function):
        return functools.partial(_call_with_pairs, function)
    if isinstance(owner, ComparableNetwork) and name == "of" and is_unordered(owner):
        return lambda kind: UnorderedMessages(function(kind))
    if owner is itertools.chain:
        return lambda groups: function(map(iterated, iterated(groups)))
    is_iterating = (
        any(function is builtin for builtin in ITERATING_BUILTINS)
        or getattr(function, "__module__", None) in ITERATING_MODULES
        or (name == "_make" and may_read_order(function))
        or (name in ITERATING_METHODS and (isinstance(function, BuiltinFunctionType) or _is_library_object(owner)))
    )
    if is_iterating:
        return functools.partial(_call_iterating, function)
    return functools.partial(_call_guarded, function) if may_read_order(function) else function


def _has_constructor_of(function: Any, classes: tuple[type, ...]) -> bool:
    """Return True for one of the `classes`, and for a subclass without a constructor of the user's."""
    is_subclass = isinstance(function, type) and issubclass(function, classes)
    return is_subclass and (function in classes or may_read_order(function))


def _takes_pairs(owner: Any, update: Any) -> bool:
    is_mapping = isinstance(owner, Mapping) and not isinstance(owner, Counter)
    return is_mapping and (isinstance(owner, Compound) or may_read_order(update))


def _call_with_pairs(function: Callable[..., Any], /, *sources: Any, **entries: Any) -> Any:
    """Call the constructor or the `update` of a mapping. The first source of a `defaultdict` is its factory."""
    return function(*map(_pairs, sources), **entries)


def _pairs(source: Any) -> Any:
    if source is None or isinstance(source, type) or hasattr(source, "keys"):
        return source
    # A set can also be one of the pairs.
    return callee(source) if callable(source) else map(iterated, iterated(source))


def _call_guarded(function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
    """Call a library function that must not get a set."""
    name = callable_name(function)
    reject_sets([*arguments, *keywords.values()], name)
    if name.startswith("__"):
        reject_sets(getattr(function, "__self__", None), name)
    if key := keywords.get("key"):
        keywords["key"] = callee(key)
    return function(*arguments, **keywords)


def _is_library_object(owner: Any) -> bool:
    return isinstance(owner, Compound | Counter) and not isinstance(owner, RecordValue)


def iterated(value: Any) -> Any:
    """Like `iterable`, for native code that iterates over a value."""
    return in_any_order(value) if is_unordered(value) else _polled(value)


def add(left: Any, right: Any, /) -> Any:
    return left + _addend(left, right)


def _addend(left: Any, right: Any) -> Any:
    """Return the right side of `+` or `+=`. Reject a set that a `UserList` or a `UserString` would convert."""
    if type(left) is not int:
        for wrapper, other in (left, right), (right, left):
            if isinstance(wrapper, UserString) or (isinstance(wrapper, UserList) and is_unordered(other)):
                reject_sets(other, "this addition")
    return right


def _add_in_place(left: Any, right: Any, /) -> Any:
    left += in_place_operand(left, right)
    return left


def _extends_in_order(target: Any) -> bool:
    """Return True if `+=` runs library code that iterates over the right side."""
    return isinstance(target, MutableSequence) and not _is_user_function(type(target).__iadd__)


def _is_user_function(method: Any) -> bool:
    return isinstance(method, FunctionType) and not is_library_function(method)


def _or_in_place(left: Any, right: Any, /) -> Any:
    left |= in_place_operand(left, right)
    return left


def _merged(target: Any, operand: Any) -> Any:
    """Return the right side of `|=`. A dict also takes pairs, whose order becomes that of its keys."""
    takes_pairs = isinstance(target, dict | UserDict | ChainMap) and not _is_user_function(type(target).__ior__)
    return _pairs(operand) if takes_pairs else operand


def _in_ignored_order(value: Any) -> Any:
    return ascending(value) if isinstance(value, UnorderedMessages) else _polled(value)


def _call_iterating(function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
    if key := keywords.get("key"):
        key = keywords["key"] = callee(key)
    # The keywords of a `Counter` and of its methods name entries.
    if callable_name(function) not in ("Counter", "subtract", "update"):
        keywords |= {name: iterated(keywords[name]) for name in ("data", "iterable") if name in keywords}
    start = arguments[1] if len(arguments) == 2 else keywords.get("start")
    if function is sum and isinstance(start, UserList | UserString):
        return functools.reduce(add, iterated(arguments[0]), start)
    if function in (min, max) and len(arguments) > 1:
        # `max(a, b)` returns one of its arguments instead of iterating over them.
        return function(*arguments, **keywords)
    if len(arguments) == 1:
        [source] = arguments
        if function in (min, max) and key and (run := ACTIVE_RUN.get()) is not None:
            return pick_extremum(run, function, iterated(ranked(source)), **keywords)
        if function in (min, max, sorted) and is_unordered(source):
            return function(set_comparands(source, key), **keywords)
        if function is sum and not keywords:
            return function(_polled(ascending(source)))
    # An argument may itself iterate, as in `map(list, groups)`.
    passed = [callee(item) if callable(item) else item for item in map(before_write, arguments)]
    iterables = ITERATED_ARGUMENTS.get(getattr(function, "__name__", ""), slice(None))
    passed[iterables] = map(iterated, passed[iterables])
    return function(*passed, **keywords)


def augment(target: Any, operand: Any, name: str) -> Any:
    """Return the right side of an augmented assignment to the local `name`."""
    if isinstance(target, Compound) and target._place is not None and target._place.types is not None:
        message = f"{name} holds a part of the state, which Python would change in place only if it is a list or a set"
        raise ModelFault("type", f"{message}: call a method of {name}, or assign it a new value")
    before_change(None)
    return in_place_operand(target, operand)


def in_place_operand(target: Any, operand: Any) -> Any:
    """Return the right side of an augmented assignment, in a form that changes a list or a set in place, as the
    corresponding Python collection would."""
    before_write(target)
    if type(target) is list and isinstance(operand, containers.PlainList):
        # Python would prefer the operand's `__radd__`, which returns a new list.
        return list(operand)
    if isinstance(target, list) or _extends_in_order(target):
        return list(operand) if isinstance(operand, SeqValue) else iterated(operand)
    _addend(target, operand)
    return set(operand) if isinstance(target, set) and isinstance(operand, SetValue) else _merged(target, operand)


# -- picks


def before_change(operand: Any) -> Any:
    """Return the operand of an operation that may change a set, and with that its order."""
    if (run := ACTIVE_RUN.get()) is not None:
        run.forget_changed_sets()
    if isinstance(operand, Set) and (history := ACTIVE_HISTORY.get()) is not None:
        # The left side of `-=` or `|=` is not known here.
        history.changed_cells()
    return operand


def error_message(evaluate: Callable[[], Any]) -> Any:
    """Evaluate the message of a failed `assert`, which no model can catch. It may show a set in any one order."""
    context = contextvars.copy_context()
    context.run(ACTIVE_RUN.set, None)
    return context.run(evaluate)


def pop(items: Any) -> Any:
    """Evaluate `items.pop()`, which picks any element of a Python set or of a `Set`."""
    if not isinstance(before_write(tick(items)), set | SetValue):
        return items.pop()
    if not items:
        raise ModelFault("empty", "pop from an empty set")
    run = ACTIVE_RUN.get() or PickRun(None)
    element = ascending(items)[run.first(items, range(len(items)))]
    items.remove(element)
    return element


# -- the classes of the values in the state


PYTHON_COLLECTIONS = (list, tuple, set, frozenset, dict)
CONTAINERS = (containers.PlainList, containers.PlainSet, containers.PlainBag, containers.PlainDict, Entries)


def _type_of(value: Any, /) -> Any:
    if isinstance(value, NodeValue):
        return value._type
    if isinstance(value, RecordValue):
        return value._type.python_class or (tuple if value._type.is_tuple else as_pattern_class(value._type))
    if isinstance(value, Compound):
        raise _collection_class_fault()
    if isinstance(value, RecordObject):
        return object_type(value._type)
    return value.python_type if isinstance(value, CONTAINERS) else type(value)


def _is_instance(value: Any, classes: Any, /) -> bool:
    if isinstance(value, CONTAINERS):
        return isinstance(value.python_type(), classes)
    if isinstance(value, classes):
        return True
    if isinstance(value, RecordValue):
        return value._type.is_tuple and isinstance((), classes)
    if isinstance(value, Compound) and any(isinstance(kind(), classes) for kind in PYTHON_COLLECTIONS):
        raise _collection_class_fault()
    return False


def _collection_class_fault() -> ModelFault:
    return ModelFault("type", "a collection in the state has no Python class: test for Sequence, Set or Mapping")


# -- mistakes that the compiler reports in the code that it can read


def _test_elements(quantifier: Callable[[Any], bool], items: Any, /) -> bool:
    if isinstance(items, Mapping | ItemsView):
        raise ModelFault("type", f"{quantifier.__name__} over a map tests its keys: write .values()")
    return quantifier(map(claim, _polled(ascending(items))))


def condition(value: Any) -> Any:
    """Return a value that is tested for truth. Raise ModelFault for one that is true regardless of the state."""
    if isinstance(value, FunctionType | MethodType):
        raise ModelFault("type", f"{value.__name__} is a function, so it is always true: call it")
    if isinstance(value, Iterator):
        raise ModelFault("type", "an iterator is always true: pass it to any, all or list")
    if type(value) is tuple and value and type(value[0]) is bool and set(map(type, value)) <= {bool, str}:
        raise ModelFault("type", "a tuple is always true: test the condition alone, or join several with `and`")
    return value


def claim(value: Any) -> Any:
    """Like `condition`, for a value that must be true. Only a branch or a loop may test a message or a work list."""
    if type(value) is str and value:
        raise ModelFault("type", f"the string {value!r} is always true: use a boolean")
    if type(value) in (list, set) and set(map(type, value)) == {bool}:
        raise ModelFault("type", "a collection of booleans is true even if they are false: pass it to all, any or len")
    return condition(value)


def equal(left: Any, right: Any) -> Any:
    """Evaluate `left == right`. Raise ModelFault if the values are of kinds that are never equal."""
    if _are_unrelated(left, right):
        has_iterator = isinstance(left, Iterator) or isinstance(right, Iterator)
        advice = "pass the iterator to set or list first" if has_iterator else "they are never equal"
        raise ModelFault("type", f"cannot compare {kind_of(left)} with {kind_of(right)}: {advice}")
    if {type(left), type(right)} == {list, tuple}:
        raise ModelFault("type", "a list never equals a tuple in Python")
    for member, text in (left, right), (right, left):
        if isinstance(member, enum.StrEnum) and type(text) is str and _is_misspelled(text, type(member)):
            raise ModelFault("type", f"{type(member).__name__} has no value {text!r}")
    if type(left) is type(right) is tuple and len(left) == len(right):
        # As in Python, the first difference ends the comparison.
        return all(map(equal, left, right))
    # A `Seq` or a `Bag` would answer False without deferring to the network.
    return right == left if isinstance(right, ComparableNetwork) else left == right


def _is_misspelled(text: str, kind: Any) -> bool:
    if text in list(kind):
        return False
    # Until the step ends, a field keeps the member of another Literal that was assigned to it.
    model = running_model()
    others = [] if model is None else [set(other) for other in enum_classes(type(model))]  # type: ignore[call-overload]
    return not any(text in members and not members.isdisjoint(kind) for members in others)


def subject(value: Any, *patterns: Any) -> Any:
    """Return the subject of a `match`. Raise ModelFault if it is of a kind that no value of its `patterns` has."""
    if all(_are_unrelated(value, pattern) for pattern in patterns):
        equal(value, patterns[0])
    for pattern in patterns:
        if isinstance(value, enum.StrEnum) and type(pattern) is str:
            equal(value, pattern)
    return value


def contained(item: Any, container: Any) -> bool:
    """Evaluate `item in container`. Raise ModelFault if no element is of the item's kind."""
    if isinstance(item, enum.StrEnum) and type(container) in (tuple, list, set):
        # Any of the strings may be misspelled.
        for text in sorted(element for element in container if type(element) is str):
            equal(item, text)
    if operator.contains(container if type(container) is range else _polled(container), item):
        return True
    is_collection = isinstance(container, Set | Mapping | list | tuple | SeqValue)
    if is_collection and len(container) and all(_are_unrelated(item, element) for element in container):
        elements = kind_of(next(iter(container)))
        raise ModelFault("type", f"{kind_of(item)} is never in a collection whose elements are each {elements}")
    return False


def identical(left: Any, right: Any) -> bool:
    """Evaluate `left is right`. Two values that were read from the state are never the same Python object."""
    if not isinstance(left, Compound | NodeValue) or not isinstance(right, Compound | NodeValue):
        if isinstance(left, enum.Enum) or isinstance(right, enum.Enum):
            equal(left, right)
        return left is right
    if not is_mutable_class(left.__class__) or not isinstance(left, Compound) or not isinstance(right, Compound):
        raise ModelFault("type", "`is` cannot compare these values: write ==")
    if left._place is None or right._place is None:
        return left is right
    return left._place.follow().is_same(right._place.follow())


def _are_unrelated(left: Any, right: Any) -> bool:
    kinds = kind_of(left), kind_of(right)
    return None not in kinds and kinds[0] != kinds[1]
