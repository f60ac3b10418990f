"""Side effects that a transaction cannot roll back: an email, a queued message, a request to an external server.

The solution is the *transactional outbox* (Richardson, Microservices Patterns, 2018, section 3.3.7).
"""

from __future__ import annotations

from quorate import Bool, Int, Map, Model, Node, Param, Postgres, Record, invariant, table, transaction, violates


class Outbox(Model):
    """A shop stores an order and emails the customer a confirmation.

    The transaction that stores the order inserts an outbox row instead of sending the email, so exactly the committed
    orders get a row. A separate transaction sends the email and deletes the row. If the connection breaks during its
    COMMIT, the email may be sent again.
    """

    idea = "Databases"

    orders = Param(2, minimum=1, maximum=9, doc="orders that customers place")
    processes = Param(2, minimum=1, maximum=9, doc="processes of the shop")
    lost_commits = Param(1, minimum=0, maximum=9, doc="maximum number of connection failures during a COMMIT")

    Process = Node(processes)
    Order = Node(orders)
    db = Postgres(lost_commits=lost_commits)
    placed = table(Record(kept=Bool()), id=Order)
    notes = table(Record(order=Order), count=orders, rows=None)

    mails = Map(Order, Int(0, 1 + lost_commits), init=0)

    @transaction(p=Process, o=Order)
    def place(self, p, o):
        """A process stores an order and its outbox row in one transaction."""
        if self.placed.filter(id=o, kept=False).update(kept=True):
            self.notes.create(order=o)

    @transaction(p=Process)
    def send(self, p):
        """A process sends the email for an outbox row and deletes the row."""
        note = self.notes.select_for_update(skip_locked=True).first()
        if note is not None:
            self.mails[note.order] += 1
            note.delete()

    @invariant
    def mails_are_true(self):
        """An email is sent only for a committed order."""
        return all(self.placed[o].kept for o in self.Order if self.mails[o] > 0)

    @invariant
    def no_order_is_forgotten(self):
        """Every committed order has a sent email or an outbox row."""
        return all(self.mails[o] > 0 or self.notes.filter(order=o).exists() for o in self.Order if self.placed[o].kept)


class SendsAtOnce(Outbox):
    """The email is sent inside the order's transaction, before a COMMIT that may fail."""

    expected = violates("mails_are_true", found_at={"orders": 1, "processes": 1})

    def place(self, p, o):
        """A process stores an order and sends its email before committing."""
        if self.placed.filter(id=o, kept=False).update(kept=True):
            self.mails[o] += 1
