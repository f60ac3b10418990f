"""What mends a transaction: to lock the rows that it reads, to ask again when it writes, or a stricter isolation."""

from __future__ import annotations

import ast
import itertools
from collections.abc import Callable, Container, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.repair.conditional_update_edits import asking_again
from quorate.analyses.repair.edits import Edit, MethodText, edited
from quorate.analyses.repair.mutant_schema import Switched
from quorate.analyses.repair.repair_target import Subject
from quorate.analyses.repair.results import Cost, Mend
from quorate.analyses.repair.source_patches import Unwritten, places, written
from quorate.compiler.source import Sources
from quorate.data.errors import LoadError
from quorate.language.database.build import DeclaredDatabase
from quorate.language.database.declarations import Database, DatabaseTable, Transaction
from quorate.language.database.query_parser import QueryReader
from quorate.language.model import version_of
from quorate.language.transform.errors import StatementMistake
from quorate.search.limits import Limits


@dataclass(frozen=True)
class SaferTransaction:
    """A transaction with some edits, and what it is in the class then. `cost` is as in `Mend`."""

    edits: tuple[Edit, ...]
    changed: Any
    cost: Cost


def mended_transactions(
    subject: Subject,
    folder: Path | None,
    interrupted: Callable[[], bool],
    left: Callable[[], float],
    needed: Container[str],
) -> Iterator[tuple[Mend, ...]]:
    """For each change of one transaction that is looked at, the cheapest first and while there is time `left`: itself,
    if it keeps every promise and can be written. The `needed` steps are taken while all goes well."""
    found = DeclaredDatabase(subject.cls)
    for name, transaction in found.transactions.items():
        source = Sources().function(transaction.body)
        owner = next(owner for owner in subject.cls.__mro__ if name in vars(owner))
        method = MethodText(owner, source)
        reader = QueryReader(source.path, found.tables, {})
        level = transaction.isolation or found.db.isolation
        done = set[str]()
        for one in itertools.chain(
            _with_locks(method, reader),
            _asking_again(method, found.tables),
            _stricter(method, transaction, found.db, level),
        ):
            # no more locks, and no stricter level, than it takes
            if left() <= 0 or (one.cost in done and (len(one.edits) > 1 or one.cost in ("misses", "fails"))):
                continue
            changed = Subject(version_of(subject.cls, {name: one.changed}), subject.parameters, subject.faults)
            try:
                with Switched(changed, [], folder, interrupted) as model:
                    judgement = model.judge(0, Limits(max_time=left()))
            except LoadError:
                # such as what a transaction has read that is over
                continue
            keeps_all = judgement.failure is None and judgement.unknown is None
            if one.cost == "misses":
                # a condition that is never true changes no row at all
                keeps_all &= all(taken or step not in needed for step, taken in judgement.steps)
            if keeps_all:
                done.add(one.cost)
            yield tuple(_written(one, {name: method}, judgement.states)) if keeps_all else ()


def _written(one: SaferTransaction, methods: Mapping[str, MethodText], states: int) -> Iterator[Mend]:
    """A change in the text that people wrote, if it can be written there."""
    try:
        files, where = written(one.edits, methods), places(one.edits, methods)
    except Unwritten:
        return
    yield Mend(where, files, states, edits=one.edits, cost=one.cost)


def _with_locks(method: MethodText, reader: QueryReader) -> Iterator[SaferTransaction]:
    """A lock for each SELECT by itself, then for all of them."""
    edits = [method.edit(node, "instead", f"{ast.unparse(node)}.select_for_update()") for node in _read(method, reader)]
    for some in (*((edit,) for edit in edits), *([tuple(edits)] if len(edits) > 1 else [])):
        yield SaferTransaction(some, edited(method, [(None, edit) for edit in some]), "waits")


def _read(method: MethodText, reader: QueryReader) -> Iterator[ast.expr]:
    """The tables that a method reads without a lock, where it names them."""
    seen = set[int]()
    for node in method.nodes:
        try:
            query = reader.query(node) if isinstance(node, ast.Call) else None
        except StatementMistake:
            # it is a part of a query
            continue
        if query is not None and query.only_reads:
            inner: ast.AST = node
            while isinstance(inner, ast.Call):
                inner = inner.args[0] if isinstance(inner.func, ast.Name) else inner.func.value  # type: ignore[attr-defined]
            if isinstance(inner, ast.Attribute) and id(inner) not in seen:
                seen.add(id(inner))
                yield inner


def _asking_again(method: MethodText, tables: Mapping[str, DatabaseTable]) -> Iterator[SaferTransaction]:
    """One condition more for a row that is written."""
    for edit in asking_again(method, tables):
        yield SaferTransaction((edit,), edited(method, [(None, edit)]), "misses")


def _stricter(method: MethodText, transaction: Transaction, system: Database, level: str) -> Iterator[SaferTransaction]:
    """The levels above its own."""
    levels = list(system.levels)
    for above in levels[levels.index(level) + 1 :]:
        arguments = dict(transaction.arguments)
        changed = Transaction(transaction.body, arguments, above, transaction.fair, is_atomic=transaction.is_atomic)
        edit = Edit(method.name, 0, "fair", f'isolation="{above}"')
        # an SQLite that is locked from the start is waited for
        yield SaferTransaction((edit,), changed, "waits" if system.levels[above].begins_locked else "fails")
