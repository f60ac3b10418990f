"""The inspection of the objects of a step in CPython: which it shares, changes in place or moves."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any

from quorate.language.code_analysis.containers import is_plain_mapping
from quorate.language.objects.builders import Entries
from quorate.language.objects.cells import Cell
from quorate.language.objects.containers import PlainBag, PlainFrozenSet
from quorate.language.types import ModelFault
from quorate.language.types.python_classes import field_names, fields_of, is_data_object
from quorate.language.types.record_objects import RecordObject


def walk_objects(variables: Mapping[str, Any]) -> Iterator[tuple[Cell, Any]]:
    """Yield each object in some variables with its cell, outermost first. Enter an object only once."""
    return _walk([((name,), item) for name, item in variables.items()])


def _walk(pending: list[tuple[Cell, Any]]) -> Iterator[tuple[Cell, Any]]:
    entered: set[int] = set()
    for cell, item in pending:  # the list grows
        if (parts := _parts(item)) is not None:
            yield cell, item
            if id(item) not in entered:
                entered.add(id(item))
                pending += [((*cell, step), part) for step, part in parts]


class ObjectHistory:
    """The objects that a step has read from the state, each with its cell and its contents at that time."""

    def __init__(self) -> None:
        self._objects: dict[int, tuple[Cell, Any, Any]] = {}
        self._changed: dict[int, Cell] = {}

    def note(self, cell: Cell, built: Any) -> None:
        """Record an object that has just been built from the state, and the objects in it."""
        for place, item in _walk([(cell, built)]):
            # An empty tuple is the same object everywhere.
            if type(item) is not tuple or item:
                handle = _handle(item)
                self._objects[id(handle)] = place, handle, _contents(handle)

    def changed_cells(self) -> list[Cell]:
        """Return the original cells of the objects that have changed in place, now or at an earlier comparison."""
        for key in list(self._objects):
            self.compare(key)
        return list(self._changed.values())

    def compare(self, key: int) -> None:
        """Record whether the object whose handle has this id differs from its first contents."""
        if key in self._objects and key not in self._changed:
            cell, handle, contents = self._objects[key]
            try:
                now = _contents(handle)
            except ModelFault:
                now = None
            # Comparing with a lazy map would read all its entries.
            if now is not contents and (isinstance(handle, Entries) or now != contents):
                self._changed[key] = cell

    def moves(self, placed: Iterable[tuple[Cell, Any]]) -> Iterator[tuple[Cell, Cell]]:
        """Yield the old and the new cell of each of the `placed` objects that is in another cell than at first."""
        for cell, item in placed:
            if (entry := self._objects.get(id(_handle(item)))) is not None and entry[0] != cell:
                yield entry[0], cell


ACTIVE_HISTORY: ContextVar[ObjectHistory | None] = ContextVar("ACTIVE_HISTORY", default=None)


def before_write(item: Any) -> Any:
    """Return an object that may be written next. That write may undo a change, which the end of the step would miss."""
    if (history := ACTIVE_HISTORY.get()) is not None:
        history.compare(id(_handle(item)))
    return item


def _handle(item: Any) -> Any:
    """Return what stands for an object. A reference to a dataclass would keep `Builder.adopt` from converting it."""
    return getattr(item, "__dict__", item) if is_data_object(item) else item


def _contents(handle: Any) -> Any:
    """Return a shallow snapshot, which has only the identities of the objects inside."""
    if isinstance(handle, Entries):
        return handle.value()
    if isinstance(handle, set | PlainBag):
        return set(handle) if isinstance(handle, set) else list.copy(handle)
    return [part if _parts(part) is None else id(_handle(part)) for _, part in _parts(handle) or ()]


def shared_cells(placed: Iterable[tuple[Cell, Any]], constants: Collection[Any]) -> Iterator[tuple[Cell, Cell | None]]:
    """Yield the pairs of cells that hold one of the `placed` objects, with None for one of the `constants`. Raise
    ModelFault for an attribute that is no field."""
    first_cells: dict[int, Cell | None] = dict.fromkeys(map(id, constants))
    for cell, item in placed:
        if is_data_object(item):
            for name in sorted(getattr(item, "__dict__", {}).keys() - field_names(type(item))):
                raise ModelFault("range", f"{type(item).__name__} has no field {name!r}")
        first = first_cells.setdefault(id(item), cell)
        # A tuple cannot change, but the objects in it can.
        is_fixed = isinstance(item, frozenset | PlainFrozenSet) or (type(item) is tuple and not item)
        if first is not cell and not is_fixed:
            yield cell, first


def _parts(item: Any) -> list[tuple[str | None, Any]] | None:
    """Return the steps to the parts of an object, with those parts. Return None for a scalar."""
    if item is None or isinstance(item, int):
        return None
    if isinstance(item, set | frozenset | PlainBag):
        return []
    if isinstance(item, RecordObject):
        return list(vars(item).items())
    if isinstance(item, Entries):
        return [(None, part) for part in item.objects.values()]
    if is_data_object(item):
        return list(fields_of(item).items())
    if isinstance(item, list | tuple):
        return [(None, part) for part in item]
    if is_plain_mapping(item):
        return [(None, part) for part in item.values()]
    return None
