"""Tests that the over-approximation of InnoDB's locks allows the server's schedules, and keeps its guarantees."""

import pytest

from quorate import F, Int, Map, Model, MySQL, OperationalError, Record, autocommit, require, table

pytestmark = pytest.mark.slow


class Rows(Model):
    Client = Int(1, 2)
    Row = Record(key=Int(1, 3), n=Int(0, 2))
    db = MySQL()
    rows = table(Row, id=Int(1, 3), rows={1: Row(key=1, n=0), 2: Row(key=2, n=0), 3: None}, unique=["key"])
    ends = Map(Client, Int(0, 2), init=0)


def can_fail(model):
    """Explore the model in Python, and return True if some client can end with 2."""
    model = model()
    seen = {*model.initial_states()}
    todo = [*seen]
    while todo:
        new = {step.state for step in model.successors(todo.pop())} - seen
        seen |= new
        todo += new
    assert any(all(state["ends"].values()) for state in seen)
    return any(2 in state["ends"].values() for state in seen)


def test_deleted_row_does_not_disturb_locks_on_live_rows():
    class Counter(Rows):
        @autocommit(c=Rows.Client)
        def run(self, c):
            require(self.ends[c] == 0)
            self.rows.filter(id=2).delete()
            try:
                with self.db.atomic():
                    self.rows.filter(key=1).select_for_update().first()
                    self.rows.filter(id=1).update(n=F("n") + 1)
                self.ends[c] = 1
            except OperationalError:
                self.ends[c] = 2

    assert not can_fail(Counter)


@pytest.mark.parametrize("column", ["id", "key"])
def test_locked_range_admits_no_phantom_with_any_index(column):
    by_id = column == "id"

    class Phantom(Rows):
        @autocommit(c=Rows.Client)
        def run(self, c):
            require(self.ends[c] == 0)
            if c == 1:
                self.rows.create(id=3, key=3, n=0)
                self.ends[c] = 1
                return
            with self.db.atomic():
                if by_id:
                    before = len(self.rows.filter(id__gte=2).select_for_update())
                else:
                    before = len(self.rows.filter(key__gte=2).select_for_update())
                after = self.rows.filter(key__gte=2).count()
                self.ends[c] = 1 if before == after else 2

    assert not can_fail(Phantom)


def test_range_scan_may_leave_other_rows_unlocked():
    class Range(Rows):
        @autocommit(c=Rows.Client)
        def run(self, c):
            require(self.ends[c] == 0)
            if c == 1:
                self.rows.filter(id=1).update(n=1)
                self.ends[c] = 1
                return
            with self.db.atomic():
                len(self.rows.filter(id__gte=2).select_for_update())
                before = self.rows.filter(n=1).count()
                after = len(self.rows.filter(id=1, n=1).select_for_update())
                self.ends[c] = 1 if before == after else 2

    assert can_fail(Range)
