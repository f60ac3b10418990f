"""Code generation for statements that lock rows: UPDATE, DELETE and locking SELECTs.

A statement first records the matching rows, then locks them one by one. At a row that another client has locked, it
waits; the same step later resumes and rechecks the row, as `UPDATE … WHERE` does in PostgreSQL. Without
ORDER BY, it may visit its rows in any other order, because the order depends on the query plan and on earlier updates.
"""

import ast

from quorate.extensions.database import foreign_keys, shared_locks
from quorate.extensions.database.queries import ADVISORY_TABLE
from quorate.extensions.database.statements import templates
from quorate.extensions.database.statements.unique_checks import UniqueCheckWriter

NEXT_ROW = "next_row_"
"""The parameter of a step that visits a row out of id order."""


class LockingWriter(UniqueCheckWriter):
    """Code generation for a statement that locks its rows one by one."""

    def row_effect(self) -> list[ast.stmt]:
        """Emit the statement's effect on a row that matches and is locked."""
        op = self.query.op
        if op == "update":
            unique = [key for key in self.table.unique if {*key} & {*self.query.values}]
            checks = (
                self.emit("new_ = NEW", NEW=self.new_row())
                + self.index_row(unique, is_update=True)
                + self.check_parents()
            )
            return checks + self.write_row("new_", ["id=r_", *self.write_title()])
        if op == "delete":
            return self.check_orphans() + self.claim_overwritten(None) + self.write_row("None", ["id=r_"])
        if op in ("first", "get", "exists"):
            store = self.store_result("True" if op == "exists" else self.result_row())
            report = self.report_row() if op != "exists" else self.emit("found_ = True", self.name_row())
            return store + report + self.emit(f"self._{self.table.name}_todo[W] = set()", "break")
        return self.collect_row() if op == "rows" else self.count_row() + self.emit(self.name_row())

    def name_row(self, *words: str) -> str:
        """Return the statement that adds `words` and the current row's id, or an advisory lock's key, to the title."""
        row = "key=r_" if self.table.name == ADVISORY_TABLE else "id=r_"
        return f"title_(self, {', '.join([*map(repr, words), row])})"

    def write_row(self, content: str, title: list[str]) -> list[ast.stmt]:
        """Emit the code that replaces the current row with `content`, counts it and titles the step."""
        write = self.fill(templates.write_row, CONTENT=self.expr(content))
        return write + self.count_row() + self.emit("found_ = True", f"title_(self, {', '.join(title)})")

    def emit_locking_scan(self) -> list[ast.stmt]:
        """Emit the loop that locks and processes the rows that matched when the statement began."""
        if self.query.session == "unlock":
            return self.emit("found_ = False") + self.fill(shared_locks.session_unlock, EFFECT=self.row_effect())
        loop = self.lock_rows(f"r_ in self._{self.table.name}_todo[W]")
        return self.emit("found_ = False") + loop

    def has_unordered_rows(self) -> bool:
        """Return True for a PostgreSQL statement that may lock several rows and has no ORDER BY."""
        isolation = self.splitter.isolation
        query = self.query
        # Django drops `order_by` from a write and from `exists`.
        is_unordered = query.op in ("update", "delete", "exists") or (
            query.op in ("rows", "len") and not query.is_ordered
        )
        if isolation.locks_scans or isolation.has_one_writer or not self.can_wait or not is_unordered:
            return False
        return not self.splitter.parser.fixes_key(self.table, self.query.where)

    def emit_out_of_order(self) -> list[ast.stmt]:
        """Emit a visit of the row `NEXT_ROW` alone. The order matters only if some row may block or fail, or if the
        statement stops at its first row."""
        name, values = self.table.name, self.query.values
        checked = {column for key in self.table.unique for column in key}
        checked |= {column for column, _ in self.splitter.references.parents(name)}
        is_held = f"self._{name}_lock[s_] == v_ and v_ != W"
        if shared := self.shared_conflict("s_", "v_", bool(self.lock_strength()[1])):
            is_held = f"({is_held}) or ({shared})"
        is_contended = f"any({is_held} for s_ in self._{name}_todo[W] for v_ in self._Client)"
        matters = self.expr("True" if checked & {*values} or self.query.op == "exists" else is_contended)
        return self.fill(templates.visit_out_of_order, ORDER_MATTERS=matters, VISIT=self.lock_rows(f"r_ == {NEXT_ROW}"))

    def lock_rows(self, is_due: str) -> list[ast.stmt]:
        """Emit the loop that locks and processes each row `r_` that satisfies the condition `is_due`."""
        prepare, strong = self.lock_strength()
        on_free = self.fill(templates.lock_row, LOCK=self.acquire_row(strong), EFFECT=self.row_effect())
        if conflicts := self.shared_conflict("r_", "v_", strong):
            on_held = self.on_locked(self.wait_for_shared("r_", strong))
            on_free = self.fill(
                shared_locks.unless_held, CONFLICTS=self.expr(conflicts), ON_HELD=on_held, ON_FREE=on_free
            )
        others = self.shared_conflict("r_", "u_", strong) if strong else ""
        wait = self.wait_for(f"self._{self.table.name}_lock[r_]", "r_", others=others)
        return self.fill(
            templates.lock_loop,
            IS_DUE=self.expr(is_due),
            PREPARE=self.or_pass(self.check_unchanged("r_")) + prepare,
            ON_LOCKED=self.on_locked(wait),
            ON_FREE=on_free,
        )

    def acquire_row(self, strong: bool | str | None) -> list[ast.stmt]:
        """Emit the acquisition of the statement's lock on the current row."""
        if self.query.session:
            return self.fill(shared_locks.session_lock, LIMIT=shared_locks.MAX_SESSION_DEPTH)
        if self.is_shared:
            return self.emit(f"self._{self.table.name}_readers[r_].add(W)")
        set_strength = [] if strong is None else self.fill(foreign_keys.set_strength, STRONG=strong)
        return self.emit(f"self._{self.table.name}_lock[r_] = W") + set_strength

    def on_locked(self, wait: list[ast.stmt]) -> list[ast.stmt]:
        """Emit the response to a conflicting lock: fail with NOWAIT, skip the row with SKIP LOCKED, or else `wait`."""
        if self.query.lock == "nowait":
            return self.emit(self.name_row()) + self.failures["locked"]
        if self.query.lock != "skip":
            return wait
        return (
            self.emit(self.name_row() if self.table.name == ADVISORY_TABLE else self.name_row("skips"))
            + self.skip_row()
        )

    def skip_row(self) -> list[ast.stmt]:
        return self.emit(f"self._{self.table.name}_todo[W].discard(r_)")

    def lock_strength(self) -> tuple[list[ast.stmt], bool | str | None]:
        """Return preparatory code, and whether the lock on a row conflicts with key share locks.

        The answer is a constant, the variable that the code sets, or None if no foreign key references the table.
        """
        if not self.splitter.references.is_referenced(self.table.name):
            return [], None
        if self.query.op != "update":
            return [], self.query.strength == "update"
        keys = {column for key in self.table.unique for column in key} & {*self.query.values}
        if not keys:
            return [], False
        changes = self.expr(" or ".join(f"new_.{column} != row_.{column}" for column in sorted(keys)))
        return self.fill(foreign_keys.detect_key_change, NEW=self.new_row(), CHANGES_KEY=changes), "strong_"

    def shared_conflict(self, row: str, client: str, strong: bool | str | None) -> str:
        """Return the condition that `client` blocks the statement with a shared or session-level lock, or ""."""
        name, locks, tests = self.table.name, self.splitter.locks, list[str]()
        if strong:
            tests.append(f"{'' if strong is True else f'{strong} and '}{client} in self._{name}_share[{row}]")
        if name in locks.shared_tables and not self.is_shared:
            tests.append(f"{client} in self._{name}_readers[{row}]")
        if name == ADVISORY_TABLE and locks.has_session_locks:
            tests.append(f"{client} == self._{name}_session[{row}]")
        return f"{client} != W and ({' or '.join(tests)})" if tests else ""

    def wait_for_shared(self, row: str, strong: bool | str | None) -> list[ast.stmt]:
        """Emit a wait for the other clients whose shared or session-level locks on a row block the statement."""
        conflicts = self.shared_conflict(row, "v_", strong)
        if not conflicts:
            return []
        if self.table.name == ADVISORY_TABLE:
            wait = self.wait_for("v_", row)
        else:
            lock = "(shared lock)" if self.shared_conflict(row, "v_", strong=False) else "(foreign key lock)"
            wait = self.wait_for("v_", row, others=self.shared_conflict(row, "u_", strong), lock=lock)
        return self.fill(shared_locks.wait_for_any, CONFLICTS=self.expr(conflicts), WAIT=wait)

    def check_parents(self, row: str = "r_", old: str | None = "row_") -> list[ast.stmt]:
        """Emit the queuing of foreign key checks, before `new_` replaces `old` (None in an INSERT) at the id `row`."""
        name, code = self.table.name, list[ast.stmt]()
        for column, _ in self.splitter.references.parents(name):
            enqueue = self.emit(f"self._{name}_enqueue_{column}(W, {row})")
            reasons = [f"new_.{column} != {old}.{column}"] if column in self.query.values else []
            if not self.splitter.isolation.has_one_writer:
                # PostgreSQL checks even an unchanged key if this transaction wrote the replaced row version.
                reasons.append(f"self._{name}_new[{row}] is not None")
            if old is None:
                code += enqueue
            elif reasons:
                code += self.fill(templates.run_if, CONDITION=self.expr(" or ".join(reasons)), BODY=enqueue)
        return code

    def check_orphans(self) -> list[ast.stmt]:
        """Emit the queuing of the check that no child references the deleted row."""
        name = self.table.name
        return self.emit(f"self._{name}_enqueue_id(W, r_)") if any(self.splitter.references.children(name)) else []
