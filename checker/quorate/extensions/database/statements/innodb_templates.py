# ruff: noqa: F841, N803, SIM300
"""Templates for SQL statements under InnoDB. WAIT blocks the client on the lock holder in `holder_`.

EXTENT is `gap` to lock a whole gap, or `value` to lock only the part that the statement searches for.
"""

from typing import Any

from quorate.extensions.database.step_globals import require_, title_, within_
from quorate.language.transform.templates import Block, template

# -- scans


@template
def locking_scan(
    self: Any,
    W: Any,
    holder_: Any,
    ENTRY: Any,
    WHERE: Any,
    GAP: Block,
    FIND_HOLDER: Block,
    ON_LOCKED: Block,
    CHANGED: Block,
    LOCK: Block,
    LOCK_MATCH: Block,
    EFFECT: Block,
) -> None:
    """Scan the rows in id order and lock each one."""
    found_ = False
    for r_ in self.TABLE_id:
        if r_ in self._TABLE_todo[W] and ENTRY:
            GAP()
            FIND_HOLDER()
            if holder_ is not None:
                ON_LOCKED()
            else:
                CHANGED()
                row_ = self._TABLE_now(W, r_)
                if row_ is not None:
                    LOCK()
                    if WHERE:
                        LOCK_MATCH()
                        EFFECT()
            self._TABLE_todo[W].discard(r_)
    self._TABLE_todo[W] = set()
    self._TABLE_asks[W] = None


@template
def lock_gap_without_waiting(self: Any, W: Any, r_: Any, WRITES: Any) -> None:
    """Lock the gap at an id, unless the next record is locked: one request covers both, and it is not queued."""
    is_ahead_ = False
    is_granted_ = True
    for s_ in self.TABLE_id:
        if s_ == r_:
            is_ahead_ = True
        if is_ahead_ and self._TABLE_has_id(s_):
            is_granted_ = self._TABLE_in_the_way(W, s_, WRITES) is None
            break
    if is_granted_:
        self._TABLE_gap_id[W].add(r_)


@template
def mark_all_rows(self: Any, W: Any) -> None:
    """Put every row on the work list."""
    for r_ in self.TABLE_id:
        self._TABLE_todo[W].add(r_)


@template
def in_index(self: Any, r_: Any, VALUE: Any) -> Any:
    """Test whether a row has an index entry for VALUE, committed or not."""
    return (self.TABLE[r_] is not None and self.TABLE[r_].COLUMN == VALUE) or (
        self._TABLE_is_written(r_) and self._TABLE_new[r_].row is not None and self._TABLE_new[r_].row.COLUMN == VALUE
    )


@template
def lock_gap_if_absent(self: Any, W: Any, IS_MEANT: Any) -> None:
    """Lock the gap of each searched value that a unique index does not contain."""
    for s_ in self._TABLE_any_COLUMN:
        if IS_MEANT and not self._TABLE_has_COLUMN(s_):
            self._TABLE_lock_EXTENT_COLUMN(W, s_, False)


@template
def lock_matching_gaps(self: Any, W: Any, IS_MEANT: Any) -> None:
    """Lock the gaps of the searched values in a non-unique index, to prevent phantom rows."""
    for s_ in self._TABLE_any_COLUMN:
        if IS_MEANT:
            self._TABLE_lock_EXTENT_COLUMN(W, s_, False)


@template
def lock_null_gaps(self: Any, W: Any, VALUE: Any) -> None:
    """Lock the gaps around all NULL entries for IS NULL, even in a unique index."""
    if VALUE == None:  # noqa: E711 - VALUE may be a literal
        for s_ in self.TABLE_id:
            self._TABLE_nullgap_COLUMN[W].add(s_)
        for s_ in self._TABLE_any_COLUMN:
            self._TABLE_lock_EXTENT_COLUMN(W, s_, True)
            break


@template
def find_nullable_key_holder(VALUE: Any, ROW_HOLDER: Block, KEY_HOLDER: Block) -> None:
    """Search a nullable unique index, in which NULL is not a key."""
    if VALUE == None:  # noqa: E711 - VALUE may be a literal
        ROW_HOLDER()
    else:
        KEY_HOLDER()


@template
def find_holder(self: Any, W: Any, r_: Any, WRITES: Any) -> None:
    """Find the client that blocks a lock on the row."""
    holder_ = self._TABLE_in_the_way(W, r_, WRITES)


