"""NumPy wrappers around the compiled functions that sort, merge and compress arrays of packed states. An array has one
row of `words` u64 values per state."""

import ctypes
import functools
import heapq
from collections.abc import Iterable, Iterator
from pathlib import Path

import numpy as np
import numpy.typing as npt

from quorate.analyses.disk_search.delta_compression_codegen import emit_page_codec, max_encoded_bytes
from quorate.analyses.disk_search.disjointness_filter_codegen import MAX_PROFILES, PROFILE_SLOTS, emit_profile_hash
from quorate.analyses.disk_search.sorted_arrays_codegen import RADIX_BITS, emit_sorted_array_ops
from quorate.codegen.llvm.jit import CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.module import Module
from quorate.search.visited_set import compile_visited_set

type StateArray = npt.NDArray[np.uint64]
type PackedState = tuple[int, ...]
type IndexArray = npt.NDArray[np.int64]

PAGE_PADDING = 8
"""The number of bytes past the end of a page that encoding or decoding may access."""

_I64, _ADDRESS = ctypes.c_int64, ctypes.c_void_p


class ArrayOps:
    """Thread-safe operations on arrays of states of `words` 64-bit words."""

    def __init__(self, words: int, cache_dir: Path | None) -> None:
        self.words, self.max_encoded_bytes = words, max_encoded_bytes(words)
        code = compile_array_ops(words, cache_dir)
        self._merge = code.function("merge", _I64, [_ADDRESS, _I64, _ADDRESS, _I64, _ADDRESS])
        self._merge_sort = code.function("merge_sort", _I64, [_ADDRESS, _ADDRESS, _I64])
        self._radix_sort = code.function("radix_sort", None, [_ADDRESS, _ADDRESS, _I64, _ADDRESS, _I64])
        self._varying = compile_visited_set(words, cache_dir).function("varying_bits", None, [_ADDRESS, _I64, _ADDRESS])
        self._deduplicate = code.function("deduplicate", _I64, [_ADDRESS, _I64])
        self._subtract = code.function("subtract", _I64, [_ADDRESS, _ADDRESS, _ADDRESS, _I64])
        self._lower_bounds = code.function("lower_bounds", None, [_ADDRESS, _I64, _ADDRESS, _I64, _ADDRESS])
        self._encode = code.function("encode", None, [_ADDRESS, _I64, _I64, _ADDRESS, _ADDRESS])
        self._decode = code.function("decode", None, [_ADDRESS, _ADDRESS, _I64, _I64, _ADDRESS])
        self._profiles = code.function("profiles", _I64, [_ADDRESS, _I64, _ADDRESS, _I64, _ADDRESS])

    def empty(self, count: int) -> StateArray:
        """Allocate an uninitialized array for `count` states."""
        return np.empty((count, self.words), np.uint64)

    def varying_bits(self, states: StateArray) -> list[int]:
        bits = (ctypes.c_uint64 * self.words)()
        if len(states):
            self._varying(states.ctypes.data, len(states), bits)
        return list(bits)

    def profile_hashes(self, states: StateArray, terms: npt.NDArray[np.uint64]) -> npt.NDArray[np.uint64] | None:
        """Return the sorted, distinct profile hashes of `states`, or None if there are more than `MAX_PROFILES`."""
        table = np.zeros(PROFILE_SLOTS, np.uint64)
        count = self._profiles(states.ctypes.data, len(states), terms.ctypes.data, len(terms), table.ctypes.data)
        return None if count > MAX_PROFILES else np.sort(table[table != 0])

    def sort_unique(self, states: StateArray) -> StateArray:
        """Return the states sorted and without duplicates. The input array is overwritten."""
        spare, digits = self.empty(len(states)), list(_radix_digits(self.varying_bits(states)))
        # Use radix sort if it takes fewer passes than merge sort's log2(n).
        if 0 < len(digits) < len(states).bit_length():
            # Each pass also counts the next digit, so the last one needs a dummy.
            digit_table = np.array([*digits, digits[0]], np.int64)
            self._radix_sort(states.ctypes.data, spare.ctypes.data, len(states), digit_table.ctypes.data, len(digits))
            states = spare if len(digits) % 2 else states
        elif self._merge_sort(states.ctypes.data, spare.ctypes.data, len(states)):
            states = spare
        return states[: self._deduplicate(states.ctypes.data, len(states))]

    def union(self, runs: list[StateArray]) -> StateArray:
        """Return the union of sorted arrays, always merging the two shortest first."""
        queue = [(len(run), number, run) for number, run in enumerate(runs)]
        heapq.heapify(queue)
        number = len(runs)
        while len(queue) > 1:
            (_, _, left), (_, _, right) = heapq.heappop(queue), heapq.heappop(queue)
            out = self.empty(len(left) + len(right))
            count = self._merge(left.ctypes.data, len(left), right.ctypes.data, len(right), out.ctypes.data)
            heapq.heappush(queue, (count, number, out[:count]))
            number += 1
        return queue[0][2] if queue else self.empty(0)

    def subtract(self, states: StateArray, chunks: Iterable[StateArray]) -> StateArray:
        """Remove from the sorted `states`, in place, all states in `chunks`, which must be in ascending order."""
        # The read index, the number of states kept, and the total count.
        cursor = (_I64 * 3)(0, 0, len(states))
        for chunk in chunks:
            self._subtract(states.ctypes.data, cursor, chunk.ctypes.data, len(chunk))
        read, kept, end = cursor
        states[kept : kept + end - read] = states[read:end]
        return states[: kept + end - read]

    def lower_bounds(self, states: StateArray, targets: StateArray) -> IndexArray:
        """Return the leftmost insertion index in `states` of each target. Both arrays must be sorted."""
        indices = np.empty(len(targets), np.int64)
        self._lower_bounds(states.ctypes.data, len(states), targets.ctypes.data, len(targets), indices.ctypes.data)
        return indices

    def lower_bound(self, states: StateArray, target: PackedState) -> int:
        """Return the leftmost insertion index of `target` in the sorted `states`."""
        return int(self.lower_bounds(states, np.array([target], np.uint64))[0])

    def compress(self, states: StateArray, page_size: int) -> tuple[memoryview, IndexArray]:
        """Compress a nonempty sorted array into pages. Return the bytes and the end offset of each page."""
        content = np.empty(len(states) * self.max_encoded_bytes + PAGE_PADDING, np.uint8)
        ends = np.empty(-(-len(states) // page_size), np.int64)
        self._encode(states.ctypes.data, len(states), page_size, content.ctypes.data, ends.ctypes.data)
        return content[: ends[-1]].data, ends

    def decompress(self, content: bytes, starts: IndexArray, page_size: int, count: int) -> StateArray:
        """Decompress `count` states from the pages at `starts`. `PAGE_PADDING` readable bytes must follow the pages."""
        states = self.empty(count)
        self._decode(content, starts.ctypes.data, page_size, count, states.ctypes.data)
        return states


def _radix_digits(varying_bits: list[int]) -> Iterator[tuple[int, int]]:
    """Yield the word and shift of radix digits that cover `varying_bits`, least significant first."""
    for word in reversed(range(len(varying_bits))):
        uncovered = varying_bits[word]
        while uncovered:
            shift = (uncovered & -uncovered).bit_length() - 1
            yield word, shift
            uncovered &= -1 << shift + RADIX_BITS


def state_at(states: StateArray, position: int) -> PackedState:
    return tuple(states[position].tolist())


@functools.cache
def compile_array_ops(words: int, cache_dir: Path | None) -> CompiledModule:
    """Compile the array functions for states of `words` words, or load them from the cache."""
    return compile_module(ModuleSource(_emit_module, words), cache_dir)


def _emit_module(words: int) -> Module:
    module = Module()
    emit_sorted_array_ops(module, words)
    emit_page_codec(module, words)
    emit_profile_hash(module, words)
    return module
