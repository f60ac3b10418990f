"""Rechecking of suspected asymmetries with z3, with the answers cached on disk."""

from collections.abc import Callable
from contextlib import suppress
from itertools import compress
from pathlib import Path

from quorate.compiler import ir
from quorate.host.deadline import Deadline, DeadlineExceeded, WorkLimit, WorkLimitExceeded
from quorate.language.types import NodeType
from quorate.search.symmetry.static_check import Asymmetries, ModelPart
from quorate.smt.cache_key import solver_cache_entry

QUERY_SECONDS = 2.0
"""z3's time limit for one query."""


def recheck_asymmetries(
    system: ir.System, cache_dir: Path | None, suspects: Asymmetries, deadline: Deadline
) -> Asymmetries:
    """Return the suspects that z3 cannot prove symmetric. Raises if the deadline expires before each node type is
    decided; a retry gets the earlier answers from the cache."""
    remaining = {node: dict(parts) for node, parts in suspects.items()}
    _drop_symmetric(remaining, lambda part, node: _is_symmetric(system, cache_dir, part, node, deadline))
    return remaining


def drop_provable_asymmetries(
    system: ir.System, cache_dir: Path | None, suspects: Asymmetries, steps: int, interrupted: Callable[[], bool]
) -> tuple[Asymmetries, bool]:
    """Return the suspects that z3 does not prove symmetric, within `steps` of work in all, and whether z3 ran out of
    steps before each node type was decided.

    The attempt is cached as a whole. Reusing single answers would save work, and so change the outcome.
    """
    question = [(node, list(parts)) for node, parts in suspects.items()]
    entry = solver_cache_entry(cache_dir, "early symmetry", steps, question, system.variables, system.sites)
    remaining = {node: dict(parts) for node, parts in suspects.items()}
    pairs = [(node, part) for node, parts in question for part in parts]
    if (stored := entry.read_json()) is not None:
        is_proved, is_cut_short = stored
        for node, part in compress(pairs, is_proved):
            del remaining[node][part]
    else:
        from quorate.search.symmetry.smt_check import prove_symmetric

        limits = QUERY_SECONDS, WorkLimit(steps, interrupted)
        is_cut_short = True
        with suppress(WorkLimitExceeded):
            _drop_symmetric(
                remaining, lambda part, node: prove_symmetric(_restricted_to(system, part), part, node, *limits)
            )
            is_cut_short = False
        entry.write_json([[part not in remaining[node] for node, part in pairs], is_cut_short])
    return remaining, is_cut_short


def _drop_symmetric(suspects: Asymmetries, is_symmetric: Callable[[ModelPart, NodeType], bool]) -> None:
    """Delete the suspects that are symmetric. The first other one decides its node type. The later ones only matter
    for the hints, so they get the effort that is left, and stay if that does not suffice."""
    untested = {node: iter(list(parts)) for node, parts in suspects.items()}
    for node, parts in untested.items():
        while (part := next(parts, None)) is not None and is_symmetric(part, node):
            del suspects[node][part]
    with suppress(DeadlineExceeded, WorkLimitExceeded):
        for node, parts in untested.items():
            for part in (part for part in parts if is_symmetric(part, node)):
                del suspects[node][part]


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
