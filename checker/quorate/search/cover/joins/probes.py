"""The steps of a view that receive one message. The model's code runs once for each such pair."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, reinterpret, words_from, words_of
from quorate.codegen.native.tables import LOW_HALF, WordTable
from quorate.search.cover.engine.model_code import (
    ACTION,
    COVERAGE,
    DISCARD,
    FAILED,
    LENGTH,
    OUTCOME,
    PRUNED,
    SITE,
    SUCCESSOR,
)
from quorate.search.cover.engine.parts import StateParts
from quorate.search.cover.joins.mail import CLEAR, QUEUE, Mail, MailIndex, MailSet, mail_at
from quorate.search.cover.joins.view_graph import ViewGraph, ViewNode


@dataclass
class LinkEffect:
    """The messages that an action sends or discards in some step, in order. Each of the `changes` may have the flag
    DISCARD. The coverage words of its sends follow these `count` words.

    `is_tried` and `is_taken` record whether such a step was possible, and had room in the queues."""

    action: Small
    changes: Words
    count: Small
    clears: bool
    never_fits: bool = False
    is_tried: bool = False
    is_taken: bool = False

    def exceeds_a_queue(self) -> bool:
        """Return True if the step sends more on one link than even an empty queue holds."""
        for last in range(self.count):
            mail = mail_at(self.changes, last)
            length = 0
            for index in range(last + 1):
                other = mail_at(self.changes, index)
                if other.link == mail.link:
                    length = (length + 1) * (other.rule.form == QUEUE)
            if length > mail.rule.capacity:
                return True
        return False


@dataclass
class JoinStep:
    """A step to the view `target`, which is None if the step fails. `is_linked` is true once that edge is known."""

    target: ViewNode | None
    effect: LinkEffect
    following: JoinStep | None
    is_linked: bool = False


@dataclass
class Probe:
    """The steps of a view for a message, and what `dead_messages.py` knows of the message there."""

    node: ViewNode
    mail: Mail
    replies: MailSet
    first_step: JoinStep | None
    is_live: bool
    is_tracked: bool = False
    is_relied_on: bool = False


def known_probe(node: ViewNode, mail: Mail) -> Probe | None:
    probe: Probe | None = reinterpret(node.slots[node.position_of(mail.number)] & LOW_HALF)
    return probe


@dataclass
class Prober:
    """The memoized steps of a model. `pruned` counts by site the steps that a bound has ended."""

    parts: StateParts
    graph: ViewGraph
    index: MailIndex
    pruned: list[int]
    effects: list[LinkEffect] = field(default_factory=list)
    effect_table: WordTable[LinkEffect] = field(default_factory=WordTable)
    description: list[int] = field(default_factory=list)
    replies: list[int] = field(default_factory=list)

    def probe(self, node: ViewNode, mail: Mail) -> Probe:
        probe = known_probe(node, mail)
        if probe is None:
            return self._new_probe(node, mail)
        return probe

    def _new_probe(self, node: ViewNode, mail: Mail) -> Probe:
        code = self.parts.code
        end = code.list_steps(node.view.bits, node.view.actor.number, mail.code)
        first_step: JoinStep | None = None
        has_effect = False
        position = 0
        while position < end:
            record = words_from(code.output, position)
            position += record[LENGTH]
            if record[OUTCOME] == PRUNED:
                self.pruned[record[SITE]] += 1
                continue
            step = JoinStep(None, self._effect(record), first_step)
            if record[OUTCOME] != FAILED:
                successor = words_from(record, SUCCESSOR)
                self.parts.reset_dead_fields(node.view.actor, successor)
                step.target = self.graph.node(node.view.actor, successor)
            has_effect = has_effect or step.target is not node or step.effect.clears
            first_step = step
        # Dropping a message that blocks a reliable queue would invent runs.
        blocks = mail.rule.is_reliable and first_step is None
        probe = Probe(node, mail, self.parts.tally_set(self.replies), first_step, has_effect or blocks)
        node.add_probe(mail.number, reinterpret(probe))
        return probe

    def _effect(self, record: Words) -> LinkEffect:
        description = self.description
        description.clear()
        description.append(record[ACTION])
        clears = False
        count = 0
        for position in range(SUCCESSOR + self.parts.code.words, record[LENGTH]):
            if record[position] & COVERAGE:
                description.append(record[position] ^ COVERAGE)
                continue
            flag = record[position] & DISCARD
            mail = self.index.of(record[position] ^ flag)
            reference: int = reinterpret(mail)
            description.append(reference | flag)
            count += 1
            clears = clears or mail.rule.form == CLEAR
            if not flag:
                self.replies.append(reference)
        item = self.effect_table.item(words_of(description), len(description))
        if item.value is None:
            item.value = LinkEffect(record[ACTION], words_from(item.key(), 1), count, clears)
            item.value.never_fits = item.value.exceeds_a_queue()
            self.effects.append(item.value)
        return item.value
