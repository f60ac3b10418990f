"""The functions that instrumented code calls. `references.py` and `runtime_checks.py` insert the calls."""

from __future__ import annotations

import enum
import functools
import itertools
import operator
from collections import Counter, OrderedDict, deque
from collections.abc import Callable, ItemsView, Iterable, Iterator, KeysView, Mapping, Set, ValuesView
from itertools import combinations, combinations_with_replacement, permutations, product
from numbers import Real
from types import BuiltinFunctionType, FunctionType, GeneratorType, MethodType, SimpleNamespace
from typing import Any

from quorate.host.step_polling import tick
from quorate.language.objects import containers
from quorate.language.objects.builders import Entries
from quorate.language.objects.declared_types import object_type
from quorate.language.objects.sharing import walk_objects
from quorate.language.placeholders.values import read_constant as read_constant
from quorate.language.python_types import enum_classes
from quorate.language.runtime.picks import ACTIVE_RUN, PickRun
from quorate.language.source.writes import MUTATING_METHODS
from quorate.language.type_forms.aliases import running_model, running_state
from quorate.language.types import (
    Compound,
    ModelFault,
    NodeValue,
    RecordValue,
    SeqValue,
    SetValue,
    Type,
    untyped_sort_key,
)
from quorate.language.types.networks import ComparableNetwork
from quorate.language.types.python_classes import is_data_object, is_mutable_class
from quorate.language.types.record_objects import RecordObject
from quorate.language.types.records import as_pattern_class

MAX_ITERATIONS = 10_000
"""The number of iterations after which a loop that may be endless counts as endless."""
PYTHON_SETS = (set, frozenset)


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


def iterable(source: Any) -> Any:
    """Return what a loop iterates over in place of `source`: a set in a fixed order, and no list that keeps growing."""
    if type(tick(source)) is set:
        return containers.checking_size(source, iter(in_fixed_order(source)))
    return _limited(source, -len(source)) if isinstance(source, list) else in_fixed_order(source)


def rows(source: Any) -> Any:
    """Like `iterable`, for a loop that unpacks each element."""
    return map(in_fixed_order, iterable(source))


def _limited(items: Iterable[Any], count: int) -> Iterator[Any]:
    for item in items:
        count = count_iteration(count)
        yield item


# -- the order of sets, which in Python depends on the hash seed


class _SortedSet(set[Any]):
    """A copy of a set that iterates in the order that the tape selects, or else as a set in the state does."""

    def __init__(self, source: Set[Any]) -> None:
        super().__init__(source)
        self.source = source

    def __iter__(self) -> Iterator[Any]:
        elements = sorted(super().__iter__(), key=_sort_key)
        run = ACTIVE_RUN.get()
        if run is None:
            return iter(elements)
        return _picking(run, self.source, run.arranged(self.source, elements), len(run.consumers))


def _sort_key(value: Any) -> Any:
    # The name of the class separates elements that have no common order.
    return "" if value is None else _kind_of(value) or type(value).__name__, untyped_sort_key(value)


def in_fixed_order(value: Any) -> Any:
    """Return a value to iterate over: a set in a fixed order, and a long iteration in a form that can be stopped."""
    return _SortedSet(value) if type(value) in PYTHON_SETS else _polled(value)


def ascending(value: Any) -> Any:
    """Return a value to iterate over for a consumer that ignores the order, so that no other order is probed."""
    return tuple(sorted(value, key=_sort_key)) if type(value) in PYTHON_SETS else value


def _polled(value: Any) -> Any:
    # A generator runs instrumented code, which polls by itself.
    is_native_iterator = hasattr(type(value), "__next__") and type(value) is not GeneratorType
    is_long = bool(value[MAX_ITERATIONS:]) if type(value) is range else is_native_iterator
    return map(tick, value) if is_long else value


ITERATING_BUILTINS = (
    *(dict, enumerate, filter, iter, list, map, max, min, sorted, sum, tuple, zip),
    *(Counter, OrderedDict, deque, functools.reduce),
)
ENDLESS_ITERATORS = (itertools.count, itertools.cycle, itertools.repeat)
LONG_ITERATORS = (combinations, combinations_with_replacement, permutations, product)
ITERATING_MODULES = ("itertools", "heapq", "_heapq", "statistics")
ITERATING_METHODS = ("extend", "extendleft", "fromkeys", "join", "update")


