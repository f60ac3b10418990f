"""Hints for the Django `QuerySet` methods that models do not support."""

from __future__ import annotations

from collections.abc import Iterable

from quorate.data.errors import did_you_mean, join_names

ORDER_HINT = "rows come by their id; a condition can choose another one"
LOOP_HINT = "write a while loop that asks for one row in each turn"
METHOD_HINTS = {
    "get_or_create": 'write create(..., on_conflict="nothing"), and get(...)',
    "update_or_create": 'write create(..., on_conflict="update")',
    "bulk_create": "write create(...) for each row",
    "bulk_update": "write update(...)",
    "order_by": ORDER_HINT,
    "reverse": ORDER_HINT,
    "last": ORDER_HINT,
    "latest": ORDER_HINT,
    "earliest": ORDER_HINT,
    "values": "a row has all its columns",
    "values_list": "a row has all its columns",
    "only": "a row has all its columns",
    "defer": "a row has all its columns",
    "select_related": "ask for the other row by its id, as in self.orders.get(id=item.order)",
    "prefetch_related": "ask for the other rows by the id, as in self.items.filter(order=order)",
    "annotate": "ask for what is counted by itself",
    "aggregate": "count() and exists() are there; a sum is kept in a column",
    "iterator": LOOP_HINT,
    "raw": "write it with filter, update and the other words",
    "extra": "write it with filter, update and the other words",
    "using": "a model has one database",
}


def hint_for_method(name: str, supported: Iterable[str]) -> str:
    """Return a workaround, a spelling suggestion or the supported methods, for a method that tables lack."""
    names = [*supported]
    return METHOD_HINTS.get(name) or did_you_mean(name, names) or f"it has {join_names(names)}"
