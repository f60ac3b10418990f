"""What to write in place of Django's words that a model does not have."""

from __future__ import annotations

from collections.abc import Iterable

from quorate.data.errors import listed, nearest

ORDER = "rows come by their id; a condition can choose another one"
EACH = "write a while loop that asks for one row in each turn"
CURES = {
    "get_or_create": 'write create(..., on_conflict="nothing"), and get(...)',
    "update_or_create": 'write create(..., on_conflict="update")',
    "bulk_create": "write create(...) for each row",
    "bulk_update": "write update(...)",
    "order_by": ORDER,
    "reverse": ORDER,
    "last": ORDER,
    "latest": ORDER,
    "earliest": ORDER,
    "values": "a row has all its columns",
    "values_list": "a row has all its columns",
    "only": "a row has all its columns",
    "defer": "a row has all its columns",
    "select_related": "ask for the other row by its id, as in self.orders.get(id=item.order)",
    "prefetch_related": "ask for the other rows by the id, as in self.items.filter(order=order)",
    "annotate": "ask for what is counted by itself",
    "aggregate": "count() and exists() are there; a sum is kept in a column",
    "iterator": EACH,
    "raw": "write it with filter, update and the other words",
    "extra": "write it with filter, update and the other words",
    "using": "a model has one database",
}
"""The methods of a `QuerySet`."""


def of_method(name: str, known: Iterable[str]) -> str:
    """The cure for a method that a table does not have."""
    names = [*known]
    return CURES.get(name) or nearest(name, names) or f"it has {listed(names)}"
