"""The methods of the query API, and the parsed form of a query, which the front end hands to the step generators."""

import ast
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from quorate.language.declarations import Bool, Declaration, Int

LOOKUPS = {"": "==", "exact": "==", "gt": ">", "gte": ">=", "lt": "<", "lte": "<=", "ne": "!=", "in": "in"}
"""The Python operator for each Django field lookup, as in `stock__gt=0`."""
QUERYSET_METHODS = ("filter", "exclude", "all", "order_by", "select_for_update", "select_for_share")
READ_METHODS = ("first", "get", "count", "exists")
WRITE_METHODS = ("update", "delete", "create")
ADVISORY_METHODS = ("advisory_lock", "try_advisory_lock", "session_lock", "try_session_lock", "session_unlock")
ROW_METHODS = ("save", "update", "delete", "refresh_from_db")
COLUMN_METHODS = ("filter", "exclude", "get", "update", "create", "get_or_create")
"""The methods that take columns or lookups as keywords, in addition to their `KEYWORDS`."""
KEYWORDS: dict[str, tuple[str, ...]] = {
    **dict.fromkeys((*QUERYSET_METHODS, *READ_METHODS, *WRITE_METHODS, *ROW_METHODS, *ADVISORY_METHODS, "atomic"), ()),
    "select_for_update": ("nowait", "skip_locked", "no_key", "of"),
    "select_for_share": ("nowait", "skip_locked"),
    "create": ("on_conflict",),
    "get_or_create": ("defaults",),
    "save": ("update_fields",),
}
"""The options that each method of the query API accepts. The parser rejects all others."""
ID_COLUMNS = ("id", "pk")
ADVISORY_TABLE = "advisory_locks"
"""The name of the hidden table whose row locks model advisory locks."""

LocalKind = Literal["row", "rows", "number", "flag", "value"]


@dataclass(frozen=True)
class LiveLocal:
    """A local that is live across steps: a `row` or `rows` of `table`, a row count, a flag, or a value of `type`."""

    kind: LocalKind
    table: str = ""
    type: Declaration | None = None

    @property
    def default(self) -> Any:
        """The value that the local holds while it is dead; None for most types."""
        if self.kind == "flag" or isinstance(self.type, Bool):
            return False
        if isinstance(self.type, Int) and isinstance(self.type.lo, int):
            return self.type.lo
        return 0 if self.kind == "number" else None


@dataclass(frozen=True)
class TableQuery:
    """An SQL statement: the operation `op` on the rows that satisfy `where`, an expression over `row_` and its id `r_`.

    `lock` is the behavior on a row that another client has locked, "share" for a shared lock, or None if no lock is
    requested. `values` holds the new column values, and `key` the id of an inserted row. `row` names the local on which
    a row method such as `save()` was called, if any. `strength` is the row lock mode: FOR UPDATE, FOR NO KEY UPDATE or
    FOR SHARE. `session` marks a statement that acquires or releases a session-level advisory lock. `switches` holds
    the lock options whose values are known only at run time, and `matches_many` marks a `get` that is not by a key.
    Normalization removes both. `bounds` holds the ordering lookups, such as `n__lt`, whose values may be None.
    `is_ordered` marks a query with `order_by`.
    """

    table: str
    op: str
    where: ast.expr | None = None
    lock: Literal["wait", "nowait", "skip", "share"] | None = None
    values: Mapping[str, ast.expr] = field(default_factory=dict)
    key: ast.expr | None = None
    on_conflict: Literal["", "nothing", "update"] = ""
    row: str = ""
    strength: Literal["update", "no_key", "share"] = "update"
    session: Literal["", "lock", "unlock"] = ""
    switches: tuple[ast.keyword, ...] = ()
    matches_many: bool = False
    is_ordered: bool = False
    bounds: tuple[tuple[str, ast.expr], ...] = ()

    @property
    def is_read_only(self) -> bool:
        return self.lock is None and self.op in (*READ_METHODS, "len", "rows")
