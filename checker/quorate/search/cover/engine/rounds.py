"""Rounds: searching only the runs whose steps are sorted by a per-node integer, such as a term.

An *actor* is a node that takes steps. Its *rank* is the value of its round variable, counted from the highest initial
one. The *round* of a step is its actor's rank afterward, and the round of a state is its highest rank.
`round_conditions.py` confirms that no step depends on one of a later round. Sorting any run by round then gives a run
with the same final state.

In a sorted run, an actor whose rank is below the round of the state is *frozen*: its only steps are those that raise
its rank to at least that round. Its private *cells* (variables or fields that no other actor and no property reads) are
reset if no such step depends on them, which merges the states that differ only there.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, copy_into, words_from
from quorate.codegen.native.tables import WordTable
from quorate.search.cover.engine.model_code import ACTION, LENGTH, OUTCOME, SUCCESSOR, TAKEN
from quorate.search.cover.engine.parts import BitField, CoverActor, StateParts, TallySet

LOWERS_RANK, ACTS_IN_OLD_ROUND, MAY_STOP_UNSEEN, UNDECIDED_STEP_INVARIANT = range(4)
"""The obstacles to rounds that only the search can find."""


@dataclass
class ActorRank:
    """The round variable of an actor, with its packed value `first` at rank 0, and the `highest` possible rank.

    An actor never freezes unless it `is_ordered`. `resets` has the mask of each cell that is reset in a frozen actor,
    and `reset_mask` their union.
    """

    variable: BitField
    first: int
    highest: int
    is_ordered: bool
    resets: list[Words]
    reset_mask: Words

    def of(self, state: Words) -> int:
        value = self.variable.of(state)
        if value < self.first:
            return 0
        return value - self.first


@dataclass
class RoundOrder:
    """The `ranks` of all actors, or of none in a search without rounds. `current` is the field for a state's round.

    `give_up(obstacle, number)` restarts the search without rounds, because of an action or a property.
    """

    parts: StateParts
    ranks: list[ActorRank]
    current: BitField
    scratch: Words
    give_up: Callable[[int, int], None]
    frozen_sets: WordTable[TallySet] = field(default_factory=WordTable)

    def list_steps(self, state: Words, actor: CoverActor, message: int) -> int:
        """Write the records of the steps that a sorted run can take to the model's output. Return their length."""
        code = self.parts.code
        end = code.list_steps(state, actor.number, self.parts.messages[message].code)
        if not self.ranks or not self.ranks[actor.number].is_ordered:
            return end
        length = 0
        position = 0
        while position < end:
            record = words_from(code.output, position)
            size = record[LENGTH]
            position += size
            if self._admit(self.ranks[actor.number], state, record):
                copy_into(words_from(code.output, length), record, size)
                length += size
        return length

    def _admit(self, rank: ActorRank, state: Words, record: Words) -> bool:
        """Return True unless a step belongs to an earlier round than the state, and set the round of its successor."""
        is_active = rank.of(state) >= self.current.of(state)
        if record[OUTCOME] != TAKEN:
            return is_active
        successor = words_from(record, SUCCESSOR)
        new_rank = rank.of(successor)
        if is_active and new_rank < rank.of(state):
            self.give_up(LOWERS_RANK, record[ACTION])
        self.current.store(successor, new_rank)
        return new_rank >= self.current.of(state)

    def send(self, code: int, successor: Words) -> int:
        """Return the number of a message that a step sends, and remember the latest round in which one does."""
        number = self.parts.message(code)
        orbit = self.parts.messages[self.parts.messages[number].orbit]
        if self.current.of(successor) > orbit.last_round:
            orbit.last_round = self.current.of(successor)
        return number

    def set_round(self, state: Words) -> None:
        """Derive the round of a state of the model from its ranks."""
        self.current.store(state, 0)
        for rank in self.ranks:
            if rank.of(state) > self.current.of(state):
                self.current.store(state, rank.of(state))

    def freeze(self, state: Words) -> None:
        """Reset the cells of the frozen actors in a key or a local state."""
        for actor in range(len(self.ranks)):
            if self.is_frozen(actor, state):
                for word in range(self.parts.code.words):
                    state[word] &= ~self.ranks[actor].reset_mask[word]

    def freeze_tallies(self, key: Words, tallies: list[TallySet]) -> None:
        for actor in range(len(self.ranks)):
            if self.is_frozen(actor, key):
                item = self.frozen_sets.item_of_word(tallies[actor].number)
                if item.value is None:
                    for index in range(tallies[actor].size):
                        self.parts.members.append(self.frozen_value(tallies[actor].values[index]))
                    item.value = self.parts.tally_set(self.parts.members)
                tallies[actor] = item.value

    def frozen_value(self, number: int) -> int:
        value = self.parts.values[number]
        for word in range(self.parts.code.words):
            self.scratch[word] = value.bits[word] & ~self.ranks[value.actor.number].reset_mask[word]
        return self.parts.value(value.actor, self.scratch)

    def is_frozen(self, actor: int, state: Words) -> bool:
        return self.ranks[actor].is_ordered and self.ranks[actor].of(state) < self.current.of(state)
