"""Tests for lock modes and the order of row locks. Expected results follow the PostgreSQL manual (13.3.2 to 13.3.5)."""

import pytest

from quorate import Bool, Int, Model, MySQL, OperationalError, Postgres, Record, autocommit, table, transaction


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
    assert {"SELECT jobs FOR SHARE → id=1 done=False", "UPDATE jobs waits for 2 on jobs id=1 (shared lock)"} <= found
    assert any("→ deadlock" in title for title in found)


class Comments(Model):
    Client = Int(1, 2)
    posts = table(Record(open=Bool()), id=Int(1, 1))
    comments = table(Record(post=posts), id=Client, rows=None)

    @transaction(c=Client)
    def comment(self, c):
        self.comments.create(id=c, post=1)
        self.posts.select_for_update().first()


class Profiles(Model):
    Client = Int(1, 2)
    db = MySQL()
    profiles = table(Record(user=Client), count=2, rows=None, unique=["user"])

    @transaction(c=Client)
    def ensure(self, c):
        if self.profiles.select_for_update().filter(user=c).first() is None:
            self.profiles.create(user=c)


@pytest.mark.slow
def test_wait_names_a_lock_that_no_statement_requested():
    assert "SELECT posts FOR UPDATE waits for 2 on posts id=1 (foreign key lock)" in titles(Comments)
    assert "INSERT profiles waits for 2 on profiles.user (gap lock)" in titles(Profiles)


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
