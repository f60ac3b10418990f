"""Tests of the server outcomes that depend on timing, on unique index entries, or on reused ids."""

import pytest

from quorate import (
    Bool,
    DatabaseError,
    F,
    Int,
    IntegrityError,
    Model,
    OperationalError,
    Postgres,
    Record,
    SQLite,
    autocommit,
    check,
    invariant,
    table,
    transaction,
)

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


def follow(model, *actions):
    """Return the state after the first transition of each (action prefix, client) pair."""
    [state] = model.initial_states()
    for action, client in actions:
        state = steps_of(model, state, action, client)[0].state
    return state


def steps_of(model, state, action, client):
    return [
        step
        for step in model._interpreter.transitions(state)
        if step.action.startswith(action) and step.arguments["c"] == client
    ]


class Swap(Model):
    """Each client gives its row the other row's key."""

    Client = Int(0, 1)
    Seat = Record(number=Int(0, 1))
    seats = table(Seat, id=Client, rows={0: Seat(number=0), 1: Seat(number=1)}, unique=["number"])
    deadlocked = Bool(init=False)

    @autocommit(c=Client)
    def swap(self, c):
        try:
            with self.db.atomic():
                self.seats.filter(id=c).update(number=1 - c)
        except IntegrityError:
            pass
        except OperationalError:
            self.deadlocked = True

    @invariant
    def never_deadlocked(self):
        return not self.deadlocked


def test_simultaneous_updates_that_swap_keys_can_deadlock():
    assert check(Swap, z3_time=0).verdict.name == "violated"


class Keys(Model):
    Client = Int(1, 3)
    users = table(Record(name=Int(0, 2), mail=Int(0, 2)), id=Client, rows=None, unique=["name", "mail"])

    @transaction(c=Client, name=Int(0, 2))
    def add(self, c, name):
        self.users.create(id=c, name=name, mail=c // 3)

    @transaction(c=Client)
    def undo(self, c):
        self.users.create(id=c, name=1, mail=2)
        try:
            with self.db.atomic():
                self.users.filter(id=c).update(name=0)
                self.users.filter(id=c).update(name=2)
                raise DatabaseError
        except DatabaseError:
            pass


def test_waiting_insert_holds_the_keys_of_earlier_constraints_only():
    model = Keys()
    state = follow(model, ("add", 1))
    state = steps_of(model, state, "add", 2)[1].state
    assert ["waits for" in step.title for step in steps_of(model, state, "add", 3)] == [True, True, False]


def test_rollback_to_savepoint_releases_overwritten_keys():
    model = Keys()
    state = follow(model, *[("undo", 1)] * 3)
    assert ["waits for" in step.title for step in steps_of(model, state, "add", 2)] == [False, True, False]


class Counter(Model):
    Client = Int(1, 2)
    db = Postgres("repeatable read")
    counters = table(Record(n=Int(0, 1)), count=1)

    @autocommit(c=Client)
    def toggle(self, c):
        self.counters.update(n=1 - F("n"))


def test_autocommit_update_can_lose_a_race():
    model = Counter()
    titles = [step.title for step in steps_of(model, follow(model), "toggle", 1)]
    assert ["possible abort" in title for title in titles] == [False, True]


def test_row_order_is_unspecified_even_if_the_default_count_is_one():
    assert any(action.name.endswith("_reordered") for action in Counter()._meta.actions)


class Reuse(Model):
    Client = Int(1, 2)
    db = Postgres("repeatable read")
    Job = Record(new=Bool())
    jobs = table(Job, id=Int(1, 2), rows={1: Job(new=False), 2: None})
    lost_a_row = Bool(init=False)

    @transaction(c=Client)
    def add(self, c):
        before = self.jobs.count()
        self.jobs.create(new=True)
        after = self.jobs.count()
        self.lost_a_row = after != before + 1

    @transaction(c=Client)
    def clear(self, c):
        self.jobs.all().delete()

    @invariant
    def snapshot_is_stable(self):
        return not self.lost_a_row


class Reinsert(Reuse):
    def add(self, c):
        self.jobs.count()
        self.jobs.create(id=1, new=True)
        self.jobs.count()


def test_generated_id_does_not_hide_a_row_of_the_snapshot():
    assert check(Reuse, z3_time=0).verdict.name != "violated"


def test_query_after_reinserting_an_id_of_the_snapshot_is_refused():
    model = Reinsert()
    state = follow(model, ("add", 1), ("clear", 2), ("clear", 2), ("add", 1))
    [step] = steps_of(model, state, "add", 1)
    assert "two rows with one id" in step.fault.message


class Busy(Model):
    """A long transaction overlaps many writers, one of which reads what it writes."""

    Client = Int(1, 2)
    db = Postgres("serializable")
    cells = table(Record(n=Int(0, 1)), id=Int(0, 9))
    turn = Int(1, 10, init=1)

    @transaction(c=Client)
    def pivot(self, c):
        self.cells.get(id=9)
        self.cells.filter(id=0).update(n=1)

    @transaction(c=Client)
    def write(self, c):
        if self.turn == 8:
            self.cells.get(id=0)
        self.cells.filter(id=self.turn).update(n=1)
        self.turn = min(self.turn + 1, 10)


def test_order_of_many_overlapping_commits_is_exact():
    model = Busy()
    state = follow(model, ("pivot", 1))
    while state["cells"][9].n == 0:
        state = steps_of(model, state, "write", 2)[0].state
    for _ in range(2):
        state = steps_of(model, state, "pivot", 1)[0].state
    # The reader of cell 0 committed before the writer of cell 9, so the conflicts are not dangerous.
    assert state["cells"][0].n == 1


class Undone(Model):
    Client = Int(1, 2)
    db = SQLite()
    cells = table(Record(n=Int(0, 1)), count=1)

    @transaction(c=Client)
    def upgrade(self, c):
        self.cells.count()
        self.cells.update(n=1)

    @transaction(c=Client)
    def undo(self, c):
        try:
            with self.db.atomic():
                self.cells.update(n=1)
                raise DatabaseError
        except DatabaseError:
            pass


def test_sqlite_commit_of_undone_writes_may_outdate_a_snapshot():
    model = Undone()
    state = follow(model, ("upgrade", 1), ("undo", 2), ("undo", 2))
    assert ["database is locked" in step.title for step in steps_of(model, state, "upgrade", 1)] == [False, True]
