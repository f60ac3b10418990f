# ruff: noqa: N803
"""The transaction modes of SQLite, which has a single database-wide write lock instead of row locks.

In WAL mode readers and the writer do not block each other, and each transaction takes a snapshot at its first
statement. A write waits for the lock, unless its transaction has already read: then it fails immediately if the lock is
held or another client has committed since. (SQLite documentation on isolation, transactions and WAL.)
"""

from typing import Any

from quorate.extensions.database.dialects.isolation import Isolation
from quorate.language.transform.templates import Block, template

LEVELS = {
    "deferred": Isolation(has_snapshot=True, first_updater_wins=False, has_one_writer=True),
    "immediate": Isolation(has_snapshot=True, first_updater_wins=False, has_one_writer=True, begins_locked=True),
}
"""The rules of BEGIN DEFERRED and BEGIN IMMEDIATE."""


@template
def acquire_write_lock(self: Any, W: Any, BUSY: Block, WAIT: Block) -> None:
    """Take the write lock, wait for it, or fail because the database is locked."""
    if self._writer is not None and self._writer != W:
        if W in self._snapshot:
            BUSY()
        WAIT()
    if W in self._outdated:
        BUSY()
    self._writer = W
    self._maybe_outdated.discard(W)
    self._snapshot.add(W)


@template
def outdate_snapshots(self: Any, w: Any, r: Any) -> None:
    """Prevent other clients that hold a snapshot from writing, when a write commits.

    A write that leaves its row unchanged modifies a page only sometimes, as when it assigns an indexed column.
    """
    for v in self._Client:
        if v != w and v in self._snapshot:
            if self._TABLE_new[r].row != self.TABLE[r]:
                self._outdated.add(v)
                self._maybe_outdated.discard(v)
            elif v not in self._outdated:
                self._maybe_outdated.add(v)


@template
def release_write_lock(self: Any, w: Any) -> None:
    """Release the write lock when a transaction ends."""
    self._outdated.discard(w)
    self._maybe_outdated.discard(w)
    if self._writer == w:
        self._writer = None
        self._has_undone = False


@template
def note_undone_writes(self: Any, w: Any) -> None:
    """Note a rollback to a savepoint by a client with writes. The restored pages stay modified."""
    if any(self._TABLE_lock[r] == w and self._TABLE_new[r] is not None for r in self.TABLE_id):
        self._has_undone = True


@template
def commit_undone_writes(self: Any, w: Any) -> None:
    """Let the commit of restored pages outdate other snapshots."""
    for v in self._Client:
        if self._has_undone and self._writer == w and v != w and v in self._snapshot and v not in self._outdated:
            self._maybe_outdated.add(v)
