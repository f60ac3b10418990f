"""The parts of which states are built. Each is stored once, so that equal parts are the same object."""

from collections.abc import Callable
from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, copy_into, copy_of, words_of
from quorate.codegen.native.tables import WordTable, add_bit, intersect, sort_words
from quorate.search.cover.engine.model_code import MAX_CHANNELS, ModelCode

NO_MESSAGE = 0
"""The number of the message that a step without a channel receives. Every state has it."""


@dataclass
class BitField:
    """An integer within one word of a local state."""

    word: int
    shift: int
    mask: int

    def of(self, state: Words) -> int:
        return state[self.word] >> self.shift & self.mask

    def store(self, state: Words, value: int) -> None:
        state[self.word] = state[self.word] & ~(self.mask << self.shift) | value << self.shift


@dataclass
class FieldReset:
    """A dead field, as a mask of the local state. `roles` has a bit for each value of the role in which it is dead."""

    role: BitField
    roles: int
    field_mask: Words


@dataclass
class CoverActor:
    """An actor, with the masks of the key bits that its steps access, of its tallies, and of the messages that it
    may receive. `images` has the actor that each swap turns it into."""

    number: int
    view: Words
    tally_mask: Words
    resets: list[FieldReset]
    inbox: Words
    images: list[CoverActor] = field(default_factory=list)


@dataclass
class KeyView:
    """What one actor sees of a key. `earlier` has the views from which a step has led to this one, if the
    search has maskable messages. `images` has the view that each swap turns it into, once that is needed."""

    number: Small
    actor: CoverActor
    bits: Words
    earlier: list[KeyView] | None = None
    images: list[KeyView] | None = None


@dataclass
class TallyValue:
    """One value of all tallies of an actor."""

    number: Small
    actor: CoverActor
    bits: Words
    mark: int = 0
    images: list[Small] = field(default_factory=list)


@dataclass
class TallySet:
    """The ascending numbers of the values that an actor's tallies may have. `summary` has a hashed bit for each."""

    number: Small
    values: Words
    size: Small
    summary: int

    def is_subset(self, other: TallySet) -> bool:
        if self is other or self.size == 0:
            return True
        if self.size >= other.size or self.summary & ~other.summary:
            return False
        matched = 0
        for index in range(other.size):
            if other.values[index] > self.values[matched]:
                return False
            if other.values[index] == self.values[matched]:
                matched += 1
                if matched == self.size:
                    return True
        return False

    def contains(self, value: int) -> bool:
        index = 0
        while index < self.size and self.values[index] != value:
            index += 1
        return index < self.size


@dataclass
class CoverState:
    """A key, a set of tally values for each actor, and a bitset of message numbers."""

    key: Words
    tallies: list[TallySet]
    messages: Words


@dataclass
class SentMessage:
    """`orbit` is the first of the symmetric messages. Its `last_round` is the latest in which any of them is sent.
    `outcomes` is scratch space of `MessageClassifier`, for the address of some coverage bits."""

    number: int
    code: int
    orbit: int = 0
    last_round: int = 0
    outcomes: int = 0
    images: list[int] = field(default_factory=list)


