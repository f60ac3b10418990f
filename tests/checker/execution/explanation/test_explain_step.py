"""Tests for `why()`, which reports the first false guard of a blocked step, or the line and values of a failure."""

import pytest

from quorate import Int, Map, Message, Model, Network, Node, Seq, action, receive, require, within
from quorate.data.errors import ParameterError
from quorate.execution.explanation.explain_step import why


class Bank(Model):
    Client = Node(2)
    Transfer = Message(src=Client, dst=Client)
    money = Map(Client, Int(0, 3), init=1)
    log = Seq(Int(0, 3), 2, init=())
    network = Network(Transfer)

    @action(a=Client, b=Client)
    def pay(self, a, b):
        require(a != b)
        self.check(a, 2)
        self.money[b] += 1

    def check(self, client, least):
        require(self.money[client] >= least and self.money[client] < 3)

    @action(c=Client)
    def steal(self, c):
        within(self.money[c] < 2)
        amount = 2
        self.money[c] -= amount

    @action()
    def look(self):
        assert self.log[0] == 1

    @receive(Transfer)
    def move(self, m):
        self.money[m.dst] += 1


@pytest.fixture
def model():
    return Bank()


@pytest.fixture
def start(model):
    return model.initial_states()[0]


def test_first_false_require_is_reported_even_inside_a_helper(model, start):
    [same_client] = why(model, start, "pay(c1, c1)")
    assert same_client.blocked.line() == "c1 != c1"
    [low_balance] = why(model, start, "pay(a=c1, b=c2)")
    assert low_balance.blocked.line() == "self.money[c1] >= 2 (it is 1)"
    assert low_balance.span.source_line().strip() == "require(self.money[client] >= least and self.money[client] < 3)"
    assert not low_balance.cut


def test_omitted_arguments_match_any_value(model, start):
    assert len(why(model, start, "pay")) == 4
    assert len(why(model, start, "pay(c1)")) == 2
    assert len(why(model, start, "pay(…, c2)")) == 2


def test_failing_step_reports_source_line_and_values(model, start):
    [failed] = why(model, start, "steal(c2)")
    assert failed.fault.kind == "range"
    assert failed.fault.span.source_line().strip() == "self.money[c] -= amount"
    assert dict(failed.fault.values) == {"self.money[c]": "1", "c": "c2", "amount": "2"}
    [failed] = why(model, start, "look()")
    assert failed.fault.kind == "index"


@pytest.mark.parametrize("text", ["pai(c1)", "pay(c9)", "move(Transfer(src=c1, dst=c2))", "pay(", "3", "move"])
def test_invalid_step_raises_parameter_error(model, start, text):
    with pytest.raises(ParameterError):
        why(model, start, text)
