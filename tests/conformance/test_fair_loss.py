"""`loss=True` on the default network means what its reference form means: an unfair handler that discards any
message, and strong fairness of each fair handler for each message. The exact search of that form is the oracle."""

from random import Random

import pytest
from covering_oracle import QUICK
from sample_sizes import scaled_range

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    action,
    check,
    eventually,
    receive,
    require,
    weak,
    within,
)
from quorate.analyses.cover import local_plan
from quorate.data.errors import InternalError, UsageError
from quorate.data.reasons.inconclusive import MayNotComeToRest
from quorate.data.verdict import Inconclusive, stopping_actions
from quorate.language.loading.finder import find_model
from quorate.search.cover.convergence.search import LocalGraphSearch
from quorate.search.cover.fairness_groups import GroupNumbering

pytestmark = pytest.mark.slow

HEADER = """\
from quorate import *

class Generated(Model):
    Note = Message(n=Int(0, 3))
    net = Network(Note{})
    x = Int(0, 3, init=0)
    y = Int(0, 2, init=0)
"""
LOSE = """
    @receive(Note)
    def lose(self, m):
        self.net.discard(m)
"""


def source(seed, *, is_reference):
    """Return a model whose counters mostly grow. Each step has two branches, which its argument `k` selects."""
    random = Random(seed)
    choice, number = random.choice, random.randrange

    def condition():
        return f"self.{choice('xy')} {choice(['==', '>=', '>=', '!=', '<'])} {number(3)}"

    def branch(is_handler, is_fair):
        lines = [f"require(m.n % {choice([1, 2, 3])} == {choice([0, 0, 1])})"] * is_handler
        lines += [f"require({condition()})"] * choice([0, 0, 1])
        name, top = choice([("x", 3), ("y", 2)])
        guard = choice(["require"] * 9 + ["within"] * (1 if is_fair else 9))
        grow = [f"{guard}(self.{name} < {top})", f"self.{name} += 1"]
        changes = 8 if is_handler or not is_fair else 2
        lines += choice([grow] * changes + [[]] * 8 + [[f"self.{name} = {top}"]] + [[f"self.{name} = 0"]] * (seed % 2))
        payloads = [number(4), "self.x", *(["m.n", "(m.n + 1) % 4"] if is_handler else ["self.y"])]
        lines += [f"self.net.send(self.Note(n={choice(payloads)}))" for _ in range(choice([0, 1, 1, 2]))]
        lines.append("self.net.discard(m)" if is_handler and seed % 5 == 0 and number(2) else "pass")
        return "".join(f"\n            {line}" for line in lines)

    text = HEADER.format("" if is_reference else ", loss=True")
    constraints = []
    for first, is_handler in (0, False), (2, False), (4, True), (6, True):
        names = [f"step_{first}", f"step_{first + 1}"]
        for group in choice([[names], [names[:1], names[1:]], [names[:1], names[1:]]]):
            strength = choice([None, "weak", "weak", "strong"])
            per = [name for name in ("m", "k")[not is_handler :] if number(2)]
            if strength and is_handler and is_reference:
                constraints.append(f"strong({', '.join(group)}, per={sorted({'m', *per})})")
            elif strength:
                constraints.append(f"{strength}({', '.join(group)}, per={per})")
            for name in group:
                text += "\n    @receive(Note, k=Bool())" if is_handler else "\n    @action(k=Bool())"
                text += f"\n    def {name}(self{', m' * is_handler}, k):\n        if k:{branch(is_handler, strength)}"
                other = choice([branch(is_handler, strength), "\n            require(False)"])
                text += f"\n        else:{other}"
    text += f"\n    fairness = [{', '.join(constraints)}]{LOSE * is_reference}"
    for index in range(3):
        for kind in ("eventually", "always_eventually", "eventually_always"):
            text += f"\n    @{kind}\n    def {kind}_{index}(self):\n        return {condition()}"
        text += "".join(f"\n    def {side}_{index}(self):\n        return {condition()}" for side in ("cause", "goal"))
        text += f"\n    leads_{index} = leads_to(cause_{index}, goal_{index})"
    if seed % 7 == 0:
        text += "\n    @constraint\n    def is_small(self):\n        return self.x + self.y < 5"
    if seed % 3 == 0:
        text += "\n    @invariant\n    def is_safe(self):\n        return self.x + self.y < 6"
    return text + "\n"


def load(seed, folder, *, is_reference):
    path = folder / f"model_{seed}_{is_reference}.py"
    path.write_text(source(seed, is_reference=is_reference), encoding="utf-8")
    return find_model(str(path))


def summary(item):
    return item.name, item.verdict.name, stopping_actions(item.verdict), item.cannot_fail


@pytest.mark.usefixtures("bounds_checks")
@pytest.mark.parametrize(
    "seed", [*range(24), *(pytest.param(seed, marks=pytest.mark.full) for seed in scaled_range(24, 324))]
)
def test_random_models_get_the_verdicts_of_the_reference_form(seed, tmp_path):
    reference = check(load(seed, tmp_path, is_reference=True), strategy="exact", **QUICK)
    model = load(seed, tmp_path, is_reference=False)
    exact = check(model, strategy="exact", **QUICK)
    assert exact.states.distinct == reference.states.distinct
    assert list(map(summary, exact.properties)) == list(map(summary, reference.properties))
    cover = check(model, strategy="cover", keep_going=True, **QUICK)
    for expected, actual in zip(reference.properties, cover.properties, strict=True):
        if not (isinstance(actual.verdict, Inconclusive) and isinstance(actual.verdict.why, MayNotComeToRest)):
            assert summary(actual) == summary(expected)