def callee(function: Any) -> Any:
    """Return a function that acts like `function`, except that it sees each set in a fixed order, and each value of
    the state as the Python object that it stands for."""
    if tick(function) is next:
        return functools.partial(_consume, next)
    if function is any or function is all:
        return functools.partial(_test_elements, function)
    if function in ENDLESS_ITERATORS:
        return lambda *arguments, **keywords: _limited(_call_in_fixed_order(function, *arguments, **keywords), 0)
    if function in LONG_ITERATORS:
        # Any native code may consume the result, such as `in` or a method of a set.
        return lambda *arguments, **keywords: _polled(_call_in_fixed_order(function, *arguments, **keywords))
    if function is set or function is frozenset:
        return lambda *arguments: function(*map(_polled, arguments))
    if function is reversed:
        return lambda items: reversed(list(items) if isinstance(items, KeysView | ValuesView | ItemsView) else items)
    if function is type:
        return _type_of
    if function is isinstance:
        return _is_instance
    owner = getattr(function, "__self__", None)
    name = getattr(function, "__name__", None)
    if isinstance(owner, set) and name == "pop":
        return functools.partial(pop, owner)
    if type(owner) is set and name in MUTATING_METHODS:
        return lambda *arguments: function(*map(_polled, before_change(arguments)))
    if isinstance(owner, containers.PlainSet) and name == "copy" and ACTIVE_RUN.get() is not None:
        # As in compiled code, the copy of a `Set` is a Python set.
        return functools.partial(set, owner)
    if owner is itertools.chain:
        return lambda groups: function(map(in_fixed_order, in_fixed_order(groups)))
    is_iterating = (
        any(function is builtin for builtin in ITERATING_BUILTINS)
        or getattr(function, "__module__", None) in ITERATING_MODULES
        or (name in ITERATING_METHODS and (isinstance(function, BuiltinFunctionType) or _is_library_object(owner)))
    )
    return functools.partial(_call_in_fixed_order, function) if is_iterating else function


def _is_library_object(owner: Any) -> bool:
    return isinstance(owner, Compound | Counter) and not isinstance(owner, RecordValue)


