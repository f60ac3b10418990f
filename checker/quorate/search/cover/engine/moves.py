"""The steps of one actor, from a whole set of tally values at once.

A step depends only on its actor's view, one tally value and one message, so the model's code runs once for each such
triple. A *quiet* step changes only tallies. The other steps with the same effect form a *move*.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from quorate.codegen.native.primitives import (
    Small,
    Words,
    copy_of,
    new_words,
    reinterpret,
    set_bits,
    words_from,
    words_of,
)
from quorate.codegen.native.tables import (
    EQUAL,
    LOW_HALF,
    WordTable,
    add_bit,
    add_bits,
    compare_words,
    has_bit,
    intersect,
    is_subset,
    remove_bit,
)
from quorate.search.cover.engine.model_code import (
    ACTION,
    DISCARD,
    FAILED,
    GROUP,
    LENGTH,
    OUTCOME,
    PRUNED,
    SITE,
    SUCCESSOR,
    TAKEN,
)
from quorate.search.cover.engine.outcomes import OutcomeLog
from quorate.search.cover.engine.parts import CoverState, KeyView, StateParts, TallySet
from quorate.search.cover.engine.rounds import RoundOrder

MAX_CLOSURE_VALUES = 1 << 17
"""A closure is built before any of its states is checked, so a huge one would hide even a shallow violation."""


@dataclass
class MoveEffect:
    """What a step does apart from its tallies. `changes` has the numbers of the messages that it sends or discards.

    `last_use` is scratch space of the closure that is being built, and `move` the latest move with this effect.
    """

    view: KeyView
    fails: bool
    site: Small
    changes: Words
    change_count: Small
    discards: bool = False
    last_use: Small = 0
    move: ActorMove | None = None

    def only_sends_from(self, view: KeyView) -> bool:
        return self.view is view and not self.discards and not self.fails

    def change_messages(self, messages: Words) -> None:
        for index in range(self.change_count):
            change = self.changes[index]
            if change & DISCARD:
                remove_bit(messages, change ^ DISCARD)
            else:
                add_bit(messages, change)

    def sends_any(self, messages: Words) -> bool:
        """Return True if an effect that only sends has one of the messages."""
        index = 0
        while index < self.change_count and not has_bit(messages, self.changes[index]):
            index += 1
        return index < self.change_count

    def sends_beyond(self, messages: Words) -> bool:
        """Return True if an effect that only sends adds to the messages."""
        index = 0
        while index < self.change_count and has_bit(messages, self.changes[index]):
            index += 1
        return index < self.change_count


@dataclass
class LocalStep:
    """A step that receives `message`, and leaves the tallies with `value`. A quiet step has no `effect`. `group`
    is its fairness group, if the plan numbers them."""

    message: Small
    value: Small
    effect: MoveEffect | None
    action: Small
    group: int


def _recorded_step(message: int, value: int, effect: MoveEffect | None, record: Words) -> LocalStep:
    return LocalStep(message, value, effect, record[ACTION], record[GROUP])


@dataclass
class LocalState:
    """A view together with a tally value. `steps` and `pruned` have its steps for all `delivered` messages.

    `probed` and `ranked` count the messages that `LiveMessageFinder` and `RoundConditions` have probed in it.
    """

    view: KeyView
    value: Small
    bits: Words
    delivered: Words
    steps: list[LocalStep] = field(default_factory=list)
    pruned: list[LocalStep] = field(default_factory=list)
    probed: Small = 0
    ranked: Small = 0


@dataclass
class ActorMove:
    """An effect, with the tally values that it can end in. `keeps_values` is true if those include the closure."""

    effect: MoveEffect
    tallies: TallySet
    keeps_values: bool


@dataclass
class ActorClosure:
    """The tally values that quiet steps reach, and the moves from them. `sends` are the moves that only send."""

    tallies: TallySet
    sends: list[ActorMove]
    others: list[ActorMove]


@dataclass
class MoveFinder:
    """The memoized steps of a model. `fired` and `pruned` count the distinct ones by action and by site."""

    parts: StateParts
    rounds: RoundOrder
    outcomes: OutcomeLog
    fired: list[int]
    pruned: list[int]
    inbox: Words
    on_large_closure: Callable[[], None]
    local_states: list[LocalState] = field(default_factory=list)
    local_table: WordTable[LocalState] = field(default_factory=WordTable)
    distinct: list[LocalState] = field(default_factory=list)
    orbits: WordTable[LocalState] = field(default_factory=WordTable)
    examined: int = 0
    effect_table: WordTable[MoveEffect] = field(default_factory=WordTable)
    inbox_table: WordTable[ActorClosure] = field(default_factory=WordTable)
    closure_table: WordTable[ActorClosure] = field(default_factory=WordTable)
    result_table: WordTable[ActorClosure] = field(default_factory=WordTable)
    question: Words = field(default_factory=lambda: Words([0, 0]))
    uses: list[int] = field(default_factory=list)
    found: list[ActorMove] = field(default_factory=list)
    no_moves: list[ActorMove] = field(default_factory=list)
    reached: list[int] = field(default_factory=list)
    effects: list[MoveEffect] = field(default_factory=list)
    description: list[int] = field(default_factory=list)
    mark: int = 0

    def closure(self, view: KeyView, state: CoverState) -> ActorClosure:
        """Return the closure of the actor that has a view of a state."""
        tallies = state.tallies[view.actor.number]
        words = self.parts.message_words
        intersect(self.inbox, state.messages, view.actor.inbox, words)
        # The question must stay the same when more messages are numbered.
        while words and not self.inbox[words - 1]:
            words -= 1
        self.question[0] = view.number << 32 | tallies.number
        self.question[1] = reinterpret(self.inbox_table.item(self.inbox, words))
        item = self.closure_table.item(self.question, 2)
        if item.value is None:
            item.value = self._close(view, tallies, self.inbox)
            self.question[0] = view.number << 32 | item.value.tallies.number
            closed = self.closure_table.item(self.question, 2)
            if closed.value is None:
                closed.value = item.value
        return item.value

    def _close(self, view: KeyView, tallies: TallySet, inbox: Words) -> ActorClosure:
        self.mark += 1
        for index in range(tallies.size):
            self._reach(tallies.values[index])
        for value in self.reached:  # the list grows
            local = self.local_state(view, value)
            self.deliver_new(local, inbox)
            self.parts.code.spend(1)
            for step in local.steps:
                if not has_bit(inbox, step.message):
                    continue
                if step.effect is None:
                    self._reach(step.value)
                    continue
                if not step.effect.last_use:
                    self.effects.append(step.effect)
                # The uses of an effect form a chain. Each has a tally value, and the position after the previous use.
                self.uses.append(step.effect.last_use << 32 | step.value)
                step.effect.last_use = len(self.uses)
        closed = self.parts.tally_set(self.reached)
        self.found.clear()
        for effect in self.effects:
            self.found.append(self._move(effect, view, closed))
        self.effects.clear()
        self.uses.clear()
        return self._shared_closure(view, closed)

    def _move(self, effect: MoveEffect, view: KeyView, closed: TallySet) -> ActorMove:
        while effect.last_use:
            use = self.uses[effect.last_use - 1]
            self.reached.append(use & LOW_HALF)
            effect.last_use = use >> 32
        targets = self.parts.tally_set(self.reached)
        keeps_values = effect.only_sends_from(view) and closed.is_subset(targets)
        if effect.move is None or effect.move.tallies is not targets or effect.move.keeps_values != keeps_values:
            effect.move = ActorMove(effect, targets, keeps_values)
        return effect.move

    def _shared_closure(self, view: KeyView, closed: TallySet) -> ActorClosure:
        """Return the closure with the `found` moves. Many sets of messages give the same one."""
        if len(self.parts.messages) == 1:
            return ActorClosure(closed, self._found_moves(view, True), self._found_moves(view, False))
        description = self.description
        description.clear()
        description.append(view.number << 32 | closed.number)
        for move in self.found:
            effect: int = reinterpret(move.effect)
            description.append(effect << 32 | move.tallies.number)
        item = self.result_table.item(words_of(description), len(description))
        if item.value is None:
            item.value = ActorClosure(closed, self._found_moves(view, True), self._found_moves(view, False))
        return item.value

    def _found_moves(self, view: KeyView, only_send: bool) -> list[ActorMove]:
        moves = self.no_moves
        for move in self.found:
            if move.effect.only_sends_from(view) == only_send:
                if moves is self.no_moves:
                    own: list[ActorMove] = []
                    moves = own
                moves.append(move)
        return moves

    def _reach(self, number: int) -> None:
        value = self.parts.values[number]
        if value.mark != self.mark:
            value.mark = self.mark
            self.reached.append(number)
            if len(self.reached) > MAX_CLOSURE_VALUES:
                self.on_large_closure()

    def local_state(self, view: KeyView, value: int) -> LocalState:
        item = self.local_table.item_of_pair(view.number, value)
        if item.value is None:
            words = self.parts.code.words
            bits = view.bits
            if not is_subset(self.parts.values[value].bits, bits, words):
                bits = copy_of(view.bits, words)
                add_bits(bits, self.parts.values[value].bits, words)
            item.value = LocalState(view, value, bits, new_words(self.parts.message_room))
            self.local_states.append(item.value)
        return item.value

    def distinct_local_states(self) -> list[LocalState]:
        """Return the local states in their order, without those that are symmetric to an earlier one."""
        for index in range(self.examined, len(self.local_states)):
            local = self.local_states[index]
            if self.orbits.item_of_pair(local.view.number, local.value).value is None:
                self.distinct.append(local)
                self._mark_orbit(local)
            self.examined += 1
        return self.distinct

    def _mark_orbit(self, local: LocalState) -> None:
        self.description.clear()
        self.description.append(local.view.number << 32 | local.value)
        while self.description:
            numbers = self.description.pop()
            item = self.orbits.item_of_word(numbers)
            if item.value is None:
                item.value = local
                self.parts.code.spend(1)
                for swap in range(self.parts.code.swaps):
                    view = self.parts.view_image(self.parts.views[numbers >> 32], swap)
                    self.description.append(view.number << 32 | self.parts.value_image(numbers & LOW_HALF, swap))

    def is_frozen(self, local: LocalState) -> bool:
        return len(self.rounds.ranks) > 0 and self.rounds.is_frozen(local.view.actor.number, local.bits)

    def deliver_new(self, local: LocalState, inbox: Words) -> None:
        for word in range(self.parts.message_words):
            for bit in set_bits(inbox[word] & ~local.delivered[word]):
                self._deliver(local, 64 * word + bit)
            local.delivered[word] |= inbox[word]

    def _deliver(self, local: LocalState, message: int) -> None:
        code = self.parts.code
        end = self.rounds.list_steps(local.bits, local.view.actor, message)
        self.outcomes.note_delivery(self.is_frozen(local))
        position = 0
        while position < end:
            record = words_from(code.output, position)
            position += record[LENGTH]
            if record[OUTCOME] == PRUNED:
                self.pruned[record[SITE]] += 1
                local.pruned.append(_recorded_step(message, local.value, self._effect(local.view, record), record))
            elif record[OUTCOME] == FAILED:
                local.steps.append(_recorded_step(message, local.value, self._effect(local.view, record), record))
            else:
                self._add_step(local, message, record)

    def _add_step(self, local: LocalState, message: int, record: Words) -> None:
        self.fired[record[ACTION]] += 1
        actor = local.view.actor
        successor = words_from(record, SUCCESSOR)
        view = local.view
        value = local.value
        if compare_words(successor, local.bits, self.parts.code.words) != EQUAL:
            self.parts.reset_dead_fields(actor, successor)
            view = self.parts.view(actor, successor)
            value = self.parts.value(actor, successor)
        if view is not local.view:
            self.parts.link(local.view, view)
        if view is not local.view or record[LENGTH] > SUCCESSOR + self.parts.code.words:
            local.steps.append(_recorded_step(message, value, self._effect(view, record), record))
        elif value != local.value:
            local.steps.append(_recorded_step(message, value, None, record))

    def _effect(self, view: KeyView, record: Words) -> MoveEffect:
        description = self.description
        description.clear()
        description.append(view.number << 32 | (4 * record[SITE] + record[OUTCOME]) & LOW_HALF)
        header = len(description)
        flags = 0
        if record[OUTCOME] == TAKEN:
            for index in range(SUCCESSOR + self.parts.code.words, record[LENGTH]):
                flag = record[index] & DISCARD
                description.append(self.rounds.send(record[index] ^ flag, view.bits) | flag)
                flags |= flag
        item = self.effect_table.item(words_of(description), len(description))
        if item.value is None:
            changes = words_from(item.key(), header)
            fails = record[OUTCOME] == FAILED
            item.value = MoveEffect(view, fails, record[SITE], changes, len(description) - header, flags != 0)
        return item.value

    def change_key(self, key: Words, move: ActorMove) -> None:
        view = move.effect.view
        for word in range(self.parts.code.words):
            key[word] = key[word] & ~view.actor.view[word] | view.bits[word]
