"""A second look, by z3, at the parts of a model that seem to tell nodes apart. Its answers are kept."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path

from quorate.compiler import ir
from quorate.data.reasons.symmetry import TellsApart
from quorate.host.cache import keep
from quorate.host.deadline import Patience
from quorate.language.types import NodeType
from quorate.search.symmetry.static_check import Part
from quorate.smt.cache_key import answered_by_z3

SECONDS = 2.0
"""How long z3 may take for one question."""
Apart = dict[NodeType, dict[Part, TellsApart]]


def second_look(system: ir.System, cache_dir: Path | None, apart: Apart, patience: Patience) -> Apart:
    """The parts of a model that may tell the nodes of each type apart, without those that z3 shows not to. Of each type
    one part is enough. Raises what `Patience.check` does; whoever asks again then gets the answers so far at once."""
    found: Apart = {}
    for node, parts in apart.items():
        told = next((part for part in parts if not _is_blind(system, cache_dir, part, node, patience)), None)
        found[node] = {} if told is None else {told: parts[told]}
    return found


def _is_blind(system: ir.System, cache_dir: Path | None, part: Part, node: NodeType, patience: Patience) -> bool:
    """What `is_blind` says; it is kept."""
    asked = f"{answered_by_z3('search/symmetry')}{system!r}{part.name}{node!r}"
    entry = None if cache_dir is None else cache_dir / f"{hashlib.sha256(asked.encode()).hexdigest()}.blind.json"
    known = _read(entry)
    if known is None:
        # z3 takes long to load
        from quorate.search.symmetry.smt_check import is_blind

        known = is_blind(system, part, node, SECONDS, patience)
        if entry is not None:
            keep(entry, json.dumps(known).encode())
    return known


def _read(entry: Path | None) -> bool | None:
    """An answer that was kept; None if there is none."""
    if entry is None:
        return None
    try:
        found = json.loads(entry.read_text("utf-8"))
    except (OSError, ValueError):
        return None
    return found if isinstance(found, bool) else None
