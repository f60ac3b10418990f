"""Replaying the output of `quorate show --format sql` on a real server yields the same rows as the model."""

import random
import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, nullcontext, suppress

import pytest
from compiled_steps import assume_compiled

from quorate import (
    Bool,
    F,
    Int,
    IntegrityError,
    Model,
    MySQL,
    Node,
    OperationalError,
    Postgres,
    Record,
    SQLite,
    Var,
    autocommit,
    table,
    transaction,
)
from quorate.extensions.database.sql import sql_literal
from quorate.extensions.database.sql_sessions import build_sessions

psycopg = pytest.importorskip("psycopg")
pymysql = pytest.importorskip("pymysql")


class Shop(Model):
    """All kinds of statements, with waits, deadlocks, savepoints and failures."""

    Client = Node(2)
    Item = Record(stock=Int(0, 2), name=Int(0, 3))
    items = table(Item, id=Int(1, 2), rows={1: Item(stock=1, name=1), 2: Item(stock=1, name=2)}, unique=["name"])
    Order = Record(customer=Client | None, item=Int(1, 2))
    orders = table(Order, count=3, rows=None)
    sold = Var(Int(0, 9), init=0)

    @transaction(c=Client, item=Int(1, 2))
    def buy(self, c, item):
        one = self.items.get(id=item)
        if one.stock > 0:
            one.update(stock=one.stock - 1)
            self.sold = min(self.sold + 1, 9)
            self.orders.create(customer=c, item=item)

    @transaction(c=Client)
    def give_back(self, c):
        order = self.orders.filter(customer=c).select_for_update(skip_locked=True).first()
        if order is not None:
            self.items.filter(id=order.item, stock__lt=2).update(stock=F("stock") + 1)
            order.delete()

    @transaction(c=Client)
    def rename(self, c):
        try:
            with self.db.atomic():
                self.items.filter(id=2).update(name=1)
        except IntegrityError:
            self.items.filter(id=2).update(name=3)
        self.items.filter(id=1).update(stock=2)

    @autocommit(c=Client)
    def count(self, c):
        self.orders.exclude(customer=c).update(customer=None)


def walk(model, draw, length):
    """Return a random execution, truncated at the last state in which no transaction is open."""
    [state] = model.initial_states()
    steps, last, waits = [], 0, {}
    while len(steps) < length and (choices := [s for s in model.successors(state) if "possible" not in s.title]):
        # A blocked client resumes as soon as it can.
        places = {repr(client): place.name for client, place in state["_doing"].items()}
        first = [one for one in choices if places[repr(one.arguments["c"])].endswith("_waits")]
        # In a deadlock, the client that blocked last detects it.
        step = min(first, key=lambda one: waits[repr(one.arguments["c"])]) if first else draw.choice(choices)
        waits[repr(step.arguments["c"])] = -len(steps)
        state = step.state
        steps.append(step)
        if all(place.name == "idle" for place in state["_doing"].values()):
            last = len(steps)
    return steps[:last]


def rows(model, state, name):
    """Return the rows of a table as tuples of SQL literals."""
    columns = model._meta.variables[name].value_type.of.fields
    found = [
        (key, *(getattr(row, column) for column in columns)) for key, row in state[name].items() if row is not None
    ]
    return [tuple(map(sql_literal, row)) for row in found]


LEVELS = ["read committed", "repeatable read", "serializable"]


@pytest.mark.slow
@pytest.mark.parametrize("level", LEVELS)
def test_exported_sql_replays_on_postgres(postgres, level):
    compare(Postgres(level), lambda: psycopg.connect(postgres, autocommit=True))


@pytest.mark.slow
@pytest.mark.parametrize(
    "level", ["repeatable read", *(pytest.param(level, marks=pytest.mark.full) for level in LEVELS[::2])]
)
def test_exported_sql_replays_on_mariadb(mariadb, level):
    def connect():
        return pymysql.connect(unix_socket=mariadb, autocommit=True, ssl_disabled=True, database="typed")

    with pymysql.connect(unix_socket=mariadb, ssl_disabled=True) as first:
        first.cursor().execute("CREATE DATABASE IF NOT EXISTS typed")
    compare(MySQL(level), connect)


def compare(system, connect):
    """Replay random executions on a server and assert that it ends with the same rows as the model."""
    kind = type("Shop", (Shop,), {"db": system, "__module__": __name__})
    waits = statements = 0
    for seed in range(12):
        model = assume_compiled(kind())
        steps = walk(model, random.Random(seed), 40)
        # MariaDB chooses the deadlock victim itself.
        if not steps or (isinstance(system, MySQL) and any("deadlock" in step.title for step in steps)):
            continue
        sessions = build_sessions(model, model.initial_states()[0], steps)
        with ExitStack() as stack:
            # One thread per client, because a statement may block.
            typists = {client: stack.enter_context(ThreadPoolExecutor(1)) for client in sessions.clients}
            clients = {client: stack.enter_context(closing(connect())) for client in sessions.clients}
            first = stack.enter_context(closing(connect()))
            for statement in ("DROP TABLE IF EXISTS orders, items", *sessions.setup):
                first.cursor().execute(statement)
            answers = {}
            for line in sessions.lines:
                if line.client in answers:
                    # The client's blocked statement resumes here.
                    answers.pop(line.client).result(10)
                if line.sql:
                    answers[line.client] = typists[line.client].submit(type_in, clients[line.client], line.sql)
                    waits, statements = waits + line.blocks, statements + 1
                    if not line.blocks:
                        answers.pop(line.client).result(10)
            for name in sessions.tables:
                with closing(first.cursor()) as cursor:
                    cursor.execute(f"SELECT * FROM {name} ORDER BY id")
                    found = [tuple(map(sql_literal, row)) for row in cursor.fetchall()]
                assert found == rows(model, steps[-1].state, name.strip('"`')), (seed, name)
    assert statements > 50
    assert waits


