"""Splitting of a transaction method into steps: one per SQL statement, COMMIT, and visible Python code between them."""

import ast
import dataclasses
from collections.abc import Iterator

from quorate.extensions.database.clients import DatabaseClients
from quorate.extensions.database.declarations import Database, DatabaseTable, Transaction
from quorate.extensions.database.frontend import templates
from quorate.extensions.database.frontend.helper_inlining import is_helper_return
from quorate.extensions.database.frontend.live_locals import TransactionMethod
from quorate.extensions.database.program_points import IDLE, ProgramPoint, StepOperation
from quorate.extensions.database.queries import ADVISORY_TABLE, TableQuery
from quorate.extensions.database.shared_locks import LockUsage
from quorate.language.transform.continuations import Continuation, live_names
from quorate.language.transform.generated_steps import UNCAUGHT
from quorate.language.transform.splitter import Jump, MethodSplitter, StepFragment
from quorate.language.transform.text_templates import parse_expr

FAILURES = {
    "unique": (("IntegrityError", "DatabaseError", "Exception"), "violates a unique constraint"),
    "foreign": (("IntegrityError", "DatabaseError", "Exception"), "violates a foreign key"),
    "locked": (("OperationalError", "DatabaseError", "Exception"), "the row is locked"),
    "deadlock": (("OperationalError", "DatabaseError", "Exception"), "deadlock"),
    "serialize": (("OperationalError", "DatabaseError", "Exception"), "could not serialize"),
    "busy": (("OperationalError", "DatabaseError", "Exception"), "database is locked"),
    "lost": (("OperationalError", "DatabaseError", "Exception"), "connection lost"),
    "unsaved": (("DatabaseError", "Exception"), "save() found no row"),
    "missing": (("DoesNotExist", "Exception"), "no row"),
}
"""For each way a statement can fail: the exception classes it matches (from Django and psycopg), and its trace text."""

CONSTRAINT_FAILURES = ("unique", "foreign")
"""The failures that can occur after a statement has already changed other rows."""


