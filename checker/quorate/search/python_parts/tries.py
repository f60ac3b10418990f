"""Native code: the decision trees in which machine code looks up the results of interpreted code.

A key is a packed state, and some further words of inputs. An inner node selects a child by some bits of one word.
"""

from collections.abc import Callable
from dataclasses import dataclass

from quorate.codegen.native.primitives import Small, Words, new_words, reinterpret, words_from
from quorate.codegen.native.tables import WordTable

MAX_DIRECT_KEY = 31
"""The largest key of a node whose children are in an array, and not in a hash table."""
WORD_NUMBER, SHIFT, MASK, KEY, LEVEL_WORDS = range(5)
"""The positions in the description of one level of a path, and its length."""


@dataclass
class TrieNode:
    """An inner node, whose key is `word >> shift & mask`, or a leaf, which has no mask and a `result`."""

    mask: int = 0
    result: int = 0
    word_number: Small = 0
    shift: Small = 0
    array: Words | None = None
    table: WordTable[TrieNode] | None = None

    def child(self, key: int) -> TrieNode | None:
        if self.array is not None:
            found: TrieNode = reinterpret(self.array[key])
            return found
        assert self.table is not None
        return self.table.item_of_word(key).value

    def add_child(self, key: int) -> TrieNode:
        child = TrieNode()
        if self.array is not None:
            self.array[key] = reinterpret(child)
        elif self.table is not None:
            self.table.item_of_word(key).value = child
        return child

    def branch_on(self, level: Words) -> None:
        self.word_number = level[WORD_NUMBER]
        self.shift = level[SHIFT]
        self.mask = level[MASK]
        if self.mask & ~MAX_DIRECT_KEY:
            self.table = WordTable(new_words(2), 2, 0, new_words(1))
        else:
            self.array = new_words(self.mask + 1)


@dataclass
class Tries:
    """One tree for each stub. `on_miss` has the arguments and the result of `find`.

    A state has `words` words, and `memory` is the reference to the address 0.
    """

    roots: list[TrieNode]
    words: int
    memory: int
    on_miss: Callable[[int, int, int], int]

    def find(self, table: int, state_address: int, inputs_address: int) -> int:
        """Return the result for a key, which is never 0 if it is in the tree."""
        memory: Words = reinterpret(self.memory)
        state = words_from(memory, state_address >> 3)
        inputs = words_from(memory, (inputs_address >> 3) - self.words)
        node: TrieNode | None = self.roots[table]
        while node is not None and node.mask:
            source = inputs
            if node.word_number < self.words:
                source = state
            node = node.child(source[node.word_number] >> node.shift & node.mask)
        if node is not None and node.result:
            return node.result
        return self.on_miss(table, state_address, inputs_address)

    def insert(self, table: int, path: Words, depth: int, result: int) -> bool:
        """Add a leaf below `depth` levels. Return False if an earlier path has read other bits after the same keys."""
        node = self.roots[table]
        for number in range(depth):
            level = words_from(path, number * LEVEL_WORDS)
            if not node.mask and not node.result:
                node.branch_on(level)
            if node.mask != level[MASK] or node.shift != level[SHIFT] or node.word_number != level[WORD_NUMBER]:
                return False
            child = node.child(level[KEY])
            if child is None:
                child = node.add_child(level[KEY])
            node = child
        # A reduced search may have left longer paths here, with the cells that only its check has read.
        node.mask = 0
        node.result = result
        return True
