"""The indexes that InnoDB creates implicitly: on the primary key, on unique columns and on foreign keys.

A query that fixes the value of an indexed column scans only the rows with that value. Any other query scans all rows in
id order. Where the optimizer has a choice, `index_plans` lists the alternatives.
"""

import ast
import itertools
from collections.abc import Iterator
from dataclasses import dataclass

from quorate.extensions.database.conditions import reads_row
from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.foreign_keys import as_foreign_key
from quorate.language.declarations import Declaration, Int, Members, Option
from quorate.language.node_declarations import Node


@dataclass(frozen=True)
class TableIndex:
    """A single-column index. `type` is the enumerable type of the column's values."""

    column: str
    type: Declaration
    is_unique: bool
    is_nullable: bool = False
    """True if the index may hold NULLs. They precede all values, in id order, and are never duplicates."""

    @property
    def has_key_locks(self) -> bool:
        """True for a unique secondary index, whose entries are locked separately from their rows."""
        return self.is_unique and self.column != "id"


@dataclass(frozen=True)
class IndexLookup:
    """A comparison in a WHERE clause that an index can answer."""

    index: TableIndex
    comparison: ast.Compare


@dataclass(frozen=True)
class IndexPlan:
    """A way to answer a query by scanning the index on the columns `key`."""

    key: tuple[str, ...]
    tests: list[ast.expr]
    """The conjuncts that an entry of the index decides."""
    range_tests: list[ast.expr]
    """The conjuncts on the first column, which bound the scan."""
    is_covering: bool
    """True if the query takes shared locks on the index entries alone, because it needs no other column."""


def secondary_keys(table: DatabaseTable) -> list[tuple[str, ...]]:
    """Return the columns of each secondary index."""
    references = [(column,) for column, kind in table.columns.items() if as_foreign_key(kind) is not None]
    return list(dict.fromkeys([*map(tuple, table.unique), *references]))


def index_plans(where: ast.expr, table: DatabaseTable, shared_columns: set[str] | None) -> list[IndexPlan]:
    """Return the index scans that the optimizer chooses from, or none if an equality leaves it no choice.

    `shared_columns` are the columns that the query returns, if it takes shared locks.
    """
    tests = [(test, _columns(test)) for test in _all_conjuncts(where)]
    fixed = {column for test, columns in tests for column in columns if _is_equality(test)}
    plans = []
    for key in [("id",), *secondary_keys(table)]:
        stored = {"id", *key}
        range_tests = [test for test, columns in tests if columns == {key[0]}]
        is_covering = key != ("id",) and shared_columns is not None and shared_columns | _columns(where) <= stored
        # A row that the query fixes by its id is never searched for in another index, unless that fixes it too.
        if "id" in fixed and not fixed.issuperset(key):
            continue
        # Rows are returned in id order, so only a query that returns none scans a whole secondary index.
        if range_tests or (is_covering and not shared_columns):
            plans.append(
                IndexPlan(key, [test for test, columns in tests if columns <= stored], range_tests, is_covering)
            )
    match plans:
        case [IndexPlan(_, _, [ast.Compare(ast.Name(), [ast.In()])])]:
            return []
        case [IndexPlan(key, is_covering=False)] if key[0] in fixed:
            return []
    return plans


def table_indexes(table: DatabaseTable) -> list[TableIndex]:
    """Return the indexes of a table in order of preference: primary key, unique, then non-unique."""
    unique = {key[0] for key in table.unique if len(key) == 1}
    indexes = [TableIndex("id", _enumerable_type(table.id) or table.id, is_unique=True)]
    for column, kind in table.columns.items():
        values = _enumerable_type(kind)
        if values is not None and (column in unique or as_foreign_key(kind) is not None):
            indexes.append(TableIndex(column, values, is_unique=column in unique, is_nullable=isinstance(kind, Option)))
    return sorted(indexes, key=lambda index: not index.is_unique)


def find_index_lookup(where: object, indexes: list[TableIndex]) -> IndexLookup | None:
    """Return the lookup for the first index that answers a conjunct of `where`, or None."""
    by_column = {index.column: test for index in indexes for test in _conjuncts(where) if _can_use_index(test, index)}
    return next((IndexLookup(index, by_column[index.column]) for index in indexes if index.column in by_column), None)


def find_composite_prefix(where: object, table: DatabaseTable) -> dict[str, ast.expr]:
    """Return the values to which `where` fixes the most leading columns of a multi-column unique index."""
    fixed: dict[str, ast.expr] = {}
    for test in _conjuncts(where):
        match test:
            case ast.Compare(ast.Attribute(ast.Name("row_"), column), [ast.Eq()], [value]) if not reads_row(value):
                fixed[column] = value
    prefixes = ([*itertools.takewhile(fixed.__contains__, key)] for key in table.unique if len(key) > 1)
    return {column: fixed[column] for column in max(prefixes, key=len, default=[])}


def _conjuncts(where: object) -> Iterator[ast.Compare]:
    """Return the comparisons that are top-level conjuncts of a condition."""
    return (test for test in _all_conjuncts(where) if isinstance(test, ast.Compare))


def _all_conjuncts(where: object) -> Iterator[ast.expr]:
    if isinstance(where, ast.BoolOp) and isinstance(where.op, ast.And):
        for operand in where.values:
            yield from _all_conjuncts(operand)
    elif isinstance(where, ast.expr):
        yield where


def _columns(test: ast.expr) -> set[str]:
    """Return the columns that a condition reads, including the id."""
    columns = set()
    for node in ast.walk(test):
        match node:
            case ast.Name("r_"):
                columns.add("id")
            case ast.Attribute(ast.Name("row_"), column):
                columns.add(column)
    return columns


def _is_equality(test: ast.expr) -> bool:
    match test:
        case ast.Compare(ast.Name() | ast.Attribute(), [ast.Eq()], [value]):
            return not reads_row(value)
    return False


def _can_use_index(comparison: ast.Compare, index: TableIndex) -> bool:
    match comparison:
        case ast.Compare(ast.Name("r_"), [ast.Eq() | ast.In()], _):
            return index.column == "id"
        case ast.Compare(ast.Attribute(ast.Name("row_"), column), [ast.Eq()], _):
            return index.column == column
    return False


def _enumerable_type(kind: Declaration) -> Declaration | None:
    """Return the type of a column's non-null values, or None if they cannot be enumerated."""
    reference = as_foreign_key(kind)
    inner = reference.table.id if reference is not None else kind.of if isinstance(kind, Option) else kind
    return inner if isinstance(inner, Int | Members | Node) else None
