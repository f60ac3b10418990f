"""The helper methods shared by all database steps: row visibility, COMMIT, ROLLBACK, savepoints, deadlock detection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.language.database import innodb_locks
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.dialects import serializable, sqlite
from quorate.language.database.foreign_keys import ForeignKeys
from quorate.language.database.innodb_indexes import table_indexes
from quorate.language.transform.text_templates import fill_placeholder_lines

SNAPSHOT_READ = "self._TABLE_old[w][r].row if self._TABLE_old[w][r] is not None else "
COMMIT = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        if self._TABLE_new[r] is not None:
            CHANGED
            KEEP
            if self._TABLE_new[r].fresh:
                for v in self._Client:
                    LOSE
            self.TABLE[r] = self._TABLE_new[r].row
            self._TABLE_new[r] = None
        self._TABLE_lock[r] = None
"""
KEEP_VERSION = """
for v in self._Client:
    if v != w and v in self._snapshot and self._TABLE_old[v][r] is None:
        self._TABLE_old[v][r] = self._TABLE_version(row=self.TABLE[r])
"""
KEEP_REFERENCED = """
for v in self._Client:
    if v != w and v in self._snapshot:
        old = self._TABLE_old[v][r]
        if old is None:
            self._TABLE_old[v][r] = self._TABLE_version(row=self.TABLE[r], is_gone=self._TABLE_new[r].is_gone)
        elif self._TABLE_new[r].is_gone:
            self._TABLE_old[v][r] = self._TABLE_version(row=old.row, is_gone=True)
"""
"""Template that keeps the old version for clients with a snapshot. `is_gone` forbids new references to it."""
DROP_PENDING = "self._TABLE_todo[v].discard(r)"
"""Template that drops a reinserted row from a waiting statement's work list, because it is a different row."""
ROLLBACK = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_new[r] = None
        self._TABLE_lock[r] = None
self._TABLE_todo[w] = set()
"""
DROP_VERSIONS = """
for r in self.TABLE_id:
    self._TABLE_old[w][r] = None
"""
RELEASE_SHARES = """
for r in self.TABLE_id:
    self._TABLE_share[r].discard(w)
    if self._TABLE_lock[r] is None:
        self._TABLE_strong[r] = False
"""
SAVEPOINT = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_savedN[r] = self._TABLE_kept(change=self._TABLE_new[r])
"""
RELEASE_SAVEPOINT = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_savedN[r] = None
"""
ROLLBACK_TO = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        if self._TABLE_savedN[r] is None:
            self._TABLE_new[r] = None
            UNLOCK
        else:
            self._TABLE_new[r] = self._TABLE_savedN[r].change
            self._TABLE_savedN[r] = None
self._TABLE_todo[w] = set()
"""
WAKE_WAITERS = """
for v in self._Client:
    if self._waits[v] == w:
        self._waits[v] = None
"""
END_WAITS = f"self._waits[w] = None\n{WAKE_WAITERS}"
IS_DEADLOCKED = """
v = self._waits[w]
for _ in range(len(self._Client)):
    if v is not None and v != w:
        v = self._waits[v]
return v == w
"""


@dataclass(frozen=True)
class DatabaseTraits:
    """The features that the transactions of a model need in addition to rows and row locks."""

    has_snapshots: bool
    savepoints: Sequence[int]
    """The savepoint numbers in use. Savepoint 0 serves to roll back a single statement."""

    is_serializable: bool
    has_one_writer: bool
    locks_scans: bool


def helper_methods(
    tables: Mapping[str, DatabaseTable], references: ForeignKeys, traits: DatabaseTraits
) -> Iterator[tuple[str, str, str]]:
    """Yield (name, parameters, source) for each helper method that the steps call.

    For a table `jobs`, `_jobs_now` returns the latest row version visible to a client, `_jobs_seen` the snapshot's.
    """

    def per_table(source: str, separator: str = "") -> str:
        return separator.join(source.replace("TABLE", name) for name in tables)

    commit, rollback, all_cleanup = "", "", ""
    rollback_to = fill_placeholder_lines(ROLLBACK_TO, UNLOCK="self._TABLE_lock[r] = None")
    if traits.locks_scans:
        rollback_to = innodb_locks.CLEAR_INSERTS + fill_placeholder_lines(ROLLBACK_TO, UNLOCK=innodb_locks.UNLOCK_NEW)
    if traits.is_serializable:
        commit = per_table(serializable.MARK_CONFLICTS)
        yield "_has_old", "w", f"return {per_table(serializable.HAS_OLD_VERSION, ' or ')}"
        yield (
            "_is_refused",
            "w",
            fill_placeholder_lines(serializable.MUST_ABORT, ROWS=per_table(serializable.PIVOT_CHECK)),
        )
    for name, table in tables.items():
        own_write = "self._TABLE_new[r].row if self._TABLE_new[r] is not None and self._TABLE_lock[r] == w else "
        snapshot = SNAPSHOT_READ if traits.has_snapshots else ""
        yield f"_{name}_now", "w, r", f"return {own_write}self.TABLE[r]".replace("TABLE", name)
        yield f"_{name}_seen", "w, r", f"return {own_write}{snapshot}self.TABLE[r]".replace("TABLE", name)
        cleanup = (DROP_VERSIONS if traits.has_snapshots else "") + (
            RELEASE_SHARES if references.is_referenced(name) else ""
        )
        if traits.locks_scans:
            indexes = table_indexes(table)
            cleanup += innodb_locks.emit_lock_release(indexes)
            for method, parameters, source in innodb_locks.lock_methods(indexes):
                yield method.replace("TABLE", name), parameters, source.replace("TABLE", name)
        keep = (KEEP_REFERENCED if references.is_referenced(name) else KEEP_VERSION) if traits.has_snapshots else ""
        outdate = sqlite.OUTDATE_SNAPSHOTS if traits.has_one_writer else ""
        # A client with a snapshot still waits for the old row.
        drop = f"if v not in self._snapshot:\n    {DROP_PENDING}" if traits.has_snapshots else DROP_PENDING
        drop = "pass" if traits.locks_scans else drop
        commit += (fill_placeholder_lines(COMMIT, CHANGED=outdate, KEEP=keep, LOSE=drop) + "\n").replace("TABLE", name)
        release = "".join(RELEASE_SAVEPOINT.replace("savedN", f"saved{number}") for number in traits.savepoints)
        release += innodb_locks.CLEAR_INSERTS if traits.locks_scans else ""
        rollback += (release + ROLLBACK).replace("TABLE", name)
        all_cleanup += cleanup.replace("TABLE", name)
    for number in traits.savepoints:
        for method, source, end in (
            ("_save", SAVEPOINT, ""),
            ("_release", RELEASE_SAVEPOINT, ""),
            ("_roll_back_to", rollback_to, END_WAITS),
        ):
            yield f"{method}{number}", "w", per_table(source.replace("savedN", f"saved{number}")) + end
    end = all_cleanup + END_WAITS + ("self._snapshot.discard(w)\n" if traits.has_snapshots else "")
    end += sqlite.RELEASE_WRITE_LOCK if traits.has_one_writer else ""
    if traits.is_serializable:
        commit += per_table(serializable.RETAIN_READS)
        end += per_table(serializable.CLEAR_READ_SETS) + serializable.CLEAR_FLAGS
    yield "_commit", "w", commit + end
    yield "_rollback", "w", rollback + end
    yield "_is_deadlocked", "w", IS_DEADLOCKED
