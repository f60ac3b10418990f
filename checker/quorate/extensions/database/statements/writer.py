"""Assembly of the step for one SQL statement: its guard, its scan of the table, its result and its trace title."""

import ast
import copy

from quorate.extensions.database import serializable
from quorate.extensions.database.dialects import sqlite
from quorate.extensions.database.frontend.split_transaction import TransactionSplitter
from quorate.extensions.database.program_points import IDLE, ProgramPoint, TransactionStep
from quorate.extensions.database.queries import ADVISORY_TABLE, WRITE_METHODS
from quorate.extensions.database.statements import templates
from quorate.extensions.database.statements.inserts import InsertWriter
from quorate.extensions.database.statements.row_locks import NEXT_ROW
from quorate.language.transform.text_templates import parse_expr


class StatementWriter(InsertWriter):
    """The generator of one SQL statement's step, for PostgreSQL and SQLite."""

    def build_steps(self, prologue: list[ast.stmt] | None, *, has_predecessor: bool) -> list[TransactionStep]:
        """Return the step that starts the statement or resumes it after a lock wait. A first step has a `prologue`.

        If the order of its rows is unspecified, a second step visits any one of them next.
        """
        label, splitter = self.point.label, self.splitter
        setup = [*self.captures, *self.emit_setup()]
        body, pc_tests = self.body(), list[str]()
        if self.runs_checks:
            body = self.fill(templates.run_if, CONDITION=self.expr("W not in self._checking"), BODY=body)
        if prologue is not None:
            pc_tests.append(f"self._doing[W] == self._Place.{IDLE}")
            is_idle = self.expr(pc_tests[0])
            entry = self.fill(templates.run_if, CONDITION=is_idle, BODY=prologue) if has_predecessor else prologue
            setup = [*entry, *setup]
        if prologue is None or has_predecessor:
            pc_tests.append(f"self._doing[W] == self._Place.{label}")
        if self.can_wait:
            waiting = f"self._doing[W] == self._Place.{label}_waits"
            pc_tests.append(f"({waiting} and (self._waits[W] is None or {splitter.locks.victim_test}))")
            setup = self.fill(templates.start_or_resume, IS_WAITING=self.expr(waiting), START=setup)
        arguments = splitter.extra_args if prologue is not None else ()
        guards = [f"require_({' or '.join(pc_tests)})"]
        values = {f"ARGUMENT{index}": parse_expr(name, self.node) for index, name in enumerate(arguments)}
        if len(pc_tests) > 1:
            same_args = (
                f"{value} == {splitter.state_var(name)}" for value, name in zip(values, arguments, strict=True)
            )
            guards += [f"require_({pc_tests[0]} or {test})" for test in same_args]
        title = self.emit(f'title_(self, "{self.heading()}")')
        statements = [*self.emit(*guards, **values), *title, *setup, *body, *self.done]
        choices = {serializable.WITNESS: self.table.id} if self.tracking and self.tracking.needs_witness else {}
        steps = [TransactionStep(label, arguments, statements, self.node, choices)]
        if self.has_unordered_rows():
            guard = self.emit(*guards, "require_(self._waits[W] is None)", **values)
            statements = copy.deepcopy([*guard, *title, *setup, *self.emit_out_of_order()])
            suffix = "reordered" if self.query.op in WRITE_METHODS else "unordered"
            name, choices = f"{label}_{suffix}", {NEXT_ROW: self.table.id}
            steps.append(TransactionStep(name, arguments, statements, self.node, choices, server_choice="row order"))
        if self.can_pause():
            guard = self.emit(*guards, "require_(self._waits[W] is None)")
            statements = copy.deepcopy([*guard, *title, *setup, *_PausingWriter(splitter, self.point).body()])
            choices = {NEXT_ROW: self.table.id} if self.has_unordered_rows() else {}
            name = f"{label}_delayed"
            steps.append(TransactionStep(name, arguments, statements, self.node, choices, server_choice="delay"))
        if prologue is not None and not self.needs_write_lock and (races := self.race_condition()):
            guard = self.emit(f"require_({pc_tests[0]} and {races})")
            statements = copy.deepcopy([*guard, *prologue, *self.emit_possible_abort()])
            steps.append(TransactionStep(f"{label}_raced", arguments, statements, self.node, server_choice="abort"))
        return steps

    def can_pause(self) -> bool:
        """Return True for a PostgreSQL statement that may replace a row's unique key."""
        query = self.query
        is_update = query.op == "update" or (query.on_conflict == "update" and query.key is not None)
        return is_update and self.table.name in self.splitter.locks.claimed_tables and self.sets_unique_column()

    def race_condition(self) -> str:
        """Return the condition under which a statement may fail without waiting, or "" if it never does.

        On PostgreSQL, another transaction can commit during a first statement, after its snapshot. On SQLite, a commit
        that changed no row may still have outdated the snapshot.
        """
        isolation, causes = self.splitter.isolation, list[str]()
        if self.needs_write_lock and self.point.block.transaction is not None and not isolation.begins_locked:
            return "W in self._maybe_outdated"
        if "serialize" not in self.failures or self.table.name == ADVISORY_TABLE:
            return ""
        if self.table.name in self.splitter.locks.autocommitted_tables:
            causes.append("len(self._Client) > 1")
        if isolation.is_serializable:
            causes.append("len(self._wrote) > 0")
        return f"(W not in self._snapshot and ({' or '.join(causes)}))" if causes else ""

    def emit_possible_abort(self) -> list[ast.stmt]:
        """Emit a serialization failure in place of the statement."""
        if self.needs_write_lock:
            return self.emit(f'title_(self, "{self.heading()} (possible abort)")') + self.failures["busy"]
        starts = self.expr(f"self._doing[W] != self._Place.{self.point.label}_waits")
        begin = self.fill(templates.run_if, CONDITION=starts, BODY=self.captures) if self.captures else []
        begin += self.emit("self._snapshot.add(W)") + (self.tracking.at_start() if self.tracking else [])
        return self.emit(f'title_(self, "{self.heading()} (possible abort)")') + begin + self.failures["serialize"]

    def emit_setup(self) -> list[ast.stmt]:
        """Emit the code that runs once when the statement starts, and not again after a lock wait."""
        snapshot = "self._snapshot.add(W)" if self.uses_snapshot() else "pass"
        # A row being refreshed is not cleared, because the query needs its id.
        keeps_result = not self.result or self.target == self.query.row
        reset = "pass" if keeps_result else f"{self.result} = {self.splitter.default_of(self.target)}"
        mark = [] if self.needs_write_lock else self.mark_rows()
        read = self.tracking.at_start() if self.tracking else []
        sql = [] if self.query.op == "create" else self.emit_sql_hint()
        savepoint = "self._save0(W)" if self.needs_undo else "pass"
        if (
            self.uses_snapshot()
            and self.table.name in self.splitter.locks.reinserted_tables
            and self.query.op != "create"
        ):
            read += self.fill(templates.refuse_hidden_row)
        return [*sql, *self.emit(snapshot, reset), *self.or_pass(read), *self.or_pass(mark), *self.emit(savepoint)]

    def uses_snapshot(self) -> bool:
        return self.splitter.isolation.has_snapshot and not self.needs_write_lock

    def body(self) -> list[ast.stmt]:
        """Emit the code that runs both when the statement starts and when it resumes."""
        acquire = []
        if self.needs_write_lock:
            acquire = self.fill(sqlite.acquire_write_lock, WAIT=self.wait_for("self._writer"))
            acquire += self.or_pass(self.mark_rows())
        if self.query.op == "create":
            return acquire + self.emit_insert()
        scan = self.emit_select() if self.query.is_read_only else self.emit_locking_scan()
        scan += self.tracking.after_scan() if self.tracking else []
        return [*acquire, *scan, *self.report_result()]

    def mark_rows(self) -> list[ast.stmt]:
        """Emit the code that puts the matching rows on the work list of a locking statement."""
        if self.query.is_read_only or self.query.op == "create":
            return []
        return self.fill(templates.scan_matches, EFFECT=self.emit(f"self._{self.table.name}_todo[W].add(r_)"))

    def report_result(self) -> list[ast.stmt]:
        """Emit the code that titles the step with a scalar result, or handles the case that no row matched."""
        op = self.query.op
        if op in ("count", "exists", "len"):
            if self.table.name == ADVISORY_TABLE and (self.query.lock == "skip" or self.query.session == "unlock"):
                return self.emit('title_(self, "→", found_)')
            return self.emit(f'title_(self, "→", {self.result})' if self.result else "pass")
        title = "→ no row" if op in ("update", "delete") else "→ nothing"
        missing = self.failures["missing"] if op == "get" else self.emit(f'title_(self, "{title}")')
        return self.fill(templates.run_if, CONDITION=self.expr("not found_"), BODY=missing)

    def emit_select(self) -> list[ast.stmt]:
        op = self.query.op
        if op in ("first", "get"):
            effect = self.store_result(self.result_row()) + self.report_row() + self.emit("break")
        elif op == "exists" and self.result:
            effect = self.store_result("True") + self.emit("break")
        elif op == "rows" and self.result:
            effect = self.collect_row()
        else:
            effect = self.count_row()
        return self.emit("found_ = False") + self.fill(templates.scan_matches, EFFECT=effect)


class _PausingWriter(StatementWriter):
    """The generator of the step in which an update pauses. Every other path is disabled, as the main step has it.

    Two updates that swap keys at the same moment have both removed their old key before either checks the new one.
    """

    pauses = True

    def __init__(self, splitter: TransactionSplitter, point: ProgramPoint) -> None:
        super().__init__(splitter, point)
        self.done = self.emit("require_(False)")
        self.failures = dict.fromkeys(self.failures, self.done)
        self.scope = self.scope.bind(**{error.upper(): self.done for error in self.failures})

    def wait_for(self, *_args: object, **_options: object) -> list[ast.stmt]:
        return self.emit("require_(False)")

    def emit_sql_hint(self) -> list[ast.stmt]:
        """Emit nothing, because an INSERT records its SQL again when it resumes."""
        return []

    def body(self) -> list[ast.stmt]:
        code = self.emit("require_(W not in self._checking)") if self.runs_checks else []
        if self.query.op == "create":
            return code + self.emit_insert() + self.done
        is_due = f"r_ in self._{self.table.name}_todo[W]" + f" and r_ == {NEXT_ROW}" * self.has_unordered_rows()
        return code + self.lock_rows(is_due) + self.done
