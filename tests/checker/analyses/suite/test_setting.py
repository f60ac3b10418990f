"""A claim includes its setting, and a suite can check it by covering."""

from pathlib import Path

import pytest

from quorate import check, run_suite
from quorate.analyses.suite.claims.setting import narrower_setting
from quorate.language.loading.finder import find_model
from quorate.search.cover.plan import CoverPlan

pytestmark = pytest.mark.usefixtures("without_hunts")

SOURCE = """\
from quorate import *

TOP = 2

class Store(Model):
    Peer = Node(2)
    Put = Message(src=Peer, dst=Peer, n=Int(0, 3))
    net = Network(Put)
    sent = Int(0, 3, init=0)
    got = Map(Peer, Int(0, 3), init=0)
    senders = Map(Peer, Set(Peer), init=set())

    @action(p=Peer, q=Peer)
    def put(self, p, q):
        require(self.sent < TOP)
        self.sent += 1
        self.net.send(self.Put(src=p, dst=q, n=self.sent))

    @receive(Put)
    def store(self, m):
        require(m.n > self.got[m.dst])
        self.got[m.dst] = m.n
        self.senders[m.dst].add(m.src)

    @invariant
    def was_sent(self):
        return all(self.got[p] <= self.sent for p in self.Peer)
"""


@pytest.fixture
def after_edit(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(keys, old, new):
        Path("store.py").write_text(SOURCE, "utf-8")
        Path("quorate.toml").write_text(f'[[check]]\nmodel = "store.py"\n{keys}\n', "utf-8")
        run_suite(update=True, workers=1).assert_verified()
        Path("store.py").write_text(SOURCE.replace(old, new), "utf-8")
        return run_suite(workers=1)

    return run


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keys", "old", "new", "loss"),
    [
        ("", "TOP = 2", "TOP = 1", "TOP=1 instead of TOP=2"),
        ("", "TOP = 2", "TOP = Param(1)", "TOP=1 instead of TOP=2"),
        ('engine = "simulate"\nwalks = 9', "n=Int(0, 3)", "n=Int(0, 2)", "Put.n in 0..2 instead of 0..3"),
        ("reduce = true", "Network(Put)", "Network(Put, duplicates=False, capacity=2)", "without loss and duplication"),
        ('faults = "crash=1"', "init=set()", "init=set(), durable=True", "only crashes that keep senders"),
        ('strategy = "cover"', "m.n > self", "m.n < self", "only runs without store"),
    ],
)
def test_a_narrower_setting_is_a_lost_claim(after_edit, keys, old, new, loss):
    assert any(loss in str(claim) for claim in after_edit(keys, old, new).lost_claims)


@pytest.mark.parametrize(
    ("old", "new", "is_narrower"),
    [
        ({"constant TOP": "2"}, {"constant TOP": "10"}, False),
        ({"constant TOP": "2"}, {"constant MAX": "1"}, True),
        ({"capacity net": "9"}, {}, False),
        ({"capacity net": "9"}, {"capacity net": "8"}, True),
        ({"range n": "-1..1"}, {"range n": "0..2"}, True),
        ({"fires put": "yes", "fires get": "yes"}, {"fires put": "yes"}, True),
        ({"fires put": "yes", "fires get": "yes"}, {"fires access": "yes"}, False),
        ({"fires put": "yes"}, {"fires idle": "yes", "fires write": "no"}, True),
        ({}, {"fires put": "no"}, False),
    ],
)
def test_settings_are_compared_by_what_they_cover(old, new, is_narrower):
    assert bool(narrower_setting(old, new)) == is_narrower


@pytest.mark.slow
def test_a_covering_baseline_notices_other_observed_values(after_edit):
    [outcome] = after_edit('strategy = "cover"', "] = m.n", "] = self.sent - 1").outcomes
    assert "the reachable values of the state that the properties read changed" in outcome.differences


@pytest.mark.slow
def test_no_reduction_changes_the_digest_of_a_covering_search(tmp_path, monkeypatch):
    (tmp_path / "store.py").write_text(SOURCE, "utf-8")
    model = find_model(str(tmp_path / "store.py"))
    reduced = check(model, strategy="cover", with_digest=True)
    monkeypatch.setattr(CoverPlan, "_classify_messages", lambda *_: None)
    monkeypatch.setattr(CoverPlan, "_is_private", lambda *_: False)
    plain = check(model, strategy="cover", with_digest=True, symmetry=False)
    assert reduced.states.distinct < plain.states.distinct == check(model).states.distinct
    assert reduced.digest == plain.digest is not None
