"""The *hooks*: the functions that instrumented code calls, so that a step in CPython means what it would compile to.

`references.py`, `runtime_checks.py` and `set_sources.py` insert the calls. An import `x as x` re-exports a hook.

A *pick* is a choice that Python would leave to the hash seed, such as the next element of a set. The search runs the
step again for each outcome. The hooks turn such choices into picks, poll the time limit and Ctrl-C (`tick`, `polled`),
and give the values of the state the classes of the Python objects that they stand for.
"""

import functools
import itertools
import math
import operator
import string
from collections import Counter, UserString, defaultdict, deque
from collections.abc import Callable, ItemsView, Iterable, Iterator, KeysView, MappingView, Set, ValuesView
from itertools import combinations, combinations_with_replacement, permutations, product
from types import (
    BuiltinFunctionType,
    FunctionType,
    GenericAlias,
    MethodDescriptorType,
    MethodType,
    MethodWrapperType,
    ModuleType,
    SimpleNamespace,
    WrapperDescriptorType,
)
from typing import Any, NewType

from quorate.host.step_polling import polled, tick
from quorate.language.objects import containers
from quorate.language.objects.builders import Entries
from quorate.language.objects.constant_sets import constant as constant
from quorate.language.objects.constant_sets import created as created
from quorate.language.objects.constant_sets import with_picking_sets
from quorate.language.objects.declared_types import object_type
from quorate.language.objects.lazy_objects import KEY_METHODS, build_parts
from quorate.language.objects.python_sets import EmptySetError, PickingSet, as_picking, picking_class
from quorate.language.objects.sharing import ACTIVE_HISTORY
from quorate.language.objects.sharing import before_write as before_write
from quorate.language.placeholders import values
from quorate.language.runtime.mistake_hooks import claim as claim
from quorate.language.runtime.mistake_hooks import condition as condition
from quorate.language.runtime.mistake_hooks import contained as contained
from quorate.language.runtime.mistake_hooks import equal as equal
from quorate.language.runtime.mistake_hooks import identical as identical
from quorate.language.runtime.mistake_hooks import quantify_claims
from quorate.language.runtime.mistake_hooks import subject as subject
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
from quorate.language.type_forms.aliases import running_state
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
    """Return what a loop iterates over in place of `source`: a set in an order that is picked, and an
    iteration that can be stopped. `select` applies the filter of the loop."""
    if is_unordered(tick(source)):
        return in_any_order(source, select)
    # A list that grows in its own loop may be endless. Only the added items count toward the limit.
    return _limited(source, -len(source)) if isinstance(source, list) else polled(source)


def _limited(items: Iterable[Any], count: int) -> Iterator[Any]:
    for item in items:
        count = count_iteration(count)
        yield item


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
    # `_substitute` decides the general case. The frequent kinds of function skip its tests that cannot apply to them.
    if kind is FunctionType or kind is MethodType:
        owner = before_write(function.__self__) if kind is MethodType else None
        is_looping = getattr(function, "__module__", None) in LOOPING_MODULES
        if not is_looping and not _has_hooked_methods(owner) and not is_raw_lookup(function):
            # This is typically a helper of the model, whose own body is instrumented.
            return function
    if kind is type or (kind is BuiltinFunctionType and type(function.__self__) is ModuleType):
        return _cached_substitute(function)
    if (kind is MethodType or kind is BuiltinFunctionType) and not is_raw_lookup(function):
        # A bound method is none of the particular functions that `_substitute` tests for.
        return _method_or_function(function)
    # A record type builds a value of the state, which holds no Python set.
    return function if issubclass(kind, RecordProxyMeta) else _substitute(function)


@cached_by_class
def _has_hooked_methods(owner: Any) -> bool:
    return isinstance(owner, Set | string.Formatter | str | UserString | ComparableNetwork)


