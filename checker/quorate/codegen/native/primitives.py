"""The types and functions that native code can use.

Every value is one 64-bit word: an `int`, a `bool`, or the address of a `Words`, a `list`, a dataclass or a `Callable`.
None is 0. Native code means what it means in Python, with these differences:

* Integers wrap around, and `>>`, `//` and `%` treat them as unsigned.
* An index cannot be negative. That of a `Words` is not checked.
* `and` and `or` return a `bool`.
* Memory is released only with the whole program.

An exception in a callback unwinds the native code, and reaches its Python caller.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass

CHUNK_WORDS = 1 << 15
"""The least memory that a program requests at a time."""


class Words(list[int]):
    """An array of words. In native code it is a bare address, without a length."""


def words_from(words: Words, start: int) -> Words:
    """Return the array that shares the words from `start` on."""
    raise NotImplementedError("only native code has addresses")


def words_of(items: list[int]) -> Words:
    """Return the array that holds the items of a list until it grows."""
    raise NotImplementedError("only native code has addresses")


def current_heap() -> Heap:
    raise NotImplementedError("only native code has a heap")


def set_bits(word: int) -> Iterator[int]:
    """Yield the positions of the bits that are set in a word, lowest first."""
    while word:
        yield (word & -word).bit_length() - 1
        word &= word - 1


@dataclass
class Heap:
    """The bump allocator of a program. `refill(count)` points `free` at `count` or more zeroed words."""

    is_unwinding: bool
    free: Words
    left: int
    refill: Callable[[int], int]
    fail: Callable[[], int]


def new_words(count: int) -> Words:
    """Allocate `count` zeroed words."""
    heap = current_heap()
    # A second Ctrl-C can end a callback before it has begun.
    while count > heap.left:
        heap.refill(count)
    words = heap.free
    heap.free = words_from(words, count)
    heap.left -= count
    return words


def copy_into(target: Words, source: Words, count: int) -> None:
    for index in range(count):
        target[index] = source[index]


def copy_of(source: Words, count: int) -> Words:
    words = new_words(count)
    copy_into(words, source, count)
    return words


@dataclass
class NativeList:
    """The representation and the methods of a `list`."""

    items: Words
    length: int
    capacity: int

    def append(self, item: int) -> None:
        if self.length == self.capacity:
            self.grow()
        self.items[self.length] = item
        self.length += 1

    def grow(self) -> None:
        items = new_words(2 * self.capacity + 2)
        copy_into(items, self.items, self.length)
        self.items = items
        self.capacity = 2 * self.capacity + 2

    def pop(self) -> int:
        assert self.length > 0
        self.length -= 1
        return self.items[self.length]

    def clear(self) -> None:
        self.length = 0
