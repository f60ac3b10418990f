"""New rows, and what happens where another one is in the way."""

from __future__ import annotations

import ast

from quorate.language.database.foreign_keys import WAIT_SHARED
from quorate.language.database.statements.row_locks import CHANGED, LockingStatement
from quorate.language.transform.text_templates import with_lines

PUT = """
self._TABLE_lock[r_] = W
self._TABLE_new[r_] = self._TABLE_change(row=new_, fresh=TrueGONE)
"""
INSTEAD = """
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
"""ON CONFLICT DO UPDATE: the row that is in the way is changed."""


class InsertStatement(LockingStatement):
    """An INSERT."""

    def insert(self) -> list[ast.stmt]:
        """An INSERT, with the id that is given, or any that is free."""
        query = self.query
        result = "pass"
        if self.answer:
            result = f"{self.answer} = 1" if query.on_conflict else f"row_ = new_\n{self.answer} = {self.seen()}"
        told = ", ".join(["r_", *self.written()])
        # ON CONFLICT DO UPDATE is about one constraint: that of the id, if it is given
        others = "UNIQUE" if query.on_conflict == "update" and query.key is not None else self.taken("s_")
        if query.on_conflict == "update" and query.key is None and len(self.table.unique) != 1:
            cure = "give the id, or unique= with one constraint"
            raise self.cutter.reader.mistake("Q704", "which conflict is meant is not plain", self.node, cure)
        clash = f"{self.clash(self.table.unique, others)}\n{self.referring()}"
        # whoever waits for another constraint has the id already, and notes it; but not where a conflict is expected
        noted = f"{PUT}\nself._TABLE_todo[W].add(r_)"
        first, last = (clash, PUT) if query.on_conflict else (noted, f"{clash}\nself._TABLE_todo[W].discard(r_)")
        write = f"""
new_ = NEW
{first}
{last}
title_(self, {told})
{result}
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
            text = with_lines(text, WAIT=self.wait("r_"), TAKEN=self.taken("r_"), WRITE=write)
            return self.text(text, KEY=self.cutter.lasting(query.key), IN_SQL=self.in_sql(), **self.new_row())
        text = """
has_id_ = len(self._TABLE_todo[W]) > 0
within_(has_id_ or any(self.TABLE[r_] is None and self._TABLE_new[r_] is None for r_ in self.TABLE_id))
for r_ in self.TABLE_id:
    if r_ in self._TABLE_todo[W] if has_id_ else self.TABLE[r_] is None and self._TABLE_new[r_] is None:
        IN_SQL
        WRITE
        break
"""
        return self.text(with_lines(text, WRITE=write), IN_SQL=self.in_sql(), **self.new_row())

    def sets_unique(self) -> bool:
        """True if something unique is set. ON CONFLICT locks for that even if the value stays the same."""
        return any(column in self.query.sets for key in self.table.unique for column in key)

    def instead(self, row: str) -> str:
        """The row that is in the way is changed."""
        clash = self.clash(self.table.unique, "UNIQUE") if row == "r_" else ""
        shared = strong = ""
        if self.cutter.references.is_referenced(self.table.name) and self.sets_unique():
            shared = WAIT_SHARED.replace("LABEL", self.place.label).replace("r_]", "ROW]")
            strong = "self._TABLE_strong[ROW] = True"
        return with_lines(INSTEAD, WAIT=self.wait(row), CLASH=clash, SHARED=shared, STRONG=strong)

    def taken(self, row: str) -> str:
        """What happens where another row is in the way."""
        if not self.query.on_conflict:
            return "UNIQUE"
        conflict = 'title_(self, "→ conflict")\nDONE'
        if self.query.on_conflict == "update":
            fields = (f"{one}={'new_' if one in self.query.sets else 'found_'}.{one}" for one in self.table.columns)
            conflict = self.instead(row).replace("FIELDS", ", ".join(fields)).replace("ROW", row)
            conflict += f"\n{self.answer} = 1" if self.answer else ""
            conflict += f'\ntitle_(self, "→ conflict: UPDATE", {", ".join([row, *self.written()])})\nDONE'
        if not self.cutter.isolation.refuses_changed:
            return conflict
        # a row that the snapshot does not have
        return f"{CHANGED.replace('ROW', row)}\n{conflict}"
