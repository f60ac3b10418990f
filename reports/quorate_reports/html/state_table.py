"""Layout of a state as HTML tables. Maps with the same keys share a table, with one column per key.

Changes from the previous state are marked, down to the individual elements of collections.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from quorate.data.trace import Data
from quorate_reports.text.values import format_value, printable

MAX_KEY_COLUMNS = 9
"""A map with more keys is shown in a single cell instead of in columns."""
MAX_INLINE_LENGTH = 44
"""A collection with more characters is listed one element per line."""


@dataclass(frozen=True)
class CellItem:
    """An element of a listed collection, marked as unchanged, added or removed since the previous state."""

    text: str
    mark: Literal["same", "new", "gone"] = "same"


@dataclass(frozen=True)
class ValueCell:
    """A formatted value. `old` is the previous value if it changed; a long collection also has `items`."""

    text: str
    old: str | None = None
    items: tuple[CellItem, ...] = ()


@dataclass(frozen=True)
class VariableRow:
    """A state variable's row: a single cell, or one cell for each key of its table."""

    variable: str
    cells: tuple[ValueCell, ...]
    changed: bool


@dataclass(frozen=True)
class StateTable:
    """A table of map variables that share `keys`, or of single-cell rows if `keys` is empty."""

    keys: tuple[str, ...]
    rows: tuple[VariableRow, ...]


def build_state_tables(state: Mapping[str, Data], before: Mapping[str, Data] | None = None) -> tuple[StateTable, ...]:
    """Lay out a state as tables, marking the values that differ from `before`."""
    rows: dict[tuple[str, ...], list[VariableRow]] = {}
    for name, value in state.items():
        keys = _column_keys(value)
        old = value if before is None else before.get(name)
        rows.setdefault(keys, []).append(_build_row(name, value, old, keys))
    return tuple(StateTable(keys, tuple(group)) for keys, group in rows.items())


def _column_keys(value: Data) -> tuple[str, ...]:
    """Return the keys of a small map with scalar keys as column headings, or () for any other value."""
    match value:
        case {"#map": [_, _, *_] as pairs} if len(pairs) <= MAX_KEY_COLUMNS:
            are_scalar = not any(isinstance(key, dict | list) for key, _ in pairs)
            return tuple(format_value(key) for key, _ in pairs) if are_scalar else ()
    return ()


def _build_row(name: str, value: Data, old: Data, keys: tuple[str, ...]) -> VariableRow:
    if keys:
        prior = {format_value(key): item for key, item in old["#map"]} if _column_keys(old) == keys else {}
        cells = tuple(
            _build_cell(item, prior.get(format_value(key), item) if prior else item) for key, item in value["#map"]
        )
    else:
        cells = (_build_cell(value, old),)
    return VariableRow(printable(name), cells, value != old)


def _build_cell(value: Data, old: Data) -> ValueCell:
    text = format_value(value)
    changed = value != old
    items = _diff_items(value, old if changed else value) if len(text) > MAX_INLINE_LENGTH else ()
    return ValueCell(text, format_value(old) if changed else None, items)


def _diff_items(value: Data, old: Data) -> tuple[CellItem, ...]:
    """Return a collection's elements with additions marked, followed by the elements removed since `old`."""
    current, previous = _format_elements(value), _format_elements(old)
    items = []
    for text in current:
        if text in previous:
            previous.remove(text)
            items.append(CellItem(text))
        else:
            items.append(CellItem(text, "new"))
    return (*items, *(CellItem(text, "gone") for text in previous))


def _format_elements(value: Data) -> list[str]:
    match value:
        case {"#map": list(pairs)}:
            return [f"{format_value(key)}: {format_value(item)}" for key, item in pairs]
        case {"#set": list(items)} | {"#bag": list(items)} | list(items):
            return [format_value(item) for item in items]
        case {"tag": _, "value": _}:
            return []
        case dict():
            return [f"{printable(key)}: {format_value(item)}" for key, item in value.items()]
    return []
