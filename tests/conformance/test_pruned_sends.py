"""A search is inconclusive exactly if its capacity prunes every step in which an action reaches some send.

The oracle runs the text of random actions on a list, and shares no code with Quorate.
"""

import sys
import textwrap
from random import Random
from types import SimpleNamespace

import pytest

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.data.reasons.inconclusive import SendAlwaysPruned
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

HEADER = """\
from quorate import *
class M(Model):
    hub = Party()
    Note = Message(src=hub, dst=hub, k=Int(0, 1))
    net = Network(Note, {options})
    x = Int(0, 3, init=0)
    done = Bool(init=False)
    @invariant
    def ok(self):
        return not self.done
    def post(self, k):
        self.net.send(self.Note(src=self.hub, dst=self.hub, k=k))
    @action
    def tick(self):
        self.x = 1 - self.x % 2
"""
SEND = "self.net.send(self.Note(src=self.hub, dst=self.hub, k={k}))"
CAPACITY = 2
NETWORKS = ['duplicates=False, capacity=2, when_full="prune"', 'order="fifo", capacity=2, when_full="prune"']
ENGINES = {
    "exact": lambda model, folder: check(model, strategy="exact"),
    "cover": lambda model, folder: check(model, strategy="cover"),
    "disk": lambda model, folder: check(model, store=folder / "states"),
    "reduce": lambda model, folder: check(model, reduce=True),
    "CPython": lambda model, folder: check(ModelBuild(model, interpreted=["act", "hear"]), strategy="exact"),
    "cover in CPython": lambda model, folder: check(ModelBuild(model, interpreted=["act", "hear"]), strategy="cover"),
}


def random_body(rng):
    """Return branches with one send each, which may be in a loop or a helper, and may be unreachable."""
    lines = []
    for keyword, value in zip(("if", "elif", "elif"), rng.sample(range(4), 3), strict=True):
        send = rng.choice([SEND, SEND, "self.post({k})"]).format(k=rng.randrange(2))
        lines += [f"{keyword} self.x == {value}:", f"    for _ in range({rng.choice([1, 1, 1, 1, 2, 2, 3])}):"]
        lines += [f"        {send}", f"    self.x = {rng.randrange(3)}"]
    return textwrap.indent("\n".join(lines), " " * 8)


def random_source(seed):
    rng = Random(seed)
    actions = f"    @action\n    def act(self):\n{random_body(rng)}\n"
    handler = f"    @receive(Note)\n    def hear(self, m):\n{random_body(rng)}\n"
    return HEADER.format(options=NETWORKS[seed % 2]) + actions + handler


class FullError(Exception):
    pass


def always_pruned_sends(source):
    """Return the action and the line of each such send, by a search in plain Python."""
    names = dict.fromkeys(("Party", "Message", "Int", "Network", "Bool"), lambda *parts, **options: None)
    names |= {"Model": object, "action": lambda f: f, "invariant": lambda f: f, "receive": lambda _: lambda f: f}
    exec(source.replace("from quorate import *", ""), names)
    taken, pruned, states = set(), set(), [(0, 0)]
    for x, count in states:  # the list grows
        for action in ["tick", "act", *(["hear"] if count else [])]:
            lines = []
            waiting = count - (action == "hear")

            def send(message, lines=lines, waiting=waiting):
                lines.append(sys._getframe(1).f_lineno)
                if waiting + len(lines) > CAPACITY:
                    raise FullError

            step = names["M"]()
            step.x, step.net, step.Note = x, SimpleNamespace(send=send), dict
            try:
                getattr(step, action)(*[None] * (action == "hear"))
            except FullError:
                pruned |= {(action, line) for line in lines}
                continue
            taken |= {(action, line) for line in lines}
            if (successor := (step.x, waiting + len(lines))) not in states:
                states.append(successor)
    return pruned - taken


def load(source, folder):
    (folder / "m.py").write_text(source)
    return find_model(str(folder / "m.py"))()


def test_the_seeds_have_both_outcomes():
    assert {bool(always_pruned_sends(random_source(seed))) for seed in range(2)} == {True, False}
    assert 3 <= sum(bool(always_pruned_sends(random_source(seed))) for seed in range(12)) <= 9


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 12))])
def test_every_engine_agrees_with_brute_force(seed, engine, tmp_path):
    source = random_source(seed)
    expected = {(action, f"m.py:{line}") for action, line in always_pruned_sends(source)}
    result = ENGINES[engine](load(source, tmp_path), tmp_path)
    if engine == "reduce" and result.reductions[0].removed:
        # The slice has no network, and so no bound.
        assert not result.cuts
    elif expected:
        assert (result.verdict.why.action, result.verdict.why.location) in expected
    else:
        assert result.exit_code == Exit.HOLDS


ELECTION = """\
from quorate import *
class Election(Model):
    S = Node(3)
    Vote = Message(src=S, dst=S)
    Lead = Message(src=S, dst=S)
    net = Network(Vote, Lead, duplicates=False, capacity=2, when_full="prune")
    votes = Map(S, Set(S), init=set())
    leaders = Set(S, init=set())
    @action(i=S, j=S, fair="weak")
    def vote(self, i, j):
        require(len(self.net) == 0)
        self.net.send(self.Vote(src=i, dst=j))
    @receive(Vote, fair="weak")
    def on_vote(self, m):
        self.votes[m.dst].add(m.src)
        if len(self.votes[m.dst]) >= 2:
            self.leaders.add(m.dst)
            for j in self.S:
                (self.net
                    .send(self.Lead(src=m.dst, dst=j)))
    @receive(Lead)
    def on_lead(self, m): pass
    @invariant
    def one(self): return len(self.leaders) <= 1
    @eventually
    def voted(self): return any(len(self.votes[s]) > 0 for s in self.S)
"""


@pytest.mark.parametrize("interpreted", [(), ("on_vote",)])
@pytest.mark.parametrize("options", [{}, {"net.late": 1}])
def test_no_property_passes_and_the_suggested_capacity_shows_the_bug(tmp_path, interpreted, options):
    model = type(load(ELECTION, tmp_path))
    for names in ["one"], ["one", "voted"]:
        result = check(ModelBuild(model(**options), interpreted=interpreted), properties=names)
        reason = SendAlwaysPruned("on_vote", "m.py:19", ("-p net.capacity=3",))
        assert [item.verdict.why for item in result.properties] == [reason] * len(names)
    assert check(model(**options, **{"net.capacity": 3}), properties=["one"]).exit_code == Exit.SAFETY


@pytest.mark.slow
def test_a_proof_within_the_same_capacity_is_no_pass(tmp_path):
    result = check(load(ELECTION, tmp_path), properties=["one"], z3_time=30)
    assert result.properties["one"].verdict.name == "inconclusive"


@pytest.mark.parametrize("engine", ["reduce", "disk"])
def test_the_finding_survives_a_slice_and_a_checkpoint(tmp_path, engine):
    source = ELECTION.replace("    leaders =", "    noise = Bool(init=False)\n    leaders =")
    options = {"reduce": True} if engine == "reduce" else {"store": tmp_path / "states"}
    model = load(source, tmp_path)
    assert check(model, properties=["one"], **options).verdict.why.action == "on_vote"
    if engine == "disk":
        assert check(model, properties=["one"], resume=True, **options).verdict.why.action == "on_vote"
