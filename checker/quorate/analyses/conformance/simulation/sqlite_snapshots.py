"""Databases that were open before a test: each run finds them as they were then.

Engines of SQLAlchemy keep connections for the next one who asks, and are usually made when a module is loaded. In each
run their pools are new. What an SQLite database in memory holds is put back.
"""

from __future__ import annotations

import gc
import sqlite3
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, ClassVar, TypeAlias

from quorate.analyses.conformance.simulation.reference_patching import all_objects

# its own kinds of connections refer to the class, too
from quorate.analyses.conformance.simulation.sqlite import OF_DATABASES  # noqa: F401

Pool: TypeAlias = Any
"""One of SQLAlchemy, which is loaded by those who use it."""


class OpenOnes:
    """Finds the open connections and pools. To look among all objects takes long, and each test asks.

    Each of them refers to its class, so the classes are referred to as often as when there was none just if there is
    none now.
    """

    def __init__(self) -> None:
        self._unused: dict[int, int] = {}

    def now(self) -> list[Any]:
        """Those that there are."""
        kinds = _kinds()
        counts = _references(kinds)
        if counts == self._unused:
            return []
        with all_objects():
            found = [one for one in gc.get_referrers(*kinds) if isinstance(one, tuple(kinds))]
        instances = Counter(id(type(one)) for one in found)
        self._unused = {which: count - instances[which] for which, count in counts.items()}
        return found


class OpenDatabases:
    """Those of a test."""

    current: ClassVar[OpenDatabases | None] = None

    def __init__(self) -> None:
        found = OPEN.now()
        self._memories = [(one, _copy(one)) for one in found if _is_in_memory(one)]
        pools = [one for one in found if not isinstance(one, sqlite3.Connection)]
        self._kept = [pool for pool in pools if _keeps_a_memory(pool)]
        self._before = {pool: dict(vars(pool)) for pool in pools if pool not in self._kept}
        self._has_looked_again, self._references = False, _references(_kinds())
        for pool in self._before:
            _renew(pool)

    def begin_run(self) -> None:
        """Have what was in memory when the test began."""
        for connection, copy in self._memories:
            connection.rollback()
            copy.backup(connection)

    @property
    def are_none(self) -> bool:
        """True if it is known that runs open nothing."""
        return self._has_looked_again and not self._before

    async def end_run(self) -> None:
        """Close what the run has opened."""
        if not self._has_looked_again:
            # an engine may be made when it is first needed, and kept
            self._has_looked_again = True
            if _references(_kinds()) != self._references:
                pools = {one for one in OPEN.now() if not isinstance(one, sqlite3.Connection)}
                self._before |= {pool: vars(pool.recreate()) for pool in pools - self._before.keys() - set(self._kept)}
        for pool in self._before:
            with suppress(Exception):
                if pool._is_asyncio:
                    await sys.modules["sqlalchemy.util"].greenlet_spawn(pool.dispose)
                else:
                    pool.dispose()
            _renew(pool)

    def restore(self) -> None:
        """Have them as they were."""
        self.begin_run()
        for _, copy in self._memories:
            copy.close()
        for pool, names in self._before.items():
            _set(pool, names)


OPEN = OpenOnes()


@contextmanager
def with_open_databases() -> Iterator[None]:
    """Let each run in this block find them as they are now."""
    OpenDatabases.current = databases = OpenDatabases()
    try:
        yield
    finally:
        OpenDatabases.current = None
        databases.restore()


def _is_in_memory(connection: Any) -> bool:
    if not isinstance(connection, sqlite3.Connection):
        return False
    try:
        return not sqlite3.Connection.execute(connection, "PRAGMA database_list").fetchone()[2]
    except sqlite3.Error:
        # it is closed, or belongs to another thread
        return False


def _copy(connection: sqlite3.Connection) -> sqlite3.Connection:
    copy = sqlite3.connect(":memory:")
    connection.backup(copy)
    return copy


def _kinds() -> set[type]:
    """The classes of what may be open."""
    module = sys.modules.get("sqlalchemy.pool")
    return _with_subclasses(sqlite3.Connection) | (set() if module is None else _with_subclasses(module.Pool))


def _references(kinds: set[type]) -> dict[int, int]:
    """The number of references to each of these, by identity. Sets and dicts with them as keys would count too."""
    return {id(kind): sys.getrefcount(kind) for kind in kinds}


def _with_subclasses(kind: type) -> set[type]:
    return {kind}.union(*map(_with_subclasses, kind.__subclasses__()))


def _keeps_a_memory(pool: Pool) -> bool:
    """True for the pools that SQLAlchemy has for databases in memory, if they have a connection."""
    return "connection" in vars(pool) or bool(vars(pool).get("_all_conns"))


def _renew(pool: Pool) -> None:
    _set(pool, vars(pool.recreate()))


def _set(pool: Pool, names: dict[str, Any]) -> None:
    """Give a pool the state of another; who listens to it stays."""
    its: dict[str, Any] = pool.__dict__
    its |= {**names, "dispatch": pool.dispatch}
    for name in its.keys() - names.keys():
        del its[name]
