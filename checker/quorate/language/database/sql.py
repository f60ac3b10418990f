"""A statement of a transaction as the SQL that it stands for, so that a failure can be shown on a real server."""

from __future__ import annotations

import ast
import enum
from collections.abc import Iterable, Mapping
from typing import Any, TypeAlias

from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.query_parser import ADVISORY, TableQuery
from quorate.language.types import NodeValue

SqlPart: TypeAlias = "str | ast.expr"
"""Text, or an expression whose value stands there."""
OPERATORS: Mapping[type, str] = {
    ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=", ast.In: "IN",
    ast.NotIn: "NOT IN", ast.Add: "+", ast.Sub: "-", ast.Mult: "*", ast.Mod: "%", ast.FloorDiv: "/",
    ast.And: "AND", ast.Or: "OR",
}  # fmt: skip
LOCKS = {"wait": " FOR UPDATE", "nowait": " FOR UPDATE NOWAIT", "skip": " FOR UPDATE SKIP LOCKED"}


def sql_parts(query: TableQuery, table: DatabaseTable, *, is_mysql: bool) -> list[SqlPart]:
    """The parts of a statement; those in which `row_` or `r_` stands are about the row that it looks at."""
    where: list[SqlPart] = [] if query.where is None else [" WHERE ", *_parts(query.where)]
    columns, lock = ", ".join(["id", *table.columns]), LOCKS.get(query.lock or "", "")
    if query.table == ADVISORY and isinstance(query.where, ast.Compare):
        name = "pg_try_advisory_xact_lock" if query.lock == "skip" else "pg_advisory_xact_lock"
        return [f"SELECT {name}(", query.where.comparators[0], ")"]
    match query.does:
        case "update":
            changes = [[f"{', ' * (number > 0)}{name} = ", *_parts(value)] for number, (name, value) in _sets(query)]
            return [f"UPDATE {table.name} SET ", *(part for change in changes for part in change), *where]
        case "delete":
            return [f"DELETE FROM {table.name}", *where]
        case "create":
            values = [part for number, (_, value) in _sets(query) for part in (", ", value)]
            verb, conflict = (_on_duplicate if is_mysql else _on_conflict)(query, table)
            names = ", ".join(["id", *query.sets])
            return [f"{verb} INTO {table.name} ({names}) VALUES (", ast.Name("r_", ast.Load()), *values, f"){conflict}"]
        case "count" | "len" if not lock:
            return [f"SELECT count(*) FROM {table.name}", *where]
        case "exists":
            return [f"SELECT EXISTS (SELECT 1 FROM {table.name}", *where, ")"]
        case "rows":
            return [f"SELECT {columns} FROM {table.name}", *where, f" ORDER BY id{lock}"]
        case "len":
            return [f"SELECT id FROM {table.name}", *where, f" ORDER BY id{lock}"]
    return [f"SELECT {columns} FROM {table.name}", *where, f" ORDER BY id LIMIT 1{lock}"]


def _on_duplicate(query: TableQuery, _: DatabaseTable) -> tuple[str, str]:
    """What an INSERT of MySQL begins and ends with."""
    changes = ", ".join(f"{name} = VALUES({name})" for name in query.sets)
    return {
        "nothing": ("INSERT IGNORE", ""),
        "update": ("INSERT", f" ON DUPLICATE KEY UPDATE {changes}"),
    }.get(query.on_conflict, ("INSERT", ""))


def _on_conflict(query: TableQuery, table: DatabaseTable) -> tuple[str, str]:
    """What an INSERT of others begins and ends with."""
    if query.on_conflict != "update":
        return "INSERT", " ON CONFLICT DO NOTHING" if query.on_conflict else ""
    key = ("id",) if query.key is not None else table.unique[0] if table.unique else ()
    changes = ", ".join(f"{name} = EXCLUDED.{name}" for name in query.sets if name not in key)
    return "INSERT", f" ON CONFLICT ({', '.join(key)}) DO UPDATE SET {changes}"


def in_turn(parts: Iterable[SqlPart]) -> list[ast.expr]:
    """Texts and expressions in turn, the first a text, as the arguments of `in_sql`."""
    found: list[ast.expr] = [ast.Constant("")]
    for part in parts:
        last = found[-1]
        if isinstance(part, str) and len(found) % 2:
            assert isinstance(last, ast.Constant)
            found[-1] = ast.Constant(str(last.value) + part)
        elif isinstance(part, str):
            found.append(ast.Constant(part))
        else:
            found += [part] if len(found) % 2 else [ast.Constant(""), part]
    return found


def _sets(query: TableQuery) -> Iterable[tuple[int, tuple[str, ast.expr]]]:
    return enumerate(query.sets.items())


def _parts(node: ast.expr) -> list[SqlPart]:
    """An expression, with columns for the row that a statement looks at."""
    names = {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}
    if not names & {"row_", "r_"}:
        return [node]
    match node:
        case ast.Name():
            return ["id"]
        case ast.Attribute(_, name):
            return [name]
        case ast.UnaryOp(ast.Not(), inner):
            return ["NOT (", *_parts(inner), ")"]
        case ast.BinOp(left, operator, right):
            return ["(", *_parts(left), f" {OPERATORS[type(operator)]} ", *_parts(right), ")"]
        case ast.Compare(left, [operator], [right]):
            return [*_parts(left), f" {OPERATORS[type(operator)]} ", *_parts(right)]
        case ast.BoolOp(operator, [first, *others]):
            word = f" {OPERATORS[type(operator)]} "
            return [*_parts(first), *(part for one in others for part in (word, *_parts(one)))]
    return [ast.unparse(node)]


def literal(value: Any) -> str:
    """A value as SQL has it. A row is its number, any other node has its name."""
    match value:
        case None:
            return "NULL"
        case bool():
            return str(value).upper()
        case enum.Enum():
            return literal(value.value if isinstance(value.value, str) else value.name)
        case NodeValue():
            return str(value.index + 1) if (value._type.name or "").endswith("_id") else f"'{value!r}'"
        case str():
            return "'" + value.replace("'", "''") + "'"
        case tuple() | list() | set() | frozenset():
            return f"({', '.join(map(literal, value))})"
    return str(value)


def sql_text(parts: Iterable[Any]) -> str:
    """The statement that texts and values make, in turn: the first is a text."""
    text = "".join(part if number % 2 == 0 else literal(part) for number, part in enumerate(parts))
    for written, meant in ((" == NULL", " IS NULL"), (" != NULL", " IS NOT NULL"), (" == ", " = "), (" != ", " <> ")):
        text = text.replace(written, meant)
    return text
