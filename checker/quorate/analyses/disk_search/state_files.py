"""A sorted set of states in a file that never changes.

The file has pages of states, each compressed by itself; then its census, if that is known; then where each page begins,
and its first state; at its end how many states, states in a page, pages and words there are.

Each file has a name that no other file ever had. A task may be done twice, or go on after its search has ended: what it
then writes takes the place of nothing.
"""

from __future__ import annotations

import os
import struct
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Self

import numpy as np

from quorate.analyses.disk_search.disjointness_filter import UNKNOWN, Census
from quorate.analyses.disk_search.sorted_arrays import AHEAD, Arrays, Numbers, State, States
from quorate.data.errors import QuorateError

MAGIC = b"quorate1"
_END = struct.Struct("<8sQQQQ")
_AT_ONCE = 1 << 16
"""So many states stay in the cache of a core while they are compressed or compared."""


class StatesFile:
    """The states of a file, open as long as it is entered. Raises QuorateError if it is not what was written."""

    def __init__(self, path: Path, arrays: Arrays) -> None:
        self.arrays, self.file = arrays, path.open("rb", buffering=0)
        try:
            self.count, self.page, self.offsets, self.firsts, self.census = self._read_end()
        except (struct.error, ValueError) as error:
            self.file.close()
            raise QuorateError(f"{path} is damaged", hint="begin anew with an empty folder") from error

    def _read_end(self) -> tuple[int, int, Numbers, States, Census]:
        size = self.file.seek(0, os.SEEK_END)
        self.file.seek(max(0, size - _END.size))
        magic, count, page, pages, words = _END.unpack(self.file.read())
        if magic != MAGIC or words != self.arrays.words or not page or pages != -(-count // page):
            raise ValueError(magic)
        width = 8 * (pages * words + pages + 1)
        index = self.file.seek(size - _END.size - width)
        numbers = np.frombuffer(self.file.read(width), np.uint64)
        offsets, firsts = numbers[: pages + 1].view(np.int64), numbers[pages + 1 :].reshape(pages, words)
        if not 0 <= offsets[-1] <= index:
            raise ValueError(offsets[-1])
        census = np.frombuffer(self.file.read(index - self.file.seek(int(offsets[-1]))), np.uint64)
        return count, page, offsets, firsts, census

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()

    def _pages(self, numbers: Numbers) -> States:
        """The states of one or more pages, whose numbers ascend."""
        starts, last = self.offsets[numbers], int(numbers[-1])
        begin = int(starts[0])
        self.file.seek(begin)
        content = self.file.read(int(self.offsets[last + 1]) - begin + AHEAD)
        count = (len(numbers) - 1) * self.page + min(self.page, self.count - last * self.page)
        return self.arrays.decoded(content, starts - begin, self.page, count)

    def block(self, number: int, blocks: int) -> States:
        """The states of one block, if the file is divided evenly into `blocks`: at most one for each state."""
        begin, end = (self.count * edge // blocks for edge in (number, number + 1))
        states = self._pages(np.arange(begin // self.page, -(-end // self.page)))
        return states[begin % self.page :][: end - begin]

    def between(self, low: State | None, high: State | None) -> States:
        """The states from `low` on and below `high`; None is no limit."""
        place = self.arrays.place
        begin = 0 if low is None else max(0, place(self.firsts, low) - 1)
        end = len(self.firsts) if high is None else place(self.firsts, high)
        if begin >= end:
            return self.arrays.empty(0)
        states = self._pages(np.arange(begin, end))
        return states[None if low is None else place(states, low) : None if high is None else place(states, high)]

    def has(self, state: State) -> bool:
        """True if it has the state."""
        return not len(self.taken_out_of(np.array([state], np.uint64)))

    def taken_out_of(self, states: States) -> States:
        """Sorted states without those of this file; their array is used for it. Most pages have none of them between
        their own first state and that of the next, and are not looked at."""
        needed = np.flatnonzero(np.diff(self.arrays.places(states, self.firsts), append=len(states)))
        step = max(1, _AT_ONCE // self.page)
        return self.arrays.without(states, (self._pages(needed[at : at + step]) for at in range(0, len(needed), step)))


def write_states(folder: Path, name: str, states: States, page: int, arrays: Arrays, census: Census = UNKNOWN) -> str:
    """Write a sorted array as a new file, with so many states in a `page`; the name of the file, which begins with the
    one given. Raises OSError."""
    handle, path = tempfile.mkstemp(dir=folder, prefix=f"{name}-")
    try:
        with os.fdopen(handle, "wb") as file:
            offsets, step = [np.zeros(1, np.int64)], page * max(1, _AT_ONCE // page)
            for begin in range(0, len(states), step):
                content, ends = arrays.encoded(states[begin : begin + step], page)
                file.write(content)
                offsets.append(offsets[-1][-1] + ends)
            firsts = states[::page]
            end = _END.pack(MAGIC, len(states), page, len(firsts), arrays.words)
            file.write(census.tobytes() + np.concatenate(offsets).tobytes() + firsts.tobytes() + end)
    except BaseException:
        with suppress(OSError):
            Path(path).unlink()
        raise
    return Path(path).name
