"""A filter that quickly proves two sets of states disjoint.

A state's *profile* consists of the size of each set, the number of cells of each map in which each bit is set, and the
values of small variables. In many protocols it nearly determines the BFS depth. States with different profiles differ,
so duplicate detection can skip any visited file whose profile hashes are disjoint from those of the new level.
"""

from collections.abc import Sequence

import numpy as np
import numpy.typing as npt

from quorate.analyses.disk_search.sorted_arrays import ArrayOps, StateArray
from quorate.codegen.packing.buffers import split_words
from quorate.codegen.packing.layout import cell_layout, occupied_bits, state_layout
from quorate.host.digest import digest
from quorate.language.types import MapType, Type

type ProfileSet = npt.NDArray[np.uint64]
"""An identifier of the hashing scheme, followed by the sorted profile hashes. It is empty if they are unknown."""
NO_PROFILES: ProfileSet = np.empty(0, np.uint64)
SAMPLE_SIZE = 2048
MAX_EXACT_BITS = 4
"""The width up to which each bit of a value is counted separately."""
_HASH_VERSION = 1
"""Increment this when `disjointness_filter_codegen` changes its hashes, because users' files store them."""


class StateProfiler:
    """A thread-safe calculator of state profiles: coarse summaries that can prove two sets of states disjoint."""

    def __init__(self, variables: tuple[tuple[str, Type], ...], arrays: ArrayOps) -> None:
        self.arrays = arrays
        layout = state_layout(variables)
        groups = [group << layout.offsets[name] for name, kind in variables for group in _popcount_masks(kind)]
        terms = [
            (word, bits, int(digest(str(number))[:16], 16))
            for number, group in enumerate(groups)
            for word, bits in enumerate(split_words(group, layout.words))
            if bits
        ]
        self._terms, self._scheme_id = np.array(terms, np.uint64), int(digest(f"{_HASH_VERSION} {terms}")[:16], 16)

    def profile(self, states: StateArray) -> ProfileSet:
        """Return the set of profile hashes of `states`, or `NO_PROFILES` if there are too many to be useful."""
        hashes = self.arrays.profile_hashes(states, self._terms)
        return NO_PROFILES if hashes is None else np.concatenate([np.array([self._scheme_id], np.uint64), hashes])

    def is_worthwhile(self, states: StateArray, visited: Sequence[tuple[int, ProfileSet]]) -> bool:
        """Estimate from a sample whether the filter would skip at least a quarter of the visited states. It does not if
        many steps undo others. `visited` holds each file's state count and profile hashes."""
        if len(states) <= SAMPLE_SIZE:
            return True
        sample = self.profile(np.ascontiguousarray(states[:: len(states) // SAMPLE_SIZE]))
        return sum(count * (3 if are_disjoint(sample, profiles) else -1) for count, profiles in visited) >= 0


def are_disjoint(a: ProfileSet, b: ProfileSet) -> bool:
    """Return True if the profile sets prove that their state sets are disjoint. False is inconclusive."""
    if not len(a) or not len(b) or a[0] != b[0]:
        return False
    return not len(np.intersect1d(a[1:], b[1:], assume_unique=True))


def _popcount_masks(kind: Type) -> list[int]:
    """Return the bit masks whose population counts form the profile of a value."""
    bits = occupied_bits(kind)
    if isinstance(kind, MapType):
        layout = cell_layout(kind)
        cell_starts = sum(1 << layout.offset(cell) for cell in range(layout.count))
        return [mask * cell_starts for mask in _popcount_masks(kind.value_type)]
    if bits <= MAX_EXACT_BITS and not kind.has_bits:
        return [1 << bit for bit in range(bits)]
    return [(1 << bits) - 1]
