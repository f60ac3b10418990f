"""Monitoring by backtracking, for when overlapping calls or hidden steps allow too many configurations to track.

The monitor then keeps one linearization and extends it with each event. If an event does not fit, it searches again
from ever earlier points, and finally from the last position at which it knew every configuration.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from math import inf

from quorate.extensions.conformance.configurations import (
    ConfigSet,
    Position,
    as_config_set,
    drop_subsumed_configs,
)
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.linearization_search import (
    BudgetExceededError,
    LinearizationSearch,
    Observation,
    PathNode,
    SearchOrder,
)

MAX_CONFIGS_PER_EVENT = 50_000
"""The most configurations that an exhaustive search may visit between two events."""
LOCAL_BUDGET, FULL_BUDGET, BUDGET_PER_EVENT = 1_000, 50_000, 20
"""The configurations that a depth-first search of recent events, or of all events, may visit; and more per event."""
DETOUR_BUDGET, MAX_DETOUR_EVENTS = 30_000, 512
"""The configurations that a limited discrepancy search may visit, and the most events that it goes back."""
FIRST_CHECKPOINT, MAX_WINDOW = 500, 64_000
"""The number of retained events at which the monitor first tries to discard them, and at which it must."""
CHECKPOINT_BUDGET_PER_EVENT = 5


class UndecidedSearchError(Exception):
    """The search for a linearization reached a limit, with up to `open_calls` calls pending at once."""

    def __init__(self, open_calls: int) -> None:
        super().__init__()
        self.open_calls = open_calls


class Linearization(ConfigSet):
    """A monitor position that holds one of the possible configurations: the end of the path `end`.

    The path matches `length` observations. `roots` holds all configurations that were possible before them, or is empty
    if those were discarded.
    """

    __slots__ = ("end", "length", "roots")

    def __init__(self, roots: Sequence[PathNode], end: PathNode, length: int, calls: Mapping[int, Event]) -> None:
        super().__init__((end.config,), calls)
        self.roots, self.end, self.length = roots, end, length

    @classmethod
    def of(cls, position: Position) -> Linearization:
        """Return the position itself if it is a linearization, and otherwise an empty path that starts there."""
        start = as_config_set(position)
        if isinstance(start, Linearization):
            return start
        roots = [PathNode(config) for config in start.configs]
        return cls(roots, roots[0], 0, start.calls)

    def with_calls(self, calls: Mapping[int, Event]) -> Linearization:
        return Linearization(self.roots, self.end, self.length, calls)

    def rewind(self, count: int) -> tuple[PathNode, list[Observation]]:
        """Return the node that precedes the last `count` observations, and those observations in order."""
        node, observations = self.end, list[Observation]()
        while node.parent is not None and (len(observations) < count or node.observation is None):
            if node.observation is not None:
                observations.append(node.observation)
            node = node.parent
        return node, observations[::-1]

    def extend(self, search: LinearizationSearch, observation: Observation) -> Linearization | None:
        """Return a linearization that also matches `observation`, or None if there is none. Raises UndecidedSearchError
        if the search cannot decide."""
        end = self._search_recent(search, observation) or self._search_all(search, observation)
        calls = {slot: call for slot, call in observation.calls.items() if slot != observation.slot}
        return None if end is None else Linearization(self.roots, end, self.length + 1, calls)

    def _search_recent(self, search: LinearizationSearch, observation: Observation) -> PathNode | None:
        count = 0
        while count < self.length:
            node, observations = self.rewind(count)
            observations.append(observation)
            for order, budget in _local_attempts(count):
                with suppress(BudgetExceededError):
                    end = next(search.paths([node], observations, order, max_total=budget), None)
                    if end is not None:
                        return end
                    break
            count = 4 * count or 2
        return None

    def _search_all(self, search: LinearizationSearch, observation: Observation) -> PathNode | None:
        first, observations = self.rewind(self.length)
        observations.append(observation)
        roots, budget = self.roots or [first], FULL_BUDGET + BUDGET_PER_EVENT * self.length
        with suppress(BudgetExceededError):
            try:
                end = next(search.paths(roots, observations, SearchOrder.DEPTH_FIRST, max_total=budget), None)
            except BudgetExceededError:
                order, limit = SearchOrder.BREADTH_FIRST, MAX_CONFIGS_PER_EVENT
                end = next(search.paths(roots, observations, order, max_total=inf, max_per_level=limit), None)
            if end is not None or self.roots:
                return end
        raise UndecidedSearchError(max(len(seen.calls) for seen in observations))

    def checkpoint(self, search: LinearizationSearch) -> Linearization:
        """Bound the memory of a long run. If an attempt to compute every possible configuration is due and succeeds,
        return an empty path with those roots. Otherwise return this path, halved if it has reached `MAX_WINDOW`."""
        multiple, remainder = divmod(self.length, FIRST_CHECKPOINT)
        is_full = self.length >= MAX_WINDOW
        if self.roots and (is_full or (not remainder and multiple.bit_count() == 1)):
            budget = inf if is_full else CHECKPOINT_BUDGET_PER_EVENT * self.length
            observations = self.rewind(self.length)[1]
            order, limit = SearchOrder.BREADTH_FIRST, MAX_CONFIGS_PER_EVENT
            with suppress(BudgetExceededError):
                ends = search.paths(
                    self.roots, observations, order, max_total=budget, max_per_level=limit, is_exact=True
                )
                return Linearization.of(ConfigSet(drop_subsumed_configs(end.config for end in ends), self.calls))
        return self._last(self.length // 2) if is_full else self

    def _last(self, count: int) -> Linearization:
        """Return a copy that retains only the last `count` observations."""
        first, node, nodes = self.rewind(count)[0], self.end, list[PathNode]()
        while node is not first and node.parent is not None:
            nodes.append(node)
            node = node.parent
        end = PathNode(first.config)
        for node in reversed(nodes):
            end = PathNode(node.config, end, node.edge, node.observation)
        return Linearization((), end, count, self.calls)


def _local_attempts(count: int) -> Iterator[tuple[SearchOrder, int]]:
    """Yield the order and the budget of each attempt to search the last `count` events."""
    yield SearchOrder.DEPTH_FIRST, LOCAL_BUDGET + BUDGET_PER_EVENT * count
    if count <= MAX_DETOUR_EVENTS:
        yield SearchOrder.FEWEST_DETOURS, DETOUR_BUDGET
