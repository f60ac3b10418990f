"""The variables of a model with a database: its tables, what is not committed yet, and what each client remembers."""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator
from typing import Any

from quorate.language.collections import Map, Set
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.foreign_keys import References
from quorate.language.database.innodb_indexes import indexes_of
from quorate.language.database.program_points import IDLE
from quorate.language.database.query_parser import ADVISORY, LastingName
from quorate.language.database.transactions import DatabaseTraits
from quorate.language.declarations import Bool, Declaration, Int, Members, Option, Record
from quorate.language.reserved_names import refused


class DatabaseVariables:
    """Gives a class its variables. `client` is the type of those who take transactions."""

    def __init__(self, model: type, client: Declaration, references: References, traits: DatabaseTraits) -> None:
        self.model, self.client, self.references, self.traits = model, client, references, traits
        self.tables: dict[str, DatabaseTable] = {}

    def clients(self, places: Iterable[str]) -> None:
        """Where each client stands in its method, whom it waits for, and what its snapshot needs."""
        self.put("_Client", self.client)
        labels = [IDLE, *(label for place in places for label in (place, f"{place}_waits"))]
        place = enum.Enum("_Place", {label: number for number, label in enumerate(labels)})  # type: ignore[misc]
        self.put("_Place", place)
        self.put("_doing", Map(self.client, place, init=place[IDLE], hidden=True))
        self.server("_waits", Map(self.client, Option(self.client), init=None))
        if self.traits.has_snapshots:
            self.server("_snapshot", Set(self.client, init=set()))
        if self.traits.has_one_writer:
            self.server("_writer", Option(self.client, init=None))
            self.server("_outdated", Set(self.client, init=set()))
        for name in ("_strict", "_stale", "_doomed") if self.traits.is_serializable else ():
            self.server(name, Set(self.client, init=set()))

    def table(self, table: DatabaseTable) -> None:
        """A table, and for each row who has it locked, and what it will be."""
        self.tables[table.name] = table
        name, row = table.name, table.record
        put_table(self.model, table)
        fields: dict[str, Any] = table.columns
        self.put(f"_{name}_seen_row", Record(id=table.id, **fields))
        gone: dict[str, Any] = {"is_gone": Bool()} if self.references.is_referenced(name) else {}
        change = Record(row=Option(row), fresh=Bool(), **gone)
        self.put(f"_{name}_change", change)
        self.server(f"_{name}_new", Map(table.id, Option(change), init=None))
        self.server(f"_{name}_lock", Map(table.id, Option(self.client), init=None))
        rows = ["todo", *(("read", "watched", "risky") if self.traits.is_serializable else ())]
        for what in rows:
            self.server(f"_{name}_{what}", Map(self.client, Set(table.id), init=set()))
        if self.references.is_referenced(name):
            self.server(f"_{name}_strong", Map(table.id, Bool(), init=False))
        if self.references.is_referenced(name) or self.traits.locks_looked_at:
            self.server(f"_{name}_share", Map(table.id, Set(self.client), init=set()))
        if self.traits.locks_looked_at:
            self.server(f"_{name}_begun", Set(table.id, init=set()))
            asked = Record(row=table.id, writes=Bool())
            self.put(f"_{name}_asked", asked)
            self.server(f"_{name}_asks", Map(self.client, Option(asked), init=None))
            for index in indexes_of(table):
                self.put(f"_{name}_any_{index.column}", index.type)
                gap: Declaration = Set(index.type) if index.is_unique else Map(index.type, Set(table.id))
                self.server(f"_{name}_gap_{index.column}", Map(self.client, gap, init=set()))
                if index.has_keys:
                    self.server(f"_{name}_keys_{index.column}", Map(self.client, Set(index.type), init=set()))
        if self.traits.saves:
            kept = Record(change=Option(change))
            self.put(f"_{name}_kept", kept)
            for number in self.traits.saves:
                self.server(f"_{name}_saved{number}", Map(table.id, Option(kept), init=None))
        if self.traits.has_snapshots:
            version = Record(row=Option(row), **gone)
            self.put(f"_{name}_version", version)
            self.server(f"_{name}_old", Map(self.client, Map(table.id, Option(version)), init=None))

    def name(self, variable: str, local: LastingName) -> None:
        """What a name of a method is, while the method stands between two statements."""
        if local.kind == "row":
            kind: Declaration = Option(getattr(self.model, f"_{local.table}_seen_row"))
        elif local.kind == "rows":
            table = self.tables[local.table]
            kind = Map(table.id, Option(getattr(self.model, f"_{local.table}_seen_row")))
        elif local.kind == "number":
            kind = Int(0, self.tables[local.table].room)
        else:
            kind = local.type or Bool()
            if local.nothing is None and not isinstance(kind, Option):
                kind = Option(kind)
        self.put(variable, Map(self.client, kind, init=local.nothing, hidden=True))

    def server(self, name: str, variable: Declaration) -> None:
        """A variable that the server keeps: it survives a crash of its clients, and is not shown."""
        variable.durable = variable.hidden = True
        self.put(name, variable)

    def put(self, name: str, value: Any) -> None:
        """An attribute of the class."""
        put(self.model, name, value)


def put(model: type, name: str, value: Any) -> None:
    """Give a class an attribute, as if its body had it."""
    setattr(model, name, value)
    if isinstance(value, Declaration):
        value.__set_name__(model, name)


def put_table(model: type, table: DatabaseTable) -> None:
    """Give a class a table as it is committed: a map from ids to rows."""
    name = table.name
    put(model, f"{name}_id", table.id)
    put(model, f"_{name}_row", table.record)
    rows = table.record(**dict(_first_values(model, table))) if table.rows is ... else table.rows
    put(model, name, Map(table.id, Option(table.record), init=rows, durable=True, hidden=name == ADVISORY))


def _first_values(model: type, table: DatabaseTable) -> Iterator[tuple[str, Any]]:
    """What a row is at first where nothing else is said. Raises LoadError if that is not plain."""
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
                what = f"what {name} is at first in {table.name} is not plain"
                raise refused(
                    model, "Q702", what, table.name, "write rows=..., with a whole row, or rows=None for none"
                )
