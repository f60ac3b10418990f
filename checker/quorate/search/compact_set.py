"""A visited set for wide states, which stores only the bits that vary.

A set takes one bit per possible element, and most elements of a set of messages never occur. A *row* has the bits in
which any state so far differs from the first state, and some spare bits for those that vary later. Equal states have
equal rows and different states have different rows, so a set of rows gives the same IDs as a set of states.
"""

import ctypes
import functools
import math
from array import array
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from quorate.codegen.kernel import ADDRESS
from quorate.codegen.llvm.jit import CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.words import ALL_BITS
from quorate.codegen.packing.buffers import buffer_capacity
from quorate.codegen.packing.layout import WORD
from quorate.host.memory import zeroed_array
from quorate.search.compact_set_codegen import emit_row_conversions, move_table
from quorate.search.visited_set import VisitedSet, compile_visited_set

SPARE_FRACTION = 0.3
"""The spare bits of a new row, relative to the bits that vary."""
MAX_SHRINKAGE = 16
"""The largest ratio of a state's width to a row's. It limits how often the rows are widened, which compiles code."""
CHUNK_STATES = 1024
"""The number of states that are restored at a time, when all are read."""


def row_words(words: int, columns: Sequence[int]) -> int:
    """Return the width of new rows with these columns, for states of `words` words."""
    wanted = math.ceil(len(columns) * (1 + SPARE_FRACTION) / WORD)
    return min(words, max(wanted, math.ceil(words / MAX_SHRINKAGE)))


def bit_positions(mask: Iterable[int]) -> list[int]:
    """Return the numbers of the bits that are set in a mask of state words."""
    return [WORD * i + bit for i, word in enumerate(mask) for bit in range(word.bit_length()) if word >> bit & 1]


@functools.cache
def _compile_conversions(words: int, width: int, cache_dir: Path | None) -> CompiledModule:
    return compile_module(ModuleSource(emit_row_conversions, words, width), cache_dir)


