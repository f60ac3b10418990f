"""Foreign keys: a referenced row must exist, and stays until the referencing transactions end.

As in PostgreSQL, writing a reference takes a *key share* lock on the parent row. Other clients may update that row, but
not delete it, lock it `FOR UPDATE`, or change its unique columns. (PostgreSQL manual, 13.3.2.)
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from quorate.language.database.declarations import DatabaseTable, RowReference
from quorate.language.declarations import Declaration, Option

LOCK_PARENT = """
for p_ in self.PARENT_id:
    if p_ == new_.COLUMN:
        if self._PARENT_lock[p_] is not None and self._PARENT_lock[p_] != W and self._PARENT_strong[p_]:
            WAIT
        DELETED
        if self._PARENT_seen(W, p_) is None:
            FOREIGN
        self._PARENT_share[p_].add(W)
"""
"""Template that checks that the parent of a new row exists, and takes a key share lock on it."""
CHECK_PARENT = """
if self._PARENT_old[W][p_] is not None and self._PARENT_old[W][p_].row is not None and self._PARENT_old[W][p_].is_gone:
    SERIALIZE
"""
"""Template that fails if, since the snapshot, the parent changed under a lock that conflicts with key share."""
CHECK_ORPHANS = """
for c_ in self.CHILD_id:
    child_ = self._CHILD_now(W, c_)
    if child_ is not None:
        for p_ in self.TABLE_id:
            if child_.COLUMN == p_ and self._TABLE_lock[p_] == W and self._TABLE_new[p_] is not None:
                if self._TABLE_new[p_].row is None:
                    if self._CHILD_lock[c_] is not None and self._CHILD_lock[c_] != W:
                        if self._CHILD_new[c_] is None or self._CHILD_new[c_].row is None:
                            WAIT
                    FOREIGN
"""
"""Template that fails if a child row still references a deleted row."""
IF_SHARED = """
        elif STRONG and any(v_ != W for v_ in self._TABLE_share[r_]):
            BUSY_SHARED
"""
"""The `elif` branch for an exclusive lock that conflicts with another client's key share lock."""
WAIT_FOR_SHARE = """
for v_ in self._Client:
    if v_ != W and v_ in self._TABLE_share[r_]:
        self._waits[W] = v_
        title_(self, "waits for", v_)
        self._doing[W] = self._Place.LABEL_waits
        return
"""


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
