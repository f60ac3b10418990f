"""The types and functions that native code can use.

A value is an `int`, a `bool`, a `Callable`, or a reference to a `Words`, a `list` or a dataclass. A reference counts
the words from the start of the heap, and None is 0. In a field or a list, an `int` and a `Callable` take 64 bits, and
all else takes 32. Native code means what it means in Python, with these differences:

* Integers wrap around, and `>>`, `//` and `%` treat them as unsigned.
* An index cannot be negative. That of a `Words` is not checked.
* `and` and `or` return a `bool`.
* Memory is released only by `free_words`, by a list that grows, and with the whole program.

An exception in a callback unwinds the native code, and reaches its Python caller.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Annotated, Any

HEAP = 1
"""The reference to a program's `Heap`, which is its first object."""
CHUNK_WORDS = 1 << 15
"""The least memory that a program requests at a time."""
LARGE_BLOCK = 256
"""A freed block of at least this many words is reused in pieces, and a smaller one only for the same size."""

Small = Annotated[int, "32 bits"]
"""A number that is never negative, and at most the number of objects in a heap."""


class Words(list[int]):
    """An array of words. In native code it is a bare reference, without a length."""


def words_from(words: Words, start: int) -> Words:
    """Return the array that shares the words from `start` on."""
    raise NotImplementedError("only native code has addresses")


def words_of(items: list[int]) -> Words:
    """Return the array that holds the items of a `list[int]` until it grows."""
    raise NotImplementedError("only native code has addresses")


def reinterpret(value: object) -> Any:
    """Return the same bits, for the annotated assignment that gives them another type."""
    raise NotImplementedError("only native code has addresses")


def current_heap() -> Heap:
    raise NotImplementedError("only native code has a heap")


def set_bits(word: int) -> Iterator[int]:
    """Yield the positions of the bits that are set in a word, lowest first."""
    while word:
        yield (word & -word).bit_length() - 1
        word &= word - 1


@dataclass
class FreeBlock:
    following: FreeBlock | None
    count: Small


@dataclass
class Heap:
    """The bump allocator of a program. `refill(count)` points `free` at `count` or more zeroed words.

    `freed` has a chain of blocks for each small size, and `spare` is the chain of the large ones.
    """

    is_unwinding: bool
    free: Words
    left: int
    refill: Callable[[int], int]
    fail: Callable[[], int]
    freed: Words
    spare: FreeBlock | None


def new_words(count: int) -> Words:
    """Allocate `count` zeroed words."""
    heap = current_heap()
    if count < LARGE_BLOCK and heap.freed[count]:
        reused: Words = reinterpret(heap.freed[count])
        heap.freed[count] = reused[0]
        clear_words(reused, count)
        return reused
    # A second Ctrl-C can end a callback before it has begun.
    while count > heap.left:
        _find_room(heap, count)
    words = heap.free
    heap.free = words_from(words, count)
    heap.left -= count
    return words


def _find_room(heap: Heap, count: int) -> None:
    block = heap.spare
    if block is None or block.count < count:
        heap.refill(count)
        return
    heap.spare = block.following
    free_words(heap.free, heap.left)
    heap.free = reinterpret(block)
    heap.left = block.count
    clear_words(heap.free, heap.left)


def free_words(words: Words, count: int) -> None:
    """Release an array to which nothing refers any more."""
    heap = current_heap()
    if count >= LARGE_BLOCK:
        block: FreeBlock = reinterpret(words)
        block.following = heap.spare
        block.count = count
        heap.spare = block
    elif count:
        words[0] = heap.freed[count]
        heap.freed[count] = reinterpret(words)


def clear_words(words: Words, count: int) -> None:
    for index in range(count):
        words[index] = 0


def copy_into(target: Words, source: Words, count: int) -> None:
    for index in range(count):
        target[index] = source[index]


def copy_of(source: Words, count: int) -> Words:
    words = new_words(count)
    copy_into(words, source, count)
    return words


@dataclass
class NativeList:
    """The representation of a `list`. A new list of 32-bit items keeps the `first` one in itself."""

    first: Small
    items: Words
    length: Small
    capacity: Small

    def grow(self, items_per_word: int) -> None:
        old = self.items
        count = (self.capacity + items_per_word - 1) // items_per_word
        larger = count + count // 2 + 1
        self.items = new_words(larger)
        self.capacity = larger * items_per_word
        copy_into(self.items, old, count)
        if old is not reinterpret(self):
            free_words(old, count)
