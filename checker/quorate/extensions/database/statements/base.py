"""Code generation shared by all SQL statements: lock waits, result rows and trace titles."""

import ast
import functools
from collections.abc import Mapping
from dataclasses import replace

from quorate.extensions.database import serializable, serializable_templates, shared_locks
from quorate.extensions.database.frontend.captured_arguments import capture_arguments, check_arguments
from quorate.extensions.database.frontend.split_transaction import CONSTRAINT_FAILURES, TransactionSplitter
from quorate.extensions.database.program_points import ProgramPoint
from quorate.extensions.database.queries import ADVISORY_TABLE, TableQuery
from quorate.extensions.database.reference_checks import CheckQueue
from quorate.extensions.database.sql import INNODB_SHARE_MODE, LOCK_MODES, WAIT_POLICIES, alternate_parts, sql_parts
from quorate.extensions.database.statements import templates
from quorate.language.transform.substitution import Part
from quorate.language.transform.templates import Template, TemplateScope
from quorate.language.transform.text_templates import parse_expr


class BaseStatementWriter:
    """Base class that generates code for the SQL statement at one program point.

    `fill` instantiates a template. `emit` and `expr` parse one-line snippets, in which W is the client.
    """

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
        self.captures = check_arguments(splitter, query, point.node)
        if self.can_wait:
            query, captures = capture_arguments(splitter, query)
            self.captures += captures
            self.query = query
        self.can_wait &= query.session != "unlock"
        self.is_shared = query.lock == "share" or (query.lock is not None and query.strength == "share")
        autocommit = point.block.transaction is None
        commit = splitter.emit("self._commit(W)", self.node) if autocommit else []
        self.where = ast.Constant(True) if query.where is None else splitter.lower_locals(query.where)
        self.done = [*commit, *splitter.lower_rest(point.block.skip(1), has_queried=True)]
        self.failures = {
            error: splitter.emit_failure(point.block, error, self.node) for error in self._possible_failures()
        }
        if "missing" in self.failures and (splitter.isolation.has_snapshot or not query.is_read_only):
            # The client raises DoesNotExist after the statement has succeeded.
            self.failures["missing"] = commit + self.failures["missing"]
        can_fail = any(error in self.failures for error in CONSTRAINT_FAILURES)
        self.needs_undo = (
            splitter.isolation.undoes_statements and can_fail and not (autocommit and not query.on_conflict)
        )
        if self.needs_undo:
            splitter.needs_undo = True
            self.done = self.emit("self._release0(W)") + self.done
        self.tracking = None
        if splitter.isolation.is_serializable:
            result = self.expr(self.result) if self.result else None
            self.tracking = serializable.StatementTracking(self.scope, query, self.where, result)
            if autocommit:
                self.done = self.fill(serializable_templates.commit_or_abort, DONE=self.done)
        slots = self._queued_slots() if "foreign" in self.failures else []
        self.runs_checks = bool(slots)
        if self.runs_checks:
            checks = CheckQueue(splitter.references, self.scope, slots)
            self.done = checks.run(splitter.isolation, self.wait_for_lock) + self.done

    def _queued_slots(self) -> list[tuple[str, str]]:
        """Return the slots in which the statement may queue a foreign key check."""
        op = self.query.op
        return [
            (table, slot)
            for table, slot in self.splitter.references.check_slots
            if table == self.table.name and (op == "delete" if slot == "id" else op in ("create", "update"))
        ]

    def _possible_failures(self) -> list[str]:
        """Return the keys of `FAILURES` that this statement can raise."""
        query, failures = self.query, []
        if (query.op in ("create", "update") and self.table.unique) or query.op == "create":
            failures.append("unique")
        references = self.splitter.references
        is_deferred = references.is_deferred and self.point.block.transaction is not None
        if not is_deferred and (any(references.parents(query.table)) or references.is_referenced(query.table)):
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

    @functools.cached_property
    def scope(self) -> TemplateScope:
        """The placeholders that every template of the statement may use.

        W is the client, TABLE the table's name, LABEL the program point and WHERE the condition. GONE holds the extra
        field of a change to a referenced table. Each possible failure is a block, such as UNIQUE or SERIALIZE.
        """
        name = self.table.name
        gone = (
            {"is_gone": self.expr(f"self._{name}_strong[r_]")} if self.splitter.references.is_referenced(name) else {}
        )
        failures = {error.upper(): code for error, code in self.failures.items()}
        scope = TemplateScope(self.node, {**self.splitter.base_parts, **failures})
        return scope.bind(TABLE=name, LABEL=self.point.label, WHERE=self.where, GONE=gone)

    def fill(self, code: Template, /, **parts: Part) -> list[ast.stmt]:
        """Instantiate a template with `parts` and the placeholders of `scope`."""
        return self.scope.statements(code, **parts)

    def emit(self, *lines: str, **parts: ast.expr) -> list[ast.stmt]:
        """Parse one-line statements."""
        return [node for line in lines for node in self.splitter.emit(line, self.node, **parts)]

    def expr(self, source: str, **parts: ast.expr) -> ast.expr:
        """Parse a one-line expression."""
        return parse_expr(source, self.node, self.splitter.base_parts | parts)

    def or_pass(self, code: list[ast.stmt]) -> list[ast.stmt]:
        """Return `code`, or `pass` if it is empty. The digests of stored searches include these statements."""
        return code or self.emit("pass")

    def emit_sql_hint(self) -> list[ast.stmt]:
        """Emit the call that records this step's SQL for traces."""
        level = None if self.point.block.transaction is None else self.splitter.begin_sql
        sql = sql_parts(self.query, self.table, is_mysql=self.splitter.isolation.locks_scans)
        parts = {f"PART{n}": self.splitter.lower_locals(part) for n, part in enumerate(alternate_parts(sql))}
        return self.emit(f"in_sql_(self, {level!r}, {', '.join(parts)})", **parts)

    def heading(self) -> str:
        """Return the start of the step's title: the verb, the table and the locking clause."""
        query = self.query
        if query.table == ADVISORY_TABLE:
            scope = "session" if query.session else "advisory"
            return f"{'try ' * (query.lock == 'skip')}{scope} {query.session or 'lock'}"
        verbs = {"create": "INSERT", "update": "UPDATE", "delete": "DELETE", "count": "SELECT COUNT"}
        heading = f"{verbs.get(query.op, 'SELECT')} {query.table}"
        if query.lock is None:
            return heading
        if query.lock == "share":
            return f"{heading} (shared lock)"
        mode = (
            INNODB_SHARE_MODE if self.is_shared and self.splitter.isolation.locks_scans else LOCK_MODES[query.strength]
        )
        return heading + mode + WAIT_POLICIES[query.lock]

    def wait_for(
        self, holder: str, row: str = "", table: str | None = None, *, others: str = "", lock: str = ""
    ) -> list[ast.stmt]:
        """Emit a wait for the client that the expression `holder` denotes.

        The title names `row` of `table`, which defaults to the statement's, followed by the description `lock`. If the
        lock may have several holders, `others` is the condition that the client `u_` is one.
        """
        words = ['"waits for"', self.splitter.clients.title_source(holder)]
        table = table or self.table.name
        if row:
            words += ['"on"', f"key={row}"] if table == ADVISORY_TABLE else [f'"on {table}"', f"id={row}"]
        title = self.emit(f"title_(self, {', '.join(words)})")
        if lock:
            title += self.emit(f"title_(self, {lock!r})")
        wait = self.fill(templates.wait, HOLDER=self.expr(holder), TITLE=title)
        if not others:
            return wait
        self.splitter.waits_for_several = True
        return self.fill(shared_locks.note_other_holders, HOLDER=self.expr(holder), CONFLICTS=self.expr(others)) + wait

    def wait_for_lock(self, row: str, table: str | None = None) -> list[ast.stmt]:
        """Emit a wait for the holder of a row's lock. `table` defaults to the statement's."""
        return self.wait_for(f"self._{table or self.table.name}_lock[{row}]", row, table)

    def check_unchanged(self, row: str, table: str | None = None) -> list[ast.stmt]:
        """Emit a failure if a row changed since the snapshot, where the isolation level requires it."""
        if not self.splitter.isolation.first_updater_wins:
            return []
        return self.fill(templates.check_unchanged, ROW=row, TABLE=table or self.table.name)

    def result_title(self, row: str) -> str:
        """Return the title arguments for a fetched row: its id and its columns."""
        return ", ".join(["id=r_", *(f"{column}={row}.{column}" for column in self.table.columns)])

    def report_row(self) -> list[ast.stmt]:
        """Emit the code that notes that the current row was found, and adds it to the title."""
        return self.emit("found_ = True", f'title_(self, "→", {self.result_title("row_")})')

    def collect_row(self) -> list[ast.stmt]:
        """Emit the code that adds the current row to the statement's result set."""
        store = f"{self.result}[r_] = {self.result_row()}" if self.result else "pass"
        return self.emit(store) + self.report_row()

    def store_result(self, value: str) -> list[ast.stmt]:
        return self.emit(f"{self.result} = {value}" if self.result else "pass")

    def count_row(self) -> list[ast.stmt]:
        return self.emit(f"{self.result} += 1" if self.result else "pass")

    def write_title(self) -> list[str]:
        """Return the title arguments for a written row: the new values."""
        return [f"{column}=new_.{column}" for column in self.query.values]

    def result_row(self) -> str:
        """Return source for the current row as the client receives it, including its id."""
        columns = (f"{column}=row_.{column}" for column in self.table.columns)
        return f"self._{self.table.name}_seen_row({', '.join(['id=r_', *columns])})"

    def new_values(self) -> Mapping[str, ast.expr]:
        return self.query.values

    def new_row(self) -> ast.expr:
        """Return an expression for the row that the statement writes."""
        values: dict[str, ast.expr] = {}
        fields = []
        assigned = self.new_values()
        for index, column in enumerate(self.table.columns):
            if column in assigned:
                values[f"VALUE{index}"] = self.splitter.lower_locals(assigned[column])
                fields.append(f"{column}=VALUE{index}")
            else:
                assert self.query.op != "create"
                fields.append(f"{column}=row_.{column}")
        return self.expr(f"self._{self.table.name}_row({', '.join(fields)})", **values)
