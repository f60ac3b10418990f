"""Sets of facts about which messages are live. Equal sets are one object, since most views have the same few."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, new_words, set_bits, words_of
from quorate.codegen.native.tables import WordTable, add_bit, has_bit, is_subset
from quorate.search.cover.engine.parts import NO_MESSAGE, StateParts


@dataclass
class LivenessFact:
    """The fact that `message` is live if `reply` is. A message that is live by itself has the reply NO_MESSAGE."""

    number: Small
    message: Small
    reply: Small


@dataclass
class FactSet:
    """A bitset of the numbers of facts, with `size` words. `images` has the set that each swap turns it into.

    `acting` has the messages that are live by themselves, and `relays` the facts about other messages. Both are
    computed on first use.
    """

    number: Small
    bits: Words
    size: Small
    acting: Words | None = None
    relays: list[LivenessFact] = field(default_factory=list)
    images: list[FactSet] = field(default_factory=list)


@dataclass
class FactSets:
    """All facts and sets so far. A new set is built by `include` and `add`, and completed by `finish`."""

    parts: StateParts
    facts: list[LivenessFact] = field(default_factory=list)
    fact_table: WordTable[LivenessFact] = field(default_factory=WordTable)
    set_table: WordTable[FactSet] = field(default_factory=WordTable)
    draft: list[int] = field(default_factory=list)

    def add(self, message: int, reply: int) -> None:
        item = self.fact_table.item_of_pair(message, reply)
        if item.value is None:
            item.value = LivenessFact(len(self.facts), message, reply)
            self.facts.append(item.value)
        self._widen_draft(item.value.number // 64 + 1)
        add_bit(words_of(self.draft), item.value.number)

    def include(self, facts: FactSet) -> None:
        self._widen_draft(facts.size)
        for word in range(facts.size):
            self.draft[word] |= facts.bits[word]

    def _widen_draft(self, size: int) -> None:
        while len(self.draft) < size:
            self.draft.append(0)

    def finish(self) -> FactSet:
        item = self.set_table.item(words_of(self.draft), len(self.draft))
        if item.value is None:
            item.value = FactSet(self.set_table.count, item.key(), len(self.draft))
        self.draft.clear()
        return item.value

    def union(self, first: FactSet, second: FactSet) -> FactSet:
        if first is second or (second.size <= first.size and is_subset(second.bits, first.bits, second.size)):
            return first
        if first.size <= second.size and is_subset(first.bits, second.bits, first.size):
            return second
        self.include(first)
        self.include(second)
        return self.finish()

    def image(self, facts: FactSet, swap: int) -> FactSet:
        messages = self.parts.messages
        for missing in range(len(facts.images), swap + 1):
            for word in range(facts.size):
                self.parts.code.spend(1)
                for bit in set_bits(facts.bits[word]):
                    fact = self.facts[64 * word + bit]
                    self.add(messages[fact.message].images[missing], messages[fact.reply].images[missing])
            facts.images.append(self.finish())
        return facts.images[swap]

    def acting_messages(self, facts: FactSet) -> Words:
        """Return the `acting` messages of a set, after filling in those and its `relays`."""
        if facts.acting is None:
            facts.acting = new_words(self.parts.message_room)
            self._sort_facts(facts, facts.acting, True)
            self._sort_facts(facts, facts.acting, False)
        return facts.acting

    def _sort_facts(self, facts: FactSet, acting: Words, finds_acting: bool) -> None:
        for word in range(facts.size):
            for bit in set_bits(facts.bits[word]):
                fact = self.facts[64 * word + bit]
                if fact.reply == NO_MESSAGE:
                    add_bit(acting, fact.message)
                elif not finds_acting and not has_bit(acting, fact.message):
                    facts.relays.append(fact)
