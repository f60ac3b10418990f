# ruff: noqa: B007, N802, N803
"""Templates for the helper methods in `transactions.py`. `w` is the calling client and `r` is a row's id."""

from typing import Any

from quorate.language.transform.templates import Block, template


@template
def define_method(Any: Any, BODY: Block) -> None:
    """Define a helper method that acts on a client's transaction."""

    def NAME(self: Any, w: Any) -> None:
        BODY()


# -- row visibility


@template
def define_read(Any: Any, COMMITTED: Any) -> None:
    """Define a view of a row: the client's own write, or else a committed version."""

    def _TABLE_VIEW(self: Any, w: Any, r: Any) -> Any:
        return self._TABLE_new[r].row if self._TABLE_new[r] is not None and self._TABLE_lock[r] == w else COMMITTED


@template
def latest_version(self: Any, r: Any) -> Any:
    """Read the latest committed version of a row."""
    return self.TABLE[r]


@template
def snapshot_version(self: Any, w: Any, r: Any) -> Any:
    """Read the version of a row in the client's snapshot."""
    return self._TABLE_old[w][r].row if self._TABLE_old[w][r] is not None else self.TABLE[r]


# -- the end of a transaction


@template
def commit(self: Any, w: Any, BEFORE_WRITE: Block, DROP_PENDING: Block) -> None:
    """Publish a client's writes and release its row locks."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            if self._TABLE_new[r] is not None:
                BEFORE_WRITE()
                if self._TABLE_new[r].fresh:
                    for v in self._Client:
                        DROP_PENDING()
                self.TABLE[r] = self._TABLE_new[r].row
                self._TABLE_new[r] = None
            self._TABLE_lock[r] = None


@template
def retire_id(self: Any, r: Any) -> None:
    """Record the id of a deleted row as used. An initial row has had no INSERT to do so."""
    if self._TABLE_new[r].row is None:
        self._TABLE_used.add(r)


@template
def keep_version(self: Any, w: Any, r: Any) -> None:
    """Keep the old version of a row for clients with a snapshot."""
    for v in self._Client:
        if v != w and v in self._snapshot and self._TABLE_old[v][r] is None:
            self._TABLE_old[v][r] = self._TABLE_version(row=self.TABLE[r])


@template
def keep_referenced_version(self: Any, w: Any, r: Any) -> None:
    """Keep the old version for clients with a snapshot. `is_gone` forbids new references to it."""
    for v in self._Client:
        if v != w and v in self._snapshot:
            old = self._TABLE_old[v][r]
            if old is None:
                self._TABLE_old[v][r] = self._TABLE_version(row=self.TABLE[r], is_gone=self._TABLE_new[r].is_gone)
            elif self._TABLE_new[r].is_gone:
                self._TABLE_old[v][r] = self._TABLE_version(row=old.row, is_gone=True)


@template
def drop_pending(self: Any, v: Any, r: Any) -> None:
    """Drop a reinserted row from a waiting statement's work list, because it is a different row."""
    self._TABLE_todo[v].discard(r)


@template
def drop_pending_without_snapshot(self: Any, v: Any, r: Any) -> None:
    """Like `drop_pending`, but a client with a snapshot still waits for the old row."""
    if v not in self._snapshot:
        self._TABLE_todo[v].discard(r)


@template
def rollback(self: Any, w: Any) -> None:
    """Discard a client's writes and release its row locks."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_new[r] = None
            self._TABLE_lock[r] = None
    self._TABLE_todo[w] = set()


@template
def drop_versions(self: Any, w: Any) -> None:
    """Drop the old versions kept for a client's snapshot."""
    for r in self.TABLE_id:
        self._TABLE_old[w][r] = None


@template
def drop_snapshot(self: Any, w: Any) -> None:
    """End a client's snapshot."""
    self._snapshot.discard(w)


@template
def release_shares(self: Any, w: Any) -> None:
    """Release a client's key share locks."""
    for r in self.TABLE_id:
        self._TABLE_share[r].discard(w)
        if self._TABLE_lock[r] is None:
            self._TABLE_strong[r] = False


# -- savepoints. SAVED is `saved` followed by the savepoint's number.


@template
def savepoint(self: Any, w: Any) -> None:
    """Save the state of the rows that a client has locked."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_SAVED[r] = self._TABLE_kept(change=self._TABLE_new[r])


@template
def release_savepoint(self: Any, w: Any) -> None:
    """Forget a savepoint."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_SAVED[r] = None


@template
def rollback_to(self: Any, w: Any, UNLOCK: Block) -> None:
    """Restore the rows saved at a savepoint, and discard later writes."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            if self._TABLE_SAVED[r] is None:
                self._TABLE_new[r] = None
                UNLOCK()
            else:
                self._TABLE_new[r] = self._TABLE_SAVED[r].change
                self._TABLE_SAVED[r] = None
    self._TABLE_todo[w] = set()


@template
def unlock(self: Any, r: Any) -> None:
    """Release a row lock."""
    self._TABLE_lock[r] = None


# -- waits


@template
def end_waits(self: Any, w: Any) -> None:
    """End a client's wait, and wake the clients that wait for it."""
    self._waits[w] = None
    for v in self._Client:
        if self._waits[v] == w:
            self._waits[v] = None


@template
def define_is_deadlocked(Any: Any) -> None:
    """Define the test of whether a client is on a cycle of waits."""

    def _is_deadlocked(self: Any, w: Any) -> Any:
        v = self._waits[w]
        for _ in range(len(self._Client)):
            if v is not None and v != w:
                v = self._waits[v]
        return v == w


@template
def abort_session(self: Any, CLIENT: Any) -> None:
    """Abort the transaction of a client that crashes. ABORT also releases any session-level locks."""
    self.ABORT(CLIENT)


@template
def client_number(self: Any, i: Any) -> Any:
    """Return the client number of node `i` when the database has clients of several types."""
    return i.index + self.FIRST
