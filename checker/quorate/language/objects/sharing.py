"""The inspection of the objects that a step leaves behind, for what saving them by value would lose."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.language.objects.builders import Entries
from quorate.language.objects.cells import Cell
from quorate.language.objects.containers import PlainBag, PlainFrozenSet
from quorate.language.types import ModelFault
from quorate.language.types.python_classes import field_names, fields_of, is_data_object
from quorate.language.types.record_objects import RecordObject


def walk_objects(variables: Mapping[str, Any]) -> Iterator[tuple[Cell, Any]]:
    """Yield each object in some variables with its cell, outermost first. Enter an object only once."""
    entered: set[int] = set()
    pending: list[tuple[Cell, Any]] = [((name,), item) for name, item in variables.items()]
    for cell, item in pending:  # the list grows
        if (parts := _parts(item)) is not None:
            yield cell, item
            if id(item) not in entered:
                entered.add(id(item))
                pending += [((*cell, step), part) for step, part in parts]


def shared_cells(variables: Mapping[str, Any]) -> Iterator[tuple[Cell, Cell]]:
    """Yield the pairs of cells that hold one object. Raise ModelFault for an attribute that is no field."""
    first_cells: dict[int, Cell] = {}
    for cell, item in walk_objects(variables):
        if is_data_object(item):
            for name in sorted(getattr(item, "__dict__", {}).keys() - field_names(type(item))):
                raise ModelFault("range", f"{type(item).__name__} has no field {name!r}")
        first = first_cells.setdefault(id(item), cell)
        if first is not cell and not isinstance(item, frozenset | PlainFrozenSet):
            yield first, cell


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
    if isinstance(item, dict | list | tuple):
        return [(None, part) for part in (item.values() if isinstance(item, dict) else item)]
    return None
