"""The good behavior of a model, which a repair should preserve: the executions that violate no invariant."""

import dataclasses
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, map_children
from quorate.data.errors import Span
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.liveness.graph import TransitionGraph, packed_states

type ActionPairs = frozenset[tuple[str, str]]
"""Pairs (a, b) of action names such that some execution takes b at some point after a."""
type PackedStateSet = frozenset[bytes]
DIGEST_BATCH_SIZE = 1 << 18
"""The number of states hashed in one NumPy operation."""


def restrict_to_good_steps(system: ir.System) -> ir.System:
    """Return the system without its violating steps, by appending each invariant to every action as a guard."""
    site = len(system.sites)
    invariants = [prop for prop in system.properties if prop.is_any_invariant]
    actions = []
    for action in system.actions:
        local_types, body = action.locals, action.body
        for invariant in invariants:
            body = (*body, ir.Guard("require", _shift_slots(invariant.condition, len(local_types)), site))
            local_types = (*local_types, *invariant.locals)
        actions.append(dataclasses.replace(action, body=body, locals=local_types))
    sites = (*system.sites, ir.Site("require", Span("", 0, 0, 0, 0)))
    return dataclasses.replace(system, actions=tuple(actions), properties=(), temporal=(), sites=sites)


def count_moves(graph: TransitionGraph) -> int:
    """Count the transitions of a graph that are not self-loops."""
    sources, targets, _ = graph.edge_arrays()
    return int(np.count_nonzero(sources != targets))


def _shift_slots(node: Any, offset: int) -> Any:
    """Return an IR node with its local slots shifted by `offset` and its labels renumbered to avoid clashes."""
    shifted = map_children(node, lambda child: _shift_slots(child, offset)) if child_nodes(node) else node
    if isinstance(shifted, ir.Local | ir.Loop | ir.Assign | ir.For):
        shifted = dataclasses.replace(shifted, slot=shifted.slot + offset)
    if isinstance(shifted, ir.For | ir.Block | ir.Leave):
        # Assumes that an action has fewer than 1,000 labels.
        shifted = dataclasses.replace(shifted, label=shifted.label + 1_000 * (offset + 1))
    return shifted


def project_states(search: BreadthFirstSearch, mask: Sequence[int]) -> PackedStateSet:
    """Return the states that a search found, projected onto the bits of `mask`."""
    return frozenset(row.tobytes() for row in packed_states(search) & np.array(mask, np.uint64))


def varying_bits(search: BreadthFirstSearch) -> NDArray[np.uint64]:
    """Return the mask of the bits that differ between some two states of a search."""
    rows = packed_states(search)
    mask: NDArray[np.uint64] = np.bitwise_or.reduce(rows) ^ np.bitwise_and.reduce(rows)
    return mask


def state_set_digest(search: BreadthFirstSearch, mask: Sequence[int]) -> int:
    """Return an order-independent hash of the states that a search found, projected onto the bits of `mask`."""
    rows, digest = packed_states(search), 0
    for start in range(0, len(rows), DIGEST_BATCH_SIZE):
        mixed = np.uint64(0)
        for column in (rows[start : start + DIGEST_BATCH_SIZE] & np.array(mask, np.uint64)).T:
            mixed = (mixed ^ column) * np.uint64(0x9E3779B97F4A7C15)
            mixed ^= mixed >> np.uint64(29)
        digest += int(np.sum(mixed, dtype=np.uint64))
    return digest


def find_action_pairs(graph: TransitionGraph, *, loops: bool) -> ActionPairs:
    """Return the action orderings of a graph. Steps that change no variable count only with `loops`."""
    names = [label.action for label in graph.label_ranges]
    sources, targets, taken = graph.edge_arrays()
    counted = (sources != targets) | loops
    sources, targets, taken = sources[counted], targets[counted], taken[counted]
    all_states, pairs = np.ones(graph.state_count, bool), set[tuple[str, str]]()
    for action in np.unique(taken):
        later = graph.reachable_from(all_states, np.unique(targets[taken == action]).astype(np.intp))
        pairs |= {(names[action], names[after]) for after in np.unique(taken[later[sources]])}
    return frozenset(pairs)
