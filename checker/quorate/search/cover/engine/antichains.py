"""The stored states. For each canonical key, those that no other covers form an antichain."""

from __future__ import annotations

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, copy_into, copy_of, new_words
from quorate.codegen.native.tables import WordTable
from quorate.search.cover.engine.moves import ActorMove
from quorate.search.cover.engine.parts import CoverState, KeyView, StateParts
from quorate.search.cover.engine.symmetry import IDENTITY, SymmetryGroup

COMPARISONS_PER_WORK = 8


@dataclass
class StoredState:
    """A state that results from `parent` by `move`, `permutation` and saturation. The parent of a first state is an
    initial one, which is in no antichain."""

    state: CoverState
    antichain: Antichain | None = None
    parent: StoredState | None = None
    move: ActorMove | None = None
    permutation: int = IDENTITY
    depth: int = 0
    is_covered: bool = False
    expanded_in: int = 0


@dataclass
class Antichain:
    """The states with one canonical `key`, each with a summary of its messages.

    `symmetries` are the permutations that leave the key as it is. `live` has the maskable messages that may have an
    effect from this key on, as known since the round `changed_in`.
    """

    key: Words
    live: Words
    changed_in: int = 0
    is_pruned: bool = False
    states: list[StoredState] = field(default_factory=list)
    summaries: list[int] = field(default_factory=list)
    symmetries: list[int] = field(default_factory=list)
    views: list[KeyView] = field(default_factory=list)


@dataclass
class KeyOrbit:
    """The antichain of a key, and a permutation that makes the key canonical."""

    antichain: Antichain
    permutation: int


@dataclass
class AntichainStore:
    """All antichains. `always_live` has the messages that are never masked. The other arguments are scratch space."""

    parts: StateParts
    group: SymmetryGroup
    always_live: Words
    key: Words
    masked: CoverState
    image: CoverState
    antichains: list[Antichain] = field(default_factory=list)
    orbits: WordTable[KeyOrbit] = field(default_factory=WordTable)
    permutations: list[int] = field(default_factory=list)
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
            antichain = Antichain(copy_of(key, words), new_words(self.parts.message_room))
            back = self.group.inverse(self.permutations[0])
            for permutation in self.permutations:
                antichain.symmetries.append(self.group.compose(back, permutation))
            for actor in self.parts.actors:
                antichain.views.append(self.parts.view(actor, key))
            self.antichains.append(antichain)
            item.value = KeyOrbit(antichain, IDENTITY)
        return KeyOrbit(item.value.antichain, self.permutations[0])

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
                if summary & ~antichain.summaries[index]:
                    continue
                if self._is_below(self.image, antichain.states[index].state, antichain.live):
                    return True
        return False

    def add(self, antichain: Antichain, stored: StoredState) -> None:
        """Add a state in place of those that it covers."""
        self._mask(antichain, stored.state)
        for permutation in antichain.symmetries:
            if antichain.states:
                self._remove_covered(antichain, self._take_image(antichain, permutation))
        antichain.states.append(stored)
        antichain.summaries.append(self._summary(self.masked.messages))
        self.kept += 1

    def _remove_covered(self, antichain: Antichain, summary: int) -> None:
        count = 0
        for index in range(len(antichain.states)):
            other = antichain.states[index]
            if not antichain.summaries[index] & ~summary and self._is_below(other.state, self.image, antichain.live):
                other.is_covered = True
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
            self._mask(antichain, antichain.states[index].state)
            antichain.summaries[index] = self._summary(self.masked.messages)

    def _mask(self, antichain: Antichain, state: CoverState) -> None:
        self.masked.tallies = state.tallies
        for word in range(self.parts.message_words):
            self.masked.messages[word] = state.messages[word] & (antichain.live[word] | self.always_live[word])

    def _take_image(self, antichain: Antichain, permutation: int) -> int:
        """Permute the masked state into `image`, and return the summary of that."""
        self.parts.code.spend(1 + len(antichain.states) // 64)
        self.group.permute(self.image, self.masked, permutation)
        return self._summary(self.image.messages)

    def _summary(self, messages: Words) -> int:
        """Fold a bitset into one word. The summary of a subset is a subset."""
        summary = 0
        for word in range(self.parts.message_words):
            shift = 11 * word % 63 + 1
            summary |= messages[word] << shift | messages[word] >> (64 - shift)
        return summary

    def _is_below(self, small: CoverState, large: CoverState, live: Words) -> bool:
        self.comparisons += 1
        self.parts.code.work += self.comparisons % COMPARISONS_PER_WORK == 0
        for word in range(self.parts.message_words):
            if small.messages[word] & ~large.messages[word] & (live[word] | self.always_live[word]):
                return False
        actor = 0
        while actor < len(small.tallies) and small.tallies[actor].is_subset(large.tallies[actor]):
            actor += 1
        return actor == len(small.tallies)
