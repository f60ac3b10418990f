"""The state variables of a database model: committed tables, uncommitted writes, locks and per-client locals."""

import enum
from collections.abc import Iterable, Iterator
from typing import Any

from quorate.extensions.database import innodb_uncertainty
from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.foreign_keys import ForeignKeys
from quorate.extensions.database.innodb_indexes import table_indexes
from quorate.extensions.database.program_points import IDLE
from quorate.extensions.database.queries import ADVISORY_TABLE, LiveLocal
from quorate.extensions.database.shared_locks import MAX_SESSION_DEPTH
from quorate.extensions.database.transactions import DatabaseTraits
from quorate.language.collections import Map, Set
from quorate.language.declarations import Bool, Declaration, Int, Members, Option, Record
from quorate.language.reserved_names import error_at


class DatabaseVariables:
    """A builder that declares the database state variables on a model class. `client` is the type of the clients."""

    def __init__(self, model: type, client: Declaration, references: ForeignKeys, traits: DatabaseTraits) -> None:
        self.model, self.client, self.references, self.traits = model, client, references, traits
        self.tables: dict[str, DatabaseTable] = {}

    def declare_clients(self, points: Iterable[str]) -> None:
        """Declare each client's program counter, the client it waits for, and its isolation state."""
        self.declare("_Client", self.client)
        labels = [IDLE, *(label for point in points for label in (point, f"{point}_waits"))]
        pc_type = enum.Enum("_Place", {label: number for number, label in enumerate(labels)})  # type: ignore[misc]
        self.declare("_Place", pc_type)
        self.declare("_doing", Map(self.client, pc_type, init=pc_type[IDLE], hidden=True))
        self.declare_server_var("_waits", Map(self.client, Option(self.client), init=None))
        if self.traits.waits_for_several:
            self.declare_server_var("_also_waits", Map(self.client, Set(self.client), init=set()))
        if self.traits.has_snapshots:
            self.declare_server_var("_snapshot", Set(self.client, init=set()))
        if self.traits.has_one_writer:
            self.declare_server_var("_writer", Option(self.client, init=None))
            self.declare_server_var("_outdated", Set(self.client, init=set()))
            self.declare_server_var("_has_undone", Bool(init=False))
            self.declare_server_var("_maybe_outdated", Set(self.client, init=set()))

    def declare_table(self, table: DatabaseTable) -> None:
        """Declare a table with the locks, uncommitted writes, savepoints and old versions of its rows."""
        self.tables[table.name] = table
        name, row = table.name, table.record
        declare_committed_table(self.model, table)
        fields: dict[str, Any] = table.columns
        self.declare(f"_{name}_seen_row", Record(id=table.id, **fields))
        gone_field: dict[str, Any] = {"is_gone": Bool()} if self.references.is_referenced(name) else {}
        change = Record(row=Option(row), fresh=Bool(), **gone_field)
        self.declare(f"_{name}_change", change)
        self.declare_server_var(f"_{name}_new", Map(table.id, Option(change), init=None))
        self.declare_server_var(f"_{name}_lock", Map(table.id, Option(self.client), init=None))
        self.declare_server_var(f"_{name}_todo", Map(self.client, Set(table.id), init=set()))
        if name in self.traits.sequences:
            self.declare_server_var(f"_{name}_used", Set(table.id, init=set()))
        if self.references.is_referenced(name):
            self.declare_server_var(f"_{name}_strong", Map(table.id, Bool(), init=False))
        if self.references.is_referenced(name) or self.traits.locks_scans:
            self.declare_server_var(f"_{name}_share", Map(table.id, Set(self.client), init=set()))
        self.declare_shared_locks(table)
        if self.traits.locks_scans:
            self.declare_server_var(f"_{name}_begun", Set(table.id, init=set()))
            request = Record(row=table.id, writes=Bool())
            self.declare(f"_{name}_asked", request)
            self.declare_server_var(f"_{name}_asks", Map(self.client, Option(request), init=None))
            for variable, kind in innodb_uncertainty.declarations(table, self.client):
                self.declare_server_var(variable, kind)
            for index in table_indexes(table):
                self.declare(f"_{name}_any_{index.column}", index.type)
                gap: Declaration = Set(index.type) if index.is_unique else Map(index.type, Set(table.id))
                self.declare_server_var(f"_{name}_gap_{index.column}", Map(self.client, gap, init=set()))
                if index.is_nullable:
                    nulls = Map(self.client, Set(table.id), init=set())
                    self.declare_server_var(f"_{name}_nullgap_{index.column}", nulls)
                if index.has_key_locks:
                    keys = Map(self.client, Set(index.type), init=set())
                    self.declare_server_var(f"_{name}_keys_{index.column}", keys)
        if self.traits.savepoints:
            saved = Record(change=Option(change))
            self.declare(f"_{name}_kept", saved)
            for number in self.traits.savepoints:
                self.declare_server_var(f"_{name}_saved{number}", Map(table.id, Option(saved), init=None))
        if self.traits.has_snapshots:
            version = Record(row=Option(row), **gone_field)
            self.declare(f"_{name}_version", version)
            self.declare_server_var(f"_{name}_old", Map(self.client, Map(table.id, Option(version)), init=None))

    def declare_shared_locks(self, table: DatabaseTable) -> None:
        """Declare PostgreSQL's FOR SHARE and session-level locks, and the lock modes that savepoints restore."""
        name, locks = table.name, self.traits.locks
        if name in locks.shared_tables:
            self.declare_server_var(f"_{name}_readers", Map(table.id, Set(self.client), init=set()))
        if name == ADVISORY_TABLE and locks.has_session_locks:
            self.declare_server_var(f"_{name}_session", Map(table.id, Option(self.client), init=None))
            self.declare_server_var(f"_{name}_depth", Map(table.id, Int(0, MAX_SESSION_DEPTH), init=0))
        for number in self.traits.savepoints:
            for held in self.traits.restored_locks(name, self.references):
                saved = (
                    Map(table.id, Bool(), init=False)
                    if held == "strong"
                    else Map(table.id, Set(self.client), init=set())
                )
                self.declare_server_var(f"_{name}_{held}_saved{number}", saved)

    def declare_local(self, variable: str, local: LiveLocal) -> None:
        """Declare the per-client state variable that holds a live local between steps."""
        if local.kind == "row":
            kind: Declaration = Option(getattr(self.model, f"_{local.table}_seen_row"))
        elif local.kind == "rows":
            table = self.tables[local.table]
            kind = Map(table.id, Option(getattr(self.model, f"_{local.table}_seen_row")))
        elif local.kind == "number":
            kind = Int(0, self.tables[local.table].room)
        else:
            kind = local.type or Bool()
            if local.default is None and not isinstance(kind, Option):
                kind = Option(kind)
        self.declare(variable, Map(self.client, kind, init=local.default, hidden=True))

    def declare_server_var(self, name: str, variable: Declaration) -> None:
        """Declare a server-side variable, which survives client crashes and is hidden in traces."""
        variable.durable = variable.hidden = True
        self.declare(name, variable)

    def declare(self, name: str, value: Any) -> None:
        declare(self.model, name, value)


