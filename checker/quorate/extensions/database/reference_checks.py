"""The foreign key checks of PostgreSQL and SQLite, which run when a statement ends or, if deferred, at COMMIT.

A write queues a check, as PostgreSQL queues a trigger, and the checks run in that order. A row has one *slot* for each
of its foreign keys, and one, `id`, for its deletion if its table is referenced. `_TABLE_check_SLOT` holds each slot's
position in the queue of the client that has locked the row, or 0. `_checking` holds the clients that wait in a check.
"""

import ast
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from quorate.extensions.database import reference_check_templates as templates
from quorate.extensions.database.declarations import MAX_ROWS, DatabaseTable
from quorate.extensions.database.dialects.isolation import Isolation
from quorate.extensions.database.foreign_keys import ForeignKeys
from quorate.language.collections import Map, Set
from quorate.language.declarations import Declaration, Int
from quorate.language.transform.substitution import Part
from quorate.language.transform.templates import Template, TemplateScope

WaitEmitter = Callable[[str, str], list[ast.stmt]]
"""A function that emits a wait for the lock on a row, given the row's variable and its table."""


def queue_variables(
    references: ForeignKeys, client: Declaration, tables: Mapping[str, DatabaseTable], savepoints: Iterable[int]
) -> Iterator[tuple[str, Declaration]]:
    """Yield the names and declarations of the queue's state variables."""
    server: dict[str, Any] = {"durable": True, "hidden": True}
    slots = references.check_slots
    if slots:
        yield "_checking", Set(client, init=set(), **server)
    for suffix in ("check", *(f"check{number}" for number in savepoints)):
        for table, slot in slots:
            yield f"_{table}_{suffix}_{slot}", Map(tables[table].id, Int(0, MAX_ROWS * len(slots)), init=0, **server)


class CheckQueue:
    """The generator of the queue's helper methods and checks. It emits nothing if there are no slots."""

    def __init__(
        self, references: ForeignKeys, scope: TemplateScope, slots: list[tuple[str, str]] | None = None
    ) -> None:
        self.references, self.scope = references, scope
        self.slots = references.check_slots if slots is None else slots

    def per_slot(self, code: Template, **parts: Part) -> list[ast.stmt]:
        scopes = (self.scope.bind(TABLE=table, SLOT=slot) for table, slot in self.slots)
        return [node for scope in scopes for node in scope.statements(code, **parts)]

    def methods(self) -> Iterator[ast.FunctionDef]:
        """Yield the helper methods."""
        if self.slots:
            yield self.scope.function(templates.define_count, SLOTS=self.per_slot(templates.count))
            yield self.scope.function(templates.define_dequeue, SLOTS=self.per_slot(templates.dequeue))
        for table, slot in self.slots:
            yield self.scope.function(templates.define_enqueue, TABLE=table, SLOT=slot)

    def save(self, number: int) -> list[ast.stmt]:
        return self.per_slot(templates.save, SAVED=f"check{number}")

    def release(self, number: int) -> list[ast.stmt]:
        return self.per_slot(templates.clear, NAME=f"check{number}")

    def roll_back_to(self, number: int) -> list[ast.stmt]:
        """Emit the code that restores the queue at a savepoint. It must precede the release of row locks."""
        return self.per_slot(templates.restore, SAVED=f"check{number}") + self.release(number) + self._stop()

    def roll_back(self, savepoints: Iterable[int]) -> list[ast.stmt]:
        """Emit the code that empties the queue and its saved copies. It must precede the release of row locks."""
        saved = [node for number in savepoints for node in self.release(number)]
        return saved + self.per_slot(templates.clear, NAME="check") + self._stop()

    def _stop(self) -> list[ast.stmt]:
        return self.scope.statements(templates.stop_checking) if self.slots else []

    def run(self, isolation: Isolation, wait_for: WaitEmitter) -> list[ast.stmt]:
        """Emit the queued checks. The scope must bind W and the failures FOREIGN and SERIALIZE."""
        slots: list[ast.stmt] = []
        for table, slot in self.slots:
            check = self._check_children(table, isolation, wait_for) if slot == "id" else []
            for column, parent in self.references.parents(table):
                if column == slot:
                    check = self._check_parent(table, column, parent, isolation, wait_for)
            slots += self.scope.statements(templates.run_slot, TABLE=table, SLOT=slot, CHECK=check)
        size, *sizes = (self.scope.expression(templates.size, TABLE=table) for table, _ in self.slots)
        for other in sizes:
            size = ast.copy_location(ast.BinOp(size, ast.Add(), other), size)
        return self.scope.statements(templates.run, SIZE=size, SLOTS=slots)

    def _check_parent(
        self, child: str, column: str, parent: str, isolation: Isolation, wait_for: WaitEmitter
    ) -> list[ast.stmt]:
        scope = self.scope.bind(CHILD=child, COLUMN=column, PARENT=parent)
        changed = scope.statements(templates.parent_changed) if isolation.first_updater_wins else []
        return scope.statements(templates.check_parent, CHANGED=changed, WAIT=wait_for("p_", parent))

    def _check_children(self, parent: str, isolation: Isolation, wait_for: WaitEmitter) -> list[ast.stmt]:
        code: list[ast.stmt] = []
        for child, column in self.references.children(parent):
            scope = self.scope.bind(CHILD=child, COLUMN=column, PARENT=parent)
            code += scope.statements(
                templates.check_children,
                CHANGED=scope.statements(templates.child_changed) if isolation.first_updater_wins else [],
                WAIT=wait_for("c_", child),
            )
        return code
