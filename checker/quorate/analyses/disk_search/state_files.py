"""Immutable files of sorted, compressed states.

A file holds independently compressed pages, its profile set if known, an index of each page's offset and first state,
and a footer with the state count, page size, page count and words per state.

File names are never reused, so a task that runs twice or outlives its search cannot overwrite anything.
"""

import os
import struct
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Self

import numpy as np

from quorate.analyses.disk_search.disjointness_filter import NO_PROFILES, ProfileSet
from quorate.analyses.disk_search.sorted_arrays import PAGE_PADDING, ArrayOps, IndexArray, PackedState, StateArray
from quorate.codegen.packing.buffers import buffer_capacity
from quorate.data.errors import QuorateError

MAGIC = b"quorate1"
_FOOTER = struct.Struct("<8sQQQQ")
_CACHED_STATES = 1 << 16
"""The number of states that are compressed or compared at a time, so that they stay in a core's cache."""


class StateFileReader:
    """A context manager that reads one state file. Raises QuorateError if the file is damaged."""

    def __init__(self, path: Path, arrays: ArrayOps) -> None:
        self.arrays, self.file = arrays, path.open("rb", buffering=0)
        try:
            self.count, self.page_size, self.offsets, self.first_states, self.profiles = self._read_index()
        except (struct.error, ValueError) as error:
            self.file.close()
            raise QuorateError(f"{path} is damaged", hint="start over in an empty folder") from error

    def _read_index(self) -> tuple[int, int, IndexArray, StateArray, ProfileSet]:
        size = self.file.seek(0, os.SEEK_END)
        self.file.seek(max(0, size - _FOOTER.size))
        magic, count, page_size, pages, words = _FOOTER.unpack(self.file.read())
        if magic != MAGIC or words != self.arrays.words or not page_size or pages != -(-count // page_size):
            raise ValueError(magic)
        index_bytes = 8 * (pages * words + pages + 1)
        index_start = self.file.seek(size - _FOOTER.size - index_bytes)
        numbers = np.frombuffer(self.file.read(index_bytes), np.uint64)
        offsets, first_states = numbers[: pages + 1].view(np.int64), numbers[pages + 1 :].reshape(pages, words)
        if not 0 <= offsets[-1] <= index_start:
            raise ValueError(offsets[-1])
        profiles = np.frombuffer(self.file.read(index_start - self.file.seek(int(offsets[-1]))), np.uint64)
        return count, page_size, offsets, first_states, profiles

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()

    def _read_pages(self, numbers: IndexArray) -> StateArray:
        """Read and decompress the pages with the given `numbers`, which must be ascending and nonempty."""
        starts, last = self.offsets[numbers], int(numbers[-1])
        begin = int(starts[0])
        self.file.seek(begin)
        content = self.file.read(int(self.offsets[last + 1]) - begin + PAGE_PADDING)
        count = (len(numbers) - 1) * self.page_size + min(self.page_size, self.count - last * self.page_size)
        return self.arrays.decompress(content, starts - begin, self.page_size, count)

    def read_block(self, number: int, blocks: int) -> StateArray:
        """Read block `number` of an even split into `blocks`, which must not exceed the number of states."""
        begin, end = (self.count * edge // blocks for edge in (number, number + 1))
        states = self._read_pages(np.arange(begin // self.page_size, -(-end // self.page_size)))
        return states[begin % self.page_size :][: end - begin]

    def read_range(self, low: PackedState | None, high: PackedState | None) -> StateArray:
        """Read the states with `low <= state < high`. A bound of None is unlimited."""
        bisect = self.arrays.lower_bound
        begin = 0 if low is None else max(0, bisect(self.first_states, low) - 1)
        end = len(self.first_states) if high is None else bisect(self.first_states, high)
        if begin >= end:
            return self.arrays.empty(0)
        states = self._read_pages(np.arange(begin, end))
        return states[None if low is None else bisect(states, low) : None if high is None else bisect(states, high)]

    def contains(self, state: PackedState) -> bool:
        return not len(self.subtract_from(np.array([state], np.uint64)))

    def subtract_from(self, states: StateArray) -> StateArray:
        """Remove this file's states from the sorted `states`, in place, and return the rest. Only pages whose range
        includes one of `states` are read, which skips most pages."""
        pages = np.flatnonzero(np.diff(self.arrays.lower_bounds(states, self.first_states), append=len(states)))
        step = max(1, buffer_capacity(_CACHED_STATES, self.arrays.words) // self.page_size)
        return self.arrays.subtract(states, (self._read_pages(pages[i : i + step]) for i in range(0, len(pages), step)))


def write_states(
    folder: Path, prefix: str, states: StateArray, page_size: int, arrays: ArrayOps, profiles: ProfileSet = NO_PROFILES
) -> str:
    """Write a sorted array to a new file, and return its unique name, which starts with `prefix`. Raises OSError."""
    handle, path = tempfile.mkstemp(dir=folder, prefix=f"{prefix}-")
    try:
        with os.fdopen(handle, "wb") as file:
            offsets = [np.zeros(1, np.int64)]
            step = page_size * max(1, buffer_capacity(_CACHED_STATES, arrays.words) // page_size)
            for begin in range(0, len(states), step):
                content, ends = arrays.compress(states[begin : begin + step], page_size)
                file.write(content)
                offsets.append(offsets[-1][-1] + ends)
            first_states = states[::page_size]
            footer = _FOOTER.pack(MAGIC, len(states), page_size, len(first_states), arrays.words)
            file.write(profiles.tobytes() + np.concatenate(offsets).tobytes() + first_states.tobytes() + footer)
    except BaseException:
        with suppress(OSError):
            Path(path).unlink()
        raise
    return Path(path).name