@dataclass
class StateParts:
    """The parts that a search has met.

    Messages are numbered as they are first sent, so a bitset has `message_words` words in use, of the `message_room`
    that it is allocated with. `channel_masks` has the bitsets to which the messages of each channel are added.
    """

    code: ModelCode
    actors: list[CoverActor]
    key_mask: Words
    scratch: Words
    channel_masks: list[list[Words]]
    message_room: int
    has_maskable: bool
    on_message_overflow: Callable[[], None]
    message_words: int = 0
    messages: list[SentMessage] = field(default_factory=list)
    views: list[KeyView] = field(default_factory=list)
    values: list[TallyValue] = field(default_factory=list)
    message_table: WordTable[SentMessage] = field(default_factory=WordTable)
    view_table: WordTable[KeyView] = field(default_factory=WordTable)
    value_table: WordTable[TallyValue] = field(default_factory=WordTable)
    set_table: WordTable[TallySet] = field(default_factory=WordTable)
    tally_table: WordTable[list[TallySet]] = field(default_factory=WordTable)
    edge_table: WordTable[KeyView] = field(default_factory=WordTable)
    members: list[int] = field(default_factory=list)

    def message(self, code: int) -> int:
        """Return the number of a message. A new one is numbered together with all that are symmetric to it."""
        index = len(self.messages)
        number = self._number_message(code)
        while index < len(self.messages):
            message = self.messages[index]
            message.orbit = number
            for swap in range(self.code.swaps):
                message.images.append(self._number_message(self.code.transpose_message(message.code, swap)))
            index += 1
        return number

    def _number_message(self, code: int) -> int:
        item = self.message_table.item_of_word(code)
        if item.value is None:
            number = len(self.messages)
            while number == 64 * self.message_room:
                self.on_message_overflow()
            item.value = SentMessage(number, code)
            self.messages.append(item.value)
            self.message_words = number // 64 + 1
            for mask in self.channel_masks[code & MAX_CHANNELS]:
                add_bit(mask, number)
            for actor in self.actors:
                if self.code.may_receive(actor.number, code):
                    add_bit(actor.inbox, number)
        return item.value.number

    def view(self, actor: CoverActor, state: Words) -> KeyView:
        item = self.view_table.item(self._masked(state, actor.view, actor), self.code.words + 1)
        if item.value is None:
            item.value = KeyView(len(self.views), actor, item.key())
            self.views.append(item.value)
        return item.value

    def value(self, actor: CoverActor, state: Words) -> int:
        item = self.value_table.item(self._masked(state, actor.tally_mask, actor), self.code.words + 1)
        if item.value is None:
            item.value = TallyValue(len(self.values), actor, item.key())
            self.values.append(item.value)
        return item.value.number

    def _masked(self, state: Words, mask: Words, actor: CoverActor) -> Words:
        intersect(self.scratch, state, mask, self.code.words)
        self.scratch[self.code.words] = actor.number
        return self.scratch

    def transposed(self, state: Words, swap: int) -> Words:
        copy_into(self.scratch, state, self.code.words)
        self.code.transpose_state(self.scratch, swap)
        self.code.calls += 1
        return self.scratch

    def value_image(self, number: int, swap: int) -> int:
        value = self.values[number]
        for missing in range(len(value.images), self.code.swaps):
            value.images.append(self.value(value.actor.images[missing], self.transposed(value.bits, missing)))
        return value.images[swap]

    def view_image(self, view: KeyView, swap: int) -> KeyView:
        if view.images is None:
            images: list[KeyView] = [None] * self.code.swaps  # type: ignore[list-item]
            for other in range(len(images)):
                images[other] = self.view(view.actor.images[other], self.transposed(view.bits, other))
            view.images = images
        return view.images[swap]

    def tally_set(self, members: list[int]) -> TallySet:
        """Return the set of some values, and empty their list."""
        values = words_of(members)
        sort_words(values, len(members))
        size = 0
        summary = 0
        for value in members:
            if size == 0 or value != values[size - 1]:
                values[size] = value
                size += 1
                summary |= 1 << value % 64
        members.clear()
        item = self.set_table.item(values, size)
        if item.value is None:
            item.value = TallySet(self.set_table.count, item.key(), size, summary)
        return item.value

    def shared_tallies(self, tallies: list[TallySet]) -> list[TallySet]:
        """Return the one stored list that equals `tallies`."""
        for values in tallies:
            self.members.append(values.number)
        item = self.tally_table.item(words_of(self.members), len(tallies))
        self.members.clear()
        if item.value is None:
            item.value = self._copy_of_tallies(tallies)
        return item.value

    def _copy_of_tallies(self, tallies: list[TallySet]) -> list[TallySet]:
        copy: list[TallySet] = [None] * len(tallies)  # type: ignore[list-item]
        for number in range(len(tallies)):
            copy[number] = tallies[number]
        return copy

    def union(self, first: TallySet, second: TallySet) -> TallySet:
        for index in range(first.size):
            self.members.append(first.values[index])
        for index in range(second.size):
            self.members.append(second.values[index])
        return self.tally_set(self.members)

    def link(self, source: KeyView, target: KeyView) -> None:
        """Record that a step leads from one view of an actor to another."""
        if not self.has_maskable:
            return
        item = self.edge_table.item_of_pair(source.number, target.number)
        if item.value is None:
            item.value = source
            if target.earlier is None:
                earlier: list[KeyView] = []
                target.earlier = earlier
            target.earlier.append(source)

    def reset_dead_fields(self, actor: CoverActor, state: Words) -> None:
        for reset in actor.resets:
            if reset.roles >> reset.role.of(state) & 1:
                for word in range(self.code.words):
                    state[word] &= ~reset.field_mask[word]

    def copy_state(self, target: CoverState, source: CoverState) -> None:
        copy_into(target.key, source.key, self.code.words)
        copy_into(target.messages, source.messages, self.message_words)
        for number in range(len(source.tallies)):
            target.tallies[number] = source.tallies[number]

    def clone(self, state: CoverState) -> CoverState:
        messages = copy_of(state.messages, self.message_room)
        return CoverState(copy_of(state.key, self.code.words), self._copy_of_tallies(state.tallies), messages)
