"""The successors of a block of states, in batches, with what was counted on the way."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Generator, Sequence
from itertools import accumulate, islice
from typing import TYPE_CHECKING, Any, Protocol, TypeAlias

from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import STRIP, Finding, Job
from quorate.host.memory import zeros
from quorate.search.recent_state_cache import RecentStates

if TYPE_CHECKING:
    from quorate.search.symmetry.canonical import CanonicalForm

BLOCK = 1 << 14
ROOM = 1 << 15
"""The successors in a batch, unless it is made for more."""


class Counters:
    """The counters of a thread: `arrays` for COUNTS, CUTS, DROPPED and the actions' part of COVERAGE in a `Job`."""

    def __init__(self, kernel: Kernel) -> None:
        system = kernel.system
        of_actions = sum(plan.words for plan in kernel.plans[: len(system.actions)])
        self.sizes = (2 * len(system.actions), len(system.sites), len(system.constraints), of_actions)
        memory = bytearray(8 * sum(self.sizes))
        ends = list(accumulate(self.sizes, initial=0))
        self.arrays: tuple[Any, ...] = tuple(
            (ctypes.c_uint64 * size).from_buffer(memory, 8 * begin)
            for size, begin in zip(self.sizes, ends, strict=False)
        )
        self._memory = memory

    def now(self) -> bytes:
        """A copy of all counters."""
        return bytes(self._memory)

    def read(self, held: bytes) -> list[list[int]]:
        """The numbers of each array in such a copy."""
        numbers = iter(memoryview(held).cast("Q"))
        return [list(islice(numbers, size)) for size in self.sizes]


class StateSource(Protocol):
    """Packed states that can be expanded, such as those of a store. The members are those of
    `quorate.search.visited_set.VisitedStates`."""

    @property
    def count(self) -> int: ...
    @property
    def states_address(self) -> int: ...
    def address(self, number: int) -> int: ...
    def sift(self, successors: int, origins: int, filled: int, tags: int, recent: int) -> int: ...


class Batch:
    """Successors, in a buffer of `room` and one more, and what was `counted` until they were found.

    There are `pending` of them, sifted, with their `origins` and `tags`, from states `first` .. `end` - 1. In the last
    batch of those, which `ends_block`, `live` has a byte of `quorate.codegen.kernel_abi.Live` for each, and `sizes` how
    many states each stands for, if that is not one. With a `finding` the expansion stopped in `state`, at a step of
    `action` to `successor`; `detail` as in `Job.DETAIL`.
    """

    def __init__(self, kernel: Kernel, recent: Sequence[RecentStates], room: int) -> None:
        """`recent` are the states that the thread has left last, as they were found; then those in canonical form."""
        self.words, self.recent = kernel.layout.words, recent
        self.room = max(ROOM, room) + kernel.fan_out
        self.buffer = zeros(ctypes.c_uint64, (self.room + 1) * self.words)
        self.origins = zeros(ctypes.c_uint64, self.room + 1)
        self.tags = zeros(ctypes.c_uint32, self.room + 1)
        # where these three lie
        self.addresses = (
            ctypes.addressof(self.buffer),
            ctypes.addressof(self.origins),
            ctypes.addressof(self.tags),
        )
        self.counted = b""
        self.pending = 0
        self.first, self.end, self.ends_block, self.live = 0, 0, False, b""
        self.sizes: list[int] | None = None
        self.finding, self.state, self.detail, self.action = Finding.NONE, 0, 0, 0
        self.successor: tuple[int, ...] = ()

    @property
    def memory_bytes(self) -> int:
        """Memory of the buffer."""
        return ctypes.sizeof(self.buffer) + ctypes.sizeof(self.origins) + ctypes.sizeof(self.tags)

    def sift(self, store: StateSource, filled: int, canonical: CanonicalForm | None = None) -> None:
        """Sift `filled` states that were put into the buffer, in canonical form if there are `canonical`."""
        buffer, origins, tags = self.addresses
        self.pending = store.sift(buffer, origins, filled, tags, self.recent[0].address)
        if canonical is not None:
            canonical.canonicalise(buffer, self.pending)
            self.pending = store.sift(buffer, origins, self.pending, tags, self.recent[1].address)

    @property
    def size(self) -> int:
        """The number of states that those of the block stand for."""
        return self.end - self.first if self.sizes is None else sum(self.sizes)

    @property
    def terminal(self) -> int:
        """The number of states of the block that no step leaves."""
        if self.sizes is None:
            return self.live.count(0)
        return sum(size for size, live in zip(self.sizes, self.live, strict=True) if not live)


