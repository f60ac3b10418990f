"""Catalog entries for errors in database tables and transactions (Q7xx)."""

from __future__ import annotations

from quorate.compiler.diagnostics.entry import Entry

SHOP_MODEL = """\
from quorate import F, Postgres, autocommit, table, transaction


class Shop(Model):
    Customer = Node(2)
    Item = Record(stock=Int(0, 2))
    db = Postgres()
    items = table(Item, count=2)
"""


def _shop_example(method: str) -> str:
    """Return the source of `SHOP_MODEL` with `method` added to the class."""
    lines = (f"    {line}" if line else "" for line in method.splitlines())
    return SHOP_MODEL + "\n" + "\n".join(lines) + "\n"


DATABASE_ERRORS = (
    Entry(
        "Q701",
        "an isolation level that there is not",
        "The database has others.",
        "Write one that it has.",
        """\
from quorate import Postgres


class Shop(Model):
    db = Postgres("read uncommitted")
    #    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q702",
        "a table without its row, or without a number of rows",
        "Every row of a table has the same columns, and there is room for a number of them.",
        "Write `table(Item, count=2)`, with a Record.",
        """\
from quorate import table


class Shop(Model):
    Item = Record(stock=Int(0, 2))
    items = table(Item)
    #       ^^^^^^^^^^^
""",
    ),
    Entry(
        "Q703",
        "a transaction that nobody takes",
        "A transaction has a client, who waits, sees and commits.",
        "Name its type in the decorator.",
        """\
from quorate import table, transaction


class Shop(Model):
    Item = Record(stock=Int(0, 2))
    items = table(Item, count=2)

    @transaction()
    #^^^^^^^^^^^^^
    def buy(self):
        self.items.update(stock=0)
""".replace("    #^", "    #^"),
    ),
    Entry(
        "Q704",
        "a statement that there is not",
        "A table has the words of Django, as far as the language lists them.",
        "Write it with one that it has.",
        _shop_example("""\
@transaction(c=Customer)
def buy(self, c):
    item = self.items.order_by("stock").first()
    #      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    item.delete()
"""),
    ),
    Entry(
        "Q705",
        "a column or a value that a table does not have",
        "Every row has the fields of the Record, with values of their types.",
        "Correct the name; or add the column to the Record.",
        _shop_example("""\
@transaction(c=Customer)
def buy(self, c):
    self.items.filter(stok=1).update(stock=0)
#   ^^^^^^^^^^^^^^^^^^^^^^^^^
"""),
    ),
    Entry(
        "Q706",
        "a method that cannot be cut into steps",
        "Others take steps between two statements, and an error leads elsewhere.",
        "Say the same with if, while, try and except.",
        _shop_example("""\
@transaction(c=Customer)
def buy(self, c):
    try:
#   ^^^^
        self.items.update(stock=0)
    finally:
        self.items.delete()
"""),
    ),
    Entry(
        "Q707",
        "a statement inside of an expression",
        "How often a comprehension asks the database, and whether an `or` does, nobody sees at a glance.",
        "Give the statement a line of its own, and its answer a name.",
        _shop_example("""\
@transaction(c=Customer)
def buy(self, c):
    if any(self.items.filter(stock=n).exists() for n in range(2)):
    #      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
        self.items.update(stock=0)
"""),
    ),
    Entry(
        "Q708",
        "an error that has broken the transaction",
        "After an error PostgreSQL refuses every statement until the transaction, or a savepoint, is rolled back. In "
        "MySQL a deadlock ends the whole transaction.",
        "Put the statement into `with self.db.atomic():`, which is a savepoint there; with MySQL, put the `try` around "
        "the transaction.",
        _shop_example("""\
@transaction(c=Customer)
def buy(self, c):
    try:
        self.items.select_for_update(nowait=True).update(stock=0)
    #   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    except Exception:
        self.items.delete()
"""),
    ),
    Entry(
        "Q709",
        "a row that is used after its transaction",
        "What was read in a transaction may have changed once that is over.",
        "Take out what you need before it ends, or read the row again.",
        _shop_example("""\
@autocommit(c=Customer)
def buy(self, c):
    with self.db.atomic():
        item = self.items.select_for_update().first()
    if item.stock > 0:
    #  ^^^^^^^^^^
        self.items.update(stock=0)
"""),
    ),
    Entry(
        "Q710",
        "a statement outside of a transaction",
        "A plain action has no client who waits for a lock, and would change a row under the hands of those who do.",
        "Make the method a transaction, or `@autocommit`. A plain action can read what is committed: "
        "`self.items[i].stock`.",
        _shop_example("""\
@action
def refill(self):
    self.items.update(stock=2)
#   ^^^^^^^^^^^^^^^^^^^^^^^^^^
"""),
    ),
)
