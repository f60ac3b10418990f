"""The functions that instrumented code calls. `references.py`, `runtime_checks.py` and `set_sources.py` insert them."""

import enum
import functools
import itertools
import math
import operator
import string
from collections import Counter, UserString, defaultdict, deque
from collections.abc import Callable, ItemsView, Iterable, Iterator, KeysView, Mapping, MappingView, Set, ValuesView
from itertools import combinations, combinations_with_replacement, permutations, product
from types import (
    BuiltinFunctionType,
    FunctionType,
    GeneratorType,
    GenericAlias,
    MethodDescriptorType,
    MethodType,
    MethodWrapperType,
    ModuleType,
    SimpleNamespace,
    WrapperDescriptorType,
)
from typing import Any, NewType

from quorate.host.step_polling import tick
from quorate.language.objects import containers
from quorate.language.objects.builders import Entries
from quorate.language.objects.constant_sets import ATOM_CLASSES, with_picking_sets
from quorate.language.objects.constant_sets import constant as constant
from quorate.language.objects.constant_sets import created as created
from quorate.language.objects.declared_types import object_type
from quorate.language.objects.lazy_objects import KEY_METHODS, build_parts
from quorate.language.objects.python_sets import AnyOrderSet, PickingSet, as_picking, picking_class
from quorate.language.objects.sharing import ACTIVE_HISTORY
from quorate.language.objects.sharing import before_write as before_write
from quorate.language.placeholders import values
from quorate.language.python_types import enum_classes
from quorate.language.runtime.picks import ACTIVE_RUN, PickRun
from quorate.language.runtime.reflection import call_reflective, is_raw_lookup, is_reflective, reject_attribute_fields
from quorate.language.runtime.set_order import (
    UnorderedMessages,
    ascending,
    in_any_order,
    is_unordered,
    pick_extremum,
    ranked,
    set_comparands,
)
from quorate.language.runtime.set_order import comparands as comparands
from quorate.language.runtime.set_order import quantify as quantify
from quorate.language.runtime.set_order import set_elements as set_elements
from quorate.language.type_forms.aliases import running_model, running_state
from quorate.language.types import Compound, ModelFault, NodeValue, RecordValue, SeqValue, SetValue
from quorate.language.types.networks import ComparableNetwork
from quorate.language.types.python_classes import (
    CACHED_CLASSES,
    CmpKey,
    cached_by_class,
    is_data_class,
    is_data_object,
    is_mutable_class,
)
from quorate.language.types.record_objects import RecordObject
from quorate.language.types.records import RecordProxyMeta, as_pattern_class
from quorate.language.types.unordered import Comprehension, members
from quorate.language.types.unordered import without_picks as without_picks
from quorate.language.types.value_kinds import kind_of

read_constant = functools.partial(values.read_constant, finish=with_picking_sets)
MAX_ITERATIONS = 10_000
"""The number of iterations after which a loop that may be endless counts as endless."""


def dereference(value: Any, name: str) -> Any:
    """Return the present value of the object that the reference `name` holds."""
    if isinstance(value, Compound):
        return value._dereference(name)
    if ACTIVE_HISTORY.get() is not None:
        # The step runs on objects, whose names are Python's own.
        return value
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


def _limited(items: Iterable[Any], count: int) -> Iterator[Any]:
    for item in items:
        count = count_iteration(count)
        yield item


def _polled(value: Any) -> Any:
    # A generator runs instrumented code, which polls by itself.
    is_native_iterator = hasattr(type(value), "__next__") and type(value) is not GeneratorType
    is_long = bool(value[MAX_ITERATIONS:]) if type(value) is range else is_native_iterator
    return map(tick, value) if is_long else value


# -- calls


ENDLESS_ITERATORS = (itertools.count, itertools.cycle, itertools.repeat)
LONG_ITERATORS = (combinations, combinations_with_replacement, permutations, product)
LOOPING_FUNCTIONS = (
    *(bytearray, bytes, dict, enumerate, filter, iter, list, map, max, min, sorted, sum, tuple, zip),
    *(Counter, defaultdict, deque, functools.reduce, math.fsum, math.prod, operator.call, operator.indexOf),
)
"""The functions that may loop for long, or call an argument. So may those of the following modules and names."""
_LOOPING_IDS = frozenset(map(id, LOOPING_FUNCTIONS))
LOOPING_MODULES = ("itertools", "heapq", "_heapq", "_bisect", "statistics")
LOOPING_METHODS = ("extend", "extendleft", "from_iterable", "fromkeys", "join", "sort", "update")


