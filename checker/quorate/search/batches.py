"""Successor generation on one thread: expands blocks of states into batches of successors and counts the steps."""

import ctypes
from collections.abc import Callable, Collection, Generator, Sequence
from functools import reduce
from itertools import accumulate, islice
from operator import add, or_
from typing import TYPE_CHECKING, Any, Protocol

from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import VIOLATING_STEPS, ExpansionStop, Job, stutter_words
from quorate.codegen.packing.buffers import buffer_capacity
from quorate.host.memory import zeroed_array
from quorate.search.recent_state_cache import RecentStateCache

if TYPE_CHECKING:
    from quorate.search.symmetry.canonical import Canonicalizer

MIN_BLOCK_SIZE = 1 << 10
MAX_BLOCK_SIZE = 1 << 14
"""The range of the number of states that one thread expands in one piece."""
BLOCK_WORK = 1 << 16
"""The largest work of a block, in words of its states. With smaller blocks, more threads can share a level."""
MIN_BATCH_CAPACITY = 1 << 15
"""The minimum number of successors that a batch can hold, unless states are wide."""


def block_size(work_per_state: int) -> int:
    """Return the number of states in a block: a power of two, so that a block consists of whole strips."""
    fitting = max(MIN_BLOCK_SIZE, BLOCK_WORK // work_per_state)
    return min(MAX_BLOCK_SIZE, 1 << fitting.bit_length() - 1)


class ThreadCounters:
    """One thread's counters of generated steps, pruned steps and dropped states, and its action coverage bits."""

    def __init__(self, kernel: Kernel) -> None:
        system = kernel.system
        coverage_words = sum(plan.words for plan in kernel.coverage_plans[: len(system.actions)])
        self.sizes = (2 * len(system.actions), len(system.sites), len(system.constraints), coverage_words)
        memory = bytearray(8 * sum(self.sizes))
        offsets = list(accumulate(self.sizes, initial=0))
        self.arrays: tuple[Any, ...] = tuple(
            (ctypes.c_uint64 * size).from_buffer(memory, 8 * offset)
            for size, offset in zip(self.sizes, offsets, strict=False)
        )
        self._memory = memory

    def snapshot(self) -> bytes:
        return bytes(self._memory)

    def unpack(self, snapshot: bytes) -> list[list[int]]:
        values = iter(memoryview(snapshot).cast("Q"))
        return [list(islice(values, size)) for size in self.sizes]


def combine_counters(*counters: Sequence[Sequence[int]]) -> list[list[int]]:
    """Combine the arrays of several `ThreadCounters`: add the counts, and unite the coverage bits."""
    return [
        [reduce(operator, column) for column in zip(*arrays, strict=True)]
        for operator, arrays in zip((add, add, add, or_), zip(*counters, strict=True), strict=True)
    ]


class StateSource(Protocol):
    """The interface of an array of packed states to expand, such as a `VisitedSet`."""

    @property
    def count(self) -> int: ...
    @property
    def states_address(self) -> int: ...
    def address(self, state_id: int) -> int: ...
    def filter_duplicates(self, successors: int, origins: int, count: int, hashes: int | None, recent: int) -> int: ...


class SingleStateSource:
    """A `StateSource` that holds one packed state and filters no duplicates."""

    count = 1

    def __init__(self, words: tuple[int, ...]) -> None:
        self._words = (ctypes.c_uint64 * len(words))(*words)
        self.states_address = ctypes.addressof(self._words)

    def address(self, state_id: int) -> int:
        return self.states_address

    def filter_duplicates(self, successors: int, origins: int, count: int, hashes: int | None, recent: int) -> int:
        return count


class SuccessorBatch:
    """A buffer of successors of the states `first` .. `end` - 1, with a snapshot of the thread's counters.

    It holds `count` successors after duplicate filtering, with their `origins` and `hashes`, and has one slot beyond
    `capacity`. In the last batch of a block (`ends_block`), `live` has a `StateFlags` byte per expanded state, and
    `orbit_sizes` their orbit sizes under symmetry reduction. If there is a `finding`, expansion stopped in `state`, at
    a step of `action` to `successor`; `detail` is `Job.DETAIL`.
    """

    def __init__(self, kernel: Kernel, recent: Sequence[RecentStateCache], capacity: int) -> None:
        """Allocate a batch. `recent` has the thread's duplicate filters for raw and for canonicalized successors."""
        self.words, self.recent = kernel.layout.words, recent
        fill_limit = max(buffer_capacity(MIN_BATCH_CAPACITY, self.words), capacity)
        self.capacity = fill_limit + kernel.fan_out
        self.resident_slots = fill_limit + buffer_capacity(kernel.fan_out, self.words)
        """The slots that count as used memory. A large network's fan-out reserves many that are never touched."""
        self.buffer = zeroed_array(ctypes.c_uint64, (self.capacity + 1) * self.words)
        self.origins = zeroed_array(ctypes.c_uint64, self.capacity + 1)
        self.hashes = zeroed_array(ctypes.c_uint32, self.capacity + 1)
        self.addresses = ctypes.addressof(self.buffer), ctypes.addressof(self.origins), ctypes.addressof(self.hashes)
        self.counters = b""
        self.count = 0
        self.first, self.end, self.ends_block, self.live = 0, 0, False, b""
        self.orbit_sizes: list[int] | None = None
        self.finding, self.state, self.detail, self.action = ExpansionStop.NONE, 0, 0, 0
        self.successor: tuple[int, ...] = ()

    @property
    def memory_bytes(self) -> int:
        reserved_bytes = ctypes.sizeof(self.buffer) + ctypes.sizeof(self.origins) + ctypes.sizeof(self.hashes)
        return reserved_bytes * (self.resident_slots + 1) // (self.capacity + 1)

    @property
    def stride(self) -> int:
        """The words that each successor takes in the buffer, once the batch is filtered."""
        return self.words

    def filter_duplicates(self, store: StateSource, count: int, canonicalizer: Canonicalizer | None = None) -> None:
        """Drop recently seen states among the first `count`, which are canonicalized first under symmetry reduction."""
        buffer, origins, hashes = self.addresses
        count = self.canonicalize(store, count, canonicalizer)
        recent = self.recent[0 if canonicalizer is None else 1]
        self.count = store.filter_duplicates(buffer, origins, count, hashes, recent.address)

    def canonicalize(self, store: StateSource, count: int, canonicalizer: Canonicalizer | None) -> int:
        """Replace the first `count` states with their representatives, if any, and return how many remain. Duplicates
        are dropped beforehand, because that is cheaper."""
        if canonicalizer is None:
            return count
        buffer, origins, _ = self.addresses
        count = store.filter_duplicates(buffer, origins, count, None, self.recent[0].address)
        canonicalizer.canonicalize(buffer, count)
        return count

    @property
    def expanded_count(self) -> int:
        """The number of states in the block, counting every member of each orbit."""
        return self.end - self.first if self.orbit_sizes is None else sum(self.orbit_sizes)

    @property
    def terminal_count(self) -> int:
        """The number of states in the block that have no outgoing step, counting every member of each orbit."""
        if self.orbit_sizes is None:
            return self.live.count(0)
        return sum(size for size, live in zip(self.orbit_sizes, self.live, strict=True) if not live)


type Batches = Generator[SuccessorBatch]


class ExpanderThread:
    """One thread's kernel job, counters and batch buffers. `consumed_counters` is the counter snapshot of the last
    batch that the search has consumed."""

    batch_type = SuccessorBatch
    work_per_word = 1
    """The cost of expanding a state, relative to an ordinary state of the same width."""

    def __init__(
        self, kernel: Kernel, store: StateSource, batches: int, canonicalizer: Canonicalizer | None, size: int = 0
    ) -> None:
        self.kernel, self.store, self.canonicalizer = kernel, store, canonicalizer
        self.block_size = block_size(self.work_per_word * kernel.layout.words)
        self.counters = ThreadCounters(kernel)
        self.consumed_counters = self.counters.snapshot()
        self.recent = [RecentStateCache(kernel.layout.words) for _ in range(1 if canonicalizer is None else 2)]
        self.batches = [self.batch_type(kernel, self.recent, size) for _ in range(batches)]
        self.live = (ctypes.c_uint8 * self.block_size)()
        self.job = (ctypes.c_uint64 * Job.CELLS)()
        self.job[Job.STORE], self.job[Job.LIVE] = store.states_address, ctypes.addressof(self.live)
        for cell, array in zip((Job.COUNTS, Job.PRUNED, Job.DROPPED, Job.COVERAGE), self.counters.arrays, strict=True):
            self.job[cell] = ctypes.addressof(array)
        self.job[Job.CAPACITY] = self.batches[0].capacity
        self.orbit_sizes = (ctypes.c_uint64 * (self.block_size if canonicalizer is not None else 0))()
        self.job[Job.ORBIT_SIZES] = ctypes.addressof(self.orbit_sizes)
        step_invariants = sum(prop.is_step_invariant for prop in kernel.system.properties)
        self.stutter_results = (ctypes.c_uint64 * stutter_words(step_invariants))()
        self.job[Job.STUTTER] = ctypes.addressof(self.stutter_results)

    @property
    def memory_bytes(self) -> int:
        return sum(batch.memory_bytes for batch in self.batches)

    def ignore_in_dropped_states(self, properties: Collection[int]) -> None:
        """Stop checking these invariants in the successors that a constraint drops."""
        count = len(self.kernel.system.properties)
        self._ignored = (ctypes.c_uint8 * count)(*(index in properties for index in range(count)))
        self.job[Job.IGNORED] = ctypes.addressof(self._ignored)

    def entry_point(self) -> Callable[[int], int]:
        return self.kernel.expand_all if self.canonicalizer is None else self.kernel.expand_canonical

    def load_block(self, first: int, end: int) -> None:
        """Make the states of a block readable through `Job.STORE`. Those of an array always are."""

    def filter_batch(self, batch: SuccessorBatch, count: int) -> None:
        """Prepare the first `count` successors of a batch for the search."""
        batch.filter_duplicates(self.store, count, self.canonicalizer)
        batch.counters = self.counters.snapshot()

    def clear_duplicate_filters(self) -> None:
        """Forget the recently seen states, so that they are generated again for a different visited set."""
        for cache in self.recent:
            cache.clear()

    def expand(self, first: int, end: int, get_batch: Callable[[], SuccessorBatch] | None = None) -> Batches:
        """Yield the successors of the states `first` .. `end` - 1 in batches, block by block. Without `get_batch` to
        supply empty batches, one batch is reused and is valid only until the next iteration."""
        job, address = self.job, ctypes.addressof(self.job)
        for begin in range(first, end, self.block_size):
            stop = min(end, begin + self.block_size)
            self.load_block(begin, stop)
            # `ctypes.memset` would release the GIL.
            memoryview(self.live).cast("B")[: stop - begin] = bytes(stop - begin)
            job[Job.BLOCK], job[Job.STOP_REASON] = begin, ExpansionStop.NONE
            job[Job.STRIP], job[Job.FIRST], job[Job.LIMIT], job[Job.ACTION] = begin, begin, stop, 0
            expand = self.entry_point()
            if self.canonicalizer is not None:
                self.canonicalizer.canonicalize(
                    self.store.address(begin), stop - begin, ctypes.addressof(self.orbit_sizes)
                )
            has_more = 1
            while has_more:
                batch = self.batches[0] if get_batch is None else get_batch()
                job[Job.BUFFER], job[Job.ORIGINS], _ = batch.addresses
                job[Job.FILLED] = 0
                has_more = expand(address)
                batch.first, batch.end = begin, stop
                self.finish_batch(batch, has_more=bool(has_more))
                yield batch
                if batch.finding != ExpansionStop.NONE:
                    return

    def finish_batch(self, batch: SuccessorBatch, *, has_more: bool) -> None:
        """Copy the compiled code's results into `batch`. `has_more` is True if the block of states is unfinished."""
        job = self.job
        filled, batch.finding = int(job[Job.FILLED]), ExpansionStop(job[Job.STOP_REASON])
        if batch.finding in VIOLATING_STEPS:
            # The kernel leaves the target of the violating step just after the last successor.
            batch.successor = tuple(batch.buffer[filled * batch.words : (filled + 1) * batch.words])
        batch.resident_slots = max(batch.resident_slots, filled)
        self.filter_batch(batch, filled)
        batch.state, batch.detail, batch.action = int(job[Job.FIRST]), int(job[Job.DETAIL]), int(job[Job.ACTION])
        batch.ends_block = not has_more or batch.finding != ExpansionStop.NONE
        size = batch.end - batch.first if batch.ends_block else 0
        batch.live = ctypes.string_at(self.live, size) if size else b""
        batch.orbit_sizes = (
            None if self.canonicalizer is None else memoryview(self.orbit_sizes).cast("B").cast("Q")[:size].tolist()
        )
