"""A breadth-first search that moves its states into a `CompactSet` once they fill much memory."""

from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, cast

from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import Job
from quorate.codegen.packing.buffers import buffer_capacity
from quorate.codegen.packing.footprint import bits_read
from quorate.data.reasons.inconclusive import LimitReached
from quorate.search.batches import Batches, ExpanderThread, SuccessorBatch
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.compact_set import CompactSet, Footprint, RowFormat, StateBuffer, bit_positions, row_words
from quorate.search.limits import StopAtLimit
from quorate.search.recent_state_cache import RecentStateCache
from quorate.search.visited_set import VisitedSet, estimate_memory

if TYPE_CHECKING:
    from quorate.search.symmetry.canonical import Canonicalizer

MIN_BYTES_TO_COMPACT = 32 << 20
"""The size of the stored states from which compaction saves more time than compiling its code takes."""
SCAN_STATES = 1 << 16
"""The most states that are restored at a time for a property. The new states of a block usually fit."""


class _Window:
    """A `StateSource` with the states of a `CompactSet` that were loaded last, at their usual IDs. With a
    `footprint`, their other bits are undefined."""

    def __init__(self, store: CompactSet, footprint: Footprint | None = None) -> None:
        self._store = store
        self._footprint = footprint
        self._buffer = StateBuffer(store.words)
        self.filter_duplicates = store.filter_duplicates
        self._loaded = range(0)
        self.states_address = 0
        """The address that state 0 would have, if the window reached back to it."""

    @property
    def count(self) -> int:
        return self._store.count

    def load(self, first: int, end: int) -> None:
        if range(first, end) != self._loaded:
            address = self._store.read(first, end, self._buffer, self._footprint)
            self.states_address = address - 8 * self._store.words * first
            self._loaded = range(first, end)

    def address(self, state_id: int) -> int:
        return self.states_address + 8 * self._store.words * state_id


class _RowBatch(SuccessorBatch):
    """A batch that holds rows of a `format`, or states if that is None."""

    format: RowFormat | None = None

    @property
    def stride(self) -> int:
        return self.words if self.format is None else self.format.table.words


class _CompactThread(ExpanderThread):
    """An expander that restores each block of states before it expands the block, and returns rows."""

    batch_type = _RowBatch

    def __init__(
        self, kernel: Kernel, store: CompactSet, batches: int, canonicalizer: Canonicalizer | None, size: int = 0
    ) -> None:
        self._compact = store
        self._window = _Window(store)
        self._recent_rows: dict[int, RecentStateCache] = {}
        """The duplicate filter for each width. Every table is wider than the previous one."""
        super().__init__(kernel, self._window, batches, canonicalizer, size)

    @property
    def memory_bytes(self) -> int:
        return super().memory_bytes + 8 * self._compact.words * self.block_size

    def load_block(self, first: int, end: int) -> None:
        self._window.load(first, end)
        self.job[Job.STORE] = self._window.states_address

    def filter_batch(self, batch: SuccessorBatch, count: int) -> None:
        assert isinstance(batch, _RowBatch)
        buffer, origins, hashes = batch.addresses
        batch.count = batch.canonicalize(self.store, count, self.canonicalizer)
        batch.counters = self.counters.snapshot()
        current = self._compact.format
        # Only the search thread may add columns, so a batch that needs more reaches it as states.
        fits = current.shrink_successors(buffer, batch.count, origins, self._window.states_address)
        batch.format = current if fits else None
        if batch.format is not None:
            if batch.stride not in self._recent_rows:
                self._recent_rows = {batch.stride: RecentStateCache(batch.stride)}
            recent = self._recent_rows[batch.stride].address
            batch.count = current.table.filter_duplicates(buffer, origins, batch.count, hashes, recent)


