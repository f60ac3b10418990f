# ruff: noqa: B007, N803
"""PostgreSQL's shared row locks and session-level advisory locks, and waits for several holders.

`_jobs_lock` has the holder of a row's exclusive lock, which is FOR UPDATE if `_jobs_strong` is set and FOR NO KEY
UPDATE otherwise. `_jobs_readers` has the holders of FOR SHARE, which conflicts with both. `_jobs_share` has those of
FOR KEY SHARE, which conflicts only with FOR UPDATE. (PostgreSQL manual, 13.3.2 and 13.3.5.)
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.queries import WRITE_METHODS, TableQuery
from quorate.extensions.database.step_globals import require_, within_
from quorate.language.transform.templates import Block, template

MAX_SESSION_DEPTH = 8
"""The bound on the number of times that a client holds one session-level advisory lock."""


@dataclass(frozen=True)
class LockUsage:
    """The optional locks and conflicts of a model, such as FOR SHARE, which all its statements must respect."""

    shared_tables: frozenset[str] = frozenset()
    has_session_locks: bool = False
    has_several_holders: bool = False
    """True if some statement may wait for a lock that has several holders."""
    indexed_tables: frozenset[str] = frozenset()
    """The written tables that have a unique constraint."""
    claimed_tables: frozenset[str] = frozenset()
    """Those whose indexes can hold a key that no row has. See `unique_keys.py`."""
    reinserted_tables: frozenset[str] = frozenset()
    """The tables in which a new row can take the id of a deleted one."""
    autocommitted_tables: frozenset[str] = frozenset()
    """The tables that some statement writes outside a transaction."""

    @property
    def victim_test(self) -> str:
        """The source of the condition under which the server is certain to find the client W in a deadlock."""
        return "self._must_deadlock(W)" if self.has_several_holders else "self._is_deadlocked(W)"

    @classmethod
    def of(cls, queries: Collection[TableQuery], tables: Mapping[str, DatabaseTable]) -> LockUsage:
        """Return what the given PostgreSQL statements need."""
        locking = [query for query in queries if query.lock is not None]
        deleted = {query.table for query in queries if query.op == "delete"}
        indexed = {query.table for query in queries if query.op in WRITE_METHODS and tables[query.table].unique}
        rekeyed = {
            query.table
            for query in queries
            if query.op == "update" or query.on_conflict == "update"
            if any(column in query.values for key in tables[query.table].unique for column in key)
        }
        return cls(
            shared_tables=frozenset(query.table for query in locking if query.strength == "share"),
            has_session_locks=any(query.session for query in locking),
            indexed_tables=frozenset(indexed),
            claimed_tables=frozenset(
                name for name in indexed if name in deleted | rekeyed or len(tables[name].unique) > 1
            ),
            reinserted_tables=frozenset(deleted & {query.table for query in queries if query.op == "create"}),
        )


# -- shared row locks. HELD is `share` or `readers`, and SAVED is `saved` followed by a savepoint's number.


@template
def unless_held(self: Any, CONFLICTS: Any, ON_HELD: Block, ON_FREE: Block) -> None:
    """Test whether the lock of any client `v_` conflicts with the request."""
    if any(CONFLICTS for v_ in self._Client):
        ON_HELD()
    else:
        ON_FREE()


@template
def wait_for_any(self: Any, CONFLICTS: Any, WAIT: Block) -> None:
    """Wait if the lock of any client `v_` conflicts with the request."""
    for v_ in self._Client:
        if CONFLICTS:
            WAIT()


@template
def release_readers(self: Any, w: Any) -> None:
    """Release a client's FOR SHARE locks."""
    for r in self.TABLE_id:
        self._TABLE_readers[r].discard(w)


@template
def save_shared(self: Any, w: Any) -> None:
    """Note the shared locks that a client holds at a savepoint."""
    for r in self.TABLE_id:
        if w in self._TABLE_HELD[r]:
            self._TABLE_HELD_SAVED[r].add(w)


@template
def restore_shared(self: Any, w: Any) -> None:
    """Release the shared locks that a client took after a savepoint."""
    for r in self.TABLE_id:
        if w not in self._TABLE_HELD_SAVED[r]:
            self._TABLE_HELD[r].discard(w)


