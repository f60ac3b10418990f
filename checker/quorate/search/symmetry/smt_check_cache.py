"""Rechecking of suspected asymmetries with z3, with the answers cached on disk."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from quorate.compiler import ir
from quorate.host.deadline import Deadline, WorkLimit, WorkLimitExceeded
from quorate.language.types import NodeType
from quorate.search.symmetry.static_check import Asymmetries, ModelPart
from quorate.smt.cache_key import solver_cache_entry

QUERY_SECONDS = 2.0
"""z3's time limit for one query."""


def recheck_asymmetries(
    system: ir.System, cache_dir: Path | None, suspects: Asymmetries, deadline: Deadline
) -> Asymmetries:
    """Return, for each node type, the first suspected action or property that z3 cannot prove symmetric, if any. Raises
    if the deadline expires; a retry gets the earlier answers from the cache."""
    remaining: Asymmetries = {}
    for node, parts in suspects.items():
        culprit = next((part for part in parts if not _is_symmetric(system, cache_dir, part, node, deadline)), None)
        remaining[node] = {} if culprit is None else {culprit: parts[culprit]}
    return remaining


def drop_provable_asymmetries(
    system: ir.System, cache_dir: Path | None, suspects: Asymmetries, steps: int, interrupted: Callable[[], bool]
) -> tuple[Asymmetries, bool]:
    """Return each node type's suspects from the first that z3 does not prove symmetric, within `steps` of work in all,
    and whether z3 ran out of steps.

    The attempt is cached as a whole. Reusing single answers would save work, and so change the outcome.
    """
    question = [(node, list(parts)) for node, parts in suspects.items()]
    entry = solver_cache_entry(cache_dir, "early symmetry", steps, question, system.variables, system.sites)
    if (stored := entry.read_json()) is not None:
        counts, is_cut_short = stored
    else:
        from quorate.search.symmetry.smt_check import prove_symmetric

        work = WorkLimit(steps, interrupted)
        counts = [0] * len(question)
        is_cut_short = True
        with suppress(WorkLimitExceeded):
            for number, (node, parts) in enumerate(question):
                for part in parts:
                    if not prove_symmetric(_restricted_to(system, part), part, node, QUERY_SECONDS, work):
                        break
                    counts[number] += 1
            is_cut_short = False
        entry.write_json([counts, is_cut_short])
    remaining = {node: dict(list(suspects[node].items())[count:]) for node, count in zip(suspects, counts, strict=True)}
    return remaining, is_cut_short


def _is_symmetric(
    system: ir.System, cache_dir: Path | None, part: ModelPart, node: NodeType, deadline: Deadline
) -> bool:
    """Return True if z3 proves an action or property symmetric in a node type. Answers are cached on disk."""
    entry = solver_cache_entry(cache_dir, "symmetry", part, node, system.variables, system.sites)
    proved: bool | None = entry.read_json()
    if proved is None:
        # Imported lazily because z3 is slow to load.
        from quorate.search.symmetry.smt_check import prove_symmetric

        proved = prove_symmetric(_restricted_to(system, part), part, node, QUERY_SECONDS, deadline)
        entry.write_json(proved)
    return proved


def _restricted_to(system: ir.System, part: ModelPart) -> ir.System:
    """Return a system with only the data in the cache key, so that the answer cannot depend on anything else."""
    actions = (part,) if isinstance(part, ir.ActionIR) else ()
    return ir.System("", system.variables, actions, (), (), system.sites)
