"""The inspection of the objects of a step in CPython: which it shares, changes in place or moves."""

import functools
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextvars import ContextVar
from itertools import repeat
from typing import Any

from quorate.language.code_analysis.containers import is_plain_mapping
from quorate.language.objects.builders import Entries
from quorate.language.objects.cells import Cell
from quorate.language.objects.constant_sets import ATOM_CLASSES
from quorate.language.objects.containers import PlainBag, PlainFrozenSet
from quorate.language.objects.lazy_objects import UNBUILT, LazyDict
from quorate.language.types import ModelFault
from quorate.language.types.python_classes import cached_by_class, field_names, fields_of, is_data_object
from quorate.language.types.record_objects import RecordObject


def walk_objects(variables: Mapping[str, Any]) -> Iterator[tuple[Cell, Any]]:
    """Yield each object in some variables with its cell, outermost first. Enter an object only once."""
    pending: list[tuple[Cell, Any]] = [((name,), item) for name, item in variables.items()]
    entered: set[int] = set()
    for cell, item in pending:  # the list grows
        if (parts_of := _parts_function(item)) is not None:
            yield cell, item
            if id(item) not in entered:
                entered.add(id(item))
                pending += [((*cell, step), part) for step, part in parts_of(item) if _parts_function(part)]


class ObjectHistory:
    """The objects that a step has read from the state, each with its cell and its contents at that time."""

    def __init__(self) -> None:
        self._objects: dict[int, tuple[Cell, Any, Any]] = {}
        self._changed: dict[int, Cell] = {}

    def note(self, cell: Cell, built: Any) -> None:
        """Record an object that has just been built from the state, and the objects in it."""
        parts_of = _parts_function(built)
        # An empty tuple is the same object everywhere.
        if parts_of is None or (type(built) is tuple and not built):
            return
        handle = _handle(built)
        is_lazy = type(handle) is LazyDict
        contents = [UNBUILT] * len(handle) if is_lazy else _contents(handle)
        self._objects[id(handle)] = cell, handle, contents
        if is_lazy:
            handle.on_build = functools.partial(self._note_part, cell, contents, handle is not built)
            return
        for step, part in parts_of(built):
            self.note((*cell, step), part)

    def _note_part(self, cell: Cell, contents: list[Any], is_field: bool, key: Any, position: int, part: Any) -> None:
        """Record a part that a lazy object has just built, as if it had been there from the start."""
        contents[position] = _identity(part)
        if contents[position] is not part:
            self.note((*cell, key if is_field else None), part)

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
            if now is not contents and (type(handle) is Entries or now != contents):
                self._changed[key] = cell

    def moves(self, placed: Iterable[tuple[Cell, Any]]) -> Iterator[tuple[Cell, Cell]]:
        """Yield the old and the new cell of each of the `placed` objects that is in another cell than at first."""
        for cell, item in placed:
            if (entry := self._objects.get(id(_handle(item)))) is not None and entry[0] != cell:
                yield entry[0], cell


ACTIVE_HISTORY: ContextVar[ObjectHistory | None] = ContextVar("ACTIVE_HISTORY", default=None)


def before_write(item: Any) -> Any:
    """Return an object that may be written next. That write may undo a change, which the end of the step would miss."""
    if (history := ACTIVE_HISTORY.get()) is not None and _parts_function(item):
        history.compare(id(_handle(item)))
    return item


def _handle(item: Any) -> Any:
    """Return what stands for an object. A reference to a dataclass would keep `Builder.adopt` from converting it."""
    return item.__dict__ if _is_record_with_dict(item) else item


@cached_by_class
def _is_record_with_dict(item: Any) -> bool:
    return (is_data_object(item) or isinstance(item, RecordObject)) and hasattr(item, "__dict__")


def _contents(handle: Any) -> Any:
    """Return a shallow snapshot, which has only the identities of the objects inside."""
    parts_of = _parts_function(handle)
    if parts_of is _no_parts:
        return list.copy(handle) if isinstance(handle, PlainBag) else set(handle)
    if type(handle) is Entries:
        return handle.value()
    return [part if type(part) in ATOM_CLASSES or part is UNBUILT else _identity(part) for _, part in parts_of(handle)]


def _identity(part: Any) -> Any:
    return part if _parts_function(part) is None else id(_handle(part))


def shared_cells(placed: Iterable[tuple[Cell, Any]], constants: Collection[Any]) -> Iterator[tuple[Cell, Cell | None]]:
    """Yield the pairs of cells that hold one of the `placed` objects, with None for one of the `constants`. Raise
    ModelFault for an attribute that is no field."""
    first_cells: dict[int, Cell | None] = dict.fromkeys(map(id, constants))
    for cell, item in placed:
        if is_data_object(item):
            for name in sorted(getattr(item, "__dict__", {}).keys() - field_names(item.__class__)):
                raise ModelFault("range", f"{type(item).__name__} has no field {name!r}")
        first = first_cells.setdefault(id(item), cell)
        if first is cell:
            continue
        # A tuple cannot change, but the objects in it can.
        is_fixed = isinstance(item, frozenset | PlainFrozenSet) or (type(item) is tuple and not item)
        if not is_fixed:
            yield cell, first


@cached_by_class
def _parts_function(item: Any) -> Any:
    """Return the function that lists the steps to an object's parts, with those parts. Return None for a scalar.

    No such function builds a part of a lazy object.
    """
    if isinstance(item, set | frozenset | PlainBag):
        return _no_parts
    if isinstance(item, Entries):
        return lambda entries: zip(repeat(None), entries.objects.values())
    if isinstance(item, RecordObject) or is_data_object(item):
        return _fields
    if isinstance(item, list | tuple):
        return lambda items: zip(repeat(None), items)
    if type(item) is LazyDict:
        return lambda entries: zip(repeat(None), dict.values(entries))
    return (lambda entries: zip(repeat(None), entries.values())) if is_plain_mapping(item) else None


def _no_parts(_: Any) -> tuple[()]:
    return ()


def _fields(record: Any) -> Iterable[tuple[str, Any]]:
    stored = getattr(record, "__dict__", None)
    if type(stored) is LazyDict or isinstance(record, RecordObject):
        return dict.items(vars(record))
    return fields_of(record).items()