Batches: TypeAlias = Generator[Batch, None, None]


class ExpanderThread:
    """The job, the counters and the batches of one thread. `taken` is a copy of the counters, made with the last batch
    that the search has taken."""

    def __init__(
        self, kernel: Kernel, store: StateSource, batches: int, canonical: CanonicalForm | None, room: int = 0
    ) -> None:
        self.kernel, self.store, self.canonical = kernel, store, canonical
        self.counters = Counters(kernel)
        self.taken = self.counters.now()
        self.recent = [RecentStates(kernel.layout.words) for _ in range(1 if canonical is None else 2)]
        self.spare = [Batch(kernel, self.recent, room) for _ in range(batches)]
        self.live = (ctypes.c_uint8 * BLOCK)()
        self.job = (ctypes.c_uint64 * Job.CELLS)()
        self.job[Job.STORE], self.job[Job.LIVE] = store.states_address, ctypes.addressof(self.live)
        for cell, array in zip((Job.COUNTS, Job.CUTS, Job.DROPPED, Job.COVERAGE), self.counters.arrays, strict=True):
            self.job[cell] = ctypes.addressof(array)
        self.job[Job.ROOM] = self.spare[0].room
        self.sizes = (ctypes.c_uint64 * (BLOCK if canonical is not None else 0))()
        self.job[Job.SIZES] = ctypes.addressof(self.sizes)
        invariants = sum(prop.kind == "step_invariant" for prop in kernel.system.properties)
        self.still = (ctypes.c_uint8 * (STRIP * invariants))()
        self.job[Job.STILL] = ctypes.addressof(self.still)

    def forget(self) -> None:
        """Leave states again that were left before: they are for another store, or for none."""
        for states in self.recent:
            states.forget()

    def expanded(self, first: int, end: int, take: Callable[[], Batch] | None = None) -> Batches:
        """The successors of the states `first` .. `end` - 1, block by block, in batches that it takes; or in its first
        one, which is good until the next is asked for."""
        job, address = self.job, ctypes.addressof(self.job)
        for begin in range(first, end, BLOCK):
            stop = min(end, begin + BLOCK)
            # `ctypes.memset` would release the interpreter's lock
            memoryview(self.live).cast("B")[: stop - begin] = bytes(stop - begin)
            job[Job.BLOCK], job[Job.FINDING] = begin, Finding.NONE
            job[Job.STRIP], job[Job.FIRST], job[Job.LIMIT], job[Job.ACTION] = begin, begin, stop, 0
            expand = self.kernel.expand_all
            if self.canonical is not None:
                expand = self.kernel.expand_canonical
                self.canonical.canonicalise(self.store.address(begin), stop - begin, self.sizes)
            more = 1
            while more:
                batch = self.spare[0] if take is None else take()
                job[Job.BUFFER], job[Job.ORIGINS], _ = batch.addresses
                job[Job.FILLED] = 0
                more = expand(address)
                batch.first, batch.end = begin, stop
                self.hand_over(batch, more=bool(more))
                yield batch
                if batch.finding != Finding.NONE:
                    return

    def hand_over(self, batch: Batch, *, more: bool) -> None:
        """Note in a batch what the job says of it; it has `more` of the block to come."""
        job = self.job
        filled, batch.finding = int(job[Job.FILLED]), Finding(job[Job.FINDING])
        if batch.finding == Finding.STEP:
            # the new state lies behind the successors
            batch.successor = tuple(batch.buffer[filled * batch.words : (filled + 1) * batch.words])
        batch.sift(self.store, filled, self.canonical)
        batch.state, batch.detail, batch.action = int(job[Job.FIRST]), int(job[Job.DETAIL]), int(job[Job.ACTION])
        batch.ends_block = not more or batch.finding != Finding.NONE
        size = batch.end - batch.first if batch.ends_block else 0
        batch.live = ctypes.string_at(self.live, size)
        batch.sizes = None if self.canonical is None else self.sizes[:size]
        batch.counted = self.counters.now()
