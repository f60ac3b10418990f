"""Learning which messages may still have an effect. All others are dead, and are ignored when states are compared.

Each message that was ever sent is delivered alone to each local state. It *acts* there if it does anything but send
maskable messages. Otherwise it is only as live as its replies. These facts flow backward along the explored steps,
and between symmetric views.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, new_words, set_bits, words_from, words_of
from quorate.codegen.native.tables import EQUAL, WordTable, add_bit, add_bits, compare_words, has_bit
from quorate.search.cover.engine.antichains import Antichain
from quorate.search.cover.engine.model_code import ACTION, DISCARD, LENGTH, OUTCOME, SUCCESSOR, TAKEN
from quorate.search.cover.engine.moves import LocalState, MoveFinder
from quorate.search.cover.engine.parts import NO_MESSAGE, KeyView, StateParts


@dataclass
class LivenessFact:
    """The fact that `message` is live if `reply` is. A message that acts has the reply NO_MESSAGE."""

    number: int
    message: int
    reply: int
    images: list[int] = field(default_factory=list)


@dataclass
class ViewFacts:
    """The facts of a view and of all later ones. `known` and `passed_on` are bitsets of their numbers. `acting` and
    `relays` are the same facts in the form that is fastest to apply."""

    view: KeyView
    acting: Words
    relays: list[LivenessFact] = field(default_factory=list)
    known: list[int] = field(default_factory=list)
    passed_on: list[int] = field(default_factory=list)
    images: list[KeyView] = field(default_factory=list)
    is_queued: bool = False


@dataclass
class FirstFiring:
    """A delivery without any effect but that an action fires, which the search had not yet seen to fire."""

    facts: ViewFacts
    message: int
    action: int


@dataclass
class MessageLiveness:
    parts: StateParts
    moves: MoveFinder
    maskable: Words
    views: list[ViewFacts] = field(default_factory=list)
    facts: list[LivenessFact] = field(default_factory=list)
    fact_table: WordTable[LivenessFact] = field(default_factory=WordTable)
    queue: list[ViewFacts] = field(default_factory=list)
    first_firings: list[FirstFiring] = field(default_factory=list)

    def learn(self) -> None:
        """Derive the facts of all local states, messages and steps that the search has met."""
        self._add_views()
        count = 0
        # A reply may be a new message.
        while count < len(self.parts.messages):
            count = len(self.parts.messages)
            for local in self.moves.local_states:
                self._probe_new_messages(local)
        self._propagate()

    def learn_first_firings(self) -> None:
        """Make the messages live that could show an action to fire, so that no action is wrongly reported as idle."""
        for firing in self.first_firings:
            if not self.moves.fired[firing.action]:
                self._add(firing.facts, self._fact(firing.message, NO_MESSAGE))
        self.first_firings.clear()
        self._propagate()

    def update(self, antichain: Antichain) -> bool:
        """Add to the live messages of a key what is known of its views. Return True if there are more."""
        live = antichain.live
        has_grown = False
        for view in antichain.views:
            if view.number < len(self.views):
                has_grown |= add_bits(live, self.views[view.number].acting, self.parts.message_words)
        while self._follow_relays(antichain):
            has_grown = True
        return has_grown

    def _follow_relays(self, antichain: Antichain) -> bool:
        has_grown = False
        self.parts.code.spend(1)
        for view in antichain.views:
            if view.number < len(self.views):
                for relay in self.views[view.number].relays:
                    if has_bit(antichain.live, relay.reply) and not has_bit(antichain.live, relay.message):
                        add_bit(antichain.live, relay.message)
                        has_grown = True
        return has_grown

    def _add_views(self) -> None:
        while len(self.views) < len(self.parts.views):
            facts = ViewFacts(self.parts.views[len(self.views)], new_words(self.parts.message_room))
            for swap in range(self.parts.code.swaps):
                facts.images.append(self.parts.view_image(facts.view, swap))
            self.views.append(facts)
            self.parts.code.spend(1)

    # -- probes

    def _probe_new_messages(self, local: LocalState) -> None:
        facts = self.views[local.view.number]
        inbox = local.view.actor.inbox
        first = local.probed
        local.probed = len(self.parts.messages)
        for word in range(first // 64, self.parts.message_words):
            for bit in set_bits(inbox[word] & self.maskable[word] & ~facts.acting[word]):
                message = 64 * word + bit
                if message >= first and self._acts(local, message, facts):
                    self._add(facts, self._fact(message, NO_MESSAGE))

    def _acts(self, local: LocalState, message: int, facts: ViewFacts) -> bool:
        """Return True if a message acts in a local state. Otherwise record its replies."""
        code = self.parts.code
        end = code.list_steps(local.bits, local.view.actor.number, self.parts.messages[message].code)
        position = 0
        while position < end:
            record = words_from(code.output, position)
            position += record[LENGTH]
            if record[OUTCOME] != TAKEN:
                return True
            successor = words_from(record, SUCCESSOR)
            self.parts.reset_dead_fields(local.view.actor, successor)
            if compare_words(successor, local.bits, code.words) != EQUAL:
                return True
            for index in range(SUCCESSOR + code.words, record[LENGTH]):
                reply = self.parts.message(record[index] & ~DISCARD)
                # A type that some step discards is not maskable.
                if not has_bit(self.maskable, reply):
                    return True
                self._add(facts, self._fact(message, reply))
            if not self.moves.fired[record[ACTION]]:
                self.first_firings.append(FirstFiring(facts, message, record[ACTION]))
        return False

    # -- the flow of facts

    def _fact(self, message: int, reply: int) -> int:
        item = self.fact_table.item_of_pair(message, reply)
        if item.value is None:
            item.value = LivenessFact(len(self.facts), message, reply)
            self.facts.append(item.value)
        return item.value.number

    def _add(self, facts: ViewFacts, number: int) -> None:
        while len(facts.known) <= number // 64:
            facts.known.append(0)
            facts.passed_on.append(0)
        if not has_bit(words_of(facts.known), number):
            add_bit(words_of(facts.known), number)
            if self.facts[number].reply == NO_MESSAGE:
                add_bit(facts.acting, self.facts[number].message)
            self._enqueue(facts)

    def _enqueue(self, facts: ViewFacts) -> None:
        if not facts.is_queued:
            facts.is_queued = True
            self.queue.append(facts)

    def _propagate(self) -> None:
        # Any view may have gained an earlier one.
        for facts in self.views:
            self._enqueue(facts)
        while self.queue:
            facts = self.queue.pop()
            facts.is_queued = False
            self.parts.code.spend(1 + len(facts.view.earlier))
            self._pass_to_images(facts)
            for view in facts.view.earlier:
                self._pass_backward(facts, self.views[view.number])
        for facts in self.views:
            self._list_relays(facts)

    def _pass_backward(self, later: ViewFacts, earlier: ViewFacts) -> None:
        for word in range(len(later.known)):
            new = later.known[word]
            if word < len(earlier.known):
                new &= ~earlier.known[word]
            for bit in set_bits(new):
                self._add(earlier, 64 * word + bit)

    def _pass_to_images(self, facts: ViewFacts) -> None:
        messages = self.parts.messages
        for word in range(len(facts.known)):
            new = facts.known[word] & ~facts.passed_on[word]
            facts.passed_on[word] |= new
            for bit in set_bits(new):
                fact = self.facts[64 * word + bit]
                for swap in range(len(fact.images), len(facts.images)):
                    image = self._fact(messages[fact.message].images[swap], messages[fact.reply].images[swap])
                    fact.images.append(image)
                for swap in range(len(facts.images)):
                    self._add(self.views[facts.images[swap].number], fact.images[swap])

    def _list_relays(self, facts: ViewFacts) -> None:
        self.parts.code.spend(1)
        facts.relays.clear()
        for word in range(len(facts.known)):
            for bit in set_bits(facts.known[word]):
                fact = self.facts[64 * word + bit]
                if not has_bit(facts.acting, fact.message):
                    facts.relays.append(fact)
