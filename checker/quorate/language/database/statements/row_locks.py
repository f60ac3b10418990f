"""Code generation for statements that lock rows: UPDATE, DELETE and SELECT FOR UPDATE.

A statement first records the matching rows, then locks them one by one. At a row that another client has locked, it
waits; the same step later resumes and rechecks the row, as `UPDATE … WHERE` does in PostgreSQL.
"""

from __future__ import annotations

import ast

from quorate.language.database.foreign_keys import CHECK_ORPHANS, CHECK_PARENT, IF_SHARED, LOCK_PARENT, WAIT_FOR_SHARE
from quorate.language.database.query_parser import ADVISORY_TABLE
from quorate.language.database.statements.templates import BaseStatementWriter
from quorate.language.transform.text_templates import fill_placeholder_lines

LOCK_LOOP = """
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
CHECK_UNCHANGED = """
if self._TABLE_old[W][ROW] is not None and not (self._TABLE_lock[ROW] == W and self._TABLE_new[ROW] is not None):
    SERIALIZE
"""
WRITE_ROW = """
fresh_ = self._TABLE_new[r_] is not None and self._TABLE_new[r_].fresh
self._TABLE_new[r_] = self._TABLE_change(row=new_, fresh=fresh_GONE)
"""


class LockingWriter(BaseStatementWriter):
    """Code generation for a statement that locks its rows one by one."""

    def row_effect(self) -> str:
        """Return source for the statement's effect on a row that matches and is locked."""
        op = self.query.op
        count = f"{self.result} += 1" if self.result else "pass"
        if op == "update":
            unique = [key for key in self.table.unique if {*key} & {*self.query.values}]
            changes = ", ".join(self.write_title())
            write = f"new_ = NEW\n{self.check_unique(unique, 'UNIQUE')}\n{self.check_parents()}\n{WRITE_ROW}"
            return f"{write}\n{count}\nfound_ = True\ntitle_(self, {changes})"
        if op == "delete":
            return f"{WRITE_ROW.replace('row=new_', 'row=None')}\n{count}\nfound_ = True\ntitle_(self, r_)"
        if op in ("first", "get", "exists"):
            result = "True" if op == "exists" else self.result_row()
            store = f"{self.result} = {result}" if self.result else "pass"
            title = f'found_ = True\ntitle_(self, "→", {self.result_title("row_")})'
            if self.table.name == ADVISORY_TABLE:
                title = "found_ = True\ntitle_(self, r_)"
            return f"{store}\n{title}\nself._TABLE_todo[W] = set()\nbreak"
        return self.collect_row() if op == "rows" else count

    def emit_locking_scan(self) -> list[ast.stmt]:
        """Emit the loop that locks and processes the rows that matched when the statement began."""
        on_locked = {"nowait": "LOCKED", "skip": "self._TABLE_todo[W].discard(r_)"}.get(
            self.query.lock or "", self.wait_source("r_")
        )
        check = CHECK_UNCHANGED.replace("ROW", "r_") if self.splitter.isolation.first_updater_wins else "pass"
        source = fill_placeholder_lines(
            self.lock_loop(on_locked), CHANGED=check, BUSY=on_locked, EFFECT=self.row_effect()
        )
        orphans = self.check_orphans() if self.query.op == "delete" else ""
        return self.emit(f"found_ = False\n{source}\n{orphans}", **self.new_row() if self.query.op == "update" else {})

    def lock_loop(self, on_locked: str) -> str:
        """Return the locking loop's template. In a referenced table, exclusive locks also wait for key share locks."""
        if not self.splitter.references.is_referenced(self.table.name):
            return LOCK_LOOP
        strong, prelude = "True", ""
        if self.query.op == "update":
            keys = {column for key in self.table.unique for column in key} & {*self.query.values}
            changes = " or ".join(f"new_.{column} != row_.{column}" for column in sorted(keys))
            strong = "strong_" if keys else "False"
            if keys:
                prelude = f"""
        strong_ = False
        row_ = self._TABLE_seen(W, r_)
        if row_ is not None:
            new_ = NEW
            strong_ = {changes}
"""
        on_shared = (
            WAIT_FOR_SHARE.replace("LABEL", self.point.label) if on_locked == self.wait_source("r_") else on_locked
        )
        branch = (
            fill_placeholder_lines(IF_SHARED.replace("STRONG", strong), BUSY_SHARED=on_shared)
            if strong != "False"
            else ""
        )
        lock = "                self._TABLE_lock[r_] = W\n"
        exclusive = f"{lock}                self._TABLE_strong[r_] = self._TABLE_strong[r_] or {strong}\n"
        lock_test = "        if self._TABLE_lock[r_] is not None and"
        loop = LOCK_LOOP.replace("        else:\n", f"{branch.strip(chr(10))}\n        else:\n", 1).replace(
            lock, exclusive
        )
        return loop.replace(lock_test, f"{prelude.strip(chr(10))}\n{lock_test}")

    def check_parents(self) -> str:
        """Return source that checks that the rows referenced by a written row exist, and locks them."""
        checks = []
        for column, parent in self.splitter.references.parents(self.table.name):
            if column in self.query.values:
                version_check = CHECK_PARENT if self.splitter.isolation.first_updater_wins else "pass"
                source = fill_placeholder_lines(
                    LOCK_PARENT, WAIT=self.wait_source("p_", "PARENT"), DELETED=version_check
                )
                checks.append(source.replace("PARENT", parent).replace("COLUMN", column))
        return "\n".join(checks)

    def orphan_template(self) -> str:
        return fill_placeholder_lines(CHECK_ORPHANS, WAIT=self.wait_source("c_", "CHILD"))

    def check_orphans(self) -> str:
        """Return source that fails if a child row references a deleted row."""
        source, children = self.orphan_template(), self.splitter.references.children(self.table.name)
        return "\n".join(source.replace("CHILD", child).replace("COLUMN", column) for child, column in children)
