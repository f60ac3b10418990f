"""Catalog entries for errors in database tables and transactions (Q7xx)."""

from quorate.compiler.diagnostics.entry import Entry

EXAMPLE_MODEL = """\
from quorate import F, Postgres, autocommit, table, transaction


class Shop(Model):
    Customer = Node(2)
    Item = Record(stock=Int(0, 2))
    db = Postgres()
    items = table(Item, count=2)
"""


ENTRIES = (
    Entry(
        "Q701",
        "unknown isolation level or invalid database option",
        "Use a level that the database supports. `deferred=` and `foreign_keys=` take True or False.",
        """\
from quorate import Postgres


class Shop(Model):
    db = Postgres("read uncommitted")
    #    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
    ),
    Entry(
        "Q702",
        "table without a row type or count",
        "Write `table(Item, count=2)`, where `Item` is a Record.",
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
        "transaction without a client",
        "Declare the client's type: `@transaction(c=Customer)`.",
        """\
from quorate import table, transaction


class Shop(Model):
    Item = Record(stock=Int(0, 2))
    items = table(Item, count=2)

    @transaction()
    #^^^^^^^^^^^^^
    def buy(self):
        self.items.update(stock=0)
""",
    ),
    Entry(
        "Q704",
        "unsupported query",
        "Tables support a [subset](language/databases.md) of Django's QuerySet methods and their arguments.",
        """\
@transaction(c=Customer)
def buy(self, c):
    item = self.items.order_by("stock").first()
    #      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    item.delete()
""",
        EXAMPLE_MODEL,
    ),
    Entry(
        "Q705",
        "unknown column or invalid value",
        "Use the fields and types of the table's Record.",
        """\
@transaction(c=Customer)
def buy(self, c):
    self.items.filter(stok=1).update(stock=0)
#   ^^^^^^^^^^^^^^^^^^^^^^^^^
""",
        EXAMPLE_MODEL,
    ),
    Entry(
        "Q706",
        "method cannot be split into steps",
        "Limit the method's control flow to `if`, `while` and `try`/`except`. A helper method with a query is "
        "inlined, so it cannot be recursive.",
        """\
@transaction(c=Customer)
def buy(self, c):
    try:
#   ^^^^
        self.items.update(stock=0)
    finally:
        self.items.delete()
""",
        EXAMPLE_MODEL,
    ),
    Entry(
        "Q707",
        "query inside an expression",
        "A query inside a comprehension or an `or` may run any number of times. Assign its result to a local first.",
        """\
@transaction(c=Customer)
def buy(self, c):
    if any(self.items.filter(stock=n).exists() for n in range(2)):
    #      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
        self.items.update(stock=0)
""",
        EXAMPLE_MODEL,
    ),
    Entry(
        "Q708",
        "query in an aborted transaction",
        "In PostgreSQL, an error aborts the transaction, so no statement can follow the handler. Put the `try` around "
        "the transaction, or add a savepoint with `self.db.atomic()`. In MySQL, a "
        "deadlock rolls back the whole transaction, so put the `try` around the transaction.",
        """\
@transaction(c=Customer)
def buy(self, c):
    try:
        self.items.select_for_update(nowait=True).first()
    #   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    except Exception:
        self.items.delete()
""",
        EXAMPLE_MODEL,
    ),
    Entry(
        "Q709",
        "row used after its transaction",
        "The row may be stale. Copy its fields inside the transaction, or read it again.",
        """\
@autocommit(c=Customer)
def buy(self, c):
    with self.db.atomic():
        item = self.items.select_for_update().first()
    if item.stock > 0:
    #  ^^^^^^^^^^
        self.items.update(stock=0)
""",
        EXAMPLE_MODEL,
    ),
    Entry(
        "Q710",
        "query outside a transaction",
        "Use `@transaction` or `@autocommit`. A plain action cannot wait for locks, and can only read committed rows:"
        " `self.items[i].stock`.",
        """\
@action
def refill(self):
    self.items.update(stock=2)
#   ^^^^^^^^^^^^^^^^^^^^^^^^^^
""",
        EXAMPLE_MODEL,
    ),
)
