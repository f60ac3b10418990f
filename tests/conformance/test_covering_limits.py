"""Models that once made the covering search crash, overrun a limit, or lose a finding."""

import itertools

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Record,
    Set,
    action,
    check,
    init,
    invariant,
    receive,
    require,
)
from quorate.data.errors import Exit, UsageError


class UnnumberedImages(Model):
    """Undoing the permutations of its path meets tally values that the search never numbered."""

    Peer = Node(3)
    Local = Record(on=Bool(), marks=Set(Int(0, 69)), chosen=Option(Peer), heard=Map(Peer, Int(-1, 1)))
    Hello = Message(src=Peer, dst=Peer)
    nodes = Map(Peer, Local, init=Local(on=False, marks=set(), chosen=None, heard=0))
    net = Network(Hello)
    bad = Bool(init=False)

    @action(p=Peer, q=Peer)
    def greet(self, p, q):
        require(not self.nodes[p].on)
        self.nodes[p].on = True
        self.nodes[p].marks = {68}
        self.nodes[p].chosen = q
        self.net.send(self.Hello(src=p, dst=q))

    @receive(Hello)
    def hear(self, m):
        node = self.nodes[m.dst]
        require(node.on and 68 in node.marks)
        node.heard[m.src] = -1
        if sum(node.heard.values()) == -3:
            self.bad = True

    @invariant
    def fine(self):
        return not self.bad


class HugeTally(Model):
    seen = Set(Int(0, 39), init=set())
    bad = Bool(init=False)

    @action(value=Int(0, 39))
    def add(self, value):
        self.seen.add(value)

    @action
    def fail(self):
        require(len(self.seen) == 1)
        self.bad = True

    @invariant
    def fine(self):
        return not self.bad


class FalseThenRaises(Model):
    x = Int(0, 2, init=0)

    @action
    def count(self):
        require(self.x < 2)
        self.x += 1

    @invariant
    def small(self):
        return 4 // (2 - self.x) < 3


class CostlySteps(Model):
    x = Int(0, 5000, init=0)

    @action(a=Int(0, 99), b=Int(0, 99), c=Int(0, 49))
    def count(self, a, b, c):
        require((a * 10000 + b * 100 + c + self.x) % 1000003 == self.x and self.x < 5000)
        self.x += 1

    @invariant
    def fine(self):
        return self.x * self.x != 5


class Late(Model):
    Note = Message(value=Bool())
    net = Network(Note, duplicates=False, capacity=2, late=1)

    @receive(Note)
    def hear(self, m):
        assert m.value


@pytest.mark.parametrize("model", [UnnumberedImages, HugeTally])
def test_the_counterexample_is_as_long_as_that_of_the_exact_search(model):
    assert len(check(model, strategy="cover").verdict.trace) == len(check(model, strategy="exact").verdict.trace)


def test_a_later_error_of_an_invariant_does_not_replace_its_violation():
    result = check(FalseThenRaises, strategy="cover", keep_going=True)
    assert [item.verdict.name for item in result.properties] == ["violated"]


def test_the_first_polls_do_not_wait_for_thousands_of_costly_steps():
    polls = itertools.count()
    result = check(CostlySteps, strategy="cover", symmetry=False, interrupted=lambda: next(polls) > 8)
    assert result.verdict.cause == "interrupted"
    assert 0 < result.covering.stored < 500


def test_late_is_refused_since_covering_cannot_warn_of_stuck_messages():
    with pytest.raises(UsageError, match="does not support late="):
        check(Late, strategy="cover")


class ManyStarts(Model):
    Data = Message(seq=Int(0, 9))
    net = Network(Data)
    a = Int(0, 299, init=...)
    b = Int(0, 299, init=...)

    @init(a=Int(0, 299), b=Int(0, 299))
    def start(self, a, b):
        self.a, self.b = a, b

    @action
    def send(self):
        self.net.send(self.Data(seq=self.a % 10))

    @invariant
    def small(self):
        return self.a + self.b < 600


@pytest.mark.slow
@pytest.mark.parametrize("strategy", ["exact", "auto", "cover"])
def test_the_memory_limit_holds_for_initial_states(strategy):
    result = check(ManyStarts, strategy=strategy, max_memory=5_000_000, z3_time=None)
    assert (result.exit_code, result.verdict.cause) == (Exit.INCONCLUSIVE, "memory")
    assert result.states.generated < 300 * 300 // 2


class FalseAndFailing(Model):
    Write = Message(value=Int(0, 17))
    net = Network(Write)
    log = Set(Int(0, 17), init={0})

    @action(value=Int(0, 17))
    def write(self, value):
        self.net.send(self.Write(value=value))

    @receive(Write)
    def store(self, m):
        self.log = {m.value}

    @action
    def close(self):
        self.log = set()

    @invariant
    def is_valid(self):
        return max(self.log) < 17


@pytest.mark.slow
def test_an_invariant_that_is_false_and_also_fails_is_reported_as_by_the_exact_search():
    exact, cover = (check(FalseAndFailing, strategy=strategy, keep_going=True) for strategy in ("exact", "cover"))
    assert exact.trace.fault is not None
    assert (cover.exit_code, cover.trace.fault) == (exact.exit_code, exact.trace.fault)
