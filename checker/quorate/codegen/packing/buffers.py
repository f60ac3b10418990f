"""Packed states as arrays of words: conversion to and from integers, and the capacity of buffers."""

import struct
from collections.abc import Sequence

BUFFER_WORDS = 1 << 20
"""The size in words up to which a buffer of states holds its usual number of them."""


def buffer_capacity(usual: int, words: int) -> int:
    """Return how many states of `words` words a buffer holds: the `usual` number, or fewer if the states are wide."""
    return min(usual, max(1, BUFFER_WORDS // words))


def split_words(packed: int, count: int) -> tuple[int, ...]:
    """Split an integer into `count` words, the least significant first, in linear time."""
    return struct.unpack(f"<{count}Q", packed.to_bytes(8 * count, "little"))


def join_words(words: Sequence[int]) -> int:
    """Combine words into one integer; the inverse of `split_words`."""
    return int.from_bytes(struct.pack(f"<{len(words)}Q", *words), "little")