class TransactionSplitter(TransactionMethod, MethodSplitter):
    """A splitter for one transaction method. `statements/writer.py` generates the step of each SQL statement."""

    joins_branches = False

    def __init__(
        self,
        owner: type,
        name: str,
        method: Transaction,
        tables: dict[str, DatabaseTable],
        db: Database,
        clients: DatabaseClients,
    ) -> None:
        super().__init__(owner, name, method, tables, db, clients)
        self.points: dict[tuple[int, str], ProgramPoint] = {}
        self.entered_loops: list[ast.stmt] = []
        """The loops whose body the current step has already entered."""
        self.max_savepoint_depth = 0
        self.needs_undo = False
        """True if some statement may have to be rolled back without its transaction."""
        self.locks = LockUsage()
        """The optional locks that any method of the model takes."""
        self.sequences: set[str] = set()
        """The tables that record their used ids, so that an INSERT prefers a new one."""
        self.waits_for_several = False
        """True if some statement may wait for a lock that has several holders."""
        self.first_query: ast.stmt | None = None
        """The query that the method begins with, if any."""
        self.successor_labels: set[str] = set()
        """The labels of the steps that follow some other step."""
        self.has_queried = False
        """True if the current path through a step has executed an SQL statement."""

    # -- splitting

    def lower_rest(self, block: Continuation, *, has_queried: bool) -> list[ast.stmt]:
        """Emit `block` up to the next step. `has_queried` is True if this step already ran an SQL statement."""
        saved, self.has_queried = self.has_queried, has_queried
        statements = self.lower_step_from(block)
        self.has_queried = saved
        return statements

    def lower_statement(self, node: ast.stmt, block: Continuation) -> StepFragment:
        match node:
            case ast.Expr(value) | ast.Assign([ast.Name()], value) if (query := self.parser.parse(value)) is not None:
                return StepFragment(self.end_step(block, query, node), False)
            case ast.With():
                inner, prologue = self.enter_atomic(node, block.skip(1))
                return StepFragment(prologue + self.lower_step_from(inner), False)
            case ast.Try():
                return StepFragment(
                    self.lower_step_from(Continuation(tuple(node.body), "try", node, block.skip(1))), False
                )
            case ast.Raise():
                return StepFragment(self.emit_failure(block, self._raised_class(node, block), node), False)
        is_visible = _is_visible(node, self.self_name)
        if self.has_queried and is_visible:
            return StepFragment(self.end_step(block, "step", node), False)
        self.promote_annotated(node)
        return StepFragment([*map(self.lower_locals, self.add_titles(node) if is_visible else [node])], True)

    def lower_condition(self, test: ast.expr) -> ast.expr:
        translated: ast.expr = self.lower_locals(test)
        return translated

    def lower_loop_head(self, loop: Continuation) -> StepFragment:
        if loop.node in self.entered_loops:
            # An iteration without a query still ends the step, so that other clients can interleave.
            return StepFragment(self.end_step(dataclasses.replace(loop, body=()), "turn", loop.node), False)
        return super().lower_loop_head(loop)

    def lower_loop_body(self, body: Continuation) -> list[ast.stmt]:
        self.entered_loops.append(body.node)
        statements = super().lower_loop_body(body)
        self.entered_loops.pop()
        return statements

    def lower_jump(self, node: Jump, block: Continuation) -> list[ast.stmt]:
        """Emit a jump. The `return` of an inlined helper continues after the call."""
        if not is_helper_return(node):
            return super().lower_jump(node, block)
        statements: list[ast.stmt] = []
        while block.kind != "try" or block.node.handlers:
            cleanup = self.emit_block_exit(block, node)
            statements += cleanup.statements
            if not cleanup.falls_through:
                return statements
            assert block.outer is not None
            block = block.outer
        return statements + self.lower_step_from(block.outer)

    def emit_block_exit(self, block: Continuation, jump: Jump | None) -> StepFragment:
        """Release a savepoint, or end the step before the COMMIT of a transaction."""
        if block.kind != "transaction":
            return StepFragment(self.emit_savepoint("release", block) if block.kind == "savepoint" else [], True)
        outer = block.outer
        assert outer is not None
        if jump is None:
            return StepFragment(self.end_step(block, "commit", block.node), False)
        if isinstance(jump, ast.Return) and outer.outer is None and not outer.body:
            # A return at the end of the method shares the block's own COMMIT step.
            return StepFragment(self.end_step(dataclasses.replace(block, body=()), "commit", block.node), False)
        # The jump resumes after the COMMIT.
        rest = dataclasses.replace(outer, body=(jump,))
        return StepFragment(self.end_step(Continuation((), "transaction", block.node, rest), "commit", jump), False)

    def enter_atomic(self, node: ast.With, rest: Continuation) -> tuple[Continuation, list[ast.stmt]]:
        """Return the block of a transaction or nested savepoint, and the statements that open it."""
        if rest.transaction is None:
            return Continuation(tuple(node.body), "transaction", node, rest), []
        inner = Continuation(tuple(node.body), "savepoint", node, rest)
        self.max_savepoint_depth = max(self.max_savepoint_depth, inner.savepoint_depth)
        return inner, self.emit_savepoint("save", inner)

    def _raised_class(self, node: ast.Raise, block: Continuation) -> str:
        """Return the name of the class that `raise` throws. Raises TransformError if it is needed but unknown."""
        error = node.exc.func if isinstance(node.exc, ast.Call) else node.exc
        handlers = [
            handler
            for statement in self.body
            for handler in ast.walk(statement)
            if isinstance(handler, ast.ExceptHandler) and node in ast.walk(handler)
        ]
        for handler in reversed(handlers):
            if error is None or ast.unparse(error) == handler.name:
                error = handler.type if isinstance(handler.type, ast.Name | ast.Attribute) else None
                if _class_name(error) in ("Exception", "DatabaseError") and _has_handler(block):
                    hint = "catch one specific class, such as IntegrityError, before raising it again"
                    raise self.parser.error("Q706", "the class of this re-raised error is unknown", node, hint)
                break
        return _class_name(error)

    def emit_failure(self, block: Continuation | None, error: str, node: ast.stmt) -> list[ast.stmt]:
        """Emit the unwinding of an error: roll back the enclosing blocks until an `except` catches it."""
        assert block is not None
        bases = next((classes for classes, _ in FAILURES.values() if classes[0] == error), (error, "Exception"))
        raised, message = FAILURES.get(error, (bases, error))
        code = self.emit(f'title_(self, "→ {message}")', node)
        # After a database error, PostgreSQL rejects all statements until a rollback.
        is_aborted = error in FAILURES and error not in ("missing", "busy")
        # On these errors InnoDB rolls back the whole transaction, discarding its savepoints.
        ends_transaction = error in ("deadlock", "serialize") and self.isolation.locks_scans
        if is_aborted and block.transaction is None:
            code += self.emit("self._rollback(W)", node)
            is_aborted = False
        elif is_aborted and self.isolation.undoes_statements and not ends_transaction:
            if error in CONSTRAINT_FAILURES:
                code += self.emit("self._roll_back_to0(W)", node)
                self.needs_undo = True
            is_aborted = False
        while block is not None:
            if block.kind == "transaction":
                code += self.fill(templates.roll_back, node)
                is_aborted = False
            if block.kind == "savepoint" and not ends_transaction:
                code += self.emit_savepoint("roll_back_to", block)
                is_aborted = False
            if block.kind == "try":
                for handler in block.node.handlers:
                    if _catches(handler, raised):
                        rest = Continuation(tuple(handler.body), "branch", node, block.outer)
                        if is_aborted and not self._has_statements_left(rest):
                            # The server releases the locks at once, and the final COMMIT has nothing to commit.
                            code += self.emit("self._rollback(W)", node)
                        elif is_aborted:
                            hint = (
                                "use @autocommit and put the try around `with self.db.atomic():`; to continue the"
                                " transaction instead, put that with inside the try, which creates a savepoint"
                            )
                            problem = "the error aborts the transaction, so PostgreSQL rejects all later statements"
                            if ends_transaction:
                                problem = (
                                    f"{message}: the whole transaction is rolled back, so later code runs outside it"
                                )
                                hint = "put the try around the transaction, and retry it"
                            raise self.parser.error("Q708", problem, node, hint)
                        return code + self.lower_rest(rest, has_queried=True)
            block = block.outer
        marker = f"{UNCAUGHT}{self.name} {raised[0]} {message if error in FAILURES else ''}"
        return code + self.emit(repr(marker), node) + self.emit_method_exit()

    def _has_statements_left(self, block: Continuation) -> bool:
        """Return True if `block` may run an SQL statement before the end of its transaction."""
        code: list[ast.AST] = [*block.body]
        if block.kind in ("while", "try"):
            code += [block.node] if block.kind == "while" else block.node.handlers
        nodes = (node for part in code for node in ast.walk(part))
        if block.kind == "savepoint" or any(isinstance(node, ast.With) or self.is_query(node) for node in nodes):
            return True
        return block.kind != "transaction" and block.outer is not None and self._has_statements_left(block.outer)

    def is_query(self, node: ast.AST) -> bool:
        return isinstance(node, ast.Call) and not self.parser.is_queryset(node) and self.parser.parse(node) is not None

    def emit_savepoint(self, verb: str, block: Continuation) -> list[ast.stmt]:
        """Emit the `save`, `release` or `roll_back_to` operation for the savepoint of `block`."""
        depth = block.savepoint_depth
        helper = f"_{verb}{depth}"
        if verb == "roll_back_to" and self.isolation.locks_scans and self._precedes_queries(block):
            # For a savepoint at the very start, MySQL ends the InnoDB transaction and begins a new one.
            helper = "_rollback"
        sql = {"save": "SAVEPOINT", "release": "RELEASE SAVEPOINT", "roll_back_to": "ROLLBACK TO SAVEPOINT"}[verb]
        begin, text = (parse_expr(repr(text), block.node) for text in (self.begin_sql, f"{sql} s{depth}"))
        return self.fill(templates.savepoint, block.node, HELPER=helper, BEGIN=begin, SQL=text)

    def _precedes_queries(self, savepoint: Continuation) -> bool:
        """Return True if no query of the transaction can run before a savepoint."""
        transaction = savepoint.transaction
        assert transaction is not None
        nodes = [*_preorder(transaction.node)]
        earlier = nodes[: nodes.index(savepoint.node)]
        return not any(isinstance(node, ast.While) for node in nodes) and not any(map(self.is_query, earlier))

    # -- step boundaries

    def emit_method_exit(self) -> list[ast.stmt]:
        """Emit the end of the method: clear all locals and make the client idle."""
        return [*self.clear_dead(set()), *self.fill(templates.go_to, self.tree, LABEL=IDLE)]

    def end_step(self, block: Continuation, op: StepOperation, node: ast.stmt) -> list[ast.stmt]:
        """Emit the end of a step: clear dead locals and move the program counter to the point before `node`."""
        label = self.point_before(block, op, node).label
        self.successor_labels.add(label)
        live = live_names(block)
        if any(child is self.first_query for loop in block.loops for child in ast.walk(loop)):
            # The first step takes the method's arguments, so they stay live if a loop leads back to it.
            live |= {*self.extra_args}
        for name in sorted(live - self.locals.keys()):
            self.promote(name)
        return [*self.clear_dead(live), *self.fill(templates.go_to, node, LABEL=label)]

    def point_before(self, block: Continuation, op: StepOperation, node: ast.stmt) -> ProgramPoint:
        """Return the program point before a step, creating it with a unique label on first use."""
        key = id(node), op if isinstance(op, str) else "query"
        if key not in self.points:
            verb = op if isinstance(op, str) else sql_verb(op).lower().replace(" ", "_")
            taken = {point.label for point in self.points.values()}
            names = (f"{self.name}_{verb}{number or ''}" for number in (0, *range(2, 999)))
            self.points[key] = ProgramPoint(next(name for name in names if name not in taken), block, op, node)
        return self.points[key]

    def has_step_boundary(self, node: ast.stmt) -> bool:
        """Return True if a statement contains a query, a `with`, a `try`, a `while` or a jump."""
        boundaries = ast.With | ast.Try | ast.Return | ast.Raise | ast.While | ast.Break | ast.Continue
        return any(isinstance(child, boundaries) or self.is_query(child) for child in ast.walk(node))


