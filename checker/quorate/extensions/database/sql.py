"""Rendering of queries as SQL, so that a counterexample can be replayed on a real database server."""

import ast
import enum
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.queries import ADVISORY_TABLE, TableQuery
from quorate.language.declarations import Option
from quorate.language.types import NodeValue

type SqlPart = str | ast.expr
"""SQL text, or an expression whose runtime value is inserted as a literal."""
OPERATORS: Mapping[type, str] = {
    ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=", ast.In: "IN",
    ast.NotIn: "NOT IN", ast.Add: "+", ast.Sub: "-", ast.Mult: "*", ast.Mod: "%", ast.FloorDiv: "/",
    ast.And: "AND", ast.Or: "OR", ast.Is: "==", ast.IsNot: "!=",
}  # fmt: skip
LOCK_MODES = {"update": " FOR UPDATE", "no_key": " FOR NO KEY UPDATE", "share": " FOR SHARE"}
WAIT_POLICIES = {"wait": "", "nowait": " NOWAIT", "skip": " SKIP LOCKED"}
INNODB_SHARE_MODE = " LOCK IN SHARE MODE"
"""The spelling of FOR SHARE that both MySQL and MariaDB accept."""


def quote_identifier(name: str, *, is_mysql: bool) -> str:
    """Quote a table or column name, which may be a reserved word such as `user` or `order`."""
    return f"`{name}`" if is_mysql else f'"{name}"'


def sql_parts(query: TableQuery, table: DatabaseTable, *, is_mysql: bool) -> list[SqlPart]:
    """Return the SQL of a query as a list of text fragments and value expressions."""
    if query.table == ADVISORY_TABLE and isinstance(query.where, ast.Compare):
        return [f"SELECT {_advisory_function(query)}(", query.where.comparators[0], ")"]
    writer = _SqlWriter(table, is_mysql)
    where: list[SqlPart] = [] if query.where is None else [" WHERE ", *writer.expression(query.where)]
    name, columns = writer.quote(table.name), ", ".join(["id", *map(writer.quote, table.columns)])
    lock = writer.lock_clause(query)
    match query.op:
        case "update":
            changes = [
                [f"{', ' * (i > 0)}{writer.quote(column)} = ", *writer.expression(value)]
                for i, (column, value) in enumerate(query.values.items())
            ]
            return [f"UPDATE {name} SET ", *(part for change in changes for part in change), *where]
        case "delete":
            return [f"DELETE FROM {name}", *where]
        case "create":
            values = [part for value in query.values.values() for part in (", ", value)]
            verb, conflict = writer.insert_clauses(query)
            names = ", ".join(["id", *map(writer.quote, query.values)])
            return [f"{verb} INTO {name} ({names}) VALUES (", ast.Name("r_", ast.Load()), *values, f"){conflict}"]
        case "count" | "len" if not lock:
            return [f"SELECT count(*) FROM {name}", *where]
        case "exists" if not lock:
            return [f"SELECT EXISTS (SELECT 1 FROM {name}", *where, ")"]
        case "exists":
            return [f"SELECT 1 FROM {name}", *where, f" ORDER BY id LIMIT 1{lock}"]
        case "rows":
            return [f"SELECT {columns} FROM {name}", *where, f" ORDER BY id{lock}"]
        case "len":
            return [f"SELECT id FROM {name}", *where, f" ORDER BY id{lock}"]
    return [f"SELECT {columns} FROM {name}", *where, f" ORDER BY id LIMIT 1{lock}"]


def _advisory_function(query: TableQuery) -> str:
    if query.session == "unlock":
        return "pg_advisory_unlock"
    return f"pg_{'try_' * (query.lock == 'skip')}advisory_{'' if query.session else 'xact_'}lock"


