"""The helper methods shared by all database steps: row visibility, COMMIT, ROLLBACK, savepoints, deadlock detection."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.language.database import innodb_locks
from quorate.language.database import transaction_templates as templates
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.dialects import serializable, sqlite
from quorate.language.database.foreign_keys import ForeignKeys
from quorate.language.database.innodb_indexes import table_indexes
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


def helper_methods(
    tables: Mapping[str, DatabaseTable], references: ForeignKeys, traits: DatabaseTraits, origin: ast.AST
) -> Iterator[ast.FunctionDef]:
    """Yield the helper methods that the steps call, attributed to `origin`.

    For a table `jobs`, `_jobs_now` returns the latest row version visible to a client, `_jobs_seen` the snapshot's.
    """
    writer = _HelperWriter(tables, references, traits, origin)
    if traits.is_serializable:
        yield from writer.conflicts.methods()
    for name in tables:
        yield from writer.table_methods(name)
    for number in traits.savepoints:
        yield from writer.savepoint_methods(number)
    yield writer.method("_commit", writer.commit() + writer.end_transaction())
    yield writer.method("_rollback", writer.rollback() + writer.end_transaction())
    yield writer.scope.function(templates.define_is_deadlocked)


class _HelperWriter:
    def __init__(
        self, tables: Mapping[str, DatabaseTable], references: ForeignKeys, traits: DatabaseTraits, origin: ast.AST
    ) -> None:
        self.tables, self.references, self.traits = tables, references, traits
        self.scope = TemplateScope(origin)
        self.conflicts = serializable.ConflictTracking(origin, tables, traits.key_columns)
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

    def savepoint_methods(self, number: int) -> Iterator[ast.FunctionDef]:
        saved = f"saved{number}"
        yield self.method(f"_save{number}", self.per_table(templates.savepoint, SAVED=saved))
        yield self.method(f"_release{number}", self.per_table(templates.release_savepoint, SAVED=saved))
        code: list[ast.stmt] = []
        for table in self.table_scopes.values():
            if self.traits.locks_scans:
                code += table.statements(innodb_locks.clear_inserts)
            unlock = table.statements(innodb_locks.unlock_new if self.traits.locks_scans else templates.unlock)
            code += table.statements(templates.rollback_to, SAVED=saved, UNLOCK=unlock)
        yield self.method(f"_roll_back_to{number}", code + self.scope.statements(templates.end_waits))

    def commit(self) -> list[ast.stmt]:
        traits = self.traits
        code = self.conflicts.before_commit() if traits.is_serializable else []
        drop = templates.drop_pending_without_snapshot if traits.has_snapshots else templates.drop_pending
        for name, table in self.table_scopes.items():
            before = table.statements(sqlite.outdate_snapshots) if traits.has_one_writer else []
            if traits.has_snapshots:
                is_referenced = self.references.is_referenced(name)
                before += table.statements(
                    templates.keep_referenced_version if is_referenced else templates.keep_version
                )
            drop_pending = [] if traits.locks_scans else table.statements(drop)
            code += table.statements(templates.commit, BEFORE_WRITE=before, DROP_PENDING=drop_pending)
        return code

    def rollback(self) -> list[ast.stmt]:
        code: list[ast.stmt] = []
        for table in self.table_scopes.values():
            for number in self.traits.savepoints:
                code += table.statements(templates.release_savepoint, SAVED=f"saved{number}")
            if self.traits.locks_scans:
                code += table.statements(innodb_locks.clear_inserts)
            code += table.statements(templates.rollback)
        return code

    def end_transaction(self) -> list[ast.stmt]:
        """Emit the cleanup that follows both COMMIT and ROLLBACK."""
        traits, code = self.traits, list[ast.stmt]()
        for name, table in self.table_scopes.items():
            if traits.has_snapshots:
                code += table.statements(templates.drop_versions)
            if self.references.is_referenced(name):
                code += table.statements(templates.release_shares)
            if traits.locks_scans:
                code += innodb_locks.emit_lock_release(table, table_indexes(self.tables[name]))
        code += self.scope.statements(templates.end_waits)
        if traits.has_snapshots:
            code += self.scope.statements(templates.drop_snapshot)
        if traits.has_one_writer:
            code += self.scope.statements(sqlite.release_write_lock)
        if traits.is_serializable:
            code += self.conflicts.end_transaction()
        return code
