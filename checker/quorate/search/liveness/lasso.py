"""Construction of lasso counterexamples: a short path from an initial state into a fair cycle."""

from __future__ import annotations

import itertools
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.search.bfs import NO_PARENT
from quorate.search.liveness.graph import AcceptanceBits, FairnessTable, GraphBfs, StateMask, TransitionGraph

MAX_CYCLE_ENTRIES = 16
"""The maximum number of equally near states that are tried as the entry of the cycle."""


@dataclass(frozen=True)
class Lasso:
    """An infinite execution: a path of states (`prefix`) from an initial state to the entry of a cycle (`loop`). `loop`
    lists (label, target) pairs and ends at the entry. It is empty if the execution stutters there forever."""

    prefix: tuple[int, ...]
    loop: tuple[tuple[int, int], ...]


def bfs_path(graph: TransitionGraph, state: int) -> tuple[int, ...]:
    """Return the path by which the search first reached a state."""
    path, store = [state], graph.search.store
    while (parent := store.parent(path[-1])) != NO_PARENT:
        path.append(parent)
    return tuple(reversed(path))


def shortest_paths(
    graph: TransitionGraph, roots: NDArray[np.intp], inside: StateMask, goal: StateMask
) -> tuple[tuple[int, ...], ...]:
    """Return shortest paths from `roots` to the nearest `goal` states (at most `MAX_CYCLE_ENTRIES`), using only
    `inside` states. A path's length includes the BFS depth of its root."""
    depth = np.searchsorted(np.array(graph.search.level_ends), graph.to_state_ids(roots), side="right")
    bfs, added = GraphBfs(graph, inside), 0
    for level in itertools.count():
        # A root joins the search at the level of its own depth.
        ready = int(np.searchsorted(depth, level, side="right"))
        bfs.add_roots(roots[added:ready])
        added = ready
        hits = bfs.frontier[goal[bfs.frontier]]
        if len(hits):
            return tuple(tuple(bfs.path_to(int(state))) for state in hits[:MAX_CYCLE_ENTRIES])
        if not len(bfs.frontier) and added == len(roots):
            break
        bfs.expand_level()
    raise InternalError("the fair cycle is unreachable from the initial states", hint=BUG_REPORT_HINT)


def close_lasso(
    graph: TransitionGraph,
    path: tuple[int, ...],
    inside: StateMask,
    fairness: FairnessTable,
    acceptance: AcceptanceBits | None,
    required: int,
) -> Lasso:
    """Extend `path` to a lasso with a short, fair, accepting cycle. The SCC `inside` must contain such a cycle."""
    return _FairCycleBuilder(graph, path[-1], inside, fairness, acceptance, required).build_lasso(path)


def to_model_lasso(graph: TransitionGraph, lasso: Lasso) -> Lasso:
    """Project a lasso onto model states, extend its prefix back to an initial state, and drop stuttering steps."""
    first, *path = (int(node) for node in graph.to_state_ids(np.array(lasso.prefix)))
    prefix = [*bfs_path(graph, first)]
    for node in path:
        if node != prefix[-1]:
            prefix.append(node)
    loop = [
        (label, int(graph.to_state_ids(np.array(node)))) for label, node in lasso.loop if label != graph.stutter_label
    ]
    return Lasso(tuple(prefix), tuple(loop))


class _FairCycleBuilder:
    """A greedy builder of a fair cycle: it visits the nearest unmet goal until none is left, then closes the loop."""

    def __init__(
        self,
        graph: TransitionGraph,
        entry: int,
        inside: StateMask,
        fairness: FairnessTable,
        acceptance: AcceptanceBits | None,
        required: int,
    ) -> None:
        self.graph, self.entry, self.inside, self.fairness = graph, entry, inside, fairness
        self.pending_weak = {group for group in self.enabled_groups(entry) if not fairness.strong[group]}
        self.pending_strong: set[int] = set()
        self.taken: set[int] = set()
        self.acceptance, self.missing_bits = acceptance, required
        self.record_state(entry)

    def enabled_groups(self, state: int) -> set[int]:
        """Return the fairness groups enabled in a state. Pruned steps count as enabled."""
        first, end = int(self.graph.offsets[state]), int(self.graph.offsets[state + 1])
        return set(self.fairness.groups[self.graph.labels[first:end]].tolist()) - {0}

    def record_state(self, state: int) -> None:
        enabled = self.enabled_groups(state)
        self.pending_weak &= enabled
        self.pending_strong |= {group for group in enabled if self.fairness.strong[group]} - self.taken
        if self.acceptance is not None:
            self.missing_bits &= ~int(self.acceptance[state])

    def record_step(self, label: int) -> None:
        group = int(self.fairness.groups[label])
        self.taken.add(group)
        self.pending_weak.discard(group)
        self.pending_strong.discard(group)

    @property
    def all_goals_met(self) -> bool:
        return not self.pending_weak and not self.pending_strong and not self.missing_bits

    def build_lasso(self, prefix: tuple[int, ...]) -> Lasso:
        steps: list[tuple[int, int]] = []
        state, must_leave = self.entry, self.graph.no_stutter_states
        has_to_move = must_leave is not None and bool(must_leave[state])
        while state != self.entry or not self.all_goals_met or (has_to_move and not steps):
            for label, state in self.path_to_next_goal(state):  # noqa: B020 - each path starts where the last ended
                self.record_step(label)
                self.record_state(state)
                steps.append((label, state))
        return Lasso(prefix, tuple(steps))

    def path_to_next_goal(self, start: int) -> list[tuple[int, int]]:
        """Return the shortest path to an unmet fairness or acceptance goal or, if none, to the cycle's start."""
        graph = self.graph
        if self.all_goals_met:
            bfs = GraphBfs(graph, self.inside, end=self.entry)
        else:
            wanted = None if self.acceptance is None else (self.acceptance & np.uint16(self.missing_bits)) != 0
            bfs = GraphBfs(graph, self.inside, wanted, self.fairness, [*self.pending_weak, *self.pending_strong])
        bfs.add_roots(np.array([start]))
        while bfs.expand_level():
            pass
        if bfs.result is None:
            raise InternalError("a component marked as fair has no fair cycle", hint=BUG_REPORT_HINT)
        edge, state = bfs.result
        path = bfs.path_to(state)
        steps = [(self.label_between(old, new), new) for old, new in itertools.pairwise(path)]
        if edge is not None:
            steps.append((int(graph.labels[edge]), int(graph.targets[edge])))
        return steps

    def label_between(self, old: int, new: int) -> int:
        return next(label for target, label in self.graph.out_edges(old) if target == new)
