# ruff: noqa: N803
"""Generation of all steps of a transaction method: SQL statements, COMMITs, and visible Python code between them."""

import ast
from typing import Any, Literal

from quorate.extensions.database import serializable_templates, shared_locks
from quorate.extensions.database.frontend.live_locals import LocalPromoted
from quorate.extensions.database.frontend.split_transaction import TransactionSplitter
from quorate.extensions.database.program_points import IDLE, ProgramPoint, TransactionStep
from quorate.extensions.database.queries import ADVISORY_TABLE, TableQuery
from quorate.extensions.database.reference_checks import CheckQueue
from quorate.extensions.database.statements import templates
from quorate.extensions.database.statements.innodb_variants import InnodbStepsWriter
from quorate.extensions.database.statements.writer import StatementWriter
from quorate.extensions.database.step_globals import in_sql_, require_, title_
from quorate.language.transform.continuations import Continuation
from quorate.language.transform.templates import Block, TemplateScope, template
from quorate.language.transform.text_templates import parse_expr


@template
def commit(self: Any, W: Any, DONE: Block) -> None:
    """Commit the transaction and continue after it."""
    in_sql_(self, None, "COMMIT")
    self._commit(W)
    DONE()


@template
def checked_commit(self: Any, W: Any, IS_VICTIM: Any, DEADLOCK: Block, CHECKS: Block, DONE: Block) -> None:
    """Start or resume a COMMIT with deferred checks. A client that resumes while blocked is a deadlock victim."""
    require_(
        self._doing[W] == self._Place.LABEL
        or (self._doing[W] == self._Place.LABEL_waits and (self._waits[W] is None or IS_VICTIM))
    )
    title_(self, "COMMIT")
    if self._doing[W] == self._Place.LABEL:
        in_sql_(self, None, "COMMIT")
    elif self._waits[W] is not None:
        DEADLOCK()
    CHECKS()
    DONE()


@template
def check_before_lost_commit(self: Any, W: Any, done: Any, CHECKS: Block) -> None:
    """Allow a lost COMMIT to take effect only if its deferred checks pass."""
    require_(
        self._doing[W] == self._Place.LABEL or (self._doing[W] == self._Place.LABEL_waits and self._waits[W] is None)
    )
    if done:
        CHECKS()


@template
def lost_commit(self: Any, W: Any, done: Any) -> None:
    """Break the connection during COMMIT. `done` chooses whether the commit took effect."""
    require_(self._lost < self._may_be_lost)
    self._lost += 1
    if done:
        title_(self, "COMMIT is done")
        in_sql_(self, None, "COMMIT")
        self._commit(W)
    else:
        title_(self, "COMMIT is not done")
        in_sql_(self, None, "ROLLBACK")
        self._rollback(W)


def generate_steps(splitter: TransactionSplitter) -> list[TransactionStep]:
    """Return the steps of a method, restarting whenever a local is promoted. Raises TransformError if invalid."""
    while True:
        try:
            return _try_split(splitter)
        except LocalPromoted:
            # The code generated so far does not use the new state variable.
            splitter.points.clear()
            splitter.entered_loops.clear()


def _try_split(splitter: TransactionSplitter) -> list[TransactionStep]:
    prologue, block = _split_prologue(splitter)
    prologue = [*_save_arguments(splitter), *prologue]
    first = block.body[0] if block.body else None
    query = splitter.parser.parse(first.value) if isinstance(first, ast.Expr | ast.Assign) else None
    steps, done, writer = list[TransactionStep](), set[str](), None
    if first is None or query is None:
        body = splitter.emit(f"require_(self._doing[W] == self._Place.{IDLE})", splitter.tree)
        body += splitter.emit(f'title_(self, "{splitter.name}")', splitter.tree)
        body += [*prologue, *splitter.lower_rest(block, has_queried=False)]
        steps.append(TransactionStep(f"{splitter.name}_begin", splitter.extra_args, body, splitter.tree, role="start"))
    else:
        point = splitter.point_before(block, query, first)
        splitter.first_query = first
        writer = _make_writer(splitter, point)
        done.add(point.label)
    while pending := [point for point in splitter.points.values() if point.label not in done]:
        done |= {point.label for point in pending}
        steps += [step for point in pending for step in _steps_at(splitter, point)]
    if writer is not None:
        has_predecessor = writer.point.label in splitter.successor_labels
        steps[:0] = writer.build_steps(prologue, has_predecessor=has_predecessor)
        if has_predecessor or writer.can_wait:
            steps[1:1] = _possible_aborts(splitter, writer.point)
        steps += _possible_deadlocks(splitter, writer.point)
    return steps


