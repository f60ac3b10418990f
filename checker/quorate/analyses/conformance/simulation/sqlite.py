"""SQLite in a schedule: each call takes its time, and who finds the file locked waits in the time of the run."""

from __future__ import annotations

import functools
import sqlite3
from collections.abc import Callable
from typing import Any

from quorate.analyses.conformance.simulation.threads.scheduler import LATENCY, ThreadTurns

SLOWEST = 1.0
"""How much longer a call takes at most, in seconds: less than the 5 s after which others give up."""
LOOKS_AGAIN = 0.01
"""How often somebody looks whether a file is still locked, in seconds."""
BUSY = 5
"""SQLITE_BUSY, in the lowest byte of an error code."""
OPENS = ("BEGIN", "PRAGMA", "SAVEPOINT")
"""Statements after which a transaction has read nothing yet."""


class TimedConnection(sqlite3.Connection):
    """A connection whose calls take time. Each `factory` that a program gives gets these methods, too."""

    patience = 5.0
    """How long it waits for a lock, in seconds."""
    reads = False
    """True if its transaction has read something. Then it cannot wait for a lock: who has it may wait for this one."""

    def cursor(self, factory: Any = sqlite3.Cursor) -> Any:
        """A cursor whose calls take time."""
        return super().cursor(_timed(factory, TimedCursor))

    def execute(self, *arguments: Any) -> Any:
        """The same as with a cursor; what C does by itself takes no time."""
        return self.cursor().execute(*arguments)

    def executemany(self, *arguments: Any) -> Any:
        """The same for many rows."""
        return self.cursor().executemany(*arguments)

    def executescript(self, *arguments: Any) -> Any:
        """The same for many statements."""
        return self.cursor().executescript(*arguments)

    def commit(self) -> None:
        """Wait until nobody reads any more."""
        if self.in_transaction:
            _take_time(self, "COMMIT", super().commit)

    def rollback(self) -> None:
        """Takes time, too."""
        if self.in_transaction:
            _take_time(self, "ROLLBACK", super().rollback)

    def __exit__(self, kind: Any, error: Any, trace: Any) -> Any:
        if kind is not None:
            self.rollback()
            return False
        try:
            self.commit()
        except BaseException:
            self.rollback()
            raise
        return False


class TimedCursor(sqlite3.Cursor):
    """A cursor of such a connection."""

    def execute(self, sql: str, *arguments: Any) -> Any:
        """Run a statement."""
        return _take_time(self.connection, sql, lambda: super(TimedCursor, self).execute(sql, *arguments))

    def executemany(self, sql: str, rows: Any) -> Any:
        """Run it for many rows, which may be asked for only once."""
        rows = list(rows)
        return _take_time(self.connection, sql, lambda: super(TimedCursor, self).executemany(sql, rows))

    def executescript(self, sql: str) -> Any:
        """Run many. Nobody else can lock the file between them, so that none of them runs twice."""
        self.connection.commit()
        _take_time(self.connection, "BEGIN", self._wait_for_everybody)
        return super().executescript(sql)

    def _wait_for_everybody(self) -> None:
        try:
            super().execute("BEGIN EXCLUSIVE")
        except sqlite3.OperationalError as error:
            if _is_busy(error):
                raise
        else:
            super().execute("ROLLBACK")


def _is_busy(error: sqlite3.OperationalError) -> bool:
    return getattr(error, "sqlite_errorcode", 0) & 0xFF == BUSY


@functools.cache
def _timed(kind: type, methods: type) -> type:
    """The same class, whose methods take time."""
    return kind if issubclass(kind, methods) else type(kind.__name__, (methods, kind), {})


def _take_time(connection: Any, sql: str, call: Callable[[], Any]) -> Any:
    turns = ThreadTurns.current
    if turns is None or turns.me() is None or turns.is_ending:
        return call()
    what = sql.split(maxsplit=1)[0].upper() if sql else ""
    turns.sleep(LATENCY)
    turns.late(f"{what} in the database", SLOWEST)
    end = turns.clock.now + connection.patience
    while True:
        try:
            found = call()
        except sqlite3.OperationalError as error:
            if not _is_busy(error) or turns.clock.now >= end or (connection.reads and what != "COMMIT"):
                raise
        else:
            connection.reads = connection.in_transaction and (connection.reads or what not in OPENS)
            return found
        turns.sleep(LOOKS_AGAIN)


def _connect(database: Any, *more: Any, **named: Any) -> Any:
    if ThreadTurns.current is None or ThreadTurns.current.me() is None:
        return connect(database, *more, **named)
    named |= zip(OPTIONS, more, strict=False)
    kind = _timed(named.pop("factory", sqlite3.Connection), TimedConnection)
    patience = named.pop("timeout", TimedConnection.patience)
    made: Any = connect(database, timeout=0, factory=kind, **named)
    made.patience = patience
    # no run loses the power of this machine, and the disk would take most of its time
    sqlite3.Connection.execute(made, "PRAGMA synchronous=OFF").close()
    return made


OPTIONS = ("timeout", "detect_types", "isolation_level", "check_same_thread", "factory", "cached_statements", "uri")
"""Those of `connect`, in its order."""
connect = sqlite3.connect
OF_DATABASES: dict[Any, Any] = {connect: _connect}