class CompactingSearch(BreadthFirstSearch):
    """A search of wide states. It finds the same states in the same order as its base class, but `store` may lack an
    array of states, which liveness checking and the analyses of a finished search need."""

    def _reset(self, canonicalizer: Canonicalizer | None) -> None:
        self._compact: CompactSet | None = None
        self._bytes_at_next_attempt = MIN_BYTES_TO_COMPACT
        super()._reset(canonicalizer)

    def _thread_type(self) -> Callable[..., ExpanderThread]:
        return ExpanderThread if self._compact is None else _CompactThread

    def _expand_level(self, first: int, end: int) -> Batches:
        stored_bytes = 8 * self.store.words * self.store.count
        if self._compact is None and stored_bytes >= self._bytes_at_next_attempt:
            self._bytes_at_next_attempt = 2 * stored_bytes
            self._try_compaction()
        return super()._expand_level(first, end)

    def _try_compaction(self) -> None:
        """Replace the visited set if that at least halves it, and both sets fit in memory meanwhile."""
        wide = self.store
        columns = bit_positions(wide.varying_bits())
        width = row_words(wide.words, columns)
        if 2 * width > wide.words or not self._has_memory_for_copy(width):
            return
        self.expander.pause()
        try:
            compact = CompactSet(wide, columns, self.kernel.cache_dir, self.limits.max_states)
        except MemoryError:
            return
        self._compact, self.store = compact, cast("VisitedSet", compact)
        wide.close()
        # Properties are only ever closed, so no later scan reads other bits.
        system = self.kernel.system
        properties = tuple(system.properties[index] for index in self.open_properties)
        self._new_states = _Window(compact, Footprint(bits_read(properties, system, self.kernel.layout)))
        # The threads may have run ahead into this level. The new ones start it again, from the consumed counters.
        self._replace_expander(self.expander.total_counters())

    def _has_memory_for_copy(self, width: int) -> bool:
        limit = self.limits.max_memory
        needed = self.reserved_bytes + self.store.memory_bytes + estimate_memory(width, self.store.count)
        return limit is None or needed <= limit

    def _insert_batch(self, batch: SuccessorBatch) -> None:
        if self._compact is None:
            super()._insert_batch(batch)
            return
        assert isinstance(batch, _RowBatch)
        if batch.count and (batch.format is None or batch.format.table is not self._compact.format.table):
            self._convert_batch(batch, self._compact)
        super()._insert_batch(batch)
        # An idle batch would keep its table in memory after the rows are widened.
        batch.format = None

    def _convert_batch(self, batch: _RowBatch, store: CompactSet) -> None:
        """Turn a batch of states, or of rows for an earlier table, into rows for the current table."""
        buffer, _, hashes = batch.addresses
        if batch.format is not None:
            batch.format.restore(buffer, batch.count, buffer)
        columns = store.columns_for(buffer, batch.count)
        if not store.has_room_for(columns) and not self._has_memory_for_copy(row_words(store.words, columns)):
            raise StopAtLimit(LimitReached("memory", self.limits.max_memory or 0))
        store.extend(columns)
        batch.format = store.format
        fits = store.format.shrink(buffer, batch.count)
        assert fits
        store.format.table.hash_states(buffer, batch.count, hashes)

    def _scan_property(self, index: int, first: int, end: int) -> tuple[int, int | None]:
        if self._compact is None:
            return super()._scan_property(index, first, end)
        # The successors of one block, restored all at once, could exceed the memory limit many times over.
        size = buffer_capacity(SCAN_STATES, self._compact.words)
        for begin in range(first, end, size):
            stop = min(end, begin + size)
            self._new_states.load(begin, stop)
            self.job[Job.STORE] = self._new_states.states_address
            state_id, site = super()._scan_property(index, begin, stop)
            if state_id < stop:
                return state_id, site
        return end, None

    def state_arrays(self, first: int = 0, end: int | None = None) -> Iterator[tuple[int, int]]:
        if self._compact is None:
            return super().state_arrays(first, end)
        return self._compact.read_chunks(first, self._compact.count if end is None else end)