def _substitute(function: Any) -> Any:
    """Return the result of `callee` for any callable. The first case that matches applies."""
    if function is any or function is all:
        # These test each element for truth, which may be a mistake.
        return functools.partial(quantify_claims, function)
    if type(function) in (CmpKey, NewType):
        # Both only wrap or return their argument. The `==` of a CmpKey would raise in the tests with `in` below.
        return function
    # Three indirect calls are treated as the direct ones: `partial(f, x)()`, `set.pop(group)` and `set[int]()`.
    if type(function) is functools.partial:
        return functools.partial(callee(function.func), *function.args, **function.keywords)
    if isinstance(function, MethodDescriptorType | WrapperDescriptorType) and not is_reflective(function):
        return lambda owner, /, *arguments, **keywords: callee(function.__get__(owner))(*arguments, **keywords)
    if isinstance(function, GenericAlias):
        return callee(function.__origin__)
    if function in ENDLESS_ITERATORS:
        # A step must end, so the items count toward MAX_ITERATIONS.
        return lambda *arguments, **keywords: _limited(_call_looping(function, *arguments, **keywords), 0)
    if function in LONG_ITERATORS:
        # Any native code may consume the result, such as `in` or a method of a set.
        return lambda *arguments, **keywords: polled(_call_looping(function, *arguments, **keywords))
    if function is set or function is frozenset:
        # The new set picks its own order, so reading the source needs no pick.
        return lambda *sources: created(function(*map(polled, map(members, sources))))
    if isinstance(function, type) and issubclass(function, set | frozenset):
        # An instance of the user's subclass must pick its order too.
        return function if issubclass(function, PickingSet) else picking_class(function)
    if is_data_class(function):
        # The default of a field may be a set.
        return lambda *arguments, **keywords: with_picking_sets(function(*arguments, **keywords))
    if function is reversed:
        # A view of a dict is reversible, but the abstract views that other mappings return are not.
        return lambda items: reversed(list(items) if isinstance(items, KeysView | ValuesView | ItemsView) else items)
    if function is operator.iadd or function is operator.iconcat:
        # These mean `+=`, whose right side needs `in_place_operand`.
        return _add_in_place
    if is_reflective(function):
        # An attribute that only a string names would escape the analyses of the source.
        return lambda *arguments: constant(call_reflective(function, *arguments))
    # These two would expose Quorate's own classes in place of the Python classes that they stand for.
    if function is type:
        return _type_of
    if function is isinstance:
        return _is_instance
    return _method_or_function(function)


_cached_substitute = functools.lru_cache(CACHED_CLASSES)(_substitute)
"""The substitute of a class or a built-in function, which depends on nothing else."""


def _method_or_function(function: Any) -> Any:
    """Return the substitute that the owner, the name or the module of a function calls for."""
    owner = before_write(getattr(function, "__self__", None))
    name = getattr(function, "__name__", None)
    is_native = isinstance(function, (BuiltinFunctionType, MethodWrapperType))
    if is_native and name not in KEY_METHODS:
        # This may be `dict.get(entries, key)`, which bypasses the subclass that builds a dict's values on first use.
        build_parts(owner)
    if isinstance(owner, set) and name == "pop":
        # The element that is removed is a pick.
        return functools.partial(pop, owner)
    if isinstance(owner, PickingSet) and is_native and name in ("__iter__", "__repr__"):
        # This is `set.__iter__(group)`, which bypasses the subclass.
        return functools.partial(getattr(PickingSet, name), owner)
    if isinstance(owner, MappingView) and name == "isdisjoint":
        # The result does not depend on the order of `other`, so it needs no pick.
        return lambda other: function(members(other))
    if isinstance(owner, Set):
        # The method may change the set, consume a long iterator, or return a new set.
        return lambda *arguments, **keywords: created(function(*map(polled, before_change(arguments)), **keywords))
    # Like `getattr`, a format string such as "{0.votes}" names an attribute that the source does not show.
    if isinstance(owner, string.Formatter):
        raise ModelFault("type", "Quorate cannot follow string.Formatter: write an f-string")
    if isinstance(owner, str | UserString) and name in ("format", "format_map"):
        reject_attribute_fields(str(owner))
    if isinstance(owner, ComparableNetwork) and name == "of" and is_unordered(owner):
        # The order is picked only among the messages of this kind, and only as they are consumed.
        return lambda kind: UnorderedMessages(without_picks(function, kind))
    if (
        id(function) in _LOOPING_IDS
        or getattr(function, "__module__", None) in LOOPING_MODULES
        or (is_native and name in LOOPING_METHODS)
    ):
        return functools.partial(_call_looping, function)
    # Native code is not instrumented, and may return a new set.
    return (lambda *arguments, **keywords: created(function(*arguments, **keywords))) if is_native else function


def _add_in_place(left: Any, right: Any, /) -> Any:
    left += in_place_operand(left, right)
    return left


def _call_looping(function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
    """Call a library function that iterates over its arguments or calls them, which no hook inside it would see."""
    if callable(key := keywords.get("key")):
        key = keywords["key"] = callee(key)
    if function in (min, max) and len(arguments) > 1:
        # `max(a, b)` returns one of its arguments instead of iterating over them.
        return function(*arguments, **keywords)
    if len(arguments) == 1:
        # These functions need fewer picks than a loop: the order matters only among ties, or not at all.
        [source] = arguments
        if function in (min, max) and key and (run := ACTIVE_RUN.get()) is not None:
            return pick_extremum(run, function, polled(ranked(source)), **keywords)
        if function in (min, max, sorted) and is_unordered(source):
            return function(set_comparands(source, key), **keywords)
        if function in (sum, math.fsum, math.prod) and not keywords:
            return function(polled(ascending(source)))
    # An argument may be called, as in `map(set, groups)`. A set of code that compiles gets the ascending order.
    passed = [callee(item) if callable(item) else polled(as_picking(item)) for item in map(before_write, arguments)]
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
        return list(operand) if isinstance(operand, SeqValue) else polled(operand)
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
        raise EmptySetError("empty", "pop from an empty set")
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
