"""Tests for the semantics of SQL statements, lock waits and errors. Expected results follow the PostgreSQL manual
(13.2, 13.3, SAVEPOINT) and, where it differs, the MySQL manual (17.7)."""

from quorate import (
    Bool,
    DatabaseError,
    F,
    Int,
    IntegrityError,
    Map,
    Model,
    MySQL,
    Node,
    OperationalError,
    Postgres,
    Record,
    SQLite,
    autocommit,
    require,
    table,
    transaction,
    with_faults,
)


def ends(model, see):
    """Explore the model in Python and return the set of `see(state)` over the states where all clients are idle."""
    model = model()
    seen = {*model.initial_states()}
    todo = [*seen]
    while todo:
        new = {step.state for step in model.successors(todo.pop())} - seen
        seen |= new
        todo += new
    return {see(state) for state in seen if all(place.name == "idle" for place in state["_doing"].values())}


class Savepoint(Model):
    Client = Node(1)
    Row = Record(a=Int(0, 1), b=Int(0, 1))
    db = Postgres()
    rows = table(Row, id=Int(1, 2), rows={1: Row(a=0, b=0), 2: None})

    @transaction(c=Client)
    def write(self, c):
        self.rows.update(a=1)
        try:
            with self.db.atomic():
                self.rows.update(b=1)
                self.rows.create(id=1, a=0, b=0)
        except IntegrityError:
            pass


def test_error_rolls_back_only_to_the_savepoint():
    rows = ends(Savepoint, lambda state: (state.rows[1].a, state.rows[1].b, state.rows[2]))
    assert rows == {(0, 0, None), (1, 0, None)}


class Crossing(Model):
    """Each client changes its own row first, and then that of the other."""

    Client = Int(1, 2)
    Row = Record(by=Int(0, 2))
    db = Postgres()
    rows = table(Row, id=Client)
    victims = Int(0, 2, init=0)
    tried = Map(Client, Bool(), init=False)

    @autocommit(c=Client)
    def cross(self, c):
        require(not self.tried[c])
        self.tried[c] = True
        try:
            with self.db.atomic():
                self.rows.filter(id=c).update(by=c)
                self.rows.exclude(id=c).update(by=c)
        except OperationalError:
            self.victims += 1


def test_deadlock_aborts_one_client_and_the_other_commits():
    finals = ends(
        Crossing, lambda state: (state.tried[1], state.tried[2], state.victims, *(r.by for r in state.rows.values()))
    )
    # In a serial execution the second client's writes remain, and after a deadlock the survivor's do.
    assert {end for end in finals if end[:2] == (True, True)} == {(True, True, n, c, c) for n in (0, 1) for c in (1, 2)}


class Payment(Model):
    """A client that tries again when the connection breaks: at a COMMIT it cannot know whether that is done."""

    Client = Node(1)
    Row = Record(key=Int(0, 0))
    db = Postgres(lost_commits=1)
    rows = table(Row, count=2, rows=None)

    @autocommit(c=Client)
    def pay(self, c):
        if self.rows.exists():
            return
        while True:
            try:
                with self.db.atomic():
                    self.rows.create(key=0)
                return
            except OperationalError:
                pass
            except IntegrityError:
                return


class KeyedPayment(Payment):
    rows = table(Payment.Row, count=2, rows=None, unique=["key"])


def test_commit_may_take_effect_when_its_reply_is_lost():
    def paid(state):
        return sum(row is not None for row in state.rows.values())

    assert ends(Payment, paid) == {0, 1, 2}
    assert ends(KeyedPayment, paid) == {0, 1}


class Orders(Model):
    """One client gives an order an item, while another deletes the order, which it has seen without any."""

    Client = Int(1, 2)
    Order = Record(sent=Bool())
    db = Postgres()
    orders = table(Order, id=Int(1, 1))
    Item = Record(order=orders)
    items = table(Item, count=1, rows=None)
    errors = Int(0, 1, init=0)
    done = Map(Client, Bool(), init=False)

    @autocommit(c=Client)
    def work(self, c):
        require(not self.done[c])
        self.done[c] = True
        try:
            if c == 1:
                with self.db.atomic():
                    self.items.create(order=1)
            elif not self.items.exists():
                self.orders.delete()
        except IntegrityError:
            self.errors += 1


