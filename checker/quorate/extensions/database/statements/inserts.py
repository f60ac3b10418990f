"""Code generation for INSERT, including ON CONFLICT DO NOTHING and DO UPDATE."""

import ast

from quorate.extensions.database.statements import templates
from quorate.extensions.database.statements.row_locks import LockingWriter
from quorate.language.transform.templates import Template


class InsertWriter(LockingWriter):
    def emit_insert(self) -> list[ast.stmt]:
        """Emit an INSERT with the given id, or else with the first free one."""
        query = self.query
        if query.on_conflict == "update" and query.key is None and len(self.table.unique) != 1:
            hint = "pass id=, or declare exactly one unique= constraint"
            raise self.splitter.parser.error("Q704", "the conflict target is ambiguous", self.node, hint)
        # ON CONFLICT DO UPDATE targets one constraint: the primary key, if an id is given.
        on_clash = None if query.on_conflict == "update" and query.key is not None else self.on_conflict("s_")
        write, insert = self.emit("new_ = NEW", NEW=self.new_row()), self.fill(templates.insert_row)
        if query.on_conflict and (on_clash is not None or not self.table.unique):
            write += self.check_unique(self.table.unique, on_clash) + insert
        else:
            # Reserve the id first, so that it stays taken while waiting on another constraint.
            todo = f"self._{self.table.name}_todo[W]"
            checks = self.index_row(self.table.unique, is_update=False)
            write += insert + self.emit(f"{todo}.add(r_)") + checks + self.emit(f"{todo}.discard(r_)")
        write += self.check_parents(old=None) + self.insert_title() + self.insert_result()
        if query.key is None:
            return self.insert_at_free_id(templates.insert_at_free_id, self.free_id_tests(), write)
        return self.fill(
            templates.insert_at_given_id,
            KEY=self.splitter.lower_locals(query.key),
            IS_UNINDEXED=self.is_unindexed("r_"),
            IN_SQL=self.emit_sql_hint(),
            WAIT=self.wait_for_lock("r_"),
            TAKEN=self.on_conflict("r_"),
            WRITE=write,
        )

    def insert_at_free_id(self, code: Template, tests: list[str], write: list[ast.stmt]) -> list[ast.stmt]:
        """Emit an INSERT at the first id `r_` that passes the `tests`.

        A table with a sequence repeats an id only if it has no new one. Pruning that step instead would hide runs.
        """
        name, is_free = self.table.name, " and ".join(tests)
        if name in self.splitter.sequences:
            has_new_id = f"any(r_ not in self._{name}_used and {is_free} for r_ in self.{name}_id)"
            is_free += f" and (r_ not in self._{name}_used or not {has_new_id})"
            write = self.emit(f"self._{name}_used.add(r_)") + write
        return self.fill(code, IS_FREE=self.expr(is_free), IN_SQL=self.emit_sql_hint(), WRITE=write)

    def free_id_tests(self) -> list[str]:
        """Return the tests of whether a new row may take the id `r_`.

        A sequence never repeats an id, so the id must not denote a deleted row in a snapshot that the INSERT affects.
        """
        name, isolation = self.table.name, self.splitter.isolation
        tests = [f"self.{name}[r_] is None", f"self._{name}_new[r_] is None"]
        if isolation.has_snapshot and name in self.splitter.locks.reinserted_tables:
            tests.append(f"self._{name}_seen(W, r_) is None")
            if isolation.is_serializable:
                tests.append(f"all(self._{name}_seen(v_, r_) is None for v_ in self._Client)")
        return tests

    def insert_title(self) -> list[ast.stmt]:
        return self.emit(f"title_(self, {', '.join(['id=r_', *self.write_title()])})")

    def insert_result(self) -> list[ast.stmt]:
        """Emit the code that stores the new row, or a count of 1 with ON CONFLICT, if the method uses the result."""
        if self.result and not self.query.on_conflict:
            return self.emit("row_ = new_") + self.store_result(self.result_row())
        return self.store_result("1")

    def sets_unique_column(self) -> bool:
        """Return True if a unique column is assigned. ON CONFLICT then locks exclusively, even for an equal value."""
        return any(column in self.query.values for key in self.table.unique for column in key)

    def merged_row(self) -> ast.expr:
        """Return an expression for the conflicting row, `found_`, with the assigned columns taken from `new_`."""
        fields = (f"{name}={'new_' if name in self.query.values else 'found_'}.{name}" for name in self.table.columns)
        return self.expr(f"self._{self.table.name}_row({', '.join(fields)})")

    def upsert(self, row: str) -> list[ast.stmt]:
        """Emit an update of the conflicting `row`."""
        is_referenced = self.splitter.references.is_referenced(self.table.name)
        is_strong = is_referenced and self.sets_unique_column()
        return self.fill(
            templates.upsert,
            ROW=row,
            WAIT=self.wait_for_lock(row),
            WAIT_FOR_SHARE=self.wait_for_shared(row, is_strong),
            NEW=self.new_row(),
            SET_STRENGTH=self.emit(f"self._{self.table.name}_strong[{row}] = True") if is_strong else [],
            MERGED=self.merged_row(),
            CLASH=(self.index_row(self.table.unique, is_update=True) if row == "r_" else [])
            + self.check_parents(row, "found_"),
            GONE={"is_gone": self.expr(f"self._{self.table.name}_strong[{row}]")} if is_referenced else {},
        )

    def on_conflict(self, row: str) -> list[ast.stmt]:
        """Emit the response to a conflict with `row`: fail, do nothing or update, depending on `on_conflict`."""
        if not self.query.on_conflict:
            return self.failures["unique"]
        # A conflict with a row version that is not in the snapshot is a serialization failure.
        code = self.check_unchanged(row)
        if self.query.on_conflict == "update":
            code += self.upsert(row) + (self.store_result("1") if self.result else [])
            code += self.emit(f'title_(self, "→ conflict: UPDATE", {", ".join([f"id={row}", *self.write_title()])})')
        else:
            code += self.emit(f'title_(self, "→ conflict with", id={row})')
        return code + self.done