class Footprint:
    """Some bits of a state, and a range of `words` that has them all."""

    def __init__(self, masks: dict[int, int]) -> None:
        """`masks` has the bits of each word."""
        self._masks = masks
        self.words = range(min(masks, default=0), max(masks, default=-1) + 1)

    def row_mask(self, columns: Sequence[int], width: int) -> array[int]:
        """Return the row of `width` words in which the columns that hold these bits are set."""
        mask = array("Q", [0] * width)
        for column, position in enumerate(columns):
            word, bit = divmod(position, WORD)
            mask[column // WORD] |= (self._masks.get(word, 0) >> bit & 1) << column % WORD
        return mask


class RowFormat:
    """The bits of a state that the rows of a `table` hold, as their difference from the state `base`.

    A format never changes, so any thread may use it. A later format of the same table only has more `columns`. They
    are zero in the rows of this format, which therefore stay valid.
    """

    def __init__(self, table: VisitedSet, base: Sequence[int], columns: list[int], cache_dir: Path | None) -> None:
        self.table = table
        self.base = base
        self.columns = columns
        code = _compile_conversions(len(base), table.words, cache_dir)
        arguments = [ADDRESS, ctypes.c_int64, *[ADDRESS] * 4]
        self._shrink = code.function("shrink", ctypes.c_int64, arguments)
        self._restore = code.function("restore", ctypes.c_int64, [*arguments, ctypes.c_int64, ctypes.c_int64])
        to_row = move_table({position: column for column, position in enumerate(columns)}, len(base))
        to_state = move_table(dict(enumerate(columns)), table.words)
        self._arrays = array("Q", base), array("Q", [0] * table.words), to_row, to_state
        self._base, self._base_row, self._to_row, self._to_state = (items.buffer_info()[0] for items in self._arrays)
        self._masks: dict[Footprint | None, array[int]] = {None: array("Q", [ALL_BITS] * table.words)}
        """The columns to restore for each footprint, as a row."""

    def shrink(self, states: int, count: int) -> bool:
        """Replace the states at an address with their rows. If one varies outside the columns, return False and leave
        the states as they were."""
        # Every state has the origin 0, which selects the base state as its reference.
        origins = (ctypes.c_uint64 * count)()
        return self._shrink_from(states, count, ctypes.addressof(origins), self._base, self._base_row)

    def shrink_successors(self, states: int, count: int, origins: int, parents: int) -> bool:
        """Shrink the successors of states in the table, which is faster. `parents` is the address of an array that
        has those states at their IDs."""
        return self._shrink_from(states, count, origins, parents, self.table.states_address)

    def _shrink_from(self, states: int, count: int, origins: int, references: int, reference_rows: int) -> bool:
        converted: int = self._shrink(states, count, self._to_row, origins, references, reference_rows)
        if converted < count:
            self.restore(states, converted, states)
        return converted == count

    def restore(self, rows: int, count: int, states: int, footprint: Footprint | None = None) -> None:
        """Write the states of `count` rows to an address, which may be the address of the rows. With a `footprint`,
        the other bits of the states are undefined."""
        if footprint is not None and footprint not in self._masks:
            self._masks.setdefault(footprint, footprint.row_mask(self.columns, self.table.words))
        words = range(len(self.base)) if footprint is None else footprint.words
        mask = self._masks[footprint].buffer_info()[0]
        converted = self._restore(states, count, self._to_state, rows, self._base, mask, words.start, words.stop)
        assert converted == count

    def state_of(self, row: Sequence[int]) -> tuple[int, ...]:
        words = (ctypes.c_uint64 * len(self.base))(*row)
        self.restore(ctypes.addressof(words), 1, ctypes.addressof(words))
        return tuple(words[:])


class StateBuffer:
    """Memory for the states that one thread has restored. It grows on demand."""

    def __init__(self, words: int) -> None:
        self._words = words
        self._memory = zeroed_array(ctypes.c_uint64, words)

    def reserve(self, count: int) -> int:
        """Return the address of room for `count` states. The previous contents may be lost."""
        # Vector loads read past the last state.
        needed = (count + 1) * self._words
        if len(self._memory) < needed:
            self._memory = zeroed_array(ctypes.c_uint64, 2 * needed)
        return ctypes.addressof(self._memory)


class CompactSet:
    """A set of rows, with the operations of a `VisitedSet` that a search for safety violations needs. `insert` takes
    rows of the current `format`. There is no array of states, so `read` restores them."""

    def __init__(self, source: VisitedSet, columns: list[int], cache_dir: Path | None, max_states: int | None) -> None:
        """Copy a set whose states vary in the bits `columns`."""
        self.words = source.words
        self._cache_dir = cache_dir
        self._max_states = max_states
        self._chunk_size = buffer_capacity(CHUNK_STATES, self.words)
        # Neither function accesses the states of the source, which can therefore be closed.
        self.filter_duplicates = source.filter_duplicates
        self._varying_bits_at = source.varying_bits_at
        self.format = self._copy(self._copied_chunks(source), source, source.state(0), columns)

    @property
    def count(self) -> int:
        return self.format.table.count

    @property
    def memory_bytes(self) -> int:
        return self.format.table.memory_bytes

    def insert(self, rows: int, origins: int, hashes: int, count: int) -> int:
        return self.format.table.insert(rows, origins, hashes, count)

    def bytes_after_grow(self) -> int:
        return self.format.table.bytes_after_grow()

    def grow(self, threads: int = 1) -> None:
        self.format.table.grow(threads)

    def parent(self, state_id: int) -> int:
        return self.format.table.parent(state_id)

    def close(self) -> None:
        self.format.table.close()

    # -- reading states

    def read(self, first: int, end: int, buffer: StateBuffer, footprint: Footprint | None = None) -> int:
        """Restore the states `first` .. `end` - 1 into a buffer, and return their address. Any thread may call this."""
        address = buffer.reserve(end - first)
        # The local reference keeps the table alive, even if the rows are widened meanwhile.
        current = self.format
        current.restore(current.table.address(first), end - first, address, footprint)
        return address

    def read_chunks(self, first: int, end: int) -> Iterator[tuple[int, int]]:
        """Yield the addresses and lengths of arrays with these states. Each is valid until the next is requested."""
        buffer = StateBuffer(self.words)
        for begin in range(first, end, self._chunk_size):
            stop = min(end, begin + self._chunk_size)
            yield self.read(begin, stop, buffer), stop - begin

    def state(self, state_id: int) -> tuple[int, ...]:
        return self.format.state_of(self.format.table.state(state_id))

    def find(self, state: Sequence[int]) -> int:
        words = (ctypes.c_uint64 * self.words)(*state)
        if not self.format.shrink(ctypes.addressof(words), 1):
            return -1
        return self.format.table.find(words[: self.format.table.words])

    def varying_bits(self, limit: int | None = None) -> tuple[int, ...]:
        flipped = self.format.state_of(self.format.table.varying_bits(limit))
        return tuple(word ^ base for word, base in zip(flipped, self.format.base, strict=True))

    # -- changing the format

    def columns_for(self, states: int, count: int) -> list[int]:
        """Return the current columns, followed by the others that `count` states at an address need."""
        first = (ctypes.c_uint64 * self.words).from_address(states)
        among_states = self._varying_bits_at(states, count)
        varying = (word ^ base | bits for word, base, bits in zip(first, self.format.base, among_states, strict=True))
        return list(dict.fromkeys((*self.format.columns, *bit_positions(varying))))

    def has_room_for(self, columns: Sequence[int]) -> bool:
        return len(columns) <= WORD * self.format.table.words

    def extend(self, columns: list[int]) -> None:
        """Adopt the result of `columns_for`. Without room for the columns, copy all rows into a wider table."""
        old = self.format
        if self.has_room_for(columns):
            self.format = RowFormat(old.table, old.base, columns, self._cache_dir)
        else:
            # Another thread may still read the old table, so it is not closed, but freed with its last reference.
            self.format = self._copy(self.read_chunks(0, self.count), old.table, old.base, columns)

    def _copied_chunks(self, source: VisitedSet) -> Iterator[tuple[int, int]]:
        buffer = StateBuffer(self.words)
        for first in range(0, source.count, self._chunk_size):
            count = min(self._chunk_size, source.count - first)
            ctypes.memmove(buffer.reserve(count), source.address(first), 8 * self.words * count)
            yield buffer.reserve(count), count

    def _copy(
        self, chunks: Iterable[tuple[int, int]], tree: VisitedSet, base: Sequence[int], columns: list[int]
    ) -> RowFormat:
        """Fill a new table with the states in `chunks`, which are overwritten, and with their parents in `tree`."""
        width = row_words(self.words, columns)
        table = VisitedSet(compile_visited_set(width, self._cache_dir), width)
        table.capacity = min(table.capacity, self._max_states or table.capacity)
        # Under a limit on address space, the old table leaves little room. Narrower rows must not lower the capacity.
        if table.capacity < (tree.capacity if width < tree.words else tree.count):
            raise MemoryError("no address space is left for a copy of the states")
        # Sorted columns form the longest runs.
        row_format = RowFormat(table, base, sorted(columns), self._cache_dir)
        for address, count in chunks:
            fits = row_format.shrink(address, count)
            assert fits
            table.append(address, tree.parents(table.count, table.count + count))
        return row_format
