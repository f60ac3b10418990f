"""`quorate show --format sql`: a counterexample as a script for a real database."""

from pathlib import Path

import pytest

from quorate.data.errors import Exit

SHOP = """\
from quorate import Int, Model, Node, Record, invariant, table, transaction


class Shop(Model):
    Customer = Node(2)
    Item = Record(stock=Int(0, 1))
    Order = Record(customer=Customer)
    items = table(Item, count=1, rows=Item(stock=1))
    orders = table(Order, count=2, rows=None)

    @transaction(c=Customer)
    def buy(self, c):
        item = self.items.first()
        if item.stock > 0:
            item.update(stock=item.stock - 1)
            self.orders.create(customer=c)

    @invariant
    def sold_once(self):
        return self.orders.count() <= 1
"""


def test_each_line_is_complete_statement_or_comment(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("shop.py").write_text(SHOP)
    assert quorate("check", "shop.py").code == Exit.SAFETY
    script = quorate("show", "--model", "shop.py", "--format", "sql").out
    lines = [line.strip() for line in script.splitlines() if line.strip()]
    statements = [line.partition(";")[0] for line in lines if not line.startswith("--")]
    assert all(";" in line for line in lines if not line.startswith("--"))
    assert statements.count("COMMIT") == 2
    assert 'INSERT INTO "items" VALUES (1, 1)' in statements
    assert sum(statement.startswith('INSERT INTO "orders"') for statement in statements) == 2


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "text",
    [
        SHOP.replace("stock", "possible"),
        SHOP.replace("items", "possible"),
        *(
            SHOP.replace("import Int,", "import title, Int,").replace(
                "0:\n", f"0:\n            title(self, {words!r})\n"
            )
            for words in ("(possible abort)", "(possible row order)", "waits for", "→ deadlock")
        ),
    ],
    ids=["column", "table", "abort", "row order", "wait", "deadlock"],
)
def test_names_and_titles_in_a_model_do_not_change_the_script(text, quorate, tmp_path, monkeypatch):
    """Regression: the script was derived from the text of step titles, so a column named `possible` caused a warning.
    Each model is a plain lost update, in which no statement blocks and nothing depends on the server."""
    monkeypatch.chdir(tmp_path)
    Path("shop.py").write_text(text)
    assert quorate("check", "shop.py").code == Exit.SAFETY
    script = quorate("show", "--model", "shop.py", "--format", "sql").out
    assert script.count("COMMIT;") == 2
    assert script.count('INSERT INTO "orders"') == 2
    assert [word for word in ("depends on", "deadlock_timeout", "resumes") if word in script] == []


def test_sql_format_requires_database_model(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    quorate("new", "jobs.py")
    quorate("check", "jobs.py")
    assert quorate("show", "--model", "jobs.py", "--format", "sql").code == Exit.USAGE