def sql_verb(query: TableQuery) -> str:
    """Return the name of a statement for labels and traces, such as "INSERT" or "SELECT FOR UPDATE"."""
    if query.table == ADVISORY_TABLE:
        return "advisory lock"
    verb = {"create": "INSERT", "update": "UPDATE", "delete": "DELETE"}.get(query.op, "SELECT")
    return f"{verb} FOR UPDATE" if query.lock in ("wait", "nowait", "skip") and verb == "SELECT" else verb


def _preorder(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes of a tree in program order, which differs from line order if helpers are inlined."""
    yield node
    for child in ast.iter_child_nodes(node):
        yield from _preorder(child)


def _class_name(error: ast.expr | None) -> str:
    return "Exception" if error is None else ast.unparse(error).rpartition(".")[2]


def _has_handler(block: Continuation | None) -> bool:
    """Return True if `block` is inside a `try`."""
    return block is not None and (block.kind == "try" or _has_handler(block.outer))


def _catches(handler: ast.ExceptHandler, raised: tuple[str, ...]) -> bool:
    if handler.type is None:
        return True
    names = handler.type.elts if isinstance(handler.type, ast.Tuple) else [handler.type]
    return any(ast.unparse(name).rpartition(".")[2] in raised for name in names)


def _is_visible(node: ast.stmt, self_name: str) -> bool:
    """Return True if a Python statement may affect other clients, by writing to the model or by blocking."""
    for child in ast.walk(node):
        if isinstance(child, ast.Attribute | ast.Subscript) and isinstance(child.ctx, ast.Store | ast.Del):
            base: ast.expr = child
            while isinstance(base, ast.Attribute | ast.Subscript):
                base = base.value
            if isinstance(base, ast.Name) and base.id == self_name:
                return True
        if isinstance(child, ast.Call) and ast.unparse(child.func).startswith((f"{self_name}.", "require", "within")):
            return True
    return False