def _call_in_fixed_order(function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
    if function in (min, max) and len(arguments) == 1 and keywords.get("key") and ACTIVE_RUN.get() is not None:
        return _pick_extremum(function, *arguments, **keywords)
    if function in (max, min, sorted, sum) and len(arguments) == 1 and keywords.keys() <= {"default", "reverse"}:
        arguments = (ascending(*arguments),)
    # `max(a, b)` returns one of its arguments instead of iterating over them.
    if function not in (max, min) or len(arguments) == 1:
        # An argument may itself iterate, as in `map(list, groups)`.
        arguments = tuple(callee(item) if callable(item) else in_fixed_order(item) for item in arguments)
    if "key" in keywords:
        keywords["key"] = callee(keywords["key"])
    return function(*arguments, **keywords)


def augment(target: Any, operand: Any, name: str) -> Any:
    """Return the right side of an augmented assignment to the local `name`, in a form that changes a list or a set in
    place, as the corresponding Python collection would."""
    if isinstance(target, Compound) and target._place is not None and target._place.types is not None:
        message = f"{name} holds a part of the state, which Python would change in place only if it is a list or a set"
        raise ModelFault("type", f"{message}: call a method of {name}, or assign it a new value")
    before_change(None)
    if isinstance(target, list):
        return list(operand) if isinstance(operand, SeqValue | SetValue) else in_fixed_order(operand)
    return set(operand) if isinstance(target, set) and isinstance(operand, SetValue) else operand


# -- picks


def _picking(run: PickRun, source: Set[Any], remaining: list[Any], depth: int) -> Iterator[Any]:
    """Yield the elements of a set. A consumer at `depth` or deeper began after the iteration, so it picks from it."""
    while remaining:
        element = run.first(source, remaining) if len(run.consumers) > depth else run.following(source, remaining)
        remaining.remove(element)
        yield element


def component(value: Any) -> Any:
    """Return the value of an attribute or a subscript, which may be a Python set that the step has put in the state."""
    if (run := _picking_run(value)) is not None and run.tape is not None and run.tape.order != 0:
        objects = getattr(getattr(running_model(), "_interpreter", None), "objects", {})
        if any(item is value for _, item in walk_objects(objects)):
            run.stored[id(value)] = value
    return value


def before_change(operand: Any) -> Any:
    """Return the operand of an operation that may change a Python set, and with that its order."""
    if (run := ACTIVE_RUN.get()) is not None:
        run.forget_changed_sets()
    return operand


def _consume(consumer: Callable[..., Any], *arguments: Any) -> Any:
    """Call a function whose result depends on the order of the iterators that it advances."""
    run = ACTIVE_RUN.get() or PickRun(None)
    run.consumers.append(None)
    try:
        return consumer(*arguments)
    finally:
        run.consumers.pop()


def _picking_run(source: Any) -> PickRun | None:
    return ACTIVE_RUN.get() if type(source) in PYTHON_SETS else None


def any_order(source: Any) -> Any:
    """Return the source of an inner loop of a pick's comprehension."""
    run = _picking_run(source)
    return source if run is None else _picking(run, source, sorted(source, key=_sort_key), 0)


def first_match(source: Any, select: Callable[[list[Any]], list[bool]]) -> Any:
    """Return the source of `next(... for x in source if ...)`. A set shrinks to one element that ends the loop."""
    if (run := _picking_run(source)) is None:
        return source

    def ends_loop(element: Any) -> bool:
        try:
            return bool(select([element]))
        except Exception:  # noqa: BLE001 - the loop raises it again if this element is picked
            return True

    candidates = list(filter(ends_loop, sorted(source, key=_sort_key)))
    return [run.first(source, candidates)] if candidates else []


def ranked(source: Any) -> Any:
    """Return the first source of `min` or `max`. A set reports each element, so that only the ties become picks."""
    if (run := _picking_run(source)) is None:
        return source

    def elements() -> Iterator[Any]:
        for element in sorted(source, key=_sort_key):
            run.consumers[-1] = source, element
            yield element

    return elements()


def _pick_extremum(function: Callable[..., Any], items: Any, /, *, key: Callable[[Any], Any], **default: Any) -> Any:
    run = ACTIVE_RUN.get()
    assert run is not None
    key = callee(key)
    items = in_fixed_order(ranked(items))
    entries = _consume(list, ((key(item), item, run.consumers[-1]) for item in items))
    if not entries:
        return function((), **default)
    _, first, origin = function(entries, key=operator.itemgetter(0))
    if origin is None:
        return first
    # Keys such as sets are only partially ordered, so a tie is a key that no other beats.
    beats = operator.gt if function is max else operator.lt
    ties: dict[Any, Any] = {}
    for score, item, (_, element) in entries:
        if not any(beats(other, score) for other, _, _ in entries):
            ties.setdefault(element, item)
    return ties[run.first(origin[0], list(ties))]


def pop(items: Any) -> Any:
    """Evaluate `items.pop()`, which picks any element of a Python set or of a `Set`."""
    if not isinstance(tick(items), set | SetValue):
        return items.pop()
    if not items:
        raise ModelFault("empty", "pop from an empty set")
    run = ACTIVE_RUN.get() or PickRun(None)
    if type(items) is set:
        element = run.first(items, sorted(items, key=_sort_key))
    else:
        # The elements of a `Set` need not be hashable.
        element = list(items)[run.decide(len(items))]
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
    return quantifier(map(condition, _polled(ascending(items))))


def condition(value: Any) -> Any:
    """Return a value that is tested for truth. Raise ModelFault for one that is true regardless of the state."""
    if isinstance(value, FunctionType | MethodType):
        raise ModelFault("type", f"{value.__name__} is a function, so it is always true: call it")
    if isinstance(value, Iterator):
        raise ModelFault("type", "an iterator is always true: pass it to any, all or list")
    return value


def equal(left: Any, right: Any) -> Any:
    """Evaluate `left == right`. Raise ModelFault if the values are of kinds that are never equal."""
    if _are_unrelated(left, right):
        has_iterator = isinstance(left, Iterator) or isinstance(right, Iterator)
        advice = "pass the iterator to set or list first" if has_iterator else "they are never equal"
        raise ModelFault("type", f"cannot compare {_kind_of(left)} with {_kind_of(right)}: {advice}")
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
        elements = _kind_of(next(iter(container)))
        raise ModelFault("type", f"{_kind_of(item)} is never in a collection whose elements are each {elements}")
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
    kinds = _kind_of(left), _kind_of(right)
    return None not in kinds and kinds[0] != kinds[1]


def _kind_of(value: Any) -> str | None:
    """Describe the group of values that this one may equal. Return None for None, and for an unknown object."""
    match value:
        case Real():
            return "a number"
        case str():
            return "a string"
        case enum.Enum():
            return f"a member of {type(value).__name__}"
        case NodeValue():
            return f"a node of {value._type.describe()}"
        case Set():
            return "a set"
        case Mapping():
            return "a map"
        case list() | tuple() | SeqValue():
            return "a sequence"
        case RecordValue():
            return "a sequence" if value._type.is_tuple else "a record"
        case Iterator():
            return "an iterator"
        case FunctionType() | MethodType():
            return "a function"
        case type() | Type():
            return "a type"
    return "a record" if is_data_object(value) or isinstance(value, RecordObject) else None
