"""Iteration over sets, bags and unordered networks in code that runs in CPython, which tries each of their orders.

A *pick* is a nondeterministic choice, and `picks.py` runs the code once for each sequence of picks. `in_any_order`
picks each element, so n elements need n! runs. The functions for `any`, `all`, `min`, `max` and `sorted` need fewer,
because they skip the orders that cannot change the result. Code that compiles does not depend on the order. It has no
`ACTIVE_RUN`, and gets the ascending order.
"""

from __future__ import annotations

import enum
import operator
from collections.abc import Callable, Iterable, Iterator, Mapping, Set
from itertools import pairwise
from numbers import Real
from types import FunctionType, MethodType
from typing import Any

from quorate.language.objects.containers import PlainBag, PlainSet, checking_size
from quorate.language.runtime.picks import ACTIVE_RUN, PickRun
from quorate.language.types import BagValue, NodeValue, RecordValue, SeqValue, SetValue, Type, untyped_sort_key
from quorate.language.types.networks import ComparableNetwork
from quorate.language.types.python_classes import is_data_object
from quorate.language.types.record_objects import RecordObject

Comprehension = Callable[[Any], Any]
"""A comprehension as a function of its first source."""


class UnorderedMessages(Iterator[Any]):
    """The result of `network.of(...)`, for a network without an order."""

    def __init__(self, messages: Iterable[Any]) -> None:
        self._remaining = list(messages)

    def __next__(self) -> Any:
        if not self._remaining:
            raise StopIteration
        return self._remaining.pop(_pick_first(self, range(len(self._remaining))))

    def take_all(self) -> list[Any]:
        messages, self._remaining = self._remaining, []
        return messages


def is_unordered(value: Any) -> bool:
    if isinstance(value, ComparableNetwork):
        return bool(value._current()._type.form != "fifo")
    return isinstance(value, set | frozenset | SetValue | PlainBag | BagValue | UnorderedMessages)


def ascending(source: Any) -> Any:
    """Return the elements of an unordered source in ascending order, and any other source unchanged."""
    if not is_unordered(source):
        return source
    if isinstance(source, UnorderedMessages):
        return source.take_all()
    is_python_set = isinstance(source, set | frozenset) and not isinstance(source, PlainSet)
    return sorted(source, key=_sort_key) if is_python_set else list(source)


def _sort_key(value: Any) -> Any:
    # The name of the class separates elements that have no common order.
    return "" if value is None else kind_of(value) or type(value).__name__, untyped_sort_key(value)


def _pick_first(source: Any, candidates: Iterable[int]) -> int:
    run = ACTIVE_RUN.get()
    return min(candidates) if run is None else run.first(source, list(candidates))


def _pick_boolean() -> bool:
    return bool(_pick_first(None, (0, 1)))


def in_any_order(source: Any, select: Comprehension | None = None) -> Any:
    """Return an iterator that picks each element of an unordered source, and any other source unchanged.

    It omits the elements that the loop would skip, for which the filter `select` returns an empty list.
    """
    if not is_unordered(source):
        return source
    elements = ascending(source)
    picked = iter(elements) if ACTIVE_RUN.get() is None else _picking(source, elements, select)
    return checking_size(source, picked) if isinstance(source, set) else picked


def _picking(source: Any, elements: list[Any], select: Comprehension | None) -> Iterator[Any]:
    remaining = set(range(len(elements)))
    rejected: set[int] = set()
    while True:
        candidates = {position for position in sorted(remaining) if _may_pass(select, elements[position])}
        # The loop may have skipped an element before its body made that element pass the filter.
        skipped = {position for position in sorted(candidates & rejected) if _pick_boolean()}
        rejected = remaining - candidates
        if candidates == skipped:
            return
        position = _pick_first(source, sorted(candidates - skipped))
        remaining -= {position, *skipped}
        yield elements[position]


def _may_pass(select: Comprehension | None, element: Any) -> bool:
    try:
        return select is None or bool(select([element]))
    except Exception:  # noqa: BLE001 - the loop raises it again if this element is picked
        return True


def quantify(source: Any, test: Comprehension, stops_at: bool) -> bool:
    """Evaluate `any` or `all`, whose elements have no effects. The order matters only if one of them fails."""
    if not is_unordered(source) or ACTIVE_RUN.get() is None:
        return bool(test(ascending(source)))
    endings: dict[int, Exception | None] = {}
    for position, element in enumerate(ascending(source)):
        try:
            if test([element]) == stops_at:
                endings[position] = None
        except Exception as error:  # noqa: BLE001 - raised below, if this element comes first
            endings[position] = error
    if any(endings.values()) and (failure := endings[_pick_first(source, endings)]) is not None:
        raise failure
    return stops_at if endings else not stops_at


def comparands(collect: Callable[[Callable[[Any], Any]], list[Any]]) -> list[Any]:
    """Return the list for `min`, `max` or `sorted`. `collect` builds it, and passes each source through its argument.

    The order of the sources matters only if some items tie or cannot be compared.
    """
    orderless = []

    def in_ascending_order(source: Any) -> Any:
        orderless.append(is_unordered(source))
        return ascending(source)

    items = collect(in_ascending_order)
    return collect(in_any_order) if any(orderless) and not _is_totally_ordered(items, None) else items


def set_comparands(source: Any, key: Callable[[Any], Any] | None) -> Iterable[Any]:
    """Like `comparands`, for the elements of an unordered source."""
    elements = ascending(source)
    return elements if _is_totally_ordered(elements, key) else _picking(source, elements, None)


def _is_totally_ordered(items: list[Any], key: Callable[[Any], Any] | None) -> bool:
    try:
        if key is None:
            return all(low <= high for low, high in pairwise(sorted(items)))
        return all(low < high for low, high in pairwise(sorted(map(key, items))))
    except TypeError:
        return False


def ranked(source: Any) -> Any:
    """Return the first source of `min` or `max`. A set reports each element, so that only the ties become picks."""
    run = ACTIVE_RUN.get()
    if run is None or not is_unordered(source):
        return source

    def elements() -> Iterator[Any]:
        for position, element in enumerate(ascending(source)):
            run.consumers[-1] = source, position
            yield element

    return elements()


def pick_extremum(
    run: PickRun, function: Callable[..., Any], items: Any, /, *, key: Callable[[Any], Any], **default: Any
) -> Any:
    """Evaluate `min` or `max` with a key."""
    run.consumers.append(None)
    try:
        entries = [(key(item), item, run.consumers[-1]) for item in items]
    finally:
        run.consumers.pop()
    if not entries:
        return function((), **default)
    _, first, origin = function(entries, key=operator.itemgetter(0))
    if origin is None:
        return first
    # Keys such as sets are only partially ordered, so a tie is a key that no other beats.
    beats = operator.gt if function is max else operator.lt
    ties: dict[int, Any] = {}
    for entry in entries:
        score, item, own_origin = entry
        assert own_origin is not None
        # Some order compares any two keys, so each comparison that fails is an error.
        if not sum(beats(other[0], score) for other in entries if other is not entry):
            ties.setdefault(own_origin[1], item)
    return ties[run.first(origin[0], list(ties))]


def kind_of(value: Any) -> str | None:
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
