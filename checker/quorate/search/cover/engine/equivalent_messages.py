"""Learning which messages are equivalent, so that a state with one of them covers a state with another.

A state *covers* another if it can match all its steps, so the search need not store the other. An *actor* is the node
that takes a step.

Two messages are *equivalent* for a receiver if they give it the same successors and sends, or the same errors and
pruning, now and later. A message is *dead* if it can only send other dead messages, and otherwise *live*. Comparisons
ignore dead messages: of two states that differ only in votes for an old term, one is enough. Only *maskable* messages
can be dead or equivalent: those of a type that no step discards, on a network without a capacity.

The *key* of a state omits its messages and tallies (private collections, such as a candidate's votes). A *view* is the
part of a key that one actor's steps access, and a *local state* is here a view with one value of that actor's tallies.
The search starts with every maskable message dead, and corrects that after each *pass*, a search to exhaustion:

1. *Probe*: deliver each message that was ever sent, alone, to each local state. The message *acts* there if it changes
   that state, fails, is pruned, or sends a message that is not maskable. Otherwise it is live only if a reply is. The
   *facts* of the view record both cases: "m acts", and the *relay* "m is live if its reply r is". Messages whose steps
   differ there get different *classes* in the view. `LiveMessageFinder` finds facts, and `MessageClassifier` classes.
2. *Propagate*: copy a view's facts and distinctions to each view that leads to it, since a message can wait in the
   network. Copy their symmetric images to the symmetric views, since the search explores only one of those.
3. *Update*: derive the live messages of each key from the facts of its views. If a key gains one, or if one of its
   views has new classes, run another pass.

A step receives at most one message, so probing each alone misses no effect. Once nothing changes, a state can match
each step of a state that it covers, and no step tells equivalent messages apart again. The stored states then cover
all reachable ones. They keep their real messages, so an earlier pass may miss states but invents none.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words, reinterpret, set_bits, words_from, words_of
from quorate.codegen.native.tables import EQUAL, WordTable, add_bit, add_bits, compare_words, has_bit, is_subset
from quorate.search.cover.engine.antichains import Antichain
from quorate.search.cover.engine.liveness_facts import FactSet, FactSets
from quorate.search.cover.engine.message_classes import Partition, Partitions
from quorate.search.cover.engine.model_code import ACTION, DISCARD, LENGTH, OUTCOME, SITE, SUCCESSOR, TAKEN
from quorate.search.cover.engine.moves import LocalState, MoveFinder
from quorate.search.cover.engine.parts import NO_MESSAGE, KeyView, SentMessage, StateParts

FIRST_FIRING = 3
"""A tag in the description of a step whose action the search has not yet fired. It differs from every outcome."""


@dataclass
class ViewFacts:
    """The facts and the classes of a view and of all later ones."""

    view: KeyView
    fact_set: FactSet
    classes: Partition
    has_new_classes: bool = False
    is_queued: bool = False


@dataclass
class LiveMessageFinder:
    """The source of facts, and of the live messages that follow from them.

    `live` and `set_numbers` are scratch space. `live_by_facts` memoizes the results, and `live_table` interns them.
    """

    parts: StateParts
    moves: MoveFinder
    maskable: Words
    sets: FactSets
    live: Words
    set_numbers: list[int] = field(default_factory=list)
    live_table: WordTable[Words] = field(default_factory=WordTable)
    live_by_facts: WordTable[Words] = field(default_factory=WordTable)

    def probe(self, local: LocalState, fact_set: FactSet) -> FactSet:
        """Return a view's facts, extended by probing one of its local states with the messages that are new to it."""
        first_new = local.probed
        local.probed = len(self.parts.messages)
        inbox = local.view.actor.inbox
        acting = self.sets.acting_messages(fact_set)
        self.sets.include(fact_set)
        for word in range(first_new // 64, self.parts.message_words):
            candidates = inbox[word] & self.maskable[word] & ~acting[word]
            for bit in set_bits(candidates):
                message = 64 * word + bit
                if message >= first_new and self._acts(local, message):
                    self.sets.add(message, NO_MESSAGE)
        return self.sets.finish()

    def _acts(self, local: LocalState, message: int) -> bool:
        """Return True if a message acts in a local state. Otherwise add its replies to the set that is being built."""
        code = self.parts.code
        end = self.moves.rounds.list_steps(local.bits, local.view.actor, message)
        bits = self.moves.outcomes.pop()
        position = 0
        while position < end:
            record = words_from(code.output, position)
            position += record[LENGTH]
            # An action that fires only for dead messages would be reported as idle.
            is_first_firing = record[OUTCOME] == TAKEN and not self.moves.fired[record[ACTION]]
            if record[OUTCOME] != TAKEN or is_first_firing or _changes_state(self.parts, local, record):
                return True
            for index in range(SUCCESSOR + code.words, record[LENGTH]):
                reply = self.moves.rounds.send(record[index] & ~DISCARD, local.bits)
                # This also catches a discard, since a type that some step discards is not maskable.
                if not has_bit(self.maskable, reply):
                    return True
                self.sets.add(message, reply)
        self.moves.outcomes.note_idle_probe(bits, self.moves.is_frozen(local))
        return False

    def live_messages(self, fact_sets: list[FactSet]) -> Words:
        """Return the messages that act, or that lead to one that does by a chain of relays."""
        self.set_numbers.clear()
        for fact_set in fact_sets:
            self.set_numbers.append(fact_set.number)
        item = self.live_by_facts.item(words_of(self.set_numbers), len(self.set_numbers))
        if item.value is None:
            clear_words(self.live, self.parts.message_room)
            for fact_set in fact_sets:
                add_bits(self.live, self.sets.acting_messages(fact_set), self.parts.message_words)
            has_grown = True
            while has_grown:
                has_grown = self._follow_relays(fact_sets)
            item.value = self.live_table.item(self.live, self.parts.message_room).key()
        return item.value

    def _follow_relays(self, fact_sets: list[FactSet]) -> bool:
        """Add to `live` each message that has a live reply. Return True if there is a new one."""
        has_grown = False
        self.parts.code.spend(1)
        for fact_set in fact_sets:
            for relay in fact_set.relays:
                if has_bit(self.live, relay.reply) and not has_bit(self.live, relay.message):
                    add_bit(self.live, relay.message)
                    has_grown = True
        return has_grown


@dataclass
class MessageClassifier:
    """The source of classes. Two messages stay in one class only if their steps have the same `description`.

    `first_with_steps` has the first message with each description in the local state that is being classified.
    """

    parts: StateParts
    moves: MoveFinder
    maskable: Words
    partitions: Partitions
    description: list[int] = field(default_factory=list)
    first_with_steps: WordTable[SentMessage] = field(default_factory=WordTable)

    def refine(self, local: LocalState, classes: Partition) -> Partition:
        """Return a view's classes, split by the steps that their messages have in one of its local states."""
        self.partitions.clear_labels()
        for word in range(self.parts.message_words):
            for bit in set_bits(local.view.actor.inbox[word] & self.maskable[word]):
                message = 64 * word + bit
                if not classes.is_alone(message):
                    self._label(local, message)
        self.first_with_steps.clear()
        return self.partitions.split(classes)

    def _label(self, local: LocalState, message: int) -> None:
        """Label a message with the first one that has the same steps, unless it has none."""
        outcomes = self.moves.outcomes
        has_steps = self._describe_steps(local, message)
        bits = outcomes.pop()
        if not has_steps:
            outcomes.note_idle_probe(bits, self.moves.is_frozen(local))
            return
        item = self.first_with_steps.item(words_of(self.description), len(self.description))
        if item.value is None:
            item.value = self.parts.messages[message]
            item.value.outcomes = reinterpret(bits)
        self.partitions.labels[message] = item.value.number
        first_bits: Words = reinterpret(item.value.outcomes)
        outcomes.add_difference(outcomes.skipped, bits, first_bits)

    def _describe_steps(self, local: LocalState, message: int) -> bool:
        """Write to `description` all that the search observes of a message's steps. Return False if that is nothing."""
        code = self.parts.code
        end = self.moves.rounds.list_steps(local.bits, local.view.actor, message)
        self.description.clear()
        position = 0
        while position < end:
            record = words_from(code.output, position)
            position += record[LENGTH]
            if record[OUTCOME] != TAKEN:
                self._describe(record[OUTCOME], record[SITE])
            elif not self.moves.fired[record[ACTION]]:
                self._describe(FIRST_FIRING, record[ACTION])
            is_taken = record[OUTCOME] == TAKEN
            if is_taken and (_changes_state(self.parts, local, record) or record[LENGTH] > SUCCESSOR + code.words):
                self._describe(TAKEN, record[LENGTH])
                for index in range(SUCCESSOR, record[LENGTH]):
                    self.description.append(record[index])
        return len(self.description) > 0

    def _describe(self, kind: int, detail: int) -> None:
        self.description.append(kind)
        self.description.append(detail)


def _changes_state(parts: StateParts, local: LocalState, record: Words) -> bool:
    """Reset the dead fields of a step's successor in its record, and return True if it differs from `local`."""
    successor = words_from(record, SUCCESSOR)
    parts.reset_dead_fields(local.view.actor, successor)
    return compare_words(successor, local.bits, parts.code.words) != EQUAL


@dataclass
class MessageLearner:
    """The facts of each view, by its number. `classes` has the partitions that comparisons use, by the same numbers.

    These reflect the first `classified_messages` and `classified_states`. `key_facts` is scratch space.
    """

    parts: StateParts
    moves: MoveFinder
    finder: LiveMessageFinder
    classifier: MessageClassifier
    classes: list[Partition]
    views: list[ViewFacts] = field(default_factory=list)
    queue: list[ViewFacts] = field(default_factory=list)
    key_facts: list[FactSet] = field(default_factory=list)
    classified_messages: int = 0
    classified_states: int = 0

    def learn(self) -> None:
        """Derive the facts and classes of all local states, messages and steps that the search has met."""
        local_states = self.moves.distinct_local_states()
        self._add_views()
        self._learn_facts(local_states)
        self._learn_classes(local_states)
        self._propagate()
        for facts in self.views:
            facts.has_new_classes = self.classes[facts.view.number] is not facts.classes
            self.classes[facts.view.number] = facts.classes

    def update(self, antichain: Antichain) -> bool:
        """Derive the live messages of an antichain's key from the facts of its views. Return True if it gains any, or
        if the last `learn` has changed its classes."""
        has_new_classes = False
        self.key_facts.clear()
        for view in antichain.views:
            if view.number < len(self.views):  # a view that is newer than the last `learn` has no facts
                self.key_facts.append(self.views[view.number].fact_set)
                has_new_classes |= self.views[view.number].has_new_classes
        live = self.finder.live_messages(self.key_facts)
        has_grown = not is_subset(live, antichain.live, self.parts.message_words)
        antichain.live = live
        return has_grown or has_new_classes

    def _add_views(self) -> None:
        no_facts = self.finder.sets.finish()
        no_classes = self.classifier.partitions.trivial()
        while len(self.views) < len(self.parts.views):
            view = self.parts.views[len(self.views)]
            if self.parts.code.swaps:
                self.parts.view_image(view, 0)  # This numbers all its images, which need facts too.
            self.views.append(ViewFacts(view, no_facts, no_classes))
            self.classes.append(no_classes)
            self.parts.code.spend(1)

    def _learn_facts(self, local_states: list[LocalState]) -> None:
        probed_count = 0
        # A reply may be a new message, which needs its own probes.
        while probed_count < len(self.parts.messages):
            probed_count = len(self.parts.messages)
            # A message that acts in a later view needs no probe in an earlier one, so the latest come first.
            for age in range(len(local_states)):
                local = local_states[len(local_states) - 1 - age]
                if local.probed < len(self.parts.messages):
                    facts = self.views[local.view.number]
                    facts.fact_set = self.finder.probe(local, facts.fact_set)
                    self._propagate_from(facts)

    def _learn_classes(self, local_states: list[LocalState]) -> None:
        if self.classified_messages < len(self.parts.messages):
            # Start again, since a class can only be split, and a new message could not join it.
            self.classified_messages = len(self.parts.messages)
            self.classified_states = 0
            for facts in self.views:
                facts.classes = self.classifier.partitions.trivial()
        for age in range(len(local_states) - self.classified_states):
            local = local_states[len(local_states) - 1 - age]
            facts = self.views[local.view.number]
            facts.classes = self.classifier.refine(local, facts.classes)
        self.classified_states = len(local_states)

    # -- the flow of facts

    def _propagate(self) -> None:
        # The pass may have found a new step into any view, so even unchanged facts must be copied again.
        for facts in self.views:
            self._enqueue(facts)
        while self.queue:
            facts = self.queue.pop()
            facts.is_queued = False
            self._propagate_from(facts)

    def _propagate_from(self, facts: ViewFacts) -> None:
        self.parts.code.spend(1)
        for swap in range(self.parts.code.swaps):
            image = self.parts.view_image(facts.view, swap)
            fact_set = self.finder.sets.image(facts.fact_set, swap)
            self._add_facts(image, fact_set, self.classifier.partitions.image(facts.classes, swap))
        if facts.view.earlier is not None:
            self.parts.code.spend(len(facts.view.earlier))
            for view in facts.view.earlier:
                self._add_facts(view, facts.fact_set, facts.classes)

    def _add_facts(self, view: KeyView, fact_set: FactSet, classes: Partition) -> None:
        facts = self.views[view.number]
        union = self.finder.sets.union(facts.fact_set, fact_set)
        meet = self.classifier.partitions.meet(facts.classes, classes)
        if union is not facts.fact_set or meet is not facts.classes:
            facts.fact_set = union
            facts.classes = meet
            self._enqueue(facts)

    def _enqueue(self, facts: ViewFacts) -> None:
        if not facts.is_queued:
            facts.is_queued = True
            self.queue.append(facts)
