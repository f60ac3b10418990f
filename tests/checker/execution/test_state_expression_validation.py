"""User-supplied expressions are validated against the modeling language before any of their code runs."""

import pytest

from quorate import Int, Map, Message, Model, Network, Node, Option, Record, Seq, action
from quorate.data.errors import UsageError
from quorate.data.trace import Fault
from quorate.execution.explanation.explain_property import explain_expression
from quorate.execution.state_expression import StateExpression

TOUCHED = []


def touch():
    TOUCHED.append(1)
    return True


class Log(Model):
    Server = Node(2)
    Entry = Record(term=Int(0, 3))
    Note = Message(src=Server, dst=Server)
    log = Map(Server, Seq(Entry, 2), init=[])
    leader = Option(Server, init=None)
    network = Network(Note)

    @action(i=Server)
    def lead(self, i):
        self.leader = i
        self.log[i].append(self.Entry(term=1))

    def longest(self):
        return max(len(self.log[i]) for i in self.Server)


@pytest.fixture
def model():
    return Log()


@pytest.fixture
def state(model):
    """Return a state in which the first server is the leader."""
    return model.successors(model.initial_states()[0])[0].state


OUTSIDE = [
    "", "#", "1 +", "(1", "1) + (2", "1); import os; (2", "x = 1", "(x := 1)", "lambda: 1", "await 1", "yield",
    "*m.log", "f'{m.leader}'", "'text'", "1.5", "1 / 2", "2 ** 3", "m", "m.network", "m.nothing", "m.log.nothing",
    "touch()", "open('x')", "exec('1')", "eval('1')", "getattr(m, 'log')", "vars()", "print(1)", "__import__('os')",
    "m.__class__", "m._working", "().__class__", "m.log.__setitem__(s1, [])", "m.log[s1].append(1)",
    "m.lead(s1)", "m.network.send(m.Note(src=s1, dst=s2))", "1 << 10000000000", "1 << (1 << 40)",
    "(" * 300 + "1" + ")" * 300, "-" * 3000 + "1", "not " * 900 + "True", "\x00", "m.log[s1]\n.append(1)",
]  # fmt: skip


@pytest.mark.parametrize("text", OUTSIDE, ids=lambda text: ascii(text)[:24])
def test_unsupported_expression_is_refused_without_running(model, text):
    TOUCHED.clear()
    with pytest.raises(UsageError):
        StateExpression(model, text)
    assert TOUCHED == []


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("m.leader", "s1"),
        ("self.leader == s1", True),
        ("m.longest()", 1),
        ("len(m.log[s1]) + len(m.log[s2])", 1),
        ("{i for i in m.Server if len(m.log[i]) == 0}", {"#set": ["s2"]}),
        ("m.log[s1][0].term", 1),
        ("[i for i in m.Server]", ["s1", "s2"]),
        ("1 if m.leader is None else 2", 2),
        ("1 << 40", 1 << 40),
        ("len(m.network) # a comment", 0),
    ],
)
def test_supported_expression_evaluates_to_its_value(model, state, text, value):
    assert StateExpression(model, text).evaluate(state) == value


@pytest.mark.parametrize(
    ("text", "kind"), [("m.log[s2][0]", "index"), ("1 // len(m.log[s2])", "division"), ("1 << 61 << 9", "overflow")]
)
def test_runtime_error_is_returned_as_a_fault(model, state, text, kind):
    result = StateExpression(model, text).evaluate(state)
    assert isinstance(result, Fault)
    assert result.kind == kind


def test_explanation_names_the_falsifying_binding(model, state):
    reason = explain_expression(StateExpression(model, "all(len(m.log[i]) == 0 for i in m.Server)"), state)
    assert reason.bindings == (("i", "s1"),)
