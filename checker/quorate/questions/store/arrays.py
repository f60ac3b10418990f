"""Sorted arrays of packed states in memory: the machine code of `arrays_code`, with NumPy around it.

An array has a row of `words` u64 for each state.
"""

from __future__ import annotations

import ctypes
import functools
import heapq
from collections.abc import Sequence
from pathlib import Path
from typing import Any, TypeAlias

import numpy as np
import numpy.typing as npt

from quorate.machine_code.jit import Compiled, compile_module
from quorate.machine_code.kernel import emitter_digest
from quorate.machine_code.module import Module
from quorate.questions.store.arrays_code import TOGETHER, emit_sorted_states, most_bytes

States: TypeAlias = npt.NDArray[np.uint64]
State: TypeAlias = tuple[int, ...]

_I64, _ADDRESS = ctypes.c_int64, ctypes.c_void_p


class Arrays:
    """Works on arrays of states of `words` words. Any thread may use it."""

    def __init__(self, words: int, cache_dir: Path | None) -> None:
        self.words, self.most_bytes = words, most_bytes(words)
        code = build_sorted_states(words, cache_dir)
        self._merge = code.function("merge", _I64, [_ADDRESS, _I64, _ADDRESS, _I64, _ADDRESS])
        self._order = code.function("order", _I64, [_ADDRESS, _ADDRESS, _I64])
        self._distinct = code.function("distinct", _I64, [_ADDRESS, _I64])
        self.subtract = code.function("subtract", _I64, [_ADDRESS, _ADDRESS, _ADDRESS, _I64])
        self._encode = code.function("encode", _I64, [_ADDRESS, _I64, _ADDRESS])
        self._decode = code.function("decode", _I64, [_ADDRESS, _ADDRESS, _I64])
        self._decode_together = code.function("decode_together", _I64, [_ADDRESS, _ADDRESS, _I64, _ADDRESS])

    def empty(self, count: int) -> States:
        """Room for some states."""
        return np.empty((count, self.words), np.uint64)

    def sorted(self, states: States) -> States:
        """The states in order, each once. Their array is used for it."""
        if self.words == 1:
            # successors of sorted states come in runs, which this kind merges
            states[:, 0].sort(kind="stable")
        else:
            spare = self.empty(len(states))
            if self._order(states.ctypes.data, spare.ctypes.data, len(states)):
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

    def encoded(self, states: States, out: Any) -> int:
        """Write sorted states to a buffer with `most_bytes` for each and 8 more; how many bytes that took."""
        taken: int = self._encode(states.ctypes.data, len(states), out)
        return taken

    def decoded(self, content: bytes, count: int) -> States:
        """The states that `encoded` wrote; 8 bytes of any value must follow them."""
        states = self.empty(count)
        self._decode(content, states.ctypes.data, count)
        return states

    def decoded_together(self, content: bytes, starts: Sequence[int], count: int) -> States:
        """The same of `TOGETHER` blocks of so many states each, which begin at some places."""
        states = self.empty(TOGETHER * count)
        self._decode_together(content, states.ctypes.data, count, (_I64 * TOGETHER)(*starts))
        return states


class SortedDifference:
    """Takes out of a sorted array what other sorted arrays have, which come in ascending order."""

    def __init__(self, arrays: Arrays, states: States) -> None:
        self.arrays, self.states = arrays, states
        # the next state to compare, how many were kept, how many there are
        self.cursor = np.array([0, 0, len(states)], np.uint64)

    def ahead(self, count: int) -> State | None:
        """The state that comes so many behind the least one that was not compared yet."""
        at = int(self.cursor[0]) + count
        return row(self.states, at) if at < len(self.states) else None

    def take_out(self, old: States) -> None:
        """Take out what is in the next array."""
        self.arrays.subtract(self.states.ctypes.data, self.cursor.ctypes.data, old.ctypes.data, len(old))

    def rest(self) -> States:
        """What is left, in the same array."""
        at, kept, end = map(int, self.cursor)
        self.states[kept : kept + end - at] = self.states[at:end]
        return self.states[: kept + end - at]


def row(states: States, position: int) -> State:
    """A state of an array, as its words."""
    return tuple(states[position].tolist())


@functools.cache
def build_sorted_states(words: int, cache_dir: Path | None) -> Compiled:
    """The functions of the module `arrays_code` for states of `words` words, or load them from the cache."""

    def emit() -> Module:
        module = Module()
        emit_sorted_states(module, words)
        return module

    return compile_module(emit, f"{emitter_digest('search', 'questions/store')}\nsorted states {words}", cache_dir)
