"""A sorted set of states in a file that never changes.

The file has blocks of states, each compressed by itself; then where each block begins, and its first state; at its end
how many states, states in a block, blocks and words there are.

Each file has a name that no other file ever had. A task may be done twice, or go on after its search has ended: what it
then writes takes the place of nothing.
"""

from __future__ import annotations

import os
import struct
import tempfile
from bisect import bisect_left, bisect_right
from contextlib import suppress
from pathlib import Path
from typing import Self

import numpy as np

from quorate.data.errors import QuorateError
from quorate.questions.store.arrays import Arrays, SortedDifference, State, States, row
from quorate.questions.store.arrays_code import TOGETHER

MAGIC = b"quorate1"
_END = struct.Struct("<8sQQQQ")
_AHEAD = 8
"""Bytes behind a block that reading it may touch."""


class StatesFile:
    """The states of a file, open as long as it is entered. Raises QuorateError if it is not what was written."""

    def __init__(self, path: Path, arrays: Arrays) -> None:
        self.arrays, self.file = arrays, path.open("rb", buffering=0)
        try:
            self.count, self.size, self.offsets, self.firsts = self._read_end()
        except (struct.error, ValueError) as error:
            self.file.close()
            raise QuorateError(f"{path} is damaged", hint="begin anew with an empty folder") from error

    def _read_end(self) -> tuple[int, int, list[int], list[State]]:
        size = self.file.seek(0, os.SEEK_END)
        self.file.seek(max(0, size - _END.size))
        magic, count, size_of_block, blocks, words = _END.unpack(self.file.read())
        if magic != MAGIC or words != self.arrays.words:
            raise ValueError(magic)
        width = 8 * (blocks * words + blocks + 1)
        self.file.seek(size - _END.size - width)
        numbers = np.frombuffer(self.file.read(width), np.uint64)
        firsts = numbers[blocks + 1 :].reshape(blocks, words)
        return count, size_of_block, numbers[: blocks + 1].tolist(), list(map(tuple, firsts.tolist()))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()

    def block(self, number: int) -> States:
        """The states of a block."""
        self.file.seek(self.offsets[number])
        content = self.file.read(self.offsets[number + 1] - self.offsets[number] + _AHEAD)
        return self.arrays.decoded(content, min(self.size, self.count - number * self.size))

    def blocks(self, begin: int, end: int) -> States:
        """The states of the first of some blocks, or of several if there are enough."""
        last = begin + TOGETHER
        if last > min(end, self.count // self.size):
            return self.block(begin)
        *starts, size = (offset - self.offsets[begin] for offset in self.offsets[begin : last + 1])
        self.file.seek(self.offsets[begin])
        return self.arrays.decoded_together(self.file.read(size + _AHEAD), starts, self.size)

    def between(self, low: State | None, high: State | None) -> States:
        """The states from `low` on and below `high`; None is no limit."""
        begin = 0 if low is None else max(0, bisect_right(self.firsts, low) - 1)
        end = len(self.firsts) if high is None else bisect_left(self.firsts, high)
        if begin >= end:
            return self.arrays.empty(0)
        states = np.concatenate([self.block(number) for number in range(begin, end)])
        first = 0 if low is None else _place(states, low)
        return states[first : len(states) if high is None else _place(states, high)]

    def has(self, state: State) -> bool:
        """True if it has the state."""
        states = self.block(max(0, bisect_right(self.firsts, state) - 1))
        at = _place(states, state)
        return at < len(states) and row(states, at) == state

    def taken_out_of(self, states: States) -> States:
        """Sorted states without those of this file; their array is used for it."""
        left, number = SortedDifference(self.arrays, states), 0
        end = bisect_right(self.firsts, row(states, -1)) if len(states) else 0
        while (state := left.ahead(0)) is not None:
            # what lies before the next state need not be read
            number = max(number, bisect_right(self.firsts, state) - 1)
            if number >= end:
                break
            # where states are few, most blocks have none of them
            later = left.ahead(16 * TOGETHER)
            is_dense = later is not None and bisect_right(self.firsts, later) <= number + TOGETHER
            old = self.blocks(number, end if is_dense else number)
            left.take_out(old)
            number += -(-len(old) // self.size)
        return left.rest()


def _place(states: States, wanted: State) -> int:
    """How many of the states are less than another."""
    return bisect_left(range(len(states)), wanted, key=lambda position: row(states, position))


def write_states(folder: Path, name: str, states: States, block: int, arrays: Arrays) -> str:
    """Write a sorted array as a new file, with so many states in a `block`; the name of the file, which begins with the
    one given. Raises OSError."""
    handle, path = tempfile.mkstemp(dir=folder, prefix=f"{name}-")
    try:
        with os.fdopen(handle, "wb") as file:
            buffer = np.empty(block * arrays.most_bytes + _AHEAD, np.uint8)
            offsets = [0]
            for begin in range(0, len(states), block):
                taken = arrays.encoded(states[begin : begin + block], buffer.ctypes.data)
                file.write(buffer[:taken].data)
                offsets.append(offsets[-1] + taken)
            firsts = np.ascontiguousarray(states[::block])
            end = _END.pack(MAGIC, len(states), block, len(firsts), arrays.words)
            file.write(np.array(offsets, np.uint64).tobytes() + firsts.tobytes() + end)
    except BaseException:
        with suppress(OSError):
            Path(path).unlink()
        raise
    return Path(path).name