def declare(model: type, name: str, value: Any) -> None:
    """Set an attribute on a model class as if its class body had declared it."""
    setattr(model, name, value)
    if isinstance(value, Declaration):
        value.__set_name__(model, name)


def declare_committed_table(model: type, table: DatabaseTable) -> None:
    """Declare the committed content of a table as a map from ids to optional rows."""
    name = table.name
    declare(model, f"{name}_id", table.id)
    declare(model, f"_{name}_row", table.record)
    rows = table.record(**dict(_default_row(model, table))) if table.rows is ... else table.rows
    declare(model, name, Map(table.id, Option(table.record), init=rows, durable=True, hidden=name == ADVISORY_TABLE))


def _default_row(model: type, table: DatabaseTable) -> Iterator[tuple[str, Any]]:
    """Yield (column, value) for the default initial row. Raises LoadError if a column type has no default."""
    for name, kind in table.columns.items():
        match kind:
            case Option():
                yield name, None
            case Bool():
                yield name, False
            case Int():
                yield name, kind.lo
            case Members():
                yield name, next(iter(kind.members))
            case _:
                message = f"the column {name} of {table.name} has no default initial value"
                hint = "pass a complete row as rows=, or rows=None for an empty table"
                raise error_at(model, "Q702", message, table.name, hint)
