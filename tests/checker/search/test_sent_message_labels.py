"""Fairness per message labels only the messages that were sent, if there are too many possible ones."""

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    action,
    check,
    eventually,
    invariant,
    receive,
    require,
    weak,
)
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.inconclusive import TooManyLabels
from quorate.search.liveness import edges_codegen
from quorate.search.symmetry import reduction

NETWORKS = {
    "bit set": {"loss": False},
    "set": {"loss": False, "capacity": 4},
    "bag": {"duplicates": False, "capacity": 4},
    "fifo": {"order": "fifo", "capacity": 2},
}


def echoes(form, top, **handler_fairness):
    """Return a model in which one peer's message can circulate forever while the other's waits."""

    class Echoes(Model):
        Peer = Node(2)
        Unsent = Message(src=Peer, dst=Peer, clock=Map(Peer, Int(0, top)))
        Echo = Message(src=Peer, dst=Peer, clock=Map(Peer, Int(0, top)))
        network = Network(Unsent | Echo, **NETWORKS[form])
        sent = Map(Peer, Bool(), init=False)
        heard = Map(Peer, Bool(), init=False)
        tick = Bool(init=False)

        @action(p=Peer, time=Int(1, 2), fair="weak")
        def start(self, p, time):
            require(not self.sent[p])
            self.sent[p] = True
            self.network.send(self.Echo(src=p, dst=p, clock={q: time if q == p else 0 for q in self.Peer}))

        @receive(Unsent | Echo, tick=Bool())
        def hear(self, m, tick):
            self.heard[m.dst] = True
            self.tick = tick
            self.network.send(m)

        fairness = (weak(hear, **handler_fairness),)

        @invariant
        def causal(self):
            return all(self.sent[p] or not self.heard[p] for p in self.Peer)

        @eventually
        def arrives(self):
            return all(self.heard[p] for p in self.Peer)

        @eventually
        def forgets(self):
            return all(self.sent[p] and not self.heard[p] for p in self.Peer)

    return Echoes


def is_early(model, m, tick):
    return m.clock[m.src] == 1


def outcomes(result):
    rows = {}
    for item in result.properties:
        trace = getattr(item.verdict, "trace", None)
        lasso = trace and (trace.loop, [(step.action, repr(step.arguments)) for step in trace.steps])
        rows[item.name] = item.verdict.name, item.fairness, lasso
    return rows


def test_the_model_needs_fairness_per_message():
    assert check(echoes("bag", 2)).properties["arrives"].verdict.name == "violated"


@pytest.mark.parametrize("form", NETWORKS)
@pytest.mark.parametrize(("where", "verdict"), [(None, "holds"), (is_early, "violated")])
def test_verdicts_and_lassos_match_those_of_labels_by_rank(monkeypatch, form, where, verdict):
    model = echoes(form, 2, per="m", where=where)
    expected = outcomes(check(model, symmetry=False))
    assert expected["arrives"][0] == verdict
    monkeypatch.setattr(edges_codegen, "MAX_LABELS", 20)
    assert outcomes(check(model, symmetry=False)) == expected


@pytest.mark.parametrize(("form", "top"), [("set", 2**25), ("bag", 2**25), ("fifo", 2**40)])
def test_huge_message_types_are_checked_on_the_full_graph(monkeypatch, form, top):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr(reduction, "MIN_PERMUTATIONS", 2)
    result = check(echoes(form, top, per="m"))
    assert [item.verdict.name for item in result.properties] == ["holds", "holds", "violated"]
    assert {use.cause for use in result.symmetry.full_graph} == {"messages"}


def test_a_handler_in_cpython_gets_the_same_labels():
    base = echoes("bag", 2**25, per="m")

    class Interpreted(base):
        @receive(base.Echo)
        def hear(self, m):
            self.heard[m.dst] = repr(m).isprintable()
            self.tick = not self.tick
            self.network.send(m)

    assert ModelBuild(Interpreted()).fallback(Interpreted()._meta.model_properties()) is not None
    result = check(Interpreted)
    assert [item.verdict.name for item in result.properties] == ["holds", "holds", "violated"]


def test_too_many_sent_messages_leave_the_safety_verdicts(monkeypatch):
    monkeypatch.setattr(edges_codegen, "MAX_LABELS", 3)
    results = check(echoes("bag", 2, per="m")).properties
    assert results["causal"].verdict.name == "holds"
    assert results["arrives"].verdict.why == TooManyLabels(6, 3, "hear")
