"""Translation of an execution into SQL sessions, one per client, that reproduce it on a real database server."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from quorate.data.errors import UsageError
from quorate.extensions.database.build import DeclaredDatabase
from quorate.extensions.database.deadlock_victims import (
    client_of,
    closes_cycle,
    is_deadlock_victim,
    let_victims_close_cycles,
)
from quorate.extensions.database.declarations import Database, DatabaseTable, MySQL, Postgres, SQLite
from quorate.extensions.database.foreign_keys import ForeignKeys
from quorate.extensions.database.program_points import ServerChoice
from quorate.extensions.database.queries import ADVISORY_TABLE
from quorate.extensions.database.sql import INNODB_SHARE_MODE, format_sql, quote_identifier, sql_literal
from quorate.extensions.database.step_outcome import step_outcome
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import explain_lock_cycle, step_label
from quorate.language.types import BoolType, IntType, NodeType, OptionType, Type

CAVEATS: dict[ServerChoice, str] = {
    "row order": (
        "This execution depends on the order in which an UPDATE or DELETE visits its rows. That order depends on "
        "the query plan and on earlier updates, so the server may choose another."
    ),
    "abort": (
        "This execution depends on a possible serialization failure. Whether the server raises it depends on its "
        "query plans and on which rows share a page, so the script rolls back in place of the failing statement."
    ),
    "locking": (
        "This execution depends on which rows and gaps InnoDB locks. That depends on the query plan and on when "
        "deleted rows are purged, so the server may lock others."
    ),
    "delay": (
        "This execution depends on a possible delay between the write of a row and its unique check. It needs "
        "statements that run at the same moment, so the script may not reproduce it."
    ),
    "deadlock": (
        "This execution depends on a possible deadlock. The server waits for the holders of a shared lock one at "
        "a time, so it may detect the deadlock only after another holder ends."
    ),
}
"""The warning in a script whose execution depends on each choice of the server."""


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
    run in order, and `tables` has the quoted names of the tables to inspect afterwards. `caveats` describe the server's
    choices on which the outcome depends."""

    setup: tuple[str, ...]
    lines: tuple[SessionLine, ...]
    tables: tuple[str, ...]
    shell: str
    caveats: tuple[str, ...] = ()

    @property
    def clients(self) -> list[str]:
        """The clients that issue at least one statement, in order of appearance."""
        return list(dict.fromkeys(line.client for line in self.lines if line.sql))


def build_sessions(model: Model, initial: State, steps: Sequence[Transition]) -> SqlSessions:
    """Translate an execution into SQL sessions. Raises UsageError if the model has no database."""
    schema = DeclaredDatabase(type(model))
    db, references = schema.db, ForeignKeys(schema.tables, schema.db)
    tables = _tables_in_dependency_order(schema, references)
    if not tables:
        raise UsageError(f"{type(model).__name__} has no database", hint="use SQL output only for a model with tables")
    setup = [line for table in tables for line in _setup_statements(model, db, table, references, initial)]
    on_connect: tuple[str, ...] = ()
    if isinstance(db, SQLite):
        setup.insert(0, "PRAGMA journal_mode = WAL")
        on_connect = f"PRAGMA foreign_keys = {'ON' if db.foreign_keys else 'OFF'}", "PRAGMA busy_timeout = 3600000"
    if isinstance(db, Postgres):
        steps = let_victims_close_cycles(model, initial, steps)
    lines = list(_session_lines(model, steps, db.outside.replace("LEVEL", db.isolation).upper()))
    if db.shell == "mysql":
        # MySQL accepts NOWAIT and SKIP LOCKED only after FOR SHARE, which MariaDB lacks.
        lines = [replace(line, sql=line.sql.replace(f"{INNODB_SHARE_MODE} ", " FOR SHARE ")) for line in lines]
    clients = dict.fromkeys(line.client for line in lines if line.sql)
    lines[:0] = [SessionLine(client, sql) for client in clients for sql in on_connect]
    names = tuple(quote_identifier(table.name, is_mysql=isinstance(db, MySQL)) for table in tables)
    return SqlSessions(tuple(setup), tuple(lines), names, db.shell, tuple(_caveats(model, db, steps)))


