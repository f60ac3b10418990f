# ruff: noqa: F841, N803
"""Foreign keys: a referenced row must exist, and stays until the referencing transactions end.

As in PostgreSQL, writing a reference takes a *key share* lock on the parent row. Other clients may update that row, but
not delete it, lock it `FOR UPDATE`, or change its unique columns. (PostgreSQL manual, 13.3.2.)
"""

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.extensions.database.declarations import Database, DatabaseTable, MySQL, RowReference
from quorate.language.declarations import Declaration, Option
from quorate.language.transform.templates import template


class ForeignKeys:
    """The foreign keys that a database enforces."""

    def __init__(self, tables: Mapping[str, DatabaseTable], db: Database) -> None:
        self.is_deferred = db.deferred
        self._edges = [
            (child.name, column, key.table.name)
            for child in tables.values()
            for column, kind in child.columns.items()
            if (key := as_foreign_key(kind)) is not None and key.table.name in tables and db.foreign_keys
        ]
        slots = [slot for child, column, parent in self._edges for slot in ((child, column), (parent, "id"))]
        self.check_slots = [] if isinstance(db, MySQL) else list(dict.fromkeys(slots))
        """The (table, slot) pairs of `reference_checks.py`. InnoDB has none, since it checks each row at once."""

    def parents(self, table: str) -> Iterator[tuple[str, str]]:
        """Yield (column, parent table) for each foreign key of `table`."""
        return ((column, parent) for child, column, parent in self._edges if child == table)

    def children(self, table: str) -> Iterator[tuple[str, str]]:
        """Yield (child table, column) for each foreign key that references `table`."""
        return ((child, column) for child, column, parent in self._edges if parent == table)

    def is_referenced(self, table: str) -> bool:
        """Return True if foreign key checks lock rows of `table`: a parent, or outside InnoDB also a child."""
        return any(self.children(table)) or any(name == table for name, _ in self.check_slots)


def as_foreign_key(kind: Declaration) -> RowReference | None:
    inner = kind.of if isinstance(kind, Option) else kind
    return inner if isinstance(inner, RowReference) else None


# -- templates


@template
def detect_key_change(self: Any, W: Any, r_: Any, NEW: Any, CHANGES_KEY: Any) -> None:
    """Set `strong_` if an UPDATE changes a unique column, which conflicts with key share locks."""
    strong_ = False
    row_ = self._TABLE_seen(W, r_)
    if row_ is not None:
        new_ = NEW
        strong_ = CHANGES_KEY


@template
def set_strength(self: Any, r_: Any, STRONG: Any) -> None:
    """Record whether the lock on a row excludes key share locks."""
    self._TABLE_strong[r_] = self._TABLE_strong[r_] or STRONG
