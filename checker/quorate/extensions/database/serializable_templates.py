# ruff: noqa: F841, N803
"""Templates for serializable snapshot isolation. `serializable.py` explains the rules and the state variables.

In the helper methods, `w` is the client whose transaction ends, `v` is another client, and `k` is a key.
"""

from typing import Any

from quorate.extensions.database.step_globals import require_
from quorate.language.transform.templates import Block, template

# -- helper methods


@template
def define_key_of(FIELDS: Any) -> None:
    """Define the projection of a row onto its key."""

    def _TABLE_key_of(self: Any, r: Any, row: Any) -> Any:  # noqa: N802
        return self._TABLE_key(id=r, **FIELDS)


@template
def define_begin() -> None:
    """Define the start of a serializable transaction, which every statement calls."""

    def _begin_serializable(self: Any, w: Any) -> None:
        if w not in self._serializable:
            self._serializable.add(w)
            for v in self._Client:
                self._epoch_at_begin[w][v] = self._epoch[v]


@template
def define_first_conflict(TABLES: Block) -> None:
    """Define the epoch of the first commit that changed what `w` has read, or 0 if there is none."""

    def _first_conflict(self: Any, w: Any) -> Any:
        first = 0
        TABLES()
        return first


@template
def first_conflict(self: Any, w: Any, first: Any) -> None:
    """Lower `first` to the earliest conflict in one table."""
    for k in self._TABLE_key:
        if k in self._TABLE_read[w] and self._TABLE_missed[w][k] > 0:
            first = self._TABLE_missed[w][k] if first == 0 else min(first, self._TABLE_missed[w][k])


@template
def define_overwrites(TABLES: Block) -> None:
    """Define the test for an rw-conflict from the open transaction of `v` to that of `w`."""

    def _overwrites(self: Any, w: Any, v: Any) -> Any:
        found = False
        TABLES()
        return found


@template
def overwrites(self: Any, w: Any, v: Any, found: Any) -> None:
    """Detect a write to a row version that `v` has read, or a phantom: a row that begins to match a query of `v`."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
            if self.TABLE[r] is not None and self._TABLE_key_of(r, self.TABLE[r]) in self._TABLE_read[v]:
                found = found or self._TABLE_old[v][r] is None
            elif self._TABLE_new[r].row is not None:
                found = found or self._TABLE_key_of(r, self._TABLE_new[r].row) in self._TABLE_read[v]


@template
def define_has_writes(TABLES: Block) -> None:
    """Define the test of whether a transaction has uncommitted writes."""

    def _has_writes(self: Any, w: Any) -> Any:
        found = False
        TABLES()
        return found


@template
def has_writes(self: Any, w: Any, found: Any) -> None:
    """Set `found` if `w` has written a row of the table."""
    found = found or any(self._TABLE_lock[r] == w and self._TABLE_new[r] is not None for r in self.TABLE_id)


@template
def define_must_abort(TABLES: Block) -> None:
    """Define the test of whether a transaction is doomed, or is the pivot of a dangerous structure."""

    def _must_abort(self: Any, w: Any) -> Any:
        found = w in self._doomed
        first = self._first_conflict(w)
        if first > 0:
            TABLES()
            for v in self._Client:
                # The server ignores a reader that it has doomed already. If `v` may be one, the commit dooms it.
                if v != w and self._overwrites(w, v) and not (v in self._may_abort and v in self._wrote):
                    found = True
        return found


@template
def overwrites_committed(self: Any, w: Any, first: Any, found: Any) -> None:
    """Detect an rw-conflict from a committed transaction that is serialized in epoch `first` or later."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
            if self.TABLE[r] is not None:
                found = found or self._TABLE_watched[w][self._TABLE_key_of(r, self.TABLE[r])] >= first
            if self._TABLE_new[r].row is not None:
                found = found or self._TABLE_watched[w][self._TABLE_key_of(r, self._TABLE_new[r].row)] >= first


@template
def publish(self: Any, w: Any, WRITES: Block, READS: Block) -> None:
    """Pass the writes and reads of a committing transaction to the serializable transactions that overlap it."""
    if w in self._serializable:
        is_pivot = self._first_conflict(w) > 0
        for v in self._Client:
            if v != w and v in self._serializable:
                if w in self._wrote:
                    self._may_abort.add(v)
                if is_pivot and self._overwrites(w, v):
                    self._doomed.add(v)
                epoch = self._epoch[v] + 1
                WRITES()
                # A read-only transaction is serialized at its snapshot.
                epoch = self._epoch[v] if self._has_writes(w) else self._epoch_at_begin[w][v]
                READS()


