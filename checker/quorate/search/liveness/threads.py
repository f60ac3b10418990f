"""Fair cycles on a quotient graph.

The representatives along a path name the nodes differently, so the fairness group "node 1 sends" at one state may be
"node 3 sends" at the next. A thread follows one group through these renamings. A component of the quotient graph
contains a fair cycle through all its states exactly if each of its threads is treated fairly.
"""

from collections.abc import Iterator

import numpy as np
from numpy.typing import NDArray

from quorate.search.liveness.edge_permutations import SwapTable
from quorate.search.liveness.edges_codegen import NO_TARGET
from quorate.search.liveness.graph import (
    STATE_BYTES,
    AcceptanceBits,
    FairnessTable,
    StateMask,
    TransitionGraph,
    array_addresses,
    path_to_fairness_goal,
)

SUBGRAPH_EDGE_BYTES = 48
"""An upper bound on the memory per edge of a `_Components`, including temporary arrays."""


def find_fair_orbits(
    graph: TransitionGraph, inside: StateMask, fairness: FairnessTable, acceptance: AcceptanceBits | None, required: int
) -> StateMask:
    """Do what `TransitionGraph.find_fair_states` does, on a quotient graph or its product with an automaton. Raises
    NeedsFullGraph if the fairness is not symmetric, StopAtLimit at the memory limit, and KeyboardInterrupt.

    Each round removes the states at which some thread is on no cycle that is fair to it.
    """
    no_fairness = FairnessTable.empty(len(fairness.groups))
    while True:
        candidates = graph.find_fair_states(inside, no_fairness, acceptance, required)
        inside = _without_forced_states(graph, candidates, fairness)
        for threads in thread_graphs(graph, inside.copy(), fairness):
            inside[threads.starved_states()] = False
        if not inside.any() or np.array_equal(inside, candidates):
            return inside


def _without_forced_states(graph: TransitionGraph, states: StateMask, fairness: FairnessTable) -> StateMask:
    """Return the `states`, which are whole components, except those that have a fair step but no edge within their
    component. This settles most states of most models before any thread graph is built."""
    remaining = states.copy()
    without_markers = fairness.enabling * (fairness.groups != 0)
    arrays = array_addresses(graph.offsets, graph.targets, graph.labels, without_markers, graph.scc_ids, remaining)
    graph.code.drop_forced(*arrays, graph.state_count)
    return remaining


def _is_inner_edge(
    graph: TransitionGraph, states: StateMask, sources: NDArray[np.uint32], targets: NDArray[np.uint32]
) -> NDArray[np.bool_]:
    """Return which edges lead to one of the `states` in the component of their source."""
    has_target = targets != NO_TARGET
    targets = np.where(has_target, targets, sources)
    is_inner: NDArray[np.bool_] = has_target & states[targets] & (graph.scc_ids[targets] == graph.scc_ids[sources])
    return is_inner


def thread_graphs(graph: TransitionGraph, states: StateMask, fairness: FairnessTable) -> Iterator[ThreadGraph]:
    """Yield a thread graph for each orbit of fairness groups that is enabled in some of the `states`, whose components
    are in `graph.scc_ids`."""
    assert graph.permutations is not None
    swaps = graph.permutations.group_swaps(fairness.groups, fairness.strong)
    components = _Components(graph, states)
    remaining = set(fairness.groups[np.unique(components.labels)].tolist()) - {0}
    while remaining:
        orbit = np.array([min(remaining)])
        while len(larger := np.union1d(orbit, swaps[:, orbit])) > len(orbit):
            orbit = larger
        remaining.difference_update(orbit.tolist())
        yield ThreadGraph(components, orbit, np.searchsorted(orbit, swaps[:, orbit]), fairness)


