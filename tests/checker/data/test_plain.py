"""The values of a trace as plain Python."""

import enum
import pickle

from quorate import Bag, Bool, Int, Map, Message, Model, Network, Node, Option, Record, Seq, Set, Var, action, init
from quorate.data.trace_values import Fields, plain


class Job(enum.Enum):
    WAITING, TAKEN = range(2)


class Everything(Model):
    Worker = Node(2)
    Entry = Record(term=Int(0, 3), by=Option(Worker))
    Ask = Message(src=Worker, log=Seq(Int(0, 3), 2))
    Say = Message(src=Worker, log=Seq(Int(0, 3), 2))

    job = Var(Job, init=Job.TAKEN)
    busy = Map(Worker, Bool(), init=False)
    log = Seq(Entry, 2, init=...)
    groups = Set(Set(Worker), init=...)
    calls = Set(Seq(Int(0, 1), 2), init=...)
    votes = Map(Int(0, 1), Set(Worker), init=set())
    parts = Bag(Int(0, 3), 4, init=[])
    network = Network(Ask, Say)

    @init()
    def begin(self):
        first, second = self.Worker
        self.log = [self.Entry(term=1, by=None), self.Entry(term=2, by=second)]
        self.groups = {frozenset({first, second}), frozenset()}
        self.calls = {(0, 1), ()}

    @action()
    def speak(self):
        for worker in self.Worker:
            self.network.send(self.Ask(src=worker, log=[1, 2]))


def test_values_are_those_that_one_writes_in_python():
    [start] = Everything().initial_states()
    state = Fields(start.to_data())
    assert state == {
        "job": "TAKEN",
        "busy": {"w1": False, "w2": False},
        "log": [{"term": 1, "by": None}, {"term": 2, "by": "w2"}],
        "groups": {frozenset({"w1", "w2"}), frozenset()},
        "calls": {(0, 1), ()},
        "votes": {0: set(), 1: set()},
        "parts": [],
        "network": set(),
    }
    assert state.log[1].by == "w2"
    assert state.busy["w1"] is False


def test_a_name_is_text_and_equals_the_member_that_it_names():
    [start] = Everything().initial_states()
    job = Fields(start.to_data()).job
    assert job == Job.TAKEN
    assert {Job.TAKEN: "at work"}[job] == "at work"
    assert job != Job.WAITING
    assert f"{job}" == "TAKEN"


def test_a_message_knows_its_type():
    model = Everything()
    [start] = model.initial_states()
    [spoken] = model.successors(start)
    asked = Fields(spoken.state.to_data()).network
    assert {(message.tag, message.src) for message in asked} == {("Ask", "w1"), ("Ask", "w2")}
    ask = next(iter(asked))
    assert ask == {"src": ask.src, "log": [1, 2]}
    # what has the same fields is another message all the same
    assert ask != plain({"tag": "Say", "value": {"src": str(ask.src), "log": [1, 2]}})
    assert ask == plain({"tag": "Ask", "value": {"src": str(ask.src), "log": [1, 2]}})
    assert ask in asked


def test_a_field_may_have_any_name():
    assert Fields({"tag": 1, "value": 2}).tag == 1
    cart = Fields({"items": 1, "keys": 2}, "Cart")
    assert (cart.items, cart.keys, repr(cart)) == (1, 2, "Cart(items=1, keys=2)")
    assert hash(cart) == hash(Fields({"items": 1, "keys": 2}))
    assert dict(Fields({"tag": 1, "value": {}})) == {"tag": 1, "value": {}}


def test_values_travel_between_processes():
    [start] = Everything().initial_states()
    state = Fields(start.to_data())
    assert pickle.loads(pickle.dumps(state)) == state
