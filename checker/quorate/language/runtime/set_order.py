"""The loops and functions that need not try every order of a set, a bag or a network (see `types/unordered.py`).

`any`, `all`, `min`, `max` and `sorted` skip the orders that cannot change the result. This only saves runs: any other
function gets every order from the collection itself.
"""

import operator
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import pairwise
from typing import Any

from quorate.language.objects.python_sets import as_picking
from quorate.language.runtime.picks import ACTIVE_RUN, PickRun
from quorate.language.types.python_classes import fields_of, is_data_object
from quorate.language.types.unordered import Comprehension, Unordered, pick_first, picked_elements

type Collector = Callable[[Callable[[Any], Any]], list[Any]]
"""A list comprehension, as a function of the function through which it passes each of its sources."""


class UnorderedMessages(Iterator[Any], Unordered):
    """The result of `network.of(...)`, for a network without an order."""

    def __init__(self, messages: Iterable[Any]) -> None:
        self._remaining = list(messages)

    def __next__(self) -> Any:
        if not self._remaining:
            raise StopIteration
        return self._remaining.pop(pick_first(self, range(len(self._remaining))))

    def _ascending(self) -> list[Any]:
        messages, self._remaining = self._remaining, []
        return messages


def is_unordered(value: Any) -> bool:
    # Code that compiles has Python's own sets, and may share instrumented helpers with code that picks.
    return not value._has_order if isinstance(value, Unordered) else isinstance(value, (set, frozenset))


def ascending(source: Any) -> Any:
    """Return the elements of an unordered source in ascending order, and any other source unchanged."""
    return as_picking(source)._ascending() if is_unordered(source) else source


def in_any_order(source: Any, select: Comprehension | None = None) -> Any:
    """Return an iterator that picks among the elements that pass `select`, or an ordered source unchanged."""
    return as_picking(source)._in_any_order(select) if is_unordered(source) else source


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
    if any(endings.values()) and (failure := endings[pick_first(source, endings)]) is not None:
        raise failure
    return stops_at if endings else not stops_at


def comparands(collect: Collector) -> list[Any]:
    """Return the list for `min`, `max` or `sorted`, whose order matters only if items tie or cannot be compared."""
    return _collected(collect, lambda items: _is_totally_ordered(items, None))


def set_elements(collect: Collector) -> list[Any]:
    """Return the list for a new set, whose order matters only if equal items differ, since the set keeps the first."""

    def has_no_rivals(items: list[Any]) -> bool:
        first: dict[Any, Any] = {}
        return all(_are_alike(first.setdefault(item, item), item) for item in items if isinstance(item, Hashable))

    return _collected(collect, has_no_rivals)


def _collected(collect: Collector, ignores_order: Callable[[list[Any]], bool]) -> list[Any]:
    orderless = []

    def in_ascending_order(source: Any) -> Any:
        orderless.append(is_unordered(source))
        return ascending(source)

    items = collect(in_ascending_order)
    return collect(in_any_order) if any(orderless) and not ignores_order(items) else items


def set_comparands(source: Any, key: Callable[[Any], Any] | None) -> Iterable[Any]:
    """Like `comparands`, for the elements of an unordered source."""
    elements = ascending(source)
    return elements if _is_totally_ordered(elements, key) else picked_elements(source, elements, None)


def _is_totally_ordered(items: list[Any], key: Callable[[Any], Any] | None) -> bool:
    try:
        if key is None:
            return all(low < high or _are_alike(low, high) for low, high in pairwise(sorted(items)))
        return all(low < high for low, high in pairwise(sorted(map(key, items))))
    except TypeError:
        return False


def _are_alike(left: Any, right: Any) -> bool:
    """Return True if no code can tell two values apart. The `==` of a user's class may ignore a field."""
    if left is right or type(left) is not type(right):
        return bool(left == right)
    if isinstance(left, tuple | list):
        return len(left) == len(right) and all(map(_are_alike, left, right))
    if is_data_object(left):
        return _are_alike(list(fields_of(left).values()), list(fields_of(right).values()))
    return type(left).__module__.partition(".")[0] in ("builtins", "quorate") and bool(left == right)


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
