"""Rechecking of suspected asymmetries with z3, with the answers cached on disk."""

from __future__ import annotations

import json
from pathlib import Path

from quorate.compiler import ir
from quorate.host.cache import write_cache_entry
from quorate.host.deadline import Deadline
from quorate.host.digest import digest
from quorate.language.types import NodeType
from quorate.search.symmetry.static_check import Asymmetries, ModelPart
from quorate.smt.cache_key import solver_cache_key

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


def _is_symmetric(
    system: ir.System, cache_dir: Path | None, part: ModelPart, node: NodeType, deadline: Deadline
) -> bool:
    """Return True if z3 proves an action or property symmetric in a node type. Answers are cached on disk."""
    key = f"{solver_cache_key('search/symmetry')}{system!r}{part.name}{node!r}"
    entry = None if cache_dir is None else cache_dir / f"{digest(key)}.blind.json"
    proved = _read_cached_answer(entry)
    if proved is None:
        # Imported lazily because z3 is slow to load.
        from quorate.search.symmetry.smt_check import prove_symmetric

        proved = prove_symmetric(system, part, node, QUERY_SECONDS, deadline)
        if entry is not None:
            write_cache_entry(entry, json.dumps(proved).encode())
    return proved


def _read_cached_answer(entry: Path | None) -> bool | None:
    if entry is None:
        return None
    try:
        answer = json.loads(entry.read_text("utf-8"))
    except (OSError, ValueError):
        return None
    return answer if isinstance(answer, bool) else None