@template
def find_key_holder(self: Any, W: Any, r_: Any, VALUE: Any, WRITES: Any) -> None:
    """Search a unique index, locking the key before the row, unless another client is writing that key."""
    holder_ = self._TABLE_key_holder_COLUMN(W, VALUE, WRITES)
    if holder_ is None:
        holder_ = self._TABLE_in_the_way(W, r_, WRITES)
        is_new_ = False
        if holder_ is not None and self._TABLE_is_written(r_):
            was_ = self.TABLE[r_] is not None and self.TABLE[r_].COLUMN == VALUE
            will_be_ = self._TABLE_new[r_].row is not None and self._TABLE_new[r_].row.COLUMN == VALUE
            is_new_ = was_ != will_be_
        # A request queued behind another waiter locks nothing yet.
        if holder_ is None or (holder_ == self._TABLE_lock[r_] and not is_new_):
            self._TABLE_keys_COLUMN[W].add(VALUE)


@template
def lock_if_waited(self: Any, W: Any, r_: Any, LOCK: Block) -> None:
    """Lock a row if the statement waited for it. At read committed, it stays locked even if it does not match."""
    if self._TABLE_asks[W] is not None and self._TABLE_asks[W].row == r_:
        LOCK()


@template
def semi_consistent_read(self: Any, r_: Any, WHERE: Any, WAIT: Block) -> None:
    """Skip a locked row whose committed version does not match, as an UPDATE does at read committed."""
    row_ = self.TABLE[r_]
    if row_ is not None and WHERE:
        WAIT()


@template
def wait_for_row(self: Any, W: Any, ROW: Any, WRITES: Any, WAIT: Block) -> None:
    """Queue a lock request for a row and block the client."""
    self._TABLE_asks[W] = self._TABLE_asked(row=ROW, writes=WRITES)
    WAIT()


# -- writes


@template
def wait_for_key(self: Any, W: Any, row_: Any, IS_NEW: Any, WAIT: Block) -> None:
    """Wait for locks on a unique key before removing it from the index."""
    if IS_NEW:
        holder_ = self._TABLE_key_holder_COLUMN(W, row_.COLUMN, True)
        if holder_ is not None:
            WAIT()


@template
def wait_for_gap(self: Any, W: Any, new_: Any, ROW: Any, IS_NEW: Any, WAIT: Block) -> None:
    """Wait for a lock on the index gap into which a new value falls."""
    if IS_NEW:
        holder_ = self._TABLE_gap_holder_COLUMN(W, new_.COLUMN, ROW)
        if holder_ is not None:
            WAIT()


@template
def unique_check(
    self: Any,
    W: Any,
    r_: Any,
    OLD_HAS_KEY: Any,
    NEW_HAS_KEY: Any,
    OTHER_HAS_KEY: Any,
    WAIT: Block,
    LOCK_KEY: Block,
    TAKEN: Block,
) -> None:
    """Detect a duplicate key, first waiting for an uncommitted write that adds or removes it."""
    for s_ in self.TABLE_id:
        if s_ != r_:
            was_ = OLD_HAS_KEY
            if self._TABLE_is_written(s_) and self._TABLE_lock[s_] != W:
                will_be_ = NEW_HAS_KEY
                if was_ != will_be_:
                    holder_ = self._TABLE_lock[s_]
                    WAIT()
            other_ = self._TABLE_now(W, s_)
            if OTHER_HAS_KEY:
                LOCK_KEY()
                TAKEN()


@template
def lock_duplicate(self: Any, W: Any, new_: Any, WAIT: Block) -> None:
    """Keep a duplicate key and the gap below it locked."""
    holder_ = self._TABLE_key_holder_COLUMN(W, new_.COLUMN, False)
    if holder_ is not None:
        WAIT()
    self._TABLE_keys_COLUMN[W].add(new_.COLUMN)
    self._TABLE_lock_EXTENT_COLUMN(W, new_.COLUMN, True)


@template
def claim_id(
    self: Any,
    W: Any,
    r_: Any,
    WRITES: Any,
    ENTERS_GAP: Any,
    WAIT_FOR_ROW: Block,
    CHANGED: Block,
    LOCK: Block,
    TAKEN: Block,
    WAIT: Block,
) -> None:
    """Check that the id of a new row is unused and that its gap is not locked."""
    if self._TABLE_has_id(r_):
        holder_ = self._TABLE_in_the_way(W, r_, WRITES)
        if holder_ is not None:
            WAIT_FOR_ROW()
        CHANGED()
        if self._TABLE_now(W, r_) is not None:
            LOCK()
            self._TABLE_asks[W] = None
            TAKEN()
    holder_ = self._TABLE_gap_holder_id(W, r_, r_) if ENTERS_GAP else None
    self._TABLE_asks[W] = None
    if holder_ is not None:
        WAIT()


