"""On a FIFO network, fairness for each message that has a `Version` is fairness for each link."""

import pytest

from quorate import (
    Bool,
    Map,
    Message,
    Model,
    Network,
    Node,
    Party,
    Var,
    Version,
    action,
    check,
    eventually,
    receive,
    require,
    weak,
)
from quorate.data.errors import LoadError
from quorate.data.verdict import FairAction


def heartbeats(per, *, hears=True, **network):
    class Heartbeats(Model):
        Server = Node(2)
        Term = Version(4)
        Beat = Message(src=Server, dst=Server, term=Term)
        net = Network(Beat, capacity=2, **(network or {"order": "fifo"}))
        term = Var(Term, init=0)
        heard = Map(Server, Bool(), init=False)

        @action(a=Server, b=Server, fair="weak", fair_per=("a", "b"))
        def beat(self, a, b):
            require(a != b and not any(m.src == a for m in self.net.of(self.Beat)))
            self.net.send(self.Beat(src=a, dst=b, term=self.term))

        @receive(Beat, fair="weak", fair_per=per)
        def on_beat(self, m):
            self.heard[m.dst] = hears and m.term == self.term

        @eventually
        def all_hear(self):
            return all(self.heard.values())

    return Heartbeats()


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [False, True])
def test_no_link_is_starved(symmetry):
    result = check(heartbeats(("m",)), symmetry=symmetry)
    assert result.verdict.name == "holds"
    assert FairAction("on_beat", "weak", ("link of m",)) in result.properties["all_hear"].fairness
    assert check(heartbeats(()), symmetry=symmetry).verdict.name == "violated"


@pytest.mark.slow
@pytest.mark.parametrize("symmetry", [False, True])
def test_a_lasso_delivers_on_every_link(symmetry):
    trace = check(heartbeats(("m",), hears=False), symmetry=symmetry).verdict.trace
    assert sum(step.action == "on_beat" for step in trace.steps[trace.loop :]) >= 2


@pytest.mark.slow
def test_a_lasso_can_lose_a_message():
    trace = check(heartbeats(("m",), order="fifo", loss=True)).verdict.trace
    assert "lose_net" in [step.action for step in trace.steps[trace.loop :]]


def test_a_handler_for_two_networks_has_no_links():
    single = type(heartbeats(("m",)))

    class Doubled(single):
        backup = Network(single.Beat, order="fifo", capacity=1)

    with pytest.raises(LoadError, match="cannot apply separately to each Term"):
        check(Doubled())


class TwoNetworks(Model):
    client = Party()
    server = Party()
    Term = Version(2)
    Beat = Message(src=client, dst=server, term=Term)
    Write = Message(src=client, dst=server, term=Term)
    beats = Network(Beat, order="fifo", capacity=1)
    writes = Network(Write, order="fifo", capacity=1)
    term = Var(Term, init=0)
    is_written = Bool(init=False)

    @action(fair="weak")
    def beat(self):
        require(len(self.beats) == 0)
        self.beats.send(self.Beat(src=self.client, dst=self.server, term=self.term))

    @action(fair="weak")
    def write(self):
        require(len(self.writes) == 0)
        self.writes.send(self.Write(src=self.client, dst=self.server, term=self.term))

    @receive(Beat)
    def on_beat(self, m):
        pass

    @receive(Write)
    def on_write(self, m):
        self.is_written = True

    fairness = (weak(on_beat, on_write, per="m"),)

    @eventually
    def finishes(self):
        return self.is_written


@pytest.mark.slow
def test_two_networks_do_not_share_a_link():
    assert check(TwoNetworks()).verdict.name == "holds"


def test_a_bag_has_no_links():
    with pytest.raises(LoadError, match="cannot apply separately to each Term"):
        check(heartbeats(("m",), duplicates=False))
