"""Hints for the Django `QuerySet` methods that models do not support."""

from collections.abc import Iterable

from quorate.data.errors import did_you_mean, join_names

ORDER_HINT = "rows are ordered by id; use filter(...) to select another row"
LOOP_HINT = "write a while loop that fetches one row per iteration"
METHOD_HINTS = {
    "get_or_create": "call it in a statement of its own, as in row, created = self.jobs.get_or_create(...)",
    "update_or_create": 'write create(..., on_conflict="update")',
    "bulk_create": "write create(...) for each row",
    "bulk_update": "write update(...)",
    "reverse": ORDER_HINT,
    "last": ORDER_HINT,
    "latest": ORDER_HINT,
    "earliest": ORDER_HINT,
    "values": "remove it: a row always has all its columns",
    "values_list": "remove it: a row always has all its columns",
    "only": "remove it: a row always has all its columns",
    "defer": "remove it: a row always has all its columns",
    "select_related": "fetch the related row by its id, as in self.orders.get(id=item.order)",
    "prefetch_related": "fetch the related rows separately, as in self.items.filter(order=order)",
    "annotate": "compute the value with a separate query",
    "aggregate": "use count() or exists(), or keep the sum in a column",
    "iterator": LOOP_HINT,
    "raw": "express it with filter, update and the other supported methods",
    "extra": "express it with filter, update and the other supported methods",
    "using": "remove it: a model has only one database",
}
KEYWORD_HINTS = {
    ("atomic", "savepoint"): "remove it; for savepoint=False inside a transaction, remove the with",
    ("atomic", "durable"): "remove it: an outermost block always commits",
    ("save", "force_insert"): "write create(...)",
    ("refresh_from_db", "fields"): "remove it, or read the row into another local and copy those columns",
}
UNLOCK_HINT = (
    "write self.db.session_lock(key) and self.db.session_unlock(key), or take the lock inside `with self.db.atomic():`"
)


def hint_for_method(name: str, supported: Iterable[str]) -> str:
    """Return a workaround, a spelling suggestion or the supported methods, for a method that tables lack."""
    names = [*supported]
    return METHOD_HINTS.get(name) or did_you_mean(name, names) or f"it has {join_names(names)}"
