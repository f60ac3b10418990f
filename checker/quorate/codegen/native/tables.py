"""Hash tables and bitsets for native code."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Generic, TypeVar

from quorate.codegen.native.primitives import Words, copy_of

T = TypeVar("T")
GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15


@dataclass
class TableItem(Generic[T]):
    key: Words
    length: int
    digest: int
    value: T | None = None


@dataclass
class WordTable(Generic[T]):
    """A map whose keys are strings of words, which it compares in full."""

    slots: list[TableItem[T] | None] = field(default_factory=lambda: [None] * 16)
    count: int = 0
    pair: Words = field(default_factory=lambda: Words([0, 0]))

    def item(self, key: Words, length: int) -> TableItem[T]:
        """Return the item of a key. A new item has a copy of the key, and no value."""
        digest = length
        for index in range(length):
            digest = (digest ^ key[index]) * GOLDEN_RATIO
            digest ^= digest >> 32
        digest = digest * GOLDEN_RATIO >> 24
        position = digest & (len(self.slots) - 1)
        item = self.slots[position]
        while item is not None:
            if item.digest == digest and item.length == length and compare_words(item.key, key, length) == EQUAL:
                return item
            position = (position + 1) & (len(self.slots) - 1)
            item = self.slots[position]
        item = TableItem(copy_of(key, length), length, digest)
        self.slots[position] = item
        self.count += 1
        if 2 * self.count > len(self.slots):
            self._grow()
        return item

    def item_of_pair(self, first: int, second: int) -> TableItem[T]:
        self.pair[0] = first
        self.pair[1] = second
        return self.item(self.pair, 2)

    def _grow(self) -> None:
        empty: list[TableItem[T] | None] = [None] * (2 * len(self.slots))
        for item in self.slots:
            if item is not None:
                position = item.digest & (len(empty) - 1)
                while empty[position] is not None:
                    position = (position + 1) & (len(empty) - 1)
                empty[position] = item
        self.slots = empty


LESS, EQUAL, GREATER = range(3)


def compare_words(left: Words, right: Words, count: int) -> int:
    for index in range(count):
        if left[index] < right[index]:
            return LESS
        if left[index] > right[index]:
            return GREATER
    return EQUAL


def has_bit(bits: Words, position: int) -> bool:
    return bits[position // 64] >> position % 64 & 1 == 1


def add_bit(bits: Words, position: int) -> None:
    bits[position // 64] |= 1 << position % 64


def remove_bit(bits: Words, position: int) -> None:
    bits[position // 64] &= ~(1 << position % 64)


def add_bits(bits: Words, added: Words, count: int) -> bool:
    """Unite two bitsets of `count` words in the first. Return True if that has grown."""
    new = 0
    for index in range(count):
        new |= added[index] & ~bits[index]
        bits[index] |= added[index]
    return new != 0


def intersect(target: Words, left: Words, right: Words, count: int) -> None:
    for index in range(count):
        target[index] = left[index] & right[index]


def is_subset(small: Words, large: Words, count: int) -> bool:
    extra = 0
    for index in range(count):
        extra |= small[index] & ~large[index]
    return extra == 0


def overlap(left: Words, right: Words, count: int) -> bool:
    common = 0
    for index in range(count):
        common |= left[index] & right[index]
    return common != 0


def clear_words(words: Words, count: int) -> None:
    for index in range(count):
        words[index] = 0


def sort_words(words: Words, count: int) -> None:
    """Sort an array in place, by Shell's method."""
    gap = count
    while gap > 1:
        gap = gap // 3 + 1
        for index in range(gap, count):
            word = words[index]
            position = index
            while position >= gap and words[position - gap] > word:
                words[position] = words[position - gap]
                position -= gap
            words[position] = word
