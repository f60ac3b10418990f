"""Tests for the unbounded `Int()`, which proofs accept and explicit-state search rejects with a hint."""

import pytest

from quorate import Int, Map, Model, Node, action, check, invariant, prove, require, simulate, step_invariant
from quorate.data.errors import DeclarationError, Exit, LoadError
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
def test_prove_accepts_unbounded_integers():
    assert isinstance(prove(Count, generalize=False).verdict, Proved)


@pytest.mark.slow
@pytest.mark.never_sampled
def test_false_invariant_over_unbounded_integers_is_not_proved():
    verdicts = {prop.name: prop.verdict for prop in prove(Wrong, max_time=2, generalize=False).properties}
    assert not isinstance(verdicts["no_more_than_sent"], Proved)


def test_check_rejects_unbounded_integers_with_a_hint():
    with pytest.raises(LoadError) as refused:
        check(Count)
    [diagnostic] = refused.value.diagnostics
    assert diagnostic.code == "Q004"
    assert "Int(0, 4" in diagnostic.hint


def test_int_with_a_single_bound_is_rejected():
    with pytest.raises(DeclarationError) as refused:
        Int(3)
    assert refused.value.code == "Q004"


def test_simulate_accepts_unbounded_integers():
    assert simulate(Count, max_time=0.2, seed=1).exit_code == Exit.INCONCLUSIVE
