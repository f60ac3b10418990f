"""A generator of random database programs, each both as Quorate model source and as SQL."""

from __future__ import annotations

import random
from collections.abc import Collection
from dataclasses import dataclass, field

ISOLATION_LEVELS = ("read committed", "repeatable read", "serializable")
LEVELS = {"postgres": ISOLATION_LEVELS, "mariadb": ISOLATION_LEVELS, "sqlite": ("deferred", "immediate")}
ALL = tuple(LEVELS)
FEATURES = {
    "three_clients": ALL,
    "savepoints": ALL,
    "nulls": ALL,
    "unique": ALL,
    "composite_unique": ALL,
    "foreign_keys": ALL,
    "deferred": ("postgres", "sqlite"),
    "foreign_keys_off": ("sqlite",),
    "upserts": ALL,
    "repeated_updates": ALL,
    "lookups": ALL,
    "exclude": ALL,
    "row_methods": ALL,
    "shorthands": ALL,
    "wait_policies": ("postgres", "mariadb"),
    "named_arguments": ALL,
    "share_locks": ("postgres", "mariadb"),
    "no_key": ("postgres",),
    "lock_of": ("postgres",),
    "advisory_locks": ("postgres",),
    "session_locks": ("postgres",),
    "secondary_indexes": ("postgres",),
    "analyze": ("postgres",),
    "seqscan": ("postgres",),
    "row_order": ("postgres",),
    "index_choice": ("mariadb",),
    "snapshot_isolation": ("mariadb",),
}
"""The generator's switches, and the databases that each applies to.

`row_order` lets an UPDATE or DELETE visit several rows in the planner's order instead of id order. `index_choice` draws
queries for which MariaDB may scan an index range, a covering index, or either of two indexes.
"""
NO_ROW, NULL = -1, 4
"""The numbers that a client records for a missing row and for a NULL column."""
COLUMNS = {"t": ("v", "u"), "parts": ("parent", "n")}
OPERATORS = {"": "=", "exact": "=", "gt": ">", "gte": ">=", "lt": "<", "lte": "<=", "ne": "<>"}

Row = tuple[int | None, ...]


def features_of(database: str) -> list[str]:
    """Return the features that apply to a database."""
    return [name for name, databases in FEATURES.items() if database in databases]


def literal(value: int | None) -> str:
    return "NULL" if value is None else str(value)


def encode_row(row: Row) -> int:
    """Return the number that a client records for a fetched row."""
    key, first, second = (NULL if value is None else value for value in row)
    return key * 100 + first * 10 + second


@dataclass
class Statement:
    """An SQL statement. `result` is what the client records: "row", "value", "length", "changed", "found" or
    nothing.

    `target` is the local that receives the fetched row. A statement with a `source` is a method of the row in that
    local: it is skipped if there is no row, and `{0}`, `{1}` and `{2}` in its SQL are the row's columns.
    """

    sql: str
    result: str = ""
    target: str = ""
    source: str = ""
    if_no_row: str = ""
    """What Django does if the UPDATE of a `save()` matches no row: an INSERT, or the error "unsaved"."""
    fallback: tuple[Statement, ...] = ()
    """The rest of a `get_or_create`: the statements that follow if its SELECT finds no row, or its INSERT conflicts."""


@dataclass
class Program:
    """A model with one method per client, and the equivalent schema, initial rows and SQL."""

    database: str
    level: str
    features: frozenset[str]
    source: str = ""
    schema: list[str] = field(default_factory=list)
    inserts: list[str] = field(default_factory=list)
    clients: dict[int, list[Statement]] = field(default_factory=dict)


def generate(database: str, seed: int, features: Collection[str], level: str | None = None) -> Program:
    """Return a random program. It uses all of up to four `features`, and a random subset of a longer list."""
    rng = random.Random(seed)
    active = {name for name in sorted(features) if rng.random() < 0.5 or len(features) <= 4}
    if active & {"deferred", "foreign_keys_off"} and "foreign_keys" in features:
        active.add("foreign_keys")
    return _Generator(rng, Program(database, level or rng.choice(LEVELS[database]), frozenset(active))).build()


