"""Candidate repairs of transactions: locks, transaction boundaries, conditional updates and isolation levels."""

import itertools
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.mutation.methods import find_methods
from quorate.extensions.database.build import DeclaredDatabase
from quorate.extensions.database.declarations import Transaction
from quorate.extensions.database.frontend.helper_inlining import runs_statements
from quorate.extensions.repair import lock_edits
from quorate.extensions.repair.atomic_block_edits import move_into_transaction
from quorate.extensions.repair.conditional_update_edits import conditional_update_edits
from quorate.extensions.repair.edits import Edit, EditableMethod, build_edited_function
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Tradeoff
from quorate.extensions.repair.sql_method import SqlMethod
from quorate.language.inspection.referenced_names import names_used_by_actions

LAST_RESORT = "dropped lock"
"""The family that is tried only while no other has a repair: a lock may protect something that no property states."""


@dataclass(frozen=True)
class TransactionRepair:
    """A candidate repair. `members` are the class attributes that result from the `edits`. Candidates of one `family`
    are alternatives, smallest first, so only the first that works is proposed."""

    edits: tuple[Edit, ...]
    members: dict[str, Any]
    tradeoff: Tradeoff
    family: str


def find_sql_methods(target: RepairTarget) -> list[SqlMethod]:
    """Return the transactions and the helpers that run SQL statements, without overridden definitions."""
    model, database = target.cls, DeclaredDatabase(target.cls)
    methods = [
        EditableMethod(owner, source)
        for owner, name, source in find_methods(model, names_used_by_actions(model) - target.property_helpers)
        if owner is next(base for base in model.__mro__ if name in vars(base)) and Path(source.path).is_file()
        if name in database.transactions
        or (name not in target.names_used_by_properties and runs_statements(model, source.code, database.tables))
    ]
    names = frozenset(method.name for method in methods)
    return [SqlMethod(method, database, names) for method in methods]


def transaction_candidates(methods: Sequence[SqlMethod]) -> Iterator[TransactionRepair]:
    """Yield the candidates in order of preference. Within a family, edits of one method precede edits of several."""
    by_name = {sql.method.name: sql.method for sql in methods}
    seen = set[tuple[Edit, ...]]()
    for family, tradeoff, changes in _body_changes(methods):
        for edits in changes:
            if edits and edits not in seen:
                seen.add(edits)
                members = {
                    name: build_edited_function(by_name[name], [(None, edit) for edit in edits if edit.method == name])
                    for name in {edit.method for edit in edits}
                }
                yield TransactionRepair(edits, members, tradeoff, family)
    # An override without a decorator inherits its level, which other subclasses share.
    transactions = [sql for sql in methods if sql.transaction is not None and sql.method.source.tree.decorator_list]
    for group in [[sql] for sql in transactions] + [transactions] * (len(transactions) > 1):
        yield from _isolation_candidates(group)


def _body_changes(methods: Sequence[SqlMethod]) -> Iterator[tuple[str, Tradeoff, Iterable[tuple[Edit, ...]]]]:
    """Yield each family of changes to method bodies, with its tradeoff."""

    def alone_then_together(edits: Iterable[Iterable[Edit]]) -> Iterator[tuple[Edit, ...]]:
        """Yield each edit alone, then all edits of each method, then all edits."""
        groups = [tuple(group) for group in edits]
        everything = tuple(itertools.chain(*groups))
        yield from (*zip(everything), *groups, everything)

    def alone(edits: Iterable[Iterable[Edit]]) -> Iterator[tuple[Edit, ...]]:
        return zip(itertools.chain.from_iterable(edits))

    yield "row lock", "waits", alone_then_together(map(lock_edits.add_row_locks, methods))
    yield "lock mode", "waits", alone(map(lock_edits.strengthen_locks, methods))
    yield "lock order", "waits", alone(map(lock_edits.reorder_locks, methods))
    yield "lock order", "waits", alone_then_together(map(lock_edits.lock_rows_in_order, methods))
    yield "condition", "misses", alone(map(conditional_update_edits, methods))
    for lock in (False, True):
        yield "boundary", "lasts longer", alone(move_into_transaction(sql, lock=lock) for sql in methods)
    for key in lock_edits.advisory_keys(methods):
        yield "advisory lock", "waits", alone_then_together(lock_edits.add_advisory_lock(sql, key) for sql in methods)
    yield "weaker lock", "locks less", alone(map(lock_edits.weaken_locks, methods))
    yield LAST_RESORT, "locks less", alone(map(lock_edits.drop_locks, methods))


def _isolation_candidates(group: Sequence[SqlMethod]) -> Iterator[TransactionRepair]:
    """Yield a candidate for each isolation level, which raises every weaker transaction of `group` to that level."""
    database = group[0].database.db
    levels = list(database.levels)
    for rank, level in enumerate(levels):
        members = {
            sql.method.name: Transaction(old.body, dict(old.arguments), level, old.fair, is_atomic=old.is_atomic)
            for sql in group
            if (old := sql.transaction) is not None and levels.index(old.isolation or database.isolation) < rank
        }
        if len(members) >= min(2, len(group)):
            edits = tuple(Edit(name, 0, "fair", f'isolation="{level}"') for name in members)
            # If the level takes its lock at BEGIN, as in SQLite, competing transactions wait instead of failing.
            tradeoff: Tradeoff = "waits" if database.levels[level].begins_locked else "fails"
            yield TransactionRepair(edits, members, tradeoff, "isolation")
