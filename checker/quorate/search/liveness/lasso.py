"""Construction of lasso counterexamples: a short path from an initial state into a fair cycle."""

import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.search.bfs import NO_PARENT
from quorate.search.liveness.graph import (
    AcceptanceBits,
    FairnessTable,
    GraphBfs,
    StateMask,
    TransitionGraph,
    path_to_fairness_goal,
)
from quorate.search.liveness.threads import ThreadGraph, thread_graphs

MAX_CYCLE_ENTRIES = 16
"""The maximum number of equally near states that are tried as the entry of the cycle."""


@dataclass(frozen=True)
class Lasso:
    """An infinite execution: a path of states (`prefix`) from an initial state to the entry of a cycle (`loop`). `loop`
    lists (label, target) pairs and ends at the entry. It is empty if the execution stutters there forever. On a
    quotient graph, `permutations` has the permutation id of each step of the loop."""

    prefix: tuple[int, ...]
    loop: tuple[tuple[int, int], ...]
    permutations: tuple[int, ...] = ()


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


def close_lassos(
    graph: TransitionGraph,
    paths: tuple[tuple[int, ...], ...],
    fair: StateMask,
    fairness: Sequence[FairnessTable],
    acceptance: AcceptanceBits | None,
    required: int,
) -> Iterator[Lasso]:
    """Extend each path to a lasso with a short, fair, accepting cycle. The paths must end in `fair`, the states on such
    cycles, whose components are in `graph.scc_ids`."""
    threads = [None if graph.permutations is None else list(thread_graphs(graph, fair, table)) for table in fairness]
    for path in paths:
        inside = fair & (graph.scc_ids == graph.scc_ids[path[-1]])
        goals = [_FairnessGoals(graph, path[-1], *layer) for layer in zip(fairness, threads, strict=True)]
        yield _FairCycleBuilder(graph, path[-1], inside, goals, acceptance, required).build_lasso(path)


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
    steps = zip(lasso.loop, lasso.permutations, strict=False)
    return Lasso(tuple(prefix), tuple(loop), tuple(move for (label, _), move in steps if label != graph.stutter_label))


class _FairnessGoals:
    """The groups of one table that a cycle from `entry` has yet to take or, if weakly fair, to disable or excuse.

    On a quotient graph, `threads` has the thread graphs of all groups, and the sets of groups are renamed at each step
    to match the current representative.
    """

    def __init__(
        self, graph: TransitionGraph, entry: int, fairness: FairnessTable, threads: list[ThreadGraph] | None
    ) -> None:
        self.graph = graph
        self.fairness = fairness
        self.threads = threads
        self.group_swaps = (
            None if graph.permutations is None else graph.permutations.group_swaps(fairness.groups, fairness.strong)
        )
        self.pending_weak = {
            group for group in self.enabled_groups(entry) if fairness.presence[group] and not fairness.strong[group]
        }
        self.pending_strong: set[int] = set()
        self.taken: set[int] = set()
        """The groups that the cycle has taken or excused."""

    @property
    def pending(self) -> set[int]:
        return self.pending_weak | self.pending_strong

    def enabled_groups(self, state: int) -> set[int]:
        """Return the fairness groups enabled in a state. Pruned steps count as enabled."""
        first, end = int(self.graph.offsets[state]), int(self.graph.offsets[state + 1])
        return set(self.fairness.enabling[self.graph.labels[first:end]].tolist()) - {0}

    def record_state(self, state: int) -> None:
        enabled = self.enabled_groups(state)
        self.pending_weak &= enabled
        self.taken |= {
            group for group, marker in enumerate(self.fairness.presence.tolist()) if marker in enabled
        } - enabled
        self.pending_strong |= {group for group in enabled if self.fairness.strong[group]}
        self.pending_strong -= self.taken

    def record_step(self, edge: int) -> None:
        group = int(self.fairness.groups[self.graph.labels[edge]])
        self.taken.add(group)
        self.pending_weak.discard(group)
        self.pending_strong.discard(group)
        if self.graph.permutations is not None and self.group_swaps is not None:
            (renamed,) = self.graph.permutations.renamings(
                self.graph.permutations.ids[[edge]], self.group_swaps
            ).tolist()
            self.pending_weak, self.pending_strong, self.taken = (
                {renamed[group] for group in groups} for groups in (self.pending_weak, self.pending_strong, self.taken)
            )


class _FairCycleBuilder:
    """A greedy builder of a fair cycle: it visits the nearest unmet goal until none is left, then closes the loop."""

    def __init__(
        self,
        graph: TransitionGraph,
        entry: int,
        inside: StateMask,
        fairness: Sequence[_FairnessGoals],
        acceptance: AcceptanceBits | None,
        required: int,
    ) -> None:
        self.graph = graph
        self.entry = entry
        self.inside = inside
        self.fairness = fairness
        self.acceptance = acceptance
        self.missing_bits = required
        self.record_state(entry)

    def record_state(self, state: int) -> None:
        for goals in self.fairness:
            goals.record_state(state)
        if self.acceptance is not None:
            self.missing_bits &= ~int(self.acceptance[state])

    @property
    def all_goals_met(self) -> bool:
        return not any(goals.pending for goals in self.fairness) and not self.missing_bits

    def build_lasso(self, prefix: tuple[int, ...]) -> Lasso:
        graph, edges = self.graph, list[int]()
        state, must_leave = self.entry, graph.no_stutter_states
        has_to_move = must_leave is not None and bool(must_leave[state])
        while state != self.entry or not self.all_goals_met or (has_to_move and not edges):
            path = self.path_to_next_goal(state)
            if path is None:
                raise InternalError("a component marked as fair has no fair cycle", hint=BUG_REPORT_HINT)
            for edge in path:
                state = int(graph.targets[edge])
                for goals in self.fairness:
                    goals.record_step(edge)
                self.record_state(state)
            edges += path
        loop = tuple(zip(graph.labels[edges].tolist(), graph.targets[edges].tolist(), strict=True))
        return Lasso(prefix, loop, () if graph.permutations is None else tuple(graph.permutations.ids[edges].tolist()))

    def path_to_next_goal(self, start: int) -> list[int] | None:
        """Return the edges of a shortest path to an unmet fairness or acceptance goal or, if there is none, to the
        cycle's start. Return None if no goal is reachable."""
        if self.all_goals_met:
            return GraphBfs(self.graph, self.inside, end=self.entry).edges_to_goal([start])
        wanted = None if self.acceptance is None else (self.acceptance & np.uint16(self.missing_bits)) != 0
        paths = []
        for goals in self.fairness:
            if goals.threads is None:
                paths.append(
                    path_to_fairness_goal(self.graph, self.inside, [start], goals.fairness, goals.pending, wanted)
                )
            else:
                paths += [threads.path_to_goal(start, goals.pending) for threads in goals.threads]
        if self.missing_bits and self.graph.permutations is not None:
            paths.append(GraphBfs(self.graph, self.inside, wanted).edges_to_goal([start]))
        return min(filter(None, paths), key=len, default=None)
