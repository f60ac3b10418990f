"""Repairs for database transactions: row locks, conditional updates and stricter isolation levels."""

from __future__ import annotations

import ast
import itertools
from collections.abc import Callable, Container, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.repair.conditional_update_edits import conditional_update_edits
from quorate.analyses.repair.edits import Edit, EditableMethod, build_edited_function
from quorate.analyses.repair.mutant_schema import MutantSchema
from quorate.analyses.repair.repair_target import RepairTarget
from quorate.analyses.repair.results import Mend, Tradeoff
from quorate.analyses.repair.source_patches import UnpatchableError, locate_edits, patch_files
from quorate.compiler.source import SourceCache
from quorate.data.errors import LoadError
from quorate.language.database.build import DeclaredDatabase
from quorate.language.database.declarations import Database, DatabaseTable, Transaction
from quorate.language.database.frontend.query_parser import QueryParser
from quorate.language.model import derive_model
from quorate.language.transform.errors import TransformError
from quorate.search.limits import Limits


@dataclass(frozen=True)
class TransactionRepair:
    """A candidate repair of a transaction. `member` is the class attribute that results from the `edits`."""

    edits: tuple[Edit, ...]
    member: Any
    tradeoff: Tradeoff


def repair_transactions(
    target: RepairTarget,
    cache_dir: Path | None,
    interrupted: Callable[[], bool],
    time_left: Callable[[], float],
    needed: Container[str],
) -> Iterator[tuple[Mend, ...]]:
    """Try the candidate repairs of each transaction, cheapest first. Yield `(repair,)` for each that is verified and
    can be patched, and `()` for the others. A conditional update must leave the `needed` actions reachable."""
    database = DeclaredDatabase(target.cls)
    for name, transaction in database.transactions.items():
        source = SourceCache().function(transaction.body)
        owner = next(owner for owner in target.cls.__mro__ if name in vars(owner))
        method = EditableMethod(owner, source)
        reader = QueryParser(source.path, database.tables, {})
        level = transaction.isolation or database.db.isolation
        solved = set[str]()
        for repair in itertools.chain(
            _lock_candidates(method, reader),
            _conditional_updates(method, database.tables),
            _isolation_candidates(method, transaction, database.db, level),
        ):
            # Propose no more locks and no stricter isolation than necessary.
            if time_left() <= 0 or (
                repair.tradeoff in solved and (len(repair.edits) > 1 or repair.tradeoff in ("misses", "fails"))
            ):
                continue
            variant = RepairTarget(derive_model(target.cls, {name: repair.member}), target.parameters, target.faults)
            try:
                with MutantSchema(variant, [], cache_dir, interrupted) as schema:
                    result = schema.check(0, Limits(max_time=time_left()))
            except LoadError:
                # For example, the edit uses a row that was read in a transaction that has ended.
                continue
            holds = result.failure is None and result.unknown is None
            if repair.tradeoff == "misses":
                # Reject a condition that is never true, because the update would change no row.
                holds &= all(taken or step not in needed for step, taken in result.steps)
            if holds:
                solved.add(repair.tradeoff)
            yield tuple(_to_patch(repair, {name: method}, result.states)) if holds else ()


def _to_patch(repair: TransactionRepair, methods: Mapping[str, EditableMethod], states: int) -> Iterator[Mend]:
    """Yield the candidate as a source patch, or nothing if it cannot be patched."""
    try:
        files, locations = patch_files(repair.edits, methods), locate_edits(repair.edits, methods)
    except UnpatchableError:
        return
    yield Mend(locations, files, states, edits=repair.edits, cost=repair.tradeoff)


def _lock_candidates(method: EditableMethod, reader: QueryParser) -> Iterator[TransactionRepair]:
    """Yield candidates that add `select_for_update()` to each SELECT separately, then to all of them."""
    edits = [method.edit(n, "instead", f"{ast.unparse(n)}.select_for_update()") for n in _tables_read(method, reader)]
    for subset in (*((edit,) for edit in edits), *([tuple(edits)] if len(edits) > 1 else [])):
        yield TransactionRepair(subset, build_edited_function(method, [(None, edit) for edit in subset]), "waits")


def _tables_read(method: EditableMethod, reader: QueryParser) -> Iterator[ast.expr]:
    """Yield the table expression of each query that reads without a lock."""
    seen = set[int]()
    for node in method.nodes:
        try:
            query = reader.parse(node) if isinstance(node, ast.Call) else None
        except TransformError:
            # The call is only a fragment of a query.
            continue
        if query is not None and query.is_read_only:
            inner: ast.AST = node
            while isinstance(inner, ast.Call):
                inner = inner.args[0] if isinstance(inner.func, ast.Name) else inner.func.value  # type: ignore[attr-defined]
            if isinstance(inner, ast.Attribute) and id(inner) not in seen:
                seen.add(id(inner))
                yield inner


def _conditional_updates(method: EditableMethod, tables: Mapping[str, DatabaseTable]) -> Iterator[TransactionRepair]:
    for edit in conditional_update_edits(method, tables):
        yield TransactionRepair((edit,), build_edited_function(method, [(None, edit)]), "misses")


def _isolation_candidates(
    method: EditableMethod, transaction: Transaction, database: Database, level: str
) -> Iterator[TransactionRepair]:
    """Yield a candidate for each isolation level that is stricter than `level`."""
    levels = list(database.levels)
    for stricter in levels[levels.index(level) + 1 :]:
        arguments = dict(transaction.arguments)
        changed = Transaction(transaction.body, arguments, stricter, transaction.fair, is_atomic=transaction.is_atomic)
        edit = Edit(method.name, 0, "fair", f'isolation="{stricter}"')
        # If the level takes its lock at BEGIN, as in SQLite, competing transactions wait instead of failing.
        yield TransactionRepair((edit,), changed, "waits" if database.levels[stricter].begins_locked else "fails")
