"""Code generation for SQL statements under InnoDB, where writes read the latest rows and lock the rows they scan."""

from __future__ import annotations

import ast
import copy
import functools
from collections.abc import Iterable

from quorate.language.database.conditions import conjoin, is_null
from quorate.language.database.frontend.split_transaction import TransactionSplitter
from quorate.language.database.innodb_indexes import (
    IndexLookup,
    TableIndex,
    find_composite_prefix,
    find_index_lookup,
    index_plans,
    secondary_keys,
    table_indexes,
)
from quorate.language.database.program_points import ProgramPoint
from quorate.language.database.statements import innodb_templates, templates
from quorate.language.database.statements.writer import StatementWriter
from quorate.language.transform.templates import TemplateScope


class InnodbWriter(StatementWriter):
    """The generator of one SQL statement's step, for MySQL and MariaDB."""

    gap_extent = "gap"

    def __init__(self, splitter: TransactionSplitter, point: ProgramPoint) -> None:
        super().__init__(splitter, point)
        self.indexes = table_indexes(self.table)
        self.lookup = find_index_lookup(self.where, self.indexes)
        self.prefix = find_composite_prefix(self.where, self.table)
        """The column values with which the statement searches a multi-column index, if it does."""
        if self.lookup is not None and (self.lookup.index.is_unique or len(self.prefix) < 2):
            self.prefix = {}
        self.keys = secondary_keys(self.table)
        returned = set() if self.query.op in ("count", "exists") else {*self.table.columns}
        is_search = not self.query.is_read_only and self.query.op != "create"
        self.plans = index_plans(self.where, self.table, returned if self.is_shared else None) if is_search else []
        """The index scans that the optimizer may use instead of the ordinary scan."""
        if self.prefix and splitter.isolation.locks_gaps and not self.query.is_read_only:
            message = "the gap locks of a search in a multi-column unique index are not modeled"
            hint = 'select the row by its id, or use the isolation level "read committed"'
            raise splitter.parser.error("Q704", message, self.node, hint)

    @functools.cached_property
    def scope(self) -> TemplateScope:
        return super().scope.bind(EXTENT=self.gap_extent)

    # -- uncertain locks; see `innodb_uncertainty.py`

    def body(self) -> list[ast.stmt]:
        return self.emit_uncertainty() + super().body()

    def searches_secondary_index(self) -> bool:
        return bool(self.prefix) or (self.lookup is not None and self.lookup.index.column != "id")

    def locks_index_gaps(self) -> bool:
        return self.splitter.isolation.locks_gaps and self.lookup is not None

    def changed_keys(self) -> list[tuple[str, ...]]:
        """Return the secondary indexes whose entries the statement may change."""
        return [key for key in self.keys if self.query.op == "delete" or {*key} & {*self.query.values}]

    def neighbors(self) -> list[str]:
        """Return the tables in which the statement's foreign key checks take locks."""
        references, name = self.splitter.references, self.table.name
        if self.query.op == "delete":
            return [child for child, _ in references.children(name)]
        return [parent for column, parent in references.parents(name) if column in self.query.values]

    def make_uncertain(self, *reasons: str, **parts: ast.expr) -> list[ast.stmt]:
        """Emit the code that marks the clients as uncertain if one of `reasons` holds. `@` stands for `self._table`."""
        source = " or ".join(f"({reason})" for reason in reasons).replace("@", f"self._{self.table.name}")
        return self.fill(innodb_templates.make_uncertain, CONDITION=self.expr(source, **parts))

    def emit_uncertainty(self) -> list[ast.stmt]:
        """Emit the tests for uncertain locks that run whenever the statement starts or resumes."""
        if self.query.is_read_only:
            return []
        name, lookup = self.table.name, self.lookup
        resume = self.emit(f"self._{name}_may_wake.discard(W)")
        if self.plans:
            return resume + self.emit(f"self._{name}_make_uncertain(W)", f"self._{name}_anywhere.add(W)")
        rows, ids = f"self.{name}", f"for r_ in self.{name}_id"
        # The row that the statement waited for is gone, but the lock on its record or gap was granted.
        reasons = [f"@_asks[W] is not None and {rows}[@_asks[W].row] is None"]
        parts: dict[str, ast.expr] = {}
        is_inserting = f"any({rows}[r_] is None and @_new[r_] is not None and @_lock[r_] != W {ids})"
        if self.changed_keys():
            reasons.append("@_has_dead and @_meets_gaps(W)")
        if self.query.op == "create":
            reasons.append("len(@_dead) > 0 and @_meets_gaps(W)")
            if self.query.key is not None:
                parts["KEY"] = self.splitter.lower_locals(self.query.key)
                reasons.append(f"any(r_ == KEY and (r_ in @_dead or ({rows}[r_] is None and @_has_id(r_))) {ids})")
        elif lookup is not None and lookup.index.has_key_locks:
            column, parts["VALUE"] = lookup.index.column, lookup.comparison.comparators[0]
            reasons.append(f"any(s_ == VALUE for s_ in @_dead_{column})")
            is_absent = f"not any(s_ == VALUE and @_has_{column}(s_) for s_ in @_any_{column})"
            if self.splitter.isolation.locks_gaps:
                reasons.append(f"{is_absent} and (@_has_dead or {is_inserting})")
            if lookup.index.is_nullable:
                reasons.append("VALUE == None")
        elif self.searches_secondary_index():
            # The model has no locks on the entries of such an index, which are held while waiting for a row.
            parts["ENTRY"] = InnodbWriter.is_scanned(self)
            reasons += ["@_has_dead", is_inserting, f"any(ENTRY and @_in_the_way(W, r_, True) is not None {ids})"]
        elif self.splitter.isolation.locks_gaps:
            parts["ENTRY"] = InnodbWriter.is_scanned(self)
            is_near = "r_ in @_dead" if lookup is None else f"len(@_dead) > 0 or {is_inserting}"
            reasons.append(f"any(ENTRY and {rows}[r_] is None and ({is_near}) {ids})")
        return resume + self.make_uncertain(*reasons, **parts)

    def possible_wait(self, stage: str) -> list[ast.stmt]:
        """Emit nothing. `innodb_variants.py` inserts a wait at one stage of the statement."""
        return []

    def enters_gap(self) -> ast.expr:
        """Return the condition that gap locks on a new row's id block the INSERT."""
        return self.expr("True")

    def note_duplicates(self, row: str = "r_") -> list[ast.stmt]:
        """Emit the test for an entry, live or not, with a new unique key. The check then locks neighboring entries."""
        name, reasons = self.table.name, list[str]()
        for key in self.table.unique:
            if not {*key} & {*self.query.values}:
                continue
            versions = (f"self.{name}[o_]", "@_new[o_].row")
            old, new = (" and ".join([f"{v} is not None", *(f"{v}.{c} == new_.{c}" for c in key)]) for v in versions)
            # MariaDB skips the check of a NULL, but not that of a key which contains one.
            is_known = f"new_.{key[0]} is not None and " if len(key) == 1 else ""
            others = f"any(o_ != {row} and (({old}) or (@_new[o_] is not None and {new})) for o_ in self.{name}_id)"
            has_values = any((index.column,) == key for index in self.indexes)
            is_dead = f"any(k_ == new_.{key[0]} for k_ in @_dead_{key[0]})" if has_values else "@_has_dead"
            reasons += [is_known + others, is_dead]
        return self.make_uncertain(*reasons) if reasons else []

    def key_changes(self, key: tuple[str, ...]) -> ast.expr:
        """Return the condition that the statement removes the entry of `row_` from an index."""
        return self.expr("True" if self.query.op == "delete" else " or ".join(f"new_.{c} != row_.{c}" for c in key))

    def note_removal(self, row: str) -> list[ast.stmt]:
        """Emit the code that records the index entries that a write leaves for the purge."""
        name = self.table.name
        code = self.emit(f"self._{name}_dead.add({row})") if self.query.op == "delete" else []
        for key in self.changed_keys():
            # Entries that the transaction itself created stay locked, although no version of the row has them.
            note = self.make_uncertain(f"@_new[{row}] is not None") + self.emit(f"self._{name}_has_dead = True")
            code += self.fill(templates.run_if, CONDITION=self.key_changes(key), BODY=note)
        for index in self.changed_indexes():
            if index.has_key_locks:
                is_new = self.key_changes((index.column,))
                code += self.fill(innodb_templates.note_removed_value, COLUMN=index.column, IS_NEW=is_new)
        return code

    def write_row(self, content: str, title: list[str]) -> list[ast.stmt]:
        return self.note_removal("r_") + super().write_row(content, title)

    # -- waits and scans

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
        """Emit nothing, because the scan itself takes the row off the work list."""
        return []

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
        is_locked = self.splitter.isolation.locks_gaps and self.lookup is None
        return self.emit(f"self._{self.table.name}_gap_id[W].add(r_)") if is_locked else []

    def is_scanned(self) -> ast.expr:
        """Return the condition that the scan visits the current row."""
        if self.prefix:
            entry = innodb_templates.in_index
            tests = [self.scope.expression(entry, COLUMN=name, VALUE=value) for name, value in self.prefix.items()]
            return conjoin(tests, self.where)
        if self.lookup is None:
            return ast.Constant(True)
        column, test = self.lookup.index.column, self.lookup.comparison
        if column == "id":
            return test
        return self.scope.expression(innodb_templates.in_index, COLUMN=column, VALUE=test.comparators[0])

    def find_holder(self, *, writes: bool) -> list[ast.stmt]:
        """Emit the code that sets `holder_` to the client that blocks the scan at the current row, or to None."""
        if self.lookup is None or not self.lookup.index.has_key_locks:
            return self.fill(innodb_templates.find_holder, WRITES=writes)
        column, [value] = self.lookup.index.column, self.lookup.comparison.comparators
        by_key = self.fill(innodb_templates.find_key_holder, COLUMN=column, VALUE=value, WRITES=writes)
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
            CLAIM_ID=claim_id,
            PUT=self.fill(templates.insert_row),
            CLASH=self.check_unique(self.table.unique, undo + self.on_conflict("s_")),
            CHECK_PARENTS=self.check_parents(old=None),
            TITLE=self.insert_title(),
            RESULT=self.insert_result(),
        )
        if query.key is None:
            return self.fill(innodb_templates.insert_at_free_id, IN_SQL=self.emit_sql_hint(), WRITE=write)
        key = self.splitter.lower_locals(query.key)
        return self.fill(innodb_templates.insert_at_given_id, KEY=key, IN_SQL=self.emit_sql_hint(), WRITE=write)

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

    def changed_indexes(self) -> list[TableIndex]:
        """Return the indexes whose entries the statement may change."""
        return [index for index in self.indexes if self.query.op == "delete" or index.column in self.query.values]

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
