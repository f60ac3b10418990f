"""Sets of the possible contents of a queue, as minimal acyclic automata. None is the empty set.

Equal sets are the same object, so the results of all operations are cached by reference.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, free_words, new_words, reinterpret, words_from, words_of
from quorate.codegen.native.tables import GOLDEN_RATIO, LOW_HALF, WordTable, sort_words
from quorate.search.cover.engine.parts import StateParts
from quorate.search.cover.joins.mail import Mail, MailSet

UNITE, AVOID, ERASE, RENAME, APPEND = range(1, 6)
"""The operations. The room that is left in the queue is added to APPEND."""
FIRST_CACHE_SLOTS = 1 << 12
MAX_CACHE_SLOTS = 1 << 22


@dataclass
class QueueSet:
    """A set of queues. Each of the ascending `arcs` has a head, and in its lower half the set of what can follow it.

    `alphabet` has the messages that occur in some queue.
    """

    arcs: Words
    count: Small
    has_empty: bool
    alphabet: MailSet

    def head(self, index: int) -> Mail:
        mail: Mail = reinterpret(self.arcs[index] >> 32)
        return mail

    def rest(self, index: int) -> QueueSet:
        queues: QueueSet = reinterpret(self.arcs[index] & LOW_HALF)
        return queues


@dataclass
class QueueAlgebra:
    """The operations on sets of queues. `stack` has the arcs of the sets that are being built."""

    parts: StateParts
    cache: Words = field(default_factory=lambda: Words([0] * 2 * FIRST_CACHE_SLOTS))
    cache_slots: int = FIRST_CACHE_SLOTS
    misses: int = 0
    table: WordTable[QueueSet] = field(default_factory=WordTable)
    stack: list[int] = field(default_factory=list)

    def only_empty(self) -> QueueSet:
        queues: QueueSet = reinterpret(self._build(len(self.stack), True))
        return queues

    def united(self, first: QueueSet | None, second: QueueSet | None) -> QueueSet | None:
        if first is None or first is second:
            return second
        if second is None:
            return first
        return self._cached(UNITE, first, reinterpret(second))

    def avoiding(self, queues: QueueSet, mails: MailSet) -> QueueSet | None:
        """Return the queues that contain none of some messages."""
        return self._cached(AVOID, queues, reinterpret(mails))

    def erased(self, queues: QueueSet, mails: MailSet) -> QueueSet:
        """Return the queues, each without its copies of some messages."""
        rest: QueueSet = reinterpret(self._cached(ERASE, queues, reinterpret(mails)))
        return rest

    def renamed(self, queues: QueueSet, permutation: int) -> QueueSet | None:
        return self._cached(RENAME, queues, permutation)

    def appended(self, queues: QueueSet, mail: Mail) -> QueueSet | None:
        """Return the queues that have room for a message, each with that message at its end."""
        return self._cached(APPEND + mail.rule.capacity, queues, reinterpret(mail))

    def prepended(self, mail: Mail, queues: QueueSet | None) -> QueueSet | None:
        start = len(self.stack)
        self._push(mail, queues)
        return self._build(start, False)

    def grow_cache(self) -> None:
        """Double the cache if it has missed often. No operation may be running."""
        if self.misses > 4 * self.cache_slots and self.cache_slots < MAX_CACHE_SLOTS:
            free_words(self.cache, 2 * self.cache_slots)
            self.cache_slots *= 2
            self.cache = new_words(2 * self.cache_slots)
            self.misses = 0

    def _cached(self, operation: int, queues: QueueSet, operand: int) -> QueueSet | None:
        reference: int = reinterpret(queues)
        question = reference << 32 | operand
        digest = (question ^ question >> 29 ^ operation << 24) * GOLDEN_RATIO >> 32
        slot = words_from(self.cache, 2 * (digest & (self.cache_slots - 1)))
        if slot[0] != question or slot[1] >> 32 != operation:
            self.misses += 1
            self.parts.code.spend(1)
            answer: int = reinterpret(self._compute(operation, queues, operand))
            slot[0] = question
            slot[1] = operation << 32 | answer
        result: QueueSet | None = reinterpret(slot[1] & LOW_HALF)
        return result

    def _compute(self, operation: int, queues: QueueSet, operand: int) -> QueueSet | None:
        if operation == UNITE:
            return self._unite(queues, reinterpret(operand))
        if operation == RENAME:
            return self._rename(queues, operand)
        if operation >= APPEND:
            return self._append(queues, reinterpret(operand), operation - APPEND)
        return self._filter(operation, queues, reinterpret(operand))

    def _unite(self, first: QueueSet, second: QueueSet) -> QueueSet | None:
        start = len(self.stack)
        other = 0
        for index in range(first.count):
            while other < second.count and second.arcs[other] >> 32 < first.arcs[index] >> 32:
                self.stack.append(second.arcs[other])
                other += 1
            if other < second.count and second.head(other) is first.head(index):
                self._push(first.head(index), self.united(first.rest(index), second.rest(other)))
                other += 1
            else:
                self.stack.append(first.arcs[index])
        for index in range(other, second.count):
            self.stack.append(second.arcs[index])
        return self._build(start, first.has_empty or second.has_empty)

    def _rename(self, queues: QueueSet, permutation: int) -> QueueSet | None:
        start = len(self.stack)
        for index in range(queues.count):
            self._push(queues.head(index).images[permutation], self.renamed(queues.rest(index), permutation))
        sort_words(words_from(words_of(self.stack), start), queues.count)
        return self._build(start, queues.has_empty)

    def _append(self, queues: QueueSet, mail: Mail, room: int) -> QueueSet | None:
        if room == 0:
            return None
        start = len(self.stack)
        for index in range(queues.count):
            self._push(queues.head(index), self._cached(APPEND + room - 1, queues.rest(index), reinterpret(mail)))
        longer = self._build(start, False)
        if queues.has_empty:
            return self.united(longer, self.prepended(mail, self.only_empty()))
        return longer

    def _filter(self, operation: int, queues: QueueSet, mails: MailSet) -> QueueSet | None:
        start = len(self.stack)
        shortened: QueueSet | None = None
        for index in range(queues.count):
            if not mails.contains(queues.arcs[index] >> 32):
                self._push(queues.head(index), self._cached(operation, queues.rest(index), reinterpret(mails)))
            elif operation == ERASE:
                shortened = self.united(shortened, self.erased(queues.rest(index), mails))
        return self.united(self._build(start, queues.has_empty), shortened)

    def _push(self, head: Mail, rest: QueueSet | None) -> None:
        if rest is not None:
            high: int = reinterpret(head)
            low: int = reinterpret(rest)
            self.stack.append(high << 32 | low)

    def _build(self, start: int, has_empty: bool) -> QueueSet | None:
        """Return the set with the arcs that the stack has from `start` on, and remove these."""
        count = len(self.stack) - start
        if count == 0 and not has_empty:
            return None
        self.stack.append(has_empty)
        item = self.table.item(words_from(words_of(self.stack), start), count + 1)
        while len(self.stack) > start:
            self.stack.pop()
        if item.value is None:
            item.value = QueueSet(item.key(), count, has_empty, self._alphabet(item.key(), count))
        return item.value

    def _alphabet(self, arcs: Words, count: int) -> MailSet:
        members = self.parts.members
        for index in range(count):
            members.append(arcs[index] >> 32)
            rest: QueueSet = reinterpret(arcs[index] & LOW_HALF)
            for position in range(rest.alphabet.size):
                members.append(rest.alphabet.values[position])
        return self.parts.tally_set(members)


def queues_at(words: Words, link: int) -> QueueSet:
    queues: QueueSet = reinterpret(words[link])
    return queues
