"""The driver of the searches on the local graph. Its generators pause between slices of work."""

from collections.abc import Collection, Generator, Iterator, Sequence

from quorate.codegen.native.primitives import Words
from quorate.search.cover.convergence.fair_exits import inner_actions, is_in_component, nodes_on_cycles
from quorate.search.cover.convergence.fair_loss import FairLossRule
from quorate.search.cover.convergence.local_graph import LocalGraph, LocalNode
from quorate.search.cover.convergence.runs import RunSearch
from quorate.search.cover.engine.main_loop import CoverEngine
from quorate.search.cover.engine_setup import TooManyMessagesError
from quorate.search.cover.local_search import WORK_PER_SLICE, LocalSearch
from quorate.search.cover.search import CoveringSearch


class LocalGraphSearch(CoveringSearch):
    """A search whose plan has no tallies or dead fields, and whose properties are the conditions of temporal ones."""

    entry_points = (
        CoverEngine.load,
        *(LocalGraph.add_root, LocalGraph.includes, LocalGraph.find_certain_messages, LocalGraph.nodes_where),
        *(LocalGraph.label, LocalGraph.resting_places, FairLossRule.resting_nodes),
        *(nodes_on_cycles, is_in_component, inner_actions),
        *(RunSearch.aim, RunSearch.start, RunSearch.run, RunSearch.found_steps),
    )
    may_use_rounds = False
    coverage_bounds = LocalSearch.coverage_bounds
    """The graph merges the messages of different runs, so its steps need not be real."""

    def _start(self, message_room: int) -> None:
        super()._start(message_room)
        engine = self.engine

        def bitset() -> Words:
            return Words([0] * engine.parts.message_room)

        key = Words([0] * self.layout.local.words)
        graph = LocalGraph(engine.parts, engine.moves, engine.log.constraints, key, bitset(), bitset())
        self.runs = self.program.copy(RunSearch(graph, bitset(), bitset(), bitset()))
        self.graph = self.runs.graph
        self.loss_rule = self.program.copy(FairLossRule(self.graph, bitset(), bitset()))

    def build_graph(self, fair_actions: Collection[str]) -> Iterator[None]:
        while True:
            try:
                self._add_roots()
                yield from self._search(merges=True)
                break
            except TooManyMessagesError:
                self._restart(2 * self.engine.parts.message_room)
        self.graph.is_fair = [action.name in fair_actions for action in self.layout.system.actions]
        self.graph.find_certain_messages()

    def _add_roots(self) -> None:
        engine = self.engine
        for state in self.initial:
            self.poll()
            engine.load(*self._arguments(state))
            self.graph.add_root(engine.source)

    def find_run(
        self, targets: list[LocalNode], *, needs_pending: bool = True, comes_to_rest: bool = False
    ) -> Generator[None, None, bool]:
        """Return True if a run of the model ends in one of the targets. `runs` then has its steps."""
        self.runs.aim(targets, needs_pending, comes_to_rest)
        # Unless it forbids messages, merging would only find the graph again.
        if comes_to_rest and not (yield from self._search(merges=True)):
            return False
        return (yield from self._search(merges=False))

    def _search(self, *, merges: bool) -> Generator[None, None, bool]:
        self.runs.start(merges)
        yield
        while not self.runs.run(WORK_PER_SLICE):
            yield
        return self.runs.found is not None

    def cycling_nodes(self, waiting: list[LocalNode]) -> list[LocalNode]:
        """Return the `waiting` nodes through which a fair run may cycle."""
        nodes: list[LocalNode] = self.program.call(nodes_on_cycles, self.graph, waiting)
        return nodes

    def actions_around(self, node: LocalNode) -> list[int]:
        """Return the actions within the component of one of the `cycling_nodes`."""
        return sorted(set(self.program.call(inner_actions, node)[:]))

    def is_around(self, state: Sequence[int], node: LocalNode) -> bool:
        """Return True if a packed state is in the component of one of the `cycling_nodes`."""
        self.engine.load(*self._arguments(state))
        return bool(self.program.call(is_in_component, self.graph, self.engine.source, node))

    def local_states(self) -> Iterator[Words]:
        return (node.key for node in self.graph.nodes[:] if len(node.actors))

    def covers(self, state: Sequence[int]) -> bool:
        self.engine.load(*self._arguments(state))
        return self.graph.includes(self.engine.source)
