"""Drivers that run the statements of several clients on a real database, and detect which clients are blocked."""

from __future__ import annotations

import select
import sqlite3
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor, wait
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from random_transactions import Program, Row

CLIENTS = (1, 2, 3)
OBSERVER = 0
"""The connection that creates the tables and reads the committed rows."""
POLL_SECONDS = 0.0005


@dataclass
class Response:
    """A server's response to a statement: an error, rows, or the number of changed rows."""

    error: str | None = None
    rows: list[Row] = field(default_factory=list)
    changed: int = 0


Receiver = Callable[[int, Response], None]


class Driver:
    """A connection per client and one for the observer. `pending` holds the clients that await a response."""

    program: Program
    pending: dict[int, Any]

    def execute(self, client: int, sql: str) -> list[Row]:
        """Execute a statement that cannot block, and return its rows."""
        raise NotImplementedError

    def send(self, client: int, sql: str, receive: Receiver) -> None:
        """Send a statement, and pass responses to `receive` until every pending client is blocked on a lock."""
        raise NotImplementedError

    def load(self, program: Program) -> None:
        """Create the tables of a program and apply its settings."""
        raise NotImplementedError

    def reset(self) -> None:
        """Restore the initial rows."""
        raise NotImplementedError

    def catch_up(self, receive: Receiver) -> bool:
        """Handle the clients that the server has unblocked on its own since `send`. Return True if there were any."""
        return False

    def abort(self) -> None:
        """Cancel pending statements, roll back all transactions and release all locks."""
        raise NotImplementedError

    def close(self) -> None:
        raise NotImplementedError


class PostgresDriver(Driver):
    ERRORS = {"23505": "unique", "23503": "foreign", "55P03": "locked", "40P01": "deadlock", "40001": "serialize"}

    def __init__(self, address: str) -> None:
        from psycopg import pq

        self.connections = {client: pq.PGconn.connect(address.encode()) for client in (OBSERVER, *CLIENTS)}
        self.client_by_pid = {connection.backend_pid: client for client, connection in self.connections.items()}
        self.pending = {}
        for client in self.connections:
            self.execute(client, "SET client_min_messages = error; SET jit = off; SET deadlock_timeout = '1ms'")

    def _response(self, result: Any) -> Response:
        if state := result.error_field(ord("C")):
            return Response(self.ERRORS.get(state.decode(), result.error_message.decode()))
        cells = [[result.get_value(row, column) for column in range(result.nfields)] for row in range(result.ntuples)]
        rows = [tuple(None if cell is None else int(cell) for cell in row) for row in cells]
        return Response(None, rows, result.command_tuples or 0)

    def execute(self, client: int, sql: str) -> list[Row]:
        response = self._response(self.connections[client].exec_(sql.encode()))
        assert response.error is None, (sql, response.error)
        return response.rows

    def _collect(self, client: int) -> Response:
        connection = self.connections[client]
        response = self._response(connection.get_result())
        while connection.get_result() is not None:
            pass
        del self.pending[client]
        return response

    def send(self, client: int, sql: str, receive: Receiver) -> None:
        self.connections[client].send_query(sql.encode())
        self.pending[client] = self.connections[client].socket
        confirmations = 0
        # The lock table is not read atomically, so several blocked clients need several readings.
        while confirmations < len(self.pending):
            readable = select.select([*self.pending.values()], [], [], POLL_SECONDS)[0]
            for other in [other for other, socket in self.pending.items() if socket in readable]:
                self.connections[other].consume_input()
                if not self.connections[other].is_busy():
                    receive(other, self._collect(other))
            confirmations = confirmations + 1 if not readable and self._are_blocked() else 0

    def _are_blocked(self) -> bool:
        """Return True if every pending client waits, directly or not, for idle clients only."""
        blockers = {}
        for client in self.pending:
            pids = self.execute(OBSERVER, f"SELECT unnest(pg_blocking_pids({self.connections[client].backend_pid}))")
            blockers[client] = {self.client_by_pid.get(pid) for (pid,) in pids}
        stable = set(CLIENTS) - set(self.pending)
        while more := {client for client, others in blockers.items() if others and others <= stable} - stable:
            stable |= more
        return stable == set(CLIENTS)

    def load(self, program: Program) -> None:
        self.program = program
        scans = "on" if "seqscan" in program.features else "off"
        for client in CLIENTS:
            self.execute(client, f"SET enable_seqscan = {scans}; SET enable_bitmapscan = {scans}")
            self.execute(client, f"SET default_transaction_isolation = '{program.level}'")
        self.execute(OBSERVER, "; ".join(["DROP TABLE IF EXISTS parts, t", *program.schema]))
        self.execute(
            OBSERVER, "; ".join(f"ALTER TABLE {name} SET (autovacuum_enabled = off)" for name in ("t", "parts"))
        )
        if "analyze" in program.features:
            self.reset()
            self.execute(OBSERVER, "ANALYZE t, parts")

    def reset(self) -> None:
        # TRUNCATE would be slower, and would discard the table sizes that ANALYZE recorded.
        self.execute(OBSERVER, "; ".join(["DELETE FROM parts", "DELETE FROM t", *self.program.inserts]))

    def abort(self) -> None:
        for client in [*self.pending]:
            self.connections[client].get_cancel().cancel()
            self._collect(client)
        for client in self.program.clients:
            self.execute(client, "ROLLBACK; SELECT 1 FROM pg_advisory_unlock_all()")

    def close(self) -> None:
        self.execute(OBSERVER, "DROP TABLE IF EXISTS parts, t")
        for connection in self.connections.values():
            connection.finish()


