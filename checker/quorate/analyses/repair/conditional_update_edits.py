"""Compare-and-set repairs for transactions, such as `filter(id=job.id, status="new").update(...)`."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from quorate.analyses.repair.edits import Edit, EditableMethod
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.queries import ID_COLUMNS


@dataclass(frozen=True)
class _RowRead:
    """A row that a method reads: the variable that holds it, its table, and the query's conditions."""

    variable: str
    table: str
    conditions: tuple[ast.keyword, ...]


def conditional_update_edits(method: EditableMethod, tables: Mapping[str, DatabaseTable]) -> Iterator[Edit]:
    """Yield edits that add one filter to an UPDATE or DELETE. The filter either repeats a condition from an earlier
    read of the table, or checks that a column is unchanged since the method last accessed it."""
    reads = [read for node in method.nodes if isinstance(node, ast.Assign) for read in _row_reads(node, tables)]
    for node in method.nodes:
        match node:
            case ast.Call(func=ast.Attribute(value=ast.Call() as rows, attr="update" | "delete")):
                table, filters = _table_and_filters(rows, tables)
            case _:
                continue
        if not filters:
            continue
        filtered = {keyword.arg for call in filters for keyword in call.keywords}
        for read in reads:
            if read.table == table:
                same = (ast.keyword(name, _seen_value(method, read.variable, name)) for name in tables[table].columns)
                for condition in (*read.conditions, *same):
                    if condition.arg not in filtered and condition.arg not in ID_COLUMNS:
                        stricter = ast.Call(filters[0].func, filters[0].args, [*filters[0].keywords, condition])
                        yield method.edit(filters[0], "instead", ast.unparse(stricter))


def _row_reads(node: ast.Assign, tables: Mapping[str, DatabaseTable]) -> Iterator[_RowRead]:
    """Yield a `_RowRead` if the statement has the form `row = <query>.first()` or `row = <query>.get()`."""
    match node:
        case ast.Assign(
            targets=[ast.Name(id=variable)],
            value=ast.Call(func=ast.Attribute(value=rows, attr="first" | "get")) as call,
        ):
            table, filters = _table_and_filters(rows, tables)
            if table:
                conditions = [keyword for query in (*filters, call) for keyword in query.keywords]
                yield _RowRead(variable, table, tuple(conditions))


def _table_and_filters(rows: ast.expr, tables: Mapping[str, DatabaseTable]) -> tuple[str, list[ast.Call]]:
    """Return the table that a query selects from and its `filter` calls, or ("", []) for any other expression."""
    filters = []
    while isinstance(rows, ast.Call) and isinstance(rows.func, ast.Attribute):
        if rows.func.attr == "filter":
            filters.append(rows)
        rows = rows.func.value
    is_table = isinstance(rows, ast.Attribute) and rows.attr in tables
    return (rows.attr, filters) if is_table else ("", [])  # type: ignore[attr-defined]


def _seen_value(method: EditableMethod, row: str, column: str) -> ast.expr:
    """Return an expression for the value that the method wrote to a row's column, or else the value that it read."""
    for node in method.nodes:
        match node:
            case ast.Call(func=ast.Attribute(value=ast.Name(id=name), attr="update"), keywords=updates) if name == row:
                for keyword in updates:
                    if keyword.arg == column:
                        return keyword.value
    return ast.Attribute(ast.Name(row, ast.Load()), column, ast.Load())
