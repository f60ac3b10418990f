"""A memoized search for an order of overlapping calls that explains a sequence of observations.

The algorithm is that of linearizability checkers (Wing and Gong, 1993; Lowe, Testing for linearizability, 2017). Unlike
the monitor's step-by-step closure, it sees the whole sequence, which allows these reductions:

* A call that returns within the sequence takes only the steps that match its result, and a canceled one none.
* Identical calls are interchangeable, so the one that returns first takes effect first.
* A call that does not return need not take effect, so a configuration subsumes those that used more such calls.
"""

import heapq
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from itertools import count
from typing import NamedTuple

from quorate.extensions.conformance.configurations import (
    CallSet,
    ConfigEdge,
    Configuration,
    call_outcome,
    matches_outcome,
    without_slot,
)
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.matching_steps import Matches, StepEngine

AS_RETURNED = None
"""The outcome recorded for a pending call whose step is known to match the call's return."""
MAX_CACHED_STEPS = 100_000
MAX_QUEUE_SIZE = 2_000_000
"""The most nodes that may wait to be visited. It bounds the memory for actions with very many successors."""


class Observation(NamedTuple):
    """A completed step, or the end of the call in `slot`, with the `calls` that were pending before it."""

    event: Event
    slot: int | None
    calls: Mapping[int, Event]
    is_read_only: bool


@dataclass(slots=True, eq=False)
class PathNode:
    """A configuration, reached from `parent` by taking the step `edge`, by matching `observation`, or by both."""

    config: Configuration
    parent: PathNode | None = None
    edge: ConfigEdge | None = None
    observation: Observation | None = None


class Level:
    """The configurations that the search has reached before one observation.

    `returns` maps the slot of each pending call that returns or is canceled later to its event, latest return first.
    """

    def __init__(self, calls: Mapping[int, Event], returns: Mapping[int, Event], *, is_exact: bool) -> None:
        self.returns, self.is_exact, self.size = returns, is_exact, 0
        self.returning = frozenset([(slot, AS_RETURNED) for slot in returns])
        ordered = [*reversed(list(returns.items())), *(call for call in calls.items() if call[0] not in returns)]
        self.calls = [(slot, event) for slot, event in ordered if not event.is_cancellation]
        self.reads: dict[Hashable, CallSet] = {}
        self._visited: dict[tuple[Hashable, CallSet], list[tuple[frozenset[int], CallSet]]] = {}

    def visit(self, config: Configuration) -> bool:
        """Record a configuration and return True, unless a recorded one subsumes it."""
        state, required, reads = config
        optional = frozenset[int]()
        if not self.is_exact:
            # The outcome of a call matters only if the call returns.
            optional = frozenset([slot for slot, _ in required - self.returning])
            required &= self.returning
            reads &= self.returning
        group = self._visited.setdefault((state, required), [])
        for other_optional, other_reads in group:
            if other_optional <= optional and reads <= other_reads:
                return False
        group.append((optional, reads))
        self.size += 1
        return True


class SearchOrder(Enum):
    """The order in which a search visits configurations. Every order is complete."""

    DEPTH_FIRST = auto()
    BREADTH_FIRST = auto()
    """Keeps only two levels in memory, and reaches subsuming configurations first."""
    FEWEST_DETOURS = auto()
    """Limited discrepancy search, which finds a single early step that a much later observation needs. A detour is a
    silent step, except the first one before an observation that does not match without it."""


class BudgetExceededError(Exception):
    """A search visited more configurations than its budget allows."""