def callee(function: Any) -> Any:
    """Return a function that acts like `function`, except that it can be stopped, that the sets which it creates pick
    their order, and that it sees each value of the state as the Python object that it stands for."""
    function = constant(tick(function))
    kind = type(function)
    # The frequent kinds of function skip the tests that cannot apply to them.
    if kind is FunctionType or kind is MethodType:
        owner = before_write(function.__self__) if kind is MethodType else None
        is_looping = getattr(function, "__module__", None) in LOOPING_MODULES
        if not is_looping and not _has_hooked_methods(owner) and not is_raw_lookup(function):
            return function
    if kind is type or (kind is BuiltinFunctionType and type(function.__self__) is ModuleType):
        return _cached_substitute(function)
    if (kind is MethodType or kind is BuiltinFunctionType) and not is_raw_lookup(function):
        return _method_or_function(function)
    return function if issubclass(kind, RecordProxyMeta) else _substitute(function)


@cached_by_class
def _has_hooked_methods(owner: Any) -> bool:
    return isinstance(owner, Set | string.Formatter | str | UserString | ComparableNetwork)


def _substitute(function: Any) -> Any:
    if function is any or function is all:
        return functools.partial(_test_elements, function)
    if type(function) in (CmpKey, NewType):
        return function
    # An indirect call gets the treatment of the direct call that it stands for.
    if type(function) is functools.partial:
        return functools.partial(callee(function.func), *function.args, **function.keywords)
    if isinstance(function, MethodDescriptorType | WrapperDescriptorType) and not is_reflective(function):
        return lambda owner, /, *arguments, **keywords: callee(function.__get__(owner))(*arguments, **keywords)
    if isinstance(function, GenericAlias):
        return callee(function.__origin__)
    if function in ENDLESS_ITERATORS:
        return lambda *arguments, **keywords: _limited(_call_looping(function, *arguments, **keywords), 0)
    if function in LONG_ITERATORS:
        # Any native code may consume the result, such as `in` or a method of a set.
        return lambda *arguments, **keywords: _polled(_call_looping(function, *arguments, **keywords))
    if function is set or function is frozenset:
        return lambda *sources: created(function(*map(_polled, map(members, sources))))
    if isinstance(function, type) and issubclass(function, set | frozenset):
        return function if issubclass(function, PickingSet) else picking_class(function)
    if is_data_class(function):
        # The default of a field may be a set.
        return lambda *arguments, **keywords: with_picking_sets(function(*arguments, **keywords))
    if function is reversed:
        return lambda items: reversed(list(items) if isinstance(items, KeysView | ValuesView | ItemsView) else items)
    if function is operator.iadd or function is operator.iconcat:
        return _add_in_place
    if is_reflective(function):
        return lambda *arguments: constant(call_reflective(function, *arguments))
    if function is type:
        return _type_of
    if function is isinstance:
        return _is_instance
    return _method_or_function(function)


_cached_substitute = functools.lru_cache(CACHED_CLASSES)(_substitute)
"""The substitute of a class or a built-in function, which depends on nothing else."""


def _method_or_function(function: Any) -> Any:
    owner = before_write(getattr(function, "__self__", None))
    name = getattr(function, "__name__", None)
    is_native = isinstance(function, (BuiltinFunctionType, MethodWrapperType))
    if is_native and name not in KEY_METHODS:
        # This may be `dict.get(entries, key)`, which bypasses the subclass.
        build_parts(owner)
    if isinstance(owner, set) and name == "pop":
        return functools.partial(pop, owner)
    if isinstance(owner, PickingSet) and is_native and name in ("__iter__", "__repr__"):
        # This is `set.__iter__(group)`, which bypasses the subclass.
        return functools.partial(getattr(PickingSet, name), owner)
    if isinstance(owner, MappingView) and name == "isdisjoint":
        return lambda other: function(members(other))
    if isinstance(owner, Set):
        return lambda *arguments, **keywords: created(function(*map(_polled, before_change(arguments)), **keywords))
    if isinstance(owner, string.Formatter):
        raise ModelFault("type", "Quorate cannot follow string.Formatter: write an f-string")
    if isinstance(owner, str | UserString) and name in ("format", "format_map"):
        reject_attribute_fields(str(owner))
    if isinstance(owner, ComparableNetwork) and name == "of" and is_unordered(owner):
        return lambda kind: UnorderedMessages(without_picks(function, kind))
    if (
        id(function) in _LOOPING_IDS
        or getattr(function, "__module__", None) in LOOPING_MODULES
        or (is_native and name in LOOPING_METHODS)
    ):
        return functools.partial(_call_looping, function)
    return (lambda *arguments, **keywords: created(function(*arguments, **keywords))) if is_native else function


def _add_in_place(left: Any, right: Any, /) -> Any:
    left += in_place_operand(left, right)
    return left


