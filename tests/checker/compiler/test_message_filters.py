"""Code that selects messages of one type from a network, as models in the style of TLA+ do."""

import pytest

from quorate import Int, Message, Model, Network, action, check, invariant
from quorate.compiler.compile import compile_model
from quorate.compiler.ir import Fold
from quorate.compiler.ir_walk import walk_ir


class Sent(Model):
    """Every subset of five messages. The two types have the same fields, so only the tag tells them apart."""

    Ask = Message(number=Int(0, 1))
    Vote = Message(number=Int(0, 2))
    msgs = Network(Ask, Vote)

    @action(number=Int(0, 1))
    def ask(self, number):
        self.msgs.send(self.Ask(number=number))

    @action(number=Int(0, 2))
    def vote(self, number):
        self.msgs.send(self.Vote(number=number))

    def votes(self):
        return {m for m in self.msgs if isinstance(m, self.Vote) and m.number > 0}

    @invariant
    def only_votes_are_members(self):
        votes = self.votes()
        return all((m in votes) == (isinstance(m, self.Vote) and m.number > 0) for m in self.msgs)

    @invariant
    def every_vote_is_selected(self):
        return len(self.votes()) == (self.Vote(number=1) in self.msgs) + (self.Vote(number=2) in self.msgs)


@pytest.mark.slow
def test_a_selection_has_exactly_the_messages_of_its_type():
    result = check(Sent, audit=True)
    # Both invariants are true of every set of messages, so the search confirms what z3 finds.
    assert (result.verdict.name, result.states.distinct) == ("vacuous", 2**5)


def test_a_message_is_looked_up_without_a_loop_over_the_selection():
    """z3 unrolls such a loop once per possible message, which took minutes for a small protocol."""
    condition = compile_model(Sent()).properties[0].condition
    assert "sum" not in {node.kind for node in walk_ir(condition) if isinstance(node, Fold)}
