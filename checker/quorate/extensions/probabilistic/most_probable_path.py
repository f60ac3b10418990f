"""The most probable path to a goal: Dijkstra's algorithm with negative log probabilities as edge lengths."""

import numpy as np

from quorate.extensions.probabilistic.mdp import Mask, MdpScheduler, SparseMdp

STEP_PENALTY = 1e-9
"""A small length added to each edge, so that the shortest of equally probable paths wins."""


def most_probable_path(
    mdp: SparseMdp, start: int, goal: Mask, scheduler: MdpScheduler
) -> tuple[list[int], float] | None:
    """Return the most probable path from `start` to the goal and its probability, or None if there is no path. Choices
    are resolved in favor of the goal, unless the scheduler is uniform."""
    from scipy.sparse import csr_array
    from scipy.sparse.csgraph import dijkstra

    probabilities = mdp.probabilities.data
    sources = np.repeat(mdp.owner, np.diff(mdp.weights.indptr))
    if scheduler is MdpScheduler.UNIFORM:
        probabilities = probabilities * np.repeat(mdp.choice_probabilities, np.diff(mdp.weights.indptr))
    # Combine parallel edges: add their probabilities for the uniform scheduler, and otherwise take the maximum.
    order = np.lexsort((mdp.weights.indices, sources))
    pairs = sources[order] * mdp.state_count + mdp.weights.indices[order]
    first = np.flatnonzero(np.diff(pairs, prepend=-1))
    if not len(first):
        return None
    combine = np.add if scheduler is MdpScheduler.UNIFORM else np.maximum
    best = np.minimum(combine.reduceat(probabilities[order], first), 1.0)
    endpoints = np.divmod(pairs[first], mdp.state_count)
    graph = csr_array((STEP_PENALTY - np.log(best), endpoints), (mdp.state_count, mdp.state_count))
    lengths, predecessors = dijkstra(graph, indices=start, return_predecessors=True)
    goals = np.flatnonzero(goal)
    if not len(goals) or not np.isfinite(lengths[goals]).any():
        return None
    path = [int(goals[np.argmin(lengths[goals])])]
    length = float(lengths[path[0]])
    while path[-1] != start:
        path.append(int(predecessors[path[-1]]))
    return path[::-1], float(np.exp(STEP_PENALTY * (len(path) - 1) - length))