def _call_looping(function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
    if callable(key := keywords.get("key")):
        key = keywords["key"] = callee(key)
    if function in (min, max) and len(arguments) > 1:
        # `max(a, b)` returns one of its arguments instead of iterating over them.
        return function(*arguments, **keywords)
    if len(arguments) == 1:
        [source] = arguments
        if function in (min, max) and key and (run := ACTIVE_RUN.get()) is not None:
            return pick_extremum(run, function, _polled(ranked(source)), **keywords)
        if function in (min, max, sorted) and is_unordered(source):
            return function(set_comparands(source, key), **keywords)
        if function in (sum, math.fsum, math.prod) and not keywords:
            return function(_polled(ascending(source)))
    # An argument may be called, as in `map(set, groups)`. A set of code that compiles gets the ascending order.
    passed = [callee(item) if callable(item) else _polled(as_picking(item)) for item in map(before_write, arguments)]
    return created(function(*passed, **keywords))


def operate(name: str, left: Any, right: Any) -> Any:
    """Evaluate an operator that sets have."""
    if type(left) is type(right) is int:
        return getattr(operator, name)(left, right)
    if isinstance(right if isinstance(left, PickingSet) else left, MappingView) and isinstance(right, Set):
        # The view would iterate over the set, although the result does not depend on its order.
        return created(without_picks(getattr(operator, name), left, right))
    return created(getattr(operator, name)(left, right))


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
    if type(before_write(target)) is int:
        return operand
    if type(target) is list and isinstance(operand, containers.PlainList):
        # Python would prefer the operand's `__radd__`, which returns a new list.
        return list(operand)
    if isinstance(target, MappingView) and isinstance(operand, Set):
        # The view would iterate over the set, although the result does not depend on its order.
        return set(members(operand))
    if isinstance(target, list | deque):
        return list(operand) if isinstance(operand, SeqValue) else _polled(operand)
    return operand.copy() if isinstance(target, set) and isinstance(operand, SetValue) else operand


# -- picks


def before_change(operand: Any) -> Any:
    """Return the operand of an operation that may change a set, and with that its order."""
    if (run := ACTIVE_RUN.get()) is not None:
        run.forget_changed_sets()
    if type(operand) is not tuple and isinstance(operand, Set) and (history := ACTIVE_HISTORY.get()) is not None:
        # The left side of `-=` or `|=` is not known here.
        history.changed_cells()
    return operand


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
    if is_data_object(value):
        return value.__class__
    return value.python_type if isinstance(value, (*CONTAINERS, PickingSet)) else type(value)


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
    if type(items) is not GeneratorType and isinstance(items, Mapping | ItemsView):
        raise ModelFault("type", f"{quantifier.__name__} over a map tests its keys: write .values()")
    return quantifier(map(claim, _polled(ascending(items))))


def condition(value: Any) -> Any:
    """Return a value that is tested for truth. Raise ModelFault for one that is true regardless of the state."""
    if type(value) in ATOM_CLASSES:
        return value
    if isinstance(value, FunctionType | MethodType):
        raise ModelFault("type", f"{value.__name__} is a function, so it is always true: call it")
    if isinstance(value, Iterator):
        raise ModelFault("type", "an iterator is always true: pass it to any, all or list")
    if type(value) is tuple and value and type(value[0]) is bool and set(map(type, value)) <= {bool, str}:
        raise ModelFault("type", "a tuple is always true: test the condition alone, or join several with `and`")
    return value


def claim(value: Any) -> Any:
    """Like `condition`, for a value that must be true. Only a branch or a loop may test a message or a work list."""
    if type(value) is bool:
        return value
    if type(value) is str and value:
        raise ModelFault("type", f"the string {value!r} is always true: use a boolean")
    if type(value) in (list, set, AnyOrderSet) and set(map(type, members(value))) == {bool}:
        raise ModelFault("type", "a collection of booleans is true even if they are false: pass it to all, any or len")
    return condition(value)


def equal(left: Any, right: Any) -> Any:
    """Evaluate `left == right`. Raise ModelFault if the values are of kinds that are never equal."""
    if type(left) is type(right) is not tuple and (type(left) is not NodeValue or left._type is right._type):
        return left == right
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
    others = [] if model is None else _enum_members(model.__class__)
    return not any(text in members and not members.isdisjoint(kind) for members in others)


@functools.lru_cache(maxsize=64)
def _enum_members(model: Any) -> list[set[Any]]:
    return [set(kind) for kind in enum_classes(model)]  # type: ignore[call-overload]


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
    if isinstance(item, enum.StrEnum) and type(container) in (tuple, list, set, AnyOrderSet):
        # Any of the strings may be misspelled.
        for text in sorted(element for element in members(container) if type(element) is str):
            equal(item, text)
    if operator.contains(container if type(container) is range else _polled(container), item):
        return True
    is_collection = isinstance(container, (set, list, tuple, Set, Mapping, SeqValue))
    if is_collection and len(container) and all(_are_unrelated(item, element) for element in members(container)):
        elements = kind_of(next(iter(ascending(container))))
        raise ModelFault("type", f"{kind_of(item)} is never in a collection whose elements are each {elements}")
    return False


def identical(left: Any, right: Any) -> bool:
    """Evaluate `left is right`. Two values that were read from the state are never the same Python object."""
    if right is None:
        return left is None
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
