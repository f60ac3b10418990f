"""FIFO networks with `duplicates=True`, compared with a brute force in plain Python.

Version 1.3.0 ignored the keyword, so a model that was not idempotent passed.
"""

import enum

import pytest

from quorate import (
    Bool,
    Int,
    Message,
    Model,
    Network,
    Param,
    Party,
    action,
    bounded_check,
    check,
    eventually,
    invariant,
    prove,
    receive,
    require,
    with_faults,
)
from quorate.analyses.compatibility.corrections import correction_names
from quorate.data.errors import LoadError
from quorate.data.verdict import Proved, Violated

REQUESTS = 2
MAX_HEARD = 3


class Order(enum.Enum):
    ANY = "any"
    FIFO = "fifo"


def echo(**options):
    class Echo(Model):
        order = Param(Order.FIFO)
        client = Party()
        server = Party()
        Ask = Message(src=client, dst=server, number=Int(1, REQUESTS))
        Reply = Message(src=server, dst=client, number=Int(1, REQUESTS))
        network = Network(Ask | Reply, **({"order": order, "capacity": 2} | options))
        asked = Int(0, REQUESTS, init=0)
        heard = Int(0, MAX_HEARD, init=0)
        latest = Int(0, REQUESTS, init=0)

        @action(fair="weak")
        def ask(self):
            require(self.asked < REQUESTS)
            self.asked += 1
            self.network.send(self.Ask(self.client, self.server, self.asked))

        @receive(Ask | Reply, fair="strong", fair_per=("m",))
        def hear(self, m):
            if isinstance(m, self.Ask):
                self.heard = min(MAX_HEARD, self.heard + 1)
                self.network.send(self.Reply(self.server, self.client, m.number))
            else:
                self.latest = m.number

        @invariant
        def answers_requests(self):
            return self.latest <= self.asked

    return Echo


def brute_force(capacity, loss=False, late=None):
    """Return the reachable (asked, heard, latest, requests, replies) of `echo`."""

    def successors(asked, heard, latest, requests, replies):
        if asked < REQUESTS and (late is None or len(requests) + len(replies) <= late):
            yield asked + 1, heard, latest, (*requests, asked + 1), replies
        for rest in (requests, requests[1:]) if requests else ():
            yield asked, min(MAX_HEARD, heard + 1), latest, rest, (*replies, requests[0])
        for rest in (replies, replies[1:]) if replies else ():
            yield asked, heard, replies[0], requests, rest
        if loss:
            yield asked, heard, latest, requests[1:], replies
            yield asked, heard, latest, requests, replies[1:]

    states = [(0, 0, 0, (), ())]
    for state in states:
        for successor in successors(*state):
            if max(map(len, successor[3:])) <= capacity and successor not in states:
                states.append(successor)
    return set(states)


def interpreted_states(model):
    states = model.initial_states()
    for state in states:
        states += {step.state for step in model.successors(state)} - set(states)
    return {summary(model.at(state)) for state in states}


def summary(view):
    queues = (tuple(m.number for m in view.network.of(kind)) for kind in (view.Ask, view.Reply))
    return view.asked, view.heard, view.latest, *queues


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "options",
    [
        {"capacity": 1},
        {"capacity": 2},
        {"capacity": 3, "loss": True},
        {"capacity": 2, "late": 0},
        {"capacity": 2, "late": 1, "loss": True},
    ],
)
def test_the_states_are_those_of_the_brute_force(options):
    model = echo(order="fifo", duplicates=True, **options)()
    expected = brute_force(**options)
    assert interpreted_states(model) == expected
    result = check(model, audit=True)
    assert result.python_warnings == ()
    assert not isinstance(result.verdict, Violated)
    assert result.states.distinct == len(expected)
    assert result.states.cut > 0


@pytest.mark.slow
def test_a_handler_that_runs_in_cpython_gets_duplicates():
    class Interpreted(echo(duplicates=True)):
        def hear(self, m):
            require(f"{m.number}" != "0")
            super().hear(m)

    result = check(Interpreted, strategy="exact")
    assert [warning.code for warning in result.python_warnings] == ["Q911"]
    assert result.states.distinct == len(brute_force(2))


