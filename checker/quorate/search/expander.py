"""Expansion of a BFS level into batches of successors, either on demand or ahead of time on worker threads.

Workers read only states that are already stored. Each batch carries a snapshot of its thread's counters, so the search
sees the same batches, order and counts with any number of threads.
"""

import ctypes
from collections.abc import Callable, Collection, Iterator
from typing import TYPE_CHECKING

from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import VIOLATING_STEPS, Job
from quorate.data.errors import UsageError
from quorate.search.batches import Batches, ExpanderThread, StateSource, SuccessorBatch, combine_counters

if TYPE_CHECKING:
    from quorate.search.parallel_expansion import ParallelExpander
    from quorate.search.symmetry.canonical import Canonicalizer

BATCHES_PER_THREAD = 4
"""This bounds how far a worker thread can run ahead of the search."""
MIN_PARALLEL_BLOCKS = 1
"""The level size, in blocks, from which expansion uses worker threads and large batches."""
BATCH_WORDS = 3 << 17
"""The size of a large batch in words, including origins. It should hold a whole block's successors: after each batch a
thread may sleep waiting for the GIL, and a virtual CPU is slow to wake."""
LOW_MEMORY = 2 * 10**9
"""Below this memory limit, in bytes, batches stay small to leave room for the states."""


class Expander:
    """The successor generator of a search. It applies every action to stored states, in parallel on large levels."""

    def __init__(
        self,
        kernel: Kernel,
        store: StateSource,
        dropped: list[int],
        threads: int,
        canonicalizer: Canonicalizer | None = None,
        max_memory: int | None = None,
        thread_type: Callable[..., ExpanderThread] = ExpanderThread,
    ) -> None:
        """Raise UsageError if `threads` is not positive.

        `dropped` has the initial count of states rejected by each constraint. With a `canonicalizer`, stored states and
        successors are orbit representatives. `max_memory` is the search's limit in bytes.
        """
        if threads < 1:
            raise UsageError(f"threads must be positive, not {threads}")
        self.kernel, self.store, self.threads, self.canonicalizer = kernel, store, threads, canonicalizer
        self.capacity = 0 if (max_memory or LOW_MEMORY) < LOW_MEMORY else BATCH_WORDS // (kernel.layout.words + 1)
        self.thread_type = thread_type
        self.main = thread_type(kernel, store, 1, canonicalizer)
        self.main.counters.arrays[2][: len(dropped)] = dropped
        self.main.consumed_counters = self.main.counters.snapshot()
        self.workers: list[ExpanderThread] = []
        self.parallel: ParallelExpander | None = None
        self.replayer: ExpanderThread | None = None
        self.ignored: Collection[int] = ()

    @property
    def scratch_batch(self) -> SuccessorBatch:
        """A batch that callers may use while no expansion is in progress."""
        return self.main.batches[0]

    @property
    def memory_bytes(self) -> int:
        return sum(worker.memory_bytes for worker in (self.main, *self.workers))

    def total_counters(self) -> list[list[int]]:
        """Combine the counters of all threads, up to the last batch that the search has consumed."""
        snapshots = [worker.counters.unpack(worker.consumed_counters) for worker in (self.main, *self.workers)]
        return combine_counters(*snapshots)

    def restore_counters(self, counters: list[list[int]]) -> None:
        """Continue from the `total_counters` of another expander. Call this before the first level."""
        for array, values in zip(self.main.counters.arrays, counters, strict=True):
            array[:] = values
        self.main.consumed_counters = self.main.counters.snapshot()

    def ignore_in_dropped_states(self, properties: Collection[int]) -> None:
        """Skip these invariants in the successors that a constraint drops. Call this before the first level."""
        self.ignored = properties
        self.main.ignore_in_dropped_states(properties)

    def successors(self, state: tuple[int, ...]) -> Iterator[tuple[int, tuple[int, ...]]]:
        """Yield (action index, successor) for the non-stuttering steps from any state, without counting them. The last
        one may violate a property, and then a constraint too."""
        if self.replayer is None:
            self.replayer = ExpanderThread(self.kernel, self.main.store, 1, None)
            self.replayer.ignore_in_dropped_states(self.ignored)
        replayer = self.replayer
        replayer.clear_duplicate_filters()
        words = (ctypes.c_uint64 * len(state))(*state)
        replayer.job[Job.STORE] = ctypes.addressof(words)
        for batch in replayer.expand(0, 1):
            for i in range(batch.count):
                yield int(batch.origins[i]) >> 32, tuple(batch.buffer[i * batch.words : (i + 1) * batch.words])
            if batch.finding in VIOLATING_STEPS:
                yield batch.action, batch.successor

    def action_between(self, old: tuple[int, ...], new: tuple[int, ...]) -> int | None:
        """Return the index of the first action that leads from `old` to `new`, or None."""
        return next((action for action, state in self.successors(old) if state == new), None)

    def expand_level(self, first: int, end: int) -> Batches:
        """Yield the successors of the level `first` .. `end` - 1 in batches, each valid until the next is requested.
        Expand levels in order, and call `pause` at the end if there are several threads."""
        if self.parallel is None and end - first >= MIN_PARALLEL_BLOCKS * self.main.block_size:
            # Imported lazily to keep small checks fast.
            from quorate.search.parallel_expansion import ParallelExpander

            count = BATCHES_PER_THREAD if self.threads > 1 else 1
            for _ in range(self.threads):
                self.workers.append(self.thread_type(self.kernel, self.store, count, self.canonicalizer, self.capacity))
                self.workers[-1].ignore_in_dropped_states(self.ignored)
            self.parallel = ParallelExpander(self.workers, first, self.main.block_size)
        if self.parallel is not None:
            yield from self.parallel.expand_level(end, lambda: self.store.count)
            return
        for batch in self.main.expand(first, end):
            self.main.consumed_counters = batch.counters
            yield batch

    def pause(self) -> None:
        """Stop the worker threads until the next level is requested."""
        if self.parallel is not None:
            self.parallel.pause()
