"""The covering search. `tests/support/covering_spec.py` is the same loop in plain Python."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words, copy_into, copy_of
from quorate.codegen.native.tables import add_bit, add_bits, intersect
from quorate.search.cover.engine.antichains import Antichain, AntichainStore, KeyOrbit, StoredState
from quorate.search.cover.engine.equivalent_messages import MessageLearner
from quorate.search.cover.engine.findings import STEP_FAILS, FindingLog
from quorate.search.cover.engine.frontier import Frontier
from quorate.search.cover.engine.model_code import FIRST_SITE
from quorate.search.cover.engine.moves import ActorClosure, ActorMove, MoveFinder
from quorate.search.cover.engine.parts import CoverState, KeyView, StateParts
from quorate.search.cover.engine.round_conditions import RoundConditions
from quorate.search.cover.engine.saturation import saturate
from quorate.search.cover.engine.unsorted_steps import UnsortedSteps

FIRST_CONFIRMATION = 256
"""The conditions of rounds are confirmed at this many states, and whenever they double, so that little work is lost."""


@dataclass
class CoverEngine:
    """One covering search. `source` holds the state that is being expanded, and `successor` and `candidate` hold its
    successor before and after the key is made canonical."""

    parts: StateParts
    moves: MoveFinder
    store: AntichainStore
    learner: MessageLearner
    conditions: RoundConditions
    unsorted: UnsortedSteps
    log: FindingLog
    source: CoverState
    successor: CoverState
    candidate: CoverState
    initial: list[StoredState] = field(default_factory=list)
    frontier: Frontier = field(default_factory=Frontier)
    closures: list[ActorClosure] = field(default_factory=list)
    no_views: list[KeyView] = field(default_factory=list)
    passes: int = 0
    opened: int = 0
    next_confirmation: int = FIRST_CONFIRMATION
    stored: int = 0
    generated: int = 0
    depth: int = 0

    def run(self, max_stored: int, work: int) -> bool:
        """Continue until there is a new finding, `max_stored` states, or more `work`. Return True once complete."""
        end = self.parts.code.work + work
        findings = len(self.log.findings)
        while len(self.log.findings) == findings and self.stored < max_stored and self.parts.code.work < end:
            if self.stored >= self.next_confirmation:
                self.next_confirmation *= 2
                self.conditions.confirm_order(False)
            elif self.frontier.size:
                self.expand(self.frontier.pop())
            elif self.passes == 0 or self.learn():
                self.start_pass()
            else:
                # Only a pass that has confused no messages has covered every reachable state.
                self.conditions.confirm_order(True)
                self.unsorted.confirm(self.log.step_invariants, self.store.antichains)
                return True
        if len(self.log.findings) > findings:
            self.conditions.confirm_resets()
            self.log.confirmed = len(self.log.findings)
        return False

    def start_pass(self) -> None:
        """Queue again every state that is still kept, and offer the initial states."""
        self.passes += 1
        for antichain in self.store.antichains:
            for state in antichain.states:
                self.frontier.push(state)
        for initial in self.initial:
            self.store.unpack(self.source, initial)
            self.offer(initial, None)
            initial.expanded_in = self.passes

    def expand(self, source: StoredState) -> None:
        if source.is_covered():
            return
        self.store.unpack(self.source, source)
        self.closures.clear()
        for view in source.antichain.views:
            if not source.is_covered():
                self.closures.append(self.moves.closure(view, self.source))
                # Such a successor often covers its source, so these come first.
                self.offer_sends(source, self.closures[view.actor.number])
        for closure in self.closures:
            if source.is_covered():
                return
            for move in closure.others:
                if move.effect.fails:
                    self.log.record(STEP_FAILS, 0, FIRST_SITE + move.effect.site, source, move)
                else:
                    self.offer(source, move)
        source.expanded_in = self.passes

    def offer_sends(self, source: StoredState, closure: ActorClosure) -> None:
        """Offer the moves that only send, but that saturation could not take."""
        for move in closure.sends:
            if not source.is_covered() and move.effect.sends_beyond(self.source.messages):
                self.offer(source, move)

    def offer(self, source: StoredState, move: ActorMove | None) -> None:
        """Store the successor of the `source` that is unpacked, unless a stored state covers it."""
        orbit = self.successor_key(move)
        antichain = orbit.antichain
        if antichain.changed_in == 0:
            self.open(antichain, source, move)
        if antichain.is_pruned:
            if move is not None and orbit.checked_from is not source.antichain:
                orbit.checked_from = source.antichain
                self.log.check_dropped(source, move, self.successor.key)
            return
        # The successor was covered in an earlier pass, and its messages are still compared in the same way.
        if antichain.changed_in <= source.expanded_in:
            return
        self.generated += 1
        if move is not None and source.expanded_in == 0 and orbit.checked_from is not source.antichain:
            orbit.checked_from = source.antichain
            self.log.check_step(source, move, self.successor.key)
            self.link_views(source, move)
        candidate = self.canonical_successor(orbit, move)
        if self.store.covers(antichain, candidate):
            return
        saturate(self.moves, candidate, antichain.views, None)
        stored = self.store.pack(antichain, candidate)
        stored.parent = source
        stored.move = move
        stored.depth = source.depth + 1
        if not antichain.states:
            self.log.check_key(stored)
        self.log.check_capacities(stored, candidate.messages)
        self.store.add(stored, candidate)
        self.frontier.push(stored)
        self.stored += 1
        self.depth += stored.depth > self.depth

    def learn(self) -> bool:
        """Return True if the pass has treated messages as equivalent that are not."""
        if not self.parts.has_maskable:
            return False
        if not self.store.has_masked:
            # Every message then counts as live, for whoever tests the stored states.
            add_bits(self.store.always_live, self.learner.finder.maskable, self.parts.message_words)
            for antichain in self.store.antichains:
                self.store.summarize_again(antichain)
            return False
        self.conditions.confirm_order(False)
        self.learner.learn()
        has_changed = False
        for antichain in self.store.antichains:
            if antichain.states and self.learner.update(antichain):
                antichain.changed_in = self.passes + 1
                self.store.summarize_again(antichain)
                has_changed = True
        return has_changed

    # -- the details of these steps

    def successor_key(self, move: ActorMove | None) -> KeyOrbit:
        self.parts.code.spend(1)
        copy_into(self.successor.key, self.source.key, self.parts.code.words)
        if move is not None:
            self.moves.change_key(self.successor.key, move)
            if self.starts_round():
                self.moves.rounds.freeze(self.successor.key)
        return self.store.orbit_of(self.successor.key)

    def starts_round(self) -> bool:
        current = self.moves.rounds.current
        return current.of(self.successor.key) > current.of(self.source.key)

    def canonical_successor(self, orbit: KeyOrbit, move: ActorMove | None) -> CoverState:
        successor = self.successor
        copy_into(successor.messages, self.source.messages, self.parts.message_words)
        for number in range(len(successor.tallies)):
            successor.tallies[number] = self.source.tallies[number]
        if move is not None:
            successor.tallies[move.effect.view.actor.number] = move.tallies
            move.effect.change_messages(successor.messages)
            if self.starts_round():
                self.moves.rounds.freeze_tallies(successor.key, successor.tallies)
        copy_into(self.candidate.key, orbit.antichain.key, self.parts.code.words)
        self.store.group.permute_messages(self.candidate.messages, successor.messages, orbit.permutation)
        self.store.group.permute_tallies(self.candidate.tallies, successor.tallies, orbit.permutation)
        return self.candidate

    def open(self, antichain: Antichain, source: StoredState, move: ActorMove | None) -> None:
        antichain.changed_in = self.passes
        self.opened += 1
        antichain.priority = self.moves.rounds.current.of(antichain.key) << 32 | self.opened
        antichain.is_pruned = self.log.is_pruned(source, move, self.successor.key)
        self.learner.update(antichain)

    def link_views(self, source: StoredState, move: ActorMove) -> None:
        """Record how a move changes what the other actors see. `MoveFinder` does so for its own actor."""
        if not self.parts.has_maskable:
            return
        for view in source.antichain.views:
            changed = 0
            for word in range(self.parts.code.words):
                changed |= (self.successor.key[word] ^ self.source.key[word]) & view.actor.view[word]
            if changed and view.actor is not move.effect.view.actor:
                self.parts.link(view, self.parts.view(view.actor, self.successor.key))

    # -- states of the model

    def load(self, local_state: Words, codes: Words, count: int) -> None:
        """Make `source` the state that has a local state and `count` messages. This resets its dead fields and
        those of its frozen actors."""
        parts = self.parts
        state = self.source
        for actor in parts.actors:
            parts.reset_dead_fields(actor, local_state)
        self.moves.rounds.set_round(local_state)
        self.moves.rounds.freeze(local_state)
        for actor in parts.actors:
            parts.members.append(parts.value(actor, local_state))
            state.tallies[actor.number] = parts.tally_set(parts.members)
        intersect(state.key, local_state, parts.key_mask, parts.code.words)
        clear_words(state.messages, parts.message_room)
        add_bit(state.messages, parts.message(0))
        for index in range(count):
            add_bit(state.messages, parts.message(codes[index]))

    def add_initial(self, local_state: Words, codes: Words, count: int) -> None:
        self.load(local_state, codes, count)
        key = copy_of(self.source.key, self.parts.code.words)
        holder = Antichain(key, self.store.no_messages, self.store.only_identity, self.no_views)
        self.initial.append(self.store.pack(holder, self.source))

    def covers(self, local_state: Words, codes: Words, count: int) -> bool:
        known = len(self.parts.messages)
        self.load(local_state, codes, count)
        orbit = self.successor_key(None)
        # A message that the search never met was never probed either.
        if len(self.parts.messages) > known:
            return False
        return self.store.covers(orbit.antichain, self.canonical_successor(orbit, None))
