"""A transaction that asks again when it writes: `filter(id=job.id, status="new").update(...)`."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from quorate.analyses.repair.edits import Edit, MethodText
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.query_parser import IDS


@dataclass(frozen=True)
class _RowRead:
    """A row that a method reads: its name there, its table, and what was asked of it."""

    row: str
    table: str
    asked: tuple[ast.keyword, ...]


def asking_again(method: MethodText, tables: Mapping[str, DatabaseTable]) -> Iterator[Edit]:
    """An UPDATE or DELETE asks for what was asked when a row was read, or for a column as it was then."""
    reads = [one for node in method.nodes if isinstance(node, ast.Assign) for one in _read_by(node, tables)]
    for node in method.nodes:
        match node:
            case ast.Call(func=ast.Attribute(value=ast.Call() as rows, attr="update" | "delete")):
                table, filters = _chosen(rows, tables)
            case _:
                continue
        if not filters:
            continue
        known = {one.arg for each in filters for one in each.keywords}
        for read in reads:
            if read.table == table:
                was = (ast.keyword(name, _as_it_was(method, read.row, name)) for name in tables[table].columns)
                for one in (*read.asked, *was):
                    if one.arg not in known and one.arg not in IDS:
                        again = ast.Call(filters[0].func, filters[0].args, [*filters[0].keywords, one])
                        yield method.edit(filters[0], "instead", ast.unparse(again))


def _read_by(node: ast.Assign, tables: Mapping[str, DatabaseTable]) -> Iterator[_RowRead]:
    """The row that a statement reads, if it does."""
    match node:
        case ast.Assign(
            targets=[ast.Name(id=row)], value=ast.Call(func=ast.Attribute(value=rows, attr="first" | "get")) as call
        ):
            table, filters = _chosen(rows, tables)
            if table:
                asked = [one for each in (*filters, call) for one in each.keywords]
                yield _RowRead(row, table, tuple(asked))


def _chosen(rows: ast.expr, tables: Mapping[str, DatabaseTable]) -> tuple[str, list[ast.Call]]:
    """The table that an expression chooses rows of, and its calls of `filter`; no table if it is something else."""
    filters = []
    while isinstance(rows, ast.Call) and isinstance(rows.func, ast.Attribute):
        if rows.func.attr == "filter":
            filters.append(rows)
        rows = rows.func.value
    is_table = isinstance(rows, ast.Attribute) and rows.attr in tables
    return (rows.attr, filters) if is_table else ("", [])  # type: ignore[attr-defined]


def _as_it_was(method: MethodText, row: str, column: str) -> ast.expr:
    """What a method knows of a column of a row that it has read: what it has set it to since, or what it read."""
    for node in method.nodes:
        match node:
            case ast.Call(func=ast.Attribute(value=ast.Name(id=name), attr="update"), keywords=new) if name == row:
                for one in new:
                    if one.arg == column:
                        return one.value
    return ast.Attribute(ast.Name(row, ast.Load()), column, ast.Load())
