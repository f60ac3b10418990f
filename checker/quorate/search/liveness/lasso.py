"""Runs that never end: a short path from an initial state into a loop that is fair."""

from __future__ import annotations

import itertools
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from quorate.data.errors import REPORT, InternalError
from quorate.search.bfs import ROOT
from quorate.search.liveness.graph import Earned, Fairness, Graph, GraphSearch, Subset

MOST_ENTRIES = 16
"""How many states of the loop's component, all equally near, are tried as the place where the loop begins."""


@dataclass(frozen=True)
class Lasso:
    """`prefix` are the states from an initial one to where the loop begins. `loop` has its steps, each with its label
    and the state it leads to, the last one back to the beginning. It has no steps if the run stops there."""

    prefix: tuple[int, ...]
    loop: tuple[tuple[int, int], ...]

    @property
    def states(self) -> tuple[int, ...]:
        """The states of the loop, each once, as often as it comes by."""
        return (self.prefix[-1], *(state for _, state in self.loop[:-1]))


def path_to(graph: Graph, state: int) -> tuple[int, ...]:
    """The states on the path by which the search first reached a state."""
    found, store = [state], graph.search.store
    while (parent := store.parent(found[-1])) != ROOT:
        found.append(parent)
    return tuple(reversed(found))


def shortest(graph: Graph, roots: NDArray[np.intp], inside: Subset, goal: Subset) -> tuple[tuple[int, ...], ...]:
    """Paths from one of the `roots` to a `goal` that stay `inside`: those with the shortest way from an initial state.

    For at most `MOST_ENTRIES` of the goals that are so near the states on a path to it.
    """
    depth = np.searchsorted(np.array(graph.search.level_ends), graph.origin(roots), side="right")
    walk, begun = GraphSearch(graph, inside), 0
    for level in itertools.count():
        # a path through a root that lies deeper sets out later
        ready = int(np.searchsorted(depth, level, side="right"))
        walk.start(roots[begun:ready])
        begun = ready
        near = walk.frontier[goal[walk.frontier]]
        if len(near):
            return tuple(tuple(walk.path(int(state))) for state in near[:MOST_ENTRIES])
        if not len(walk.frontier) and begun == len(roots):
            break
        walk.level()
    raise InternalError("no path leads to a loop that was found", hint=REPORT)


def closed(
    graph: Graph, path: tuple[int, ...], inside: Subset, fairness: Fairness, earned: Earned | None, needed: int
) -> Lasso:
    """A lasso through the states of a graph that begins with `path`, whose loop is fair, short, stays `inside` (a
    component that has such a loop) and has `earned` what is `needed`."""
    return _FairLoop(graph, path[-1], inside, fairness, earned, needed).lasso(path)


def from_the_start(graph: Graph, lasso: Lasso) -> Lasso:
    """The run of the model that a lasso through a graph stands for: it begins in an initial state, and where it rests
    no step is taken."""
    first, *path = (int(state) for state in graph.origin(np.array(lasso.prefix)))
    prefix = [*path_to(graph, first)]
    for state in path:
        if state != prefix[-1]:
            prefix.append(state)
    taken = [(label, int(graph.origin(np.array(state)))) for label, state in lasso.loop if label != graph.rests]
    return Lasso(tuple(prefix), tuple(taken))


class _FairLoop:
    """Walks from the entry, always to the nearest thing that the loop still lacks, and back at last."""

    def __init__(
        self, graph: Graph, entry: int, inside: Subset, fairness: Fairness, earned: Earned | None, needed: int
    ) -> None:
        self.graph, self.entry, self.inside, self.fairness = graph, entry, inside, fairness
        self.weak = {group for group in self.enabled(entry) if not fairness.strong[group]}
        self.strong: set[int] = set()
        self.taken: set[int] = set()
        self.earned, self.lacking = earned, needed
        self.visit(entry)

    def enabled(self, state: int) -> set[int]:
        """The fairness groups that are enabled in a state, a step that a bound cuts counted too."""
        first, end = int(self.graph.offsets[state]), int(self.graph.offsets[state + 1])
        return set(self.fairness.groups[self.graph.labels[first:end]].tolist()) - {0}

    def visit(self, state: int) -> None:
        enabled = self.enabled(state)
        self.weak &= enabled
        self.strong |= {group for group in enabled if self.fairness.strong[group]} - self.taken
        if self.earned is not None:
            self.lacking &= ~int(self.earned[state])

    def take(self, label: int) -> None:
        group = int(self.fairness.groups[label])
        self.taken.add(group)
        self.weak.discard(group)
        self.strong.discard(group)

    @property
    def complete(self) -> bool:
        """True if the loop would be fair if it closed here."""
        return not self.weak and not self.strong and not self.lacking

    def lasso(self, prefix: tuple[int, ...]) -> Lasso:
        steps: list[tuple[int, int]] = []
        here, leaves = self.entry, self.graph.leaves
        has_to_move = leaves is not None and bool(leaves[here])
        while here != self.entry or not self.complete or (has_to_move and not steps):
            for label, here in self.nearest(here):  # noqa: B020 - the walk begins where the last one ended
                self.take(label)
                self.visit(here)
                steps.append((label, here))
        return Lasso(prefix, tuple(steps))

    def nearest(self, start: int) -> list[tuple[int, int]]:
        """The shortest way from a state to something that the loop lacks; to the entry when it lacks nothing."""
        graph = self.graph
        if self.complete:
            walk = GraphSearch(graph, self.inside, end=self.entry)
        else:
            wanted = None if self.earned is None else (self.earned & np.uint16(self.lacking)) != 0
            walk = GraphSearch(graph, self.inside, wanted, self.fairness, [*self.weak, *self.strong])
        walk.start(np.array([start]))
        while walk.level():
            pass
        if walk.ended is None:
            raise InternalError("a component without a fair loop was taken for one", hint=REPORT)
        edge, state = walk.ended
        path = walk.path(state)
        steps = [(self.label(old, new), new) for old, new in itertools.pairwise(path)]
        if edge is not None:
            steps.append((int(graph.labels[edge]), int(graph.targets[edge])))
        return steps

    def label(self, old: int, new: int) -> int:
        """The first label of a step from one state to another."""
        return next(label for target, label in self.graph.steps(old) if target == new)
