"""A direct-mapped cache of recent successors, which catches most duplicates before they reach the visited set."""

import ctypes

from quorate.host.memory import zeroed_array

_CACHE_WORDS = 1 << 14
"""The cache size in words, chosen to fit in a core's CPU cache together with a batch."""


def recent_cache_slots(words: int) -> int:
    """Return the cache size for states of `words` words: a power of two, at least 2. One-word states get more slots,
    because single-threaded insertion into the visited set dominates their cost."""
    return 2 * _CACHE_WORDS if words == 1 else 1 << max(2, _CACHE_WORDS // words).bit_length() - 1


class RecentStateCache:
    """The cache of recent states that `filter_duplicates` uses to drop repeats. Batches that share a cache must be
    inserted into the visited set in the order in which they were filtered."""

    def __init__(self, words: int) -> None:
        self._states = zeroed_array(ctypes.c_uint64, words * recent_cache_slots(words))
        self.address = ctypes.addressof(self._states)

    def clear(self) -> None:
        ctypes.memset(self.address, 0, ctypes.sizeof(self._states))
