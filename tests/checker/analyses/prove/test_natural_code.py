"""Proofs for any size of code that is written without the prover in mind."""

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Party,
    Set,
    action,
    invariant,
    prove,
    receive,
    require,
)

pytestmark = pytest.mark.slow


class Mutex(Model):
    nodes = Param(2)
    waits = Param(True)
    N = Node(nodes)
    level = Map(N, Int(0, 1), init=0)

    @action(i=N)
    def enter(self, i):
        for j in self.N:
            if self.waits and self.level[j] == 1:
                return
        self.level[i] = 1

    @invariant
    def exclusive(self):
        for i in self.N:
            mine = self.level[i]
            for j in self.N:
                if i == j:
                    continue
                if mine + self.level[j] == 2:
                    return False
        return True


class Call(Model):
    nodes = Param(2)
    waits = Param(True)
    N = Node(nodes)
    hub = Party()
    Ask = Message(src=hub, dst=N)
    Reply = Message(src=N, dst=hub)
    network = Network(Ask | Reply, order="fifo", capacity=1)
    asked = Set(N, init=set())
    served = Set(N, init=set())

    @action(n=N)
    def ask(self, n):
        require(n not in self.asked)
        self.asked.add(n)
        self.network.send(self.Ask(self.hub, n))

    @receive(Ask)
    def serve(self, m):
        if self.waits:
            self.served.add(m.dst)
        self.network.send(self.Reply(m.dst, self.hub))

    @invariant
    def replies_follow_service(self):
        return all(m.src in self.served for m in self.network.of(self.Reply))


class Quorums(Model):
    nodes = Param(3)
    waits = Param(True)
    N = Node(nodes)
    yes = Set(N, init=set())
    no = Map(N, Bool(), init=False)
    committed = Bool(init=False)
    aborted = Bool(init=False)

    @action(n=N)
    def agree(self, n):
        require(not (self.waits and self.no[n]))
        self.yes.add(n)
        if 2 * len(self.yes) > self.nodes:
            self.committed = True

    @action(n=N)
    def refuse(self, n):
        require(n not in self.yes)
        self.no[n] = True
        if 2 * sum(self.no[k] for k in self.N) >= self.nodes:
            self.aborted = True

    @invariant
    def one_outcome(self):
        return not (self.committed and self.aborted)


@pytest.mark.never_sampled
@pytest.mark.parametrize("model", [Mutex, Call, Quorums])
@pytest.mark.parametrize(("waits", "verdict"), [(True, "proved"), (False, "violated")])
def test_the_correct_model_is_proved_and_the_broken_one_is_not(model, waits, verdict):
    assert (
        prove(model(waits=waits), unbounded=["nodes"], lemma_time=20, workers=1, generalize=False).verdict.name
        == verdict
    )
