"""The likeliest way to a goal: a shortest path, where a step is as long as it is unlikely."""

from __future__ import annotations

import numpy as np

from quorate.analyses.probabilistic.mdp import DecisionProcess, Schedule, Subset

STEP = 1e-9
"""What a step adds to the length of a path beside its chance: of ways that are equally likely the shortest is taken."""


def likeliest(process: DecisionProcess, start: int, goal: Subset, schedule: Schedule) -> tuple[list[int], float] | None:
    """The states of the likeliest way from one state to the goal, and its chance; None if there is no way.

    Who acts next wants to get there, or is drawn too.
    """
    from scipy.sparse import csr_array
    from scipy.sparse.csgraph import dijkstra

    chances = process.chances.data
    sources = np.repeat(process.owner, np.diff(process.weights.indptr))
    if schedule is Schedule.UNIFORM:
        chances = chances * np.repeat(process.shares, np.diff(process.weights.indptr))
    # of several choices that lead from one state to another the best counts; together they do if chance chooses
    order = np.lexsort((process.weights.indices, sources))
    pairs = sources[order] * process.states + process.weights.indices[order]
    first = np.flatnonzero(np.diff(pairs, prepend=-1))
    if not len(first):
        return None
    joined = np.add if schedule is Schedule.UNIFORM else np.maximum
    best = np.minimum(joined.reduceat(chances[order], first), 1.0)
    places = np.divmod(pairs[first], process.states)
    graph = csr_array((STEP - np.log(best), places), (process.states, process.states))
    lengths, before = dijkstra(graph, indices=start, return_predecessors=True)
    ends = np.flatnonzero(goal)
    if not len(ends) or not np.isfinite(lengths[ends]).any():
        return None
    path = [int(ends[np.argmin(lengths[ends])])]
    length = float(lengths[path[0]])
    while path[-1] != start:
        path.append(int(before[path[-1]]))
    return path[::-1], float(np.exp(STEP * (len(path) - 1) - length))
