"""A local that is only read is a snapshot, and Quorate says so where ordinary Python would have an alias."""

import textwrap

import pytest
from lint_file import lint

pytestmark = pytest.mark.never_sampled

MODEL = """\
from quorate import *
class M(Model):
    fixed = Param(False)
    N = Node(2)
    Peer = Record(term=Int(0, 1), up=Bool())
    peer = Map(N, Peer, init=Peer(0, False))
    group, log = Set(N, init=set()), Seq(Int(0, 1), 2, init=())
    x = Int(0, 2, init=0)
    @invariant
    def small(self): return self.x <= 1 or len(self.group) > 0
    @action(n=N)
    def step(self, n):
"""
HELPERS = """
    def promote(self, k): self.peer[k].term = 1
    def promote_past(self, k, old):
        self.promote(k)
        self.x = old.term
    def promote_later(self, *, node): self.promote(node)
    def promote_all(self):
        for n in self.group: self.peer[n].term = 1
    def restart(self, k):
        self.peer[k] = self.Peer(0, False)
        self.peer[k].term = 1
    def follow(self, k, leader): self.peer[k].term = leader.term
    def join(self, k):
        self.group.add(k)
        return True
def enroll(model, k): model.join(k)
"""


@pytest.fixture
def diagnostics(tmp_path):
    def of(body):
        (tmp_path / "m.py").write_text(MODEL + textwrap.indent(body, " " * 8) + HELPERS)
        found = lint(str(tmp_path / "m.py"))
        return [item for item in found if not item.code.startswith("Q90")]

    return of


@pytest.mark.parametrize(
    ("body", "is_stale"),
    [
        ("me = self.peer[n]\nself.peer[n].term = 1\nself.x = me.term", True),
        ("old = self.group\nif self.x: self.group.add(n)\nself.x = len(old)", True),
        ("old = self.group\nfor k in self.N:\n self.x = len(old)\n self.group.add(k)", True),
        ("me = self.peer[n]\nself.peer[n].up = True\nself.x = me.term", False),
        ("me = self.peer[n]\nself.peer[n] = self.Peer(1, True)\nself.x = me.term", False),
        ("me = self.peer[n]\nself.peer[n].term = 1 - me.term", False),
        ("old = set(self.group)\nself.group.add(n)\nself.x = len(old)", False),
        ("old = self.group\nif self.x:\n self.group.add(n)\n return\nself.x = len(old)", False),
        ("me = self.peer[n]\nself.promote(n)\nself.x = me.term", True),
        ("me = self.peer[n]\nself.promote_later(node=n)\nself.x = me.term", True),
        ("me = self.peer[n]\nM.promote(self, n)\nself.x = me.term", True),
        ("old = self.group\nif self.join(n): self.x = len(old)", True),
        ("old = self.group\nenroll(self, n)\nself.x = len(old)", True),
        ("peers = self.peer.values()\nself.promote(n)\nself.x = sum(p.term for p in peers)", True),
        ("me = self.peer[n]\nself.promote(n)\nself.x = int(me.up)", False),
        ("me = self.peer[n]\nself.promote(n)\nself.follow(n, me)", True),
        ("me = self.peer[n]\nself.promote(n)\nself.peer[n] = me", True),
        ("for k in self.N:\n a, b = self.peer[n], self.peer[k]\n self.follow(k, a)\n self.follow(n, b)", True),
        ("me = self.peer[n]\nself.restart(n)\nself.x = me.term", False),
        ("me = self.peer[n]\nself.promote_all()\nself.x = me.term", True),
        ("for k in self.N:\n me, other = self.peer[n], self.peer[k]\n me.term = 1\n self.x = other.term", True),
        ("for k in self.N:\n me, other = self.peer[n], self.peer[k]\n me.term = 1\n self.x = me.term", False),
        ("for p in self.peer.values():\n self.promote(n)\n self.x = p.term", True),
        ("for k, p in self.peer.items():\n self.x = p.term\n self.promote(k)", False),
        ("self.promote_past(n, self.peer[n])", True),
        ("me = self.peer[n]\nfor k in set(self.N) - {n}:\n self.follow(k, me)", False),
        ("me = self.peer[n]\nfor k in [k for k in self.N if k != n]:\n self.follow(k, me)", False),
        (
            "for k in [k for k in self.N if k != n]:\n me = self.peer[n]\n self.promote(k)\n self.x = me.term\n n = k",
            True,
        ),
        ("for k in self.N:\n me = self.peer[k]\n if k != n: self.promote(n)\n self.x = me.term", False),
    ],
)
def test_a_read_is_left_to_cpython_if_an_alias_would_give_another_value(diagnostics, body, is_stale):
    assert [item.code for item in diagnostics(body)] == ["Q509"] * is_stale


@pytest.mark.usefixtures("slow_python")
def test_a_passing_check_shows_the_note_with_both_lines(diagnostics, quorate, tmp_path):
    diagnostics("me = self.peer[n]\nself.peer[n].term = 1\nself.x = me.term")
    output = " ".join(quorate("check", tmp_path / "m.py", "--no-z3").out.split())
    assert "line 14: this may change an object that has a second name from line 13" in output


@pytest.mark.parametrize(
    ("body", "codes"),
    [
        ("if self.x: v = 1\nelif self.fixed: v = 2\nelse: return\nself.x = v", []),
        ("if self.fixed: v = 2\nelse: return\nself.x = v", []),
        ("if self.x: v = 1\nelif self.group: return\nelse: return\nself.x = v", []),
        ("if self.x: v = 1\nelif self.fixed: return\nself.x = v", ["Q202"]),
    ],
)
def test_definite_assignment_follows_the_control_flow(diagnostics, body, codes):
    assert [item.code for item in diagnostics(body)] == codes


@pytest.mark.parametrize(
    "body",
    [
        "a = [0, 0, 1]\na.sort(key=lambda v: a.count(v))",
        "a = set()\na.add(*self.group)",
        "a = b = []\na.append(1)\nself.x = len(b)",
        "a = []\nb = (a, a)\na.append(1)\nself.x = len(b[0])",
        "a = []\nb = []\nfor k in range(2):\n a.append(k)\n self.x = len(b)\n b = a",
        "a = [0]\nfor k in a:\n if not k: a.append(1)",
        "a = set()\na |= self.group\na.add(n)",
        "a = self.group | {n}\na.add(n)",
        "a = {n} | {n}\nb = a\na |= self.group\nself.x = len(b)",
        "a, b = [], []\na, b = b, a\na.append(1)",
        "a = []\nb = []\nb += [a]\na.append(1)\nself.x = len(b[0])",
    ],
)
def test_a_change_to_a_shared_collection_does_not_compile(diagnostics, body):
    assert "Q503" in [item.code for item in diagnostics(body)]


def test_an_ambiguous_operator_on_a_part_of_the_state_runs_in_cpython_and_gets_both_rewrites(diagnostics):
    [error] = diagnostics("mine = self.log\nmine += [1]")
    assert error.is_limit
    assert "mine.extend([1])" in error.hint
    assert "mine = mine + [1]" in error.hint
