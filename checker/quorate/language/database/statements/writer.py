"""Assembly of the step for one SQL statement: its guard, its scan of the table, its result and its trace title."""

from __future__ import annotations

import ast
from typing import Any

from quorate.language.database.dialects.serializable import RECORD_READ
from quorate.language.database.dialects.sqlite import ACQUIRE_WRITE_LOCK
from quorate.language.database.program_points import IDLE, TransactionStep
from quorate.language.database.split_transaction import sql_verb
from quorate.language.database.statements.inserts import InsertWriter
from quorate.language.transform.text_templates import fill_placeholder_lines

SCAN_MATCHES = """
for r_ in self.TABLE_id:
    row_ = self._TABLE_seen(W, r_)
    if row_ is not None and WHERE:
        EFFECT
"""


class StatementWriter(InsertWriter):
    """The generator of one SQL statement's step, for PostgreSQL and SQLite."""

    def build_step(self, prologue: list[ast.stmt] | None, *, has_predecessor: bool) -> TransactionStep:
        """Return the step that starts the statement or resumes it after a lock wait. A first step has a `prologue`."""
        label, splitter = self.point.label, self.splitter
        setup = self.emit_setup()
        body, pc_tests = self.body(), list[str]()
        if prologue is not None:
            pc_tests.append(f"self._doing[W] == self._Place.{IDLE}")
            entry = self.emit(f"if {pc_tests[0]}:\n    BEFORE", BEFORE=prologue) if has_predecessor else prologue
            setup = [*entry, *setup]
        if prologue is None or has_predecessor:
            pc_tests.append(f"self._doing[W] == self._Place.{label}")
        if self.can_wait:
            waiting = f"self._doing[W] == self._Place.{label}_waits"
            pc_tests.append(f"({waiting} and (self._waits[W] is None or self._is_deadlocked(W)))")
            setup = self.emit(
                f"if not ({waiting}):\n    BEGINS\nelif self._waits[W] is not None:\n    DEADLOCK", BEGINS=setup
            )
        arguments = splitter.extra_args if prologue is not None else ()
        guards = f"require_({' or '.join(pc_tests)})"
        if len(pc_tests) > 1:
            same_args = (f"{name} == {splitter.state_var(name)}" for name in arguments)
            guards += "".join(f"\nrequire_({pc_tests[0]} or {test})" for test in same_args)
        title = self.emit(f'title_(self, "{sql_verb(self.query)}")')
        statements = [*self.emit(guards), *title, *setup, *body, *self.emit("DONE")]
        return TransactionStep(label, arguments, statements, self.node)

    def emit_setup(self) -> list[ast.stmt]:
        """Emit the code that runs once when the statement starts, and not again after a lock wait."""
        snapshot = "self._snapshot.add(W)" if self.uses_snapshot() else "pass"
        # A row being refreshed is not cleared, because the query needs its id.
        keeps_result = not self.result or self.target == self.query.row
        reset = "pass" if keeps_result else f"{self.result} = {self.splitter.default_of(self.target)}"
        mark = "pass" if self.needs_write_lock else self.mark_rows()
        read = RECORD_READ if self.splitter.isolation.is_serializable and self.query.op != "create" else "pass"
        id_condition = _id_condition(self.parts["WHERE"])
        sql = [] if self.query.op == "create" else self.emit_sql_hint()
        savepoint = "self._save0(W)" if self.needs_undo else "pass"
        source = f"{snapshot}\n{reset}\n{read}\n{mark}\n{savepoint}"
        return [*sql, *self.emit(source, IS_READ=id_condition or ast.Constant(True))]

    def uses_snapshot(self) -> bool:
        return self.splitter.isolation.has_snapshot and not self.needs_write_lock

    def body(self) -> list[ast.stmt]:
        """Emit the code that runs both when the statement starts and when it resumes."""
        acquire = []
        if self.needs_write_lock:
            acquire = self.emit(f"{ACQUIRE_WRITE_LOCK.replace('LABEL', self.point.label)}\n{self.mark_rows()}")
        if self.query.op == "create":
            return acquire + self.emit_insert()
        scan = self.emit_select() if self.query.is_read_only else self.emit_locking_scan()
        return [*acquire, *scan, *self.emit(self.report_result())]

    def mark_rows(self) -> str:
        """Return source that puts the matching rows on the work list of a locking statement."""
        if self.query.is_read_only or self.query.op == "create":
            return "pass"
        return SCAN_MATCHES.replace("EFFECT", "self._TABLE_todo[W].add(r_)")

    def report_result(self) -> str:
        """Return source that titles the step with a scalar result, or handles the case that no row matched."""
        op = self.query.op
        if op in ("count", "exists", "len"):
            return f'title_(self, "→", {self.result})' if self.result else "pass"
        if op in ("update", "delete"):
            return 'if not found_:\n    title_(self, "→ no row")'
        missing = "MISSING" if op == "get" else 'title_(self, "→ nothing")'
        return f"if not found_:\n    {missing}"

    def emit_select(self) -> list[ast.stmt]:
        op = self.query.op
        if op in ("first", "get"):
            store = f"{self.result} = {self.result_row()}" if self.result else "pass"
            effect = f'{store}\nfound_ = True\ntitle_(self, "→", {self.result_title("row_")})\nbreak'
        else:
            effects = {"exists": f"{self.result} = True\nbreak", "rows": self.collect_row()}
            effect = effects.get(op, f"{self.result} += 1") if self.result else "pass"
        return self.emit(f"found_ = False\n{fill_placeholder_lines(SCAN_MATCHES, EFFECT=effect)}")


def _id_condition(where: Any) -> ast.expr | None:
    """Return the conjunct of `where` that selects a single row by id, or None."""
    match where:
        case ast.BoolOp(ast.And(), conjuncts):
            return next((condition for part in conjuncts if (condition := _id_condition(part)) is not None), None)
        case ast.Compare(ast.Name("r_"), [ast.Eq()], _):
            return where
    return None
