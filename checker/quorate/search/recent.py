"""The states that were found last, which are what most successors repeat."""

from __future__ import annotations

import ctypes

_RECENT, _RECENT_WORDS = 1 << 16, 1 << 16
"""The most states that are noted as recent, and the most words that they have together: they are to stay in the cache
of a core. More leave less for the thread that absorbs, which no other can help."""


def recent_states(words: int) -> int:
    """How many states of so many words are noted as recent: a power of two, and not 1."""
    return min(_RECENT, 1 << max(2, _RECENT_WORDS // words).bit_length() - 1)


class RecentStates:
    """Where `sift` notes the states that it has left last, to take them out when they come again: those that come later
    have to be absorbed later, too."""

    def __init__(self, words: int) -> None:
        self._states = (ctypes.c_uint64 * (words * recent_states(words)))()
        self.address = ctypes.addressof(self._states)

    def forget(self) -> None:
        """Begin with none."""
        ctypes.memset(self.address, 0, ctypes.sizeof(self._states))
