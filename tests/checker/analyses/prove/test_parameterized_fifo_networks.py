"""Parameterized proofs about FIFO networks."""

import pytest

import quorate
from quorate import Bool, Int, Map, Message, Model, Network, Node, Param, action, invariant, receive, require, within
from quorate.data.verdict import HoldsWithinBounds, Proved, Violated


class Counter(Model):
    """A clock sends its time to all who listen, in order. It never goes back for anybody."""

    listeners = Param(2, minimum=1)
    latest = Param(2, minimum=1)

    Listener = Node(listeners)
    Clock = Node(1)
    Time = Int(0, latest)
    Tick = Message(src=Clock, dst=Listener, time=Time)

    time = Int(0, latest, init=0)
    told = Map(Listener, Time, init=0)
    network = Network(Tick, order="fifo", capacity=3)

    @action(c=Clock, n=Listener)
    def tick(self, c, n):
        within(self.time < self.latest)
        self.time += 1
        self.network.send(self.Tick(src=c, dst=n, time=self.time))

    @receive(Tick)
    def hear(self, m):
        self.told[m.dst] = m.time

    @invariant
    def nobody_is_ahead(self):
        return all(self.told[n] <= self.time for n in self.Listener)


class Hurried(Counter):
    """Says the time before it has come."""

    def tick(self, c, n):
        within(self.time < self.latest)
        self.network.send(self.Tick(src=c, dst=n, time=self.time + 1))


@pytest.mark.slow
def test_fifo_network_invariant_is_proved_for_any_size():
    result = quorate.prove(Counter, for_any=["listeners", "latest"], lemma_time=20, workers=1, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried) == (("listeners", "latest"), ())
    for listeners in (1, 2, 3, 4):
        assert isinstance(quorate.check(Counter(listeners=listeners), z3_time=0).verdict, HoldsWithinBounds)
    assert isinstance(quorate.check(Hurried, z3_time=0).verdict, Violated)
    assert not isinstance(
        quorate.prove(Hurried, for_any=["listeners", "latest"], workers=1, generalize=False).verdict, Proved
    )


class Turn(Model):
    """A token is handed on by messages."""

    clients = Param(2, minimum=1)

    Client = Node(clients)
    Token = Message(src=Client, dst=Client)
    has = Map(Client, Bool(), init=False)
    begun = Bool(init=False)
    network = Network(Token, order="fifo", capacity=2)

    @action(c=Client)
    def begin(self, c):
        require(not self.begun)
        self.begun = True
        self.has[c] = True

    @action(c=Client, d=Client)
    def hand_on(self, c, d):
        require(self.has[c])
        self.has[c] = False
        self.network.send(self.Token(src=c, dst=d))

    @receive(Token)
    def take(self, m):
        self.has[m.dst] = True

    @invariant
    def one_has_it(self):
        return sum(1 for c in self.Client if self.has[c]) <= 1


@pytest.mark.full
def test_token_uniqueness_over_fifo_network_is_proved():
    result = quorate.prove(Turn, for_any=["clients"], lemma_time=20, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried) == (("clients",), ())
