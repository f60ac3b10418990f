"""`Int()` has no range: a proof needs none, and a search refuses it with a cure."""

import pytest

from quorate import Int, Map, Model, Node, action, check, invariant, prove, require, simulate, step_invariant
from quorate.data.errors import DeclarationError, LoadError
from quorate.data.verdict import Proved


class Count(Model):
    """Nobody gets more than was sent, however much that is."""

    Client = Node(3)
    sent = Int(init=0)
    got = Map(Client, Int(), init=0)

    @action
    def send(self):
        self.sent += 1

    @action(c=Client)
    def get(self, c):
        require(self.got[c] < self.sent)
        self.got[c] += 1

    @invariant
    def no_more_than_sent(self):
        return all(self.got[c] <= self.sent for c in self.Client)

    @step_invariant
    def it_grows(old, new):  # noqa: N805
        return old.sent <= new.sent


class Wrong(Count):
    """An early client gets one that was not sent."""

    @action(c=Count.Client)
    def get(self, c):
        require(self.got[c] <= self.sent)
        self.got[c] += 1


@pytest.mark.slow
def test_a_proof_needs_no_range():
    assert isinstance(prove(Count).verdict, Proved)


@pytest.mark.slow
def test_what_is_wrong_is_not_proved():
    found = {one.name: one.verdict for one in prove(Wrong, max_time=2).properties}
    assert not isinstance(found["no_more_than_sent"], Proved)


def test_a_search_refuses_it_with_a_cure():
    with pytest.raises(LoadError) as refused:
        check(Count)
    [mistake] = refused.value.diagnostics
    assert mistake.code == "Q004"
    assert "Int(lo, hi)" in mistake.hint


def test_one_end_alone_is_a_mistake():
    with pytest.raises(DeclarationError) as refused:
        Int(3)
    assert refused.value.code == "Q004"


def test_random_walks_need_no_range_either():
    assert simulate(Count, max_time=0.2, seed=1).exit_code != 0
