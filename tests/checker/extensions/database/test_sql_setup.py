"""The table setup of a script from `quorate show --format sql`."""

from quorate import Bool, Model, Node, Record, table, transaction
from quorate.extensions.database.sql_sessions import build_sessions


class Shop(Model):
    Customer = Node(2)
    Account = Record(active=Bool())
    accounts = table(Account, id=Customer)
    Order = Record(customer=Customer)
    orders = table(Order, count=1, rows=None)
    Payment = Record(order=orders)
    payments = table(Payment, count=1, rows=None)

    @transaction(c=Customer)
    def activate(self, c):
        self.accounts.filter(id=c).update(active=True)


def test_table_is_created_after_the_tables_that_it_references():
    model = Shop()
    setup = build_sessions(model, model.initial_states()[0], []).setup
    created = [line.split()[2].strip('"') for line in setup if line.startswith("CREATE")]
    assert any('REFERENCES "orders"' in line for line in setup)
    assert created == ["accounts", "orders", "payments"]
