# ruff: noqa: F841, N803, SIM102, SIM300
"""Foreign keys: a referenced row must exist, and stays until the referencing transactions end.

As in PostgreSQL, writing a reference takes a *key share* lock on the parent row. Other clients may update that row, but
not delete it, lock it `FOR UPDATE`, or change its unique columns. (PostgreSQL manual, 13.3.2.)
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.language.database.declarations import DatabaseTable, RowReference
from quorate.language.declarations import Declaration, Option
from quorate.language.transform.templates import Block, template


class ForeignKeys:
    def __init__(self, tables: Mapping[str, DatabaseTable]) -> None:
        self._edges = [
            (child.name, column, key.table.name)
            for child in tables.values()
            for column, kind in child.columns.items()
            if (key := as_foreign_key(kind)) is not None and key.table.name in tables
        ]

    def parents(self, table: str) -> Iterator[tuple[str, str]]:
        """Yield (column, parent table) for each foreign key of `table`."""
        return ((column, parent) for child, column, parent in self._edges if child == table)

    def children(self, table: str) -> Iterator[tuple[str, str]]:
        """Yield (child table, column) for each foreign key that references `table`."""
        return ((child, column) for child, column, parent in self._edges if parent == table)

    def is_referenced(self, table: str) -> bool:
        return any(self.children(table))


def as_foreign_key(kind: Declaration) -> RowReference | None:
    inner = kind.of if isinstance(kind, Option) else kind
    return inner if isinstance(inner, RowReference) else None


# -- templates


@template
def lock_parent(self: Any, W: Any, new_: Any, WAIT: Block, DELETED: Block, FOREIGN: Block) -> None:
    """Check that the parent of a new row exists, and take a key share lock on it."""
    for p_ in self.PARENT_id:
        if p_ == new_.COLUMN:
            if self._PARENT_lock[p_] is not None and self._PARENT_lock[p_] != W and self._PARENT_strong[p_]:
                WAIT()
            DELETED()
            if self._PARENT_seen(W, p_) is None:
                FOREIGN()
            self._PARENT_share[p_].add(W)


@template
def check_parent(self: Any, W: Any, p_: Any, SERIALIZE: Block) -> None:
    """Fail if, since the snapshot, the parent changed under a lock that conflicts with key share."""
    if (
        self._PARENT_old[W][p_] is not None
        and self._PARENT_old[W][p_].row is not None
        and self._PARENT_old[W][p_].is_gone
    ):
        SERIALIZE()


@template
def check_orphans(self: Any, W: Any, WAIT: Block, FOREIGN: Block) -> None:
    """Fail if a child row still references a deleted row."""
    for c_ in self.CHILD_id:
        child_ = self._CHILD_now(W, c_)
        if child_ is not None:
            for p_ in self.TABLE_id:
                if child_.COLUMN == p_ and self._TABLE_lock[p_] == W and self._TABLE_new[p_] is not None:
                    if self._TABLE_new[p_].row is None:
                        if self._CHILD_lock[c_] is not None and self._CHILD_lock[c_] != W:
                            if self._CHILD_new[c_] is None or self._CHILD_new[c_].row is None:
                                WAIT()
                        FOREIGN()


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
