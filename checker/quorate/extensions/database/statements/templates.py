# ruff: noqa: F841, N803
"""Templates for SQL statements. `innodb_templates.py` has those that differ under InnoDB.

`BaseStatementWriter.fill` supplies the placeholders that all of them share.
"""

from typing import Any

from quorate.extensions.database.step_globals import require_, title_, within_
from quorate.language.transform.templates import Block, template

# -- steps and waits


@template
def run_if(CONDITION: Any, BODY: Block) -> None:
    """Run code under a condition."""
    if CONDITION:
        BODY()


@template
def start_or_resume(self: Any, W: Any, IS_WAITING: Any, START: Block, DEADLOCK: Block) -> None:
    """Start the statement, or resume it. A client that resumes while still blocked is a deadlock victim."""
    if not IS_WAITING:
        START()
    elif self._waits[W] is not None:
        DEADLOCK()


@template
def wait(self: Any, W: Any, HOLDER: Any, TITLE: Block) -> None:
    """Block the client until the holder of a lock releases it."""
    self._waits[W] = HOLDER
    TITLE()
    self._doing[W] = self._Place.LABEL_waits
    return


@template
def pause(self: Any, W: Any) -> None:
    """Interrupt a statement that has written a row, so that other clients run before its unique check."""
    title_(self, "(possible delay)")
    self._doing[W] = self._Place.LABEL_waits
    return


# -- scans


@template
def scan_matches(self: Any, W: Any, WHERE: Any, EFFECT: Block) -> None:
    """Run EFFECT on each visible row that matches."""
    for r_ in self.TABLE_id:
        row_ = self._TABLE_seen(W, r_)
        if row_ is not None and WHERE:
            EFFECT()


@template
def refuse_hidden_row(self: Any, W: Any, WHERE: Any) -> None:
    """Fail on a match with a deleted row that the snapshot still shows, and whose id the client has reinserted."""
    for r_ in self.TABLE_id:
        if self._TABLE_lock[r_] == W and self._TABLE_new[r_] is not None and self._TABLE_old[W][r_] is not None:
            row_ = self._TABLE_old[W][r_].row
            assert row_ is None or not WHERE, (
                "not modeled: this transaction reinserted the id of a deleted row that its snapshot still shows, "
                "so the server sees two rows with one id; insert a new id instead"
            )


@template
def lock_loop(self: Any, IS_DUE: Any, W: Any, PREPARE: Block, ON_LOCKED: Block, ON_FREE: Block) -> None:
    """Visit the rows on the work list in id order."""
    for r_ in self.TABLE_id:
        if IS_DUE:
            PREPARE()
            if self._TABLE_lock[r_] is not None and self._TABLE_lock[r_] != W:
                ON_LOCKED()
            else:
                ON_FREE()


@template
def visit_out_of_order(self: Any, W: Any, next_row_: Any, ORDER_MATTERS: Any, VISIT: Block) -> None:
    """Visit only the row `next_row_` of the work list. The statement resumes later with the other rows."""
    require_(len(self._TABLE_todo[W]) > 1 and next_row_ in self._TABLE_todo[W])
    require_(ORDER_MATTERS)
    title_(self, "(possible row order)")
    VISIT()
    self._doing[W] = self._Place.LABEL_waits
    return


@template
def lock_row(self: Any, W: Any, r_: Any, WHERE: Any, LOCK: Block, EFFECT: Block) -> None:
    """Lock a row, recheck the condition, and take the row off the work list."""
    row_ = self._TABLE_seen(W, r_)
    if row_ is not None:
        LOCK()
        if WHERE:
            EFFECT()
    self._TABLE_todo[W].discard(r_)


@template
def check_unchanged(self: Any, W: Any, ROW: Any, SERIALIZE: Block) -> None:
    """Fail if another client changed the row since the snapshot."""
    if self._TABLE_old[W][ROW] is not None and not (self._TABLE_lock[ROW] == W and self._TABLE_new[ROW] is not None):
        SERIALIZE()


# -- writes


@template
def write_row(self: Any, r_: Any, CONTENT: Any, GONE: Any) -> None:
    """Record an uncommitted update, or a deletion if CONTENT is None."""
    fresh_ = self._TABLE_new[r_] is not None and self._TABLE_new[r_].fresh
    self._TABLE_new[r_] = self._TABLE_change(row=CONTENT, fresh=fresh_, **GONE)


@template
def unique_check(
    self: Any,
    W: Any,
    r_: Any,
    IS_UNINDEXED: Any,
    OLD_HAS_KEY: Any,
    NEW_HAS_KEY: Any,
    OTHER_HAS_KEY: Any,
    WAIT: Block,
    TAKEN: Block,
) -> None:
    """Detect a duplicate key, first waiting for an uncommitted write of a row that has it."""
    for s_ in self.TABLE_id:
        if s_ != r_:
            if (self._TABLE_new[s_] is not None or IS_UNINDEXED) and self._TABLE_lock[s_] != W:
                if OLD_HAS_KEY or (not IS_UNINDEXED and NEW_HAS_KEY):
                    WAIT()
            else:
                other_ = self._TABLE_now(W, s_)
                if OTHER_HAS_KEY:
                    TAKEN()


@template
def insert_row(self: Any, W: Any, r_: Any, new_: Any, GONE: Any) -> None:
    """Lock an unused id and record the uncommitted row."""
    self._TABLE_lock[r_] = W
    self._TABLE_new[r_] = self._TABLE_change(row=new_, fresh=True, **GONE)


@template
def insert_at_given_id(
    self: Any, W: Any, KEY: Any, IS_UNINDEXED: Any, IN_SQL: Block, WAIT: Block, TAKEN: Block, WRITE: Block
) -> None:
    """Insert at the id KEY, first waiting for an uncommitted write of that id."""
    for r_ in self.TABLE_id:
        if r_ == KEY:
            IN_SQL()
            if (self._TABLE_new[r_] is not None or IS_UNINDEXED) and self._TABLE_lock[r_] != W:
                WAIT()
            if self._TABLE_now(W, r_) is not None and r_ not in self._TABLE_todo[W]:
                TAKEN()
            WRITE()


@template
def insert_at_free_id(self: Any, W: Any, IS_FREE: Any, IN_SQL: Block, WRITE: Block) -> None:
    """Insert at the first free id, or at the id reserved before a wait."""
    has_id_ = len(self._TABLE_todo[W]) > 0
    within_(has_id_ or any(IS_FREE for r_ in self.TABLE_id))
    for r_ in self.TABLE_id:
        if r_ in self._TABLE_todo[W] if has_id_ else IS_FREE:
            IN_SQL()
            WRITE()
            break


@template
def upsert(
    self: Any,
    W: Any,
    ROW: Any,
    NEW: Any,
    MERGED: Any,
    GONE: Any,
    WAIT: Block,
    WAIT_FOR_SHARE: Block,
    SET_STRENGTH: Block,
    CLASH: Block,
) -> None:
    """Update the conflicting row, for ON CONFLICT DO UPDATE."""
    if self._TABLE_lock[ROW] is not None and self._TABLE_lock[ROW] != W:
        WAIT()
    WAIT_FOR_SHARE()
    new_ = NEW
    found_ = self._TABLE_now(W, ROW)
    fresh_ = self._TABLE_new[ROW] is not None and self._TABLE_new[ROW].fresh
    self._TABLE_lock[ROW] = W
    SET_STRENGTH()
    new_ = MERGED
    CLASH()
    self._TABLE_new[ROW] = self._TABLE_change(row=new_, fresh=fresh_, **GONE)
