"""One party with a name takes part as a node does: in messages, pictures, proofs and faults."""

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Party,
    Set,
    Var,
    action,
    check,
    invariant,
    prove,
    receive,
    require,
    rerun,
    with_faults,
)
from quorate.data.errors import ParameterError
from quorate.data.verdict import Holds, Proved, Violated
from quorate.execution.rerun_outcome import Still


class Shop(Model):
    """Two clients ask a shop, which serves one after the other."""

    Client = Node(2)
    shop = Party()
    Ask = Message(src=Client)
    Answer = Message(src=shop, dst=Client)
    network = Network(Ask | Answer, duplicates=False, capacity=2)
    asked = Set(Client, init=set())
    serves = Var(Client | None, init=None)
    done = Map(Client, Bool(), init=False)

    @action(c=Client)
    def ask(self, c):
        require(c not in self.asked)
        self.asked.add(c)
        self.network.send(self.Ask(src=c))

    @receive(Ask)
    def begin(self, m):
        require(self.serves is None)
        self.serves = m.src

    @action
    def answer(self):
        require(self.serves is not None)
        self.network.send(self.Answer(src=self.shop, dst=self.serves))
        self.serves = None

    @receive(Answer)
    def get(self, m):
        assert m.src == self.shop
        self.done[m.dst] = True

    @invariant
    def only_who_asked(self):
        return all(c in self.asked for c in self.Client if self.done[c])


class Closed(Shop):
    """Somebody is served."""

    @invariant
    def nobody_is_served(self):
        return not any(self.done.values())


def test_its_states_are_counted_by_hand():
    # a client has not asked, has a question or an answer on its way, is served or done; two are not served at once
    result = check(Shop)
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == 5 * 5 - 1


def test_it_has_a_lane_and_takes_the_steps_of_nobody_else():
    verdict = check(Closed).verdict
    assert isinstance(verdict, Violated)
    trace = verdict.trace
    assert trace.lanes == ("c1", "c2", "shop")
    assert [(step.action, step.node) for step in trace.steps[1:]] == [
        ("ask", "c1"),
        ("begin", "shop"),
        ("answer", "shop"),
        ("get", "c1"),
    ]
    assert trace.steps[3].sent == ({"tag": "Answer", "value": {"src": "shop", "dst": "c1"}},)
    assert isinstance(rerun(Closed(), trace).outcome, Still)


class Answering(Shop):
    """The shop alone answers."""

    @invariant
    def only_the_shop_answers(self):
        return all(m.src == self.shop for m in self.network.of(self.Answer))


def test_it_is_proved():
    found = {one.name: one.verdict for one in prove(Answering).properties}
    assert isinstance(found["only_the_shop_answers"], Proved)


class Fair(Shop):
    """The shop is called by a name of two words, and holds the key at first."""

    shop = Party(called="corner shop")
    key = Var(shop | None, init=shop)

    @action
    def lose_key(self):
        self.key = None

    @invariant
    def has_key(self):
        return self.key == self.shop


def test_it_may_be_called_otherwise_and_be_a_value():
    trace = check(Fair).verdict.trace
    assert trace.lanes == ("c1", "c2", "corner shop")
    assert trace.steps[0].state["key"] == "corner shop"
    assert trace.steps[1].node == "corner shop"


def test_some_are_parted_from_it():
    parted = with_faults(Closed, partition=1)
    trace = check(parted, properties=["nobody_is_served"]).verdict.trace
    assert len(trace.steps) == 5
    model = parted()
    [start] = model.initial_states()
    asked = next(step.state for step in model.successors(start) if step.action == "ask")
    away = [step.state for step in model.successors(asked) if step.action == "partition"]
    begun = [any(step.action == "begin" for step in model.successors(state)) for state in away]
    assert sorted(begun) == [False, True]


def test_its_crash_is_refused_with_a_cure():
    with pytest.raises(ParameterError) as refused:
        with_faults(Shop, crash={"shop": 1})
    assert "Node(1)" in refused.value.hint


class Service(Model):
    """Clients ask servers over connections that keep their order, and each asks twice."""

    Client = Node(2)
    Server = Node(2, prefix="server ")
    Ask = Message(src=Client, dst=Server, n=Int(0, 1))
    Answer = Message(src=Server, dst=Client, n=Int(0, 1))
    links = Network(Ask, Answer, order="fifo", capacity=2)
    asked = Map(Client, Int(0, 2), init=0)
    heard = Map(Client, Int(0, 2), init=0)

    @action(c=Client, s=Server)
    def ask(self, c, s):
        require(self.asked[c] < 2)
        self.links.send(self.Ask(src=c, dst=s, n=self.asked[c]))
        self.asked[c] += 1

    @receive(Ask)
    def serve(self, m):
        self.links.send(self.Answer(src=m.dst, dst=m.src, n=m.n))

    @receive(Answer)
    def hear(self, m):
        self.heard[m.dst] += 1

    @invariant
    def no_more_than_asked(self):
        return all(self.heard[c] <= self.asked[c] for c in self.Client)


class InOrder(Service):
    """Answers come in the order of the questions: so they do from one server."""

    def hear(self, m):
        assert m.n == self.heard[m.dst]
        super().hear(m)


@pytest.mark.parametrize("symmetry", [True, False])
def test_links_between_nodes_of_different_types_keep_the_order(symmetry):
    result = check(InOrder(Server=1), symmetry=symmetry)
    assert isinstance(result.verdict, Holds)
    # of a client's two questions each is not asked, on its way, answered or heard of, and the second is no further than
    # the first; the clients have nothing to do with each other
    assert result.states.distinct == 10**2
    # two servers overtake each other
    assert isinstance(check(InOrder, symmetry=symmetry).verdict, Violated)


@pytest.mark.slow
def test_all_engines_have_the_same_states_of_such_links():
    model = Service()
    seen, todo = set(model.initial_states()), model.initial_states()
    while todo:
        new = {step.state for step in model.successors(todo.pop())} - seen
        seen |= new
        todo += new
    assert check(Service).states.distinct == check(Service, symmetry=False).states.distinct == len(seen)
    assert [*next(iter(seen)).to_data()["links"]["#map"][0][0]] == ["src", "dst"]


class Registry(Model):
    """Three parties, and each step says whose it is."""

    provider = Party()
    registry = Party()
    consumer = Party()
    registered = Bool(init=False)
    known = Bool(init=False)

    @action(p=provider)
    def register(self, p):
        self.registered = True

    @action(c=consumer)
    def ask(self, c):
        require(self.registered)
        self.known = True

    @action
    def restart(self):
        self.registered = False

    @invariant
    def nobody_is_known(self):
        return not self.known


def test_of_several_an_argument_says_whose_step_it_is():
    trace = check(Registry).verdict.trace
    assert trace.lanes == ("provider", "registry", "consumer")
    assert [step.node for step in trace.steps] == [None, "provider", "consumer"]