def _caveats(model: Model, db: Database, steps: Sequence[Transition]) -> Iterator[str]:
    """Yield a sentence for each choice of the server on which the execution depends."""
    choices = {choice for step in steps for choice in step_outcome(step).choices}
    yield from (caveat for choice, caveat in CAVEATS.items() if choice in choices)
    victims = [index for index, step in enumerate(steps) if is_deadlock_victim(step)]
    ends_in_deadlock = (
        bool(steps) and steps[-1].state is not None and explain_lock_cycle(model._interpreter.at(steps[-1].state))
    )
    if not victims and not ends_in_deadlock:
        return
    if not isinstance(db, Postgres):
        yield "InnoDB chooses the victim of a deadlock by transaction size, and may abort either client."
    elif all(closes_cycle(steps, index) for index in victims):
        yield (
            "Pause for deadlock_timeout (1 s) after each statement that waits. PostgreSQL then aborts the client whose "
            "statement completes the deadlock."
        )
    else:
        yield (
            "This execution depends on the choice of the deadlock's victim. PostgreSQL aborts the client that waited "
            "first only if the deadlock is complete within that client's deadlock_timeout (1 s)."
        )


def _tables_in_dependency_order(schema: DeclaredDatabase, references: ForeignKeys) -> list[DatabaseTable]:
    """Return a model's tables in declaration order, except that a table follows those that it references."""
    pending = {name: table for name, table in schema.tables.items() if name != ADVISORY_TABLE}

    def visit(name: str) -> Iterator[DatabaseTable]:
        if (table := pending.pop(name, None)) is not None:
            yield from (earlier for _, target in references.parents(name) for earlier in visit(target))
            yield table

    return [table for name in list(pending) for table in visit(name)]


# -- table setup


def _setup_statements(
    model: Model, db: Database, table: DatabaseTable, references: ForeignKeys, initial: State
) -> Iterator[str]:
    quote = partial(quote_identifier, is_mysql=isinstance(db, MySQL))
    rows: Any = model._meta.variables[table.name]
    columns = [f"id {_column_type(rows.key_type)} PRIMARY KEY"]
    for name, kind in rows.value_type.of.fields.items():
        inner = kind.of if isinstance(kind, OptionType) else kind
        columns.append(f"{quote(name)} {_column_type(inner)}{'' if isinstance(kind, OptionType) else ' NOT NULL'}")
    columns += [f"UNIQUE ({', '.join(map(quote, key))})" for key in table.unique]
    timing = " DEFERRABLE INITIALLY DEFERRED" if db.deferred else ""
    for name, target in references.parents(table.name):
        columns.append(f"FOREIGN KEY ({quote(name)}) REFERENCES {quote(target)} (id){timing}")
    yield f"CREATE TABLE {quote(table.name)} ({', '.join(columns)})"
    values = [
        ", ".join(map(sql_literal, (key, *(getattr(row, name) for name in table.columns))))
        for key, row in initial[table.name].items()
        if row is not None
    ]
    if values:
        yield f"INSERT INTO {quote(table.name)} VALUES {', '.join(f'({row})' for row in values)}"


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


def _session_lines(model: Model, steps: Sequence[Transition], session_setup: str) -> Iterator[SessionLine]:
    """Yield the interleaved lines of all clients. A statement that blocks appears only once. `session_setup` is issued
    before a client's first statement outside a transaction."""
    in_transaction, configured = set[str](), set[str]()
    waiting: dict[str, str | None] = {}
    for step in steps:
        client = client_of(step)
        outcome = step_outcome(step)
        # A choice of the server is marked before the result, so such a step needs its whole title.
        note = step.title if outcome.choices else outcome.result
        statements = [(begin, format_sql(parts)) for begin, parts in step.sql]
        blocked = waiting.get(client)
        if client in waiting:
            yield SessionLine(client, "", f"resumes: {note}".removesuffix(": "))
            statements = [pair for pair in statements if not pair[1].startswith("INSERT") and pair[1] != blocked]
        elif outcome.is_commit and (None, "COMMIT") not in statements:
            # The step of a COMMIT that waits or fails records only its consequences.
            statements.insert(0, (None, "COMMIT"))
        elif not statements:
            yield SessionLine(client, "", step.title or step_label(model, step.action))
        main_sql = None if client in waiting else next((sql for _, sql in statements if "SAVEPOINT" not in sql), None)
        waiting.pop(client, None)
        if outcome.wait is not None:
            waiting[client] = main_sql or blocked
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
            yield SessionLine(client, sql, note if is_main else "", is_main and client in waiting)
