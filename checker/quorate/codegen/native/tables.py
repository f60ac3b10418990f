"""Hash tables and bitsets for native code."""

from dataclasses import dataclass, field
from typing import Generic, TypeVar

from quorate.codegen.native.primitives import Small, Words, copy_into, free_words, new_words, reinterpret, words_from

T = TypeVar("T")
"""A global, not a type parameter, because the translator evaluates annotations in the namespace of their module."""
GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15
LOW_HALF = (1 << 32) - 1


@dataclass
class TableItem(Generic[T]):  # noqa: UP046
    """One word, which the `length` words of the key follow."""

    length: Small
    value: T | None = None

    def key(self) -> Words:
        header: Words = reinterpret(self)
        return words_from(header, 1)


@dataclass
class WordTable(Generic[T]):  # noqa: UP046
    """A map whose keys are strings of words, which it compares in full.

    A slot has the digest of a key in its upper half, and the item in its lower half.
    """

    slots: Words = field(default_factory=lambda: Words([0] * 16))
    size: int = 16
    count: int = 0
    word: Words = field(default_factory=lambda: Words([0]))

    def item(self, key: Words, length: int) -> TableItem[T]:
        """Return the item of a key. A new item has a copy of the key, and no value."""
        digest = length
        for index in range(length):
            digest = (digest ^ key[index]) * GOLDEN_RATIO
            digest ^= digest >> 32
        digest = digest * GOLDEN_RATIO >> 32
        position = digest & (self.size - 1)
        while self.slots[position]:
            if self.slots[position] >> 32 == digest:
                item: TableItem[T] = reinterpret(self.slots[position] & LOW_HALF)
                if item.length == length and compare_words(item.key(), key, length) == EQUAL:
                    return item
            position = (position + 1) & (self.size - 1)
        return self._add(key, length, digest, position)

    def item_of_word(self, word: int) -> TableItem[T]:
        """Return the item of a key of one word, in a table that has only such keys."""
        digest = (word ^ word >> 29) * GOLDEN_RATIO >> 32
        position = digest & (self.size - 1)
        while self.slots[position]:
            item: TableItem[T] = reinterpret(self.slots[position] & LOW_HALF)
            if self.slots[position] >> 32 == digest and item.key()[0] == word:
                return item
            position = (position + 1) & (self.size - 1)
        self.word[0] = word
        return self._add(self.word, 1, digest, position)

    def item_of_pair(self, first: Small, second: Small) -> TableItem[T]:
        assert first | second <= LOW_HALF
        return self.item_of_word(first << 32 | second)

    def clear(self) -> None:
        """Remove all items. Nothing may refer to them or their keys any more."""
        for position in range(self.size):
            if self.slots[position]:
                item: TableItem[T] = reinterpret(self.slots[position] & LOW_HALF)
                header: Words = reinterpret(item)
                free_words(header, 1 + item.length)
                self.slots[position] = 0
        self.count = 0

    def _add(self, key: Words, length: int, digest: int, position: int) -> TableItem[T]:
        reference: int = reinterpret(new_words(1 + length))
        item: TableItem[T] = reinterpret(reference)
        item.length = length
        copy_into(item.key(), key, length)
        self.slots[position] = digest << 32 | reference
        self.count += 1
        if 4 * self.count > 3 * self.size:
            self._grow()
        return item

    def _grow(self) -> None:
        size = 2 * self.size
        slots = new_words(size)
        for index in range(self.size):
            slot = self.slots[index]
            if slot:
                position = slot >> 32 & (size - 1)
                while slots[position]:
                    position = (position + 1) & (size - 1)
                slots[position] = slot
        free_words(self.slots, self.size)
        self.slots = slots
        self.size = size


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
