"""The states found so far: one growing array that is visited set, queue and trace at once."""

from __future__ import annotations

import ctypes
import functools
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Protocol, Self

from quorate.codegen.kernel import emitter_digest
from quorate.codegen.llvm.jit import Compiled, compile_module
from quorate.codegen.llvm.module import Module
from quorate.data.errors import QuorateError
from quorate.host.memory import HUGE_PAGE, Memory, reservable_memory

# An id takes 32 bits, and so does the position in the index, of which a quarter stays empty.
MAX_STATES = 3 * 2**30

# The share of the index's slots that may be taken before it doubles.
_LOAD_NUMERATOR, _LOAD_DENOMINATOR = 3, 4
_SLOT = 4  # bytes
_INITIAL_SHIFT = 18  # 2**14 slots, 64 KiB
_LARGE_SHIFT = 32 - 23
"""Beyond 2**23 slots the index doubles. Before that it grows fourfold, and is made anew half as often."""
_LEAST_CAPACITY = 1 << 16  # states; below it there is no point in trying
ENTERED = 1 << 18
"""How many states a thread enters into a new index at a time."""
_FIRST_PAGES = 1 << 18
"""The bytes of states that get no huge page: to clear one takes longer than a small search."""

_I64 = ctypes.c_int64
_ADDRESS = ctypes.c_void_p
SIFT_ARGUMENTS = [_ADDRESS, _ADDRESS, _I64, _ADDRESS, _ADDRESS]
_ABSORB_ARGUMENTS = [*[_ADDRESS] * 3, _I64, _ADDRESS, _I64, *[_ADDRESS] * 3, _I64]


class Code(Protocol):
    """Compiled code that holds the functions of `quorate.search.visited_set_codegen` for the words of the store."""

    def function(self, name: str, result: type | None, arguments: Sequence[type]) -> Callable[..., Any]:
        """The exported function `name` as a callable with ctypes `result` and `arguments`."""
        ...


