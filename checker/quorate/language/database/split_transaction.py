"""A method as steps: each statement is one, so is COMMIT, and so is Python in between that others notice."""

from __future__ import annotations

import ast
import dataclasses

from quorate.language.database.clients import Clients
from quorate.language.database.declarations import Database, DatabaseTable, Transaction
from quorate.language.database.live_locals import TransactionMethod
from quorate.language.database.program_points import Does, StepPlace
from quorate.language.database.query_parser import ADVISORY, TableQuery
from quorate.language.transform.continuations import BlockLeft, names_after
from quorate.language.transform.splitter import Fragment, Jump, MethodSplitter

FAILURES = {
    "unique": (("IntegrityError", "DatabaseError", "Exception"), "violates a unique constraint"),
    "foreign": (("IntegrityError", "DatabaseError", "Exception"), "violates a foreign key"),
    "locked": (("OperationalError", "DatabaseError", "Exception"), "the row is locked"),
    "deadlock": (("OperationalError", "DatabaseError", "Exception"), "deadlock"),
    "serialize": (("OperationalError", "DatabaseError", "Exception"), "could not serialize"),
    "busy": (("OperationalError", "DatabaseError", "Exception"), "database is locked"),
    "lost": (("OperationalError", "DatabaseError", "Exception"), "connection lost"),
    "missing": (("DoesNotExist", "Exception"), "no row"),
}
"""How a statement may fail: the names of what it raises, from Django and psycopg, and what is said of it."""

CHECKED_LATE = ("unique", "foreign")
"""The failures of a statement that may have changed other rows before."""


