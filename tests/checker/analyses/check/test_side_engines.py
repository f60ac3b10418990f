"""Each engine of `strategy="auto"` decides a tiny model in the first tier. `conformance/` has the thorough tests."""

import pytest

from quorate import Bound, Int, Message, Model, Network, Node, action, check, invariant, receive, require, within
from quorate.analyses.check.auto import joins, policy
from quorate.analyses.check.auto.work import SECOND, SearchMeter
from quorate.data.errors import Exit

pytestmark = pytest.mark.never_demoted


@pytest.fixture
def check_with(monkeypatch):
    """A check in which one side engine gets all the turns, and gets them before the exact search ends."""
    read = SearchMeter.read

    def read_one_more_second(meter):
        meter.total += SECOND
        return read(meter)

    def run(method, model):
        monkeypatch.setattr(policy, "HEAD_START", 0)
        monkeypatch.setattr(policy, "SHARES", {name: 30 * (name == method) for name in policy.SHARES})
        monkeypatch.setattr(joins, "EARLY_WORK", 0)
        monkeypatch.setattr(SearchMeter, "read", read_one_more_second)
        result = check(model, strategy="auto", z3_time=None, threads=1)
        assert [item.method for item in result.properties] == [method]
        return result

    return run


class Link(Model):
    """The numbers from 1 to `top` are sent in order, and arrive in order."""

    top = Bound(3, minimum=1)
    Sender = Node(1)
    Receiver = Node(1)
    Put = Message(src=Sender, dst=Receiver, number=Int(0, top))
    net = Network(Put, order="fifo", capacity=2, when_full="prune")
    sent = Int(0, top, init=0)
    got = Int(0, top, init=0)

    @action(a=Sender, b=Receiver)
    def put(self, a, b):
        within(self.sent < self.top)
        self.sent += 1
        self.net.send(self.Put(src=a, dst=b, number=self.sent))

    @receive(Put)
    def on_put(self, m):
        self.got = m.number


def test_the_default_network_proves_an_invariant_without_a_guard_that_reads_the_queue(check_with):
    class Waits(Link):
        def put(self, a, b):
            require(not self.net)
            super().put(a, b)

        @invariant
        def nothing_is_invented(self):
            return self.got <= self.sent

    assert check_with("covering on the default network", Waits).exit_code == Exit.HOLDS


def test_joins_prove_an_invariant_that_needs_the_order_of_the_queue(check_with):
    class Counts(Link):
        def on_put(self, m):
            assert m.number == self.got + 1
            self.got += 1

        @invariant
        def nothing_is_invented(self):
            return self.got <= self.sent

    assert check_with("joins", Counts).exit_code == Exit.HOLDS


def test_a_violation_at_a_smaller_size_is_replayed_at_the_declared_one(check_with):
    class Delivers(Link):
        @invariant
        def nothing_arrives(self):
            return self.got == 0

    trace = check_with("a search of a smaller size", Delivers).trace
    assert [step.action for step in trace.steps[1:]] == ["put", "on_put"]
    assert trace.parameters == {"top": 3}