class VisitedStates:
    """Packed states in the order in which they were found, each with the id of its parent, and an index over them.

    An id is a state's position, 0 .. count - 1. States and parents never move, so their addresses stay valid until
    `close`; the index moves when it grows. States are `words` u64 each, parents u32.
    """

    def __init__(self, code: Code, words: int, *, capacity: int | None = None) -> None:
        """An empty store for states of `words` u64.

        `capacity` in states is address space only; by default what the machine's memory could hold. Raises MemoryError
        when the system gives no address space at all.
        """
        self.words = words
        self._sift = code.function("sift", _I64, SIFT_ARGUMENTS)
        self._absorb = code.function("absorb", _I64, _ABSORB_ARGUMENTS)
        self._enter = code.function("enter", None, [_ADDRESS, _I64, _I64, _ADDRESS, _I64])
        self._lookup = code.function("lookup", _I64, [_ADDRESS, _ADDRESS, _I64, _ADDRESS])
        self._variation = code.function("variation", None, [_ADDRESS, _I64, _ADDRESS])
        self._count = ctypes.c_int64(0)
        self._shift = _INITIAL_SHIFT
        self._index = _new_index(self._shift)
        self.capacity, self._states, self._parents = _reserve(words, capacity or reservable_memory() // (8 * words + 4))
        self._state_words = self._states.words("Q")
        self._parent_words = self._parents.words("I")

    @property
    def count(self) -> int:
        """The number of states."""
        return self._count.value

    @property
    def states_address(self) -> int:
        """The address of state 0; state i lies `8 * words * i` bytes further."""
        return self._states.address

    def address(self, number: int) -> int:
        """The address of state `number`."""
        return self._states.address + 8 * self.words * number

    @property
    def parents_address(self) -> int:
        """The address of the u32 parent of state 0."""
        return self._parents.address

    @property
    def index(self) -> tuple[int, int]:
        """The address of the index, and its shift, until the next `grow`."""
        return self._index.address, self._shift

    @property
    def memory_bytes(self) -> int:
        """The memory taken by states, parents and index, whole pages counted."""
        return self._bytes_of_states() + self._index.size

    def bytes_if_index_grows(self) -> int:
        """The peak of `memory_bytes` during the next `grow`."""
        return self._bytes_of_states() + (_SLOT << (32 - self._next_shift))

    @property
    def _next_shift(self) -> int:
        return self._shift - (2 if self._shift >= _LARGE_SHIFT else 1)

    def sift(self, successors: int, origins: int, filled: int, tags: int, recent: int) -> int:
        """Prepare `filled` states at address `successors` for `absorb`; on any thread, for it looks at nothing else.

        Most of those that repeat one before are taken out, with their `origins` (see `absorb`), and at address `tags`
        a u32 is written for each that is left. Returns how many those are. `recent` is the address of a `RecentStates`.
        """
        kept: int = self._sift(successors, origins, filled, tags, recent)
        return kept

    def absorb(self, successors: int, origins: int, tags: int, pending: int) -> int:
        """Add those of the `pending` states at address `successors` that are new, in their order.

        `origins` is the address of one u64 for each: the parent's id, and from bit 32 the number of the action; `tags`
        is what `sift` wrote. Returns how many were dealt with: less than `pending` when there is no room for the next;
        then `grow`, and call again for the rest. Raises MemoryError if the system cannot commit memory for them.
        """
        # one spare state, for vector loads that read past the last
        needed = self._count.value + pending + 1
        self._states.commit(8 * self.words * needed)
        self._parents.commit(4 * needed)
        consumed: int = self._absorb(
            self._states.address,
            self._parents.address,
            self._index.address,
            self._shift,
            ctypes.byref(self._count),
            self._limit(),
            successors,
            origins,
            tags,
            pending,
        )
        return consumed

    def grow(self, threads: int = 1) -> None:
        """Enlarge the index, with some `threads` if it is large. Raises MemoryError when memory or address space is
        out, QuorateError at `MAX_STATES`."""
        if self.count >= MAX_STATES:
            raise QuorateError(f"one search keeps at most {MAX_STATES:,} states", hint="lower a parameter or a bound")
        if self.count >= self.capacity:
            raise MemoryError(f"the states do not fit into the {self._states.size:,} bytes the system gave for them")
        larger = _new_index(self._next_shift)
        # the states say all that the new index needs
        self._index.close()
        self._index, self._shift = larger, self._next_shift

        def enter(first: int) -> None:
            self._enter(self._states.address, first, min(first + ENTERED, self.count), larger.address, self._shift)

        firsts = range(0, self.count, ENTERED)
        if threads == 1 or len(firsts) == 1:
            for first in firsts:
                enter(first)
            return
        # a small check ought not to wait for its import
        from concurrent.futures import ThreadPoolExecutor

        with ThreadPoolExecutor(threads, "quorate-index") as pool:
            list(pool.map(enter, firsts))

    def find(self, state: Sequence[int]) -> int:
        """The id of a state given as its words, or -1 when it has not been seen."""
        wanted = (ctypes.c_uint64 * self.words)(*state)
        found: int = self._lookup(self._states.address, self._index.address, self._shift, wanted)
        return found

    def variation(self, most: int | None = None) -> tuple[int, ...]:
        """The words of a state with each bit set that is not the same in all states, or in the first `most`."""
        bits = (ctypes.c_uint64 * self.words)()
        if self.count:
            self._variation(self._states.address, min(self.count, most or self.count), bits)
        return tuple(bits)

    def state(self, number: int) -> tuple[int, ...]:
        """The words of the state with id `number`. Raises IndexError when there is none."""
        start = self._checked(number) * self.words
        return tuple(self._state_words[start : start + self.words])

    def parent(self, number: int) -> int:
        """The id of the state from which state `number` was first reached; an initial state has what it was given."""
        return self._parent_words[self._checked(number)]

    def go_along(self) -> None:
        """Have copies of this process see the states, too, as they are when it is copied."""
        for memory in (self._states, self._parents, self._index):
            memory.go_along()

    def close(self) -> None:
        """Give all memory back; the store cannot be used any more."""
        self._state_words.release()
        self._parent_words.release()
        for memory in (self._states, self._parents, self._index):
            memory.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _limit(self) -> int:
        return min(self._index.size // _SLOT * _LOAD_NUMERATOR // _LOAD_DENOMINATOR, self.capacity)

    def _bytes_of_states(self) -> int:
        return sum(-(-used // HUGE_PAGE) * HUGE_PAGE for used in (8 * self.words * self.count, 4 * self.count))

    def _checked(self, number: int) -> int:
        if not 0 <= number < self.count:
            raise IndexError(f"no state {number}; there are {self.count}")
        return number


def memory_for(words: int, count: int) -> int:
    """The most memory that a store takes while it gets `count` states of `words` words."""
    slots = 1 << (32 - _INITIAL_SHIFT)
    while slots * _LOAD_NUMERATOR // _LOAD_DENOMINATOR <= count:
        slots *= 2
    return (8 * words + 4) * count + _SLOT * slots + 2 * HUGE_PAGE


def _new_index(shift: int) -> Memory:
    index = Memory(_SLOT << (32 - shift))
    index.commit(index.size)
    return index


def _reserve(words: int, capacity: int) -> tuple[int, Memory, Memory]:
    """Address space for states and parents: for `capacity` states, or less where the system limits it."""
    capacity = min(capacity, MAX_STATES)
    while True:
        try:
            states = Memory(8 * words * capacity, _FIRST_PAGES)
            try:
                return capacity, states, Memory(4 * capacity, _FIRST_PAGES)
            except MemoryError:
                states.close()
                raise
        except MemoryError:
            if capacity <= _LEAST_CAPACITY:
                raise
            capacity = max(_LEAST_CAPACITY, capacity // 2)


@functools.cache
def build_search(words: int, cache_dir: Path | None) -> Compiled:
    """The functions of the module `visited_code` for states of `words` words, or load them from the cache. All models
    of that width share them, so they are always optimised."""

    def emit() -> Module:
        from quorate.search.visited_set_codegen import emit_search

        module = Module()
        emit_search(module, words)
        return module

    return compile_module(emit, f"{emitter_digest('search')}\nsearch {words}", cache_dir)
