"""Detection of a fair cycle on which no obligation is postponed forever."""

from collections.abc import Hashable, Iterator, Mapping, Sequence, Set
from typing import NamedTuple

from quorate.analyses.check.recheck.budget import RecheckBudget
from quorate.analyses.check.recheck.state_space import FairSteps


class Arc(NamedTuple):
    """An edge to the vertex `target`, with the fairness that it satisfies and the obligations that it postpones."""

    target: int
    taken: Set[FairSteps]
    postponed: frozenset[Hashable]


class Vertex(NamedTuple):
    arcs: Sequence[Arc]
    enabled: Set[FairSteps]
    messages: Set[Hashable] = frozenset()
    """The messages that are present in fair-loss links."""

    def excuses(self, steps: FairSteps) -> bool:
        """Return True if a cycle through this vertex need not take the steps."""
        is_present = steps.message is None or steps.message in self.messages
        return is_present and not steps.is_strong and steps not in self.enabled


def has_fair_cycle(graph: Sequence[Vertex], budget: RecheckBudget) -> bool:
    """Return True if some cycle is fair, and has for each obligation an edge that does not postpone it."""
    return any(fair_components(graph, budget))


def fair_components(graph: Sequence[Vertex], budget: RecheckBudget) -> Iterator[set[int]]:
    """Yield sets of vertices that together contain exactly the cycles that `has_fair_cycle` looks for."""
    candidates = [set(range(len(graph)))]
    while candidates:
        inside = candidates.pop()
        budget.spend(len(inside))
        targets = {number: [arc.target for arc in graph[number].arcs if arc.target in inside] for number in inside}
        for component in _components(targets):
            arcs = [arc for number in component for arc in graph[number].arcs if arc.target in component]
            if not arcs or frozenset.intersection(*(arc.postponed for arc in arcs)):
                continue
            enabled = [graph[number].enabled for number in component]
            untaken = set[FairSteps]().union(*enabled).difference(*(arc.taken for arc in arcs))
            starved = {steps for steps in untaken if not any(graph[number].excuses(steps) for number in component)}
            if not starved:
                yield component
                continue
            # A smaller cycle is fair only if it never enables the starved steps.
            candidates.append({number for number in component if starved.isdisjoint(graph[number].enabled)})


def _components(targets: Mapping[int, Sequence[int]]) -> Iterator[set[int]]:
    """Yield the strongly connected components, by Kosaraju's algorithm."""
    sources: dict[int, list[int]] = {number: [] for number in targets}
    for source, successors in targets.items():
        for target in successors:
            sources[target].append(source)
    seen: set[int] = set()
    finished = [number for root in targets for number in _postorder(targets, root, seen)]
    seen.clear()
    for root in reversed(finished):
        if component := set(_postorder(sources, root, seen)):
            yield component


def _postorder(neighbors: Mapping[int, Sequence[int]], root: int, seen: set[int]) -> Iterator[int]:
    """Yield the vertices that a depth-first search from `root` adds to `seen`, each after its descendants."""
    if root in seen:
        return
    seen.add(root)
    stack = [(root, iter(neighbors[root]))]
    while stack:
        number, remaining = stack[-1]
        following = next((other for other in remaining if other not in seen), None)
        if following is None:
            stack.pop()
            yield number
        else:
            seen.add(following)
            stack.append((following, iter(neighbors[following])))
