"""Symmetry reduction that canonicalizes only the key, so that comparable states have the same canonical key."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words, copy_into, set_bits, words_from, words_of
from quorate.codegen.native.tables import EQUAL, LESS, WordTable, add_bit, compare_words, intersect
from quorate.search.cover.engine.parts import StateParts, TallySet

IDENTITY = 0


@dataclass
class NodePermutation:
    """The permutation number `parent`, followed by a `swap`. `following` has its own product with each swap. The other
    lists map the numbers of actors and messages to those of their images."""

    parent: int
    swap: int
    following: Words
    actors: Words
    messages: list[int] = field(default_factory=list)


@dataclass
class SymmetryGroup:
    """The permutations of a model's symmetric nodes. Each follows its parent. `orbit` has room for a key per member."""

    parts: StateParts
    members: list[NodePermutation]
    orbit: Words
    set_images: WordTable[TallySet] = field(default_factory=WordTable)

    def compose(self, first: int, second: int) -> int:
        if second == IDENTITY:
            return first
        last = self.members[second]
        return self.members[self.compose(first, last.parent)].following[last.swap]

    def inverse(self, number: int) -> int:
        product = IDENTITY
        while number != IDENTITY:
            product = self.members[product].following[self.members[number].swap]
            number = self.members[number].parent
        return product

    def transposed_key(self, key: Words, swap: int) -> Words:
        image = self.parts.transposed(key, swap)
        # A tally is zero in a key, which may be the code of a node.
        intersect(image, image, self.parts.key_mask, self.parts.code.words)
        return image

    def descend(self, key: Words) -> int:
        """Swap nodes in a key while that makes it smaller, and return the permutation. An orbit has few such minima."""
        code = self.parts.code
        product = IDENTITY
        swap = 0
        idle = 0
        while idle < code.swaps:
            image = self.transposed_key(key, swap)
            idle += 1
            if compare_words(image, key, code.words) == LESS:
                copy_into(key, image, code.words)
                product = self.members[product].following[swap]
                idle = 1
            swap = (swap + 1) % code.swaps
        return product

    def minimize(self, key: Words, permutations: list[int]) -> None:
        """Replace a key by the least one of its orbit, and list all permutations that do so."""
        words = self.parts.code.words
        self.parts.code.spend(len(self.members) // 4)
        copy_into(self.orbit, key, words)
        permutations.append(IDENTITY)
        for number in range(1, len(self.members)):
            member = self.members[number]
            image = self.transposed_key(words_from(self.orbit, words * member.parent), member.swap)
            copy_into(words_from(self.orbit, words * number), image, words)
            order = compare_words(image, key, words)
            if order == LESS:
                copy_into(key, image, words)
                permutations.clear()
            if order <= EQUAL:
                permutations.append(number)

    def message_images(self, number: int) -> list[int]:
        member = self.members[number]
        messages = self.parts.messages
        for message in range(len(member.messages), len(messages)):
            if number == IDENTITY:
                member.messages.append(message)
            else:
                member.messages.append(messages[self.message_images(member.parent)[message]].images[member.swap])
        return member.messages

    def permute_messages(self, target: Words, source: Words, number: int) -> None:
        words = self.parts.message_words
        if number == IDENTITY:
            copy_into(target, source, words)
            return
        images = words_of(self.message_images(number))
        clear_words(target, words)
        for word in range(words):
            for bit in set_bits(source[word]):
                add_bit(target, images[64 * word + bit])

    def permuted_value(self, value: int, number: int) -> int:
        if number == IDENTITY:
            return value
        member = self.members[number]
        return self.parts.value_image(self.permuted_value(value, member.parent), member.swap)

    def permuted_set(self, tallies: TallySet, number: int) -> TallySet:
        if number == IDENTITY:
            return tallies
        item = self.set_images.item_of_pair(tallies.number, number)
        if item.value is None:
            for index in range(tallies.size):
                self.parts.members.append(self.permuted_value(tallies.values[index], number))
            item.value = self.parts.tally_set(self.parts.members)
        return item.value

    def permute_tallies(self, target: list[TallySet], source: list[TallySet], number: int) -> None:
        actors = self.members[number].actors
        for actor in range(len(source)):
            target[actors[actor]] = self.permuted_set(source[actor], number)
