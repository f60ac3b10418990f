"""The queues in which a thread collects the states of its chains."""

import ctypes
import enum
from typing import NamedTuple

from quorate.host.memory import zeroed_array

SLOT_BITS = 14
POSITION_BITS = 22
"""The bits of a slot that hold a position. They suffice for a batch of successors with the largest fan-out."""


class QueueCell(enum.IntEnum):
    """Indices into the array through which compiled code accesses a queue."""

    COUNT = 0
    STATES = 1  # address of the packed states
    ROOTS = 2  # address of one u64 per state: the ID of the root of its chain
    SLOTS = 3  # address of a direct-mapped table of u32: the position of the latest state with each hash


class TransientState(NamedTuple):
    """A packed state that is not stored, with the ID of the root of its chain."""

    root: int
    words: tuple[int, ...]


class StateQueue:
    """Packed states with their roots. Compiled code drops most duplicates of the states that are already queued."""

    def __init__(self, words: int, capacity: int) -> None:
        assert capacity < 1 << POSITION_BITS
        self.words = words
        self.capacity = capacity
        self._states = zeroed_array(ctypes.c_uint64, words * capacity)
        self._roots = zeroed_array(ctypes.c_uint64, capacity)
        self._slots = zeroed_array(ctypes.c_uint32, 1 << SLOT_BITS)
        self.states, self.roots, slots = map(ctypes.addressof, (self._states, self._roots, self._slots))
        self._cells = (ctypes.c_uint64 * len(QueueCell))(0, self.states, self.roots, slots)
        self.address = ctypes.addressof(self._cells)

    @property
    def count(self) -> int:
        return int(self._cells[QueueCell.COUNT])

    @property
    def memory_bytes(self) -> int:
        return sum(map(ctypes.sizeof, (self._states, self._roots, self._slots)))

    def has_room(self, count: int) -> bool:
        return self.count + count <= self.capacity

    def __getitem__(self, position: int) -> TransientState:
        start = position * self.words
        return TransientState(self._roots[position], tuple(self._states[start : start + self.words]))

    def clear(self) -> None:
        self._cells[QueueCell.COUNT] = 0
