"""Tests for `Party`, a named singleton actor, in messages, sequence diagrams, proofs and fault injection."""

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


def test_party_model_state_count_matches_hand_count():
    # A client is idle, has a request or reply in transit, is being served, or is done. Only one is served at a time.
    result = check(Shop)
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == 5 * 5 - 1


def test_party_has_a_lane_and_owns_the_steps_that_belong_to_no_node():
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


def test_invariant_about_a_party_is_proved():
    verdicts = {prop.name: prop.verdict for prop in prove(Answering, generalize=False).properties}
    assert isinstance(verdicts["only_the_shop_answers"], Proved)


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


def test_party_can_have_a_display_name_and_be_stored_in_a_variable():
    trace = check(Fair).verdict.trace
    assert trace.lanes == ("c1", "c2", "corner shop")
    assert trace.steps[0].state["key"] == "corner shop"
    assert trace.steps[1].node == "corner shop"


def test_partition_can_separate_nodes_from_a_party():
    faulty = with_faults(Closed, partition=1)
    trace = check(faulty, properties=["nobody_is_served"]).verdict.trace
    assert len(trace.steps) == 5
    model = faulty()
    [start] = model.initial_states()
    after_request = next(step.state for step in model.successors(start) if step.action == "ask")
    partitioned = [step.state for step in model.successors(after_request) if step.action == "partition"]
    can_begin = [any(step.action == "begin" for step in model.successors(state)) for state in partitioned]
    assert sorted(can_begin) == [False, True]


def test_crashing_a_party_is_rejected_with_a_hint():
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
def test_fifo_links_between_different_node_types_preserve_order(symmetry):
    result = check(InOrder(Server=1), symmetry=symmetry)
    assert isinstance(result.verdict, Holds)
    # Each of a client's two requests is unsent, in transit, answered or acknowledged, and the second never overtakes
    # the first. That gives 10 states per client, and the clients are independent.
    assert result.states.distinct == 10**2
    # With two servers, the replies can arrive out of order.
    assert isinstance(check(InOrder, symmetry=symmetry).verdict, Violated)


@pytest.mark.slow
def test_engines_agree_on_state_count_with_client_server_fifo_links():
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


def test_argument_selects_which_of_several_parties_owns_a_step():
    trace = check(Registry).verdict.trace
    assert trace.lanes == ("provider", "registry", "consumer")
    assert [step.node for step in trace.steps] == [None, "provider", "consumer"]
