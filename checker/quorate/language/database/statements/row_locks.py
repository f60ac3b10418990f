"""Rows that a statement changes or locks.

It first notes those that match, then takes one after the other. At one that somebody else has locked it waits: the same
step goes on once that one is free, and looks at the row anew, as `UPDATE … WHERE` does in PostgreSQL.
"""

from __future__ import annotations

import ast

from quorate.language.database.foreign_keys import DELETED, ORPHANS, REFERENCE, SHARED, WAIT_SHARED
from quorate.language.database.query_parser import ADVISORY
from quorate.language.database.statements.templates import StatementText
from quorate.language.transform.text_templates import with_lines

ONE_BY_ONE = """
for r_ in self.TABLE_id:
    if r_ in self._TABLE_todo[W]:
        CHANGED
        if self._TABLE_lock[r_] is not None and self._TABLE_lock[r_] != W:
            BUSY
        else:
            row_ = self._TABLE_seen(W, r_)
            if row_ is not None:
                self._TABLE_lock[r_] = W
                if WHERE:
                    EFFECT
            self._TABLE_todo[W].discard(r_)
"""
CHANGED = """
if self._TABLE_old[W][ROW] is not None and not (self._TABLE_lock[ROW] == W and self._TABLE_new[ROW] is not None):
    SERIALIZE
"""
WRITE = """
fresh_ = self._TABLE_new[r_] is not None and self._TABLE_new[r_].fresh
self._TABLE_new[r_] = self._TABLE_change(row=new_, fresh=fresh_GONE)
"""


class LockingStatement(StatementText):
    """A statement that takes rows one by one."""

    def effect(self) -> str:
        """What a statement does with a row that matches, and has locked."""
        does = self.query.does
        counted = f"{self.answer} += 1" if self.answer else "pass"
        if does == "update":
            unique = [key for key in self.table.unique if {*key} & {*self.query.sets}]
            changes = ", ".join(self.written())
            write = f"new_ = NEW\n{self.clash(unique, 'UNIQUE')}\n{self.referring()}\n{WRITE}"
            return f"{write}\n{counted}\nfound_ = True\ntitle_(self, {changes})"
        if does == "delete":
            return f"{WRITE.replace('row=new_', 'row=None')}\n{counted}\nfound_ = True\ntitle_(self, r_)"
        if does in ("first", "get", "exists"):
            seen = "True" if does == "exists" else self.seen()
            keep = f"{self.answer} = {seen}" if self.answer else "pass"
            told = f'found_ = True\ntitle_(self, "→", {self.shown("row_")})'
            if self.table.name == ADVISORY:
                told = "found_ = True\ntitle_(self, r_)"
            return f"{keep}\n{told}\nself._TABLE_todo[W] = set()\nbreak"
        return self.kept_row() if does == "rows" else counted

    def one_by_one(self) -> list[ast.stmt]:
        """The rows that matched when the statement began."""
        busy = {"nowait": "LOCKED", "skip": "self._TABLE_todo[W].discard(r_)"}.get(
            self.query.lock or "", self.wait("r_")
        )
        changed = CHANGED.replace("ROW", "r_") if self.cutter.isolation.refuses_changed else "pass"
        text = with_lines(self.locking(busy), CHANGED=changed, BUSY=busy, EFFECT=self.effect())
        orphans = self.orphans() if self.query.does == "delete" else ""
        return self.text(f"found_ = False\n{text}\n{orphans}", **self.new_row() if self.query.does == "update" else {})

    def locking(self, busy: str) -> str:
        """How rows are taken one after the other. Of a table that others refer to, some locks wait for those, too."""
        if not self.cutter.references.is_referenced(self.table.name):
            return ONE_BY_ONE
        strong, before = "True", ""
        if self.query.does == "update":
            keys = {column for key in self.table.unique for column in key} & {*self.query.sets}
            changes = " or ".join(f"new_.{column} != row_.{column}" for column in sorted(keys))
            strong = "strong_" if keys else "False"
            if keys:
                before = f"""
        strong_ = False
        row_ = self._TABLE_seen(W, r_)
        if row_ is not None:
            new_ = NEW
            strong_ = {changes}
"""
        shared = WAIT_SHARED.replace("LABEL", self.place.label) if busy == self.wait("r_") else busy
        text = with_lines(SHARED.replace("STRONG", strong), BUSY_SHARED=shared) if strong != "False" else ""
        lock = "                self._TABLE_lock[r_] = W\n"
        noted = f"{lock}                self._TABLE_strong[r_] = self._TABLE_strong[r_] or {strong}\n"
        first = "        if self._TABLE_lock[r_] is not None and"
        found = ONE_BY_ONE.replace("        else:\n", f"{text.strip(chr(10))}\n        else:\n", 1).replace(lock, noted)
        return found.replace(first, f"{before.strip(chr(10))}\n{first}")

    def referring(self) -> str:
        """The rows that a new one refers to are there, and stay."""
        found = []
        for column, parent in self.cutter.references.parents(self.table.name):
            if column in self.query.sets:
                deleted = DELETED if self.cutter.isolation.refuses_changed else "pass"
                text = with_lines(REFERENCE, WAIT=self.wait("p_", "PARENT"), DELETED=deleted)
                found.append(text.replace("PARENT", parent).replace("COLUMN", column))
        return "\n".join(found)

    def orphans(self) -> str:
        """Nothing refers to a row that is deleted."""
        text = with_lines(ORPHANS, WAIT=self.wait("c_", "CHILD"))
        children = self.cutter.references.children(self.table.name)
        return "\n".join(text.replace("CHILD", child).replace("COLUMN", column) for child, column in children)
