"""What SQLite does where PostgreSQL locks rows: one client writes at a time.

In WAL mode readers and the writer do not wait for each other, and each transaction has a snapshot from its first
statement on. A statement that writes needs the database for itself. It waits for whoever has it, but not if its
transaction has read before: then it fails at once, and so it does if somebody else has committed since. (SQLite's pages
on isolation, transactions and write-ahead logging.)
"""

from __future__ import annotations

from quorate.language.database.dialects.isolation import Isolation

LEVELS = {
    "deferred": Isolation(has_snapshot=True, refuses_changed=False, has_one_writer=True),
    "immediate": Isolation(has_snapshot=True, refuses_changed=False, has_one_writer=True, begins_locked=True),
}
"""How a transaction begins."""
WRITER = """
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
"""Before a statement writes."""
CHANGED = """
for v in self._Client:
    if v != w and v in self._snapshot:
        self._outdated.add(v)
"""
"""Whoever has a snapshot cannot write any more once somebody else has changed a row."""
END = """
self._outdated.discard(w)
if self._writer == w:
    self._writer = None
"""
"""The end of a transaction."""
