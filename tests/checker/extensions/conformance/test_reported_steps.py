"""Values that programs pass to `step`. Regression: values that are not JSON types crashed Quorate."""

import enum
import uuid
from collections import namedtuple
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path

import pytest
from hypothesis import settings

from quorate import (
    Adapter,
    Bool,
    Int,
    Map,
    Model,
    Node,
    Record,
    Set,
    Var,
    action,
    covers,
    require,
    schedules,
    stateful,
    step,
)
from quorate.data.errors import ParameterError, QuorateError
from quorate.extensions.conformance.adapter import NotAsTheModel


class Status(enum.Enum):
    NEW = "new"
    SOLD = "sold"


class RowStatus(str, enum.Enum):  # noqa: UP042 - common in real code
    """The program's own enum, distinct from the model's."""

    OPEN = "new"
    SOLD = "was sold"


class Shop(Model):
    Order = Node(2)
    Item = Record(amount=Int(0, 9), paid=Bool())
    status = Map(Order, Status, init=Status.NEW)
    amount = Int(0, 9, init=0)
    waiting = Set(Order, init=set())
    item = Var(Item | None, init=None)

    @action(o=Order)
    def sell(self, o):
        self.status[o] = Status.SOLD
        self.amount = 7
        self.waiting = {o}
        self.item = self.Item(amount=7, paid=True)


class Code(Adapter):
    model = Shop


class Reported(Code):
    hidden = ("sell",)


@dataclass
class Row:
    amount: object
    paid: bool


Line = namedtuple("Line", ["amount", "paid"])


def told(*said, adapter=Code, **arguments):
    async def test():
        step(*said, **arguments)

    schedules(adapter, runs=2)(test)()


@pytest.mark.slow_after_first
@pytest.mark.parametrize("adapter", [Code, Reported])
@pytest.mark.parametrize(
    ("state", "arguments"),
    [
        ({}, {"o": b"o1"}),
        ({"status": {b"o1": b"sold"}}, {}),
        ({"status": {"o1": Status.SOLD, "o2": RowStatus.OPEN}}, {"o": "o1"}),
        ({"status": {"o2": RowStatus.SOLD}}, {}),
        ({"amount": Decimal(7)}, {"o": "o1"}),
        ({"waiting": ("o2",)}, {"o": "o2"}),
        ({"item": Row(Decimal("7.0"), True)}, {}),
        ({"item": Line(7, True)}, {}),
        ({"waiting": {uuid.UUID(int=1)}}, {"o": uuid.UUID(int=1)}),
    ],
)
def test_common_python_values_are_normalized(adapter, state, arguments):
    told("sell", state, adapter=adapter, **arguments)
    told(Shop.sell, state, adapter=adapter, **arguments)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("state", "arguments"),
    [
        ({"amount": Decimal(8)}, {}),
        ({"amount": Decimal("7.5")}, {}),
        ({"amount": b"many"}, {}),
        ({"item": Row(7, False)}, {}),
        ({"status": {"o1": RowStatus.OPEN}}, {"o": "o1"}),
        ({"status": {"o1": Path("sold/o1")}}, {"o": "o1"}),
        ({}, {"o": 3.5}),
    ],
)
def test_mismatched_value_is_a_conformance_error(state, arguments):
    with pytest.raises(NotAsTheModel, match="sell is forbidden"):
        told("sell", state, **arguments)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("said", "arguments"),
    [
        (("sell", "o1"), {}),
        (("sel", "o1"), {}),
        (("sell",), {"o": object()}),
        (("sell", {"amount": object()}), {}),
        (("sell", {1: 1}), {}),
        ((3,), {}),
    ],
)
def test_invalid_step_call_is_reported_at_call_site(said, arguments):
    with pytest.raises(QuorateError) as caught:
        told(*said, **arguments)
    assert caught.value.hint
    assert [entry.name for entry in caught.traceback][-1] == "test"


@pytest.mark.slow
def test_id_maps_to_same_node_throughout_run():
    """The program uses ids such as 8f3a, while the model's nodes are o1 and o2."""

    def run(*orders):
        async def test():
            for order in orders:
                step("sell", {"waiting": [order]}, o=order)
            step("sell", {"status": {orders[0]: "NEW"}}, o=orders[-1])

        with pytest.raises(Exception, match="is") as caught:
            schedules(Code, runs=1)(test)()
        return caught

    assert "o1 is 8f3a and o2 is 91bc" in str(run("8f3a", "91bc").value)
    assert "o1 is 71" in str(run("o2", 71).value)
    assert run("8f3a", "91bc", "c01d").type is ParameterError


# -- async adapters


class Light(Model):
    is_on = Bool(init=False)

    @action()
    def switch(self):
        self.is_on = not self.is_on


def light(works):
    class Lamp(Adapter):
        model = Light

        def __init__(self):
            self.is_on, self.ended = False, False

        async def switch(self):
            self.is_on = works and not self.is_on

        async def state(self):
            return {"is_on": self.is_on}

        async def teardown(self):
            assert not self.ended
            self.ended = True

    return Lamp


@pytest.mark.parametrize("works", [True, False])
def test_adapter_methods_may_be_coroutines(works):
    """Regression: they were never awaited."""
    [mark] = covers(light(works)).pytestmark
    machine = stateful(light(works)).TestCase("runTest")
    machine.settings = settings(machine.settings, max_examples=5)
    tests = [*(lambda tour=case.values[0]: covers(light(works))(tour) for case in mark.args[1]), machine.runTest]
    for test in tests:
        if works:
            test()
        else:
            with pytest.raises(NotAsTheModel):
                test()


# -- explanations of forbidden steps


class Seat(Model):
    Order = Node(3)
    seat = Var(Order | None, init=None)
    status = Map(Order, Status, init=Status.NEW)
    asked = Bool(init=False)

    @action()
    def ask(self):
        self.asked = True

    @action(o=Order)
    def hold(self, o):
        require(self.status[o] == Status.NEW)
        require(self.seat is None)
        self.status[o] = Status.SOLD
        self.seat = o

    @action()
    def answer(self):
        require(self.asked)
        self.asked = False


class Buyer(Adapter):
    model = Seat
    hidden = ("ask",)


def test_explanation_uses_step_that_matches_observed_state():
    """Regression: when o3 took an occupied seat, the explanation cited an earlier candidate that was already sold."""

    async def test():
        step("hold", {"status": {"o1": "SOLD"}})
        step("hold", {"status": {"o3": "SOLD"}})

    with pytest.raises(NotAsTheModel, match="seat is None"):
        schedules(Buyer, runs=1)(test)()


def test_explanation_omits_irrelevant_hidden_steps():
    async def test():
        step("hold", o="o1")
        step("answer", {"status": {"o1": "NEW"}})

    with pytest.raises(NotAsTheModel) as caught:
        schedules(Buyer, runs=1)(test)()
    assert "ask(" not in str(caught.value)
    assert "status[o1]" in str(caught.value)
