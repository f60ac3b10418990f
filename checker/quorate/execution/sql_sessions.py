"""A run of a model as what its clients type into a real server, each in a session of its own."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import UsageError
from quorate.language.database.build import DeclaredDatabase
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.query_parser import ADVISORY
from quorate.language.database.sql import literal, sql_text
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import BoolType, IntType, NodeType, OptionType, Type


@dataclass(frozen=True)
class SessionLine:
    """One line of a session: a statement, or "" where there is none, and what the client is told, or does there.

    `waits` is true if its answer only comes once the client goes on.
    """

    client: str
    sql: str
    note: str = ""
    waits: bool = False


@dataclass(frozen=True)
class Sessions:
    """`setup` makes the tables as they are at first, `lines` are typed one after the other, `tables` are what to look
    at in the end. `shell` is the program into which all that is typed."""

    setup: tuple[str, ...]
    lines: tuple[SessionLine, ...]
    tables: tuple[str, ...]
    shell: str

    @property
    def clients(self) -> list[str]:
        """Those who have a session."""
        return list(dict.fromkeys(line.client for line in self.lines if line.sql))


def sessions_of(model: Model, first: State, steps: Sequence[Transition]) -> Sessions:
    """The sessions that a run stands for. Raises UsageError for a model without a database."""
    tables = _tables(type(model))
    if not tables:
        raise UsageError(f"{type(model).__name__} has no database", hint="SQL is for a model with tables")
    setup = [line for table in tables for line in _setup(model, table, first)]
    db = DeclaredDatabase(type(model)).db
    lines = _lines(steps, db.outside.replace("LEVEL", db.isolation).upper())
    return Sessions(tuple(setup), tuple(lines), tuple(table.name for table in tables), db.shell)


def _tables(model: type) -> list[DatabaseTable]:
    """The tables of a model, those first that others refer to."""
    found = {name: one for base in reversed(model.__mro__) for name, one in vars(base).get("_database", {}).items()}
    tables = [one for name, one in found.items() if name != ADVISORY]
    return sorted(
        tables, key=lambda one: any(column is other.id for column in one.columns.values() for other in tables)
    )


# -- tables


def _setup(model: Model, table: DatabaseTable, first: State) -> Iterator[str]:
    rows: Any = model.variables[table.name]
    references = []
    columns = [f"id {_column_type(rows.key_type)} PRIMARY KEY"]
    for name, kind in rows.value_type.of.fields.items():
        inner = kind.of if isinstance(kind, OptionType) else kind
        columns.append(f"{name} {_column_type(inner)}{'' if isinstance(kind, OptionType) else ' NOT NULL'}")
        if isinstance(inner, NodeType) and _is_row(inner):
            references.append(f"FOREIGN KEY ({name}) REFERENCES {str(inner.name).removesuffix('_id')} (id)")
    columns += [*(f"UNIQUE ({', '.join(key)})" for key in table.unique), *references]
    yield f"CREATE TABLE {table.name} ({', '.join(columns)})"
    values = [
        ", ".join(map(literal, (key, *(getattr(row, name) for name in table.columns))))
        for key, row in first[table.name].items()
        if row is not None
    ]
    if values:
        yield f"INSERT INTO {table.name} VALUES {', '.join(f'({one})' for one in values)}"


def _column_type(kind: Type) -> str:
    match kind:
        case BoolType():
            return "boolean"
        case IntType():
            return "int"
        case NodeType() if _is_row(kind):
            return "int"
    # MySQL has no text that is unique
    return "varchar(100)"


def _is_row(kind: NodeType) -> bool:
    """True if nodes of this type are the rows of a table, which have numbers."""
    return (kind.name or "").endswith("_id")


# -- what is typed


def _lines(steps: Sequence[Transition], outside: str) -> Iterator[SessionLine]:
    """The lines of all clients. A statement that had to wait is typed once. `outside` comes before the first statement
    outside of a transaction."""
    in_transaction, waiting, is_set = set[str](), set[str](), set[str]()
    for step in steps:
        client = repr(next(iter(step.arguments.values()), ""))
        statements = [(begins, sql_text(parts)) for begins, parts in step.sql]
        if client in waiting:
            yield SessionLine(client, "", f"goes on: {_answer(step.title)}".removesuffix(": "))
            statements = [one for one in statements if not one[1].startswith("INSERT")]
        elif not statements:
            yield SessionLine(client, "", step.title or step.action)
        asked = None if client in waiting else next((sql for _, sql in statements if "SAVEPOINT" not in sql), None)
        waiting.discard(client)
        if "waits for" in step.title:
            waiting.add(client)
        for begins, sql in statements:
            if begins is not None and client not in in_transaction:
                in_transaction.add(client)
                yield SessionLine(client, begins.upper())
            elif outside and client not in in_transaction | is_set:
                is_set.add(client)
                yield SessionLine(client, outside)
            if sql in ("COMMIT", "ROLLBACK"):
                in_transaction.discard(client)
            is_asked = sql is asked
            yield SessionLine(client, sql, _answer(step.title) if is_asked else "", is_asked and client in waiting)


def _answer(title: str) -> str:
    """What a client is told: the SQL says the rest."""
    told = min((title.find(mark) for mark in ("→", "waits for") if mark in title), default=len(title))
    return title[told:].removeprefix("→ ")
