"""Snapshots of the databases that are open before a test, so that every run starts from the same state.

SQLAlchemy engines are usually created at import time and pool their connections, so each run gets fresh pools.
In-memory SQLite databases are restored from a backup.
"""

import gc
import sqlite3
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, ClassVar

from quorate.extensions.conformance.simulation.reference_patching import unfrozen_gc

# Imported early because its Connection subclasses affect the reference counts.
from quorate.extensions.conformance.simulation.sqlite import SQLITE_PATCHES  # noqa: F401

type SQLAlchemyPool = Any
"""A connection pool. It is untyped because SQLAlchemy is an optional dependency."""


class ConnectionFinder:
    """A finder of live SQLite connections and SQLAlchemy pools.

    Every instance holds a reference to its class. The slow heap scan is therefore skipped while the reference counts of
    these classes are the same as when they had no instances.
    """

    def __init__(self) -> None:
        self._baseline_counts: dict[int, int] = {}

    def find(self) -> list[Any]:
        classes = _tracked_classes()
        counts = _refcounts(classes)
        if counts == self._baseline_counts:
            return []
        with unfrozen_gc():
            live = [obj for obj in gc.get_referrers(*classes) if isinstance(obj, tuple(classes))]
        instances = Counter(id(type(obj)) for obj in live)
        self._baseline_counts = {key: count - instances[key] for key, count in counts.items()}
        return live


class DatabaseSnapshot:
    """The state of the in-memory databases and connection pools at the start of a test."""

    current: ClassVar[DatabaseSnapshot | None] = None

    def __init__(self) -> None:
        live = CONNECTION_FINDER.find()
        self._backups = [(obj, _copy_to_memory(obj)) for obj in live if _is_in_memory(obj)]
        pools = [obj for obj in live if not isinstance(obj, sqlite3.Connection)]
        self._in_memory_pools = [pool for pool in pools if _holds_in_memory_database(pool)]
        self._pool_states = {pool: dict(vars(pool)) for pool in pools if pool not in self._in_memory_pools}
        self._has_rescanned, self._class_refcounts = False, _refcounts(_tracked_classes())
        for pool in self._pool_states:
            _reset_pool(pool)

    def begin_run(self) -> None:
        """Restore the in-memory databases from their backups."""
        for connection, copy in self._backups:
            connection.rollback()
            copy.backup(connection)

    @property
    def has_no_pools(self) -> bool:
        """True once a completed run has confirmed that there are no pools to dispose of."""
        return self._has_rescanned and not self._pool_states

    async def end_run(self) -> None:
        """Close the pooled connections that the run opened, and reset the pools."""
        if not self._has_rescanned:
            # The first run may have created and cached an engine.
            self._has_rescanned = True
            if _refcounts(_tracked_classes()) != self._class_refcounts:
                pools = {obj for obj in CONNECTION_FINDER.find() if not isinstance(obj, sqlite3.Connection)}
                for pool in pools - self._pool_states.keys() - set(self._in_memory_pools):
                    self._pool_states[pool] = vars(pool.recreate())
        for pool in self._pool_states:
            with suppress(Exception):
                if pool._is_asyncio:
                    await sys.modules["sqlalchemy.util"].greenlet_spawn(pool.dispose)
                else:
                    pool.dispose()
            _reset_pool(pool)

    def restore(self) -> None:
        """Return the databases and pools to their state before the test."""
        self.begin_run()
        for _, copy in self._backups:
            copy.close()
        for pool, state in self._pool_states.items():
            _set_pool_state(pool, state)


CONNECTION_FINDER = ConnectionFinder()


@contextmanager
def snapshot_databases() -> Iterator[None]:
    """Make every run in this block start with the databases in their current state."""
    DatabaseSnapshot.current = databases = DatabaseSnapshot()
    try:
        yield
    finally:
        DatabaseSnapshot.current = None
        databases.restore()


def _is_in_memory(connection: Any) -> bool:
    if not isinstance(connection, sqlite3.Connection):
        return False
    try:
        return not sqlite3.Connection.execute(connection, "PRAGMA database_list").fetchone()[2]
    except sqlite3.Error:
        # The connection is closed or belongs to another thread.
        return False


def _copy_to_memory(connection: sqlite3.Connection) -> sqlite3.Connection:
    copy = sqlite3.connect(":memory:")
    connection.backup(copy)
    return copy


def _tracked_classes() -> set[type]:
    """Return the SQLite connection classes and, if SQLAlchemy is loaded, its pool classes."""
    module = sys.modules.get("sqlalchemy.pool")
    return _with_subclasses(sqlite3.Connection) | (set() if module is None else _with_subclasses(module.Pool))


def _refcounts(classes: set[type]) -> dict[int, int]:
    """Return the reference count of each class, keyed by `id` so that the result adds no references."""
    return {id(cls): sys.getrefcount(cls) for cls in classes}


def _with_subclasses(cls: type) -> set[type]:
    return {cls}.union(*map(_with_subclasses, cls.__subclasses__()))


def _holds_in_memory_database(pool: SQLAlchemyPool) -> bool:
    """Return whether `pool` is one of SQLAlchemy's pools for in-memory databases and has a connection."""
    return "connection" in vars(pool) or bool(vars(pool).get("_all_conns"))


def _reset_pool(pool: SQLAlchemyPool) -> None:
    _set_pool_state(pool, vars(pool.recreate()))


def _set_pool_state(pool: SQLAlchemyPool, state: dict[str, Any]) -> None:
    """Replace the pool's attributes with `state`, but keep its event listeners."""
    attributes: dict[str, Any] = pool.__dict__
    attributes |= {**state, "dispatch": pool.dispatch}
    for name in attributes.keys() - state.keys():
        del attributes[name]
