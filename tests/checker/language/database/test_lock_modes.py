"""Tests for lock modes and the order of row locks. Expected results follow the PostgreSQL manual (13.3.2 to 13.3.5)."""

import pytest

from quorate import Bool, Int, Model, OperationalError, Postgres, Record, autocommit, table, transaction


def titles(model):
    """Return the titles of all reachable steps."""
    model = model()
    seen, found = {*model.initial_states()}, set()
    todo = [*seen]
    while todo:
        steps = model.successors(todo.pop())
        found |= {step.title for step in steps}
        new = {step.state for step in steps} - seen
        seen |= new
        todo += new
    return found


class Upgrade(Model):
    Client = Int(1, 2)
    jobs = table(Record(done=Bool()), id=Int(1, 1))

    @transaction(c=Client)
    def finish(self, c):
        self.jobs.select_for_share().get(id=1)
        self.jobs.filter(id=1).update(done=True)


@pytest.mark.slow
def test_two_holders_of_a_shared_lock_deadlock_when_both_upgrade():
    found = titles(Upgrade)
    assert {"SELECT jobs FOR SHARE → id=1 done=False", "UPDATE jobs waits for 2 on jobs id=1"} <= found
    assert any("→ deadlock" in title for title in found)


class Session(Model):
    Client = Int(1, 2)
    db = Postgres(advisory=Int(1, 1))

    @autocommit(c=Client)
    def work(self, c):
        try:
            with self.db.atomic():
                self.db.session_lock(1)
                raise OperationalError
        except OperationalError:
            pass
        self.db.session_lock(1)
        self.db.session_unlock(1)
        self.db.session_unlock(1)


@pytest.mark.slow
def test_session_lock_is_reentrant_and_survives_a_rollback():
    found = titles(Session)
    assert "session lock waits for 1 on key=1" in found
    assert {title for title in found if "unlock" in title} == {"session unlock key=1 → True"}


class Unordered(Model):
    Client = Int(1, 2)
    jobs = table(Record(done=Bool()), id=Int(1, 2))

    @transaction(c=Client)
    def finish(self, c):
        if c == 1:
            self.jobs.filter(id=1).update(done=True)
        self.jobs.update(done=True)


@pytest.mark.slow
def test_update_may_lock_its_rows_out_of_id_order():
    assert any("→ deadlock" in title for title in titles(Unordered))
