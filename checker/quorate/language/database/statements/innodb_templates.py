"""Source templates for SQL statements under InnoDB."""

from __future__ import annotations

LOCKING_SCAN = """
found_ = False
for r_ in self.TABLE_id:
    if r_ in self._TABLE_todo[W] and ENTRY:
        GAP
        HOLDER
        if holder_ is not None:
            BUSY
        else:
            CHANGED
            row_ = self._TABLE_now(W, r_)
            if row_ is not None:
                LOCK
                if WHERE:
                    LOCK_MATCH
                    EFFECT
        self._TABLE_todo[W].discard(r_)
self._TABLE_todo[W] = set()
self._TABLE_asks[W] = None
"""
"""Template that scans the rows in id order and locks each one."""
IN_INDEX = """(
    (self.TABLE[r_] is not None and self.TABLE[r_].COLUMN == VALUE)
    or (
        self._TABLE_is_written(r_)
        and self._TABLE_new[r_].row is not None
        and self._TABLE_new[r_].row.COLUMN == VALUE
    )
)"""
"""Condition that a row has an index entry for VALUE, committed or not."""
LOCK_GAP_IF_ABSENT = """
for s_ in self._TABLE_any_COLUMN:
    if IS_MEANT and not self._TABLE_has_COLUMN(s_):
        self._TABLE_lock_gap_COLUMN(W, s_, False)
"""
"""Template that locks the gap of each searched value that a unique index does not contain."""
LOCK_MATCHING_GAPS = """
for s_ in self._TABLE_any_COLUMN:
    if IS_MEANT:
        self._TABLE_lock_gap_COLUMN(W, s_, False)
"""
"""Template that locks the gaps of the searched values in a non-unique index, to prevent phantom rows."""
FIND_HOLDER = "holder_ = self._TABLE_in_the_way(W, r_, WRITES)"
FIND_KEY_HOLDER = """
holder_ = self._TABLE_key_holder_COLUMN(W, VALUE, WRITES)
if holder_ is None:
    holder_ = self._TABLE_in_the_way(W, r_, WRITES)
    is_new_ = False
    if holder_ is not None and self._TABLE_is_written(r_):
        was_ = self.TABLE[r_] is not None and self.TABLE[r_].COLUMN == VALUE
        will_be_ = self._TABLE_new[r_].row is not None and self._TABLE_new[r_].row.COLUMN == VALUE
        is_new_ = was_ != will_be_
    # behind somebody who waits nothing is locked yet
    if holder_ is None or (holder_ == self._TABLE_lock[r_] and not is_new_):
        self._TABLE_keys_COLUMN[W].add(VALUE)
"""
"""Template for a unique-index search, which locks the key before the row, unless another client is writing that key."""
WAIT_FOR_KEY = """
if IS_NEW:
    holder_ = self._TABLE_key_holder_COLUMN(W, row_.COLUMN, True)
    if holder_ is not None:
        WAIT
"""
"""Template that waits for locks on a unique key before removing it from the index."""
UNIQUE_CHECK = """
for s_ in self.TABLE_id:
    if s_ != r_:
        was_ = self.TABLE[s_] is not None and SAME_AS_OLD
        if self._TABLE_is_written(s_) and self._TABLE_lock[s_] != W:
            will_be_ = self._TABLE_new[s_].row is not None and SAME_AS_NEW
            if was_ != will_be_:
                holder_ = self._TABLE_lock[s_]
                WAIT
        other_ = self._TABLE_now(W, s_)
        if other_ is not None and SAME:
            KEY
            TAKEN
"""
"""Template that detects a duplicate key, first waiting for an uncommitted write that adds or removes it."""
LOCK_DUPLICATE = """
holder_ = self._TABLE_key_holder_COLUMN(W, new_.COLUMN, False)
if holder_ is not None:
    WAIT
self._TABLE_keys_COLUMN[W].add(new_.COLUMN)
self._TABLE_lock_gap_COLUMN(W, new_.COLUMN, True)
"""
"""Template that keeps a duplicate key and the gap below it locked."""
LOCK_IF_WAITED = """
if self._TABLE_asks[W] is not None and self._TABLE_asks[W].row == r_:
    LOCK
"""
"""Template for read committed, where a row that does not match stays locked if the statement waited for it."""
SEMI_CONSISTENT_READ = """
row_ = self.TABLE[r_]
if row_ is not None and WHERE:
    BUSY
"""
"""Template for an UPDATE at read committed, which skips a locked row whose committed version does not match."""
WAIT = """
self._waits[W] = holder_
title_(self, "waits for", holder_)
self._doing[W] = self._Place.LABEL_waits
return
"""
WAIT_FOR_ROW = f"self._TABLE_asks[W] = self._TABLE_asked(row=r_, writes=WRITES){WAIT}"
CLAIM_ID = """
if self._TABLE_has_id(r_):
    holder_ = self._TABLE_in_the_way(W, r_, WRITES)
    if holder_ is not None:
        WAIT_FOR_ROW
    CHANGED
    if self._TABLE_now(W, r_) is not None:
        LOCK
        self._TABLE_asks[W] = None
        TAKEN
self._TABLE_asks[W] = None
holder_ = self._TABLE_gap_holder_id(W, r_, r_)
if holder_ is not None:
    WAIT
"""
"""Template that checks that the id of a new row is unused and that its gap is not locked."""
WAIT_FOR_GAP = """
if IS_NEW:
    holder_ = self._TABLE_gap_holder_COLUMN(W, new_.COLUMN, r_)
    if holder_ is not None:
        WAIT
"""
"""Template that waits for a lock on the index gap into which a new value falls."""
INSERT = """
new_ = NEW
if r_ not in self._TABLE_begun or self._TABLE_lock[r_] != W:
    FREE
    PUT
    self._TABLE_begun.add(r_)
CLASH
REFERRING
self._TABLE_begun.discard(r_)
TOLD
RESULT
"""
"""Template for an INSERT. The row is marked as begun, so its id stays taken while a later check waits."""
UNDO_INSERT = """
self._roll_back_to0(W)
self._save0(W)
"""
"""Template that rolls back the inserted row after a conflict."""
UPSERT = """
holder_ = self._TABLE_in_the_way(W, ROW, True)
if holder_ is not None:
    WAIT_FOR_ROW
self._TABLE_asks[W] = None
self._TABLE_lock[ROW] = W
found_ = self._TABLE_now(W, ROW)
row_ = found_
fresh_ = self._TABLE_new[ROW] is not None and self._TABLE_new[ROW].fresh
new_ = self._TABLE_row(FIELDS)
OLD_VALUES
CLASH
REFERRING
self._TABLE_new[ROW] = self._TABLE_change(row=new_, fresh=fresh_GONE)
"""
"""Template for ON DUPLICATE KEY UPDATE, which updates the conflicting row."""
GIVEN_ID = """
for r_ in self.TABLE_id:
    if r_ == KEY:
        IN_SQL
        WRITE
"""
FREE_ID = """
has_id_ = any(r_ in self._TABLE_begun and self._TABLE_lock[r_] == W for r_ in self.TABLE_id)
within_(has_id_ or any(self.TABLE[r_] is None and self._TABLE_new[r_] is None for r_ in self.TABLE_id))
for r_ in self.TABLE_id:
    is_mine_ = r_ in self._TABLE_begun and self._TABLE_lock[r_] == W
    if is_mine_ if has_id_ else self.TABLE[r_] is None and self._TABLE_new[r_] is None:
        IN_SQL
        WRITE
        break
"""

