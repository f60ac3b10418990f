"""The indexes that a table has in MySQL without being asked for: its id, what is unique, and foreign keys.

A condition that names the value of one finds its rows there, and looks at no others. Any other condition looks at all
rows, in the order of their ids.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from dataclasses import dataclass

from quorate.language.database.declarations import DatabaseTable, RowReference
from quorate.language.declarations import Declaration, Int, Members, Node, Option


@dataclass(frozen=True)
class TableIndex:
    """An index of one column, whose values are of a type."""

    column: str
    type: Declaration
    is_unique: bool

    @property
    def has_keys(self) -> bool:
        """True if its values are locked apart from the rows that have them."""
        return self.is_unique and self.column != "id"


@dataclass(frozen=True)
class IndexedCondition:
    """What a condition says of an index: `compares` a value with it."""

    index: TableIndex
    compares: ast.Compare


def indexes_of(table: DatabaseTable) -> list[TableIndex]:
    """The indexes of a table, the best first."""
    unique = {key[0] for key in table.unique if len(key) == 1}
    found = [TableIndex("id", _values(table.id) or table.id, is_unique=True)]
    for column, kind in table.columns.items():
        values = _values(kind)
        if values is not None and (column in unique or _reference(kind) is not None):
            found.append(TableIndex(column, values, is_unique=column in unique))
    return sorted(found, key=lambda index: not index.is_unique)


def condition_on(where: object, indexes: list[TableIndex]) -> IndexedCondition | None:
    """The part of a condition that an index answers, if there is one."""
    parts = {index.column: part for index in indexes for part in _parts(where) if _asks_for(part, index)}
    return next((IndexedCondition(index, parts[index.column]) for index in indexes if index.column in parts), None)


def _parts(where: object) -> Iterator[ast.Compare]:
    """All that has to be true."""
    if isinstance(where, ast.BoolOp) and isinstance(where.op, ast.And):
        for part in where.values:
            yield from _parts(part)
    elif isinstance(where, ast.Compare):
        yield where


def _asks_for(part: ast.Compare, index: TableIndex) -> bool:
    match part:
        case ast.Compare(ast.Name("r_"), [ast.Eq() | ast.In()], _):
            return index.column == "id"
        case ast.Compare(ast.Attribute(ast.Name("row_"), column), [ast.Eq()], _):
            return index.column == column
    return False


def _reference(kind: Declaration) -> RowReference | None:
    inner = kind.of if isinstance(kind, Option) else kind
    return inner if isinstance(inner, RowReference) else None


def _values(kind: Declaration) -> Declaration | None:
    """The type of the values of a column, if one can go through them."""
    reference = _reference(kind)
    inner = reference.table.id if reference is not None else kind.of if isinstance(kind, Option) else kind
    return inner if isinstance(inner, Int | Members | Node) else None