class MariadbDriver(Driver):
    ERRORS = {1062: "unique", 1452: "foreign", 1451: "foreign", 1205: "locked", 1213: "deadlock", 1020: "serialize"}

    def __init__(self, address: str) -> None:
        import pymysql

        # As in Django, UPDATE counts matched rows rather than changed rows.
        flags = pymysql.constants.CLIENT.FOUND_ROWS
        self.connections = {
            client: pymysql.connect(unix_socket=address, autocommit=True, ssl_disabled=True, client_flag=flags)
            for client in (OBSERVER, *CLIENTS)
        }
        self.error_type, self.threads = pymysql.Error, ThreadPoolExecutor(len(CLIENTS))
        self.pending: dict[int, Future[Response]] = {}
        self.execute(OBSERVER, "CREATE DATABASE IF NOT EXISTS differential")
        self.execute(OBSERVER, "SET foreign_key_checks = 0")
        for client in self.connections:
            self.execute(client, "USE differential")

    def _run(self, client: int, sql: str) -> Response:
        with self.connections[client].cursor() as cursor:
            try:
                cursor.execute(sql)
            except self.error_type as error:
                return Response(self.ERRORS.get(error.args[0], str(error)))
            # An upsert that updates a row counts as two rows.
            changed = min(cursor.rowcount, 1) if sql.startswith("INSERT") else cursor.rowcount
            return Response(None, [*cursor.fetchall()], changed)

    def execute(self, client: int, sql: str) -> list[Row]:
        response = self._run(client, sql)
        assert response.error is None, (sql, response.error)
        return response.rows

    def send(self, client: int, sql: str, receive: Receiver) -> None:
        self.pending[client] = self.threads.submit(self._run, client, sql)
        self._settle(receive)

    def catch_up(self, receive: Receiver) -> bool:
        # The background purge of a deleted record ends the waits for it.
        if not self.pending or self._are_blocked():
            return False
        self._settle(receive)
        return True

    def _settle(self, receive: Receiver) -> None:
        """Receive responses until every client is idle or blocked."""
        confirmations = 0
        while self.pending and confirmations < 2:
            done = wait(self.pending.values(), POLL_SECONDS, "FIRST_COMPLETED").done
            for other in [other for other, future in self.pending.items() if future in done]:
                receive(other, self.pending.pop(other).result())
            confirmations = confirmations + 1 if not done and self._are_blocked() else 0

    def _are_blocked(self) -> bool:
        """Return True if every pending client's thread sleeps on a lock, which is after its deadlock check."""
        [(_, _, status)] = self.execute(OBSERVER, "SHOW ENGINE INNODB STATUS")
        if str(status).count("HAS BEEN WAITING") != len(self.pending):
            return False
        [(_, sleeping)] = self.execute(OBSERVER, "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'")
        return int(sleeping) == len(self.pending)

    def load(self, program: Program) -> None:
        self.program = program
        for client in CLIENTS:
            self.execute(client, f"SET SESSION TRANSACTION ISOLATION LEVEL {program.level}")
            self.execute(client, f"SET innodb_snapshot_isolation = {int('db = MariaDB(' in program.source)}")
        for sql in ("DROP TABLE IF EXISTS parts, t", *program.schema):
            self.execute(OBSERVER, sql)

    def reset(self) -> None:
        # DELETE would leave unpurged index entries, which take locks in the next schedule.
        children = ["TRUNCATE parts"] * ("foreign_keys" in self.program.features)
        for sql in (*children, "TRUNCATE t", *self.program.inserts):
            self.execute(OBSERVER, sql)

    def abort(self) -> None:
        for client, future in self.pending.items():
            while not future.done():
                self.execute(OBSERVER, f"KILL QUERY {self.connections[client].thread_id()}")
                wait([future], 0.1)
        self.pending.clear()
        for client in self.program.clients:
            self.execute(client, "ROLLBACK")

    def close(self) -> None:
        self.threads.shutdown()
        for connection in self.connections.values():
            connection.close()


