"""The runs of a model that an automaton accepts, as a graph of the same form."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from quorate.data.reasons.inconclusive import LimitReached
from quorate.language.properties.ltl import Formula
from quorate.search.limits import StopAtLimit
from quorate.search.liveness.buchi import Automaton, Move
from quorate.search.liveness.graph import Earned, Graph, Subset, addresses
from quorate.search.liveness.product_codegen import ProductCell, ProductCode

FEW = 8
"""So many formulas about one state have a letter for each choice of their values; of more, those that occur have."""


class Letters:
    """The letter of each state of a graph: a number for the formulas that are true of it."""

    def __init__(self, asked: Sequence[Formula], true: Mapping[Formula, Subset], states: int) -> None:
        codes: NDArray[Any] = np.zeros(states, np.uint16 if len(asked) <= FEW else np.uint64)
        for number, formula in enumerate(asked):
            codes |= true[formula].astype(codes.dtype) << codes.dtype.type(number)
        self.codes = list(range(1 << len(asked)))
        if len(asked) > FEW:
            found, codes = np.unique(codes, return_inverse=True)
            self.codes = found.tolist()
        self.of_state = codes.astype(np.uint16)

    def where(self, move: Move) -> list[bool]:
        """For each letter, whether a move can read it."""
        return [all(code >> number & 1 == value for number, value in move.when) for code in self.codes]


class Product(Graph):
    """The runs through a graph that an automaton reads, from some states on. Its states are called nodes here: each is
    a state of the graph and one of the automaton."""

    def __init__(
        self, graph: Graph, machine: Automaton, letters: Letters, begins: NDArray[np.intp], cache_dir: Path | None
    ) -> None:
        """Raises StopAtLimit when the memory limit does not allow it."""
        self.search, self.labelling, self.code, self.graph = graph.search, graph.labelling, graph.code, graph
        moves = [move for some in (machine.start, *machine.moves) for move in some]
        entries = {one: number for number, one in enumerate(dict.fromkeys((move.to, move.earned) for move in moves))}
        kinds, alphabet = len(entries), len(letters.codes)
        ids = np.zeros(graph.states * kinds, np.uint32)
        most = graph.states * kinds
        self.state: NDArray[np.uint32] = np.empty(most, np.uint32)
        self.entry: NDArray[np.uint16] = np.empty(most, np.uint16)
        stays, ends = np.zeros(most, np.uint8), np.zeros(most + 1, np.uint64)
        count = self._begin(machine, letters, entries, begins, ids)
        self.roots = np.arange(count)
        ways = [self._read(machine.moves[to], letters, entries) for to, _ in entries]
        lengths = [len(one) for some in ways for one in some]
        ways_at = np.concatenate([[0], np.cumsum(lengths)]).astype(np.uint32)
        followed = np.array([one for some in ways for letter in some for one in letter] or [0], np.uint16)
        reading = np.zeros(ProductCell.CELLS, np.uint64)
        known = (graph.offsets, graph.targets, graph.labels, letters.of_state, ways_at, followed, ids)
        reading[: ProductCell.NEW_TARGETS] = addresses(*known, self.state, self.entry, stays, ends)
        reading[ProductCell.COUNT :] = count, kinds, alphabet, graph.rests
        code = ProductCode(cache_dir)
        self.states = count = code.explore(reading.ctypes.data)
        self.state, self.entry = self.state[:count].copy(), self.entry[:count].copy()
        self.stays, self.offsets = stays[:count] != 0, ends[: count + 1].copy()
        self.edges = int(self.offsets[-1])
        self._refuse_too_many()
        self.targets, self.labels = np.empty(self.edges, np.uint32), np.empty(self.edges, np.uint16)
        reading[ProductCell.STATE : ProductCell.STAYS] = addresses(self.state, self.entry)
        reading[ProductCell.NEW_TARGETS : ProductCell.COUNT] = addresses(self.targets, self.labels)
        reading[ProductCell.COUNT] = count
        code.fill(reading.ctypes.data)
        self.marks, self.low = np.zeros(count, np.uint8), np.empty(count, np.uint32)
        self.earned: Earned = np.array([earned for _, earned in entries], np.uint16)[self.entry]
        self.is_decided: Subset = np.array([machine.accepts[to] for to, _ in entries])[self.entry]
        self.is_open: Subset = np.array([machine.stays[to] for to, _ in entries])[self.entry]

    def _begin(
        self,
        machine: Automaton,
        letters: Letters,
        entries: Mapping[tuple[int, int], int],
        begins: NDArray[np.intp],
        ids: NDArray[np.uint32],
    ) -> int:
        """Number the nodes that runs begin with, in the order of the states; how many there are."""
        places = [np.empty(0, np.intp)]
        for number, read in enumerate(self._readers(machine.start, letters, entries)):
            places.append(begins[read[letters.of_state[begins]]] * len(entries) + number)
        found = np.sort(np.concatenate(places))
        ids[found] = np.arange(1, len(found) + 1)
        self.state[: len(found)], self.entry[: len(found)] = found // len(entries), found % len(entries)
        return len(found)

    @staticmethod
    def _readers(
        moves: tuple[Move, ...], letters: Letters, entries: Mapping[tuple[int, int], int]
    ) -> list[NDArray[np.bool_]]:
        """For each entry the letters with which some moves lead there."""
        found = [np.zeros(len(letters.codes), bool) for _ in entries]
        for move in moves:
            found[entries[move.to, move.earned]] |= np.array(letters.where(move), bool)
        return found

    def _read(
        self, moves: tuple[Move, ...], letters: Letters, entries: Mapping[tuple[int, int], int]
    ) -> list[list[int]]:
        """For each letter the entries that some moves lead to."""
        readers = np.array(self._readers(moves, letters, entries))
        return [np.flatnonzero(readers[:, letter]).tolist() for letter in range(len(letters.codes))]

    def _refuse_too_many(self) -> None:
        search, limit = self.search, self.search.limits.max_memory
        if limit is not None and search.memory_bytes + self.graph.memory_bytes + self.memory_bytes > limit:
            raise StopAtLimit(LimitReached("memory", limit, "graph"))

    @property
    def is_known(self) -> Subset | slice:
        known: Subset = self.state < self.search.tally.expanded
        return known

    @property
    def leaves(self) -> Subset | None:
        leaves: Subset = ~self.stays
        return leaves

    def origin(self, states: NDArray[Any]) -> NDArray[Any]:
        found: NDArray[Any] = self.state[states]
        return found