class Resends(Model):
    """A send of a message that is present changes nothing, but a loss enables it again. Weak fairness suffices."""

    Peer = Node(2)
    Note = Message(dst=Peer)
    net = Network(Note, loss=True)
    heard = Map(Peer, Bool(), init=False)

    @action(p=Peer, fair="weak", fair_per=("p",))
    def tell(self, p):
        self.net.send(self.Note(dst=p))

    @receive(Note, fair="weak")
    def hear(self, m):
        self.heard[m.dst] = True

    @eventually
    def all_hear(self):
        return all(self.heard.values())


class SendsOnce(Resends):
    told = Map(Resends.Peer, Bool(), init=False)

    def tell(self, p):
        require(not self.told[p])
        self.told[p] = True
        self.net.send(self.Note(dst=p))


class FairAsAWhole(Resends):
    """Telling one peer again and again satisfies the fairness."""

    @action(p=Resends.Peer, fair="weak")
    def tell(self, p):
        self.net.send(self.Note(dst=p))


class ChoosesTheSend(Resends):
    """A run may always prefer `ping` to `finish`."""

    Ping = Message()
    net = Network(Resends.Note, Ping, loss=True)
    tell = None

    @action
    def ping(self):
        self.net.send(self.Ping())

    @action
    def finish(self):
        for p in self.Peer:
            self.heard[p] = True

    fairness = [weak(ping, finish)]


class EchoIsNoChoice(Resends):
    """Sending the received message never changes the state, so it cannot satisfy the handler's fairness."""

    @receive(Resends.Note, echoes=Bool(), fair="weak")
    def hear(self, m, echoes):
        if echoes:
            self.net.send(m)
        else:
            self.heard[m.dst] = True


class BothChoicesAreFatal(Resends):
    """Whichever peer is told, both hear."""

    @action(p=Resends.Peer, fair="weak")
    def tell(self, p):
        self.net.send(self.Note(dst=p))

    def hear(self, m):
        for p in self.Peer:
            self.heard[p] = True


class CampaignsToItsBound(Resends):
    term = Int(0, 2, init=0)

    @action(fair="weak")
    def tell(self):
        within(self.term < 2)
        self.term += 1


TRAPS = {
    Resends: "holds",
    SendsOnce: "violated",
    FairAsAWhole: "violated",
    ChoosesTheSend: "violated",
    EchoIsNoChoice: "holds",
    BothChoicesAreFatal: "holds",
    CampaignsToItsBound: "inconclusive",
}


@pytest.mark.never_sampled
@pytest.mark.parametrize("strategy", ["exact", "cover"])
@pytest.mark.parametrize(("model", "verdict"), TRAPS.items())
def test_each_trap_gets_its_verdict(model, verdict, strategy):
    assert check(model, strategy=strategy, **QUICK).properties["all_hear"].verdict.name == verdict


def test_a_run_that_must_keep_choosing_has_a_loop_with_losses():
    trace = check(ChoosesTheSend, strategy="cover", **QUICK).trace
    assert [step.action for step in trace.steps[trace.loop + 1 :]] == ["lose_net", "ping"]


class ReadsItsLink(Resends):
    def tell(self, p):
        require(self.Note(dst=p) not in self.net)
        self.net.send(self.Note(dst=p))


class AlsoHasALosslessLink(Resends):
    other = Network(Resends.Note)
    hear = None


@pytest.mark.parametrize("model", [ReadsItsLink, AlsoHasALosslessLink])
def test_covering_refuses_a_model_outside_its_rule(model):
    with pytest.raises(UsageError, match="under fair loss"):
        check(model, strategy="cover", **QUICK)


class Crowd(Model):
    """Too large for the recheck in CPython. Its handler is not fair, or its sender is fair only as a whole."""

    is_heard = Param(True)
    Peer = Node(9)
    Note = Message(dst=Peer, urgent=Bool())
    net = Network(Note, loss=is_heard)
    heard = Map(Peer, Bool(), init=False)

    @action(p=Peer, urgent=Bool(), fair="weak")
    def tell(self, p, urgent):
        self.net.send(self.Note(dst=p, urgent=urgent))

    @receive(Note, fair="weak")
    def hear(self, m):
        require(self.is_heard)
        self.heard[m.dst] = True

    @receive(Note)
    def overhear(self, m):
        self.heard[m.dst] = True

    @eventually
    def all_hear(self):
        return all(self.heard.values())


@pytest.mark.never_sampled
def test_the_second_opinion_catches_an_engine_that_takes_every_step_for_fair(monkeypatch):
    build_graph = LocalGraphSearch.build_graph
    monkeypatch.setattr(LocalGraphSearch, "build_graph", lambda self, _: build_graph(self, ["tell", "overhear"]))
    with pytest.raises(InternalError, match="a fair run violates all_hear"):
        check(Crowd(is_heard=False), strategy="cover", **QUICK)


@pytest.mark.never_sampled
def test_the_second_opinion_catches_an_engine_that_ignores_fair_per(monkeypatch):
    def for_each_argument(actions, *_):
        return [GroupNumbering(1000 * n, tuple(range(len(item.choices)))) for n, item in enumerate(actions, 1)]

    monkeypatch.setattr(local_plan, "number_groups", for_each_argument)
    with pytest.raises(InternalError, match="a fair run violates all_hear"):
        check(Crowd, strategy="cover", **QUICK)
