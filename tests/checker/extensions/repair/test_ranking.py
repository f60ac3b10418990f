"""Ranking of repairs by how hard they are to implement."""

import pytest

from quorate.extensions.repair.candidates import Candidate
from quorate.extensions.repair.ranking import RepairCostModel
from quorate.extensions.repair.repair import mend
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.language.loading.finder import find_model

PARKING = """\
from quorate import Bool, Int, Map, Model, Node, action, invariant, require


class Parking(Model):
    Car = Node(2)
    ticket = Map(Car, Bool(), init=False)
    inside = Map(Car, Bool(), init=False)
    breakdowns = Int(0, 1, init=0)

    @action(c=Car)
    def pay(self, c):
        self.ticket[c] = True

    @action
    def barrier_fails(self):
        require(self.breakdowns < 1)
        self.breakdowns += 1

    @action(c=Car)
    def enter(self, c):
        require(not self.inside[c])
        self.inside[c] = True

    def is_full(self):
        return all(self.inside[c] for c in self.Car)

    @invariant
    def all_have_paid(self):
        return self.is_full() or all(self.ticket[c] for c in self.Car if self.inside[c])
"""
# A duplicated Credit message makes the receiving bank book the amount twice.
TRANSFER = """\
from quorate import Int, Message, Model, Network, Node, Set, action, invariant, receive, require


class Transfer(Model):
    Order = Node(2)
    Credit = Message(order=Order)
    Done = Message(order=Order)
    here = Int(0, 2, init=2)
    there = Int(0, 4, init=0)
    asked = Set(Order, init=set())
    network = Network(Credit, Done)

    @action(o=Order)
    def start(self, o):
        require(o not in self.asked and self.here > 0)
        self.here -= 1
        self.asked.add(o)
        self.network.send(self.Credit(order=o))

    @receive(Credit)
    def credit(self, m):
        require(self.there < 4)
        self.there += 1
        self.network.send(self.Done(order=m.order))

    @invariant
    def no_money_is_made(self):
        return self.here + self.there <= 2
"""


def test_guard_on_node_local_state_is_cheapest(tmp_path):
    (tmp_path / "parking.py").write_text(PARKING)
    subject = RepairTarget(find_model(str(tmp_path / "parking.py")), {}, {})
    enter, prices = subject.methods["enter"], RepairCostModel(subject, subject.cls())

    def price(condition):
        return prices.cost(Candidate((enter.edit(enter.body[0], "after", f"require({condition})"),), 1))

    local_price = price("self.ticket[c]")
    for condition in (
        "all(self.ticket[k] for k in self.Car)",  # reads the state of other nodes
        "not self.is_full()",  # uses a helper that only the invariant calls
        "self.breakdowns == 0",  # reads a counter that only bounds the model
    ):
        assert price(condition) > local_price, condition


@pytest.mark.full
def test_best_repair_ignores_a_request_that_was_already_answered(tmp_path):
    (tmp_path / "transfer.py").write_text(TRANSFER)
    best = mend(find_model(str(tmp_path / "transfer.py"))).changes[0]
    assert best.text == "require(self.Done(order=m.order) not in self.network)"
