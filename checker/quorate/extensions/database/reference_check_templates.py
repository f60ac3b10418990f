# ruff: noqa: B007, N802, N803, SIM102, SIM300
"""Templates for `reference_checks.py`."""

from typing import Any

from quorate.language.transform.templates import Block, template

# -- the queue


@template
def define_count(Any: Any, SLOTS: Block) -> None:
    """Define the length of a client's queue."""

    def _count_checks(self: Any, w: Any) -> Any:
        length = 0
        SLOTS()
        return length


@template
def count(self: Any, w: Any, length: Any) -> None:
    """Raise `length` to the last position of a slot."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            length = max(length, self._TABLE_check_SLOT[r])


@template
def define_dequeue(Any: Any, SLOTS: Block) -> None:
    """Define the removal of the check at a position."""

    def _dequeue_check(self: Any, w: Any, position: Any) -> None:
        SLOTS()


@template
def dequeue(self: Any, w: Any, position: Any) -> None:
    """Remove the check at a position, and advance the later ones."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            if self._TABLE_check_SLOT[r] == position:
                self._TABLE_check_SLOT[r] = 0
            elif self._TABLE_check_SLOT[r] > position:
                self._TABLE_check_SLOT[r] -= 1


@template
def define_enqueue(Any: Any) -> None:
    """Define the queuing of a check. It replaces the check of an earlier row version, which PostgreSQL skips."""

    def _TABLE_enqueue_SLOT(self: Any, w: Any, r: Any) -> None:
        if self._TABLE_check_SLOT[r] > 0:
            self._dequeue_check(w, self._TABLE_check_SLOT[r])
        self._TABLE_check_SLOT[r] = self._count_checks(w) + 1


@template
def save(self: Any, w: Any) -> None:
    """Copy the queue at a savepoint."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_SAVED_SLOT[r] = self._TABLE_check_SLOT[r]


@template
def restore(self: Any, w: Any) -> None:
    """Restore the queue from its copy."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_check_SLOT[r] = self._TABLE_SAVED_SLOT[r]


@template
def clear(self: Any, w: Any) -> None:
    """Empty the queue or a copy of it."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_NAME_SLOT[r] = 0


@template
def stop_checking(self: Any, w: Any) -> None:
    """Record that a client no longer waits in a check."""
    self._checking.discard(w)


@template
def size(self: Any) -> Any:
    """Count the ids of a table."""
    return len(self.TABLE_id)


@template
def run(self: Any, W: Any, SIZE: Any, SLOTS: Block) -> None:
    """Run the checks in order. `resumes_` is True during a check that has waited."""
    resumes_ = W in self._checking  # noqa: F841
    self._checking.add(W)
    for turn_ in range(SIZE):
        SLOTS()
    self._checking.discard(W)


@template
def run_slot(self: Any, W: Any, CHECK: Block) -> None:
    """Run the first check if it belongs to this slot."""
    for q_ in self.TABLE_id:
        if self._TABLE_lock[q_] == W and self._TABLE_check_SLOT[q_] == 1:
            CHECK()
            self._dequeue_check(W, 1)
            resumes_ = False  # noqa: F841


# -- the checks. A waiting check keeps the row that it waits for on its work list.


@template
def check_parent(self: Any, W: Any, q_: Any, resumes_: Any, CHANGED: Block, WAIT: Block, FOREIGN: Block) -> None:
    """Check that the parent of a written row exists, and take a key share lock on it."""
    child_ = self._CHILD_now(W, q_)
    for p_ in self.PARENT_id:
        if child_ is not None and child_.COLUMN == p_:
            # A parent that was deleted and reinserted during the wait has left the work list.
            if self._PARENT_seen(W, p_) is None or (resumes_ and p_ not in self._PARENT_todo[W]):
                FOREIGN()
            CHANGED()
            if self._PARENT_lock[p_] is not None and self._PARENT_lock[p_] != W and self._PARENT_strong[p_]:
                self._PARENT_todo[W].add(p_)
                WAIT()
            self._PARENT_todo[W].discard(p_)
            self._PARENT_share[p_].add(W)


@template
def parent_changed(self: Any, W: Any, p_: Any, SERIALIZE: Block) -> None:
    """Fail if, since the snapshot, the parent changed under a lock that conflicts with key share."""
    if self._PARENT_old[W][p_] is not None and self._PARENT_old[W][p_].is_gone:
        if self._PARENT_lock[p_] != W or self._PARENT_new[p_] is None:
            SERIALIZE()
        assert self._PARENT_old[W][p_].row is None, (
            "not modeled: this transaction reinserted the id of a deleted row that its snapshot still shows, "
            "so the foreign key check sees two rows with one id; insert a new id instead"
        )


@template
def check_children(self: Any, W: Any, q_: Any, CHANGED: Block, WAIT: Block, FOREIGN: Block) -> None:
    """Fail if a child references a deleted row, first waiting for a key share lock on that child."""
    if self._PARENT_now(W, q_) is None:
        for c_ in self.CHILD_id:
            child_ = self._CHILD_now(W, c_)
            CHANGED()
            self._CHILD_todo[W].discard(c_)
            if child_ is not None and child_.COLUMN == q_:
                if self._CHILD_lock[c_] is not None and self._CHILD_lock[c_] != W and self._CHILD_strong[c_]:
                    self._CHILD_todo[W].add(c_)
                    WAIT()
                FOREIGN()


@template
def child_changed(self: Any, W: Any, c_: Any, child_: Any, SERIALIZE: Block) -> None:
    """Fail if the client that the check waited for has changed the child."""
    if c_ in self._CHILD_todo[W] and self._CHILD_old[W][c_] is not None:
        if child_ is None or self._CHILD_old[W][c_].row is not None:
            SERIALIZE()
