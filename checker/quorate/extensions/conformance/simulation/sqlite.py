"""SQLite under simulation: calls get injected delays, and lock waits use virtual time."""

import functools
import sqlite3
from collections.abc import Callable
from typing import Any

from quorate.extensions.conformance.simulation.sqlite_clock import override_time_functions
from quorate.extensions.conformance.simulation.threads.scheduler import MIN_LATENCY, current_scheduler

MAX_CALL_DELAY = 1.0
"""The longest injected delay, in seconds. It stays below SQLite's default busy timeout of 5 s."""
BUSY_POLL_INTERVAL = 0.01
"""The time between retries on a locked database, in seconds."""
SQLITE_BUSY = 5
"""The primary result code, which is the low byte of an extended error code."""
NON_READING = ("BEGIN", "PRAGMA", "SAVEPOINT")
"""The statements that do not count as a read by the transaction."""


class TimedConnection(sqlite3.Connection):
    """A connection whose calls take virtual time. It is also mixed into user-supplied `factory` classes."""

    busy_timeout = 5.0
    """The longest wait for a lock, in seconds."""
    has_read = False
    """True once the transaction has read. It must then not wait for a lock, because that could deadlock."""

    def cursor(self, factory: Any = sqlite3.Cursor) -> Any:
        return super().cursor(_with_mixin(factory, TimedCursor))

    def execute(self, *args: Any) -> Any:
        """Execute through `cursor()`, which the C implementation would bypass."""
        return self.cursor().execute(*args)

    def executemany(self, *args: Any) -> Any:
        return self.cursor().executemany(*args)

    def executescript(self, *args: Any) -> Any:
        return self.cursor().executescript(*args)

    def commit(self) -> None:
        """Commit, waiting in virtual time for readers to release their locks."""
        if self.in_transaction:
            _call_with_delay(self, "COMMIT", super().commit)

    def rollback(self) -> None:
        if self.in_transaction:
            _call_with_delay(self, "ROLLBACK", super().rollback)

    def __exit__(self, error_type: Any, error: Any, traceback: Any) -> Any:
        if error_type is not None:
            self.rollback()
            return False
        try:
            self.commit()
        except BaseException:
            self.rollback()
            raise
        return False


class TimedCursor(sqlite3.Cursor):
    """A cursor whose statements take virtual time."""

    def execute(self, sql: str, *args: Any) -> Any:
        return _call_with_delay(self.connection, sql, lambda: super(TimedCursor, self).execute(sql, *args))

    def executemany(self, sql: str, rows: Any) -> Any:
        """Execute `sql` for each row. `rows` is copied first, because a retry would find an iterator exhausted."""
        rows = list(rows)
        return _call_with_delay(self.connection, sql, lambda: super(TimedCursor, self).executemany(sql, rows))

    def executescript(self, sql: str) -> Any:
        """Wait until the database is unlocked, then run the script uninterrupted, so that no statement is retried."""
        self.connection.commit()
        _call_with_delay(self.connection, "BEGIN", self._probe_exclusive_lock)
        return super().executescript(sql)

    def _probe_exclusive_lock(self) -> None:
        try:
            super().execute("BEGIN EXCLUSIVE")
        except sqlite3.OperationalError as error:
            if _is_busy(error):
                raise
        else:
            super().execute("ROLLBACK")


def _is_busy(error: sqlite3.OperationalError) -> bool:
    return getattr(error, "sqlite_errorcode", 0) & 0xFF == SQLITE_BUSY


@functools.cache
def _with_mixin(base: type, mixin: type) -> type:
    """Return a subclass of `base` with the methods of `mixin`, or `base` itself if it already has them."""
    return base if issubclass(base, mixin) else type(base.__name__, (mixin, base), {})


def _call_with_delay(connection: Any, sql: str, call: Callable[[], Any]) -> Any:
    scheduler = current_scheduler()
    if scheduler is None or scheduler.is_ending:
        return call()
    keyword = sql.split(maxsplit=1)[0].upper() if sql else ""
    scheduler.sleep(MIN_LATENCY)
    scheduler.maybe_delay(f"{keyword} in the database", MAX_CALL_DELAY)
    deadline = scheduler.clock.now + connection.busy_timeout
    while True:
        try:
            result = call()
        except sqlite3.OperationalError as error:
            if not _is_busy(error) or scheduler.clock.now >= deadline or (connection.has_read and keyword != "COMMIT"):
                raise
        else:
            connection.has_read = connection.in_transaction and (connection.has_read or keyword not in NON_READING)
            return result
        scheduler.sleep(BUSY_POLL_INTERVAL)


def _simulated_connect(database: Any, *args: Any, **kwargs: Any) -> Any:
    if current_scheduler() is None:
        return real_connect(database, *args, **kwargs)
    kwargs |= zip(ARG_NAMES, args, strict=False)
    factory = _with_mixin(kwargs.pop("factory", sqlite3.Connection), TimedConnection)
    timeout = kwargs.pop("timeout", TimedConnection.busy_timeout)
    connection: Any = real_connect(database, timeout=0, factory=factory, **kwargs)
    connection.busy_timeout = timeout
    override_time_functions(connection)
    # The host never loses power in a simulation, and syncing would dominate the run time.
    sqlite3.Connection.execute(connection, "PRAGMA synchronous=OFF").close()
    return connection


ARG_NAMES = ("timeout", "detect_types", "isolation_level", "check_same_thread", "factory", "cached_statements", "uri")
"""The optional parameters of `sqlite3.connect`, in positional order."""
real_connect = sqlite3.connect
SQLITE_PATCHES: dict[Any, Any] = {real_connect: _simulated_connect}
