"""The step of a statement: it begins where the method stands, looks at rows, and says what the client is told."""

from __future__ import annotations

import ast
from typing import Any

from quorate.language.database.dialects.serializable import READ
from quorate.language.database.dialects.sqlite import WRITER
from quorate.language.database.program_points import IDLE, CutStep
from quorate.language.database.split_transaction import verb_of
from quorate.language.database.statements.inserts import InsertStatement
from quorate.language.transform.text_templates import with_lines

MATCHING = """
for r_ in self.TABLE_id:
    row_ = self._TABLE_seen(W, r_)
    if row_ is not None and WHERE:
        EFFECT
"""


class StatementWriter(InsertStatement):
    """Writes the step of one statement of a method."""

    # -- the whole step

    def step(self, before: list[ast.stmt] | None, *, comes_again: bool) -> CutStep:
        """The step: it begins where the method stands, or goes on after a wait."""
        label, cutter = self.place.label, self.cutter
        begins = self.begin(before)
        body, places = self.body(), list[str]()
        if before is not None:
            places.append(f"self._doing[W] == self._Place.{IDLE}")
            begins = [*before, *begins] if not comes_again else [
                *self.text(f"if {places[0]}:\n    BEFORE", BEFORE=before), *begins
            ]  # fmt: skip
        if before is None or comes_again:
            places.append(f"self._doing[W] == self._Place.{label}")
        if self.waits:
            waiting = f"self._doing[W] == self._Place.{label}_waits"
            places.append(f"({waiting} and (self._waits[W] is None or self._is_deadlocked(W)))")
            begins = self.text(
                f"if not ({waiting}):\n    BEGINS\nelif self._waits[W] is not None:\n    DEADLOCK", BEGINS=begins
            )
        arguments = cutter.extra if before is not None else ()
        guards = f"require_({' or '.join(places)})"
        if len(places) > 1:
            kept = (f"{name} == {cutter.variable(name)}" for name in arguments)
            guards += "".join(f"\nrequire_({places[0]} or {one})" for one in kept)
        title = self.text(f'title_(self, "{verb_of(self.query)}")')
        whole = [*self.text(guards), *title, *begins, *body, *self.text("DONE")]
        return CutStep(label, arguments, whole, self.node)

    def begin(self, before: list[ast.stmt] | None) -> list[ast.stmt]:
        """What happens once, however long the statement waits later."""
        snapshot = "self._snapshot.add(W)" if self.has_snapshot() else "pass"
        # a row that is read anew says itself which it is
        is_known = not self.answer or self.target == self.query.row
        nothing = "pass" if is_known else f"{self.answer} = {self.cutter.nothing(self.target)}"
        noted = "pass" if self.needs_database else self.matching()
        read = READ if self.cutter.isolation.is_serializable and self.query.does != "create" else "pass"
        is_read = _id_condition(self.parts["WHERE"])
        sql = [] if self.query.does == "create" else self.in_sql()
        kept = "self._save0(W)" if self.takes_back else "pass"
        text = f"{snapshot}\n{nothing}\n{read}\n{noted}\n{kept}"
        return [*sql, *self.text(text, IS_READ=is_read or ast.Constant(True))]

    def has_snapshot(self) -> bool:
        """True if the statement sees a snapshot."""
        return self.cutter.isolation.has_snapshot and not self.needs_database

    def body(self) -> list[ast.stmt]:
        """What happens from there on."""
        first = []
        if self.needs_database:
            first = self.text(f"{WRITER.replace('LABEL', self.place.label)}\n{self.matching()}")
        if self.query.does == "create":
            return first + self.insert()
        found = self.read() if self.query.only_reads else self.one_by_one()
        return [*first, *found, *self.text(self.told())]

    def matching(self) -> str:
        """Note the rows that match, where they are taken one by one."""
        if self.query.only_reads or self.query.does == "create":
            return "pass"
        return MATCHING.replace("EFFECT", "self._TABLE_todo[W].add(r_)")

    def told(self) -> str:
        """What the client is told at the end, as far as no row has said so."""
        does = self.query.does
        if does in ("count", "exists", "len"):
            return f'title_(self, "→", {self.answer})' if self.answer else "pass"
        if does in ("update", "delete"):
            return 'if not found_:\n    title_(self, "→ no row")'
        missing = "MISSING" if does == "get" else 'title_(self, "→ nothing")'
        return f"if not found_:\n    {missing}"

    def read(self) -> list[ast.stmt]:
        """A SELECT without locks."""
        does = self.query.does
        if does in ("first", "get"):
            keep = f"{self.answer} = {self.seen()}" if self.answer else "pass"
            effect = f'{keep}\nfound_ = True\ntitle_(self, "→", {self.shown("row_")})\nbreak'
        else:
            kept = {"exists": f"{self.answer} = True\nbreak", "rows": self.kept_row()}
            effect = kept.get(does, f"{self.answer} += 1") if self.answer else "pass"
        return self.text(f"found_ = False\n{with_lines(MATCHING, EFFECT=effect)}")


def _id_condition(where: Any) -> ast.expr | None:
    """The part of a condition that names the one row that is meant, if there is one."""
    match where:
        case ast.BoolOp(ast.And(), parts):
            return next((found for part in parts if (found := _id_condition(part)) is not None), None)
        case ast.Compare(ast.Name("r_"), [ast.Eq()], _):
            return where
    return None
