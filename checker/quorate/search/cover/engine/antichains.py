"""The stored states. For each canonical key, those that no other covers form an antichain."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import (
    Small,
    Words,
    clear_words,
    copy_into,
    copy_of,
    free_words,
    set_bits,
    words_from,
)
from quorate.codegen.native.tables import GOLDEN_RATIO, WordTable
from quorate.search.cover.engine.message_classes import NO_EFFECT, Partition
from quorate.search.cover.engine.moves import ActorMove
from quorate.search.cover.engine.parts import CoverState, KeyView, StateParts, TallySet
from quorate.search.cover.engine.symmetry import IDENTITY, SymmetryGroup

COMPARISONS_PER_WORK = 8
APPLIED = -1


@dataclass
class StoredState:
    """A state that results from `parent` by `move`, a permutation and saturation.

    `messages` has `size` words, and is released once another state covers this one. The parent of a first state is an
    initial one, whose antichain only holds its key.
    """

    antichain: Antichain
    tallies: list[TallySet]
    messages: Words | None
    size: Small
    parent: StoredState | None = None
    move: ActorMove | None = None
    depth: Small = 0
    expanded_in: Small = 0
    next_waiting: StoredState | None = None

    def is_covered(self) -> bool:
        return self.messages is None


@dataclass
class Antichain:
    """The states with one canonical `key`, each with a summary of its messages.

    `symmetries` are the permutations that leave the key as it is. `live` has the maskable messages that may have an
    effect from this key on, as known since the pass `changed_in`. Antichains share both, so neither may be changed.
    `priority` and `waiting` belong to the `Frontier`.
    """

    key: Words
    live: Words
    symmetries: list[Small]
    views: list[KeyView]
    changed_in: Small = 0
    is_pruned: bool = False
    priority: int = 0
    waiting: StoredState | None = None
    states: list[StoredState] = field(default_factory=list)
    summaries: list[int] = field(default_factory=list)


@dataclass
class KeyOrbit:
    """The antichain of a key, and a permutation that makes the key canonical.

    The step to this key from that of `checked_from` has already been checked.
    """

    antichain: Antichain
    permutation: Small
    checked_from: Antichain | None = None


@dataclass
class AntichainStore:
    """All antichains. `always_live` has the messages that are never masked, and `no_messages` is empty.

    `classes` has the partition of each view that has one, by its number. `has_masked` is true once a comparison has
    depended on ignoring a message. The other arguments are scratch space.
    """

    parts: StateParts
    group: SymmetryGroup
    always_live: Words
    no_messages: Words
    classes: list[Partition]
    relevant: Words
    unmasked: Words
    key: Words
    masked: CoverState
    image: CoverState
    antichains: list[Antichain] = field(default_factory=list)
    orbits: WordTable[KeyOrbit] = field(default_factory=WordTable)
    permutations: list[int] = field(default_factory=list)
    only_identity: list[Small] = field(default_factory=lambda: [IDENTITY])
    has_masked: bool = False
    pending: int = 0
    kept: int = 0
    comparisons: int = 0

    def orbit_of(self, key: Words) -> KeyOrbit:
        words = self.parts.code.words
        item = self.orbits.item(key, words)
        if item.value is None:
            copy_into(self.key, key, words)
            descent = self.group.descend(self.key)
            minimum = self.orbits.item(self.key, words)
            if minimum.value is None:
                minimum.value = self._canonicalize(self.key)
            item.value = KeyOrbit(minimum.value.antichain, self.group.compose(descent, minimum.value.permutation))
        return item.value

    def _canonicalize(self, key: Words) -> KeyOrbit:
        words = self.parts.code.words
        self.permutations.clear()
        self.group.minimize(key, self.permutations)
        item = self.orbits.item(key, words)
        if item.value is None:
            views: list[KeyView] = [None] * len(self.parts.actors)  # type: ignore[list-item]
            for actor in self.parts.actors:
                views[actor.number] = self.parts.view(actor, key)
            antichain = Antichain(item.key(), self.no_messages, self._symmetries(), views)
            self.antichains.append(antichain)
            item.value = KeyOrbit(antichain, IDENTITY)
        return KeyOrbit(item.value.antichain, self.permutations[0])

    def _symmetries(self) -> list[Small]:
        """Return the permutations that fix the canonical key, given all `permutations` that lead to it."""
        if len(self.permutations) == 1:
            return self.only_identity
        symmetries: list[Small] = []
        back = self.group.inverse(self.permutations[0])
        for permutation in self.permutations:
            symmetries.append(self.group.compose(back, permutation))
        return symmetries

    def pack(self, antichain: Antichain, state: CoverState) -> StoredState:
        size = self.parts.message_words
        return StoredState(antichain, self.parts.shared_tallies(state.tallies), copy_of(state.messages, size), size)

    def unpack(self, target: CoverState, stored: StoredState) -> None:
        assert stored.messages is not None
        copy_into(target.key, stored.antichain.key, self.parts.code.words)
        copy_into(target.messages, stored.messages, stored.size)
        clear_words(words_from(target.messages, stored.size), self.parts.message_words - stored.size)
        for number in range(len(stored.tallies)):
            target.tallies[number] = stored.tallies[number]

    def covers(self, antichain: Antichain, state: CoverState) -> bool:
        """Return True if a stored state covers one with the canonical key, or a symmetric one."""
        count = len(antichain.states)
        if count == 0:
            return False
        self._mask(antichain, state)
        for permutation in antichain.symmetries:
            summary = self._take_image(antichain, permutation)
            # The newest states are the largest.
            for age in range(count):
                index = count - 1 - age
                if not summary & ~antichain.summaries[index] and self._covers_image(antichain.states[index]):
                    self._note_masking(state, permutation, antichain.states[index], True)
                    return True
        return False

    def add(self, stored: StoredState, state: CoverState) -> None:
        """Add the packed form of a state, in place of those that it covers."""
        antichain = stored.antichain
        self._mask(antichain, state)
        for permutation in antichain.symmetries:
            if antichain.states:
                self._remove_covered(antichain, state, permutation)
        antichain.states.append(stored)
        antichain.summaries.append(self._summary(antichain, self.masked.messages))
        self.kept += 1

    def _remove_covered(self, antichain: Antichain, state: CoverState, permutation: int) -> None:
        summary = self._take_image(antichain, permutation)
        count = 0
        for index in range(len(antichain.states)):
            other = antichain.states[index]
            if not antichain.summaries[index] & ~summary and self._image_covers(other):
                self._note_masking(state, permutation, other, False)
                assert other.messages is not None
                free_words(other.messages, other.size)
                other.messages = None
            else:
                antichain.states[count] = other
                antichain.summaries[count] = antichain.summaries[index]
                count += 1
        while len(antichain.states) > count:
            antichain.states.pop()
            antichain.summaries.pop()
            self.kept -= 1

    def summarize_again(self, antichain: Antichain) -> None:
        """Update an antichain whose live messages have changed."""
        for index in range(len(antichain.states)):
            self.unpack(self.image, antichain.states[index])
            self._mask(antichain, self.image)
            antichain.summaries[index] = self._summary(antichain, self.masked.messages)

    def _mask(self, antichain: Antichain, state: CoverState) -> None:
        self.masked.tallies = state.tallies
        for word in range(self.parts.message_words):
            self.relevant[word] = antichain.live[word] | self.always_live[word]
            self.masked.messages[word] = state.messages[word] & self.relevant[word]

    def _take_image(self, antichain: Antichain, permutation: int) -> int:
        """Permute the masked messages into `image`, and return their summary."""
        self.parts.code.spend(1 + len(antichain.states) // 64)
        self.group.permute_messages(self.image.messages, self.masked.messages, permutation)
        self.pending = permutation
        return self._summary(antichain, self.image.messages)

    def _summary(self, antichain: Antichain, messages: Words) -> int:
        """Fold the classes of some relevant messages into one word. The summary of a covered state is a subset."""
        summary = 0
        shift = 1
        for word in range(self.parts.message_words):
            unique = messages[word] & self.always_live[word]
            summary |= unique << shift | unique >> (64 - shift)
            shift = (shift + 22) & 63
            for bit in set_bits(messages[word] & ~unique):
                for view in antichain.views:
                    if view.actor.inbox[word] >> bit & 1 and view.number < len(self.classes):
                        first = self.classes[view.number].class_of(64 * word + bit)
                        summary |= (first != NO_EFFECT) << (first * GOLDEN_RATIO >> 58)
        return summary

    def _covers_image(self, stored: StoredState) -> bool:
        assert stored.messages is not None
        self._count_comparison()
        words = self.parts.message_words
        is_matched = self._matches(stored.antichain, self.image.messages, words, stored.messages, stored.size)
        return is_matched and _are_subsets(self._image_tallies(), stored.tallies)

    def _image_covers(self, stored: StoredState) -> bool:
        assert stored.messages is not None
        self._count_comparison()
        words = self.parts.message_words
        is_matched = self._matches(stored.antichain, stored.messages, stored.size, self.image.messages, words)
        return is_matched and _are_subsets(stored.tallies, self._image_tallies())

    def _matches(self, antichain: Antichain, small: Words, small_size: int, large: Words, large_size: int) -> bool:
        """Return True if each receiver of a relevant message in `small` has an equivalent one in `large`."""
        for word in range(small_size):
            missing = small[word] & self.relevant[word]
            if word < large_size:
                missing &= ~large[word]
            if missing & self.always_live[word]:
                return False
            for bit in set_bits(missing):
                for view in antichain.views:
                    has_classes = view.actor.inbox[word] >> bit & 1 and view.number < len(self.classes)
                    if has_classes and not self.classes[view.number].has_equivalent(64 * word + bit, large, large_size):
                        return False
        return True

    def _image_tallies(self) -> list[TallySet]:
        """Apply the `pending` permutation to the tallies. Most comparisons fail before they need those."""
        if self.pending != APPLIED:
            self.group.permute_tallies(self.image.tallies, self.masked.tallies, self.pending)
            self.pending = APPLIED
        return self.image.tallies

    def _count_comparison(self) -> None:
        self.comparisons += 1
        self.parts.code.work += self.comparisons % COMPARISONS_PER_WORK == 0

    def _note_masking(self, state: CoverState, permutation: int, stored: StoredState, is_stored_larger: bool) -> None:
        """Repeat a successful comparison without the mask."""
        if self.has_masked:
            return
        assert stored.messages is not None
        self.group.permute_messages(self.unmasked, state.messages, permutation)
        for word in range(self.parts.message_words):
            own = 0
            if word < stored.size:
                own = stored.messages[word]
            extra = own & ~self.unmasked[word]
            if is_stored_larger:
                extra = self.unmasked[word] & ~own
            self.has_masked |= extra != 0


def _are_subsets(small: list[TallySet], large: list[TallySet]) -> bool:
    actor = 0
    while actor < len(small) and small[actor].is_subset(large[actor]):
        actor += 1
    return actor == len(small)
