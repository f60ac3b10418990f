"""A quick test that two sets of states have none in common.

The *profile* of a state says how many elements each set has, in how many cells of each map each bit is set, and what
the small variables are. In many protocols that nearly tells how many steps have led there. The *census* of some states
is the set of their profiles, each as a hash. States with different profiles differ, so a new level need not be compared
with an old file whose census has nothing in common with its own.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeAlias

import numpy as np
import numpy.typing as npt

from quorate.analyses.disk_search.sorted_arrays import Arrays, States
from quorate.codegen.packing.layout import WORD, cells, own_bits, state_layout
from quorate.host.digest import digest
from quorate.language.types import MapType, Type

Census: TypeAlias = npt.NDArray[np.uint64]
"""A number that says how profiles were made, and then their hashes in order; empty if they are not known."""
UNKNOWN: Census = np.empty(0, np.uint64)
SAMPLE = 2048
SMALL = 4
"""The most bits of a value that are counted each for itself."""
_WAY = 1
"""Raise it when `census_code` makes other hashes: they are in users' files."""


class CensusTaker:
    """Takes the census of states of one model. Any thread may use it."""

    def __init__(self, variables: tuple[tuple[str, Type], ...], arrays: Arrays) -> None:
        self.arrays = arrays
        layout = state_layout(variables)
        groups = [group << layout.firsts[name] for name, kind in variables for group in _counted_together(kind)]
        terms = [
            (word, bits, int(digest(str(number))[:16], 16))
            for number, group in enumerate(groups)
            for word in range(layout.words)
            if (bits := group >> word * WORD & (1 << WORD) - 1)
        ]
        self._terms, self._mark = np.array(terms, np.uint64), int(digest(f"{_WAY} {terms}")[:16], 16)

    def of(self, states: States) -> Census:
        """The census of some states; unknown if they have too many profiles for it to be of use."""
        found = self.arrays.profiles(states, self._terms)
        return UNKNOWN if found is None else np.concatenate([np.array([self._mark], np.uint64), found])

    def is_of_use(self, states: States, old: Sequence[tuple[int, Census]]) -> bool:
        """False if a sample shows that a census would spare less than a quarter of the `old` states, which are given by
        their numbers and censuses. Where many steps undo others, it would only take time."""
        if len(states) <= SAMPLE:
            return True
        sample = self.of(np.ascontiguousarray(states[:: len(states) // SAMPLE]))
        return sum(count * (3 if are_apart(sample, census) else -1) for count, census in old) >= 0


def are_apart(one: Census, other: Census) -> bool:
    """True if two sets of states surely have none in common."""
    if not len(one) or not len(other) or one[0] != other[0]:
        return False
    return not len(np.intersect1d(one[1:], other[1:], assume_unique=True))


def _counted_together(kind: Type) -> list[int]:
    """The groups of bits of a value whose ones are counted."""
    bits = own_bits(kind)
    if isinstance(kind, MapType):
        places = cells(kind)
        each = sum(1 << places.bit(cell) for cell in range(places.count))
        return [group * each for group in _counted_together(kind.value_type)]
    if bits <= SMALL and not kind.has_bits:
        return [1 << bit for bit in range(bits)]
    return [(1 << bits) - 1]