def _make_writer(splitter: TransactionSplitter, point: ProgramPoint) -> StatementWriter:
    return (InnodbStepsWriter if splitter.isolation.locks_scans else StatementWriter)(splitter, point)


def _split_prologue(splitter: TransactionSplitter) -> tuple[list[ast.stmt], Continuation]:
    """Return the code before the first query, which joins that query's step, and the continuation after this code."""
    prologue: list[ast.stmt] = []
    block = Continuation(tuple(splitter.body), "method", splitter.tree)
    if splitter.method.is_atomic:
        atomic = ast.copy_location(ast.With([], splitter.body), splitter.tree)
        block = Continuation(tuple(splitter.body), "transaction", atomic, Continuation((), "method", splitter.tree))
    while block.body:
        node, rest = block.body[0], block.skip(1)
        match node:
            case ast.With():
                block, opening = splitter.enter_atomic(node, rest)
                prologue += opening
            case ast.Try():
                block = Continuation(tuple(node.body), "try", node, rest)
            case ast.While(ast.Constant(True)):
                block = Continuation(tuple(node.body), "while", node, rest)
            case _ if splitter.has_step_boundary(node):
                break
            case _:
                splitter.promote_annotated(node)
                prologue.append(splitter.lower_locals(node))
                block = rest
    return prologue, block


def _save_arguments(splitter: TransactionSplitter) -> list[ast.stmt]:
    """Emit the statements that store the method's arguments in state variables for later steps."""
    sources = {f"{splitter.state_var(name)} = V": parse_expr(name, splitter.tree) for name in splitter.extra_args}
    return [stmt for source, value in sources.items() for stmt in splitter.emit(source, splitter.tree, V=value)]


def _steps_at(splitter: TransactionSplitter, point: ProgramPoint) -> list[TransactionStep]:
    """Return the step at a program point, plus its variants: possible aborts and a lost COMMIT."""
    steps = [*_normal_steps(splitter, point), *_possible_aborts(splitter, point), *_possible_deadlocks(splitter, point)]
    if point.op == "commit" and splitter.loses_commits:
        body = splitter.emit(_pc_guard(point), point.node)
        if _defers_checks(splitter):
            scope, impossible = _scope(splitter, point), splitter.emit("require_(False)", point.node)
            queue = CheckQueue(splitter.references, scope.bind(FOREIGN=impossible, SERIALIZE=impossible))
            checks = queue.run(splitter.isolation, lambda *_: impossible)
            body = scope.statements(check_before_lost_commit, LABEL=point.label, CHECKS=checks)
        if splitter.isolation.is_serializable:
            body += splitter.emit("require_(not (done and self._must_abort(W)))", point.node)
        body += _scope(splitter, point).statements(lost_commit)
        if splitter.locks.has_session_locks:
            body += splitter.emit("self._end_session(W)", point.node)
        failure = splitter.emit_failure(point.block.outer, "lost", point.node)
        steps.append(
            TransactionStep(f"{point.label}_lost", ("done",), [*body, *failure], point.node, role="lost commit")
        )
    return steps


def _possible_aborts(splitter: TransactionSplitter, point: ProgramPoint) -> list[TransactionStep]:
    """Return the step in which a statement or COMMIT fails under some query plans, or in a race with a commit."""
    at, causes = f"self._doing[W] == self._Place.{point.label}", list[str]()
    if splitter.isolation.is_serializable:
        causes.append(f"(({at} or ({at}_waits and self._waits[W] is None)) and W in self._may_abort)")
    if isinstance(point.op, TableQuery) and point.op.table != ADVISORY_TABLE:
        writer = _make_writer(splitter, point)
        if point.block.transaction is None and not writer.can_wait:
            causes.clear()
        if races := writer.race_condition():
            causes.append(f"({at} and {races})")
        if not causes:
            return []
        abort = writer.emit_possible_abort()
    elif point.op == "commit" and causes:
        abort = splitter.emit('title_(self, "COMMIT (possible abort)")', point.node)
        abort += splitter.emit_failure(point.block, "serialize", point.node)
    else:
        return []
    body = splitter.emit(f"require_({' or '.join(causes)})", point.node) + abort
    return [TransactionStep(f"{point.label}_aborted", (), body, point.node, server_choice="abort", role=_role(point))]


