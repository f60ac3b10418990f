"""Participants of a trace: the lanes, the node that takes each step, and the messages sent and received."""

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
    Party,
    Set,
    Var,
    action,
    check,
    init,
    invariant,
    process,
    receive,
    require,
    with_faults,
)
from quorate.execution.trace_building.participants import Participants
from quorate.language.loading.finder import find_model


class Shop(Model):
    """Clients order wares from servers; wares are values, and no participants."""

    Client = Node(1)
    Server = Node(2)
    Ware = Node(2)

    Order = Message(src=Client, dst=Option(Server), ware=Ware)
    Offer = Message(ware=Ware)

    sold = Map(Server, Option(Ware), init=None, durable=True)
    network = Network(Order, Offer, duplicates=False, capacity=3)

    @action(w=Ware, c=Client)
    def order(self, w, c):
        require(len(self.network) == 0)
        self.network.send(self.Order(src=c, dst=None, ware=w))
        self.network.send(self.Offer(ware=w))
        self.network.send(self.Offer(ware=w))

    @receive(Order, s=Server)
    def sell(self, m, s):
        self.sold[s] = m.ware

    @receive(Offer)
    def look(self, m):
        self.network.discard(self.Offer(ware=m.ware))

    @invariant
    def unsold(self):
        return all(self.sold[s] is None for s in self.Server)


def violation(model, **options):
    [found] = [p.verdict.trace for p in check(model, z3_time=None, **options).properties if p.name != "deadlock"]
    return found


def test_lanes_exclude_node_types_used_only_as_values():
    assert Participants(Shop()).lanes == ("c1", "s1", "s2")


class Led(Model):
    """One of the servers leads."""

    Server = Node(2)
    leader = Var(Server, init=...)
    told = Map(Server, Bool(), init=False)

    @init(s=Server)
    def choose(self, s):
        self.leader = s

    @action(s=Server)
    def tell(self, s):
        self.told[s] = True


def test_node_valued_variable_adds_no_lanes():
    """Regression: the variable counted as a second node type, which doubled the lanes and broke partitions."""
    assert Participants(Led()).lanes == ("s1", "s2")
    assert with_faults(Led, partition=1)().initial_states()


def test_step_records_its_node_and_its_received_and_sent_messages():
    trace = violation(Shop())
    order = {"tag": "Order", "value": {"src": "c1", "dst": None, "ware": "w1"}}
    offer = {"tag": "Offer", "value": {"ware": "w1"}}
    assert trace.lanes == ("c1", "s1", "s2")
    assert [(s.action, s.node, s.received, s.sent, s.failure) for s in trace.steps] == [
        (None, None, None, (), None),
        ("order", "c1", None, (order, offer, offer), None),
        ("sell", "s1", order, (), None),
    ]


def test_step_without_a_participant_has_no_node():
    model = Shop()
    first = model.initial_states()[0]
    [sent, *_] = [step.state for step in model.successors(first)]
    [look] = [step for step in model.successors(sent) if step.action == "look"]
    assert Participants(model).step_data(look).node is None


def test_resent_message_is_recorded_even_if_already_in_the_network():
    class Nagging(Model):
        N = Node(1)
        Ask = Message(src=N)
        times = Int(0, 2, init=0)
        network = Network(Ask)

        @action(i=N)
        def ask(self, i):
            require(self.times < 2)
            self.times += 1
            self.network.send(self.Ask(src=i))

        @invariant
        def once(self):
            return self.times < 2

    ask = {"tag": "Ask", "value": {"src": "n1"}}
    assert [step.sent for step in violation(Nagging()).steps] == [(), (ask,), (ask,)]


def test_lanes_fall_back_to_node_types_of_action_arguments():
    class Holders(Model):
        Client = Node(2)
        Colour = Node(2)
        holders = Set(Client, init=set())
        colours = Set(Colour, init=set())

        @action(c=Client)
        def take(self, c):
            self.holders.add(c)

        @invariant
        def free(self):
            return len(self.holders) == 0

    trace = violation(Holders())
    assert trace.lanes == ("c1", "c2")
    assert [step.node for step in trace.steps] == [None, "c1"]


