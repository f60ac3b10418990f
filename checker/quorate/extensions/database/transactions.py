"""The helper methods shared by all database steps: row visibility, COMMIT, ROLLBACK, savepoints, deadlock detection."""

import ast
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.extensions.database import innodb_locks, innodb_uncertainty, serializable, shared_locks
from quorate.extensions.database import transaction_templates as templates
from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.dialects import sqlite
from quorate.extensions.database.foreign_keys import ForeignKeys
from quorate.extensions.database.innodb_indexes import table_indexes
from quorate.extensions.database.queries import ADVISORY_TABLE
from quorate.extensions.database.reference_checks import CheckQueue
from quorate.extensions.database.unique_keys import UniqueIndexes
from quorate.language.transform.substitution import Part
from quorate.language.transform.templates import Template, TemplateScope


@dataclass(frozen=True)
class DatabaseTraits:
    """The features that the transactions of a model need in addition to rows and row locks."""

    has_snapshots: bool
    savepoints: Sequence[int]
    """The savepoint numbers in use. Savepoint 0 serves to roll back a single statement."""

    is_serializable: bool
    key_columns: serializable.KeyColumns
    has_one_writer: bool
    locks_scans: bool
    locks: shared_locks.LockUsage
    waits_for_several: bool
    sequences: set[str]

    def restored_locks(self, table: str, references: ForeignKeys) -> list[str]:
        """Return the suffixes of a table's lock variables that PostgreSQL's ROLLBACK TO SAVEPOINT restores."""
        if self.locks_scans or self.has_one_writer:
            return []
        return ["share", "strong"] * references.is_referenced(table) + ["readers"] * (table in self.locks.shared_tables)


def helper_methods(
    tables: Mapping[str, DatabaseTable], references: ForeignKeys, traits: DatabaseTraits, origin: ast.AST
) -> Iterator[ast.FunctionDef]:
    """Yield the helper methods that the steps call, attributed to `origin`.

    For a table `jobs`, `_jobs_now` returns the latest row version visible to a client, `_jobs_seen` the snapshot's.
    """
    writer = _HelperWriter(tables, references, traits, origin)
    if traits.is_serializable:
        yield from writer.conflicts.methods()
    yield from writer.checks.methods()
    for name in tables:
        yield from writer.table_methods(name)
    for number in traits.savepoints:
        yield from writer.savepoint_methods(number)
    yield writer.method("_commit", writer.commit() + writer.end_transaction())
    yield writer.method("_rollback", writer.rollback() + writer.end_transaction())
    if traits.locks.has_session_locks:
        yield writer.method("_end_waits", writer.end_waits())
        yield writer.method("_end_session", writer.table_scopes[ADVISORY_TABLE].statements(shared_locks.end_session))
    if traits.waits_for_several:
        yield writer.scope.function(shared_locks.define_must_deadlock)
    yield writer.scope.function(
        shared_locks.define_is_deadlocked if traits.waits_for_several else templates.define_is_deadlocked
    )


