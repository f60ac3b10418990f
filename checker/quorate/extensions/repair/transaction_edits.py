"""Model checking of the candidate repairs of database transactions."""

from collections.abc import Container, Iterator, Mapping
from pathlib import Path

from quorate.data.errors import LoadError
from quorate.extensions.repair.edits import EditableMethod
from quorate.extensions.repair.mutant_schema import MutantSchema
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend
from quorate.extensions.repair.source_patches import UnpatchableError, locate_edits, patch_files
from quorate.extensions.repair.transaction_candidates import (
    LAST_RESORT,
    TransactionRepair,
    find_sql_methods,
    transaction_candidates,
)
from quorate.host.deadline import Deadline
from quorate.language.model import derive_model
from quorate.search.limits import Limits


def repair_transactions(
    target: RepairTarget,
    cache_dir: Path | None,
    deadline: Deadline,
    needed: Container[str],
) -> Iterator[tuple[Mend, ...]]:
    """Try the candidate repairs of the transactions in order. Yield `(repair,)` for each that is verified and
    can be patched, and `()` for the others. A conditional update must leave the `needed` actions reachable."""
    methods = find_sql_methods(target)
    sources = {sql.method.name: sql.method for sql in methods}
    solved = set[str]()
    for repair in transaction_candidates(methods):
        if deadline.is_expired:
            return
        if repair.family in solved or (solved and repair.family == LAST_RESORT):
            continue
        try:
            variant = RepairTarget(derive_model(target.cls, repair.members), target.parameters, target.faults)
            with MutantSchema(variant, [], cache_dir, deadline) as schema:
                result = schema.check(0, Limits())
        except LoadError:
            # For example, the edit uses a row that was read in a transaction that has ended.
            continue
        holds = result.failure is None and result.unknown is None
        if repair.tradeoff == "misses":
            # Reject a condition that is never true, because the update would change no row.
            holds &= all(taken or step not in needed for step, taken in result.steps)
        patches = tuple(_to_patch(repair, sources, result.states)) if holds else ()
        if patches:
            solved.add(repair.family)
        yield patches


def _to_patch(repair: TransactionRepair, methods: Mapping[str, EditableMethod], states: int) -> Iterator[Mend]:
    """Yield the candidate as a source patch, or nothing if it cannot be patched."""
    try:
        files, locations = patch_files(repair.edits, methods), locate_edits(repair.edits, methods)
    except UnpatchableError:
        return
    yield Mend(locations, files, states, edits=repair.edits, cost=repair.tradeoff)
