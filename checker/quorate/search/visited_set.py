"""The visited set: an append-only array of states with a hash index. It also serves as BFS queue and search tree."""

import ctypes
import functools
from array import array
from collections.abc import Sequence
from pathlib import Path
from typing import Self

from quorate.codegen.llvm.jit import CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.module import Module
from quorate.data.errors import QuorateError
from quorate.host.memory import HUGE_PAGE, ReservedMemory, reservable_memory

# State IDs and slot positions are 32 bits wide, and a quarter of the slots stay empty.
MAX_STATES = 3 * 2**30

# The load factor at which the hash index grows.
_LOAD_NUMERATOR, _LOAD_DENOMINATOR = 3, 4
_SLOT_BYTES = 4
_INITIAL_SHIFT = 18  # 2**14 slots, 64 KiB
_LARGE_SHIFT = 32 - 23
"""The index doubles once it exceeds 2**23 slots. Until then it quadruples, which halves the number of rehashes."""
_MIN_CAPACITY = 1 << 16  # in states; a smaller reservation is not worth trying
REHASH_CHUNK = 1 << 18
"""The number of states that a thread inserts into a new index per task."""
_SMALL_PAGE_BYTES = 1 << 18
"""The length of the array prefix that avoids huge pages, since zeroing one takes longer than a small search."""

_I64 = ctypes.c_int64
_ADDRESS = ctypes.c_void_p
FILTER_ARGTYPES = [_ADDRESS, _ADDRESS, _I64, _ADDRESS, _ADDRESS]
_INSERT_ARGTYPES = [*[_ADDRESS] * 3, _I64, _ADDRESS, _I64, *[_ADDRESS] * 3, _I64]


