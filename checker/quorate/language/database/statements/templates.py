"""What all statements have in common: whom they wait for, and what of a row the client and a reader are shown."""

from __future__ import annotations

import ast
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.language.database.program_points import StepPlace
from quorate.language.database.query_parser import TableQuery
from quorate.language.database.split_transaction import CHECKED_LATE, MethodCutter
from quorate.language.database.sql import in_turn, sql_parts
from quorate.language.transform.text_templates import Part, with_lines

CLASH = """
for s_ in self.TABLE_id:
    if s_ != r_:
        if self._TABLE_new[s_] is not None and self._TABLE_lock[s_] != W:
            if (self.TABLE[s_] is not None and SAME_AS_OLD) or (self._TABLE_new[s_].row is not None and SAME_AS_NEW):
                WAIT
        else:
            other_ = self._TABLE_now(W, s_)
            if other_ is not None and SAME:
                TAKEN
"""


class StatementText:
    """One statement of a method at its place."""

    def __init__(self, cutter: MethodCutter, place: StepPlace) -> None:
        assert isinstance(place.does, TableQuery)
        # where one client writes at a time, rows have no locks
        has_one_writer = cutter.isolation.has_one_writer
        if has_one_writer and place.does.lock in ("nowait", "skip"):
            cure = "take it out: who writes has all rows"
            raise cutter.reader.mistake("Q704", "SQLite has no locks of rows to look for", place.node, cure)
        query = replace(place.does, lock=None) if has_one_writer else place.does
        if cutter.isolation.locks_reads and query.only_reads and place.block.transaction is not None:
            query = replace(query, lock="share")
        begins_locked = cutter.isolation.begins_locked and place.block.transaction is not None
        self.needs_database = has_one_writer and (begins_locked or not query.only_reads)
        self.cutter, self.place, self.query, self.node = cutter, place, query, place.node
        self.table = cutter.tables[query.table]
        self.target = ast.unparse(place.node.targets[0]) if isinstance(place.node, ast.Assign) else ""
        if query.does == "get" and query.row:
            # refresh_from_db
            self.target = query.row
        self.answer = cutter.variable(self.target) if self.target else ""
        self.waits = self.needs_database or (not query.only_reads and query.lock in (None, "wait", "share"))
        autocommit = place.block.transaction is None
        done = cutter.text("self._commit(W)", self.node) if autocommit else []
        self.parts: dict[str, Part] = {
            "WHERE": ast.Constant(True) if query.where is None else cutter.lasting(query.where),
            "DONE": [*done, *cutter.go(place.block.after(1), asked=True)],
        }
        for error in self._errors():
            self.parts[error.upper()] = cutter.fail(place.block, error, self.node)
        can_fail = any(error.upper() in self.parts for error in CHECKED_LATE)
        self.takes_back = cutter.isolation.undoes_statements and can_fail and not (autocommit and not query.on_conflict)
        if self.takes_back:
            self.parts["DONE"] = self.text("self._release0(W)\nDONE")
        if cutter.isolation.is_serializable:
            self.parts["DONE"] = self.text("if self._is_refused(W):\n    SERIALIZE\nelse:\n    DONE")

    def _errors(self) -> list[str]:
        """How the statement can fail."""
        query, found = self.query, []
        if (query.does in ("create", "update") and self.table.unique) or query.does == "create":
            found.append("unique")
        if any(self.cutter.references.parents(query.table)) or self.cutter.references.is_referenced(query.table):
            found.append("foreign")
        if query.lock == "nowait":
            found.append("locked")
        if self.waits:
            found.append("deadlock")
        isolation = self.cutter.isolation
        if isolation.is_serializable or (isolation.refuses_changed and not query.only_reads):
            found.append("serialize")
        if self.needs_database:
            found.append("busy")
        if query.does == "get":
            found.append("missing")
        return found

    def text(self, text: str, **parts: Part) -> list[ast.stmt]:
        """Statements about this table."""
        is_referenced = self.cutter.references.is_referenced(self.table.name)
        text = text.replace("GONE", ", is_gone=self._TABLE_strong[r_]" if is_referenced else "")
        return self.cutter.text(text.replace("TABLE", self.table.name), self.node, **self.parts | parts)

    def in_sql(self) -> list[ast.stmt]:
        """Say which statement the step is."""
        level = None if self.place.block.transaction is None else self.cutter.begins
        sql = sql_parts(self.query, self.table, is_mysql=self.cutter.isolation.locks_looked_at)
        parts = {f"PART{n}": self.cutter.lasting(part) for n, part in enumerate(in_turn(sql))}
        return self.text(f"in_sql_(self, {level!r}, {', '.join(parts)})", **parts)

    def wait(self, row: str, table: str = "TABLE") -> str:
        """Wait for whoever has a row."""
        return f"""
self._waits[W] = self._{table}_lock[{row}]
title_(self, "waits for", self._{table}_lock[{row}])
self._doing[W] = self._Place.{self.place.label}_waits
return
"""

    def shown(self, row: str) -> str:
        """The parts of a row that a reader is shown: its id, and the columns that the method makes use of."""
        names = (self.target, self.cutter.reader.members.get(self.target))
        read = {
            one.attr
            for statement in self.cutter.body
            for one in ast.walk(statement)
            if isinstance(one, ast.Attribute) and isinstance(one.value, ast.Name) and one.value.id in names
        }
        columns = [column for column in self.table.columns if column in read]
        # of one row alone the id says nothing
        key = ["r_"] if self.table.room != 1 or not columns else []
        return ", ".join([*key, *(f"{column}={row}.{column}" for column in columns)])

    def kept_row(self) -> str:
        """One of several rows that a client gets."""
        return f'{self.answer}[r_] = {self.seen()}\nfound_ = True\ntitle_(self, "→", {self.shown("row_")})'

    def written(self) -> list[str]:
        """What a reader is shown of a row that is written: the new values, but for the client, who is known."""
        values = self.query.sets.items()
        known = self.cutter.client
        return [f"{column}=new_.{column}" for column, value in values if ast.unparse(value) != known]

    def seen(self) -> str:
        """The row that a client gets, as a value."""
        columns = (f"{column}=row_.{column}" for column in self.table.columns)
        return f"self._TABLE_seen_row({', '.join(['id=r_', *columns])})"

    def new_values(self) -> Mapping[str, ast.expr]:
        """The new values of columns."""
        return self.query.sets

    def new_row(self) -> dict[str, Part]:
        """The row that a statement makes, as the part NEW."""
        is_new = self.query.does == "create"
        values: dict[str, Part] = {}
        fields = []
        sets = self.new_values()
        for number, column in enumerate(self.table.columns):
            if column in sets:
                values[f"VALUE{number}"] = self.cutter.lasting(sets[column])
                fields.append(f"{column}=VALUE{number}")
            else:
                assert not is_new
                fields.append(f"{column}=row_.{column}")
        [made] = self.text(f"self._TABLE_row({', '.join(fields)})", **values)
        assert isinstance(made, ast.Expr)
        return {"NEW": made.value}

    def clash_text(self, columns: tuple[str, ...]) -> str:
        """How a row is compared with others in what is unique."""
        return CLASH

    def clash(self, unique: Any, taken: str) -> str:
        """Is another row in the way of a new one? That of an open transaction is waited for."""
        found = []
        for columns in unique:

            def same(row: str, columns: tuple[str, ...] = columns) -> str:
                return " and ".join(f"{row}.{column} == new_.{column}" for column in columns)

            old, new = same("self.TABLE[s_]"), same("self._TABLE_new[s_].row")
            text = (
                self.clash_text(columns)
                .replace("SAME_AS_OLD", old)
                .replace("SAME_AS_NEW", new)
                .replace("SAME", same("other_"))
            )
            found.append(with_lines(text, WAIT=self.wait("s_"), TAKEN=taken))
        return "\n".join(found)