@template
def publish_writes(self: Any, w: Any, v: Any, BEFORE: Block, AFTER: Block) -> None:
    """Publish the key of each overwritten version that `v` can see, and each key that is new to its row."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w and self._TABLE_new[r] is not None:
            if self.TABLE[r] is not None and self._TABLE_old[v][r] is None:
                BEFORE()
            if self._TABLE_new[r].row is not None and (
                self.TABLE[r] is None
                or self._TABLE_key_of(r, self.TABLE[r]) != self._TABLE_key_of(r, self._TABLE_new[r].row)
            ):
                AFTER()


@template
def publish_key(self: Any, v: Any, r: Any, epoch: Any, is_pivot: Any, ROW: Any) -> None:
    """Record that reading the key of ROW gives `v` an rw-conflict to the committing transaction."""
    if self._TABLE_missed[v][self._TABLE_key_of(r, ROW)] == 0:
        self._TABLE_missed[v][self._TABLE_key_of(r, ROW)] = epoch
        self._epoch[v] = epoch
        if is_pivot:
            self._TABLE_risky[v].add(self._TABLE_key_of(r, ROW))


@template
def publish_reads(self: Any, w: Any, v: Any, epoch: Any) -> None:
    """Pass on the read set, except for rows whose matching version is too new to carry a predicate lock of `w`."""
    for k in self._TABLE_key:
        if k in self._TABLE_read[w] and (
            self._TABLE_old[w][k.id] is None
            or self.TABLE[k.id] is None
            or self._TABLE_key_of(k.id, self.TABLE[k.id]) not in self._TABLE_read[w]
        ):
            self._TABLE_watched[v][k] = max(self._TABLE_watched[v][k], epoch)


@template
def end(self: Any, w: Any, TABLES: Block) -> None:
    """Forget the conflicts of a transaction that ends."""
    if w in self._serializable:
        TABLES()
        for v in self._Client:
            self._epoch_at_begin[w][v] = 0
            self._epoch_at_begin[v][w] = 0
        self._epoch[w] = 0
        self._serializable.discard(w)
        self._wrote.discard(w)
        self._may_abort.discard(w)
        self._doomed.discard(w)


@template
def clear_keys(self: Any, w: Any) -> None:
    """Forget the keys of one table."""
    self._TABLE_read[w] = set()
    self._TABLE_risky[w] = set()
    for k in self._TABLE_key:
        self._TABLE_missed[w][k] = 0
        self._TABLE_watched[w][k] = 0


# -- parts of steps


@template
def begin_statement(self: Any, W: Any) -> None:
    """Start the transaction's bookkeeping, unless an earlier statement has."""
    self._begin_serializable(W)


@template
def note_write(self: Any, W: Any, WRITES: Any) -> None:
    """Note an attempt to write. The server keeps its conflicts even if a savepoint undoes it."""
    if WRITES:
        self._wrote.add(W)


@template
def any_match(self: Any, MATCHES: Any) -> Any:
    """Test whether the statement's snapshot has a matching row."""
    return any(MATCHES for r_ in self.TABLE_id)


@template
def matches(ROW: Any, CONDITION: Any) -> Any:
    """Test whether a row exists and satisfies the statement's condition."""
    return ROW is not None and CONDITION


@template
def visible_row(self: Any, W: Any, r_: Any) -> Any:
    """Return the version of row `r_` that the statement sees."""
    return self._TABLE_seen(W, r_)


@template
def is_result(r_: Any, RESULT: Any) -> Any:
    """Test whether the statement returned row `r_`."""
    return RESULT is not None and RESULT.id == r_


@template
def for_each_key(self: Any, COVERS: Any, PREPARE: Block, BODY: Block) -> None:
    """Run BODY for each key that a scan has covered."""
    for r_ in self.TABLE_id:
        PREPARE()
        for key_ in self._TABLE_key:
            if key_.id == r_ and COVERS:
                BODY()


@template
def for_each_key_until(self: Any, COVERS: Any, IS_LAST: Any, PREPARE: Block, BODY: Block) -> None:
    """Run BODY for each key that a scan with LIMIT 1 has covered."""
    for r_ in self.TABLE_id:
        PREPARE()
        for key_ in self._TABLE_key:
            if key_.id == r_ and COVERS:
                BODY()
        if IS_LAST:
            break


@template
def choose_witness(self: Any, ANY_MATCH: Any, MATCHES: Any, witness_: Any) -> None:
    """Require that `witness_` is a matching row, if there is one."""
    has_match_ = ANY_MATCH
    require_(not has_match_ or any(r_ == witness_ and MATCHES for r_ in self.TABLE_id))


@template
def covered_by_exists(r_: Any, witness_: Any, has_match_: Any, CONDITION: Any) -> Any:
    """Test whether EXISTS has covered a key: it stops at the first match that its plan finds."""
    return (not has_match_ or r_ == witness_) and CONDITION


@template
def find_first_missed(self: Any, W: Any, r_: Any, COVERS: Any) -> None:
    """Set `first_missed_` to the epoch of the first commit that changed whether, or how, row `r_` matches."""
    first_missed_ = 0
    for key_ in self._TABLE_key:
        if key_.id == r_ and COVERS and self._TABLE_missed[W][key_] > 0:  # noqa: SIM102
            if first_missed_ == 0 or self._TABLE_missed[W][key_] < first_missed_:
                first_missed_ = self._TABLE_missed[W][key_]


@template
def check_key(self: Any, W: Any, key_: Any, first_missed_: Any, SERIALIZE: Block) -> None:
    """Fail on a read that conflicts with a committed pivot. A scan need not reach a row's later versions."""
    if key_ in self._TABLE_risky[W] and self._TABLE_missed[W][key_] == first_missed_:
        SERIALIZE()


@template
def record_key(self: Any, W: Any, key_: Any) -> None:
    """Add a key to the read set."""
    self._TABLE_read[W].add(key_)


@template
def commit_or_abort(self: Any, W: Any, SERIALIZE: Block, DONE: Block) -> None:
    """Commit, or fail if the transaction must abort."""
    if self._must_abort(W):
        SERIALIZE()
    else:
        DONE()
