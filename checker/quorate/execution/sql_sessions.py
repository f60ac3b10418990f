"""Translation of an execution into SQL sessions, one per client, that reproduce it on a real database server."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import UsageError
from quorate.language.database.build import DeclaredDatabase
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.query_parser import ADVISORY_TABLE
from quorate.language.database.sql import format_sql, sql_literal
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import BoolType, IntType, NodeType, OptionType, Type


@dataclass(frozen=True)
class SessionLine:
    """One line of a client's session: a statement ("" if there is none), and a note on its result or on the step.
    `blocks` is True if the statement does not return until the client resumes in a later step."""

    client: str
    sql: str
    note: str = ""
    blocks: bool = False


@dataclass(frozen=True)
class SqlSessions:
    """A script of interleaved sessions for the command-line client `shell`. `setup` creates the initial tables, `lines`
    run in order, and `tables` names the tables to inspect afterwards."""

    setup: tuple[str, ...]
    lines: tuple[SessionLine, ...]
    tables: tuple[str, ...]
    shell: str

    @property
    def clients(self) -> list[str]:
        """The clients that issue at least one statement, in order of appearance."""
        return list(dict.fromkeys(line.client for line in self.lines if line.sql))


def build_sessions(model: Model, initial: State, steps: Sequence[Transition]) -> SqlSessions:
    """Translate an execution into SQL sessions. Raises UsageError if the model has no database."""
    tables = _tables_in_dependency_order(model)
    if not tables:
        raise UsageError(f"{type(model).__name__} has no database", hint="use SQL output only for a model with tables")
    setup = [line for table in tables for line in _setup_statements(model, table, initial)]
    db = DeclaredDatabase(type(model)).db
    lines = _session_lines(steps, db.outside.replace("LEVEL", db.isolation).upper())
    return SqlSessions(tuple(setup), tuple(lines), tuple(table.name for table in tables), db.shell)


def _tables_in_dependency_order(model: Model) -> list[DatabaseTable]:
    """Return a model's tables in declaration order, except that a table follows those that it references."""
    bases = reversed(type(model).__mro__)
    pending = {name: table for base in bases for name, table in vars(base).get("_database", {}).items()}
    pending.pop(ADVISORY_TABLE, None)

    def visit(name: str) -> Iterator[DatabaseTable]:
        if (table := pending.pop(name, None)) is not None:
            yield from (earlier for _, target in _foreign_keys(model, table) for earlier in visit(target))
            yield table

    return [table for name in list(pending) for table in visit(name)]


def _foreign_keys(model: Model, table: DatabaseTable) -> Iterator[tuple[str, str]]:
    """Yield (column, referenced table) for each foreign key of a table."""
    rows: Any = model.variables[table.name]
    for name, kind in rows.value_type.of.fields.items():
        inner = kind.of if isinstance(kind, OptionType) else kind
        if isinstance(inner, NodeType) and _is_row_id(inner):
            yield name, str(inner.name).removesuffix("_id")


# -- table setup


def _setup_statements(model: Model, table: DatabaseTable, initial: State) -> Iterator[str]:
    rows: Any = model.variables[table.name]
    references = [f"FOREIGN KEY ({name}) REFERENCES {target} (id)" for name, target in _foreign_keys(model, table)]
    columns = [f"id {_column_type(rows.key_type)} PRIMARY KEY"]
    for name, kind in rows.value_type.of.fields.items():
        inner = kind.of if isinstance(kind, OptionType) else kind
        columns.append(f"{name} {_column_type(inner)}{'' if isinstance(kind, OptionType) else ' NOT NULL'}")
    columns += [*(f"UNIQUE ({', '.join(key)})" for key in table.unique), *references]
    yield f"CREATE TABLE {table.name} ({', '.join(columns)})"
    values = [
        ", ".join(map(sql_literal, (key, *(getattr(row, name) for name in table.columns))))
        for key, row in initial[table.name].items()
        if row is not None
    ]
    if values:
        yield f"INSERT INTO {table.name} VALUES {', '.join(f'({row})' for row in values)}"


def _column_type(kind: Type) -> str:
    match kind:
        case BoolType():
            return "boolean"
        case IntType():
            return "int"
        case NodeType() if _is_row_id(kind):
            return "int"
    # MySQL does not allow a UNIQUE constraint on a TEXT column.
    return "varchar(100)"


def _is_row_id(kind: NodeType) -> bool:
    """Return True if a node type represents the integer primary key of a table."""
    return (kind.name or "").endswith("_id")


# -- session statements


def _session_lines(steps: Sequence[Transition], session_setup: str) -> Iterator[SessionLine]:
    """Yield the interleaved lines of all clients. A statement that blocks appears only once. `session_setup` is issued
    before a client's first statement outside a transaction."""
    in_transaction, waiting, configured = set[str](), set[str](), set[str]()
    for step in steps:
        client = repr(next(iter(step.arguments.values()), ""))
        statements = [(begin, format_sql(parts)) for begin, parts in step.sql]
        if client in waiting:
            yield SessionLine(client, "", f"resumes: {_result_note(step.title)}".removesuffix(": "))
            statements = [pair for pair in statements if not pair[1].startswith("INSERT")]
        elif not statements:
            yield SessionLine(client, "", step.title or step.action)
        main_sql = None if client in waiting else next((sql for _, sql in statements if "SAVEPOINT" not in sql), None)
        waiting.discard(client)
        if "waits for" in step.title:
            waiting.add(client)
        for begin, sql in statements:
            if begin is not None and client not in in_transaction:
                in_transaction.add(client)
                yield SessionLine(client, begin.upper())
            elif session_setup and client not in in_transaction | configured:
                configured.add(client)
                yield SessionLine(client, session_setup)
            if sql in ("COMMIT", "ROLLBACK"):
                in_transaction.discard(client)
            is_main = sql is main_sql
            yield SessionLine(client, sql, _result_note(step.title) if is_main else "", is_main and client in waiting)


def _result_note(title: str) -> str:
    """Extract the statement's result, or the lock that it waits for, from a step's title."""
    start = min((title.find(mark) for mark in ("→", "waits for") if mark in title), default=len(title))
    return title[start:].removeprefix("→ ")
