"""Customers buy the last item of a shop."""

from quorate import F, Int, Model, MySQL, Node, Record, invariant, table, transaction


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
            item.stock -= 1
            item.save()
            self.orders.create(customer=c)

    @invariant
    def sold_once(self):
        """The last item is sold once."""
        return self.orders.count() <= 1


class Atomic(Shop):
    """One UPDATE tests and decrements the stock."""

    def buy(self, c):
        if self.items.filter(stock__gt=0).update(stock=F("stock") - 1):
            self.orders.create(customer=c)


class RepeatableRead(Shop):
    """PostgreSQL rejects the second UPDATE."""

    @transaction(c=Shop.Customer, isolation="repeatable read")
    def buy(self, c):
        item = self.items.first()
        if item.stock > 0:
            item.stock -= 1
            item.save()
            self.orders.create(customer=c)


class OnMySQL(RepeatableRead):
    """InnoDB accepts the second UPDATE."""

    db = MySQL()