def test_foreign_key_prevents_dangling_references():
    def see(state):
        has_rows = [any(state[name].values()) for name in ("orders", "items")]
        return (all(state.done.values()), *has_rows, state.errors)

    outcomes = ends(Orders, see)
    # Either the item was inserted first (and the deleting client saw it or not), or the order was deleted first.
    assert {end[1:] for end in outcomes if end[0]} == {(True, True, 0), (True, True, 1), (False, False, 1)}


class Counted(Model):
    """Each client counts itself: the first makes the row, the others find it. An advisory lock keeps them apart."""

    Client = Node(2)
    Row = Record(number=Int(0, 2))
    db = Postgres(advisory=Int(1, 1))
    rows = table(Row, id=Int(1, 1), rows=None)
    inside = Int(0, 1, init=0)
    done = Map(Client, Bool(), init=False)

    @transaction(c=Client)
    def count(self, c):
        require(not self.done[c])
        self.done[c] = True
        self.db.advisory_lock(1)
        self.inside += 1
        before = self.rows.first()
        number = 1 if before is None else 2
        self.inside -= 1
        self.rows.create(id=1, number=number, on_conflict="update")


def test_upsert_under_advisory_lock_updates_the_existing_row():
    # If both clients held the lock, `inside` would exceed its range and the step would fail.
    assert ends(Counted, lambda state: (sum(state.done.values()), state["rows"][1] and state["rows"][1].number)) == {
        (0, None),
        (1, 1),
        (2, 2),
    }


class Billing(Model):
    """Python as people write it around statements: loops over rows and numbers, chosen rows with a name, sums."""

    Client = Node(1)
    Row = Record(paid=Bool(), tries=Int(0, 2))
    db = Postgres()
    rows = table(Row, id=Int(1, 3), rows={1: Row(paid=False, tries=0), 2: Row(paid=True, tries=0), 3: None})
    total = Int(0, 9, init=0)

    @transaction(c=Client)
    def bill(self, c):
        require(self.total == 0)
        open_ones = self.rows.filter(paid=False).order_by("id")
        for row in open_ones.all():
            for _ in range(2):
                self.rows.filter(id=row.id).update(tries=F("tries") + 1)
        if open_ones.exists() and self.total == 0:
            self.rows.create(id=3, paid=False, tries=0)
        open_ones.first().update(paid=True)
        found: Int(0, 9) = sum(row.tries for row in self.rows.all())
        self.total = 1 + found


def test_loops_named_queries_and_sums_keep_python_semantics():
    def see(state):
        return state.total, tuple((row.paid, row.tries) for row in state.rows.values() if row is not None)

    before, after = (False, 0), (True, 2)
    assert ends(Billing, see) == {(0, (before, (True, 0))), (3, (after, (True, 0), (False, 0)))}


class Roles(Model):
    """Customers and an admin write one row."""

    Customer, Admin = Node(2), Node(1)
    Row = Record(by=Int(0, 2))
    db = Postgres()
    rows = table(Row, count=1)

    @transaction(c=Customer)
    def buy(self, c):
        self.rows.update(by=1)

    @transaction(a=Admin)
    def correct(self, a):
        self.rows.update(by=2)


def test_clients_of_different_node_types_block_each_other():
    model = Roles()
    seen, titles = {*model.initial_states()}, set()
    todo = [*seen]
    while todo:
        steps = model.successors(todo.pop())
        titles |= {(repr(next(iter(step.arguments.values()))), step.title) for step in steps}
        todo += {step.state for step in steps} - seen
        seen |= {step.state for step in steps}
    waits = {(client, title.partition("waits for ")[2].split()[0]) for client, title in titles if "waits for" in title}
    assert waits == {("c1", "c2"), ("c2", "c1"), ("c1", "a1"), ("c2", "a1"), ("a1", "c1"), ("a1", "c2")}


