"""Code generation for SQL statements under InnoDB, where writes read the latest rows and lock the rows they scan."""

from __future__ import annotations

import ast
import copy
from typing import Any

from quorate.language.database.innodb_indexes import find_index_lookup, table_indexes
from quorate.language.database.program_points import ProgramPoint
from quorate.language.database.split_transaction import TransactionSplitter
from quorate.language.database.statements import innodb_templates
from quorate.language.database.statements.inserts import INSERT_ROW
from quorate.language.database.statements.row_locks import CHECK_UNCHANGED
from quorate.language.database.statements.writer import StatementWriter
from quorate.language.transform.text_templates import Part, fill_placeholder_lines, parse_expr


class InnodbWriter(StatementWriter):
    """The generator of one SQL statement's step, for MySQL and MariaDB."""

    def __init__(self, splitter: TransactionSplitter, point: ProgramPoint) -> None:
        super().__init__(splitter, point)
        self.indexes = table_indexes(self.table)
        self.lookup = find_index_lookup(self.parts["WHERE"], self.indexes)

    def uses_snapshot(self) -> bool:
        """Return True only for a nonlocking read, since writes and locking reads see the latest rows."""
        return self.splitter.isolation.has_snapshot and self.query.is_read_only

    def mark_rows(self) -> str:
        """Return source that puts every row on the work list, since InnoDB selects rows only as it scans them."""
        if self.query.is_read_only or self.query.op == "create":
            return "pass"
        return "for r_ in self.TABLE_id:\n    self._TABLE_todo[W].add(r_)"

    @property
    def wait_for_holder(self) -> str:
        """Source that blocks the client on the lock holder in `holder_`."""
        return innodb_templates.WAIT.replace("LABEL", self.point.label)

    def check_unchanged(self) -> str:
        """Return source that fails on a row changed since the snapshot, if the isolation level requires it."""
        return CHECK_UNCHANGED.replace("ROW", "r_") if self.splitter.isolation.first_updater_wins else ""

    def wait_for_row(self, *, writes: bool) -> str:
        """Return source that queues a lock request for the current row and blocks the client."""
        return innodb_templates.WAIT_FOR_ROW.replace("LABEL", self.point.label).replace("WRITES", str(writes))

    def emit_locking_scan(self) -> list[ast.stmt]:
        """Emit the scan that locks and processes the latest rows one by one."""
        query, locks_gaps = self.query, self.splitter.isolation.locks_gaps
        writes = query.lock != "share"
        wait = self.wait_for_row(writes=writes)
        on_locked = {"nowait": "LOCKED", "skip": "pass"}.get(query.lock or "", wait)
        if not locks_gaps and query.op == "update" and self.lookup is None:
            on_locked = fill_placeholder_lines(innodb_templates.SEMI_CONSISTENT_READ, BUSY=wait)
        lock = "self._TABLE_lock[r_] = W" if writes else "self._TABLE_share[r_].add(W)"
        holder = innodb_templates.FIND_HOLDER
        if self.lookup is not None and self.lookup.index.has_key_locks:
            holder = innodb_templates.FIND_KEY_HOLDER.replace("COLUMN", self.lookup.index.column)
        # A row found through a unique index stays locked even if the rest of the condition fails.
        keeps_lock = locks_gaps or (
            self.lookup is not None
            and self.lookup.index.is_unique
            and (self.lookup.index.has_key_locks or query.op not in ("update", "delete"))
        )
        source = fill_placeholder_lines(
            innodb_templates.LOCKING_SCAN,
            HOLDER=holder.replace("WRITES", str(writes)),
            GAP="self._TABLE_gap_id[W].add(r_)" if locks_gaps and self.lookup is None else "",
            LOCK=lock if keeps_lock else innodb_templates.LOCK_IF_WAITED.replace("LOCK", lock),
            LOCK_MATCH="pass" if keeps_lock else lock,
            BUSY=on_locked,
            CHANGED=self.check_unchanged(),
            EFFECT=self.row_effect(),
        )
        parts: dict[str, Part] = dict(self.new_row()) if query.op == "update" else {}
        parts["ENTRY"] = ast.Constant(True)
        if self.lookup is not None:
            column, test = self.lookup.index.column, self.lookup.comparison
            [value] = test.comparators
            entry = innodb_templates.IN_INDEX.replace("TABLE", self.table.name).replace("COLUMN", column)
            parts["VALUE"] = value
            parts["ENTRY"] = test if column == "id" else parse_expr(entry, self.node, self.parts | {"VALUE": value})
            parts["IS_MEANT"] = ast.copy_location(
                ast.Compare(ast.copy_location(ast.Name("s_", ast.Load()), test), test.ops, [value]), test
            )
            if locks_gaps and self.lookup.index.is_unique:
                source += innodb_templates.LOCK_GAP_IF_ABSENT.replace("COLUMN", column)
            elif locks_gaps:
                source = innodb_templates.LOCK_MATCHING_GAPS.replace("COLUMN", column) + source
        return self.emit(source, **parts)

    def row_effect(self) -> str:
        """Return source for the effect on a locked, matching row. A DELETE first checks key locks and child rows."""
        if self.query.op == "delete":
            return f"{self.per_index(innodb_templates.WAIT_FOR_KEY)}\n{self.check_orphans()}\n{super().row_effect()}"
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
        wait = self.wait_for_holder
        is_upsert = query.on_conflict == "update"
        claim_id = fill_placeholder_lines(
            innodb_templates.CLAIM_ID.replace("WRITES", str(is_upsert)),
            WAIT=wait,
            WAIT_FOR_ROW=self.wait_for_row(writes=is_upsert),
            LOCK="self._TABLE_lock[r_] = W" if is_upsert else "self._TABLE_share[r_].add(W)",
            CHANGED=self.check_unchanged(),
            TAKEN=self.on_conflict("r_"),
        )
        undo = ""
        if query.on_conflict:
            undo, self.splitter.needs_undo = innodb_templates.UNDO_INSERT, True
        write = fill_placeholder_lines(
            innodb_templates.INSERT,
            FREE=claim_id,
            PUT=INSERT_ROW,
            CLASH=self.check_unique(self.table.unique, undo + self.on_conflict("s_")),
            REFERRING=self.check_parents(),
            TOLD=f"title_(self, {', '.join(['r_', *self.write_title()])})",
            RESULT=self.insert_result(),
        )
        source = fill_placeholder_lines(
            innodb_templates.GIVEN_ID if query.key is not None else innodb_templates.FREE_ID, WRITE=write
        )
        key = {} if query.key is None else {"KEY": self.splitter.lower_locals(query.key)}
        return self.emit(source, IN_SQL=self.emit_sql_hint(), **key, **self.new_row())

    def upsert(self, row: str) -> str:
        key_wait = innodb_templates.WAIT_FOR_KEY.replace("IS_NEW", "new_.COLUMN != row_.COLUMN")
        return fill_placeholder_lines(
            innodb_templates.UPSERT,
            WAIT_FOR_ROW=self.wait_for_row(writes=True).replace("row=r_", f"row={row}"),
            OLD_VALUES=self.per_index(key_wait),
            CLASH=self.check_unique(self.table.unique, "UNIQUE") if row == "r_" else "",
            REFERRING=self.check_parents(),
        )

    def value_changes(self, column: str) -> str:
        """Return source for the condition that the statement changes the value of `column`."""
        return f"new_.{column} != row_.{column}" if self.query.op == "update" else "True"

    def per_index(self, template: str) -> str:
        """Instantiate a template for each index whose entry the statement changes."""
        is_delete = self.query.op == "delete"
        return "".join(
            fill_placeholder_lines(
                template.replace("IS_NEW", self.value_changes(index.column)), WAIT=self.wait_for_holder
            ).replace("COLUMN", index.column)
            for index in self.indexes
            if (is_delete or index.column in self.query.values)
            and (index.has_key_locks or "key_holder" not in template)
        )

    def check_unique(self, constraints: Any, on_duplicate: str) -> str:
        """Return the unique checks, preceded in an UPDATE by waits for locks on the old key values."""
        waits = self.per_index(innodb_templates.WAIT_FOR_KEY) if self.query.op == "update" else ""
        return waits + super().check_unique(constraints, on_duplicate)

    def unique_template(self, columns: tuple[str, ...]) -> str:
        [column, *others] = columns
        key = "" if others else innodb_templates.LOCK_DUPLICATE.replace("COLUMN", column)
        return fill_placeholder_lines(
            fill_placeholder_lines(innodb_templates.UNIQUE_CHECK, KEY=key), WAIT=self.wait_for_holder
        )

    def check_parents(self) -> str:
        """Return source that checks and locks the referenced rows, and waits for gap locks on the new values."""
        checks = []
        version_check = self.check_unchanged().replace("TABLE", "PARENT").replace("r_", "p_")
        for column, parent in self.splitter.references.parents(self.table.name):
            if column in self.query.values:
                source = fill_placeholder_lines(
                    innodb_templates.LOCK_PARENT.replace("IS_NEW", self.value_changes(column)),
                    CHANGED=version_check,
                    WAIT=self.wait_for_holder,
                )
                checks.append(source.replace("PARENT", parent).replace("COLUMN", column))
        return "\n".join([*checks, self.per_index(innodb_templates.WAIT_FOR_GAP)])

    def orphan_template(self) -> str:
        return fill_placeholder_lines(innodb_templates.CHECK_ORPHANS, WAIT=self.wait_for_holder)


class _AssignmentInliner(ast.NodeTransformer):
    """A pass that replaces references to already assigned columns with their new values."""

    def __init__(self, assigned: dict[str, ast.expr]) -> None:
        self.assigned = dict(assigned)

    def visit_Attribute(self, node: ast.Attribute) -> ast.expr:
        match node:
            case ast.Attribute(ast.Name("row_"), column) if column in self.assigned:
                return self.assigned[column]
        return node