def scripted(
    level: str, features: Collection[str], transactions: list[list[tuple[str, str]]], database: str = "postgres"
) -> Program:
    """Return a program with one transaction per client, given as (call, SQL) pairs."""
    active = {*features, *["three_clients"] * (len(transactions) == 3)}
    return _ScriptedGenerator(Program(database, level, frozenset(active)), transactions).build()


class _Generator:
    def __init__(self, rng: random.Random, program: Program) -> None:
        self.rng, self.program, self.features = rng, program, program.features
        self.is_postgres, self.is_mariadb = program.database == "postgres", program.database == "mariadb"
        # InnoDB locks the gaps between rows, so its table has unused ids on both sides of each row.
        self.max_id, self.initial_ids = (5, (2, 4)) if self.is_mariadb else (3, (1, 2))
        self.nullable = {"v", "u", "parent"} if "nulls" in self.features else set()
        keys = [key for name, key in (("unique", ("u",)), ("composite_unique", ("u", "v"))) if name in self.features]
        self.unique = rng.choice(keys) if keys else ()
        # Lock conflicts need two statements on one row, so most programs concentrate on a parent and its child.
        self.contention, self.hot_id = rng.choice([0, 0.5, 0.85]), rng.choice(self.initial_ids)
        self.lines: list[str] = []
        self.statements: list[Statement] = []
        self.fetched: list[tuple[str, str]] = []
        self.indent = 0

    def chance(self, feature: str, probability: float) -> bool:
        return feature in self.features and self.rng.random() < probability

    # -- declarations

    def build(self) -> Program:
        program = self.program
        rows = {
            "t": [
                (key, self.value("v"), None if self.chance("nulls", 0.3) else u)
                for u, key in enumerate(self.initial_ids)
            ],
            "parts": [(1, self.hot_id, 0)] if "foreign_keys" in self.features else [],
        }
        program.inserts = [
            f"INSERT INTO {table} VALUES ({', '.join(map(literal, row))})" for table in rows for row in rows[table]
        ]
        program.schema = self.schema()
        count = 3 if "three_clients" in self.features else 2
        self.lines = self.declarations(count, rows)
        for client in range(1, count + 1):
            self.lines += ["", "    @autocommit(w=Client)", f"    def p{client}(self, w):"]
            program.clients[client] = self.method()
        program.source = "\n".join(self.lines) + "\n"
        return program

    def schema(self) -> list[str]:
        kind = "int" if self.nullable else "int NOT NULL"
        unique = f", UNIQUE ({', '.join(self.unique)})" if self.unique else ""
        deferred = " DEFERRABLE INITIALLY DEFERRED" * ("deferred" in self.features)
        indexes = ["CREATE INDEX ON t (v)", "CREATE INDEX ON parts (parent)"]
        return [
            f"CREATE TABLE t (id integer PRIMARY KEY, v {kind}, u {kind}{unique})",
            f"CREATE TABLE parts (id integer PRIMARY KEY, parent {kind} REFERENCES t (id){deferred}, n int NOT NULL)",
            *indexes * ("secondary_indexes" in self.features),
        ]

    def declarations(self, clients: int, rows: dict[str, list[Row]]) -> list[str]:
        is_new = "snapshot_isolation" in self.features and self.program.level == "repeatable read"
        system = "Postgres" if self.is_postgres else "MariaDB" if is_new else "MySQL" if self.is_mariadb else "SQLite"
        options = ", deferred=True" * ("deferred" in self.features)
        options += ", foreign_keys=False" * ("foreign_keys_off" in self.features)
        options += ", advisory=Int(1, 2)" * bool(self.features & {"advisory_locks", "session_locks"})
        optional = " | None" * bool(self.nullable)

        def initial(table: str, record: str, max_id: int) -> str:
            first, second = COLUMNS[table]
            present = {key: f"{record}({first}={a}, {second}={b})" for key, a, b in rows[table]}
            return "{" + ", ".join(f"{key}: {present.get(key)}" for key in range(1, max_id + 1)) + "}"

        unique = f", unique=[{self.unique}]" if self.unique else ""
        parts = [
            f"    Part = Record(parent=t{optional}, n=Int(0, 3))",
            f"    parts = table(Part, id=Int(1, 2), rows={initial('parts', 'Part', 2)})",
        ]
        return [
            "from quorate import *",
            f"from quorate import DatabaseError, DoesNotExist, F, IntegrityError, {system}, autocommit, table",
            *["YES, NO = True, False"] * ("named_arguments" in self.features),
            "class Clients(Model):",
            f"    Client = Int(1, {clients})",
            f"    db = {system}({self.program.level!r}{options})",
            f"    Row = Record(v=Int(0, 3){optional}, u=Int(0, 3){optional})",
            f"    t = table(Row, id=Int(1, {self.max_id}), rows={initial('t', 'Row', self.max_id)}{unique})",
            *parts * ("foreign_keys" in self.features),
            "    results = Map(Client, Seq(Int(-1, 599), 20), init=())",
        ]

    # -- control flow

    def emit(self, *lines: str) -> None:
        self.lines += ["    " * self.indent + line for line in lines]

    def method(self) -> list[Statement]:
        self.statements, self.fetched, self.indent = [], [], 2
        for is_atomic in self.rng.choice([[True], [True], [True], [False], [False, True], [True, False]]):
            if is_atomic:
                self.transaction()
            else:
                self.block(self.rng.randint(1, 2))
        return self.statements

    def transaction(self) -> None:
        begin = f"BEGIN {'ISOLATION LEVEL ' * self.is_postgres}{self.program.level}"
        self.statements.append(Statement("BEGIN" if self.is_mariadb else begin))
        self.emit("with self.db.atomic():")
        self.indent += 1
        size = self.rng.randint(1, 3)
        nested = self.rng.randint(1, size) if self.chance("savepoints", 0.5) else 0
        self.block(size - nested)
        if nested:
            self.statements.append(Statement("SAVEPOINT s1"))
            self.emit("try:", "    with self.db.atomic():")
            self.indent += 2
            assigned = [*self.fetched]
            self.block(nested)
            self.fetched = [local for local in self.fetched if local in assigned]
            self.indent -= 2
            self.emit(f"except {'IntegrityError' if self.is_mariadb else 'DatabaseError'}:", "    pass")
            self.statements.append(Statement("RELEASE SAVEPOINT s1"))
            self.block(self.rng.choice([0, 0, 1]))
        self.indent -= 1
        self.statements.append(Statement("COMMIT"))
        # The model refuses to use a row after the transaction that read it.
        self.fetched.clear()

    def block(self, size: int) -> None:
        for position in range(size):
            table = "parts" if self.chance("foreign_keys", 0.45) else "t"
            kinds = [self.read, self.locking_read, self.locking_read, self.update, self.update, self.delete]
            kinds += [self.insert] * (3 if "upserts" in self.features else 2)
            kinds += [self.locking_read] * len(self.features & {"wait_policies", "share_locks", "no_key"})
            kinds += [self.repeated_update] * 2 * ("repeated_updates" in self.features)
            kinds += [self.get_or_create] * 2 * ("shorthands" in self.features and self.indent > 2)
            kinds += [self.advisory_lock] * 2 * ("advisory_locks" in self.features)
            kinds += [self.session_lock] * 3 * ("session_locks" in self.features)
            # A row method may be skipped, so it never opens a transaction.
            if position and self.fetched and self.chance("row_methods", 0.8):
                self.row_method()
            else:
                self.rng.choice(kinds)(table)

    def add(self, call: str, sql: str, result: str = "", *, is_flag: bool = False, source: str = "") -> None:
        """Append a statement whose result, if any, is a number or a flag."""
        name = f"x{len(self.statements)}"
        self.statements.append(Statement(sql, result, source=source))
        if result:
            self.emit(f"{name} = {call}", f"self.results[w].append({f'1 if {name} else 0' if is_flag else name})")
        else:
            self.emit(call)

    def encoded(self, table: str, name: str) -> str:
        """Return the model's expression for `encode_row`."""
        first, second = (
            f"({NULL} if {name}.{column} is None else {name}.{column})"
            if column in self.nullable
            else f"{name}.{column}"
            for column in COLUMNS[table]
        )
        return f"{name}.id * 100 + {first} * 10 + {second}"

    def emit_get(self, line: str, table: str, name: str) -> None:
        self.emit("try:", f"    {line}", f"    self.results[w].append({self.encoded(table, name)})")
        self.emit("except DoesNotExist:", f"    self.results[w].append({NO_ROW})")

    # -- values and conditions

    def key(self, table: str) -> int:
        if self.rng.random() < self.contention:
            return 1 if table == "parts" else self.hot_id
        if table == "parts":
            return self.rng.choice([1, 1, 2])
        return self.rng.choice([*self.initial_ids, *range(1, self.max_id + 1)])

    def value(self, column: str) -> int | None:
        if column in self.nullable and self.rng.random() < 0.3:
            return None
        if column == "parent":
            return self.rng.choice([self.key("t"), self.key("t"), self.max_id])
        return self.rng.randint(0, 3)

    def lookup(self, table: str, column: str, *, is_equality: bool) -> tuple[str, str, bool]:
        """Return a keyword argument, its SQL, and whether that SQL can evaluate to NULL."""
        rng, is_nullable = self.rng, column in self.nullable
        lookups = ["", "", "gte", "lt"] if column == "v" else [""]
        if "lookups" in self.features:
            lookups = ["", *OPERATORS, "in", *["isnull"] * 3 * is_nullable]
        lookup = "" if is_equality else rng.choice(lookups)
        name = "pk" if column == "id" and self.chance("lookups", 0.2) else column
        name += f"__{lookup}" * bool(lookup)
        values = [self.key(table if column == "id" else "t") for _ in range(2)]
        if column not in ("id", "parent"):
            values = rng.sample(range(4), 2)
        if lookup == "isnull":
            is_null = rng.random() < 0.5
            return f"{name}={self.flag(is_null)}", f"{column} IS {'NOT ' * (not is_null)}NULL", False
        if lookup == "in":
            return f"{name}={values}", f"{column} IN ({values[0]}, {values[1]})", is_nullable
        if is_nullable and OPERATORS[lookup] == "=" and not is_equality and rng.random() < 0.25:
            return f"{name}=None", f"{column} IS NULL", False
        return f"{name}={values[0]}", f"{column} {OPERATORS[lookup]} {values[0]}", is_nullable

    def flag(self, value: bool) -> str:
        return ("YES" if value else "NO") if self.chance("named_arguments", 0.6) else str(value)

    def condition(self, table: str, *, is_write: bool = False) -> tuple[str, str]:
        """Return a query set and its WHERE clause."""
        rng = self.rng
        needs_id_order = is_write and self.is_postgres and "row_order" not in self.features
        if rng.random() < max(0.2, self.contention) or (needs_id_order and "seqscan" in self.features):
            key = self.key(table)
            return f"self.{table}.filter(id={key})", f"id = {key}"
        columns = rng.sample(["id", *COLUMNS[table]], rng.choice([0, 1, 1, 1, 2]))
        indexed = {"id", "parent", *self.unique} if self.is_mariadb and "index_choice" not in self.features else set()
        if len(indexed.intersection(columns)) > 1:
            columns.pop()
        if self.is_mariadb and len(self.unique) > 1 and self.program.level != "read committed":
            # The model refuses searches that take gap locks in a multi-column index.
            columns = [column for column in columns if column != self.unique[0]]
        lookups = [self.lookup(table, column, is_equality=column in indexed) for column in columns]
        arguments = ", ".join(argument for argument, _, _ in lookups)
        if not lookups:
            chain, sql = ".all()", "true"
        elif not indexed.intersection(columns) and self.chance("exclude", 0.4):
            # Django's exclude() keeps the rows in which the column is NULL.
            tests = [
                test + f" AND {column} IS NOT NULL" * can_be_null
                for column, (_, test, can_be_null) in zip(columns, lookups, strict=True)
            ]
            chain, sql = f".exclude({arguments})", f"NOT ({' AND '.join(tests)})"
        else:
            chain, sql = f".filter({arguments})", " AND ".join(test for _, test, _ in lookups)
        # This form leaves the primary key as the only usable index.
        return f"self.{table}{chain}", f"id > 0 AND ({sql}) IS TRUE" if needs_id_order else sql

    def lock(self, table: str) -> tuple[str, str]:
        """Return a locking method call and its SQL clause."""
        method, arguments, sql = "select_for_update", [], " FOR UPDATE"
        if self.chance("share_locks", 0.4):
            method, sql = "select_for_share", " LOCK IN SHARE MODE" if self.is_mariadb else " FOR SHARE"
        else:
            if self.chance("no_key", 0.5):
                arguments, sql = [f"no_key={self.flag(True)}"], " FOR NO KEY UPDATE"
            if self.chance("lock_of", 0.4):
                arguments, sql = [*arguments, 'of=("self",)'], f"{sql} OF {table}"
        if self.chance("wait_policies", 0.6):
            keyword, clause = self.rng.choice([("nowait", " NOWAIT"), ("skip_locked", " SKIP LOCKED")])
            is_set = self.rng.random() < 0.85
            arguments, sql = [*arguments, f"{keyword}={self.flag(is_set)}"], sql + clause * is_set
        return f".{method}({', '.join(arguments)})", "" if self.program.database == "sqlite" else sql

    # -- statements

    def read(self, table: str, lock: str = "", clause: str = "") -> None:
        rows, where = self.condition(table)
        rows += '.order_by("id")' * self.chance("shorthands", 0.3)
        name, select = f"x{len(self.statements)}", f"SELECT * FROM {table} WHERE {where} ORDER BY id"
        match self.rng.choice(["first", "first", "first", "get", "len", *(() if lock else ("count", "exists"))]):
            case "first":
                self.statements.append(Statement(f"{select} LIMIT 1{clause}", "row", target=name))
                self.emit(f"{name} = {rows}{lock}.first()")
                self.emit(f"self.results[w].append({NO_ROW} if {name} is None else {self.encoded(table, name)})")
                self.fetched.append((table, name))
            case "get":
                key = self.key(table)
                self.statements.append(Statement(f"SELECT * FROM {table} WHERE id = {key}{clause}", "row"))
                self.emit_get(f"{name} = self.{table}{lock}.get(id={key})", table, name)
            case "len":
                self.add(f"len({rows}{lock})", select + clause, "length")
            case "count":
                is_pinned = self.is_mariadb and "index_choice" not in self.features
                counted = f"coalesce({', '.join(COLUMNS[table])}, 0)" if is_pinned else "*"
                self.add(f"{rows}.count()", f"SELECT count({counted}) FROM {table} WHERE {where}", "value")
            case "exists":
                self.add(f"{rows}.exists()", f"{select} LIMIT 1", "length", is_flag=True)

    def locking_read(self, table: str) -> None:
        self.read(table, *self.lock(table))

    def assignment(self, table: str) -> tuple[str, str]:
        """Return the arguments of an update() and its SET clause."""
        column = self.rng.choice(COLUMNS[table] if table == "t" else ("parent", "n", "n"))
        if table == "t" and (self.is_mariadb or not self.unique) and self.rng.random() < 0.15:
            return 'v=(F("u") + 1) % 4, u=F("v")', "v = (u + 1) % 4, u = v"
        # Whether incrementing a unique column collides depends on the order of the rows.
        may_increment = column != "parent" and (column not in self.unique or "row_order" in self.features)
        if may_increment and self.rng.random() < 0.5:
            return f'{column}=(F("{column}") + 1) % 4', f"{column} = ({column} + 1) % 4"
        value = self.value(column)
        return f"{column}={value}", f"{column} = {literal(value)}"

    def update(self, table: str, condition: tuple[str, str] | None = None) -> None:
        rows, where = condition or self.condition(table, is_write=True)
        arguments, changes = self.assignment(table)
        self.add(f"{rows}.update({arguments})", f"UPDATE {table} SET {changes} WHERE {where}", "changed")

    def repeated_update(self, table: str) -> None:
        key = self.key(table)
        for _ in range(self.rng.choice([2, 2, 3])):
            self.update(table, (f"self.{table}.filter(id={key})", f"id = {key}"))

    def delete(self, table: str) -> None:
        rows, where = self.condition(table, is_write=True)
        self.add(f"{rows}.delete()", f"DELETE FROM {table} WHERE {where}", "changed")

    def insert(self, table: str) -> None:
        values = {"id": self.rng.randint(1, self.max_id if table == "t" else 2)}
        values |= {column: self.value(column) for column in COLUMNS[table]}
        arguments = ", ".join(f"{column}={value}" for column, value in values.items())
        call = f"self.{table}.create({arguments}"
        sql = f"INSERT INTO {table} VALUES ({', '.join(map(literal, values.values()))})"
        if not self.chance("upserts", 0.7):
            self.add(f"{call})", sql)
        elif self.rng.random() < 0.4:
            sql = sql.replace("INSERT", "INSERT IGNORE") if self.is_mariadb else f"{sql} ON CONFLICT DO NOTHING"
            self.add(f'{call}, on_conflict="nothing")', sql, "changed")
        else:
            clause = "ON DUPLICATE KEY UPDATE" if self.is_mariadb else "ON CONFLICT (id) DO UPDATE SET"
            changes = ", ".join(f"{column} = {literal(values[column])}" for column in COLUMNS[table])
            self.add(f'{call}, on_conflict="update")', f"{sql} {clause} {changes}", "changed")

    def get_or_create(self, table: str) -> None:
        key, defaults = self.key(table), {column: self.value(column) for column in COLUMNS[table]}
        name, select = f"x{len(self.statements)}", f"SELECT * FROM {table} WHERE id = {key}"
        insert = f"INSERT INTO {table} VALUES ({key}, {', '.join(map(literal, defaults.values()))})"
        create = Statement(insert, "changed", fallback=(Statement(select, "found"),))
        self.statements.append(Statement(select, "found", fallback=(Statement("SAVEPOINT s2"), create)))
        self.emit(f"{name}, {name}_created = self.{table}.get_or_create(id={key}, defaults={defaults})")
        self.emit(f"self.results[w].append(1 if {name}_created else 0)")

    def row_method(self) -> None:
        table, name = self.fetched.pop()
        first, second = COLUMNS[table]
        value = self.value(second)
        self.emit(f"if {name} is not None:")
        self.indent += 1
        match self.rng.choice(["save", "save_fields", "update", "delete", "refresh"]):
            case "save":
                self.emit(f"{name}.{second} = {value}")
                sql = f"UPDATE {table} SET {first} = {{1}}, {second} = {literal(value)} WHERE id = {{0}}"
                insert = f"INSERT INTO {table} VALUES ({{0}}, {{1}}, {literal(value)})"
                self.statements.append(Statement(sql, source=name, if_no_row=insert))
                self.emit(f"{name}.save()")
            case "save_fields":
                sql = f"UPDATE {table} SET {first} = {{1}} WHERE id = {{0}}"
                self.statements.append(Statement(sql, source=name, if_no_row="unsaved"))
                self.emit(f'{name}.save(update_fields=["{first}"])')
            case "update":
                sql = f"UPDATE {table} SET {second} = {literal(value)} WHERE id = {{0}}"
                self.add(f"{name}.update({second}={value})", sql, source=name)
            case "delete":
                self.add(f"{name}.delete()", f"DELETE FROM {table} WHERE id = {{0}}", source=name)
            case "refresh":
                self.statements.append(Statement(f"SELECT * FROM {table} WHERE id = {{0}}", "row", source=name))
                self.emit_get(f"{name}.refresh_from_db()", table, name)
        self.indent -= 1

    def advisory_lock(self, _table: str) -> None:
        self.lock_call([("advisory_lock", "advisory_xact_lock"), ("try_advisory_lock", "try_advisory_xact_lock")])

    def session_lock(self, _table: str) -> None:
        calls = [("session_lock", "advisory_lock"), ("try_session_lock", "try_advisory_lock")]
        self.lock_call([*calls, ("session_unlock", "advisory_unlock")])

    def lock_call(self, calls: list[tuple[str, str]]) -> None:
        (method, function), key = self.rng.choice(calls), self.rng.choice([1, 1, 2])
        if method in ("advisory_lock", "session_lock"):
            self.add(f"self.db.{method}({key})", f"SELECT 1 FROM pg_{function}({key})")
        else:
            self.add(f"self.db.{method}({key})", f"SELECT pg_{function}({key})::int", "value", is_flag=True)


class _ScriptedGenerator(_Generator):
    def __init__(self, program: Program, transactions: list[list[tuple[str, str]]]) -> None:
        super().__init__(random.Random(0), program)
        self.transactions = iter(transactions)

    def method(self) -> list[Statement]:
        begin = "BEGIN" if self.is_mariadb else f"BEGIN ISOLATION LEVEL {self.program.level}"
        self.statements, self.indent = [Statement(begin)], 2
        self.emit("with self.db.atomic():")
        self.indent += 1
        for call, sql in next(self.transactions):
            self.add(f"self.t.{call}", sql, "value" if sql.startswith("SELECT count") else "")
        return [*self.statements, Statement("COMMIT")]