def test_nodes_with_the_same_name_are_prefixed_with_their_type():
    class Same(Model):
        Server = Node(1)
        Shard = Node(1)
        up = Map(Server, Int(0, 1), init=0)
        full = Map(Shard, Int(0, 1), init=0)

        @action(i=Shard)
        def fill(self, i):
            self.full[i] = 1

        @action(i=Server)
        def start(self, i):
            self.up[i] = 1

        @invariant
        def empty(self):
            return all(self.full[i] == 0 for i in self.Shard)

    trace = violation(Same())
    assert trace.lanes == ("Server s1", "Shard s1")
    assert [step.node for step in trace.steps] == [None, "Shard s1"]


class Locks(Model):
    """A service grants a lock to a client, which is the only argument of the step."""

    Client = Node(2)
    service = Party()
    store = Party()
    Grant = Message(src=service, dst=Client)
    Write = Message(src=Client, dst=store)
    network = Network(Grant | Write)

    @action(c=Client)
    def grant(self, c):
        self.network.send(self.Grant(src=self.service, dst=c))

    @receive(Grant)
    def write(self, m):
        self.network.send(self.Write(src=m.dst, dst=self.store))


def test_step_is_attributed_to_the_sender_of_its_message():
    # Regression: the grant was drawn as a step of the client, with an arrow to itself.
    model = Locks()
    [start] = model.initial_states()
    [grant, *_] = model.successors(start)
    participants = Participants(model)
    assert participants.step_data(grant).node == "service"
    [write] = [step for step in model.successors(grant.state) if step.action == "write"]
    assert participants.step_data(write).node == "c1"


class Claims(Locks):
    """A client takes the grant itself, in the name of the service."""

    @process(c=Locks.Client)
    def claim(self, c):
        yield "take"
        self.network.send(self.Grant(src=self.service, dst=c))


def test_process_step_is_attributed_to_the_node_of_the_process():
    model = Claims()
    [start] = model.initial_states()
    [take, *_] = [step for step in model.successors(start) if step.action == "take"]
    assert Participants(model).step_data(take).node == "c1"


def test_a_model_without_nodes_has_no_lanes():
    class Counter(Model):
        x = Int(0, 1, init=0)

        @action(by=Int(1, 1))
        def count(self, by):
            require(self.x == 0)
            self.x += by

        @invariant
        def zero(self):
            return self.x == 0

    trace = violation(Counter())
    assert trace.lanes == ()
    assert [step.node for step in trace.steps] == [None, None]


@pytest.mark.parametrize(
    ("name", "lanes"),
    [
        ("paxos", ("a1", "a2", "a3")),
        ("raft", ("s1", "s2", "s3")),
        ("two-phase-commit", ("r1", "r2", "r3", "manager")),
        ("lock-server", ("c1", "c2", "c3", "server")),
        ("gossip", ("n1", "n2", "n3")),
    ],
)
def test_lanes_of_the_bundled_models(name, lanes):
    assert Participants(find_model(name)()).lanes == lanes


def test_injected_faults_are_distinguished_from_model_steps():
    model = with_faults(Shop, crash=1, partition=1, loss=1, duplication=1)()
    participants, failures, seen = Participants(model), {}, set()
    frontier = model.initial_states()
    for _ in range(3):
        seen |= set(frontier)
        steps = [step for state in frontier for step in model.successors(state)]
        for step in steps:
            info = participants.step_data(step)
            failures.setdefault(step.action, set()).add((info.failure, info.node is None, info.received is None))
        frontier = list({step.state for step in steps} - seen)
    assert failures == {
        "order": {(None, False, True)},
        "sell": {(None, False, False)},
        "look": {(None, True, False)},
        "crash": {("crash", False, True)},
        "restart": {("restart", False, True)},
        "partition": {("partition", True, True)},
        "heal": {("heal", True, True)},
        "lose_order": {("loss", True, False)},
        "lose_offer": {("loss", True, False)},
        "duplicate_order": {("duplication", True, False)},
        "duplicate_offer": {("duplication", True, False)},
    }


def test_loss_in_a_lossy_network_is_marked_as_a_fault():
    class Losing(Shop):
        network = Network(Shop.Order, Shop.Offer, duplicates=False, capacity=3, loss=True)

    model = Losing()
    [first] = model.initial_states()
    sent = model.successors(first)[0].state
    lost = [step for step in model.successors(sent) if step.action == "lose_network"]
    assert lost
    annotated = [Participants(model).step_data(step) for step in lost]
    assert {(step.failure, step.node) for step in annotated} == {("loss", None)}
    assert {step.received["tag"] for step in annotated} == {"Order", "Offer"}
