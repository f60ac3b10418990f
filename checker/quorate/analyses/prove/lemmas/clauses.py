"""The shortest clauses that are false in one state and true in all reachable ones.

A reachable state differs from the odd one in some conditions, and a clause needs one of these for each reachable state.
So the search for it branches on the state that differs least, and nothing is ever enumerated.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.truth_table import AllTruths, Bits
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.analyses.prove.lemmas.work_budget import CLAUSE_STEPS, WORDS, Effort

NEAR = 100
"""The rows that are looked at first: those that differ least from the odd state."""
MOST_FORMS = 24
MOST_LITERALS = 5
Mask: TypeAlias = int
"""A set of usable conditions: a bit for each, the lowest for the one that is easiest to read."""
_ONES = np.array([number.bit_count() for number in range(256)], dtype=np.uint8)


class ClauseFinder:
    """Finds clauses in the rows of a model's reachable states. It begins with some rows, and learns others."""

    def __init__(self, tables: AllTruths, vocabulary: Vocabulary, effort: Effort) -> None:
        self.tables, self.conditions, self.effort = tables, vocabulary.conditions, effort
        self.renamings = vocabulary.renamings()
        self._places = {number: place for place, number in enumerate(tables.usable)}
        self._rows, self._everywhere = _packed(np.zeros((0, len(tables.usable)), dtype=np.uint8)), 0
        self._columns = [0] * len(tables.usable)
        """For each usable condition, a bit for each row in which it is true."""
        self.learn(tables.some_rows())
        self._words = np.ascontiguousarray(self._rows.T)
        self._odd, self._odd_states = [0] * len(self.conditions), list[int]()
        """The same for all conditions in the odd states so far, and the bits of each of these states."""
        self._before = [{name for name in one.names if f"[{name} - 1]" in one.text} for one in self.conditions]
        self._true = set[Clause]()
        self._canonical: dict[Clause, Clause] = {}

    def clauses(self, odd: Bits, words: Container[int], most: int, steps: int) -> Iterator[Clause]:
        """The shortest clauses that exclude a state, given by its rows: about so many, made of some conditions."""
        usable = self.tables.usable
        told = _packed(np.array([[number in words for number in usable]], dtype=np.uint8))[0]
        rows = _packed(odd[:, usable]) & told
        walks = [walk for row in rows[_different(rows)] if (walk := self._walk(row, told)) is not None]
        # the further a row is from all that happens, the more can be said against it
        walks = sorted(walks, key=lambda walk: -walk.near[0].bit_count())[:MOST_FORMS]
        found, left = dict[Clause, None](), steps
        for limit in range(1, MOST_LITERALS + 1):
            if left <= 0 or len(found) >= (1 if limit == MOST_LITERALS else most):
                break
            for turn, walk in enumerate(walks):
                left -= walk.run(limit, left // (len(walks) - turn), most)
                made = (tuple(sorted((usable[n], not walk.odd >> n & 1) for n in _bits(one))) for one in walk.found)
                found |= dict.fromkeys(map(self.canonical, filter(self._has_its_places, made)))
        self.effort.tally.tried += steps - left
        self.effort.tally.true += len(found)
        self.effort.spend(steps - left + 3 * len(found), CLAUSE_STEPS)
        return iter(found)

    def _has_its_places(self, clause: Clause) -> bool:
        """False if a clause speaks of what is before a place, and not of that place: there is a plainer one, and z3
        would not know for which place to look at it."""
        before = set().union(*(self._before[number] for number, _ in clause))
        return not before or before <= {
            name for number, _ in clause for name in self.conditions[number].names if name not in self._before[number]
        }

    def _walk(self, odd: NDArray[np.uint64], told: NDArray[np.uint64]) -> _Walk | None:
        """The search for clauses against one row; None if there is a reachable one like it."""
        self.effort.spend(self._words.size + 20_000, WORDS)
        distance = np.zeros(self._words.shape[1], dtype=np.uint16)
        for column, word, wanted in zip(self._words, odd, told, strict=True):
            distance += _count_ones((column ^ word) & wanted)
        if not distance.min() or self.outside(_mask(told), _mask(odd)) is not None:
            return None
        # whichever way NumPy selects, the same rows are taken
        reach = np.searchsorted(np.cumsum(np.bincount(distance)), NEAR)
        near = np.flatnonzero(distance <= reach)
        near = near[np.argsort(distance[near], kind="stable")[:NEAR]]
        masks = [_mask(row) for row in (self._rows[near] ^ odd) & told]
        return _Walk(self, _mask(odd), _mask(told), masks)

    def outside(self, chosen: Mask, odd: Mask) -> Mask | None:
        """A reachable row that is like an odd one in some conditions; None if none is known."""
        rest = self._everywhere
        for column in _bits(chosen):
            rest = rest & self._columns[column] if odd >> column & 1 else rest ^ (rest & self._columns[column])
            if not rest:
                return None
        return _mask(self._rows[rest.bit_length() - 1])

    def is_true(self, clause: Clause) -> bool:
        """True if a clause holds in all states that were looked at. One that does not is not found again."""
        rest = self._everywhere
        for number, meant in clause:
            column = self._columns[self._places[number]]
            rest = rest ^ (rest & column) if meant else rest & column
        if rest:
            return False
        if clause not in self._true:
            self.effort.spend(20 * len(self.tables.tables), CLAUSE_STEPS)
            if (row := self.tables.against(clause)) is not None:
                self.learn(row)
                return False
            self._true.add(clause)
        return True

    def learn(self, rows: Bits) -> None:
        """Take more rows as those of reachable states."""
        self.effort.spend(len(self._columns), CLAUSE_STEPS)
        self.effort.spend(20 * rows.size, WORDS)
        rows = rows[:, self.tables.usable]
        packed = _packed(rows)
        different, first = _different(packed), len(self._rows)
        self._rows = np.concatenate([self._rows, packed[different]])
        self._everywhere = (1 << len(self._rows)) - 1
        for number, column in enumerate(_columns(rows[different])):
            self._columns[number] |= column << first

    def remember(self, odd: Bits) -> None:
        """Keep the rows of an odd state, under all names of the bound variables."""
        whole = np.array([renamed for renamed in self.renamings if None not in renamed], dtype=np.int64)
        rows = odd[:MOST_FORMS][:, whole].reshape(-1, odd.shape[1])
        first = self._odd_states[-1].bit_length() if self._odd_states else 0
        self._odd_states.append((1 << len(rows)) - 1 << first)
        for number, column in enumerate(_columns(rows)):
            self._odd[number] |= column << first

    def rules_out(self, clause: Clause, last: int) -> tuple[int, int]:
        """In how many of the `last` odd states a clause is false, and in how many of all."""
        rest = (1 << self._odd_states[-1].bit_length()) - 1
        for number, meant in clause:
            rest = rest ^ (rest & self._odd[number]) if meant else rest & self._odd[number]
        is_false = [bool(rest & state) for state in self._odd_states]
        return sum(is_false[len(is_false) - last :]), sum(is_false)

    def canonical(self, clause: Clause) -> Clause:
        """The same clause with its bound variables renamed to the first ones."""
        if clause not in self._canonical:
            forms = ([(renamed[number], meant) for number, meant in clause] for renamed in self.renamings)
            whole = (sorted(form) for form in forms if all(number is not None for number, _ in form))
            self._canonical[clause] = tuple(min(whole, default=clause))  # type: ignore[arg-type]
            self.effort.spend(len(self.renamings) // 4, CLAUSE_STEPS)
        return self._canonical[clause]

    def cost(self, clause: Clause) -> float:
        """How hard a clause is to read."""
        conditions = [self.conditions[number] for number, _ in clause]
        names = {name for one in conditions for name in one.names}
        length = sum(len(one.text) for one in conditions) / len(clause)
        return sum(one.weight for one in conditions) + 0.5 * len(names) + 0.01 * length


class _Walk:
    """One search for clauses: sets of conditions of which each reachable row has one that is unlike the `odd` row.
    `near` says of some rows in which they are unlike."""

    def __init__(self, finder: ClauseFinder, odd: Mask, told: Mask, near: list[Mask]) -> None:
        self.finder, self.odd, self.told, self.near = finder, odd, told, near
        self.found: list[Mask] = []
        self.left = self.most = 0
        self._shorter: list[Mask] = []

    def run(self, size: int, steps: int, most: int) -> int:
        """Find at most so many sets of a size, in so many steps; the steps that it took."""
        self._shorter, self.found, self.left, self.most = [*self._shorter, *self.found], [], steps, most
        self._extend(0, size, list(self.near), self.told)
        return steps - self.left

    def _unlike(self, chosen: Mask) -> Mask | None:
        self.left -= 1
        row = self.finder.outside(chosen, self.odd)
        if row is None:
            return None
        self.near.append((row ^ self.odd) & self.told)
        return self.near[-1]

    def _extend(self, chosen: Mask, more: int, open_rows: list[Mask], allowed: Mask) -> None:
        """Add so many `more` of some conditions to a set that is not enough for some rows."""
        self.left -= 1 + len(open_rows) // 32
        if not open_rows:
            unlike = self._unlike(chosen)
            if unlike is None:
                return
            open_rows = [unlike]
        if more == 1:
            self._complete(chosen, open_rows, allowed)
            return
        for column in _bits(min((row & allowed for row in open_rows), key=int.bit_count)):
            if self.left <= 0 or len(self.found) >= self.most:
                return
            bit = 1 << column
            allowed ^= bit
            self._extend(chosen | bit, more - 1, [row for row in open_rows if not row & bit], allowed)

    def _complete(self, chosen: Mask, open_rows: list[Mask], allowed: Mask) -> None:
        """The last condition has to be unlike in all rows that are left."""
        for row in open_rows:
            allowed &= row
            if not allowed:
                return
        while allowed:
            bit = allowed & -allowed
            unlike = self._unlike(chosen | bit)
            if unlike is None and not any(one & (chosen | bit) == one for one in self._shorter):
                self.found.append(chosen | bit)
            allowed &= ~bit if unlike is None else unlike


def _bits(mask: Mask) -> Iterator[int]:
    while mask:
        lowest = mask & -mask
        yield lowest.bit_length() - 1
        mask ^= lowest


def _packed(rows: Bits) -> NDArray[np.uint64]:
    """Rows of truth values as rows of words."""
    packed = np.packbits(rows, axis=1, bitorder="little")
    return np.ascontiguousarray(np.pad(packed, ((0, 0), (0, -packed.shape[1] % 8 or 8 * (not packed.shape[1]))))).view(
        "<u8"
    )


def _columns(rows: Bits) -> list[int]:
    """Each column as one number, with a bit for each row."""
    columns = np.packbits(np.ascontiguousarray(rows.T), axis=1, bitorder="little")
    return [int.from_bytes(column.tobytes(), "little") for column in columns]


def _mask(words: NDArray[np.uint64]) -> Mask:
    return int.from_bytes(words.tobytes(), "little")


def _count_ones(words: NDArray[np.uint64]) -> Bits:
    # NumPy can do it from version 2 on
    counted = getattr(np, "bitwise_count", lambda _: _ONES[words.view(np.uint8)].reshape(-1, 8).sum(1, np.uint8))
    found: Bits = counted(words)
    return found


def _different(rows: NDArray[np.uint64]) -> NDArray[np.int64]:
    """Where each of the rows is first. They are told apart by 64 bits, so that very seldom one may be missing."""
    odd = np.random.default_rng(2).integers(1, 2**63, (rows.shape[1],), dtype=np.uint64) | np.uint64(1)
    mixed = rows * odd
    mixed ^= mixed >> np.uint64(29)
    digests: NDArray[np.uint64] = (mixed * odd[::-1]).sum(axis=1, dtype=np.uint64)
    return np.sort(np.unique(digests, return_index=True)[1])