class _HelperWriter:
    def __init__(
        self, tables: Mapping[str, DatabaseTable], references: ForeignKeys, traits: DatabaseTraits, origin: ast.AST
    ) -> None:
        self.tables, self.references, self.traits = tables, references, traits
        self.scope = TemplateScope(origin)
        self.conflicts = serializable.ConflictTracking(origin, tables, traits.key_columns)
        self.checks = CheckQueue(references, self.scope)
        self.indexes = UniqueIndexes(tables, traits.locks, traits.savepoints)
        self.table_scopes = {name: self.scope.bind(TABLE=name) for name in tables}

    def method(self, name: str, body: list[ast.stmt]) -> ast.FunctionDef:
        return self.scope.function(templates.define_method, NAME=name, BODY=body)

    def per_table(self, code: Template, **parts: Part) -> list[ast.stmt]:
        return [node for table in self.table_scopes.values() for node in table.statements(code, **parts)]

    def table_methods(self, name: str) -> Iterator[ast.FunctionDef]:
        table = self.table_scopes[name]
        seen = templates.snapshot_version if self.traits.has_snapshots else templates.latest_version
        for view, version in (("now", templates.latest_version), ("seen", seen)):
            yield table.function(templates.define_read, VIEW=view, COMMITTED=table.expression(version))
        if self.traits.locks_scans:
            yield from innodb_locks.lock_methods(table, table_indexes(self.tables[name]))
            yield from innodb_uncertainty.methods(table, self.tables[name])

    def savepoint_methods(self, number: int) -> Iterator[ast.FunctionDef]:
        saved = f"saved{number}"
        save = self.per_restored_lock(number, shared_locks.save_shared, shared_locks.save_strength)
        save += self.indexes.save(self.scope, number)
        yield self.method(
            f"_save{number}", self.per_table(templates.savepoint, SAVED=saved) + save + self.checks.save(number)
        )
        forget = self.forget_locks(number) + self.checks.release(number) + self.indexes.release(self.scope, number)
        yield self.method(f"_release{number}", self.per_table(templates.release_savepoint, SAVED=saved) + forget)
        code = self.per_restored_lock(number, shared_locks.restore_shared, shared_locks.restore_strength)
        code += self.forget_locks(number) + self.checks.roll_back_to(number)
        code += self.indexes.roll_back_to(self.scope, number) + self.indexes.cancel_write(self.scope)
        code += self.per_table(sqlite.note_undone_writes) if self.traits.has_one_writer else []
        for table in self.table_scopes.values():
            if self.traits.locks_scans:
                code += table.statements(innodb_locks.clear_inserts)
            unlock = table.statements(innodb_locks.unlock_new if self.traits.locks_scans else templates.unlock)
            code += table.statements(templates.rollback_to, SAVED=saved, UNLOCK=unlock)
        yield self.method(f"_roll_back_to{number}", code + self.end_waits())

    def per_restored_lock(self, number: int, for_shared: Template, for_strength: Template) -> list[ast.stmt]:
        """Emit a template for each lock variable that the savepoint `number` restores."""
        code: list[ast.stmt] = []
        for name, table in self.table_scopes.items():
            for held in self.traits.restored_locks(name, self.references):
                scope = table.bind(HELD=held, SAVED=f"saved{number}")
                code += scope.statements(for_strength if held == "strong" else for_shared)
        return code

    def forget_locks(self, number: int) -> list[ast.stmt]:
        return self.per_restored_lock(number, shared_locks.forget_shared, shared_locks.forget_strength)

    def end_waits(self) -> list[ast.stmt]:
        return self.scope.statements(shared_locks.end_waits if self.traits.waits_for_several else templates.end_waits)

    def commit(self) -> list[ast.stmt]:
        traits = self.traits
        code = self.conflicts.before_commit() if traits.is_serializable else []
        code += self.scope.statements(sqlite.commit_undone_writes) if traits.has_one_writer else []
        drop = templates.drop_pending_without_snapshot if traits.has_snapshots else templates.drop_pending
        for name, table in self.table_scopes.items():
            before = table.statements(sqlite.outdate_snapshots) if traits.has_one_writer else []
            if traits.has_snapshots:
                is_referenced = self.references.is_referenced(name)
                before += table.statements(
                    templates.keep_referenced_version if is_referenced else templates.keep_version
                )
            before += table.statements(templates.retire_id) if name in traits.sequences else []
            drop_pending = [] if traits.locks_scans else table.statements(drop)
            code += table.statements(templates.commit, BEFORE_WRITE=before, DROP_PENDING=drop_pending)
        return code

    def rollback(self) -> list[ast.stmt]:
        code = [node for number in self.traits.savepoints for node in self.forget_locks(number)]
        code += self.checks.roll_back(self.traits.savepoints) + self.indexes.cancel_write(self.scope)
        for table in self.table_scopes.values():
            for number in self.traits.savepoints:
                code += table.statements(templates.release_savepoint, SAVED=f"saved{number}")
            if self.traits.locks_scans:
                code += table.statements(innodb_locks.clear_inserts)
            code += table.statements(templates.rollback)
        return code

    def end_transaction(self) -> list[ast.stmt]:
        """Emit the cleanup that follows both COMMIT and ROLLBACK."""
        traits, code = self.traits, self.indexes.end_transaction(self.scope)
        for name, table in self.table_scopes.items():
            if traits.has_snapshots:
                code += table.statements(templates.drop_versions)
            if self.references.is_referenced(name):
                code += table.statements(templates.release_shares)
            if name in traits.locks.shared_tables:
                code += table.statements(shared_locks.release_readers)
            if traits.locks_scans:
                code += innodb_locks.emit_lock_release(table, table_indexes(self.tables[name]))
                code += innodb_uncertainty.emit_release(table, self.tables[name])
        if traits.waits_for_several and traits.locks_scans:
            code += self.scope.statements(shared_locks.pass_on_waits)
        code += self.end_waits()
        if traits.has_snapshots:
            code += self.scope.statements(templates.drop_snapshot)
        if traits.has_one_writer:
            code += self.scope.statements(sqlite.release_write_lock)
        if traits.is_serializable:
            code += self.conflicts.end_transaction()
        return code
