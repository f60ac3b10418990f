"""Find the shortest clauses that are false in a CTI and true in all sampled reachable states.

This is a hitting set problem: the clause needs, for each reachable state, an atom on which that state differs from the
CTI. The search branches on the state with the fewest differences instead of enumerating clauses.
"""

from collections.abc import Container, Iterator

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.truth_table import MultiSizeTruthTable, TruthArray
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.analyses.prove.lemmas.work_budget import CLAUSE_RATE, WORD_RATE, WorkBudget

NEAREST_ROWS = 100
"""The number of reachable rows closest to the CTI (in Hamming distance) that a search starts with."""
MAX_CTI_ROWS = 24
MAX_LITERALS = 5
type AtomMask = int
"""A set of usable atoms as a bit mask. The lowest bit is the most readable atom."""


class ClauseFinder:
    """A generator of clauses that hold in the truth table rows of reachable states. It starts with a random subset of
    the rows and adds any row that refutes a candidate."""

    def __init__(self, tables: MultiSizeTruthTable, vocabulary: Vocabulary, budget: WorkBudget) -> None:
        self.tables, self.atoms, self.budget = tables, vocabulary.atoms, budget
        self.permutations = vocabulary.atom_permutations()
        self._column_index = {atom: column for column, atom in enumerate(tables.usable)}
        self._rows, self._all_rows = _pack_rows(np.zeros((0, len(tables.usable)), dtype=np.uint8)), 0
        self._columns = [0] * len(tables.usable)
        """For each usable atom, the bit set of the rows in which it is true."""
        self.add_rows(tables.sample_rows())
        self._word_columns = np.ascontiguousarray(self._rows.T)
        self._cti_columns, self._cti_masks = [0] * len(self.atoms), list[int]()
        """For each atom, the bit set of the CTI rows in which it is true; for each CTI, the bit set of its rows."""
        self._shifted_names = [{name for name in atom.names if f"[{name} - 1]" in atom.text} for atom in self.atoms]
        self._verified = set[Clause]()
        self._canonical: dict[Clause, Clause] = {}

    def blocking_clauses(self, cti: TruthArray, atoms: Container[int], max_count: int, steps: int) -> Iterator[Clause]:
        """Return about `max_count` shortest clauses over `atoms` that exclude a CTI, given as truth table rows."""
        usable = self.tables.usable
        allowed = _pack_rows(np.array([[atom in atoms for atom in usable]], dtype=np.uint8))[0]
        rows = _pack_rows(cti[:, usable]) & allowed
        searches = [dfs for row in rows[_unique_indices(rows)] if (dfs := self._start_search(row, allowed)) is not None]
        # The farther a row is from every reachable row, the more clauses exclude it.
        searches = sorted(searches, key=lambda dfs: -dfs.differences[0].bit_count())[:MAX_CTI_ROWS]
        clauses, remaining = dict[Clause, None](), steps
        for limit in range(1, MAX_LITERALS + 1):
            if remaining <= 0 or len(clauses) >= (1 if limit == MAX_LITERALS else max_count):
                break
            for i, dfs in enumerate(searches):
                remaining -= dfs.run(limit, remaining // (len(searches) - i), max_count)
                new = (tuple(sorted((usable[n], not dfs.cti >> n & 1) for n in _set_bits(mask))) for mask in dfs.hits)
                clauses |= dict.fromkeys(map(self.canonicalize, filter(self._has_index_triggers, new)))
        self.budget.stats.tried += steps - remaining
        self.budget.stats.survived += len(clauses)
        self.budget.spend(steps - remaining + 3 * len(clauses), CLAUSE_RATE)
        return iter(clauses)

    def _has_index_triggers(self, clause: Clause) -> bool:
        """Return False if a clause mentions `seq[n - 1]` but uses `n` nowhere else. A simpler clause exists, and z3
        would have no term with which to instantiate `n`."""
        shifted = set().union(*(self._shifted_names[atom] for atom, _ in clause))
        return not shifted or shifted <= {
            name for atom, _ in clause for name in self.atoms[atom].names if name not in self._shifted_names[atom]
        }

    def _start_search(self, cti: NDArray[np.uint64], allowed: NDArray[np.uint64]) -> _HittingSetSearch | None:
        """Set up the search for one CTI row. Return None if a reachable row agrees with it on all `allowed` atoms."""
        self.budget.spend(self._word_columns.size + 20_000, WORD_RATE)
        distance = np.zeros(self._word_columns.shape[1], dtype=np.uint16)
        for column, word, wanted in zip(self._word_columns, cti, allowed, strict=True):
            distance += np.bitwise_count((column ^ word) & wanted)
        if not distance.min() or self.agreeing_row(_to_mask(allowed), _to_mask(cti)) is not None:
            return None
        # Use a stable order so that the selected rows do not depend on the NumPy implementation.
        radius = np.searchsorted(np.cumsum(np.bincount(distance)), NEAREST_ROWS)
        near = np.flatnonzero(distance <= radius)
        near = near[np.argsort(distance[near], kind="stable")[:NEAREST_ROWS]]
        masks = [_to_mask(row) for row in (self._rows[near] ^ cti) & allowed]
        return _HittingSetSearch(self, _to_mask(cti), _to_mask(allowed), masks)

    def agreeing_row(self, chosen: AtomMask, cti: AtomMask) -> AtomMask | None:
        """Return the truth table row of a reachable state that matches `cti` on the `chosen` atoms, or None."""
        rest = self._all_rows
        for column in _set_bits(chosen):
            rest = rest & self._columns[column] if cti >> column & 1 else rest ^ (rest & self._columns[column])
            if not rest:
                return None
        return _to_mask(self._rows[rest.bit_length() - 1])

    def holds(self, clause: Clause) -> bool:
        """Return True if a clause holds in all sampled states. Otherwise record a counterexample for later searches."""
        rest = self._all_rows
        for atom, positive in clause:
            column = self._columns[self._column_index[atom]]
            rest = rest ^ (rest & column) if positive else rest & column
        if rest:
            return False
        if clause not in self._verified:
            self.budget.spend(20 * len(self.tables.tables), CLAUSE_RATE)
            if (row := self.tables.refuting_row(clause)) is not None:
                self.add_rows(row)
                return False
            self._verified.add(clause)
        return True

    def add_rows(self, rows: TruthArray) -> None:
        """Add truth table rows that every future clause must satisfy."""
        self.budget.spend(len(self._columns), CLAUSE_RATE)
        self.budget.spend(20 * rows.size, WORD_RATE)
        rows = rows[:, self.tables.usable]
        packed = _pack_rows(rows)
        unique, first = _unique_indices(packed), len(self._rows)
        self._rows = np.concatenate([self._rows, packed[unique]])
        self._all_rows = (1 << len(self._rows)) - 1
        for index, column in enumerate(_column_bitsets(rows[unique])):
            self._columns[index] |= column << first

    def add_cti(self, cti: TruthArray) -> None:
        """Record the rows of a CTI under all permutations of the bound variables."""
        total = np.array([renamed for renamed in self.permutations if None not in renamed], dtype=np.int64)
        rows = cti[:MAX_CTI_ROWS][:, total].reshape(-1, cti.shape[1])
        first = self._cti_masks[-1].bit_length() if self._cti_masks else 0
        self._cti_masks.append((1 << len(rows)) - 1 << first)
        for atom, column in enumerate(_column_bitsets(rows)):
            self._cti_columns[atom] |= column << first

    def count_blocked(self, clause: Clause, last: int) -> tuple[int, int]:
        """Return how many of the `last` most recent CTIs a clause excludes, and how many it excludes overall."""
        rest = (1 << self._cti_masks[-1].bit_length()) - 1
        for atom, positive in clause:
            rest = rest ^ (rest & self._cti_columns[atom]) if positive else rest & self._cti_columns[atom]
        is_false = [bool(rest & mask) for mask in self._cti_masks]
        return sum(is_false[len(is_false) - last :]), sum(is_false)

    def canonicalize(self, clause: Clause) -> Clause:
        """Return the smallest clause that equals `clause` up to a permutation of the bound variables."""
        if clause not in self._canonical:
            images = ([(renamed[atom], positive) for atom, positive in clause] for renamed in self.permutations)
            valid = (sorted(image) for image in images if all(atom is not None for atom, _ in image))
            self._canonical[clause] = tuple(min(valid, default=clause))  # type: ignore[arg-type]
            self.budget.spend(len(self.permutations) // 4, CLAUSE_RATE)
        return self._canonical[clause]

    def cost(self, clause: Clause) -> float:
        """Return a readability cost that grows with atom weights, variable count and source length."""
        atoms = [self.atoms[index] for index, _ in clause]
        names = {name for atom in atoms for name in atom.names}
        length = sum(len(atom.text) for atom in atoms) / len(clause)
        return sum(atom.weight for atom in atoms) + 0.5 * len(names) + 0.01 * length


class _HittingSetSearch:
    """A depth-first search for atom sets on which every reachable row differs from the `cti` row. `differences` holds
    the differing atoms of the reachable rows examined so far."""

    def __init__(self, finder: ClauseFinder, cti: AtomMask, usable: AtomMask, differences: list[AtomMask]) -> None:
        self.finder, self.cti, self.usable, self.differences = finder, cti, usable, differences
        self.hits: list[AtomMask] = []
        self.fuel = self.limit = 0
        self._shorter: list[AtomMask] = []

    def run(self, size: int, steps: int, limit: int) -> int:
        """Collect about `limit` hitting sets of exactly `size` atoms within `steps`. Return the steps used."""
        self._shorter, self.hits, self.fuel, self.limit = [*self._shorter, *self.hits], [], steps, limit
        self._extend_hitting_set(0, size, list(self.differences), self.usable)
        return steps - self.fuel

    def _find_unhit_row(self, chosen: AtomMask) -> AtomMask | None:
        """Return the differing atoms of a reachable row that `chosen` does not hit, or None if it hits all rows."""
        self.fuel -= 1
        row = self.finder.agreeing_row(chosen, self.cti)
        if row is None:
            return None
        self.differences.append((row ^ self.cti) & self.usable)
        return self.differences[-1]

    def _extend_hitting_set(self, chosen: AtomMask, needed: int, unhit: list[AtomMask], allowed: AtomMask) -> None:
        """Add `needed` atoms from `allowed` to `chosen`, branching on the unhit row with the fewest options."""
        self.fuel -= 1 + len(unhit) // 32
        if not unhit:
            difference = self._find_unhit_row(chosen)
            if difference is None:
                return
            unhit = [difference]
        if needed == 1:
            self._add_last_atom(chosen, unhit, allowed)
            return
        for column in _set_bits(min((row & allowed for row in unhit), key=int.bit_count)):
            if self.fuel <= 0 or len(self.hits) >= self.limit:
                return
            bit = 1 << column
            allowed ^= bit
            self._extend_hitting_set(chosen | bit, needed - 1, [row for row in unhit if not row & bit], allowed)

    def _add_last_atom(self, chosen: AtomMask, unhit: list[AtomMask], allowed: AtomMask) -> None:
        """Record each way to complete `chosen` with one atom that hits all remaining rows."""
        for row in unhit:
            allowed &= row
            if not allowed:
                return
        while allowed:
            bit = allowed & -allowed
            difference = self._find_unhit_row(chosen | bit)
            if difference is None and not any(subset & (chosen | bit) == subset for subset in self._shorter):
                self.hits.append(chosen | bit)
            allowed &= ~bit if difference is None else difference


def _set_bits(mask: AtomMask) -> Iterator[int]:
    while mask:
        lowest = mask & -mask
        yield lowest.bit_length() - 1
        mask ^= lowest


def _pack_rows(rows: TruthArray) -> NDArray[np.uint64]:
    packed = np.packbits(rows, axis=1, bitorder="little")
    return np.ascontiguousarray(np.pad(packed, ((0, 0), (0, -packed.shape[1] % 8 or 8 * (not packed.shape[1]))))).view(
        "<u8"
    )


def _column_bitsets(rows: TruthArray) -> list[int]:
    """Return each column as an integer with one bit per row."""
    columns = np.packbits(np.ascontiguousarray(rows.T), axis=1, bitorder="little")
    return [int.from_bytes(column.tobytes(), "little") for column in columns]


def _to_mask(words: NDArray[np.uint64]) -> AtomMask:
    return int.from_bytes(words.tobytes(), "little")


def _unique_indices(rows: NDArray[np.uint64]) -> NDArray[np.int64]:
    """Return the index of the first occurrence of each row. A 64-bit hash collision can, rarely, drop a row."""
    factors = np.random.default_rng(2).integers(1, 2**63, (rows.shape[1],), dtype=np.uint64) | np.uint64(1)
    mixed = rows * factors
    mixed ^= mixed >> np.uint64(29)
    digests: NDArray[np.uint64] = (mixed * factors[::-1]).sum(axis=1, dtype=np.uint64)
    return np.sort(np.unique(digests, return_index=True)[1])