class SqliteDriver(Driver):
    """A driver with one thread: a statement that would wait for the write lock is retried after each other one."""

    def __init__(self, folder: str | Path) -> None:
        path = Path(folder) / "differential.db"
        self.connections = {
            client: sqlite3.connect(path, timeout=0, isolation_level=None) for client in (OBSERVER, *CLIENTS)
        }
        self.pending = {}
        self.openers: dict[int, list[str]] = {client: [] for client in self.connections}
        self.has_snapshot = dict.fromkeys(CLIENTS, False)
        for client in self.connections:
            self.execute(client, "PRAGMA journal_mode = WAL")
            self.execute(client, "PRAGMA synchronous = OFF")

    def execute(self, client: int, sql: str) -> list[Row]:
        if sql.startswith(("BEGIN", "SAVEPOINT", "RELEASE")):
            # BEGIN IMMEDIATE can block, and the model runs it as part of the first statement.
            self.openers[client].append(sql)
            return []
        if sql == "ROLLBACK":
            self.connections[client].rollback()
            self.openers[client], self.has_snapshot[client] = [], False
            return []
        return self.connections[client].execute(sql).fetchall()

    def _attempt(self, client: int) -> Response | None:
        connection, openers = self.connections[client], self.openers[client]
        try:
            while openers:
                connection.execute(openers[0])
                del openers[0]
            cursor = connection.execute(self.pending[client])
            response = Response(None, cursor.fetchall(), cursor.rowcount)
        except sqlite3.IntegrityError as error:
            response = Response("foreign" if "FOREIGN" in str(error) else "unique")
        except sqlite3.OperationalError as error:
            if "locked" not in str(error):
                raise
            # SQLite calls the busy handler only for a transaction that has not read yet.
            return Response("busy") if self.has_snapshot[client] else None
        self.has_snapshot[client] = connection.in_transaction
        return response

    def send(self, client: int, sql: str, receive: Receiver) -> None:
        self.pending[client] = sql
        for other in (client, *(other for other in self.pending if other != client)):
            if (response := self._attempt(other)) is not None:
                del self.pending[other]
                receive(other, response)

    def load(self, program: Program) -> None:
        self.program = program
        for sql in ("DROP TABLE IF EXISTS parts", "DROP TABLE IF EXISTS t", *program.schema):
            self.execute(OBSERVER, sql)
        for client in CLIENTS:
            self.execute(client, f"PRAGMA foreign_keys = {int('foreign_keys_off' not in program.features)}")

    def reset(self) -> None:
        for sql in ("DELETE FROM parts", "DELETE FROM t", *self.program.inserts):
            self.execute(OBSERVER, sql)

    def abort(self) -> None:
        self.pending.clear()
        for client in CLIENTS:
            self.execute(client, "ROLLBACK")

    def close(self) -> None:
        for connection in self.connections.values():
            connection.close()


DRIVERS = {"postgres": PostgresDriver, "mariadb": MariadbDriver, "sqlite": SqliteDriver}
