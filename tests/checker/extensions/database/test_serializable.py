"""Tests of PostgreSQL's SERIALIZABLE, whose aborts depend on the query plan (PostgreSQL manual, 13.2.3)."""

import pytest

from quorate import (
    Bool,
    Int,
    Model,
    Node,
    Postgres,
    Record,
    autocommit,
    check,
    invariant,
    table,
    transaction,
)
from quorate.data.errors import LoadError


def outcomes(model, *schedule):
    """Run one step per (method, client) pair, and return the outcomes of the last step if no earlier one fails."""
    states, titles = set(model.initial_states()), set()
    for method, client in schedule:
        steps = [
            step
            for state in states
            for step in model._interpreter.transitions(state)
            if step.action.startswith(method) and repr(step.arguments["c"]) == client
        ]
        titles = {step.title for step in steps}
        states = {step.state for step in steps if "ROLLBACK" not in step.title and "possible" not in step.title}
    return {"possible" if "possible" in title else "abort" if "ROLLBACK" in title else "success" for title in titles}


class Checkout(Model):
    """Two customers touch different rows, which share an index page."""

    Customer = Node(2)
    db = Postgres("serializable")
    payments = table(Record(paid=Bool()), id=Customer, rows=None)

    @transaction(c=Customer, fair="weak")
    def pay(self, c):
        if not self.payments.filter(id=c).exists():
            self.payments.create(id=c, paid=True)


class Nights(Model):
    """Each transaction counts the stays of one night, then books a night."""

    Client = Node(2)
    db = Postgres("serializable")
    stays = table(Record(night=Int(0, 1)), count=2, rows=None)

    @transaction(c=Client)
    def early(self, c):
        self.stays.filter(night=0).count()
        self.stays.create(night=0)

    @transaction(c=Client)
    def late(self, c):
        self.stays.filter(night=1).count()
        self.stays.create(night=1)


def test_abort_is_possible_for_different_rows():
    assert outcomes(Checkout(), *[("pay", "c1"), ("pay", "c2")] * 3) == {"success", "possible"}


def test_transaction_without_overlap_never_aborts():
    for steps in (1, 2, 3):
        assert outcomes(Checkout(), *[("pay", "c1")] * 3, *[("pay", "c2")] * steps) == {"success"}


def test_possible_abort_is_not_fair():
    model = Checkout()
    assert {action.name for action in model._meta.actions if not action.fair} == {
        "pay_select_raced",
        "pay_insert_aborted",
        "pay_commit_aborted",
    }


def test_index_lets_disjoint_predicates_commit():
    assert "success" in outcomes(Nights(), *[("early", "c1"), ("late", "c2")] * 3)


def test_phantom_always_aborts():
    assert outcomes(Nights(), *[("early", "c1"), ("early", "c2")] * 3) == {"abort", "possible"}


class Rows(Model):
    Client = Node(3)
    Row = Record(value=Int(0, 1))
    db = Postgres("serializable")
    rows = table(Row, id=Int(0, 1))

    @transaction(c=Client)
    def pivot(self, c):
        self.rows.get(id=0)
        self.rows.filter(id=1).update(value=1)

    @autocommit(c=Client)
    def read(self, c):
        self.rows.get(id=1)

    @autocommit(c=Client)
    def write(self, c):
        self.rows.filter(id=0).update(value=1)


@pytest.mark.parametrize(("others", "can_commit"), [(("read", "write"), True), (("write", "read"), False)])
def test_pivot_must_abort_only_if_the_reader_saw_the_other_write(others, can_commit):
    schedule = [("pivot", "c1"), *((method, "c2") for method in others), ("pivot", "c1"), ("pivot", "c1")]
    assert ("success" in outcomes(Rows(), *schedule)) == can_commit


class OnCall(Model):
    """Write skew through EXISTS, which reads only one of the other doctors."""

    Doctor = Node(3)
    Duty = Record(on_call=Bool())
    db = Postgres("serializable", lost_commits=1)
    duties = table(Duty, id=Doctor, rows=Duty(on_call=True))

    @transaction(c=Doctor)
    def leave(self, c):
        if self.duties.exclude(id=c).filter(on_call=True).exists():
            self.duties.filter(id=c).update(on_call=False)

    @invariant
    def staffed(self):
        return any(self.duties[c].on_call for c in self.Doctor)


@pytest.mark.slow
def test_write_skew_is_excluded_with_exists_and_lost_commits():
    assert check(OnCall, z3_time=0).verdict.name == "holds"


def test_autocommit_get_without_a_row_releases_its_snapshot():
    class Poll(Model):
        Client = Node(1)
        db = Postgres("serializable")
        jobs = table(Record(done=Bool()), id=Int(0, 0), rows=None)

        @autocommit(c=Client)
        def poll(self, c):
            self.jobs.get(id=0)

    model = Poll()
    [start] = model.initial_states()
    assert [step.state for step in model._interpreter.transitions(start)] == [start]


def test_predicate_over_too_many_values_is_refused():
    class Wide(Model):
        Client = Node(1)
        db = Postgres("serializable")
        cells = table(Record(x=Int(0, 99), y=Int(0, 99)), count=1)

        @transaction(c=Client)
        def find(self, c):
            self.cells.filter(x=1, y=2).count()

    with pytest.raises(LoadError, match="serializable queries on cells test id, x and y"):
        Wide()
