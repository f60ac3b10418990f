"""The transaction modes of SQLite, which has a single database-wide write lock instead of row locks.

In WAL mode readers and the writer do not block each other, and each transaction takes a snapshot at its first
statement. A write waits for the lock, unless its transaction has already read: then it fails immediately if the lock is
held or another client has committed since. (SQLite documentation on isolation, transactions and WAL.)
"""

from __future__ import annotations

from quorate.language.database.dialects.isolation import Isolation

LEVELS = {
    "deferred": Isolation(has_snapshot=True, first_updater_wins=False, has_one_writer=True),
    "immediate": Isolation(has_snapshot=True, first_updater_wins=False, has_one_writer=True, begins_locked=True),
}
"""The rules of BEGIN DEFERRED and BEGIN IMMEDIATE."""
ACQUIRE_WRITE_LOCK = """
if self._writer is not None and self._writer != W:
    if W in self._snapshot:
        BUSY
    self._waits[W] = self._writer
    title_(self, "waits for", self._writer)
    self._doing[W] = self._Place.LABEL_waits
    return
if W in self._outdated:
    BUSY
self._writer = W
self._snapshot.add(W)
"""
"""Template that takes the write lock, waits for it, or fails with "database is locked"."""
OUTDATE_SNAPSHOTS = """
for v in self._Client:
    if v != w and v in self._snapshot:
        self._outdated.add(v)
"""
"""Template run when a write commits: other clients that hold a snapshot can no longer write."""
RELEASE_WRITE_LOCK = """
self._outdated.discard(w)
if self._writer == w:
    self._writer = None
"""