@template
def insert(
    self: Any,
    W: Any,
    r_: Any,
    NEW: Any,
    IS_DUE: Any,
    CLAIM_ID: Block,
    PUT: Block,
    CLASH: Block,
    CHECK_PARENTS: Block,
    TITLE: Block,
    RESULT: Block,
) -> None:
    """Insert a row. It is marked as begun, so its id stays taken while a later check waits."""
    new_ = NEW
    if IS_DUE:
        CLAIM_ID()
        PUT()
        self._TABLE_begun.add(r_)
    CLASH()
    CHECK_PARENTS()
    self._TABLE_begun.discard(r_)
    TITLE()
    RESULT()


@template
def awaits_duplicate(self: Any, W: Any, r_: Any, HAS_KEY: Any) -> Any:
    """Test whether an upsert resumes after waiting for another row that has one of its unique keys."""
    return (
        self._doing[W] == self._Place.LABEL_waits
        and self._TABLE_asks[W] is not None
        and any(s_ != r_ and s_ == self._TABLE_asks[W].row and HAS_KEY for s_ in self.TABLE_id)
    )


@template
def undo_insert(self: Any, W: Any) -> None:
    """Roll back the inserted row after a conflict."""
    self._roll_back_to0(W)
    self._save0(W)


@template
def upsert(
    self: Any,
    W: Any,
    ROW: Any,
    MERGED: Any,
    GONE: Any,
    WAIT_FOR_ROW: Block,
    WAIT_FOR_KEYS: Block,
    NOTE_REMOVAL: Block,
    CLASH: Block,
    CHECK_PARENTS: Block,
) -> None:
    """Update the conflicting row, for ON DUPLICATE KEY UPDATE."""
    holder_ = self._TABLE_in_the_way(W, ROW, True)
    if holder_ is not None:
        WAIT_FOR_ROW()
    self._TABLE_asks[W] = None
    self._TABLE_lock[ROW] = W
    found_ = self._TABLE_now(W, ROW)
    row_ = found_
    fresh_ = self._TABLE_new[ROW] is not None and self._TABLE_new[ROW].fresh
    new_ = MERGED
    WAIT_FOR_KEYS()
    CLASH()
    CHECK_PARENTS()
    NOTE_REMOVAL()
    self._TABLE_new[ROW] = self._TABLE_change(row=new_, fresh=fresh_, **GONE)


@template
def insert_at_given_id(self: Any, KEY: Any, IN_SQL: Block, WRITE: Block) -> None:
    """Insert at the id KEY."""
    for r_ in self.TABLE_id:
        if r_ == KEY:
            IN_SQL()
            WRITE()


@template
def insert_at_free_id(self: Any, W: Any, IS_FREE: Any, IN_SQL: Block, WRITE: Block) -> None:
    """Insert at the first free id, or at the id reserved before a wait."""
    has_id_ = any(r_ in self._TABLE_begun and self._TABLE_lock[r_] == W for r_ in self.TABLE_id)
    within_(has_id_ or any(IS_FREE for r_ in self.TABLE_id))
    for r_ in self.TABLE_id:
        is_mine_ = r_ in self._TABLE_begun and self._TABLE_lock[r_] == W
        if is_mine_ if has_id_ else IS_FREE:
            IN_SQL()
            WRITE()
            break


# -- uncertain locks


@template
def make_uncertain(self: Any, W: Any, CONDITION: Any) -> None:
    """Mark the clients with locks in the table as uncertain."""
    if CONDITION:
        self._TABLE_make_uncertain(W)


@template
def note_queued_key(self: Any, W: Any, holder_: Any, VALUE: Any) -> None:
    """Mark a client that waits for a unique key that no client has locked. Its request covers the gap below the key."""
    if holder_ is not None and not any(VALUE in self._TABLE_keys_COLUMN[v_] for v_ in self._Client):
        self._TABLE_uncertain.add(W)


@template
def note_removed_value(self: Any, row_: Any, IS_NEW: Any) -> None:
    """Record a value that a write removes from a unique index."""
    for k_ in self._TABLE_any_COLUMN:
        if IS_NEW and k_ == row_.COLUMN:
            self._TABLE_dead_COLUMN.add(k_)


