"""Where a run can come to rest if its messages may be lost.

Such a run can lose every message, so only the local state matters. It must still satisfy each *duty*: a fairness group,
together with the message that its steps receive. A duty is due if it needs no message, or if its message is sent again
and again. The run can discharge a duty, and stay where it is, only with a step that merely sends.

A message is *fatal* if it has a duty whose steps all leave the local state, are pruned, or send a fatal message. A run
can rest exactly if `NO_MESSAGE` is not fatal. Weak and strong fairness do not differ. Losses enable a send again, and
a handler of a fatal message refuses it only while another fatal message is present.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words
from quorate.codegen.native.tables import WordTable, add_bit, has_bit
from quorate.search.cover.convergence.local_graph import LocalGraph, LocalNode, is_send
from quorate.search.cover.engine.moves import LocalStep, MoveEffect
from quorate.search.cover.engine.parts import NO_MESSAGE


@dataclass
class FairDuty:
    discharged_in: int = 0
    """The last round in which one of its steps sent no fatal message."""


@dataclass
class FairLossRule:
    """`resent` has the messages that fair steps may send forever at a node, and `sends` has those steps."""

    graph: LocalGraph
    resent: Words
    fatal: Words
    sends: list[LocalStep] = field(default_factory=list)
    duties: WordTable[FairDuty] = field(default_factory=WordTable)
    duty_key: Words = field(default_factory=lambda: Words([0, 0]))
    round: int = 0

    def resting_nodes(self, nodes: list[LocalNode]) -> list[LocalNode]:
        resting: list[LocalNode] = []
        for node in nodes:
            if self._can_rest(node):
                resting.append(node)
        return resting

    def _can_rest(self, node: LocalNode) -> bool:
        words = self.graph.parts.message_words
        clear_words(self.resent, words)
        add_bit(self.resent, NO_MESSAGE)
        has_grown = True
        while has_grown:
            has_grown = self._collect_sends(node)
        clear_words(self.fatal, words)
        while not has_bit(self.fatal, NO_MESSAGE):
            if not self._add_fatal_messages(node):
                return True
        return False

    def _collect_sends(self, node: LocalNode) -> bool:
        """List the fair sends that `resent` enables, and add their messages to it. Return True if it has grown."""
        has_grown = False
        self.sends.clear()
        for actor in node.actors:
            self.graph.parts.code.spend(1 + len(actor.steps) // 64)
            for step in actor.steps:
                if not has_bit(self.resent, step.message) or not self.graph.is_fair[step.action]:
                    continue
                assert step.effect is not None
                if is_send(actor, step.effect) and _sends_another(step.effect, step.message):
                    self.sends.append(step)
                    has_grown = has_grown or step.effect.sends_beyond(self.resent)
                    step.effect.change_messages(self.resent)
        return has_grown

    def _add_fatal_messages(self, node: LocalNode) -> bool:
        """Make the message of each duty fatal that cannot be discharged. Return True if there is a new one."""
        self.round += 1
        for step in self.sends:
            assert step.effect is not None
            if not step.effect.sends_any(self.fatal):
                self._duty_of(step).discharged_in = self.round
        has_grown = False
        for step in self.sends:
            has_grown = self._enforce_duty_of(step) or has_grown
        for edge in node.edges:
            if has_bit(self.resent, edge.step.message) and self.graph.is_fair[edge.step.action]:
                has_grown = self._enforce_duty_of(edge.step) or has_grown
        return has_grown

    def _enforce_duty_of(self, step: LocalStep) -> bool:
        if has_bit(self.fatal, step.message) or self._duty_of(step).discharged_in == self.round:
            return False
        add_bit(self.fatal, step.message)
        return True

    def _duty_of(self, step: LocalStep) -> FairDuty:
        self.duty_key[0] = step.message
        self.duty_key[1] = step.group
        item = self.duties.item(self.duty_key, 2)
        if item.value is None:
            item.value = FairDuty()
        return item.value


def _sends_another(effect: MoveEffect, received: int) -> bool:
    """Return False for a step that sends only the message that it receives. That step never changes the state."""
    index = 0
    while index < effect.change_count and effect.changes[index] == received:
        index += 1
    return index < effect.change_count