def test_crashed_client_releases_its_locks():
    model = with_faults(Roles, crash={"Customer": 1})()
    seen = {*model.initial_states()}
    todo = [*seen]
    while todo:
        new = {step.state for step in model.successors(todo.pop())} - seen
        seen |= new
        todo += new
    crashed = [state for state in seen if state["down"]]
    assert any(state["_doing"][2].name != "idle" for state in crashed)
    for state in crashed:
        for customer in state["down"]:
            assert state["_doing"][customer.index].name == "idle"
            assert customer.index not in {*state["_waits"].values(), *state["_rows_lock"].values()}


class Inner(Model):
    Client = Node(1)
    Row = Record(a=Int(0, 1), b=Int(0, 1), c=Int(0, 1))
    rows = table(Row, id=Int(1, 1), rows=Row(a=0, b=0, c=0))

    @transaction(c=Client, deep=Bool())
    def write(self, c, deep):
        self.rows.update(a=1)
        try:
            with self.db.atomic():
                self.rows.update(b=1)
                if deep:
                    try:
                        with self.db.atomic():
                            self.rows.update(c=1)
                            self.rows.create(id=1, a=0, b=0, c=0)
                    except IntegrityError:
                        pass
                else:
                    with self.db.atomic():
                        self.rows.create(id=1, a=0, b=0, c=0)
        except IntegrityError:
            pass


def test_nested_error_rolls_back_to_the_savepoint_that_catches_it():
    rows = ends(Inner, lambda state: state["rows"][1])
    assert {(row.a, row.b, row.c) for row in rows} == {(0, 0, 0), (1, 0, 0), (1, 1, 0)}


class FirstCome(Model):
    """Nobody has the name: whoever looks for it with a lock keeps others from taking it, and they him."""

    Client = Node(2)
    User = Record(name=Int(1, 2))
    db = MySQL()
    users = table(User, count=2, rows=None, unique=["name"])
    failed = Int(0, 2, init=0)

    @autocommit(c=Client)
    def sign_up(self, c):
        require(self.failed == 0)
        try:
            with self.db.atomic():
                if not self.users.filter(name=1).select_for_update().exists():
                    self.users.create(name=1)
        except OperationalError:
            self.failed += 1


def test_mysql_gap_locks_deadlock_except_at_read_committed():
    assert 1 in ends(FirstCome, lambda state: state["failed"])

    class Loose(FirstCome):
        db = MySQL("read committed")

    assert ends(Loose, lambda state: state["failed"]) == {0}


class Careless(Model):
    """An error takes back its own statement alone, also what that has changed before it met the error."""

    Client = Node(1)
    Row = Record(name=Int(1, 3), seen=Bool())
    db = MySQL()
    rows = table(Row, id=Int(1, 2), rows={1: Row(name=1, seen=False), 2: Row(name=2, seen=False)}, unique=["name"])

    @transaction(c=Client)
    def rename(self, c):
        self.rows.update(seen=True)
        try:
            self.rows.update(name=3)
        except IntegrityError:
            self.rows.filter(id=2).update(name=3)


def test_mysql_error_rolls_back_only_the_failing_statement():
    outcomes = ends(Careless, lambda state: tuple((row.name, row.seen) for row in state["rows"].values()))
    assert outcomes == {((1, False), (2, False)), ((1, True), (3, True))}


def test_sqlite_error_rolls_back_only_the_failing_statement():
    class OneWriter(Careless):
        db = SQLite()

    class AnyError(OneWriter):
        def rename(self, c):
            self.rows.update(seen=True)
            try:
                with self.db.atomic():
                    self.rows.update(name=3)
            except DatabaseError:
                self.rows.filter(id=2).update(name=3)

    for model in (OneWriter, AnyError):
        outcomes = ends(model, lambda state: tuple((row.name, row.seen) for row in state["rows"].values()))
        assert outcomes == {((1, False), (2, False)), ((1, True), (3, True))}