@template
def forget_shared(self: Any, w: Any) -> None:
    """Forget the shared locks noted at a savepoint."""
    for r in self.TABLE_id:
        self._TABLE_HELD_SAVED[r].discard(w)


@template
def save_strength(self: Any, w: Any) -> None:
    """Note the mode of a client's exclusive locks at a savepoint."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_strong_SAVED[r] = self._TABLE_strong[r]


@template
def restore_strength(self: Any, w: Any) -> None:
    """Undo the upgrades to FOR UPDATE that followed a savepoint."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_strong[r] = self._TABLE_strong_SAVED[r]


@template
def forget_strength(self: Any, w: Any) -> None:
    """Forget the lock modes noted at a savepoint."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_strong_SAVED[r] = False


# -- session-level advisory locks. TABLE is the advisory table.


@template
def session_lock(self: Any, W: Any, r_: Any, LIMIT: Any) -> None:
    """Acquire a session-level lock once more."""
    within_(self._TABLE_depth[r_] < LIMIT)
    self._TABLE_session[r_] = W
    self._TABLE_depth[r_] += 1


@template
def session_unlock(self: Any, W: Any, EFFECT: Block) -> None:
    """Release a session-level lock once, if the client holds it."""
    for r_ in self.TABLE_id:
        if r_ in self._TABLE_todo[W] and self._TABLE_session[r_] == W:
            self._TABLE_depth[r_] -= 1
            if self._TABLE_depth[r_] == 0:
                self._TABLE_session[r_] = None
                self._end_waits(W)
            EFFECT()
    self._TABLE_todo[W] = set()


@template
def end_session(self: Any, w: Any) -> None:
    """Roll back the transaction of a client whose connection ends, and release its session-level locks."""
    self._rollback(w)
    for r in self.TABLE_id:
        if self._TABLE_session[r] == w:
            self._TABLE_session[r] = None
            self._TABLE_depth[r] = 0


# -- waits for several holders. `_waits` has one of them, and `_also_waits` the others.


@template
def note_other_holders(self: Any, W: Any, HOLDER: Any, CONFLICTS: Any) -> None:
    """Record the clients `u_` other than HOLDER whose locks conflict with the request."""
    for u_ in self._Client:
        if u_ != W and u_ != HOLDER and CONFLICTS:
            self._also_waits[W].add(u_)


@template
def end_waits(self: Any, w: Any) -> None:
    """End a client's wait, and wake the clients that wait for it. They wait again if another holder remains."""
    for v in self._Client:
        if v == w or self._waits[v] == w or w in self._also_waits[v]:
            self._waits[v] = None
            self._also_waits[v] = set()


@template
def pass_on_waits(self: Any, w: Any) -> None:
    """Let the clients that wait for an ending transaction and for other holders go on waiting for those."""
    for v in self._Client:
        self._also_waits[v].discard(w)
        for u in self._Client:
            if self._waits[v] == w and u in self._also_waits[v]:
                self._waits[v] = u
                self._also_waits[v].discard(u)


@template
def define_is_deadlocked(Any: Any) -> None:
    """Define the test of whether a client is on a cycle of waits."""

    def _is_deadlocked(self: Any, w: Any) -> Any:
        reached = {v for v in self._Client if v == self._waits[w] or v in self._also_waits[w]}
        for _ in range(len(self._Client)):
            reached = {
                v
                for v in self._Client
                if v in reached or any(v == self._waits[u] or v in self._also_waits[u] for u in reached)
            }
        return w in reached


@template
def define_must_deadlock(Any: Any) -> None:
    """Define the test of whether a client is deadlocked whichever holder each client waits for first.

    A server follows one holder at a time, in an order that is not modeled, so it may find another cycle only later.
    """

    def _must_deadlock(self: Any, w: Any) -> Any:
        escapes = {v for v in self._Client if self._waits[v] is None}
        for _ in range(len(self._Client)):
            escapes = {
                v
                for v in self._Client
                if v in escapes or any(u == self._waits[v] or u in self._also_waits[v] for u in escapes)
            }
        return w not in escapes and self._is_deadlocked(w)


@template
def require_may_deadlock(self: Any, W: Any) -> None:
    """Enable the abort of a client that is deadlocked only if the server follows certain holders first."""
    require_(self._doing[W] == self._Place.LABEL_waits and self._waits[W] is not None)
    require_(self._is_deadlocked(W) and not self._must_deadlock(W))
