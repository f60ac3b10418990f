"""Expanding the states of a level into batches of successors: as they are asked for, or ahead, on other threads.

The threads look at states only that were found before. What is counted is handed over with each batch, so that the
search sees the same batches in the same order, and the same counts, as with one thread.
"""

from __future__ import annotations

import ctypes
from collections.abc import Iterator
from functools import reduce
from operator import add, or_
from typing import TYPE_CHECKING

from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import Finding, Job
from quorate.data.errors import UsageError
from quorate.search import batches
from quorate.search.batches import Batch, Batches, ExpanderThread, StateSource

if TYPE_CHECKING:
    from quorate.search.parallel_expansion import Ahead
    from quorate.search.symmetry.canonical import CanonicalForm

BATCHES = 4
"""How many batches each of several threads has: so far it may be ahead of the search."""
LEAST_AHEAD = 1
"""From so many blocks on, a level gets threads and large batches."""
BATCH_WORDS = 3 << 17
"""The words of a large batch, successors and origins together. It should hold a whole block: after each batch a thread
may have to sleep for the interpreter's lock, and a virtual processor is slow to wake."""
SCARCE = 2 * 10**9
"""Below this memory limit, in bytes, batches stay small to leave room for the states."""


class Expander:
    """Expands states of a store by all actions of a model, with some `threads` where a level is large."""

    def __init__(
        self,
        kernel: Kernel,
        store: StateSource,
        dropped: list[int],
        threads: int,
        canonical: CanonicalForm | None = None,
        max_memory: int | None = None,
    ) -> None:
        """`dropped` are the states that each constraint has dropped before. With `canonical` the states of the store
        are canonical ones, and so are the successors. `max_memory` is the limit of the search, in bytes.

        Raises UsageError for no thread at all.
        """
        if threads < 1:
            raise UsageError(f"threads must be positive, not {threads}")
        self.kernel, self.store, self.threads, self.canonical = kernel, store, threads, canonical
        self.room = 0 if (max_memory or SCARCE) < SCARCE else BATCH_WORDS // (kernel.layout.words + 1)
        self.here = ExpanderThread(kernel, store, 1, canonical)
        self.here.counters.arrays[2][: len(dropped)] = dropped
        self.here.taken = self.here.counters.now()
        self.others: list[ExpanderThread] = []
        self.ahead: Ahead | None = None
        self.alone: ExpanderThread | None = None

    @property
    def batch(self) -> Batch:
        """A batch that is free as long as nothing is expanded."""
        return self.here.spare[0]

    @property
    def memory_bytes(self) -> int:
        """Memory of the buffers."""
        return sum(batch.memory_bytes for worker in (self.here, *self.others) for batch in worker.spare)

    def counted(self) -> tuple[list[int], ...]:
        """The counters of all threads together, up to the last batch that was asked for."""
        taken = [worker.counters.read(worker.taken) for worker in (self.here, *self.others)]
        together = (add, add, add, or_)
        return tuple(
            [reduce(operator, same) for same in zip(*arrays, strict=True)]
            for operator, arrays in zip(together, zip(*taken, strict=True), strict=True)
        )

    def steps(self, state: tuple[int, ...]) -> Iterator[tuple[int, tuple[int, ...]]]:
        """The steps from any state that change something: the number of the action, and the new state. They are not
        counted. The last may be one at which the search would stop."""
        if self.alone is None:
            self.alone = ExpanderThread(self.kernel, self.store, 1, None)
        alone = self.alone
        alone.forget()
        held = (ctypes.c_uint64 * len(state))(*state)
        alone.job[Job.STORE] = ctypes.addressof(held)
        for batch in alone.expanded(0, 1):
            for at in range(batch.pending):
                yield int(batch.origins[at]) >> 32, tuple(batch.buffer[at * batch.words : (at + 1) * batch.words])
            if batch.finding == Finding.STEP:
                yield batch.action, batch.successor

    def action(self, old: tuple[int, ...], new: tuple[int, ...]) -> int | None:
        """The number of the first action that leads from a state to another; None if none does."""
        return next((action for action, state in self.steps(old) if state == new), None)

    def batches(self, first: int, end: int) -> Batches:
        """The successors of the states `first` .. `end` - 1, block by block: of a level, after that of the one before.
        A batch is good until the next is asked for. With several threads, they have to `rest` in the end."""
        if self.ahead is None and end - first >= LEAST_AHEAD * batches.BLOCK:
            # it is of no use to a small check, which ought not to wait for its import
            from quorate.search.parallel_expansion import Ahead

            count = BATCHES if self.threads > 1 else 1
            for _ in range(self.threads):
                self.others.append(ExpanderThread(self.kernel, self.store, count, self.canonical, self.room))
            self.ahead = Ahead(self.others, first, batches.BLOCK)
        if self.ahead is not None:
            yield from self.ahead.batches(end, lambda: self.store.count)
            return
        for batch in self.here.expanded(first, end):
            self.here.taken = batch.counted
            yield batch

    def rest(self) -> None:
        """Have no other thread be at work, until the next level is asked for."""
        if self.ahead is not None:
            self.ahead.rest()