class MethodCutter(TransactionMethod, MethodSplitter):
    """Cuts one method into steps. What a statement does is up to `statements/writer.py`."""

    rejoins = False

    def __init__(
        self,
        owner: type,
        name: str,
        method: Transaction,
        tables: dict[str, DatabaseTable],
        db: Database,
        clients: Clients,
    ) -> None:
        """Raises StatementMistake for other arguments than the decorator names."""
        super().__init__(owner, name, method, tables, db, clients)
        self.places: dict[tuple[int, str], StepPlace] = {}
        self.turning: list[ast.stmt] = []
        """The loops that go round in this step."""
        self.savepoints = 0
        """The most that stand inside of each other."""
        self.takes_back = False
        """Whether a statement may have to be taken back alone."""
        self.first: ast.stmt | None = None
        """The statement that the method begins with."""
        self.reached: set[str] = set()
        """The steps that another one leads to."""
        self.asked = False
        """Whether the current path through a step has run a statement of the database."""

    # -- splitting

    def go(self, block: BlockLeft, *, asked: bool) -> list[ast.stmt]:
        """All that comes next, up to the next step. `asked` says that this step has asked the database already."""
        before, self.asked = self.asked, asked
        statements = self.continuation(block)
        self.asked = before
        return statements

    def statement(self, node: ast.stmt, block: BlockLeft) -> Fragment:
        match node:
            case ast.Expr(value) | ast.Assign([ast.Name()], value) if (query := self.reader.query(value)) is not None:
                return Fragment(self.move(block, query, node), False)
            case ast.With():
                inner, saved = self.enter(node, block.after(1))
                return Fragment(saved + self.continuation(inner), False)
            case ast.Try():
                return Fragment(self.continuation(BlockLeft(tuple(node.body), "try", node, block.after(1))), False)
            case ast.Raise():
                return Fragment(self.fail(block, _raised(node), node), False)
        is_noticed = _is_noticed(node, self.me)
        if self.asked and is_noticed:
            return Fragment(self.move(block, "step", node), False)
        self.learn(node)
        return Fragment([*map(self.lasting, self.told(node) if is_noticed else [node])], True)

    def condition(self, test: ast.expr) -> ast.expr:
        translated: ast.expr = self.lasting(test)
        return translated

    def loop_head(self, loop: BlockLeft) -> Fragment:
        if loop.node in self.turning:
            # others may come between two turns without a statement
            return Fragment(self.move(dataclasses.replace(loop, body=()), "turn", loop.node), False)
        return super().loop_head(loop)

    def loop_body(self, body: BlockLeft) -> list[ast.stmt]:
        self.turning.append(body.node)
        statements = super().loop_body(body)
        self.turning.pop()
        return statements

    def leave(self, block: BlockLeft, jump: Jump | None) -> Fragment:
        """Release a savepoint, or end the step before the COMMIT of a transaction."""
        if block.kind != "transaction":
            return Fragment(self.savepoint("release", block) if block.kind == "savepoint" else [], True)
        around = block.around
        assert around is not None
        if jump is None:
            return Fragment(self.move(block, "commit", block.node), False)
        if isinstance(jump, ast.Return) and around.around is None and not around.body:
            # the same COMMIT as at the end
            return Fragment(self.move(dataclasses.replace(block, body=()), "commit", block.node), False)
        # the jump goes on after the COMMIT
        rest = dataclasses.replace(around, body=(jump,))
        return Fragment(self.move(BlockLeft((), "transaction", block.node, rest), "commit", jump), False)

    def enter(self, node: ast.With, rest: BlockLeft) -> tuple[BlockLeft, list[ast.stmt]]:
        """The block of a transaction, or of a savepoint inside of one, and what is done where it begins."""
        if rest.transaction is None:
            return BlockLeft(tuple(node.body), "transaction", node, rest), []
        inner = BlockLeft(tuple(node.body), "savepoint", node, rest)
        self.savepoints = max(self.savepoints, inner.savepoints)
        return inner, self.savepoint("save", inner)

    def fail(self, block: BlockLeft | None, error: str, node: ast.stmt) -> list[ast.stmt]:
        """An error leaves the blocks: a transaction is rolled back, an `except` goes on."""
        assert block is not None
        raised, words = FAILURES.get(error, ((error, "Exception"), error))
        found = self.text(f'title_(self, "→ {words}")', node)
        # PostgreSQL refuses all that follows an error of its own, until it is rolled back
        is_broken = error in FAILURES and error not in ("missing", "busy")
        # InnoDB ends the whole transaction then, and no savepoint is left
        is_over = error in ("deadlock", "serialize") and self.isolation.locks_looked_at
        if is_broken and block.transaction is None:
            found += self.text("self._rollback(W)", node)
            is_broken = False
        elif is_broken and self.isolation.undoes_statements and not is_over:
            if error in CHECKED_LATE:
                found += self.text("self._roll_back_to0(W)", node)
                self.takes_back = True
            is_broken = False
        while block is not None:
            if block.kind == "transaction":
                found += self.text('self._rollback(W)\ntitle_(self, "ROLLBACK")\nin_sql_(self, None, "ROLLBACK")', node)
                is_broken = False
            if block.kind == "savepoint" and not is_over:
                found += self.savepoint("roll_back_to", block)
                is_broken = False
            if block.kind == "try":
                for handler in block.node.handlers:
                    if _catches(handler, raised):
                        if is_broken:
                            cure = "put the statement alone into `with self.db.atomic():`, which is a savepoint"
                            what = "the error has broken the transaction: PostgreSQL refuses all that follows"
                            if is_over:
                                what = f"{words}: the whole transaction is over, and what follows is outside of it"
                                cure = "put the try around the transaction, and begin it again"
                            raise self.reader.mistake("Q708", what, node, cure)
                        return found + self.go(BlockLeft(tuple(handler.body), "branch", node, block.around), asked=True)
            block = block.around
        return found + self.finish()

    def savepoint(self, verb: str, block: BlockLeft) -> list[ast.stmt]:
        """`save`, `release` or `roll_back_to` the savepoint that a block is."""
        number = block.savepoints
        does = f"_{verb}{number}"
        if verb == "roll_back_to" and self.isolation.locks_looked_at and self._begins(block):
            # a savepoint at the very beginning: MySQL ends the transaction in InnoDB, and begins a new one
            does = "_rollback"
        words = {"save": "SAVEPOINT", "release": "RELEASE SAVEPOINT", "roll_back_to": "ROLLBACK TO SAVEPOINT"}[verb]
        text = f'self.{does}(W)\nin_sql_(self, {self.begins!r}, "{words} s{number}")'
        return self.text(text, block.node)

    def _begins(self, savepoint: BlockLeft) -> bool:
        """True if a transaction has asked for nothing before a savepoint."""
        whole = savepoint.transaction
        assert whole is not None
        first = savepoint.node.lineno
        return not any(
            isinstance(one, ast.While) or (one.lineno < first and self.reader.query(one) is not None)
            for one in ast.walk(whole.node)
            if isinstance(one, ast.While | ast.Call)
        )

    # -- from step to step

    def finish(self) -> list[ast.stmt]:
        """The method is over."""
        return [*self.forget(set()), *self.text("self._doing[W] = self._Place.idle\nreturn", self.tree)]

    def move(self, block: BlockLeft, does: Does, node: ast.stmt) -> list[ast.stmt]:
        """The step is over, and the method stands before the next one."""
        label = self.place(block, does, node).label
        self.reached.add(label)
        needed = names_after(block)
        if any(one is self.first for loop in block.loops for one in ast.walk(loop)):
            # the first step has the arguments of the method, also when a loop leads back to it
            needed |= {*self.extra}
        for name in sorted(needed - self.locals.keys()):
            self.keep(name)
        return [*self.forget(needed), *self.text(f"self._doing[W] = self._Place.{label}\nreturn", node)]

    def place(self, block: BlockLeft, does: Does, node: ast.stmt) -> StepPlace:
        """The place before a step."""
        key = id(node), does if isinstance(does, str) else "query"
        if key not in self.places:
            verb = does if isinstance(does, str) else verb_of(does).lower().replace(" ", "_")
            taken = {place.label for place in self.places.values()}
            names = (f"{self.name}_{verb}{number or ''}" for number in (0, *range(2, 999)))
            self.places[key] = StepPlace(next(name for name in names if name not in taken), block, does, node)
        return self.places[key]

    def has_boundary(self, node: ast.stmt) -> bool:
        """True if a statement has another one in it, or leads elsewhere."""
        leads = ast.With | ast.Try | ast.Return | ast.Raise | ast.While | ast.Break | ast.Continue
        return any(
            isinstance(one, leads) or (isinstance(one, ast.Call) and self.reader.query(one) is not None)
            for one in ast.walk(node)
        )


