"""The digest of a covering search: that of the reachable values of the cells that its safety properties read.

Those cells are always in the key, so no reduction changes the digest. Symmetric values count once. A search with only
temporal properties takes the cells that these read, in the nodes of its local graph.
"""

import ctypes
from pathlib import Path

from quorate.codegen.native.primitives import set_bits
from quorate.codegen.packing.buffers import join_words, split_words
from quorate.codegen.packing.layout import cell_layout, state_layout
from quorate.language.types import MapType, Type
from quorate.search.cover.layout import CoverLayout
from quorate.search.cover.search import CoveringSearch
from quorate.search.state_digest import StateHasher


def digest_observed_values(search: CoveringSearch, cache_dir: Path | None) -> str:
    variables, moves = _projection(search.layout)
    words = state_layout(variables).words
    observed = sum(mask for mask, _, _ in moves)
    keys = {join_words(key[: search.layout.local.words]) & observed for key in search.local_states()}
    hasher = StateHasher(variables, cache_dir)
    hashes = set()
    for key in keys:
        projected = sum((key & mask) >> source << target for mask, source, target in moves)
        state = (ctypes.c_uint64 * words)(*split_words(projected, words))
        hashes.add(hasher.sum_hashes(ctypes.addressof(state), 1))
    return f"{sum(hashes) % 2**64:016x}"


def _projection(layout: CoverLayout) -> tuple[tuple[tuple[str, Type], ...], list[tuple[int, int, int]]]:
    """Return a variable for each observed cell, and the masks of a key, each with its old and its new offset."""
    plan = layout.plan
    read = {cell for cell, uses in plan.uses.items() if any(use.part in plan.system.properties for use in uses)}
    # All message types of a network with a capacity share its bits.
    cells = {mask: cell for cell in plan.cells if cell in read and (mask := layout.cell_mask(cell, None))}.values()
    kinds: dict[str, Type] = {}
    for cell in cells:
        owner = plan.owner_type(cell)
        kinds[str(cell)] = (
            plan.system.variables[cell.variable][1] if owner is None else MapType(owner, plan.cells[cell])
        )
    offsets = state_layout(tuple(kinds.items())).offsets
    moves = []
    for cell, (name, kind) in zip(cells, kinds.items(), strict=True):
        if (owner := plan.owner_type(cell)) is None:
            source = layout.local.offsets[plan.system.variables[cell.variable][0]]
            moves.append((layout.cell_mask(cell, None), source, offsets[name]))
            continue
        for rank in range(owner.cardinality):
            mask = layout.cell_mask(cell, rank)
            moves.append((mask, next(set_bits(mask)), offsets[name] + cell_layout(kind).offset(rank)))
    return tuple(kinds.items()), moves
