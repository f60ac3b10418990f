"""Code generation for SQL statements under InnoDB, where writes read the latest rows and lock the rows they scan."""

import ast
import copy
from collections.abc import Iterable

from quorate.extensions.database.conditions import is_null
from quorate.extensions.database.innodb_indexes import (
    IndexLookup,
    TableIndex,
)
from quorate.extensions.database.statements import innodb_templates, templates
from quorate.extensions.database.statements.innodb_base import InnodbBaseWriter


class InnodbWriter(InnodbBaseWriter):
    """The generator of one SQL statement's step, for MySQL and MariaDB."""

    def uses_snapshot(self) -> bool:
        """Return True only for a nonlocking read, since writes and locking reads see the latest rows."""
        return self.splitter.isolation.has_snapshot and self.query.is_read_only

    def mark_rows(self) -> list[ast.stmt]:
        """Emit the code that puts every row on the work list, since InnoDB selects rows only as it scans them."""
        if self.query.is_read_only or self.query.op == "create":
            return []
        return self.fill(innodb_templates.mark_all_rows)

    def wait_for_holder(self, row: str = "r_", table: str | None = None, *, others: str = "") -> list[ast.stmt]:
        """Emit a wait for the lock holder in `holder_`. The arguments are those of `wait_for`."""
        return self.wait_for("holder_", row, table, others=others)

    def wait_in_index(self, row: str = "r_", table: str | None = None, *, others: str = "") -> list[ast.stmt]:
        """Emit a wait in the middle of a write, which leaves some of the row's index entries changed."""
        mark = self.emit(f"self._{self.table.name}_make_uncertain(W)") if self.changed_keys() else []
        return mark + self.wait_for_holder(row, table, others=others)

    def wait_for_gap(self, index: TableIndex, value: str, row: str = "r_") -> list[ast.stmt]:
        """Emit a wait for all the clients that have locked the gap into which the current row's `value` falls."""
        gaps = f"self._{self.table.name}_gap_{index.column}[u_]"
        others = f"{value} in {gaps}" if index.is_unique else f"{row} in {gaps}[{value}]"
        if index.is_nullable:
            others = f"({row} in self._{self.table.name}_nullgap_{index.column}[u_] if {value} is None else {others})"
        mark = [] if index.column == "id" else self.emit(f"self._{self.table.name}_make_uncertain(W)")
        return mark + self.wait_for("holder_", others=others, lock=f"on {self.table.name}.{index.column} (gap lock)")

    def wait_for_row(self, row: str, *, writes: bool) -> list[ast.stmt]:
        """Emit the code that queues a lock request for a row and blocks the client."""
        sharers, request = f"self._{self.table.name}_share[{row}]", f"self._{self.table.name}_asks[u_]"
        # An upgrade also waits for every queued request.
        others = f"u_ in {sharers} or (W in {sharers} and {request} is not None and {request}.row == {row})"
        wait = self.wait_for_holder(row, others=others if writes else "")
        return self.fill(innodb_templates.wait_for_row, ROW=row, WRITES=writes, WAIT=wait)

    def take_lock(self, *, writes: bool) -> list[ast.stmt]:
        """Emit an exclusive or a shared lock on the current row."""
        name = self.table.name
        return self.emit(f"self._{name}_lock[r_] = W" if writes else f"self._{name}_share[r_].add(W)")

    def skip_row(self) -> list[ast.stmt]:
        """Emit the effect of a skipped row on an index search, which goes on and may lock the next gap."""
        return self.emit(f"self._{self.table.name}_uncertain.add(W)") if self.locks_index_gaps() else []

    def emit_locking_scan(self) -> list[ast.stmt]:
        """Emit the scan that locks and processes the latest rows one by one."""
        lookup, writes = self.lookup, not self.is_shared
        wait = self.wait_for_row("r_", writes=writes)
        on_locked = self.on_locked(wait)
        if self.is_semi_consistent():
            on_locked = self.fill(innodb_templates.semi_consistent_read, WAIT=wait)
        lock = self.take_lock(writes=writes)
        keeps_lock = self.keeps_lock()
        scan = self.fill(
            innodb_templates.locking_scan,
            ENTRY=self.is_scanned(),
            GAP=self.lock_row_gap(),
            FIND_HOLDER=self.find_holder(writes=writes),
            ON_LOCKED=on_locked,
            CHANGED=self.check_unchanged("r_"),
            LOCK=lock if keeps_lock else self.fill(innodb_templates.lock_if_waited, LOCK=lock),
            LOCK_MATCH=self.or_pass([] if keeps_lock else lock),
            EFFECT=self.row_effect(),
        )
        return self.with_gap_locks(scan, lookup) if lookup is not None and self.locks_index_gaps() else scan

    def is_semi_consistent(self) -> bool:
        """Return True if the scan skips a locked row whose committed version does not match."""
        is_full_scan = self.lookup is None and not self.prefix
        return not self.splitter.isolation.locks_gaps and self.query.op == "update" and is_full_scan

    def keeps_lock(self) -> bool:
        """Return True if a scanned row stays locked even if it does not match, as when a unique index finds it."""
        return self.splitter.isolation.locks_gaps or (
            self.lookup is not None
            and self.lookup.index.is_unique
            and (self.lookup.index.has_key_locks or self.query.op not in ("update", "delete"))
        )

    def lock_row_gap(self) -> list[ast.stmt]:
        """Emit the gap lock that a scan of the primary key takes at the current id."""
        if not self.splitter.isolation.locks_gaps or self.lookup is not None:
            return []
        if self.query.lock in ("nowait", "skip"):
            return self.fill(innodb_templates.lock_gap_without_waiting, WRITES=not self.is_shared)
        return self.emit(f"self._{self.table.name}_gap_id[W].add(r_)")

    def find_holder(self, *, writes: bool) -> list[ast.stmt]:
        """Emit the code that sets `holder_` to the client that blocks the scan at the current row, or to None."""
        if self.lookup is None or not self.lookup.index.has_key_locks:
            return self.fill(innodb_templates.find_holder, WRITES=writes)
        column, [value] = self.lookup.index.column, self.lookup.comparison.comparators
        by_key = self.fill(innodb_templates.find_key_holder, COLUMN=column, VALUE=value, WRITES=writes)
        if self.locks_index_gaps() and self.can_wait:
            by_key += self.fill(innodb_templates.note_queued_key, COLUMN=column, VALUE=value)
        if not self.lookup.index.is_nullable:
            return by_key
        by_row = self.fill(innodb_templates.find_holder, WRITES=writes)
        if is_null(value):
            return by_row
        return self.fill(innodb_templates.find_nullable_key_holder, VALUE=value, ROW_HOLDER=by_row, KEY_HOLDER=by_key)

    def with_gap_locks(self, scan: list[ast.stmt], lookup: IndexLookup) -> list[ast.stmt]:
        """Add the gap locks of an index search to its scan."""
        test = lookup.comparison
        value = ast.copy_location(ast.Name("s_", ast.Load()), test)
        is_meant = ast.copy_location(ast.Compare(value, test.ops, test.comparators), test)
        scope = self.scope.bind(COLUMN=lookup.index.column, IS_MEANT=is_meant)
        if lookup.index.is_nullable:
            scan = scope.statements(innodb_templates.lock_null_gaps, VALUE=test.comparators[0]) + scan
        if lookup.index.is_unique:
            return scan + scope.statements(innodb_templates.lock_gap_if_absent)
        return scope.statements(innodb_templates.lock_matching_gaps) + scan

    def row_effect(self) -> list[ast.stmt]:
        """Emit the effect on a locked, matching row. A DELETE first checks key locks and child rows."""
        if self.query.op == "delete":
            return self.possible_wait("index") + self.wait_for_keys() + super().row_effect()
        return super().row_effect()

    def new_values(self) -> dict[str, ast.expr]:
        """Return the new column values. MySQL assigns left to right, so later expressions see earlier assignments."""
        values: dict[str, ast.expr] = {}
        for column, value in self.query.values.items():
            values[column] = (
                _AssignmentInliner(values).visit(copy.deepcopy(value)) if self.query.op == "update" else value
            )
        return values

    def emit_insert(self) -> list[ast.stmt]:
        """Emit an INSERT: check that the id and its gap are free, insert the row, then check the other constraints."""
        query = self.query
        is_upsert = query.on_conflict == "update"
        claim_id = self.possible_wait("id") + self.fill(
            innodb_templates.claim_id,
            ENTERS_GAP=self.enters_gap(),
            WRITES=is_upsert,
            WAIT=self.wait_for_gap(self.indexes[0], "r_"),
            WAIT_FOR_ROW=self.wait_for_row("r_", writes=is_upsert),
            LOCK=self.take_lock(writes=is_upsert),
            CHANGED=self.check_unchanged("r_"),
            TAKEN=self.on_conflict("r_"),
        )
        undo: list[ast.stmt] = []
        if query.on_conflict:
            undo, self.splitter.needs_undo = self.fill(innodb_templates.undo_insert), True
        write = self.fill(
            innodb_templates.insert,
            NEW=self.new_row(),
            IS_DUE=self.is_insert_due(),
            CLAIM_ID=claim_id,
            PUT=self.fill(templates.insert_row),
            CLASH=self.check_unique(self.table.unique, undo + self.on_conflict("s_")),
            CHECK_PARENTS=self.check_parents(old=None),
            TITLE=self.insert_title(),
            RESULT=self.insert_result(),
        )
        if query.key is None:
            tests = [f"self.{self.table.name}[r_] is None", f"self._{self.table.name}_new[r_] is None"]
            return self.insert_at_free_id(innodb_templates.insert_at_free_id, tests, write)
        key = self.splitter.lower_locals(query.key)
        return self.fill(innodb_templates.insert_at_given_id, KEY=key, IN_SQL=self.emit_sql_hint(), WRITE=write)

    def is_insert_due(self) -> ast.expr:
        """Return the condition that an INSERT has yet to add its row. An upsert that found a duplicate never does."""
        is_due = self.expr(f"r_ not in self._{self.table.name}_begun or self._{self.table.name}_lock[r_] != W")
        if self.query.on_conflict != "update":
            return is_due
        for key in self.table.unique:
            awaits = self.scope.expression(
                innodb_templates.awaits_duplicate, HAS_KEY=self.key_tests(key)["OLD_HAS_KEY"]
            )
            is_due = self.expr("IS_DUE and not AWAITS", IS_DUE=is_due, AWAITS=awaits)
        return is_due

    def upsert(self, row: str) -> list[ast.stmt]:
        return self.fill(
            innodb_templates.upsert,
            ROW=row,
            WAIT_FOR_ROW=self.wait_for_row(row, writes=True),
            MERGED=self.merged_row(),
            WAIT_FOR_KEYS=self.note_duplicates(row) + self.possible_wait("upsert") + self.wait_for_keys(row),
            NOTE_REMOVAL=self.note_removal(row),
            CLASH=super().check_unique(self.table.unique) if row == "r_" else [],
            CHECK_PARENTS=self.check_parents(row),
        )

    def value_changes(self, column: str, *, has_old_row: bool) -> ast.expr:
        """Return the condition that the statement changes `column`. If `has_old_row`, it overwrites `row_`."""
        return self.expr(f"new_.{column} != row_.{column}" if has_old_row else "True")

    def wait_for_keys(self, row: str = "r_") -> list[ast.stmt]:
        """Emit waits for locks on the index entries that the statement removes from a row."""
        indexes = [index for index in self.changed_indexes() if index.has_key_locks]
        code: list[ast.stmt] = []
        for index in indexes:
            is_new = self.value_changes(index.column, has_old_row=self.query.op != "delete")
            block = self.wait_in_index(others=f"row_.{index.column} in self._{self.table.name}_keys_{index.column}[u_]")
            code += self.fill(innodb_templates.wait_for_key, COLUMN=index.column, IS_NEW=is_new, WAIT=block)
        for key in self.changed_keys():
            scope = self.scope.bind(ROW=row, PINS=f"pins{self.keys.index(key)}", IS_NEW=self.key_changes(key))
            code += scope.statements(innodb_templates.wait_for_pins, WAIT=self.wait_for("v_", row))
        return code

    def check_unique(
        self, constraints: Iterable[tuple[str, ...]], on_duplicate: list[ast.stmt] | None = None
    ) -> list[ast.stmt]:
        """Emit the unique checks, preceded in an UPDATE by waits for locks on the old key values."""
        waits = self.wait_for_keys() if self.query.op == "update" else []
        return (
            self.note_duplicates()
            + self.possible_wait("index")
            + waits
            + super().check_unique(constraints, on_duplicate)
        )

    def check_key(self, columns: tuple[str, ...], on_duplicate: list[ast.stmt]) -> list[ast.stmt]:
        [column, *others] = columns
        return self.fill(
            innodb_templates.unique_check,
            WAIT=self.wait_for_holder("s_"),
            LOCK_KEY=[]
            if others
            else self.fill(innodb_templates.lock_duplicate, COLUMN=column, WAIT=self.wait_for_holder("s_")),
            TAKEN=on_duplicate,
            **self.key_tests(columns),
        )

    def check_parents(self, row: str = "r_", old: str | None = "row_") -> list[ast.stmt]:
        """Emit the code that checks and locks the referenced rows, and waits for gap locks on the new values."""
        code: list[ast.stmt] = []
        for column, parent in self.splitter.references.parents(self.table.name):
            if column in self.query.values:
                code += self.check_parent(column, parent, has_old_row=old is not None)
        gap_scope = self.scope.bind(ROW=row)
        for index in self.changed_indexes():
            is_new = self.value_changes(index.column, has_old_row=old is not None)
            wait = self.wait_for_gap(index, f"new_.{index.column}", row)
            code += gap_scope.statements(innodb_templates.wait_for_gap, COLUMN=index.column, IS_NEW=is_new, WAIT=wait)
        return code

    def check_parent(self, column: str, parent: str, *, has_old_row: bool) -> list[ast.stmt]:
        """Emit the check of one foreign key. INSERT IGNORE skips a row without a parent instead of failing."""
        on_missing = self.failures["foreign"]
        if self.query.on_conflict == "nothing":
            on_missing = (
                self.fill(innodb_templates.undo_insert) + self.emit('title_(self, "→ no parent row")') + self.done
            )
        return self.fill(
            innodb_templates.lock_parent,
            FOREIGN=on_missing,
            PARENT=parent,
            COLUMN=column,
            IS_NEW=self.value_changes(column, has_old_row=has_old_row),
            CHANGED=self.check_unchanged("p_", parent),
            WAIT=self.wait_in_index("p_", parent),
        )

    def check_orphans(self) -> list[ast.stmt]:
        """Emit a failure if a child row references the deleted row."""
        code: list[ast.stmt] = []
        for child, column in self.splitter.references.children(self.table.name):
            code += self.fill(
                innodb_templates.check_orphans, CHILD=child, COLUMN=column, WAIT=self.wait_in_index("c_", child)
            )
        return code


class _AssignmentInliner(ast.NodeTransformer):
    """A pass that replaces references to already assigned columns with their new values."""

    def __init__(self, assigned: dict[str, ast.expr]) -> None:
        self.assigned = dict(assigned)

    def visit_Attribute(self, node: ast.Attribute) -> ast.expr:
        match node:
            case ast.Attribute(ast.Name("row_"), column) if column in self.assigned:
                return self.assigned[column]
        return node