# -- foreign keys

LOCK_PARENT = """
if IS_NEW:
    for p_ in self.PARENT_id:
        if p_ == new_.COLUMN:
            holder_ = self._PARENT_in_the_way(W, p_, False)
            if holder_ is not None:
                self._PARENT_asks[W] = self._PARENT_asked(row=p_, writes=False)
                WAIT
            self._PARENT_asks[W] = None
            CHANGED
            if self._PARENT_now(W, p_) is None:
                self._PARENT_lock_gap_id(W, p_, False)
                FOREIGN
            self._PARENT_share[p_].add(W)
"""
"""Template that takes a shared lock on a referenced row, which also blocks updates of that row."""
CHECK_ORPHANS = """
for c_ in self.CHILD_id:
    was_ = self.CHILD[c_] is not None and self.CHILD[c_].COLUMN == r_
    if self._CHILD_is_written(c_) and self._CHILD_lock[c_] != W:
        will_be_ = self._CHILD_new[c_].row is not None and self._CHILD_new[c_].row.COLUMN == r_
        if was_ != will_be_:
            holder_ = self._CHILD_lock[c_]
            WAIT
    child_ = self._CHILD_now(W, c_)
    if child_ is not None and child_.COLUMN == r_:
        self._CHILD_lock_gap_COLUMN(W, r_, True)
        FOREIGN
self._CHILD_lock_gap_COLUMN(W, r_, False)
"""
"""Template that fails if a child references the deleted row, and locks the gap against new references."""