class _Components:
    """Some states of a graph, renumbered, with all their edges. Only the `inner` edges stay in their component."""

    def __init__(self, graph: TransitionGraph, states: StateMask) -> None:
        assert graph.permutations is not None
        self.graph, self.states = graph, np.flatnonzero(states).astype(np.uint32)
        begins = graph.offsets[self.states].astype(np.int64)
        degrees = graph.offsets[self.states + 1].astype(np.int64) - begins
        self.offsets = np.concatenate([[0], np.cumsum(degrees)])
        self.memory_bytes = graph.memory_bytes + SUBGRAPH_EDGE_BYTES * int(self.offsets[-1])
        graph.reserve(self.memory_bytes)
        self.edges = np.arange(self.offsets[-1]) + np.repeat(begins - self.offsets[:-1], degrees)
        self.labels, targets = graph.labels[self.edges], graph.targets[self.edges]
        self.inner = np.flatnonzero(_is_inner_edge(graph, states, np.repeat(self.states, degrees), targets))
        self.inner_targets = np.searchsorted(self.states, targets[self.inner])
        self.permutation_ids, self.inner_permutations = np.unique(
            graph.permutations.ids[self.edges[self.inner]], return_inverse=True
        )


class ThreadGraph(TransitionGraph):
    """The threads of one `orbit` of fairness groups: a copy of some components for each group, in which an edge leads
    to the copy for the renamed group. The graph's own table has that group as 1, and its marker as 2."""

    def __init__(
        self, components: _Components, orbit: NDArray[np.intp], swaps: SwapTable, table: FairnessTable
    ) -> None:
        graph, states, edges = components.graph, len(components.states), len(components.edges)
        assert graph.permutations is not None
        self.search, self.code, self.components, self.orbit = graph.search, graph.code, components, orbit
        # The labels stand for any other edge, a step that enables the group, a lucky one, and a loss of its message.
        self.fairness = FairnessTable(
            groups=np.array([0, 1, 1, 0], np.uint16),
            enabling=np.array([0, 1, 0, 2], np.uint16),
            strong=np.array([0, table.strong[orbit[0]], 0], np.uint8),
            presence=np.array([0, 1 if table.presence[orbit[0]] == orbit[0] else 2, 0], np.uint16),
        )
        self.state_count, self.edge_count = len(orbit) * states, len(orbit) * edges
        if self.state_count >= NO_TARGET // 2:
            raise MemoryError
        self.reserve(components.memory_bytes + self.edge_bytes * self.edge_count + STATE_BYTES * self.state_count)
        renamed = graph.permutations.renamings(components.permutation_ids, swaps)
        targets = np.full((len(orbit), edges), NO_TARGET, np.uint32)
        labels = np.empty((len(orbit), edges), np.uint16)
        for copy, (row, group) in enumerate(zip(targets, orbit, strict=True)):
            kinds = (table.enabling == group, table.groups == group, table.enabling == table.presence[group])
            labels[copy] = np.select(kinds, (1, 2, 3)).astype(np.uint16)[components.labels]
            row[components.inner] = renamed[components.inner_permutations, copy] * states + components.inner_targets
        self.targets, self.labels = targets.ravel(), labels.ravel()
        begins = np.arange(len(orbit))[:, None] * edges + components.offsets[:-1]
        self.offsets = np.append(begins, self.edge_count).astype(np.uint64)
        self.marks, self.scc_ids = np.zeros(self.state_count, np.uint8), np.empty(self.state_count, np.uint32)

    @property
    def expanded_states(self) -> slice:
        return slice(None)

    def starved_states(self) -> NDArray[np.uint32]:
        """Return the states of the underlying graph at which some thread is on no fair cycle."""
        fair = self.find_fair_states(np.ones(self.state_count, bool), self.fairness)
        states: NDArray[np.uint32] = self.components.states[~fair.reshape(len(self.orbit), -1).all(axis=0)]
        return states

    def path_to_goal(self, start: int, pending: set[int]) -> list[int] | None:
        """Return the edges of a shortest path in the underlying graph that takes a step of one of the `pending` groups,
        or disables or excuses it if it is weakly fair. Return None if this orbit has no such group."""
        states, edges = self.components.states, self.components.edges
        first = int(np.searchsorted(states, start))
        roots = [copy * len(states) + first for copy, group in enumerate(self.orbit.tolist()) if group in pending]
        if not roots:
            return None
        path = path_to_fairness_goal(self, np.ones(self.state_count, bool), roots, self.fairness, [1])
        return None if path is None else [int(edges[edge % len(edges)]) for edge in path]
