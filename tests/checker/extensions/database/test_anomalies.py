"""Tests that each isolation level allows exactly the anomalies that it allows in PostgreSQL and MySQL.

The anomalies are named after Berenson et al., "A Critique of ANSI SQL Isolation Levels" (1995). The expected results
for PostgreSQL, whose repeatable read is snapshot isolation, come from chapter 13.2 of its manual. In MySQL's repeatable
read, an UPDATE can change rows outside the snapshot (Kleppmann, "Hermitage", 2014).
"""

import pytest

from quorate import Bool, Int, MariaDB, Model, MySQL, Node, Postgres, Record, check, invariant, table, transaction
from quorate.compiler.build import as_build
from quorate.search.symmetry.static_check import find_asymmetries

pytestmark = pytest.mark.never_sampled


class Stock(Model):
    """Lost update: a SELECT, a thought, and an UPDATE."""

    Customer = Node(2)
    Item = Record(stock=Int(0, 1))
    db = Postgres()
    items = table(Item, count=1, rows=Item(stock=1))
    sold = Int(0, 2, init=0)

    @transaction(c=Customer)
    def buy(self, c):
        item = self.items.first()
        if item.stock > 0:
            item.update(stock=item.stock - 1)
            self.sold += 1

    @invariant
    def kept(self):
        return self.sold <= 1


class Transfer(Model):
    """Read skew: two SELECTs see two moments."""

    Client = Node(2)
    Account = Record(money=Int(0, 2))
    db = Postgres()
    accounts = table(Account, id=Int(0, 1), rows=Account(money=1))
    saw = Int(0, 4, init=2)

    @transaction(c=Client)
    def move(self, c):
        self.accounts.filter(id=0, money=1).update(money=0)
        self.accounts.filter(id=1, money=1).update(money=2)

    @transaction(c=Client)
    def add_up(self, c):
        one = self.accounts.get(id=0)
        other = self.accounts.get(id=1)
        self.saw = one.money + other.money

    @invariant
    def kept(self):
        return self.saw == 2


class OnCall(Model):
    """Write skew: each of two doctors leaves, since the other one is there."""

    Doctor = Node(2)
    Duty = Record(on_call=Bool())
    db = Postgres()
    duties = table(Duty, id=Doctor, rows=Duty(on_call=True))

    @transaction(d=Doctor)
    def leave(self, d):
        there = self.duties.filter(on_call=True).count()
        if there > 1:
            self.duties.filter(id=d).update(on_call=False)

    @invariant
    def kept(self):
        return any(self.duties[d].on_call for d in self.Doctor)


class Booking(Model):
    """Phantom: two guests find the room free, and no row is there that one of them could lock."""

    Guest = Node(2)
    Stay = Record(night=Int(0, 1))
    db = Postgres()
    stays = table(Stay, count=2, rows=None)

    @transaction(g=Guest)
    def book(self, g):
        if self.stays.filter(night=1).count() == 0:
            self.stays.create(night=1)

    @invariant
    def kept(self):
        return self.stays.filter(night=1).count() <= 1


class Batch(Model):
    """Read-only anomaly (Fekete, O'Neil and O'Neil, 2004): a report sees money that came, and not what went.

    The fee is for those who have no money when they take some.
    """

    Client = Node(3)
    Account = Record(money=Int(-2, 2))
    db = Postgres()
    accounts = table(Account, id=Int(0, 1), rows=Account(money=0))
    reported = Int(-4, 4, init=0)

    @transaction(c=Client)
    def pay_in(self, c):
        self.accounts.filter(id=1, money=0).update(money=2)

    @transaction(c=Client)
    def take_out(self, c):
        one = self.accounts.get(id=0)
        other = self.accounts.get(id=1)
        if one.money == 0:
            self.accounts.filter(id=0).update(money=-1 if other.money > 0 else -2)

    @transaction(c=Client)
    def report(self, c):
        one = self.accounts.get(id=0)
        other = self.accounts.get(id=1)
        self.reported = one.money + other.money

    @invariant
    def kept(self):
        """Who was told that there were two has taken nothing yet, and has no fee to pay later."""
        return not (self.reported == 2 and self.accounts[0].money == -2)


class Twice(Model):
    """Dirty write: two transactions that write the same rows are never mixed."""

    Client = Node(2)
    Row = Record(value=Int(0, 2))
    db = Postgres()
    rows = table(Row, id=Int(0, 1), rows=Row(value=0))

    @transaction(c=Client, to=Int(1, 2))
    def write(self, c, to):
        self.rows.filter(id=0).update(value=to)
        self.rows.filter(id=1).update(value=to)

    @invariant
    def kept(self):
        return self.rows[0].value == self.rows[1].value


LEVELS = ("read committed", "repeatable read", "serializable")
ANOMALIES = {Stock: 1, Transfer: 1, OnCall: 2, Booking: 2, Batch: 2, Twice: 0}
"""For each anomaly, the number of PostgreSQL isolation levels that allow it, counted from the weakest."""
OF_MYSQL = ANOMALIES | {Stock: 2}


def at_level(model, level, system=Postgres):
    return type(model.__name__, (model,), {"db": system(level), "__module__": __name__})


@pytest.mark.slow_after_first
@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("model", ANOMALIES)
def test_postgres_isolation_level_allows_exactly_its_anomalies(model, level):
    result = check(at_level(model, level), z3_time=0)
    assert result.verdict.name == ("violated" if level in LEVELS[: ANOMALIES[model]] else "holds")


@pytest.mark.slow
@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("model", [Stock, *(pytest.param(one, marks=pytest.mark.full) for one in [*ANOMALIES][1:])])
def test_mysql_isolation_level_allows_exactly_its_anomalies(model, level):
    result = check(at_level(model, level, MySQL), z3_time=0)
    assert result.verdict.name == ("violated" if level in LEVELS[: OF_MYSQL[model]] else "holds")


def test_mariadb_repeatable_read_prevents_lost_updates():
    assert check(at_level(Stock, "repeatable read", MariaDB), z3_time=0).verdict.name == "holds"


def test_counterexample_shows_sql_statements_and_their_results():
    trace = check(Stock, z3_time=0).trace
    steps = [(step.node, step.title) for step in trace.steps[1:]]
    assert [title for node, title in steps if title.startswith("SELECT")] == ["SELECT items → id=i1 stock=1"] * 2
    assert {node for node, _ in steps} == {"c1", "c2"}
    # The database's internal bookkeeping variables are hidden.
    assert trace.shown(1).keys() == {"sold", "items"}


@pytest.mark.slow
@pytest.mark.parametrize("level", ["read committed", "repeatable read"])
def test_database_clients_are_symmetric(level):
    """Regression test: a loop that only counted clients disabled symmetry reduction."""
    for model in (Stock, Transfer):
        asymmetries = find_asymmetries(as_build(at_level(model, level)(), None).system())
        assert [parts for node, parts in asymmetries.items() if node.name in ("Customer", "Client")] == [{}]
