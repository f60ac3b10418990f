"""The difference between two state graphs: its result types and its computation."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol

import numpy as np

from quorate.analyses.diff.shared_numbering import IdArray, pack_edges
from quorate.data.trace import Trace
from quorate.host.deadline import Deadline


@dataclass(frozen=True)
class Side:
    """The behavior that one version has and the other lacks.

    `states` and `steps` count the states and transitions that only this version reaches. `roots` counts, per action,
    those transitions that start in a shared state, where the versions diverge. `trace`, of kind "difference", is a
    shortest trace to such a transition or to an unshared initial state, or None if there is none.
    """

    states: int
    steps: int
    roots: Mapping[str, int]
    trace: Trace | None


@dataclass(frozen=True)
class Difference:
    """The result of comparing two versions. `gained` is unique to the new one, and `lost` to the old one.

    `old` and `new` are their names, and `common` counts the shared states. `refines` is True if every initial state and
    transition of the new version is also one of the old version or stutters there, and at least one transition does not
    stutter. `bounded` names the bounds that pruned either search; nothing is known beyond them.
    """

    old: str
    new: str
    common: int
    gained: Side
    lost: Side
    refines: bool
    bounded: tuple[str, ...]

    @property
    def same(self) -> bool:
        """True if both versions have the same initial states, reachable states and transitions."""
        return not any(side.states or side.steps or side.trace for side in (self.gained, self.lost))


class AllSteps(Protocol):
    """The complete state graph of one version, with states numbered in breadth-first order."""

    name: str
    bounded: tuple[str, ...]

    @property
    def count(self) -> int:
        """The number of states."""

    @property
    def initial(self) -> int:
        """The number of initial states, which have the lowest numbers."""

    def steps(self) -> tuple[IdArray, IdArray, IdArray]:
        """Return the sources, targets and action numbers of all transitions that neither stutter nor are pruned."""

    def action(self, number: int) -> str:
        """Return the name of the action with this number."""

    def path(self, state: int) -> tuple[int, ...]:
        """Return the state numbers on a shortest path from an initial state to `state`."""

    def trace(self, path: tuple[int, ...], other: str) -> Trace:
        """Return the trace along `path`, whose last step is missing from the version named `other`."""


def diff_graphs(old: AllSteps, new: AllSteps, ids: tuple[IdArray, IdArray], deadline: Deadline) -> Difference:
    """Compare two state graphs. `ids` gives each state of each graph an ID that is equal for corresponding states."""
    old_ids, new_ids = ids
    gained = _unique_behavior(new, old, new_ids, old_ids, deadline)
    lost = _unique_behavior(old, new, old_ids, new_ids, deadline)
    common = len(np.intersect1d(old_ids, new_ids))
    sources, targets, _ = new.steps()
    moves = new_ids[sources] != new_ids[targets]
    refines = gained.trace is None and bool(moves.any())
    return Difference(old.name, new.name, common, gained, lost, refines, (*old.bounded, *new.bounded))


def _unique_behavior(graph: AllSteps, other: AllSteps, ids: IdArray, peer_ids: IdArray, deadline: Deadline) -> Side:
    """Return the states and transitions that `graph` has and `other` lacks, compared by their shared IDs."""
    deadline.check()
    in_other = np.zeros(int(max(ids.max(initial=0), peer_ids.max(initial=0))) + 1, bool)
    in_other[peer_ids] = True
    sources, targets, actions = graph.steps()
    deadline.check()
    edges = pack_edges(ids[sources], ids[targets])
    starts, ends, _ = other.steps()
    deadline.check()
    # A transition between two states that the mapping merges is a stuttering step.
    unique = ~np.isin(edges, pack_edges(peer_ids[starts], peer_ids[ends])) & (ids[sources] != ids[targets])
    deadline.check()
    forks = unique & in_other[ids[sources]]
    roots = {
        graph.action(int(number)): int(count)
        for number, count in zip(*np.unique(actions[forks], return_counts=True), strict=True)
    }
    states = len(np.unique(ids[~in_other[ids]]))
    steps = len(np.unique(edges[unique]))
    return Side(states, steps, roots, _difference_trace(graph, other, ids, peer_ids, sources[forks], targets[forks]))


def _difference_trace(
    graph: AllSteps, other: AllSteps, ids: IdArray, peer_ids: IdArray, sources: IdArray, targets: IdArray
) -> Trace | None:
    """Return a shortest trace to an initial state, or else a transition, that the other version lacks."""
    unshared = np.flatnonzero(~np.isin(ids[: graph.initial], peer_ids[: other.initial]))
    if len(unshared):
        return graph.trace((int(unshared[0]),), other.name)
    if not len(sources):
        return None
    # States are numbered in breadth-first order, so the lowest source has minimal depth.
    first = int(np.lexsort((targets, sources))[0])
    return graph.trace((*graph.path(int(sources[first])), int(targets[first])), other.name)
