"""Code generation shared by all SQL statements: lock waits, unique checks, result rows and trace titles."""

from __future__ import annotations

import ast
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.language.database.program_points import ProgramPoint
from quorate.language.database.query_parser import TableQuery
from quorate.language.database.split_transaction import CONSTRAINT_FAILURES, TransactionSplitter
from quorate.language.database.sql import alternate_parts, sql_parts
from quorate.language.transform.text_templates import Part, fill_placeholder_lines

UNIQUE_CHECK = """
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


class BaseStatementWriter:
    """Base class that generates source fragments for the SQL statement at one program point."""

    def __init__(self, splitter: TransactionSplitter, point: ProgramPoint) -> None:
        assert isinstance(point.op, TableQuery)
        # A single-writer database has no row locks.
        has_one_writer = splitter.isolation.has_one_writer
        if has_one_writer and point.op.lock in ("nowait", "skip"):
            hint = "remove nowait= or skip_locked=; a writer locks the whole database"
            raise splitter.parser.error("Q704", "SQLite has no row locks", point.node, hint)
        query = replace(point.op, lock=None) if has_one_writer else point.op
        if splitter.isolation.locks_reads and query.is_read_only and point.block.transaction is not None:
            query = replace(query, lock="share")
        begins_locked = splitter.isolation.begins_locked and point.block.transaction is not None
        self.needs_write_lock = has_one_writer and (begins_locked or not query.is_read_only)
        self.splitter, self.point, self.query, self.node = splitter, point, query, point.node
        self.table = splitter.tables[query.table]
        self.target = ast.unparse(point.node.targets[0]) if isinstance(point.node, ast.Assign) else ""
        if query.op == "get" and query.row:
            # `refresh_from_db()` stores its result in the row it was called on.
            self.target = query.row
        self.result = splitter.state_var(self.target) if self.target else ""
        self.can_wait = self.needs_write_lock or (not query.is_read_only and query.lock in (None, "wait", "share"))
        autocommit = point.block.transaction is None
        commit = splitter.emit("self._commit(W)", self.node) if autocommit else []
        self.parts: dict[str, Part] = {
            "WHERE": ast.Constant(True) if query.where is None else splitter.lower_locals(query.where),
            "DONE": [*commit, *splitter.lower_rest(point.block.skip(1), has_queried=True)],
        }
        for error in self._possible_failures():
            self.parts[error.upper()] = splitter.emit_failure(point.block, error, self.node)
        can_fail = any(error.upper() in self.parts for error in CONSTRAINT_FAILURES)
        self.needs_undo = (
            splitter.isolation.undoes_statements and can_fail and not (autocommit and not query.on_conflict)
        )
        if self.needs_undo:
            self.parts["DONE"] = self.emit("self._release0(W)\nDONE")
        if splitter.isolation.is_serializable:
            self.parts["DONE"] = self.emit("if self._is_refused(W):\n    SERIALIZE\nelse:\n    DONE")

    def _possible_failures(self) -> list[str]:
        """Return the keys of `FAILURES` that this statement can raise."""
        query, failures = self.query, []
        if (query.op in ("create", "update") and self.table.unique) or query.op == "create":
            failures.append("unique")
        if any(self.splitter.references.parents(query.table)) or self.splitter.references.is_referenced(query.table):
            failures.append("foreign")
        if query.lock == "nowait":
            failures.append("locked")
        if self.can_wait:
            failures.append("deadlock")
        isolation = self.splitter.isolation
        if isolation.is_serializable or (isolation.first_updater_wins and not query.is_read_only):
            failures.append("serialize")
        if self.needs_write_lock:
            failures.append("busy")
        if query.op == "get":
            failures.append("missing")
        return failures

    def emit(self, text: str, **parts: Part) -> list[ast.stmt]:
        """Parse a source template into statements, with TABLE bound to this statement's table."""
        is_referenced = self.splitter.references.is_referenced(self.table.name)
        text = text.replace("GONE", ", is_gone=self._TABLE_strong[r_]" if is_referenced else "")
        return self.splitter.emit(text.replace("TABLE", self.table.name), self.node, **self.parts | parts)

    def emit_sql_hint(self) -> list[ast.stmt]:
        """Emit the call that records this step's SQL for traces."""
        level = None if self.point.block.transaction is None else self.splitter.begin_sql
        sql = sql_parts(self.query, self.table, is_mysql=self.splitter.isolation.locks_scans)
        parts = {f"PART{n}": self.splitter.lower_locals(part) for n, part in enumerate(alternate_parts(sql))}
        return self.emit(f"in_sql_(self, {level!r}, {', '.join(parts)})", **parts)

    def wait_source(self, row: str, table: str = "TABLE") -> str:
        """Return source that blocks the client until the holder of a row's lock releases it."""
        return f"""
self._waits[W] = self._{table}_lock[{row}]
title_(self, "waits for", self._{table}_lock[{row}])
self._doing[W] = self._Place.{self.point.label}_waits
return
"""

    def result_title(self, row: str) -> str:
        """Return the title arguments for a fetched row: its id and the columns that the method uses."""
        names = (self.target, self.splitter.parser.loop_vars.get(self.target))
        used = {
            node.attr
            for statement in self.splitter.body
            for node in ast.walk(statement)
            if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id in names
        }
        columns = [column for column in self.table.columns if column in used]
        # The id is uninformative in a single-row table.
        key = ["r_"] if self.table.room != 1 or not columns else []
        return ", ".join([*key, *(f"{column}={row}.{column}" for column in columns)])

    def collect_row(self) -> str:
        """Return source that adds the current row to the statement's result set."""
        return f'{self.result}[r_] = {self.result_row()}\nfound_ = True\ntitle_(self, "→", {self.result_title("row_")})'

    def write_title(self) -> list[str]:
        """Return the title arguments for a written row: the new values, except those that are the client itself."""
        values = self.query.values.items()
        client = self.splitter.client
        return [f"{column}=new_.{column}" for column, value in values if ast.unparse(value) != client]

    def result_row(self) -> str:
        """Return source for the current row as the client receives it, including its id."""
        columns = (f"{column}=row_.{column}" for column in self.table.columns)
        return f"self._TABLE_seen_row({', '.join(['id=r_', *columns])})"

    def new_values(self) -> Mapping[str, ast.expr]:
        return self.query.values

    def new_row(self) -> dict[str, Part]:
        """Return the template part NEW: an expression for the row that the statement writes."""
        values: dict[str, Part] = {}
        fields = []
        assigned = self.new_values()
        for index, column in enumerate(self.table.columns):
            if column in assigned:
                values[f"VALUE{index}"] = self.splitter.lower_locals(assigned[column])
                fields.append(f"{column}=VALUE{index}")
            else:
                assert self.query.op != "create"
                fields.append(f"{column}=row_.{column}")
        [constructor] = self.emit(f"self._TABLE_row({', '.join(fields)})", **values)
        assert isinstance(constructor, ast.Expr)
        return {"NEW": constructor.value}

    def unique_template(self, columns: tuple[str, ...]) -> str:
        return UNIQUE_CHECK

    def check_unique(self, constraints: Any, on_duplicate: str) -> str:
        """Return source that runs `on_duplicate` on a unique violation, first waiting for uncommitted duplicates."""
        checks = []
        rows = {"SAME_AS_OLD": "self.TABLE[s_]", "SAME_AS_NEW": "self._TABLE_new[s_].row", "SAME": "other_"}
        for columns in constraints:
            source = self.unique_template(columns)
            for placeholder, row in rows.items():
                source = source.replace(placeholder, " and ".join(f"{row}.{name} == new_.{name}" for name in columns))
            checks.append(fill_placeholder_lines(source, WAIT=self.wait_source("s_"), TAKEN=on_duplicate))
        return "\n".join(checks)
