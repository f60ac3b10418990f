"""The step of a statement where InnoDB is the database: it locks what it looks at, and sees it as it is now."""

from __future__ import annotations

import ast
import copy
from typing import Any

from quorate.language.database.innodb_indexes import condition_on, indexes_of
from quorate.language.database.program_points import StepPlace
from quorate.language.database.split_transaction import MethodCutter
from quorate.language.database.statements import innodb_templates
from quorate.language.database.statements.inserts import PUT
from quorate.language.database.statements.row_locks import CHANGED
from quorate.language.database.statements.writer import StatementWriter
from quorate.language.transform.text_templates import Part, expression, with_lines


class InnodbStatement(StatementWriter):
    """Writes the step of one statement."""

    def __init__(self, cutter: MethodCutter, place: StepPlace) -> None:
        super().__init__(cutter, place)
        self.indexes = indexes_of(self.table)
        self.asked = condition_on(self.parts["WHERE"], self.indexes)

    def has_snapshot(self) -> bool:
        """Only who neither writes nor locks sees a snapshot."""
        return self.cutter.isolation.has_snapshot and self.query.only_reads

    def matching(self) -> str:
        """Which rows are looked at is only known when that happens."""
        if self.query.only_reads or self.query.does == "create":
            return "pass"
        return "for r_ in self.TABLE_id:\n    self._TABLE_todo[W].add(r_)"

    @property
    def wait_for_holder(self) -> str:
        """Wait for whoever has been found to be in the way."""
        return innodb_templates.WAIT.replace("LABEL", self.place.label)

    def changed(self) -> str:
        """The answer to a row that has changed since the snapshot."""
        return CHANGED.replace("ROW", "r_") if self.cutter.isolation.refuses_changed else ""

    def waiting(self, *, writes: bool) -> str:
        """Wait for a row."""
        return innodb_templates.WAIT_FOR_ROW.replace("LABEL", self.place.label).replace("WRITES", str(writes))

    def one_by_one(self) -> list[ast.stmt]:
        """The rows that are there now, one after the other."""
        query, gaps = self.query, self.cutter.isolation.locks_gaps
        writes = query.lock != "share"
        wait = self.waiting(writes=writes)
        busy = {"nowait": "LOCKED", "skip": "pass"}.get(query.lock or "", wait)
        if not gaps and query.does == "update" and self.asked is None:
            busy = with_lines(innodb_templates.LAST_COMMITTED, BUSY=wait)
        lock = "self._TABLE_lock[r_] = W" if writes else "self._TABLE_share[r_].add(W)"
        holder = innodb_templates.HOLDER
        if self.asked is not None and self.asked.index.has_keys:
            holder = innodb_templates.HOLDER_OF_KEY.replace("COLUMN", self.asked.index.column)
        # a row that was found by a unique index stays locked, whatever else is asked of it
        keeps = gaps or (
            self.asked is not None
            and self.asked.index.is_unique
            and (self.asked.index.has_keys or query.does not in ("update", "delete"))
        )
        text = with_lines(
            innodb_templates.LOOK,
            HOLDER=holder.replace("WRITES", str(writes)),
            GAP="self._TABLE_gap_id[W].add(r_)" if gaps and self.asked is None else "",
            LOCK=lock if keeps else innodb_templates.WAITED.replace("LOCK", lock),
            LOCK_MATCH="pass" if keeps else lock,
            BUSY=busy,
            CHANGED=self.changed(),
            EFFECT=self.effect(),
        )
        parts: dict[str, Part] = dict(self.new_row()) if query.does == "update" else {}
        parts["ENTRY"] = ast.Constant(True)
        if self.asked is not None:
            column, compares = self.asked.index.column, self.asked.compares
            [value] = compares.comparators
            entry = innodb_templates.ENTRY.replace("TABLE", self.table.name).replace("COLUMN", column)
            parts["VALUE"] = value
            parts["ENTRY"] = compares if column == "id" else expression(entry, self.node, self.parts | {"VALUE": value})
            parts["IS_MEANT"] = ast.copy_location(
                ast.Compare(ast.copy_location(ast.Name("s_", ast.Load()), compares), compares.ops, [value]), compares
            )
            if gaps and self.asked.index.is_unique:
                text += innodb_templates.NO_ENTRY.replace("COLUMN", column)
            elif gaps:
                text = innodb_templates.ALL_ENTRIES.replace("COLUMN", column) + text
        return self.text(text, **parts)

    def effect(self) -> str:
        """What a statement does with a row that matches, and has locked."""
        if self.query.does == "delete":
            return "\n".join([self.of_indexes(innodb_templates.OLD_VALUE), self.orphans(), super().effect()])
        return super().effect()

    def new_values(self) -> dict[str, ast.expr]:
        """The new values of columns. MySQL sets one after the other, and the next one sees that."""
        done: dict[str, ast.expr] = {}
        for column, value in self.query.sets.items():
            done[column] = _SetBefore(done).visit(copy.deepcopy(value)) if self.query.does == "update" else value
        return done

    def insert(self) -> list[ast.stmt]:
        """An INSERT: its id and the gap around it are free, then the row is there, then all else is checked."""
        query = self.query
        wait = self.wait_for_holder
        replaces = query.on_conflict == "update"
        free = with_lines(
            innodb_templates.FREE.replace("WRITES", str(replaces)),
            WAIT=wait,
            WAIT_FOR_ROW=self.waiting(writes=replaces),
            LOCK="self._TABLE_lock[r_] = W" if replaces else "self._TABLE_share[r_].add(W)",
            CHANGED=self.changed(),
            TAKEN=self.taken("r_"),
        )
        result = "pass"
        if self.answer:
            result = f"{self.answer} = 1" if query.on_conflict else f"row_ = new_\n{self.answer} = {self.seen()}"
        back = ""
        if query.on_conflict:
            back, self.cutter.takes_back = innodb_templates.TAKE_BACK, True
        write = with_lines(
            innodb_templates.WRITE,
            FREE=free,
            PUT=PUT,
            CLASH=self.clash(self.table.unique, back + self.taken("s_")),
            REFERRING=self.referring(),
            TOLD=f"title_(self, {', '.join(['r_', *self.written()])})",
            RESULT=result,
        )
        text = with_lines(innodb_templates.BY_KEY if query.key is not None else innodb_templates.ANY_KEY, WRITE=write)
        key = {} if query.key is None else {"KEY": self.cutter.lasting(query.key)}
        return self.text(text, IN_SQL=self.in_sql(), **key, **self.new_row())

    def instead(self, row: str) -> str:
        """The row that is in the way is changed."""
        old = innodb_templates.OLD_VALUE.replace("IS_NEW", "new_.COLUMN != row_.COLUMN")
        return with_lines(
            innodb_templates.INSTEAD,
            WAIT_FOR_ROW=self.waiting(writes=True).replace("row=r_", f"row={row}"),
            OLD_VALUES=self.of_indexes(old),
            CLASH=self.clash(self.table.unique, "UNIQUE") if row == "r_" else "",
            REFERRING=self.referring(),
        )

    def is_new(self, column: str) -> str:
        """Does a row get another value?"""
        return f"new_.{column} != row_.{column}" if self.query.does == "update" else "True"

    def of_indexes(self, text: str) -> str:
        """A text about each index in which a row gets another place."""
        whole = self.query.does == "delete"
        return "".join(
            with_lines(text.replace("IS_NEW", self.is_new(index.column)), WAIT=self.wait_for_holder).replace(
                "COLUMN", index.column
            )
            for index in self.indexes
            if (whole or index.column in self.query.sets) and (index.has_keys or "key_holder" not in text)
        )

    def clash(self, unique: Any, taken: str) -> str:
        """Nobody keeps what is unique locked, or has it already."""
        return (self.of_indexes(innodb_templates.OLD_VALUE) if self.query.does == "update" else "") + super().clash(
            unique, taken
        )

    def clash_text(self, columns: tuple[str, ...]) -> str:
        """How a row is compared with others in what is unique."""
        [column, *others] = columns
        key = "" if others else innodb_templates.KEY_TAKEN.replace("COLUMN", column)
        return with_lines(with_lines(innodb_templates.CLASH, KEY=key), WAIT=self.wait_for_holder)

    def referring(self) -> str:
        """The rows that a new one refers to are there, and stay; and no new value is in a gap that is locked."""
        found = []
        changed = self.changed().replace("TABLE", "PARENT").replace("r_", "p_")
        for column, parent in self.cutter.references.parents(self.table.name):
            if column in self.query.sets:
                text = with_lines(
                    innodb_templates.REFERENCE.replace("IS_NEW", self.is_new(column)),
                    CHANGED=changed,
                    WAIT=self.wait_for_holder,
                )
                found.append(text.replace("PARENT", parent).replace("COLUMN", column))
        return "\n".join([*found, self.of_indexes(innodb_templates.FREE_VALUE)])

    def orphans(self) -> str:
        """Nothing refers to a row that is deleted."""
        text = with_lines(innodb_templates.ORPHANS, WAIT=self.wait_for_holder)
        children = self.cutter.references.children(self.table.name)
        return "\n".join(text.replace("CHILD", child).replace("COLUMN", column) for child, column in children)


class _SetBefore(ast.NodeTransformer):
    """Puts what columns have been set to in their place."""

    def __init__(self, done: dict[str, ast.expr]) -> None:
        self.done = dict(done)

    def visit_Attribute(self, node: ast.Attribute) -> ast.expr:
        match node:
            case ast.Attribute(ast.Name("row_"), column) if column in self.done:
                return self.done[column]
        return node