@template
def wait_for_pins(self: Any, W: Any, ROW: Any, IS_NEW: Any, WAIT: Block) -> None:
    """Wait for shared locks on a row's entry in a secondary index before changing that entry."""
    for v_ in self._Client:
        if IS_NEW and v_ != W and ROW in self._TABLE_PINS[v_]:
            WAIT()


@template
def is_not_reused(self: Any, W: Any, r_: Any) -> Any:
    """Test that an INSERT cannot reuse a deleted record that it locked ahead of the holders of the gap."""
    return not (
        r_ in self._TABLE_dead
        and (self._TABLE_lock[r_] == W or (self._TABLE_asks[W] is not None and self._TABLE_asks[W].row == r_))
    )


@template
def any_version(self: Any, r_: Any, OLD: Any, NEW: Any) -> Any:
    """Test the committed and the uncommitted version of a row."""
    return OLD or (self._TABLE_is_written(r_) and NEW)


@template
def find_entry_writer(self: Any, W: Any, r_: Any, IS_SAME: Any) -> None:
    """Find the client with an uncommitted change of the row's entry in a secondary index."""
    holder_ = self._TABLE_lock[r_]
    if (
        holder_ == W
        or not self._TABLE_is_written(r_)
        or (self.TABLE[r_] is not None and self._TABLE_new[r_].row is not None and IS_SAME)
    ):
        holder_ = None


@template
def lock_all_ids(self: Any, W: Any) -> None:
    """Block every INSERT."""
    for s_ in self.TABLE_id:
        self._TABLE_gap_id[W].add(s_)


@template
def pause_scan(self: Any, W: Any, r_: Any) -> None:
    """End the step after the current row."""
    self._TABLE_todo[W].discard(r_)
    self._TABLE_asks[W] = None
    self._doing[W] = self._Place.LABEL_waits
    return


@template
def end_possible_wait(self: Any, W: Any) -> None:
    """Wake a client from a possible wait, as the purge of the locked entry does."""
    require_(self._doing[W] == self._Place.LABEL_waits and self._waits[W] is not None and W in self._TABLE_may_wake)
    title_(self, "wakes up (possible purge)")
    self._waits[W] = None


@template
def meet_possible_lock(IS_HERE: Any, MEET: Block, FIND_HOLDER: Block) -> None:
    """Meet a possible lock at the chosen row, and only the known locks at the others."""
    if IS_HERE:
        MEET()
    else:
        FIND_HOLDER()


# -- foreign keys


@template
def lock_parent(self: Any, W: Any, new_: Any, IS_NEW: Any, WAIT: Block, CHANGED: Block, FOREIGN: Block) -> None:
    """Take a shared lock on a referenced row, which also blocks updates of that row."""
    if IS_NEW:
        for p_ in self.PARENT_id:
            if p_ == new_.COLUMN:
                holder_ = self._PARENT_in_the_way(W, p_, False)
                if holder_ is not None:
                    self._PARENT_asks[W] = self._PARENT_asked(row=p_, writes=False)
                    WAIT()
                # A request for the parent of a later foreign key keeps its place in the queue.
                if self._PARENT_asks[W] is not None and self._PARENT_asks[W].row == p_:
                    self._PARENT_asks[W] = None
                CHANGED()
                if self._PARENT_now(W, p_) is None:
                    self._PARENT_make_uncertain(W)
                    self._PARENT_lock_EXTENT_id(W, p_, False)
                    FOREIGN()
                self._PARENT_share[p_].add(W)


@template
def check_orphans(self: Any, W: Any, r_: Any, WAIT: Block, FOREIGN: Block) -> None:
    """Fail if a child references the deleted row, and lock the gap against new references."""
    if self._CHILD_has_dead or any(
        self._CHILD_new[c_] is not None and self._CHILD_lock[c_] != W for c_ in self.CHILD_id
    ):
        self._CHILD_make_uncertain(W)
    for c_ in self.CHILD_id:
        was_ = self.CHILD[c_] is not None and self.CHILD[c_].COLUMN == r_
        if self._CHILD_is_written(c_) and self._CHILD_lock[c_] != W:
            will_be_ = self._CHILD_new[c_].row is not None and self._CHILD_new[c_].row.COLUMN == r_
            if was_ != will_be_:
                holder_ = self._CHILD_lock[c_]
                WAIT()
        child_ = self._CHILD_now(W, c_)
        if child_ is not None and child_.COLUMN == r_:
            self._CHILD_make_uncertain(W)
            self._CHILD_lock_EXTENT_COLUMN(W, r_, True)
            FOREIGN()
    self._CHILD_lock_EXTENT_COLUMN(W, r_, False)
