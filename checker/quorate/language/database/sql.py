"""Rendering of queries as SQL, so that a counterexample can be replayed on a real database server."""

from __future__ import annotations

import ast
import enum
from collections.abc import Iterable, Mapping
from typing import Any, TypeAlias

from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.query_parser import ADVISORY_TABLE, TableQuery
from quorate.language.types import NodeValue

SqlPart: TypeAlias = "str | ast.expr"
"""SQL text, or an expression whose runtime value is inserted as a literal."""
OPERATORS: Mapping[type, str] = {
    ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=", ast.In: "IN",
    ast.NotIn: "NOT IN", ast.Add: "+", ast.Sub: "-", ast.Mult: "*", ast.Mod: "%", ast.FloorDiv: "/",
    ast.And: "AND", ast.Or: "OR",
}  # fmt: skip
LOCK_CLAUSES = {"wait": " FOR UPDATE", "nowait": " FOR UPDATE NOWAIT", "skip": " FOR UPDATE SKIP LOCKED"}


def sql_parts(query: TableQuery, table: DatabaseTable, *, is_mysql: bool) -> list[SqlPart]:
    """Return the SQL of a query as a list of text fragments and value expressions."""
    where: list[SqlPart] = [] if query.where is None else [" WHERE ", *_to_sql(query.where)]
    columns, lock = ", ".join(["id", *table.columns]), LOCK_CLAUSES.get(query.lock or "", "")
    if query.table == ADVISORY_TABLE and isinstance(query.where, ast.Compare):
        name = "pg_try_advisory_xact_lock" if query.lock == "skip" else "pg_advisory_xact_lock"
        return [f"SELECT {name}(", query.where.comparators[0], ")"]
    match query.op:
        case "update":
            assignments = enumerate(query.values.items())
            changes = [[f"{', ' * (i > 0)}{name} = ", *_to_sql(value)] for i, (name, value) in assignments]
            return [f"UPDATE {table.name} SET ", *(part for change in changes for part in change), *where]
        case "delete":
            return [f"DELETE FROM {table.name}", *where]
        case "create":
            values = [part for value in query.values.values() for part in (", ", value)]
            verb, conflict = (_mysql_insert_clauses if is_mysql else _postgres_insert_clauses)(query, table)
            names = ", ".join(["id", *query.values])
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


def _mysql_insert_clauses(query: TableQuery, _: DatabaseTable) -> tuple[str, str]:
    """Return the verb and the conflict clause of an INSERT in MySQL."""
    changes = ", ".join(f"{name} = VALUES({name})" for name in query.values)
    return {
        "nothing": ("INSERT IGNORE", ""),
        "update": ("INSERT", f" ON DUPLICATE KEY UPDATE {changes}"),
    }.get(query.on_conflict, ("INSERT", ""))


def _postgres_insert_clauses(query: TableQuery, table: DatabaseTable) -> tuple[str, str]:
    """Return the verb and the conflict clause of an INSERT in PostgreSQL and SQLite."""
    if query.on_conflict != "update":
        return "INSERT", " ON CONFLICT DO NOTHING" if query.on_conflict else ""
    key = ("id",) if query.key is not None else table.unique[0] if table.unique else ()
    changes = ", ".join(f"{name} = EXCLUDED.{name}" for name in query.values if name not in key)
    return "INSERT", f" ON CONFLICT ({', '.join(key)}) DO UPDATE SET {changes}"


def alternate_parts(parts: Iterable[SqlPart]) -> list[ast.expr]:
    """Return the arguments of `record_sql`: strings and expressions in strict alternation, starting with a string."""
    arguments: list[ast.expr] = [ast.Constant("")]
    for part in parts:
        last = arguments[-1]
        if isinstance(part, str) and len(arguments) % 2:
            assert isinstance(last, ast.Constant)
            arguments[-1] = ast.Constant(str(last.value) + part)
        elif isinstance(part, str):
            arguments.append(ast.Constant(part))
        else:
            arguments += [part] if len(arguments) % 2 else [ast.Constant(""), part]
    return arguments


def _to_sql(node: ast.expr) -> list[SqlPart]:
    """Translate an expression to SQL parts. Subexpressions that do not mention the current row remain Python."""
    names = {child.id for child in ast.walk(node) if isinstance(child, ast.Name)}
    if not names & {"row_", "r_"}:
        return [node]
    match node:
        case ast.Name():
            return ["id"]
        case ast.Attribute(_, name):
            return [name]
        case ast.UnaryOp(ast.Not(), inner):
            return ["NOT (", *_to_sql(inner), ")"]
        case ast.BinOp(left, operator, right):
            return ["(", *_to_sql(left), f" {OPERATORS[type(operator)]} ", *_to_sql(right), ")"]
        case ast.Compare(left, [operator], [right]):
            return [*_to_sql(left), f" {OPERATORS[type(operator)]} ", *_to_sql(right)]
        case ast.BoolOp(operator, [first, *others]):
            separator = f" {OPERATORS[type(operator)]} "
            return [*_to_sql(first), *(part for operand in others for part in (separator, *_to_sql(operand)))]
    return [ast.unparse(node)]


def sql_literal(value: Any) -> str:
    """Format a value as an SQL literal. A row id becomes its 1-based number, and any other node its quoted name."""
    match value:
        case None:
            return "NULL"
        case bool():
            return str(value).upper()
        case enum.Enum():
            return sql_literal(value.value if isinstance(value.value, str) else value.name)
        case NodeValue():
            return str(value.index + 1) if (value._type.name or "").endswith("_id") else f"'{value!r}'"
        case str():
            return "'" + value.replace("'", "''") + "'"
        case tuple() | list() | set() | frozenset():
            return f"({', '.join(map(sql_literal, value))})"
    return str(value)


def format_sql(parts: Iterable[Any]) -> str:
    """Join alternating SQL text and values, starting with text, into one statement."""
    text = "".join(part if index % 2 == 0 else sql_literal(part) for index, part in enumerate(parts))
    for python, sql in ((" == NULL", " IS NULL"), (" != NULL", " IS NOT NULL"), (" == ", " = "), (" != ", " <> ")):
        text = text.replace(python, sql)
    return text
