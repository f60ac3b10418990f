"""Idempotency keys: a customer retries a payment after getting no response, and the key identifies the duplicate.

Brandur Leach, Implementing Stripe-like Idempotency Keys in Postgres, 2017.
"""

from __future__ import annotations

from quorate import F, Int, Model, Node, Param, Record, invariant, table, transaction, violates


class IdempotencyKey(Model):
    """Every request for a payment carries the same idempotency key, which is unique in a table.

    The first request inserts the key and pays in the same transaction. A concurrent request blocks on the key until
    that transaction ends.
    """

    idea = "Databases"

    payments = Param(1, minimum=1, maximum=9, doc="payments that customers intend to make")
    requests = Param(2, minimum=1, maximum=9, doc="requests that are answered at the same time")

    Request = Node(requests)
    Key = Node(payments)
    keys = table(Record(written_by=Request), id=Key, rows=None)
    accounts = table(Record(paid=Int(0, 2)), id=Key)

    @transaction(r=Request, key=Key)
    def pay(self, r, key):
        """A request inserts the key, and pays only if the insert succeeds."""
        if self.keys.create(id=key, written_by=r, on_conflict="nothing"):
            self.accounts.filter(id=key, paid__lt=2).update(paid=F("paid") + 1)

    @invariant
    def paid_once(self):
        """No payment is made twice."""
        return all(self.accounts[key].paid <= 1 for key in self.Key)


class LooksFirst(IdempotencyKey):
    """A request checks for the key but inserts it only after paying, so two concurrent requests can both pay."""

    expected = violates("paid_once", found_at={"requests": 2}, hidden_at={"requests": 1})

    def pay(self, r, key):
        """A request pays if the key is absent, then inserts the key."""
        if not self.keys.filter(id=key).exists():
            self.accounts.filter(id=key, paid__lt=2).update(paid=F("paid") + 1)
            self.keys.create(id=key, written_by=r, on_conflict="nothing")
