"""The base class of the collections that have no order: sets, bags and most networks.

Such a collection *picks* its own order. Any code, also that of the standard library, reads it through `__iter__`, where
each element is a nondeterministic choice. `runtime/picks.py` runs a step once for each sequence of choices, so n
elements need n! runs. Quorate's own code avoids that cost with `members` and `without_picks`.
"""

from collections.abc import Callable, Iterable, Iterator
from contextvars import ContextVar
from typing import Any

ACTIVE_RUN: ContextVar[Any] = ContextVar("pick_run", default=None)
"""The `PickRun` of the running step or property. Without one, every collection iterates in ascending order."""
Comprehension = Callable[[Any], Any]
"""A comprehension as a function of its first source."""


class Unordered:
    __slots__ = ()
    _has_order: Any = False
    """True for a FIFO network."""

    def _ascending(self) -> list[Any]:
        raise NotImplementedError

    def _members(self) -> Iterable[Any]:
        return self._ascending()

    def __iter__(self) -> Iterator[Any]:
        return iter(self._ascending()) if self._has_order else self._in_any_order(None)

    def _in_any_order(self, select: Comprehension | None) -> Iterator[Any]:
        """Pick each element. Omit those that a loop would skip, for which its filter `select` returns an empty list."""
        elements = self._ascending()
        return iter(elements) if ACTIVE_RUN.get() is None else picked_elements(self, elements, select)


def members(items: Any) -> Any:
    """Return the items of any iterable without picks, for code whose result does not depend on their order."""
    return items._members() if isinstance(items, Unordered) else items


def without_picks[T](function: Callable[..., T], *arguments: Any) -> T:
    """Call a function whose result no model can observe, such as the message of an error."""
    token = ACTIVE_RUN.set(None)
    try:
        return function(*arguments)
    finally:
        ACTIVE_RUN.reset(token)


def pick_first(source: Any, candidates: Iterable[int]) -> int:
    run = ACTIVE_RUN.get()
    return min(candidates) if run is None else int(run.first(source, list(candidates)))


def picked_elements(source: Any, elements: list[Any], select: Comprehension | None) -> Iterator[Any]:
    remaining = set(range(len(elements)))
    rejected: set[int] = set()
    last = -1
    while True:
        candidates = {position for position in sorted(remaining) if _may_pass(select, elements[position])}
        # The loop may have skipped an element before its body made that element pass the filter. It has done so
        # exactly if the element precedes the last one that it has taken.
        skipped = {other for other in sorted(candidates & rejected) if pick_first(source, (last, other)) == other}
        rejected = remaining - candidates
        if candidates == skipped:
            return
        last = pick_first(source, sorted(candidates - skipped))
        remaining -= {last, *skipped}
        yield elements[last]


def _may_pass(select: Comprehension | None, element: Any) -> bool:
    try:
        return select is None or bool(select([element]))
    except Exception:  # noqa: BLE001 - the loop raises it again if this element is picked
        return True