class LinearizationSearch:
    """Searches of one model for paths that match observations."""

    def __init__(self, engine: StepEngine, hidden: Sequence[Event], interrupted: Callable[[], bool]) -> None:
        self.engine, self.hidden, self.interrupted = engine, hidden, interrupted
        self.dead_ends: dict[Hashable, PathNode] = {}
        """A path to each state that the most recent search reached just before the last observation."""
        self._step_cache: dict[tuple[Hashable, Hashable], Matches] = {}

    def paths(
        self,
        roots: Sequence[PathNode],
        observations: Sequence[Observation],
        order: SearchOrder,
        *,
        max_total: float,
        max_per_level: float = float("inf"),
        is_exact: bool = False,
    ) -> Iterator[PathNode]:
        """Yield paths that extend one of `roots` over all observations; at least one, if any exists.

        With `is_exact`, the paths cover every way in which the calls that remain pending may return. Raises
        BudgetExceededError beyond either number of configurations.
        """
        levels, ticket, total = dict(enumerate(_levels(observations, is_exact=is_exact))), count(), 0
        last, sign = len(observations) - 1, 1 if order is SearchOrder.BREADTH_FIRST else -1
        self.dead_ends = {}
        # Within a level, fewer linearized calls come first. A node is queued twice: to match, then to expand.
        queue: list[tuple[int, int, int, int, bool, PathNode]] = []

        def push(detours: int, index: int, node: PathNode, *, expand: bool = False) -> None:
            size = len(node.config.linearized) + expand
            heapq.heappush(queue, (detours, sign * index, size, next(ticket), expand, node))

        for root in roots:
            if (config := self._with_known_returns(root.config, levels[0])) is not None:
                push(0, 0, PathNode(config, root))
        while queue:
            detours, rank, _, _, expand, node = heapq.heappop(queue)
            index = abs(rank)
            level, observation = levels[index], observations[index]
            if sign > 0:
                levels.pop(index - 1, None)
            if expand:
                for successor in self._silent_successors(node, level, observation.slot):
                    push(detours, index, successor)
                continue
            if self.interrupted():
                raise KeyboardInterrupt
            self._add_reads(node, level)
            if not level.visit(node.config):
                continue
            total += 1
            if total > max_total or level.size > max_per_level or len(queue) > MAX_QUEUE_SIZE:
                raise BudgetExceededError
            matches = self._matches(node, observation)
            if index == last:
                self.dead_ends.setdefault(node.config.state, node)
                yield from matches
            else:
                for match in matches:
                    push(detours, index + 1, match)
            # Silent steps can be postponed past an observation that changes nothing, or that already took effect.
            is_done = (observation.slot, AS_RETURNED) in node.config.linearized
            if not (is_done or (matches and observation.is_read_only)):
                is_detour = order is SearchOrder.FEWEST_DETOURS and bool(
                    matches or (node.edge and not node.observation)
                )
                push(detours + is_detour, index, node, expand=True)

    def _steps(self, state: Hashable, event: Event) -> Matches:
        key = state, event.key
        steps = self._step_cache.get(key)
        if steps is None:
            if len(self._step_cache) >= MAX_CACHED_STEPS:
                self._step_cache.clear()
            steps = self._step_cache[key] = self.engine.steps(state, event)
        return steps

    def _with_known_returns(self, config: Configuration, level: Level) -> Configuration | None:
        """Compare the results that a configuration assumed with the actual ones. Return None if one was wrong."""

        def confirmed(calls: CallSet) -> CallSet:
            return frozenset(
                (slot, AS_RETURNED if slot in level.returns else outcome)
                for slot, outcome in calls
                if slot not in level.returns or matches_outcome(self.engine, outcome, level.returns[slot])
            )

        linearized = confirmed(config.linearized)
        is_possible = len(linearized) == len(config.linearized)
        return Configuration(config.state, linearized, confirmed(config.reads)) if is_possible else None

    def _add_reads(self, node: PathNode, level: Level) -> None:
        """Add the calls that can take effect in a node's state without changing it to the node's configuration."""
        state, linearized, reads = node.config
        possible = level.reads.get(state)
        if possible is None:
            possible = level.reads[state] = frozenset(
                (slot, AS_RETURNED if slot in level.returns else call_outcome(event, arguments, after))
                for slot, event in level.calls
                for arguments, after in self._steps(state, event)
                if after == state
            )
        if not possible <= reads:
            done = {slot for slot, _ in linearized}
            node.config = Configuration(state, linearized, reads.union([c for c in possible if c[0] not in done]))

    def _matches(self, node: PathNode, observation: Observation) -> list[PathNode]:
        """Return the nodes that match an observation directly after `node`."""
        config, event, slot = node.config, observation.event, observation.slot
        state, linearized, reads = config
        if event.is_cancellation:
            # No configuration of the search has the call, because its cancellation was known from the start.
            return [PathNode(config, node, None, observation)]
        if event.action is None:
            return [PathNode(config, node, None, observation)] if self.engine.matches_state(state, event) else []
        call = slot, AS_RETURNED
        if call in linearized:
            return [PathNode(Configuration(state, linearized - {call}, reads - {call}), node, None, observation)]
        has_read = call in reads
        reads = reads - {call} if has_read else reads
        matches = [PathNode(Configuration(state, linearized, reads), node, None, observation)] if has_read else []
        for arguments, after in self._steps(state, event):
            if after != state or not has_read:
                edge = ConfigEdge(config, arguments, event, slot)
                matches.append(PathNode(Configuration(after, linearized, reads), node, edge, observation))
        return matches

    def _silent_successors(self, node: PathNode, level: Level, skip_slot: int | None) -> Iterator[PathNode]:
        """Yield the nodes after one state-changing step of a hidden action, or of a call other than `skip_slot`."""
        config = node.config
        state, linearized, reads = config
        for event in self.hidden:
            for arguments, after in self._steps(state, event):
                if after != state:
                    yield PathNode(Configuration(after, linearized, reads), node, ConfigEdge(config, arguments, event))
        done, tried = {slot for slot, _ in linearized}, set[Hashable]()
        for slot, event in level.calls:
            if slot in done or slot == skip_slot:
                continue
            returns = slot in level.returns
            if returns or not level.is_exact:
                kind = event.key, returns, (slot, AS_RETURNED) in reads
                if kind in tried:
                    continue
                tried.add(kind)
            for arguments, after in self._steps(state, event):
                if after != state:
                    call = slot, AS_RETURNED if returns else call_outcome(event, arguments, after)
                    successor = Configuration(after, linearized | {call}, without_slot(reads, slot))
                    yield PathNode(successor, node, ConfigEdge(config, arguments, event, slot))


def _levels(observations: Sequence[Observation], *, is_exact: bool) -> list[Level]:
    """Return an empty level for each observation, pairing the pending calls with their returns."""
    levels, returns = [], dict[int, Event]()
    for event, slot, calls, _ in reversed(observations):
        # A slot is reused after its call returns, so this observation's own slot refers to an earlier call.
        returns = {other: end for other, end in returns.items() if other in calls and other != slot}
        if slot is not None:
            returns[slot] = event
        levels.append(Level(calls, returns, is_exact=is_exact))
    return levels[::-1]
