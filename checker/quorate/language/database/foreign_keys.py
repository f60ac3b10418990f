"""Foreign keys: a row that others refer to is there, and stays there until they have ended.

As in PostgreSQL, whoever writes a reference holds a *key share* lock on the row that is meant. It lets others change
that row, but not delete it, lock it with `FOR UPDATE`, or change what is unique in it. (PostgreSQL's manual, 13.3.2.)
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from quorate.language.database.declarations import DatabaseTable, RowReference
from quorate.language.declarations import Declaration, Option

REFERENCE = """
for p_ in self.PARENT_id:
    if p_ == new_.COLUMN:
        if self._PARENT_lock[p_] is not None and self._PARENT_lock[p_] != W and self._PARENT_strong[p_]:
            WAIT
        DELETED
        if self._PARENT_seen(W, p_) is None:
            FOREIGN
        self._PARENT_share[p_].add(W)
"""
"""A new row refers to another one."""
DELETED = """
if self._PARENT_old[W][p_] is not None and self._PARENT_old[W][p_].row is not None and self._PARENT_old[W][p_].is_gone:
    SERIALIZE
"""
"""Since the snapshot somebody has changed the row under a lock that a reference does not get along with."""
ORPHANS = """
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
"""Others refer to a row that is deleted."""
SHARED = """
        elif STRONG and any(v_ != W for v_ in self._TABLE_share[r_]):
            BUSY_SHARED
"""
"""What stands in the way of a strong lock, besides another lock."""
WAIT_SHARED = """
for v_ in self._Client:
    if v_ != W and v_ in self._TABLE_share[r_]:
        self._waits[W] = v_
        title_(self, "waits for", v_)
        self._doing[W] = self._Place.LABEL_waits
        return
"""


class References:
    """Which columns of some tables refer to which."""

    def __init__(self, tables: Mapping[str, DatabaseTable]) -> None:
        found = [
            (child.name, column, parent)
            for child in tables.values()
            for column, kind in child.columns.items()
            if (parent := _parent(kind)) in tables
        ]
        self._found: list[tuple[str, str, str]] = found

    def parents(self, table: str) -> Iterator[tuple[str, str]]:
        """The columns of a table that refer to others, each with the table that it means."""
        return ((column, parent) for child, column, parent in self._found if child == table)

    def children(self, table: str) -> Iterator[tuple[str, str]]:
        """The tables that refer to one, each with the column that does."""
        return ((child, column) for child, column, parent in self._found if parent == table)

    def is_referenced(self, table: str) -> bool:
        """True if any does."""
        return any(self.children(table))


def _parent(kind: Declaration) -> str:
    inner = kind.of if isinstance(kind, Option) else kind
    return inner.table.name if isinstance(inner, RowReference) else ""
