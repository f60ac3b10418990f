"""The state graph of a search with symmetry reduction: one state per orbit, and edges annotated with permutations
(Emerson and Sistla, Utilizing symmetry when model-checking under fairness assumptions, 1997)."""

from collections.abc import Mapping
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from quorate.compiler import ir
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.liveness.edge_permutations import EdgePermutations, NeedsFullGraph, label_swaps, sorting_swaps
from quorate.search.liveness.graph import EDGE_BYTES, STATE_BYTES, StateMask, TransitionGraph
from quorate.search.liveness.lasso import Lasso
from quorate.search.symmetry.canonical import Canonicalizer


class QuotientGraph(TransitionGraph):
    """The transitions between orbit representatives. A label describes the step from the source's representative. A
    step to another state of the same orbit is an edge, although it returns to its source."""

    edge_bytes = EDGE_BYTES + 4

    def __init__(
        self,
        search: BreadthFirstSearch,
        label_args: Mapping[str, tuple[str, ...]],
        cache_dir: Path | None,
        *,
        keeps_dropped: bool = False,
    ) -> None:
        assert search.canonicalizer is not None
        assert search.symmetry_finder is not None
        self.system = search.symmetry_finder.system
        self.canonicalizer, nodes = search.canonicalizer, search.canonicalizer.nodes
        self.tagging = Canonicalizer(self.system.variables, nodes, cache_dir, tagged=True)
        self.positions = [first for node in nodes for first in range(node.n)]
        self.identity = np.arange(len(self.positions), dtype=np.uint8)
        self.known_orders = {self.identity.tobytes(): 0}
        super().__init__(search, label_args, cache_dir, keeps_dropped=keeps_dropped)
        self.label_swaps = label_swaps(self.system, self.label_ranges, nodes)
        orders = np.frombuffer(b"".join(self.known_orders), np.uint8).reshape(-1, len(self.identity))
        self.permutations: EdgePermutations = EdgePermutations(self.permutation_ids, orders, self.label_swaps)

    def _sent_messages(self, handler: ir.ActionIR) -> tuple[int, ...]:
        # The messages in the representatives are not closed under permutations of the nodes.
        raise NeedsFullGraph

    def _expected_edges(self) -> int:
        """Return an estimate, because the search weights its counts by orbit size."""
        return super()._expected_edges() * self.state_count // max(1, sum(self.search.levels))

    def _grow_edges(self, needed: int) -> None:
        count = needed + needed // 16
        self.reserve(self.edge_bytes * count + STATE_BYTES * self.state_count)
        for array in (self.targets, self.labels, self.permutation_ids):
            # No view of the array exists yet, and resizing in place need not copy it.
            array.resize(count, refcheck=False)

    def _allocate_edges(self, count: int) -> None:
        super()._allocate_edges(count)
        self.permutation_ids = np.zeros(count, np.uint32)

    def _resolve_targets(self, pending: int, done: int) -> None:
        if done + pending > len(self.targets):
            self._grow_edges(done + pending)
        batch = self.search.expander.scratch_batch
        successors = np.frombuffer(memoryview(batch.buffer), np.uint64, pending * batch.words).reshape(-1, batch.words)
        # A pruned step has the sign bit set in its origin, and no successor.
        steps = np.flatnonzero(np.frombuffer(memoryview(batch.origins), np.int64, pending) >= 0)
        successors[steps], orders = self._canonicalize(successors[steps])
        self.permutation_ids[done + steps] = self._intern(orders)
        super()._resolve_targets(pending, done)

    def _canonicalize(self, states: NDArray[np.uint64]) -> tuple[NDArray[np.uint64], NDArray[np.uint8]]:
        """Return the representatives of packed states, and the order of the original nodes in each."""
        words = states.shape[1]
        tagged = np.empty((len(states), self.tagging.words), np.uint64)
        tagged[:, :words], tagged[:, words:] = states, self.identity
        self.tagging.canonicalize(tagged.ctypes.data, len(tagged))
        return tagged[:, :words], tagged[:, words:].astype(np.uint8)

    def _intern(self, orders: NDArray[np.uint8]) -> NDArray[np.uint32]:
        """Return the permutation id of each order."""
        # The Lehmer code of an order is less than the size of the symmetry group, so it fits in 64 bits.
        codes, columns = np.zeros(len(orders), np.int64), np.ascontiguousarray(orders.T)
        for index, position in enumerate(self.positions):
            codes = codes * (position + 1) + (columns[index - position : index] > columns[index]).sum(axis=0)
        _, examples, inverse = np.unique(codes, return_index=True, return_inverse=True)
        ids = [self.known_orders.setdefault(order.tobytes(), len(self.known_orders)) for order in orders[examples]]
        return np.array(ids, np.uint32)[inverse]

    def count_states(self, states: StateMask) -> int:
        sizes = self.canonicalizer.orbit_sizes_at(self.search.store.states_address, self.state_count)
        return int(np.frombuffer(memoryview(sizes), np.uint64)[states].sum())

    def unfold_loop(self, entry: tuple[int, ...], lasso: Lasso) -> list[tuple[int, tuple[int, ...]]]:
        """Return the labels and packed states of a real cycle through `entry`, a state in the orbit where the lasso's
        loop starts. One pass of the loop may end in another state of that orbit, so it is repeated until it closes."""
        _, (order,) = self._canonicalize(np.array([entry], np.uint64))
        steps: list[tuple[int, tuple[int, ...]]] = []
        start, state = order, entry
        while True:
            for (label, target), permutation in zip(lasso.loop, lasso.permutations, strict=True):
                real_label, state = label, self.search.store.state(target)
                for position, _ in sorting_swaps(order[None]):
                    real_label = int(self.label_swaps[position, real_label])
                order = order[self.permutations.orders[permutation]]
                for position, _ in sorting_swaps(order[None]):
                    state = self.canonicalizer.transpose(state, position)
                steps.append((real_label, state))
            if state == entry:
                return steps
            if (order == start).all():
                raise InternalError("a cycle of the quotient graph has no real counterpart", hint=BUG_REPORT_HINT)