class Orders(Model):
    """Reserved words as names, and a deadlock that needs the foreign key's lock."""

    Client = Node(2)
    order = table(Record(limit=Bool(), user=Client | None), id=Int(1, 1))
    group = table(Record(where=order), count=2, rows=None)
    deadlocked = Bool(init=False)

    @autocommit(c=Client)
    def add_line(self, c):
        try:
            with self.db.atomic():
                self.group.create(where=1)
                if self.order.exclude(user=c).select_for_update().exists():
                    self.order.update(limit=True)
        except OperationalError:
            self.deadlocked = True


def follow(model, clients):
    """Return the sessions of the execution in which the given clients take a step each."""
    [initial] = model.initial_states()
    steps, state = [], initial
    for client in clients.split():
        steps.append(next(step for step in model.successors(state) if repr(step.arguments["c"]) == client))
        state = steps[-1].state
    return build_sessions(model, initial, steps)


@pytest.mark.slow
@pytest.mark.parametrize("victim", ["c1", "c2"])
def test_postgres_aborts_the_deadlock_victim_of_the_script(postgres, victim):
    sessions = follow(Orders(), f"c1 c2 c1 c2 {victim}")
    with ExitStack() as stack:
        first = stack.enter_context(psycopg.connect(postgres, autocommit=True))
        stack.callback(first.execute, 'DROP TABLE "group", "order"')
        for statement in sessions.setup:
            first.execute(statement)
        clients = {c: stack.enter_context(psycopg.connect(postgres, autocommit=True)) for c in sessions.clients}
        typists = {c: stack.enter_context(ThreadPoolExecutor(1)) for c in sessions.clients}
        answers = []
        for line in sessions.lines:
            if line.sql:
                answers.append((line.client, typists[line.client].submit(clients[line.client].execute, line.sql)))
                # As when typing by hand, a waiting client's own deadlock check is over before the next statement.
                while not answers[-1][1].done() and not (line.blocks and first.execute(LONG_WAIT).fetchone()):
                    time.sleep(0.005)
        errors = [(client, type(answer.exception(10))) for client, answer in answers if answer.exception(10)]
        for connection in clients.values():
            connection.execute("ROLLBACK")
    assert errors == [(victim, psycopg.errors.DeadlockDetected)]


LONG_WAIT = """SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'
    HAVING max(query_start) < clock_timestamp() - interval '300 ms'"""


@pytest.mark.parametrize("enforced", [True, False])
def test_sqlite_script_sets_the_declared_foreign_key_options(enforced):
    db = SQLite(foreign_keys=enforced, deferred=True)
    sessions = follow(type("Orders", (Orders,), {"db": db, "__module__": __name__})(), "c1 c1 c1")
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as connection:
        for statement in (*sessions.setup, *(line.sql for line in sessions.lines)):
            connection.execute(statement)
        assert connection.execute('SELECT "limit" FROM "order"').fetchall() == [(1,)]
        connection.execute('DELETE FROM "order"')
        with pytest.raises(sqlite3.IntegrityError) if enforced else nullcontext():
            connection.execute("COMMIT")


class Locks(Model):
    db = Postgres(advisory=Int(1, 2))
    Client = Node(1)
    locked = table(Record(n=Int(0, 1) | None), id=Int(1, 1))

    @transaction(c=Client)
    def lock(self, c):
        self.locked.filter(n=None).select_for_share(nowait=True).first()
        self.locked.exclude(n=1).select_for_update(no_key=True, skip_locked=True).first()
        self.db.session_lock(1)
        self.db.session_unlock(1)
        self.db.try_session_lock(2)


@pytest.mark.slow
def test_script_has_lock_modes_session_locks_and_null_conditions(postgres):
    sessions = follow(Locks(), "c1 " * 6)
    with psycopg.connect(postgres, autocommit=True) as connection:
        for statement in sessions.setup:
            connection.execute(statement)
        cursors = [connection.execute(line.sql) for line in sessions.lines]
        results = [cursor.fetchall() for cursor in cursors if cursor.description]
        held = connection.execute("SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()")
        assert held.fetchall() == [(2,)]
        connection.execute("DROP TABLE locked")
    assert results == [[(1, None)], [(1, None)], [("",)], [(True,)], [(True,)]]
    assert sessions.lines[1].sql.endswith(" FOR SHARE NOWAIT")
    assert sessions.lines[2].sql.endswith(" FOR NO KEY UPDATE SKIP LOCKED")


def type_in(connection, line):
    """Execute a line of SQL, ignoring errors because some executions include failing statements."""
    for statement in line.split("; "):
        with closing(connection.cursor()) as cursor, suppress(psycopg.Error, pymysql.Error):
            cursor.execute(statement)