def _possible_deadlocks(splitter: TransactionSplitter, point: ProgramPoint) -> list[TransactionStep]:
    """Return the step that aborts a blocked client for a deadlock that the server may also detect later, or never."""
    if not splitter.locks.has_several_holders:
        return []
    if isinstance(point.op, TableQuery) and (writer := _make_writer(splitter, point)).can_wait:
        verb = writer.heading()
    elif point.op == "commit" and _defers_checks(splitter):
        verb = "COMMIT"
    else:
        return []
    body = _scope(splitter, point).statements(shared_locks.require_may_deadlock, LABEL=point.label)
    body += splitter.emit(f'title_(self, "{verb} (possible deadlock)")', point.node)
    body += splitter.emit_failure(point.block, "deadlock", point.node)
    return [
        TransactionStep(f"{point.label}_deadlocked", (), body, point.node, server_choice="deadlock", role=_role(point))
    ]


def _role(point: ProgramPoint) -> Literal["commit", "statement"]:
    return "commit" if point.op == "commit" else "statement"


def _scope(splitter: TransactionSplitter, point: ProgramPoint) -> TemplateScope:
    return TemplateScope(point.node, splitter.base_parts)


def _pc_guard(point: ProgramPoint) -> str:
    return f"require_(self._doing[W] == self._Place.{point.label})"


def _defers_checks(splitter: TransactionSplitter) -> bool:
    return splitter.references.is_deferred and bool(splitter.references.check_slots)


def _checked_commit(splitter: TransactionSplitter, point: ProgramPoint) -> list[ast.stmt]:
    """Emit a COMMIT that first runs the deferred foreign key checks, and so may wait or fail."""
    assert point.block.outer is not None
    isolation = splitter.isolation
    errors = ["foreign", *["deadlock"] * (not isolation.has_one_writer), *["serialize"] * isolation.first_updater_wins]
    failures = {error.upper(): splitter.emit_failure(point.block, error, point.node) for error in errors}
    scope = _scope(splitter, point).bind(LABEL=point.label, DEADLOCK=[]).bind(**failures)

    def wait_for(row: str, table: str) -> list[ast.stmt]:
        holder = f"self._{table}_lock[{row}]"
        title = f'title_(self, "waits for", {splitter.clients.title_source(holder)}, "on {table}", id={row})'
        client = parse_expr(holder, point.node, splitter.base_parts)
        return scope.statements(templates.wait, HOLDER=client, TITLE=splitter.emit(title, point.node))

    done = splitter.emit("self._commit(W)", point.node) + splitter.lower_rest(point.block.outer, has_queried=True)
    if isolation.is_serializable:
        done = scope.statements(serializable_templates.commit_or_abort, DONE=done)
    checks = CheckQueue(splitter.references, scope).run(isolation, wait_for)
    is_victim = parse_expr(splitter.locks.victim_test, point.node, splitter.base_parts)
    return scope.statements(checked_commit, IS_VICTIM=is_victim, CHECKS=checks, DONE=done)


def _normal_steps(splitter: TransactionSplitter, point: ProgramPoint) -> list[TransactionStep]:
    if isinstance(point.op, TableQuery):
        return _make_writer(splitter, point).build_steps(None, has_predecessor=True)
    guard = splitter.emit(_pc_guard(point), point.node)
    if point.op == "commit" and _defers_checks(splitter):
        return [TransactionStep(point.label, (), _checked_commit(splitter, point), point.node, role="commit")]
    if point.op == "commit":
        assert point.block.outer is not None
        scope = _scope(splitter, point)
        body = scope.statements(commit, DONE=splitter.lower_rest(point.block.outer, has_queried=True))
        if splitter.isolation.is_serializable:
            failure = splitter.emit_failure(point.block, "serialize", point.node)
            body = scope.statements(serializable_templates.commit_or_abort, SERIALIZE=failure, DONE=body)
        guard += splitter.emit('title_(self, "COMMIT")', point.node)
        return [TransactionStep(point.label, (), [*guard, *body], point.node, role="commit")]
    if point.op == "turn":
        guard += splitter.emit('title_(self, "next turn")', point.node)
    return [
        TransactionStep(point.label, (), [*guard, *splitter.lower_rest(point.block, has_queried=False)], point.node)
    ]
