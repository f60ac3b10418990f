"""A breadth-first search that keeps a state only if some two variables have a pair of values never seen before.

It reaches depths that an exhaustive search cannot, but it is incomplete: finding nothing proves nothing. See Lipovetzky
& Geffner, "Width and serialization of classical planning problems", ECAI 2012.
"""

import ctypes
import itertools
import time
from typing import TYPE_CHECKING, Any

import numpy as np

from quorate.codegen.kernel_abi import Job
from quorate.host.deadline import Deadline
from quorate.search.batches import SuccessorBatch
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.symmetry.reduction import MIN_SMT_SECONDS, MIN_STATES_FOR_SMT

if TYPE_CHECKING:
    from quorate.search.symmetry.canonical import Canonicalizer

TABLE_BITS = 27
"""The table of seen pairs has 2**27 one-byte slots. A collision only drops a state."""
MULTIPLIER = np.uint64(0x9E3779B97F4A7C15)
"""The odd multiplier of Fibonacci hashing."""


class NoveltySearch(BreadthFirstSearch):
    """A search that stores only novel states, and those that violate an invariant."""

    def run(self) -> None:
        # Without symmetry reduction from the start, renamings of one state would all count as novel.
        if self.symmetry_finder is not None and self.symmetry_finder.is_pending:
            deadline = Deadline(MIN_SMT_SECONDS, self.interrupted, time.process_time)
            canonicalizer = self.symmetry_finder.build_canonicalizer(self.initial, MIN_STATES_FOR_SMT, deadline)
            self.store.close()
            self._reset(canonicalizer)
        self._optimize_kernel()
        self.start_time = time.perf_counter()
        super().run()

    def _reset(self, canonicalizer: Canonicalizer | None) -> None:
        super()._reset(canonicalizer)
        self._seen = np.zeros(1 << TABLE_BITS, np.bool_)
        masks = (self.kernel.layout.masks(name, kind) for name, kind in self.kernel.system.variables)
        self._variable_masks = [mask for mask in masks if any(mask.values())]

    def _insert_batch(self, batch: SuccessorBatch) -> None:
        if batch.count:
            states = np.frombuffer(batch.buffer, np.uint64, batch.count * batch.words).reshape(-1, batch.words)
            is_kept = self._mark_novel(states)
            is_kept[self._violating_positions(batch)] = True
            kept = np.flatnonzero(is_kept)
            for array in (states, np.frombuffer(batch.origins, np.uint64), np.frombuffer(batch.hashes, np.uint32)):
                array[: len(kept)] = array[kept]
            batch.count = len(kept)
        super()._insert_batch(batch)

    def _mark_novel(self, states: Any) -> Any:
        """Record the states' pairs of values. Return for each state whether it is the first with one of them."""
        digests = [_digest(states, mask, salt) for salt, mask in enumerate(self._variable_masks, start=1)]
        is_novel = np.zeros(len(states), np.bool_)
        # A model with one variable has no pairs.
        pairs = itertools.starmap(np.bitwise_xor, itertools.combinations(digests, 2)) if len(digests) > 1 else digests
        for slots in pairs:
            unseen = np.flatnonzero(~self._seen.take(slots))
            if len(unseen):
                new_slots, first = np.unique(slots[unseen], return_index=True)
                is_novel[unseen[first]] = True
                self._seen[new_slots] = True
        return is_novel

    def _violating_positions(self, batch: SuccessorBatch) -> list[int]:
        """Return the position of the first successor that violates each invariant, since it need not be novel."""
        self.job[Job.STORE] = ctypes.addressof(batch.buffer)
        try:
            positions = [self._scan_property(index, 0, batch.count)[0] for index in self.open_properties]
        finally:
            self.job[Job.STORE] = self.store.states_address
        return [position for position in positions if position < batch.count]


def _digest(states: Any, mask: dict[int, int], salt: int) -> Any:
    """Hash one variable of each state to a slot. `salt` keeps equal values of different variables apart."""
    value = np.full(len(states), salt, np.uint64) * MULTIPLIER
    for word, bits in mask.items():
        value = (value + (states[:, word] & np.uint64(bits))) * MULTIPLIER
        value = (value ^ value >> np.uint64(29)) * MULTIPLIER
    return (value >> np.uint64(64 - TABLE_BITS)).view(np.int64)