class VisitedSet:
    """Packed states in order of discovery, each with its parent's ID, and a hash index over them.

    A state's ID is its position, 0 .. count - 1. A state is `words` u64 and a parent is a u32. Neither ever moves, so
    their addresses stay valid until `close`. The index moves when it grows.
    """

    def __init__(self, code: CompiledModule, words: int, *, capacity: int | None = None) -> None:
        """Create an empty set for states of `words` u64.

        `capacity`, in states, only reserves address space, and defaults to what physical memory could hold. Raises
        MemoryError if no address space can be reserved.
        """
        self.words = words
        self._filter = code.function("filter_duplicates", _I64, FILTER_ARGTYPES)
        self.hash_states = code.function("hash_states", None, [_ADDRESS, _I64, _ADDRESS])
        """A function of (states, count, hashes) that writes the u32 hashes that `insert` needs."""
        self._insert = code.function("insert", _I64, _INSERT_ARGTYPES)
        self._rehash = code.function("rehash", None, [_ADDRESS, _I64, _I64, _ADDRESS, _I64])
        self._lookup = code.function("lookup", _I64, [_ADDRESS, _ADDRESS, _I64, _ADDRESS])
        self._varying_bits = code.function("varying_bits", None, [_ADDRESS, _I64, _ADDRESS])
        self._count = ctypes.c_int64(0)
        self._shift = _INITIAL_SHIFT
        self._index = _new_index(self._shift)
        self.capacity, self._states, self._parents = _reserve(words, capacity or reservable_memory() // (8 * words + 4))
        self._state_words = self._states.view("Q")
        self._parent_words = self._parents.view("I")

    @property
    def count(self) -> int:
        return self._count.value

    @property
    def states_address(self) -> int:
        """The address of state 0. State i is at byte offset `8 * words * i`."""
        return self._states.address

    def address(self, state_id: int) -> int:
        return self._states.address + 8 * self.words * state_id

    @property
    def hash_index(self) -> tuple[int, int]:
        """The hash table's address and the right shift that maps a hash to a slot. Valid until the next `grow`."""
        return self._index.address, self._shift

    @property
    def memory_bytes(self) -> int:
        """The memory used by the states, parents and index, rounded up to whole pages."""
        return self._array_bytes() + self._index.size

    def bytes_after_grow(self) -> int:
        """Return the peak of `memory_bytes` during the next `grow`."""
        return self._array_bytes() + (_SLOT_BYTES << (32 - _next_hash_shift(self._shift)))

    def filter_duplicates(self, successors: int, origins: int, count: int, hashes: int | None, recent: int) -> int:
        """Drop most duplicates among `count` states at `successors`, in place, and return how many remain.

        `origins` is compacted likewise, and `hashes` receives a u32 per remaining state, ready for `insert`, unless it
        is None. `recent` is the address of a `RecentStateCache`. Any thread may call this, since it does not access
        the set.
        """
        remaining: int = self._filter(successors, origins, count, hashes, recent)
        return remaining

    def insert(self, successors: int, origins: int, hashes: int, count: int) -> int:
        """Append the new states among `count` states at address `successors`, in order.

        `origins` points to a u64 per state: the parent's ID, with the action index from bit 32. `hashes` comes from
        `filter_duplicates`. Return the number of states processed. If that is less than `count`, the set is full: call
        `grow` and insert the rest. Raises MemoryError if memory cannot be committed.
        """
        # Commit one spare state, because vector loads read past the last one.
        needed = self._count.value + count + 1
        self._states.commit(8 * self.words * needed)
        self._parents.commit(4 * needed)
        consumed: int = self._insert(
            self._states.address,
            self._parents.address,
            self._index.address,
            self._shift,
            ctypes.byref(self._count),
            self._max_states_before_grow(),
            successors,
            origins,
            hashes,
            count,
        )
        return consumed

    def append(self, states: int, parents: Sequence[int]) -> None:
        """Add one new state per parent from an address, growing as needed."""
        origins = array("Q", parents)
        hashes = (ctypes.c_uint32 * len(parents))()
        self.hash_states(states, len(parents), hashes)
        while self.count + len(parents) > self._max_states_before_grow():
            self.grow()
        self.insert(states, origins.buffer_info()[0], ctypes.addressof(hashes), len(parents))

    def grow(self, threads: int = 1) -> None:
        """Enlarge the hash index and rehash all states, in parallel if there are many. Raises MemoryError if memory or
        address space runs out, and QuorateError at `MAX_STATES`."""
        if self.count >= MAX_STATES:
            raise QuorateError(
                f"an in-memory search can store at most {MAX_STATES:,} states", hint="lower a parameter or a bound"
            )
        if self.count >= self.capacity:
            raise MemoryError(f"the states do not fit in the {self._states.size:,} bytes reserved for them")
        larger = _new_index(_next_hash_shift(self._shift))
        # The new index is rebuilt from the states alone, so the old one can be freed first.
        self._index.close()
        self._index, self._shift = larger, _next_hash_shift(self._shift)

        def rehash_chunk(i: int) -> None:
            self._rehash(self._states.address, i, min(i + REHASH_CHUNK, self.count), larger.address, self._shift)

        starts = range(0, self.count, REHASH_CHUNK)
        if threads == 1 or len(starts) == 1:
            for first in starts:
                rehash_chunk(first)
            return
        # Imported lazily to keep small checks fast.
        from concurrent.futures import ThreadPoolExecutor

        with ThreadPoolExecutor(threads, "quorate-index") as pool:
            list(pool.map(rehash_chunk, starts))

    def find(self, state: Sequence[int]) -> int:
        """Return the ID of a packed state, or -1 if it is not in the set."""
        key = (ctypes.c_uint64 * self.words)(*state)
        state_id: int = self._lookup(self._states.address, self._index.address, self._shift, key)
        return state_id

    def varying_bits(self, limit: int | None = None) -> tuple[int, ...]:
        """Return a mask, as state words, of the bits that differ among all states, or among the first `limit`."""
        return self.varying_bits_at(self._states.address, min(self.count, limit or self.count))

    def varying_bits_at(self, states: int, count: int) -> tuple[int, ...]:
        """Return that mask for any `count` states at an address."""
        bits = (ctypes.c_uint64 * self.words)()
        if count:
            self._varying_bits(states, count, bits)
        return tuple(bits)

    def state(self, state_id: int) -> tuple[int, ...]:
        """Return the packed state with this ID. Raises IndexError if there is none."""
        start = self._validate_id(state_id) * self.words
        return tuple(self._state_words[start : start + self.words])

    def parent(self, state_id: int) -> int:
        """Return the ID of the state's BFS parent. For an initial state, return the marker it was inserted with."""
        return self._parent_words[self._validate_id(state_id)]

    def parents(self, first: int, end: int) -> list[int]:
        return self._parent_words[first:end].tolist()

    def inherit_on_fork(self) -> None:
        """Let forked child processes inherit the set, as it is at the time of the fork."""
        for memory in (self._states, self._parents, self._index):
            memory.inherit_on_fork()

    def close(self) -> None:
        """Free all memory. The set cannot be used afterwards."""
        self._state_words.release()
        self._parent_words.release()
        for memory in (self._states, self._parents, self._index):
            memory.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _max_states_before_grow(self) -> int:
        return min(self._index.size // _SLOT_BYTES * _LOAD_NUMERATOR // _LOAD_DENOMINATOR, self.capacity)

    def _array_bytes(self) -> int:
        return sum(-(-used // HUGE_PAGE) * HUGE_PAGE for used in (8 * self.words * self.count, 4 * self.count))

    def _validate_id(self, state_id: int) -> int:
        if not 0 <= state_id < self.count:
            raise IndexError(f"no state {state_id}; there are {self.count}")
        return state_id


def estimate_memory(words: int, count: int) -> int:
    """Estimate the peak memory, in bytes, of a visited set with `count` states of `words` words."""
    shift = _INITIAL_SHIFT
    while shift > 0 and (1 << (32 - shift)) * _LOAD_NUMERATOR // _LOAD_DENOMINATOR <= count:
        shift = _next_hash_shift(shift)
    return (8 * words + 4) * count + (_SLOT_BYTES << (32 - shift)) + 2 * HUGE_PAGE


def _next_hash_shift(shift: int) -> int:
    return shift - (2 if shift >= _LARGE_SHIFT else 1)


def _new_index(shift: int) -> ReservedMemory:
    index = ReservedMemory(_SLOT_BYTES << (32 - shift))
    index.commit(index.size)
    return index


def _reserve(words: int, capacity: int) -> tuple[int, ReservedMemory, ReservedMemory]:
    """Reserve address space for `capacity` states and parents, halving the capacity until the system grants it."""
    capacity = min(capacity, MAX_STATES)
    while True:
        try:
            states = ReservedMemory(8 * words * capacity, _SMALL_PAGE_BYTES)
            try:
                return capacity, states, ReservedMemory(4 * capacity, _SMALL_PAGE_BYTES)
            except MemoryError:
                states.close()
                raise
        except MemoryError:
            if capacity <= _MIN_CAPACITY:
                raise
            capacity = max(_MIN_CAPACITY, capacity // 2)


@functools.cache
def compile_visited_set(words: int, cache_dir: Path | None) -> CompiledModule:
    """Compile the visited set's functions for states of `words` words, or load them from the cache. All models of that
    width share the code, so it is always optimized."""
    return compile_module(ModuleSource(_emit_module, words), cache_dir)


def _emit_module(words: int) -> Module:
    # Imported lazily because the code generator is needed only on a cache miss.
    from quorate.search.visited_set_codegen import emit_visited_set

    module = Module()
    emit_visited_set(module, words)
    return module