def verb_of(query: TableQuery) -> str:
    """What SQL calls a statement."""
    if query.table == ADVISORY:
        return "advisory lock"
    verb = {"create": "INSERT", "update": "UPDATE", "delete": "DELETE"}.get(query.does, "SELECT")
    return f"{verb} FOR UPDATE" if query.lock in ("wait", "nowait", "skip") and verb == "SELECT" else verb


def _raised(node: ast.Raise) -> str:
    """The name of what is raised."""
    error = node.exc.func if isinstance(node.exc, ast.Call) else node.exc
    return "Exception" if error is None else ast.unparse(error).rpartition(".")[2]


def _catches(handler: ast.ExceptHandler, raised: tuple[str, ...]) -> bool:
    if handler.type is None:
        return True
    names = handler.type.elts if isinstance(handler.type, ast.Tuple) else [handler.type]
    return any(ast.unparse(name).rpartition(".")[2] in raised for name in names)


def _is_noticed(node: ast.stmt, me: str) -> bool:
    """True if others may notice Python between two statements: it writes to the model, or waits for something."""
    for part in ast.walk(node):
        if isinstance(part, ast.Attribute | ast.Subscript) and isinstance(part.ctx, ast.Store):
            base: ast.expr = part
            while isinstance(base, ast.Attribute | ast.Subscript):
                base = base.value
            if isinstance(base, ast.Name) and base.id == me:
                return True
        if isinstance(part, ast.Call) and ast.unparse(part.func).startswith((f"{me}.", "require", "within")):
            return True
    return False