def counted(base):
    class Counted(base):
        @invariant
        def at_most_once(self):
            return self.heard <= self.asked

    return Counted


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "analysis",
    [check, lambda model: check(model, reduce=True), lambda model: bounded_check(model, max_depth=5), prove],
    ids=["search", "reduce", "bounded", "prove"],
)
def test_each_engine_finds_a_duplicate_at_capacity_one(analysis):
    verdict = analysis(counted(echo(duplicates=True, capacity=1))).verdict
    assert isinstance(verdict, Violated)
    assert ("duplicate_and_hear", "duplication") in [(step.action, step.failure) for step in verdict.trace.steps]


def test_only_the_explicit_keyword_on_a_fifo_network_adds_steps():
    explicit = echo(duplicates=True)
    assert [step.name for step in explicit()._meta.actions] == ["ask", "hear", "duplicate_and_hear"]
    assert correction_names(explicit()) == ("fifo-duplicates",)

    class Reliable(explicit):
        network = Network(explicit.Ask | explicit.Reply, order="fifo", capacity=2)

    for model in (echo()(), echo(duplicates=False)(), explicit(order=Order.ANY), Reliable()):
        assert [step.name for step in model._meta.actions] == ["ask", "hear"]
        assert correction_names(model) == ()


def test_a_subclass_that_adds_the_keyword_or_a_handler_gets_duplicates():
    plain = echo()

    class Duplicating(plain):
        network = Network(plain.Ask | plain.Reply, order="fifo", duplicates=True, capacity=2)

    class Extended(Duplicating):
        hear = None

        @receive(plain.Ask, twice=Bool())
        def count(self, request, twice):
            self.heard = min(MAX_HEARD, self.heard + 1 + twice)

    assert interpreted_states(Duplicating()) == brute_force(2)
    assert [step.name for step in Extended()._meta.actions] == ["ask", "count", "duplicate_and_count"]


@pytest.mark.slow
def test_a_fair_handler_ends_the_duplicates():
    class Live(echo(duplicates=True)):
        @eventually
        def drains(self):
            return self.latest == REQUESTS and len(self.network) == 0

    assert not isinstance(check(Live, strategy="exact").verdict, Violated)


@pytest.mark.slow
def test_injected_loss_combines_with_duplicates():
    model = with_faults(echo(duplicates=True), loss=16)()
    assert interpreted_states(model) == brute_force(2, loss=True)


@pytest.mark.slow
def test_a_proof_names_the_capacity_as_a_bound():
    class Ordered(echo(duplicates=True)):
        @invariant
        def answers_requests(self):
            is_requested = all(m.number <= self.asked for m in self.network.of(self.Ask))
            is_answered = all(m.number <= self.asked for m in self.network.of(self.Reply))
            return is_requested and is_answered and self.latest <= self.asked

    result = prove(Ordered, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert result.properties[0].proof.bounds


def test_a_second_network_cannot_carry_the_same_message():
    base = echo(duplicates=True)

    class Shared(base):
        other = Network(base.Ask)

    with pytest.raises(LoadError) as refusal:
        Shared()
    assert refusal.value.diagnostics[0].code == "Q009"


RING = """
from quorate import *

class Ring(Model):
    nodes = Param(3)
    N = Node(nodes)
    Ping = Message(src=N, dst=N)
    network = Network(Ping, order="fifo", duplicates=True, capacity=1)
    sent = Set(N, init=set())
    heard = Map(N, Int(0, 2), init=0)

    @action(i=N, j=N)
    def ping(self, i, j):
        require(not self.sent and i != j)
        self.sent.add(i)
        self.network.send(self.Ping(i, j))

    @receive(Ping)
    def hear(self, m):
        self.heard[m.dst] = min(2, self.heard[m.dst] + 1)

    @invariant
    def once(self):
        return all(self.heard[i] < 2 for i in self.N)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [["--store", "search"], ["--faults", "crash=1,partition=1,duplication=1"], ["--along", "ping, ..., hear"]],
)
def test_other_searches_find_a_duplicate(quorate, tmp_path, monkeypatch, options):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ring.py").write_text(RING)
    assert quorate("check", "ring.py", "--threads", 1, *options).code == 12


@pytest.mark.slow
def test_a_proof_for_any_size_is_refused(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ring.py").write_text(RING.replace("< 2", "< 3"))
    outcome = quorate("prove", "ring.py", "-p", "nodes=any", "--workers", 1, "--format", "json")
    assert outcome.code != 0
    assert "duplicates=True" in outcome.err
