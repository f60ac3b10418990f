"""The states that were found last, which are what most successors repeat."""

from __future__ import annotations

import ctypes

from quorate.host.memory import zeros

_RECENT_WORDS = 1 << 14
"""The words of the states that are noted as recent: they are to stay in the cache of a core, beside a batch."""


def recent_states(words: int) -> int:
    """How many states of so many words are noted as recent: a power of two, and not 1. Of one word they are more, since
    to absorb them is most of the work, and no other thread can help with it."""
    return 2 * _RECENT_WORDS if words == 1 else 1 << max(2, _RECENT_WORDS // words).bit_length() - 1


class RecentStates:
    """Where `sift` notes the states that it has left last, to take them out when they come again: those that come later
    have to be absorbed later, too."""

    def __init__(self, words: int) -> None:
        self._states = zeros(ctypes.c_uint64, words * recent_states(words))
        self.address = ctypes.addressof(self._states)

    def forget(self) -> None:
        """Begin with none."""
        ctypes.memset(self.address, 0, ctypes.sizeof(self._states))
