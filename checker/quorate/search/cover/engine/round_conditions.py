"""The side conditions of rounds that the IR does not show. They are confirmed by probing the local states of a search.

`rounds.py` defines ranks, rounds and frozen actors. A *probe* lists the steps of one actor in one of its states, for
one message. An *orbit* is a set of symmetric messages.

`round_plan.py` ensures that two actors' steps depend on each other only through messages. Sorting a run by round keeps
each actor's steps in order, since no step lowers a rank. It keeps each send before its receipts, given this rule:

    An actor that acts on a message ends with at least the rank of the round in which the message was sent.

By induction on a run, its sorted prefix is covered, so the local state and the message of its next step were probed.
A frozen actor was last active in one of the probed states, so the same probes show which of its cells matter.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, copy_into, set_bits, words_from, words_of
from quorate.codegen.native.tables import EQUAL, WordTable, compare_words
from quorate.search.cover.engine.model_code import ACTION, LENGTH, OUTCOME, PRUNED, SITE, SUCCESSOR, TAKEN
from quorate.search.cover.engine.moves import LocalState, MoveFinder
from quorate.search.cover.engine.parts import StateParts
from quorate.search.cover.engine.rounds import ACTS_IN_OLD_ROUND, MAY_STOP_UNSEEN, ActorRank, RoundOrder

ACTS, IS_IDLE = 0, 3
"""The kinds of a TAKEN step: it changes the state or sends, or does neither. PRUNED and FAILED are the other kinds."""


@dataclass
class RankedReceipt:
    """The lowest `rank` that an actor has after it receives a message of an orbit, in one `kind` of step.

    If the message is ever sent in a higher round, sorted runs lack that step.
    """

    orbit: Small
    kind: Small
    action: Small
    site: Small
    rank: int


@dataclass
class RoundConditions:
    """`keep_cells(cells)` restarts the search without resetting the cells of a bitmask. `reset`, `question`,
    the lists of steps and their coverage `real_bits` are scratch space."""

    parts: StateParts
    moves: MoveFinder
    rounds: RoundOrder
    reset: Words
    keep_cells: Callable[[int], None]
    receipts: list[RankedReceipt] = field(default_factory=list)
    receipt_table: WordTable[RankedReceipt] = field(default_factory=WordTable)
    real_steps: list[int] = field(default_factory=list)
    real_bits: Words = field(default_factory=lambda: Words([0]))
    reset_steps: list[int] = field(default_factory=list)
    question: Words = field(default_factory=lambda: Words([0, 0]))
    needed_cells: int = 0

    def confirm_resets(self) -> None:
        """Probe the new local states and messages, and record their `receipts`. Restart the search if a reset cell
        matters. Otherwise every stored state is reachable, apart from the reset cells."""
        if not self.rounds.ranks:
            return
        for local in self.moves.distinct_local_states():
            actor = local.view.actor
            rank = self.rounds.ranks[actor.number]
            may_freeze = rank.is_ordered and rank.of(local.bits) < rank.highest
            if may_freeze and not self.rounds.is_frozen(actor.number, local.bits):
                for word in range(local.ranked // 64, self.parts.message_words):
                    for bit in set_bits(actor.inbox[word]):
                        if 64 * word + bit >= local.ranked:
                            self._probe(local, rank, 64 * word + bit)
            local.ranked = len(self.parts.messages)
        if self.needed_cells:
            self.keep_cells(self.needed_cells)

    def confirm_order(self, is_complete: bool) -> None:
        """Give up rounds if sorted runs lack a step that matters. Only a complete search shows that a step which
        changes nothing matters: it may be the only one to fail, to fire its action, or to be pruned at its site."""
        self.confirm_resets()
        for receipt in self.receipts:
            if self.parts.messages[receipt.orbit].last_round > receipt.rank:
                if receipt.kind == ACTS:
                    self.rounds.give_up(ACTS_IN_OLD_ROUND, receipt.action)
                elif is_complete and not self._is_counted(receipt.kind, receipt.action, receipt.site):
                    self.rounds.give_up(MAY_STOP_UNSEEN, receipt.action)

    def _is_counted(self, kind: int, action: int, site: int) -> bool:
        """Return True if the search has already pruned at this site, or fired this idle step's action."""
        if kind == PRUNED:
            return self.moves.pruned[site] > 0
        return kind == IS_IDLE and self.moves.fired[action] > 0

    # -- probes

    def _probe(self, local: LocalState, rank: ActorRank, message: int) -> None:
        code = self.parts.code
        end = self._list_raising_steps(local, local.bits, message, self.real_steps)
        outcomes = self.moves.outcomes
        self.real_bits = outcomes.pop()
        outcomes.add(outcomes.before_freezing, self.real_bits)
        acts = False
        position = 0
        while position < end:
            record = words_from(code.output, position)
            position += record[LENGTH]
            acts |= self._note_receipt(local, rank, message, record) == ACTS
        if not acts:
            outcomes.add(outcomes.skipped, self.real_bits)
        unneeded = ~self.needed_cells
        if not self._may_reset(local, message, unneeded):
            culprits = 0
            for cell in range(len(rank.resets)):
                if unneeded >> cell & 1 and not self._may_reset(local, message, 1 << cell):
                    culprits |= 1 << cell
            # Perhaps only several cells together make the difference.
            self.needed_cells |= culprits
            if not self._may_reset(local, message, ~self.needed_cells):
                self.needed_cells |= unneeded

    def _may_reset(self, local: LocalState, message: int, cells: int) -> bool:
        """Return True if resetting some cells keeps the `real_steps`."""
        words = self.parts.code.words
        masks = self.rounds.ranks[local.view.actor.number].resets
        copy_into(self.reset, local.bits, words)
        for cell in range(len(masks)):
            if cells >> cell & 1:
                for word in range(words):
                    self.reset[word] &= ~masks[cell][word]
        if compare_words(self.reset, local.bits, words) == EQUAL:
            return True
        self._list_raising_steps(local, self.reset, message, self.reset_steps)
        outcomes = self.moves.outcomes
        outcomes.add_difference(outcomes.reset_dependent, self.real_bits, outcomes.pop())
        count = len(self.real_steps)
        if count != len(self.reset_steps):
            return False
        return compare_words(words_of(self.real_steps), words_of(self.reset_steps), count) == EQUAL

    def _list_raising_steps(self, local: LocalState, state: Words, message: int, steps: list[int]) -> int:
        """Copy to `steps` the records of the steps that raise the actor's rank. Return the length of all records."""
        code = self.parts.code
        actor = local.view.actor
        rank = self.rounds.ranks[actor.number]
        end = code.list_steps(state, actor.number, self.parts.messages[message].code)
        steps.clear()
        position = 0
        while position < end:
            record = words_from(code.output, position)
            position += record[LENGTH]
            if record[OUTCOME] == TAKEN:
                successor = words_from(record, SUCCESSOR)
                self.parts.reset_dead_fields(actor, successor)
                if rank.of(successor) > rank.of(state):
                    for index in range(record[LENGTH]):
                        steps.append(record[index])
        return end

    def _note_receipt(self, local: LocalState, rank: ActorRank, message: int, record: Words) -> int:
        """Add a step to the `receipts`, and return its kind."""
        words = self.parts.code.words
        kind = record[OUTCOME]
        site = 0
        after = local.bits
        if kind != TAKEN:
            site = record[SITE]
        else:
            after = words_from(record, SUCCESSOR)
            kind = ACTS
            if record[LENGTH] == SUCCESSOR + words and compare_words(after, local.bits, words) == EQUAL:
                kind = IS_IDLE
        if self._is_counted(kind, record[ACTION], site):
            return kind
        orbit = self.parts.messages[message].orbit
        self.question[0] = orbit << 32 | record[ACTION]
        self.question[1] = site << 32 | kind
        item = self.receipt_table.item(self.question, 2)
        if item.value is None:
            item.value = RankedReceipt(orbit, kind, record[ACTION], site, rank.of(after))
            self.receipts.append(item.value)
        elif rank.of(after) < item.value.rank:
            item.value.rank = rank.of(after)
        return kind