@dataclass(frozen=True)
class _SqlWriter:
    """A writer of the clauses and expressions of a statement on `table`."""

    table: DatabaseTable
    is_mysql: bool

    def quote(self, name: str) -> str:
        return quote_identifier(name, is_mysql=self.is_mysql)

    def lock_clause(self, query: TableQuery) -> str:
        if query.lock not in WAIT_POLICIES:
            return ""
        mode = INNODB_SHARE_MODE if self.is_mysql and query.strength == "share" else LOCK_MODES[query.strength]
        return mode + WAIT_POLICIES[query.lock]

    def insert_clauses(self, query: TableQuery) -> tuple[str, str]:
        """Return the verb and the conflict clause of an INSERT."""
        if not query.on_conflict:
            return "INSERT", ""
        if query.on_conflict == "nothing":
            return ("INSERT IGNORE", "") if self.is_mysql else ("INSERT", " ON CONFLICT DO NOTHING")
        columns = [*map(self.quote, query.values)]
        if self.is_mysql:
            return "INSERT", f" ON DUPLICATE KEY UPDATE {', '.join(f'{name} = VALUES({name})' for name in columns)}"
        key = [*map(self.quote, self.table.unique[0])] if query.key is None and self.table.unique else ["id"]
        # SET needs at least one column.
        updated = [name for name in columns if name not in key] or key
        changes = ", ".join(f"{name} = EXCLUDED.{name}" for name in updated)
        return "INSERT", f" ON CONFLICT ({', '.join(key)}) DO UPDATE SET {changes}"

    def expression(self, node: ast.expr) -> list[SqlPart]:
        """Translate an expression to SQL parts. Subexpressions that do not mention the current row remain Python."""
        if not any(isinstance(child, ast.Name) and child.id in ("row_", "r_") for child in ast.walk(node)):
            return [node]
        sql = self.expression
        match node:
            case ast.Name():
                return ["id"]
            case ast.Attribute(_, name):
                return [self.quote(name)]
            case ast.UnaryOp(ast.Not(), inner):
                # The model's conditions are two-valued, whereas NOT of a comparison with NULL is still unknown.
                return ["(", *sql(inner), ") IS NOT TRUE"] if self._may_be_null(inner) else ["NOT (", *sql(inner), ")"]
            case ast.UnaryOp(ast.USub(), inner):
                return ["-(", *sql(inner), ")"]
            case ast.BinOp(left, operator, right):
                symbol = "DIV" if self.is_mysql and isinstance(operator, ast.FloorDiv) else OPERATORS[type(operator)]
                return ["(", *sql(left), f" {symbol} ", *sql(right), ")"]
            case ast.Compare(left, [operator], [right]):
                return [*sql(left), f" {OPERATORS[type(operator)]} ", *sql(right)]
            case ast.BoolOp(operator, operands):
                parts = _join(f" {OPERATORS[type(operator)]} ", map(sql, operands))
                return ["(", *parts, ")"] if isinstance(operator, ast.Or) else parts
            case ast.Tuple(items) | ast.List(items) | ast.Set(items):
                return ["(", *_join(", ", map(sql, items)), ")"]
            case ast.IfExp(test, then, otherwise):
                return ["CASE WHEN ", *sql(test), " THEN ", *sql(then), " ELSE ", *sql(otherwise), " END"]
        return [ast.unparse(node)]

    def _may_be_null(self, node: ast.expr) -> bool:
        columns = (self.table.columns.get(child.attr) for child in ast.walk(node) if isinstance(child, ast.Attribute))
        return any(isinstance(column, Option) for column in columns)


def _join(separator: str, operands: Iterable[list[SqlPart]]) -> list[SqlPart]:
    return [part for operand in operands for part in (separator, *operand)][1:]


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
            return f"({', '.join(map(sql_literal, value)) or 'NULL'})"
    return str(value)


def format_sql(parts: Iterable[Any]) -> str:
    """Join alternating SQL text and values, starting with text, into one statement."""
    text = "".join(part if index % 2 == 0 else sql_literal(part) for index, part in enumerate(parts))
    for python, sql in ((" == NULL", " IS NULL"), (" != NULL", " IS NOT NULL"), (" == ", " = "), (" != ", " <> ")):
        text = text.replace(python, sql)
    # PostgreSQL's advisory locks have integer keys.
    return re.sub(r"^(SELECT pg_\w*advisory\w*)\(('.*')\)$", r"\1(hashtext(\2))", text)
