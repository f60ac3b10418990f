"""No model passes because it reads rows in id order where SQL has none, ignores Django's cache or repeats an id.

Regression: such models held. The expected outcomes follow PostgreSQL's manual (7.5, "Sorting Rows"; 13.3.4,
"Deadlocks") and Django's ("Caching and QuerySets").
"""

import textwrap

import pytest

from quorate import Bool, Int, Model, MySQL, Node, Postgres, Record, SQLite, check, invariant, table, transaction
from quorate.data.errors import Exit, LoadError
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

SOURCE = """\
from quorate import *
from quorate import MySQL, Postgres, SQLite, table, transaction


class Bank(Model):
    Client = Node(2)
    db = {database}
    Account = Record(balance=Int(0, 2))
    accounts = table(Account, id=Int(1, 2), rows={{1: Account(balance=1), 2: Account(balance=2)}})
    seen = Int(0, 3, init=0)

    @transaction(c=Client)
    def audit(self, c):
{body}

    @invariant
    def is_plausible(self):
        return self.seen <= 2
"""


@pytest.fixture
def load(tmp_path):
    def load(body, database="Postgres()"):
        path = tmp_path / "bank.py"
        path.write_text(SOURCE.format(database=database, body=textwrap.indent(body, " " * 8)))
        return find_model(str(path))()

    return load


@pytest.mark.parametrize("database", ["Postgres()", "MySQL()", "SQLite()"])
@pytest.mark.parametrize(
    "body",
    [
        "for row in ROWS:\n    self.seen = row.balance",
        "for row in list(ROWS.select_for_update()):\n    row.delete()",
        "rows = ROWS\nfor row in rows.exclude(balance=0):\n    self.seen = row.balance\n    break",
        "self.seen = [row.balance for row in ROWS][0]",
        "self.seen = next(row.balance for row in ROWS)",
        "self.seen = max((row.balance for row in ROWS), key=lambda balance: balance > 0)",
    ],
)
def test_order_dependent_read_needs_order_by(load, body, database):
    with pytest.raises(LoadError, match=r'order_by\("id"\)'):
        load(body.replace("ROWS", "self.accounts.filter(balance__gt=0)"), database)
    load(body.replace("ROWS", 'self.accounts.order_by("id")'), database)


@pytest.mark.parametrize(
    "body",
    [
        "self.seen = sum(row.balance for row in self.accounts.all())",
        "self.seen = max([row.balance for row in self.accounts.all()], default=0)",
        "self.seen = len({row.balance for row in self.accounts.all()})",
        "for row in self.accounts.filter(id=1):\n    self.seen = row.balance",
        "rows = self.accounts.all()\nif rows.exists():\n    self.seen = len(rows)",
        "rows = self.accounts.all()\nself.seen = len(rows)\nself.seen = rows.all().count()",
        "rows = self.accounts.all()\nwhile rows.exists():\n    rows.first().delete()",
    ],
)
def test_read_that_depends_on_neither_order_nor_cache_loads(load, body):
    load(body)


@pytest.mark.parametrize(
    "uses",
    [
        "self.seen = len(rows)\nself.seen = rows.count()",
        "for row in rows:\n    row.delete()\nif rows.exists():\n    self.seen = 3",
        "self.seen = sum(row.balance for row in rows)\nrows.first().delete()",
        "while len(rows) > 0:\n    self.accounts.all().delete()",
    ],
)
def test_use_of_cached_rows_is_refused(load, uses):
    with pytest.raises(LoadError, match=r"rows\.all\(\)"):
        load(f'rows = self.accounts.order_by("id")\n{uses}')


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statement", "code"),
    [
        ("list(self.accounts.select_for_update())", Exit.DEADLOCK),
        ("self.seen = len(self.accounts.select_for_update())", Exit.DEADLOCK),
        ("self.seen = max(row.balance for row in self.accounts.select_for_share())", Exit.DEADLOCK),
        ("self.accounts.select_for_update().exists()", Exit.DEADLOCK),
        ('list(self.accounts.order_by("id").select_for_update())', Exit.HOLDS),
        ("self.seen = len(self.accounts.select_for_update(skip_locked=True))", Exit.HOLDS),
    ],
)
def test_locking_read_without_order_by_can_deadlock(load, statement, code):
    in_id_order = "self.accounts.select_for_update().get(id=1)\nself.accounts.select_for_update().get(id=2)"
    # An `exists` holds one lock, so it needs a second statement to deadlock.
    rest = "\n" + in_id_order if "exists" in statement else ""
    first, second = (textwrap.indent(block, "    ") for block in (statement + rest, in_id_order))
    body = f"if self.seen == 0:\n{first}\nelse:\n{second}"
    model = load(f"self.seen = 1 - min(self.seen, 1)\n{body}")
    assert check(model, deadlock=True).exit_code == code


def test_exists_that_locks_an_unspecified_row_is_refused(load):
    with pytest.raises(LoadError, match=r"\.first\(\) is not None"):
        load("self.accounts.select_for_update(skip_locked=True).exists()")


@pytest.mark.slow
@pytest.mark.parametrize("database", [Postgres, MySQL, SQLite])
@pytest.mark.parametrize("has_initial_row", [False, True])
def test_row_that_is_inserted_again_gets_a_new_id(database, has_initial_row):
    class Relay(Model):
        """The relay deduplicates by row id, but a retry inserts the same event as a new row."""

        Client = Node(1)
        db = database()
        Event = Record(is_ready=Bool())
        events = table(Event, id=Int(1, 2), rows={1: Event(is_ready=True), 2: None} if has_initial_row else None)
        last = Int(0, 2, init=0)
        handled = Int(0, 2, init=0)

        @transaction(c=Client)
        def retry(self, c):
            if not self.events.exists():
                self.events.create(is_ready=True)

        @transaction(c=Client)
        def relay(self, c):
            event = self.events.first()
            if event is not None:
                if event.id != self.last:
                    self.last = event.id
                    self.handled += 1
                event.delete()

        @invariant
        def is_handled_once(self):
            return self.handled <= 1

    assert check(Relay()).exit_code == Exit.SAFETY
