"""Partitions of the messages into classes with the same effects. Equal partitions are one object.

Messages are numbered from 1, so 0 (`NO_MESSAGE`) ends a linked list. A *swap* exchanges two symmetric nodes.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, clear_words, words_of
from quorate.codegen.native.tables import LOW_HALF, WordTable, has_bit
from quorate.search.cover.engine.parts import NO_MESSAGE, StateParts

NO_EFFECT = NO_MESSAGE
"""The class of the messages that have no effect. Any other class is named by its lowest member."""


@dataclass
class Partition:
    """For each of the first `size` messages, its class in the upper half of a word, and the next higher member of that
    class, or 0, in the lower half. The other messages have no effect. `images` has the result of each swap."""

    number: Small
    entries: Words
    size: Small
    images: list[Partition] = field(default_factory=list)

    def class_of(self, message: int) -> int:
        if message >= self.size:
            return NO_EFFECT
        return self.entries[message] >> 32

    def is_alone(self, message: int) -> bool:
        return message < self.size and self.entries[message] == message << 32

    def has_equivalent(self, message: int, messages: Words, words: int) -> bool:
        """Return True if a message has no effect, or a bitset of `words` words has a member of its class."""
        member = self.class_of(message)
        if member == NO_EFFECT:
            return True
        while member and member < 64 * words:
            if has_bit(messages, member):
                return True
            member = self.entries[member] & LOW_HALF
        return False


@dataclass
class Partitions:
    """All partitions so far. To refine one, call `clear_labels`, label each message that has an effect with the number
    of some message, and call `split`. It links the members of each old class in `chain`, and builds the new entries in
    `draft`."""

    parts: StateParts
    labels: list[int] = field(default_factory=list)
    draft: list[int] = field(default_factory=list)
    chain: list[int] = field(default_factory=list)
    latest: list[int] = field(default_factory=list)
    table: WordTable[Partition] = field(default_factory=WordTable)
    meets: WordTable[Partition] = field(default_factory=WordTable)

    def trivial(self) -> Partition:
        """Return the partition in which no message has an effect."""
        return self._intern(0)

    def meet(self, first: Partition, second: Partition) -> Partition:
        """Return the coarsest partition that refines two."""
        if first is second or not second.size:
            return first
        if not first.size:
            return second
        item = self.meets.item_of_pair(first.number, second.number)
        if item.value is None:
            self.clear_labels()
            for message in range(second.size):
                self.labels[message] = second.class_of(message)
            item.value = self.split(first)
        return item.value

    def image(self, partition: Partition, swap: int) -> Partition:
        for missing in range(len(partition.images), swap + 1):
            self.clear_labels()
            for message in range(partition.size):
                self.labels[self.parts.messages[message].images[missing]] = partition.class_of(message)
            partition.images.append(self.split(self.trivial()))
        return partition.images[swap]

    def clear_labels(self) -> None:
        _fill(self.labels, len(self.parts.messages))

    def split(self, partition: Partition) -> Partition:
        """Return the partition whose classes are those of another, split by the `labels`."""
        count = len(self.labels)
        self.parts.code.spend(1 + count // 32)
        # The entries do not link the messages without an effect, so those get a chain of their own.
        _fill(self.chain, count)
        last = NO_MESSAGE
        for message in range(1, count):
            if partition.class_of(message) != NO_EFFECT:
                self.chain[message] = partition.entries[message] & LOW_HALF
            elif self.labels[message] != NO_EFFECT:
                self.chain[last] = message
                last = message
        _fill(self.draft, count)
        _fill(self.latest, count)
        self._split_class(self.chain[NO_MESSAGE])
        for message in range(1, partition.size):
            if partition.class_of(message) == message:
                self._split_class(message)
        while count and not self.draft[count - 1]:
            count -= 1
        return self._intern(count)

    def _split_class(self, first: int) -> None:
        """Add the entries of one chain to the draft. `latest` has the last member so far with each label."""
        message = first
        while message:
            previous = self.latest[self.labels[message]]
            self.draft[message] = message << 32
            if previous:
                self.draft[message] = self.draft[previous]
                self.draft[previous] |= message
            self.latest[self.labels[message]] = message
            message = self.chain[message]
        message = first
        while message:
            self.latest[self.labels[message]] = 0
            message = self.chain[message]

    def _intern(self, size: int) -> Partition:
        item = self.table.item(words_of(self.draft), size)
        if item.value is None:
            item.value = Partition(self.table.count, item.key(), size)
        return item.value


def _fill(numbers: list[int], count: int) -> None:
    """Set a list to `count` zeros. It must not be longer than that."""
    while len(numbers) < count:
        numbers.append(0)
    clear_words(words_of(numbers), count)
