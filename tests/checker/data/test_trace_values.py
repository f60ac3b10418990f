"""Conversion of trace values to plain Python objects."""

import enum
import pickle

from quorate import Bag, Bool, Int, Map, Message, Model, Network, Node, Option, Record, Seq, Set, Var, action, init
from quorate.data.trace_values import FieldDict, to_python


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


def test_trace_values_equal_plain_python_literals():
    [start] = Everything().initial_states()
    state = FieldDict(start.to_data())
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


def test_enum_value_is_a_string_that_equals_its_member():
    [start] = Everything().initial_states()
    job = FieldDict(start.to_data()).job
    assert job == Job.TAKEN
    assert {Job.TAKEN: "at work"}[job] == "at work"
    assert job != Job.WAITING
    assert f"{job}" == "TAKEN"


def test_message_equality_includes_its_type():
    model = Everything()
    [start] = model.initial_states()
    [step] = model.successors(start)
    messages = FieldDict(step.state.to_data()).network
    assert {(message.tag, message.src) for message in messages} == {("Ask", "w1"), ("Ask", "w2")}
    ask = next(iter(messages))
    assert ask == {"src": ask.src, "log": [1, 2]}
    # Messages of different types are unequal even if their fields are equal.
    assert ask != to_python({"tag": "Say", "value": {"src": str(ask.src), "log": [1, 2]}})
    assert ask == to_python({"tag": "Ask", "value": {"src": str(ask.src), "log": [1, 2]}})
    assert ask in messages


def test_a_field_may_have_any_name():
    assert FieldDict({"tag": 1, "value": 2}).tag == 1
    cart = FieldDict({"items": 1, "keys": 2}, "Cart")
    assert (cart.items, cart.keys, repr(cart)) == (1, 2, "Cart(items=1, keys=2)")
    assert hash(cart) == hash(FieldDict({"items": 1, "keys": 2}))
    assert dict(FieldDict({"tag": 1, "value": {}})) == {"tag": 1, "value": {}}


def test_trace_values_can_be_pickled():
    [start] = Everything().initial_states()
    state = FieldDict(start.to_data())
    assert pickle.loads(pickle.dumps(state)) == state
