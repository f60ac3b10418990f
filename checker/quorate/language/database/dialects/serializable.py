"""What PostgreSQL refuses at the level serializable: the dangerous structure of Cahill, Röhm and Fekete, Serializable
Isolation for Snapshot Databases, 2008, as PostgreSQL has it (Ports and Grittner, 2012).

One transaction has read what the second has written, the second what a third has written, and the third has committed
before both. Then the second is refused, or the first if the second has committed.

A query by id reads that row; any other reads the whole table, rows that are not there yet too. PostgreSQL does the same
where it reads a table from beginning to end. With an index it may refuse less, and where rows share a page, more.
"""

READ = """
self._strict.add(W)
for r_ in self.TABLE_id:
    if IS_READ:
        self._TABLE_read[W].add(r_)
        if self._TABLE_old[W][r_] is not None:
            self._stale.add(W)
            if r_ in self._TABLE_risky[W]:
                self._doomed.add(W)
"""
"""A statement reads. A row that has an old version was written since the snapshot."""

REFUSED = """
found = w in self._doomed
if w in self._stale:
    ROWS
return found
"""
REFUSED_FOR = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
        if r in self._TABLE_watched[w] or any(v != w and r in self._TABLE_read[v] for v in self._Client):
            found = True
"""

NOTICE = """
for r in self.TABLE_id:
    if w in self._strict and self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
        for v in self._Client:
            if v != w and r in self._TABLE_read[v]:
                self._stale.add(v)
            if v in self._snapshot and w in self._stale and self._TABLE_old[v][r] is None:
                self._TABLE_risky[v].add(r)
"""
"""Before a COMMIT: who has read what is about to change? A row is risky to read if whoever changed it had read what was
changed before."""
WATCH = """
for r in self.TABLE_id:
    for v in self._Client:
        if v != w and v in self._strict and r in self._TABLE_read[w] and self._has_old(v):
            self._TABLE_watched[v].add(r)
"""
"""What was read stays of interest to those whose transaction is still open, if another one has committed before."""
HAS_OLD = "any(self._TABLE_old[w][r] is not None for r in self.TABLE_id)"
FORGET = """
for r in self.TABLE_id:
    self._TABLE_read[w].discard(r)
    self._TABLE_watched[w].discard(r)
    self._TABLE_risky[w].discard(r)
"""
END = """
self._strict.discard(w)
self._stale.discard(w)
self._doomed.discard(w)
"""
