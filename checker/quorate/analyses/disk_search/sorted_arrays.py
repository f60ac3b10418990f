"""Sorted arrays of packed states in memory: the machine code of the files `*_code` here, with NumPy around it.

An array has a row of `words` u64 for each state.
"""

from __future__ import annotations

import ctypes
import functools
import heapq
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import TypeAlias

import numpy as np
import numpy.typing as npt

from quorate.analyses.disk_search.delta_compression_codegen import emit_pages, most_bytes
from quorate.analyses.disk_search.disjointness_filter_codegen import CELLS, MOST_PROFILES, emit_profiles
from quorate.analyses.disk_search.sorted_arrays_codegen import DIGIT, emit_sorted_states
from quorate.codegen.kernel import emitter_digest
from quorate.codegen.llvm.jit import Compiled, compile_module
from quorate.codegen.llvm.module import Module
from quorate.search.visited_set import build_search

States: TypeAlias = npt.NDArray[np.uint64]
State: TypeAlias = tuple[int, ...]
Numbers: TypeAlias = npt.NDArray[np.int64]

AHEAD = 8
"""Bytes behind a page that writing or reading it may touch."""

_I64, _ADDRESS = ctypes.c_int64, ctypes.c_void_p


class Arrays:
    """Works on arrays of states of `words` words. Any thread may use it."""

    def __init__(self, words: int, cache_dir: Path | None) -> None:
        self.words, self.most_bytes = words, most_bytes(words)
        code = build_sorted_states(words, cache_dir)
        self._merge = code.function("merge", _I64, [_ADDRESS, _I64, _ADDRESS, _I64, _ADDRESS])
        self._order = code.function("order", _I64, [_ADDRESS, _ADDRESS, _I64])
        self._order_by = code.function("order_by", None, [_ADDRESS, _ADDRESS, _I64, _ADDRESS, _I64])
        self._variation = build_search(words, cache_dir).function("variation", None, [_ADDRESS, _I64, _ADDRESS])
        self._distinct = code.function("distinct", _I64, [_ADDRESS, _I64])
        self._subtract = code.function("subtract", _I64, [_ADDRESS, _ADDRESS, _ADDRESS, _I64])
        self._places = code.function("places", None, [_ADDRESS, _I64, _ADDRESS, _I64, _ADDRESS])
        self._encode = code.function("encode", None, [_ADDRESS, _I64, _I64, _ADDRESS, _ADDRESS])
        self._decode = code.function("decode", None, [_ADDRESS, _ADDRESS, _I64, _I64, _ADDRESS])
        self._profiles = code.function("profiles", _I64, [_ADDRESS, _I64, _ADDRESS, _I64, _ADDRESS])

    def empty(self, count: int) -> States:
        """Room for some states."""
        return np.empty((count, self.words), np.uint64)

    def variation(self, states: States) -> list[int]:
        """The bits that are not the same in all of the states."""
        bits = (ctypes.c_uint64 * self.words)()
        if len(states):
            self._variation(states.ctypes.data, len(states), bits)
        return list(bits)

    def profiles(self, states: States, terms: npt.NDArray[np.uint64]) -> npt.NDArray[np.uint64] | None:
        """The hashes of the profiles of some states in order, as `census_code` has them; None if they are too many."""
        table = np.zeros(CELLS, np.uint64)
        found = self._profiles(states.ctypes.data, len(states), terms.ctypes.data, len(terms), table.ctypes.data)
        return None if found > MOST_PROFILES else np.sort(table[table != 0])

    def sorted(self, states: States) -> States:
        """The states in order, each once. Their array is used for it."""
        spare, digits = self.empty(len(states)), list(_digits(self.variation(states)))
        # to merge takes a pass for each bit of their number
        if 0 < len(digits) < len(states).bit_length():
            # the last pass counts for one that does not come
            listed = np.array([*digits, digits[0]], np.int64)
            self._order_by(states.ctypes.data, spare.ctypes.data, len(states), listed.ctypes.data, len(digits))
            states = spare if len(digits) % 2 else states
        elif self._order(states.ctypes.data, spare.ctypes.data, len(states)):
            states = spare
        return states[: self._distinct(states.ctypes.data, len(states))]

    def merged(self, parts: list[States]) -> States:
        """The union of sorted arrays. The two shortest are merged first."""
        queue = [(len(part), number, part) for number, part in enumerate(parts)]
        heapq.heapify(queue)
        number = len(parts)
        while len(queue) > 1:
            (_, _, left), (_, _, right) = heapq.heappop(queue), heapq.heappop(queue)
            out = self.empty(len(left) + len(right))
            count = self._merge(left.ctypes.data, len(left), right.ctypes.data, len(right), out.ctypes.data)
            heapq.heappush(queue, (count, number, out[:count]))
            number += 1
        return queue[0][2] if queue else self.empty(0)

    def without(self, states: States, olds: Iterable[States]) -> States:
        """Sorted states without those of other sorted arrays, which come in ascending order. Their array is used for
        it."""
        # the next state to compare, how many were kept, how many there are
        cursor = (_I64 * 3)(0, 0, len(states))
        for old in olds:
            self._subtract(states.ctypes.data, cursor, old.ctypes.data, len(old))
        at, kept, end = cursor
        states[kept : kept + end - at] = states[at:end]
        return states[: kept + end - at]

    def places(self, states: States, wanted: States) -> Numbers:
        """The position at which each `wanted` state belongs among `states`. Both are sorted."""
        found = np.empty(len(wanted), np.int64)
        self._places(states.ctypes.data, len(states), wanted.ctypes.data, len(wanted), found.ctypes.data)
        return found

    def place(self, states: States, wanted: State) -> int:
        """The position at which a state belongs among sorted states."""
        return int(self.places(states, np.array([wanted], np.uint64))[0])

    def encoded(self, states: States, page: int) -> tuple[memoryview, Numbers]:
        """One or more sorted states, compressed in pages of `page` states; and where each page ends."""
        content = np.empty(len(states) * self.most_bytes + AHEAD, np.uint8)
        ends = np.empty(-(-len(states) // page), np.int64)
        self._encode(states.ctypes.data, len(states), page, content.ctypes.data, ends.ctypes.data)
        return content[: ends[-1]].data, ends

    def decoded(self, content: bytes, starts: Numbers, page: int, count: int) -> States:
        """So many states of the pages that begin at some places; `AHEAD` bytes of any value must follow them."""
        states = self.empty(count)
        self._decode(content, starts.ctypes.data, page, count, states.ctypes.data)
        return states


def _digits(variation: list[int]) -> Iterator[tuple[int, int]]:
    """The word and the shift of digits that have all of some bits of a state, the least significant first."""
    for word in reversed(range(len(variation))):
        left = variation[word]
        while left:
            shift = (left & -left).bit_length() - 1
            yield word, shift
            left &= -1 << shift + DIGIT


def row(states: States, position: int) -> State:
    """A state of an array, as its words."""
    return tuple(states[position].tolist())


@functools.cache
def build_sorted_states(words: int, cache_dir: Path | None) -> Compiled:
    """Compile the functions on arrays for states of `words` words, or load them from the cache."""

    def emit() -> Module:
        module = Module()
        emit_sorted_states(module, words)
        emit_pages(module, words)
        emit_profiles(module, words)
        return module

    return compile_module(emit, f"{emitter_digest('search', 'analyses/disk_search')}\nsorted states {words}", cache_dir)
