"""All steps of a method: those of its statements, each COMMIT, and Python in between that others notice."""

from __future__ import annotations

import ast
import textwrap

from quorate.language.database.live_locals import LearntLocal
from quorate.language.database.program_points import IDLE, CutStep, StepPlace
from quorate.language.database.query_parser import TableQuery
from quorate.language.database.split_transaction import MethodCutter
from quorate.language.database.statements.innodb import InnodbStatement
from quorate.language.database.statements.writer import StatementWriter
from quorate.language.transform.continuations import BlockLeft

LOST = """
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
"""
"""The connection breaks at a COMMIT: `done` says whether that came through."""


def steps_of(cutter: MethodCutter) -> list[CutStep]:
    """The steps that a method is cut into. Raises StatementMistake."""
    while True:
        try:
            return _cut(cutter)
        except LearntLocal:
            # a name outlives a statement, and is a variable from now on
            cutter.places.clear()
            cutter.turning.clear()


def _cut(cutter: MethodCutter) -> list[CutStep]:
    before, block = _beginning(cutter)
    before = [*_kept_arguments(cutter), *before]
    first = block.body[0] if block.body else None
    query = cutter.reader.query(first.value) if isinstance(first, ast.Expr | ast.Assign) else None
    steps, done, writer = list[CutStep](), set[str](), None
    if first is None or query is None:
        idle = f'require_(self._doing[W] == self._Place.{IDLE})\ntitle_(self, "{cutter.name}")'
        body = [*cutter.text(idle, cutter.tree), *before, *cutter.go(block, asked=False)]
        steps.append(CutStep(f"{cutter.name}_begin", cutter.extra, body, cutter.tree))
    else:
        place = cutter.place(block, query, first)
        cutter.first = first
        writer = _writer(cutter, place)
        done.add(place.label)
    while left := [place for place in cutter.places.values() if place.label not in done]:
        done |= {place.label for place in left}
        steps += [step for place in left for step in _steps(cutter, place)]
    if writer is not None:
        steps.insert(0, writer.step(before, comes_again=writer.place.label in cutter.reached))
    return steps


def _writer(cutter: MethodCutter, place: StepPlace) -> StatementWriter:
    """What writes the step of a statement in the database system that there is."""
    return (InnodbStatement if cutter.isolation.locks_looked_at else StatementWriter)(cutter, place)


def _beginning(cutter: MethodCutter) -> tuple[list[ast.stmt], BlockLeft]:
    """What comes before the first statement, and belongs to its step; and what is left."""
    before: list[ast.stmt] = []
    block = BlockLeft(tuple(cutter.body), "method", cutter.tree)
    if cutter.method.is_atomic:
        whole = ast.copy_location(ast.With([], cutter.body), cutter.tree)
        block = BlockLeft(tuple(cutter.body), "transaction", whole, BlockLeft((), "method", cutter.tree))
    while block.body:
        node, rest = block.body[0], block.after(1)
        match node:
            case ast.With():
                block, saved = cutter.enter(node, rest)
                before += saved
            case ast.Try():
                block = BlockLeft(tuple(node.body), "try", node, rest)
            case ast.While(ast.Constant(True)):
                block = BlockLeft(tuple(node.body), "while", node, rest)
            case _ if cutter.has_boundary(node):
                break
            case _:
                cutter.learn(node)
                before.append(cutter.lasting(node))
                block = rest
    return before, block


def _kept_arguments(cutter: MethodCutter) -> list[ast.stmt]:
    """The arguments of the method, which later steps read too."""
    given = (f"{cutter.variable(name)} = {name}" for name in cutter.extra)
    return [one for text in given for one in cutter.text(text, cutter.tree)]


def _steps(cutter: MethodCutter, place: StepPlace) -> list[CutStep]:
    """The steps at a place."""
    found = [_step(cutter, place)]
    if place.does == "commit" and cutter.loses_commits:
        here = cutter.text(f"{_here(place)}\n{LOST}", place.node)
        failed = cutter.fail(place.block.around, "lost", place.node)
        found.append(CutStep(f"{place.label}_lost", ("done",), [*here, *failed], place.node))
    return found


def _here(place: StepPlace) -> str:
    return f"require_(self._doing[W] == self._Place.{place.label})"


def _step(cutter: MethodCutter, place: StepPlace) -> CutStep:
    """What happens at a place."""
    if isinstance(place.does, TableQuery):
        return _writer(cutter, place).step(None, comes_again=True)
    here = cutter.text(_here(place), place.node)
    if place.does == "commit":
        assert place.block.around is not None
        parts = {"DONE": cutter.go(place.block.around, asked=True)}
        text = 'in_sql_(self, None, "COMMIT")\nself._commit(W)\nDONE'
        if cutter.isolation.is_serializable:
            parts["REFUSED"] = cutter.fail(place.block, "serialize", place.node)
            text = f"if self._is_refused(W):\n    REFUSED\nelse:\n{textwrap.indent(text, '    ')}"
        body = cutter.text(f'title_(self, "COMMIT")\n{text}', place.node, **parts)
        return CutStep(place.label, (), [*here, *body], place.node)
    if place.does == "turn":
        here += cutter.text('title_(self, "next turn")', place.node)
        return CutStep(place.label, (), [*here, *cutter.go(place.block, asked=False)], place.node)
    return CutStep(place.label, (), [*here, *cutter.go(place.block, asked=False)], place.node)
