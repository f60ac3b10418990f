"""Code generation for INSERT, including ON CONFLICT DO NOTHING and DO UPDATE."""

from __future__ import annotations

import ast

from quorate.language.database.foreign_keys import WAIT_FOR_SHARE
from quorate.language.database.statements.row_locks import CHECK_UNCHANGED, LockingWriter
from quorate.language.transform.text_templates import fill_placeholder_lines

INSERT_ROW = """
self._TABLE_lock[r_] = W
self._TABLE_new[r_] = self._TABLE_change(row=new_, fresh=TrueGONE)
"""
UPSERT = """
if self._TABLE_lock[ROW] is not None and self._TABLE_lock[ROW] != W:
    WAIT
SHARED
new_ = NEW
found_ = self._TABLE_now(W, ROW)
fresh_ = self._TABLE_new[ROW] is not None and self._TABLE_new[ROW].fresh
self._TABLE_lock[ROW] = W
STRONG
new_ = self._TABLE_row(FIELDS)
CLASH
self._TABLE_new[ROW] = self._TABLE_change(row=new_, fresh=fresh_GONE)
"""
"""Template for ON CONFLICT DO UPDATE, which updates the conflicting row."""


class InsertWriter(LockingWriter):
    def emit_insert(self) -> list[ast.stmt]:
        """Emit an INSERT with the given id, or else with the first free one."""
        query = self.query
        title = ", ".join(["r_", *self.write_title()])
        # ON CONFLICT DO UPDATE targets one constraint: the primary key, if an id is given.
        on_clash = "UNIQUE" if query.on_conflict == "update" and query.key is not None else self.on_conflict("s_")
        if query.on_conflict == "update" and query.key is None and len(self.table.unique) != 1:
            hint = "pass id=, or declare exactly one unique= constraint"
            raise self.splitter.parser.error("Q704", "the conflict target is ambiguous", self.node, hint)
        checks = f"{self.check_unique(self.table.unique, on_clash)}\n{self.check_parents()}"
        # Without ON CONFLICT, reserve the id first, so that it stays taken while waiting on another constraint.
        reserve = f"{INSERT_ROW}\nself._TABLE_todo[W].add(r_)"
        first, last = (
            (checks, INSERT_ROW) if query.on_conflict else (reserve, f"{checks}\nself._TABLE_todo[W].discard(r_)")
        )
        write = f"""
new_ = NEW
{first}
{last}
title_(self, {title})
{self.insert_result()}
"""
        if query.key is not None:
            text = """
for r_ in self.TABLE_id:
    if r_ == KEY:
        IN_SQL
        if self._TABLE_new[r_] is not None and self._TABLE_lock[r_] != W:
            WAIT
        if self._TABLE_now(W, r_) is not None and r_ not in self._TABLE_todo[W]:
            TAKEN
        WRITE
"""
            text = fill_placeholder_lines(text, WAIT=self.wait_source("r_"), TAKEN=self.on_conflict("r_"), WRITE=write)
            return self.emit(
                text, KEY=self.splitter.lower_locals(query.key), IN_SQL=self.emit_sql_hint(), **self.new_row()
            )
        text = """
has_id_ = len(self._TABLE_todo[W]) > 0
within_(has_id_ or any(self.TABLE[r_] is None and self._TABLE_new[r_] is None for r_ in self.TABLE_id))
for r_ in self.TABLE_id:
    if r_ in self._TABLE_todo[W] if has_id_ else self.TABLE[r_] is None and self._TABLE_new[r_] is None:
        IN_SQL
        WRITE
        break
"""
        return self.emit(fill_placeholder_lines(text, WRITE=write), IN_SQL=self.emit_sql_hint(), **self.new_row())

    def insert_result(self) -> str:
        """Return source that stores the new row, or a count of 1 with ON CONFLICT, if the method uses the result."""
        if not self.result:
            return "pass"
        return f"{self.result} = 1" if self.query.on_conflict else f"row_ = new_\n{self.result} = {self.result_row()}"

    def sets_unique_column(self) -> bool:
        """Return True if a unique column is assigned. ON CONFLICT then locks exclusively, even for an equal value."""
        return any(column in self.query.values for key in self.table.unique for column in key)

    def upsert(self, row: str) -> str:
        """Return source that updates the conflicting `row` instead of inserting."""
        check = self.check_unique(self.table.unique, "UNIQUE") if row == "r_" else ""
        shared = strong = ""
        if self.splitter.references.is_referenced(self.table.name) and self.sets_unique_column():
            shared = WAIT_FOR_SHARE.replace("LABEL", self.point.label).replace("r_]", "ROW]")
            strong = "self._TABLE_strong[ROW] = True"
        return fill_placeholder_lines(UPSERT, WAIT=self.wait_source(row), CLASH=check, SHARED=shared, STRONG=strong)

    def on_conflict(self, row: str) -> str:
        """Return source for a conflict with `row`: fail, do nothing or update, depending on `on_conflict`."""
        if not self.query.on_conflict:
            return "UNIQUE"
        conflict = 'title_(self, "→ conflict")\nDONE'
        if self.query.on_conflict == "update":
            fields = (
                f"{name}={'new_' if name in self.query.values else 'found_'}.{name}" for name in self.table.columns
            )
            conflict = self.upsert(row).replace("FIELDS", ", ".join(fields)).replace("ROW", row)
            conflict += f"\n{self.result} = 1" if self.result else ""
            conflict += f'\ntitle_(self, "→ conflict: UPDATE", {", ".join([row, *self.write_title()])})\nDONE'
        if not self.splitter.isolation.first_updater_wins:
            return conflict
        # A conflict with a row version that is not in the snapshot is a serialization failure.
        return f"{CHECK_UNCHANGED.replace('ROW', row)}\n{conflict}"
