# ruff: noqa: F841, N803, SIM102
"""Serializable snapshot isolation (SSI): detection of the dangerous structure of Cahill, Röhm and Fekete (Serializable
Isolation for Snapshot Databases, 2008), as implemented in PostgreSQL (Ports and Grittner, 2012).

The structure is two consecutive rw-antidependencies T1 → T2 → T3 in which T3 commits first. The pivot T2 is aborted, or
T1 if T2 has already committed.

A query by id reads that row; any other query reads the whole table, including absent rows. PostgreSQL does the same for
a sequential scan. With an index it may abort fewer transactions, and more where rows share a page.
"""

from __future__ import annotations

from typing import Any

from quorate.language.transform.templates import Block, template


@template
def record_read(self: Any, W: Any, IS_READ: Any) -> None:
    """Record a statement's read set. A row with an old version was written since the snapshot."""
    self._strict.add(W)
    for r_ in self.TABLE_id:
        if IS_READ:
            self._TABLE_read[W].add(r_)
            if self._TABLE_old[W][r_] is not None:
                self._stale.add(W)
                if r_ in self._TABLE_risky[W]:
                    self._doomed.add(W)


@template
def fail_if_refused(self: Any, W: Any, SERIALIZE: Block, DONE: Block) -> None:
    """End a statement or COMMIT with a serialization failure if the transaction must abort."""
    if self._is_refused(W):
        SERIALIZE()
    else:
        DONE()


@template
def define_is_refused(Any: Any, PIVOT_CHECKS: Block) -> None:
    """Define the test of whether a transaction must abort."""

    def _is_refused(self: Any, w: Any) -> Any:
        found = w in self._doomed
        if w in self._stale:
            PIVOT_CHECKS()
        return found


@template
def pivot_check(self: Any, w: Any) -> None:
    """Set `found` if another transaction read a row that this one wrote."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
            if r in self._TABLE_watched[w] or any(v != w and r in self._TABLE_read[v] for v in self._Client):
                found = True


@template
def mark_conflicts(self: Any, w: Any) -> None:
    """Before a COMMIT, give each reader of a written row an outgoing rw-conflict (`_stale`).

    The row becomes risky to read if the writer has such a conflict itself.
    """
    for r in self.TABLE_id:
        if w in self._strict and self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
            for v in self._Client:
                if v != w and r in self._TABLE_read[v]:
                    self._stale.add(v)
                if v in self._snapshot and w in self._stale and self._TABLE_old[v][r] is None:
                    self._TABLE_risky[v].add(r)


@template
def retain_reads(self: Any, w: Any) -> None:
    """Pass a committed read set to the open transactions that overlap an earlier committed write."""
    for r in self.TABLE_id:
        for v in self._Client:
            if v != w and v in self._strict and r in self._TABLE_read[w] and self._has_old(v):
                self._TABLE_watched[v].add(r)


@template
def define_has_old(Any: Any, IN_ANY_TABLE: Any) -> None:
    """Define the test of whether any row was written since a client's snapshot."""

    def _has_old(self: Any, w: Any) -> Any:
        return IN_ANY_TABLE


@template
def has_old_version(self: Any, w: Any) -> Any:
    """Test whether a row of the table was written since a client's snapshot."""
    return any(self._TABLE_old[w][r] is not None for r in self.TABLE_id)


@template
def clear_read_sets(self: Any, w: Any) -> None:
    """Forget the reads of a transaction that ends."""
    for r in self.TABLE_id:
        self._TABLE_read[w].discard(r)
        self._TABLE_watched[w].discard(r)
        self._TABLE_risky[w].discard(r)


@template
def clear_flags(self: Any, w: Any) -> None:
    """Forget the conflicts of a transaction that ends."""
    self._strict.discard(w)
    self._stale.discard(w)
    self._doomed.discard(w)
