"""Serializable snapshot isolation (SSI): detection of the dangerous structure of Cahill, Röhm and Fekete (Serializable
Isolation for Snapshot Databases, 2008), as implemented in PostgreSQL (Ports and Grittner, 2012).

The structure is two consecutive rw-antidependencies T1 → T2 → T3 in which T3 commits first. The pivot T2 is aborted, or
T1 if T2 has already committed.

A query by id reads that row; any other query reads the whole table, including absent rows. PostgreSQL does the same for
a sequential scan. With an index it may abort fewer transactions, and more where rows share a page.
"""

RECORD_READ = """
self._strict.add(W)
for r_ in self.TABLE_id:
    if IS_READ:
        self._TABLE_read[W].add(r_)
        if self._TABLE_old[W][r_] is not None:
            self._stale.add(W)
            if r_ in self._TABLE_risky[W]:
                self._doomed.add(W)
"""
"""Template that records a statement's read set. A row with an old version was written since the snapshot."""

MUST_ABORT = """
found = w in self._doomed
if w in self._stale:
    ROWS
return found
"""
PIVOT_CHECK = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
        if r in self._TABLE_watched[w] or any(v != w and r in self._TABLE_read[v] for v in self._Client):
            found = True
"""

MARK_CONFLICTS = """
for r in self.TABLE_id:
    if w in self._strict and self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
        for v in self._Client:
            if v != w and r in self._TABLE_read[v]:
                self._stale.add(v)
            if v in self._snapshot and w in self._stale and self._TABLE_old[v][r] is None:
                self._TABLE_risky[v].add(r)
"""
"""Template run before a COMMIT: gives each reader of a written row an outgoing rw-conflict (`_stale`), and marks the
row as risky to read if the writer has such a conflict itself."""
RETAIN_READS = """
for r in self.TABLE_id:
    for v in self._Client:
        if v != w and v in self._strict and r in self._TABLE_read[w] and self._has_old(v):
            self._TABLE_watched[v].add(r)
"""
"""Template that passes a committed read set to the open transactions that overlap an earlier committed write."""
HAS_OLD_VERSION = "any(self._TABLE_old[w][r] is not None for r in self.TABLE_id)"
CLEAR_READ_SETS = """
for r in self.TABLE_id:
    self._TABLE_read[w].discard(r)
    self._TABLE_watched[w].discard(r)
    self._TABLE_risky[w].discard(r)
"""
CLEAR_FLAGS = """
self._strict.discard(w)
self._stale.discard(w)
self._doomed.discard(w)
"""
