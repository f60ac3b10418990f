"""The indexes that an InnoDB statement uses, and the upkeep of the state in `innodb_uncertainty.py`."""

import ast
import functools

from quorate.extensions.database.conditions import conjoin
from quorate.extensions.database.frontend.split_transaction import TransactionSplitter
from quorate.extensions.database.innodb_indexes import (
    TableIndex,
    find_composite_prefix,
    find_index_lookup,
    index_plans,
    secondary_keys,
    table_indexes,
)
from quorate.extensions.database.program_points import ProgramPoint
from quorate.extensions.database.statements import innodb_templates, templates
from quorate.extensions.database.statements.writer import StatementWriter
from quorate.language.transform.templates import TemplateScope


class InnodbBaseWriter(StatementWriter):
    """Code generation for the conditions under which the locks of a statement are uncertain."""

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
            parts["ENTRY"] = InnodbBaseWriter.is_scanned(self)
            reasons += ["@_has_dead", is_inserting, f"any(ENTRY and @_in_the_way(W, r_, True) is not None {ids})"]
        elif self.splitter.isolation.locks_gaps:
            parts["ENTRY"] = InnodbBaseWriter.is_scanned(self)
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
            if has_values and self.splitter.isolation.locks_gaps:
                # A search that finds a unique key may also lock the gap below it.
                reasons.append(f"any(v_ != W and len(@_keys_{key[0]}[v_]) > 0 for v_ in self._Client)")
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

    def changed_indexes(self) -> list[TableIndex]:
        """Return the indexes whose entries the statement may change."""
        return [index for index in self.indexes if self.query.op == "delete" or index.column in self.query.values]
