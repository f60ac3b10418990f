"""The synchronous product of a state graph and a Büchi automaton."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from quorate.language.properties.ltl import Formula
from quorate.search.liveness.buchi import AutomatonTooLarge, BuchiAutomaton, BuchiEdge
from quorate.search.liveness.graph import STATE_BYTES, AcceptanceBits, StateMask, TransitionGraph, array_addresses
from quorate.search.liveness.product_codegen import ProductArg, ProductKernel

MAX_DENSE_ATOMS = 8
"""Up to this many atoms, every valuation gets a letter. With more, only the valuations that occur do."""
MAX_ATOMS = 64
"""The number of atoms whose values fit in one 64-bit valuation."""
MAX_TABLE_SIZE = 1 << 16
"""The limit on letters and on entries, which the generated code numbers with 16 bits."""
NODE_ID_BYTES = 4
"""The memory per pair of a state and an entry, reachable or not."""
ROOT_BYTES = 32
"""The temporary memory per initial node."""


class Alphabet:
    """The Büchi automaton's input alphabet. Each graph state has one letter: the ID of its truth assignment to the
    atomic propositions."""

    def __init__(self, atoms: Sequence[Formula], truth: Mapping[Formula, StateMask], state_count: int) -> None:
        """Raises AutomatonTooLarge if there are too many atoms or valuations."""
        if len(atoms) > MAX_ATOMS:
            raise AutomatonTooLarge
        codes: NDArray[Any] = np.zeros(state_count, np.uint16 if len(atoms) <= MAX_DENSE_ATOMS else np.uint64)
        for number, formula in enumerate(atoms):
            codes |= truth[formula].astype(codes.dtype) << codes.dtype.type(number)
        if len(atoms) <= MAX_DENSE_ATOMS:
            self.valuations = list(range(1 << len(atoms)))
        else:
            distinct, codes = np.unique(codes, return_inverse=True)
            self.valuations = distinct.tolist()
        if len(self.valuations) > MAX_TABLE_SIZE:
            raise AutomatonTooLarge
        self.letters = codes.astype(np.uint16)

    def matching_letters(self, transition: BuchiEdge) -> list[bool]:
        return [all(code >> number & 1 == value for number, value in transition.guard) for code in self.valuations]


class ProductGraph(TransitionGraph):
    """The part of the product of a state graph and a Büchi automaton that is reachable from `starts`. A node pairs a
    graph state with an entry: an automaton state and the acceptance bits of the transition into it."""

    def __init__(
        self,
        graph: TransitionGraph,
        buchi: BuchiAutomaton,
        alphabet: Alphabet,
        starts: NDArray[np.intp],
        cache_dir: Path | None,
    ) -> None:
        """Build the product. Raises StopAtLimit at the memory limit, or AutomatonTooLarge."""
        self.search, self.label_ranges, self.code, self.graph = graph.search, graph.label_ranges, graph.code, graph
        edges = [t for row in (buchi.start, *buchi.transitions) for t in row]
        entries = {key: number for number, key in enumerate(dict.fromkeys((t.target, t.acceptance) for t in edges))}
        entry_count, letter_count = len(entries), len(alphabet.valuations)
        if entry_count > MAX_TABLE_SIZE:
            raise AutomatonTooLarge
        max_nodes = graph.state_count * entry_count
        used, limit = graph.memory_bytes + NODE_ID_BYTES * max_nodes, self.search.limits.max_memory
        self.reserve(used + ROOT_BYTES * len(starts))
        node_limit = max_nodes if limit is None else (limit - self.search.memory_bytes - used) // STATE_BYTES
        # The OS provides memory only for the part of these arrays that is written.
        ids = np.zeros(max_nodes, np.uint32)
        self.node_state: NDArray[np.uint32] = np.empty(max_nodes, np.uint32)
        self.node_entry: NDArray[np.uint16] = np.empty(max_nodes, np.uint16)
        stutters, offsets = np.zeros(max_nodes, np.uint8), np.zeros(max_nodes + 1, np.uint64)
        count = self._add_initial_nodes(buchi, alphabet, entries, starts, ids)
        self.roots = np.arange(count)
        table = [self._entries_by_letter(buchi.transitions[q], alphabet, entries) for q, _ in entries]
        lengths = [len(cell) for row in table for cell in row]
        row_starts = np.concatenate([[0], np.cumsum(lengths)]).astype(np.uint32)
        columns = np.array([entry for row in table for letter in row for entry in letter] or [0], np.uint16)
        cells = np.zeros(ProductArg.CELLS, np.uint64)
        inputs = (graph.offsets, graph.targets, graph.labels, alphabet.letters, row_starts, columns, ids)
        cells[: ProductArg.NEW_TARGETS] = array_addresses(*inputs, self.node_state, self.node_entry, stutters, offsets)
        cells[ProductArg.NODE_COUNT :] = count, entry_count, letter_count, graph.stutter_label, node_limit
        code = ProductKernel(cache_dir)
        self.state_count = count = code.explore(cells.ctypes.data)
        self.reserve(used + STATE_BYTES * count)
        self.node_state, self.node_entry = self.node_state[:count].copy(), self.node_entry[:count].copy()
        self.can_stutter, self.offsets = stutters[:count] != 0, offsets[: count + 1].copy()
        self.edge_count = int(self.offsets[-1])
        self.edge_bytes = graph.edge_bytes
        self.reserve(used + self.memory_bytes)
        self.targets, self.labels = np.empty(self.edge_count, np.uint32), np.empty(self.edge_count, np.uint16)
        cells[ProductArg.STATE : ProductArg.CAN_STUTTER] = array_addresses(self.node_state, self.node_entry)
        cells[ProductArg.NEW_TARGETS : ProductArg.NODE_COUNT] = array_addresses(self.targets, self.labels)
        cells[ProductArg.NODE_COUNT] = count
        code.fill(cells.ctypes.data)
        if graph.permutations is not None:
            self.permutations = graph.permutations.with_ids(self._copy_to_edges(graph.permutations.ids, code, cells))
        self.marks, self.scc_ids = np.zeros(count, np.uint8), np.empty(count, np.uint32)
        self.acceptance: AcceptanceBits = np.array([bits for _, bits in entries], np.uint16)[self.node_entry]
        self.accepts_all: StateMask = np.array([buchi.accepts_all[q] for q, _ in entries])[self.node_entry]
        self.in_accepting_scc: StateMask = np.array([buchi.in_accepting_scc[q] for q, _ in entries])[self.node_entry]

    def _copy_to_edges(
        self, values: NDArray[np.uint32], code: ProductKernel, cells: NDArray[np.uint64]
    ) -> NDArray[np.uint32]:
        """Give each edge the value of the graph's edge that it follows, or 0 if it stutters. The kernel copies 16-bit
        labels, so each half of the values is passed in their place."""
        result, copied = np.zeros(self.edge_count, np.uint32), np.empty(self.edge_count, np.uint16)
        for shift in (0, 16):
            half = (values >> shift).astype(np.uint16)
            cells[ProductArg.LABELS], cells[ProductArg.NEW_LABELS] = array_addresses(half, copied)
            cells[ProductArg.STUTTER_LABEL] = 0
            code.fill(cells.ctypes.data)
            result |= copied.astype(np.uint32) << shift
        return result

    def _add_initial_nodes(
        self,
        buchi: BuchiAutomaton,
        alphabet: Alphabet,
        entries: Mapping[tuple[int, int], int],
        starts: NDArray[np.intp],
        ids: NDArray[np.uint32],
    ) -> int:
        """Number the initial nodes in state order and return their count."""
        keys = [np.empty(0, np.intp)]
        for entry, matches in enumerate(self._letters_by_entry(buchi.start, alphabet, entries)):
            keys.append(starts[matches[alphabet.letters[starts]]] * len(entries) + entry)
        nodes = np.sort(np.concatenate(keys))
        ids[nodes] = np.arange(1, len(nodes) + 1)
        self.node_state[: len(nodes)], self.node_entry[: len(nodes)] = nodes // len(entries), nodes % len(entries)
        return len(nodes)

    @staticmethod
    def _letters_by_entry(
        transitions: tuple[BuchiEdge, ...], alphabet: Alphabet, entries: Mapping[tuple[int, int], int]
    ) -> list[NDArray[np.bool_]]:
        """Return, for each (automaton state, acceptance bits) pair, a mask of the letters that lead to it."""
        masks = [np.zeros(len(alphabet.valuations), bool) for _ in entries]
        for edge in transitions:
            masks[entries[edge.target, edge.acceptance]] |= np.array(alphabet.matching_letters(edge), bool)
        return masks

    def _entries_by_letter(
        self, transitions: tuple[BuchiEdge, ...], alphabet: Alphabet, entries: Mapping[tuple[int, int], int]
    ) -> list[list[int]]:
        masks = np.array(self._letters_by_entry(transitions, alphabet, entries))
        return [np.flatnonzero(masks[:, letter]).tolist() for letter in range(len(alphabet.valuations))]

    @property
    def expanded_states(self) -> StateMask | slice:
        expanded: StateMask = self.node_state < self.search.stats.expanded
        return expanded

    @property
    def no_stutter_states(self) -> StateMask | None:
        mask: StateMask = ~self.can_stutter
        return mask

    def to_state_ids(self, states: NDArray[Any]) -> NDArray[Any]:
        ids: NDArray[Any] = self.node_state[states]
        return ids
