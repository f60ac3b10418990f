"""Every report has the warnings about implicit copies, and both rewrites of each hint end them."""

import textwrap
from pathlib import Path

import pytest
from lint_file import lint

pytestmark = pytest.mark.never_sampled

MODEL = """\
from copy import deepcopy
from quorate import *

class M(Model):
    N = Node(2)
    Peer = Record(term=Int(0, 1))
    group, sent = Set(N, init=set()), Set(N, init=set())
    peer = Map(N, Peer, init=Peer(0))
    grew = Bool(init=False)

    @invariant
    def sent_by_members(self):
        return self.sent <= self.group

    @action(n=N)
    def send(self, n): require(n in self.group); self.sent.add(n)

    @action(n=N)
    def step(self, n):
"""
SNAPSHOT = "old = self.group\nself.group.add(n)\nself.grew = n not in old"
WARNING = "old from line 20 is a snapshot, but in Python it would see the change in line 21"
SUITE = (
    '[[check]]\nmodel = "m.py"\nverdict = "holds"\n\n[[check]]\nmodel = "m.py"\nengine = "prove"\nverdict = "proved"\n'
)


@pytest.fixture
def write(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("quorate.toml").write_text(SUITE)
    return lambda body: Path("m.py").write_text(MODEL + textwrap.indent(body, " " * 8) + "\n")


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "command",
    [
        "check m.py -q",
        "check m.py --format json",
        "check m.py --format junit",
        "check m.py --format github",
        "check m.py --report page.html",
        "check m.py --reduce",
        "check m.py --along step(n1),...",
        "check m.py --store states",
        "simulate m.py --walks 5",
        "prove m.py",
        "prove m.py --format json",
        "prove m.py --engine bmc --max-depth 2",
        "test",
        "test --format json",
        "test --format junit",
        "test --format github",
    ],
)
def test_every_report_has_the_warning(write, quorate, command):
    write(SNAPSHOT)
    outcome = quorate(*command.split())
    report = Path("page.html").read_text() if "--report" in command else outcome.out
    assert WARNING in " ".join(report.split())


@pytest.mark.slow
def test_a_suite_repeats_the_warning_for_a_reused_result_and_loses_no_claim(write, quorate):
    write(SNAPSHOT.replace("= self.group", "= set(self.group)"))
    assert quorate("test", "--update").code == 0
    write(SNAPSHOT)
    for _ in range(2):
        outcome = quorate("test")
        assert outcome.code == 0
        assert WARNING in " ".join(outcome.out.split())
        assert WARNING in Path("quorate-out/test-report.html").read_text()


@pytest.mark.parametrize(
    ("body", "hinted", "with_copy", "as_in_python"),
    [
        (
            SNAPSHOT,
            "bind set(self.group)",
            "old = set(self.group)\nself.group.add(n)\nself.grew = n not in old",
            "self.group.add(n)\nself.grew = n not in self.group",
        ),
        (
            "me = self.peer[n]\nself.peer[n].term = 1\nself.grew = me.term == 0",
            "bind self.peer[n]._replace()",
            "me = self.peer[n]._replace()\nself.peer[n].term = 1\nself.grew = me.term == 0",
            "self.peer[n].term = 1\nself.grew = self.peer[n].term == 0",
        ),
        (
            "peers = self.peer\nself.peer[n].term = 1\nself.grew = peers[n].term == 0",
            "bind deepcopy(self.peer)",
            "peers = deepcopy(self.peer)\nself.peer[n].term = 1\nself.grew = peers[n].term == 0",
            "self.peer[n].term = 1\nself.grew = self.peer[n].term == 0",
        ),
        (
            "old = self.peer\nself.peer[n] = self.Peer(0)\nself.peer[n].term = 1\nrequire(old[n].term)",
            "bind deepcopy(self.peer)",
            "old = deepcopy(self.peer)\nself.peer[n] = self.Peer(0)\nself.peer[n].term = 1\nrequire(old[n].term)",
            "self.peer[n] = self.Peer(0)\nself.peer[n].term = 1\nrequire(self.peer[n].term)",
        ),
        (
            "for p in self.peer.values():\n    self.peer[n].term = 1\n    self.grew = p.term == 0",
            "iterate over deepcopy(self.peer).values()",
            "for p in deepcopy(self.peer).values():\n    self.peer[n].term = 1\n    self.grew = p.term == 0",
            "for k in self.N:\n    self.peer[n].term = 1\n    self.grew = self.peer[k].term == 0",
        ),
        (
            "self.sent = self.group\nself.group.add(n)",
            "store set(self.group)",
            "self.sent = set(self.group)\nself.group.add(n)",
            "self.group.add(n)\nself.sent = self.group",
        ),
        (
            "for k in self.sent:\n    self.sent.discard(k)",
            "iterate over list(self.sent)",
            "for k in list(self.sent):\n    self.sent.discard(k)",
            "for k in self.N:\n    if k in self.sent:\n        self.sent.discard(k)",
        ),
    ],
)
def test_either_rewrite_ends_the_warning_and_compiles(write, body, hinted, with_copy, as_in_python):
    def findings(text):
        write(text)
        return [item for item in lint("m.py") if not item.code.startswith("Q90")]

    [warning] = findings(body)
    assert hinted in warning.hint
    assert findings(with_copy) == []
    assert findings(as_in_python) == []


@pytest.mark.parametrize(
    "body",
    [
        "self.peer[n].term = 1\nfor k in self.N:\n    self.peer[k] = self.peer[n]{}",
        "me, k = self.peer[n]{}, n\nself.peer[k].term = 1\nself.grew = me.term == 0",
    ],
)
def test_a_hint_describes_the_copy_of_a_record_that_it_cannot_name(write, body):
    def hints(suffix):
        write(body.format(suffix))
        return [item.hint for item in lint("m.py") if item.code.startswith("Q91")]

    [hint] = hints("")
    assert " a copy made with ._replace()" in hint
    assert hints("._replace()") == []


@pytest.mark.slow
def test_a_suite_searches_again_if_an_edit_keeps_the_ir_but_changes_the_meaning_in_python(write, quorate):
    Path("quorate.toml").write_text('[[check]]\nmodel = "m.py"\n')
    body = "old = self.group\nif self.grew:\n    {}\nelse:\n    {}\nself.grew = n in old"
    in_place, rebinding = "self.group |= {n}", "self.group = self.group | {n}"
    write(body.format(in_place, rebinding))
    quorate("test")
    assert "1 reused" in quorate("test").out
    write(body.format(rebinding, in_place))
    assert "reused" not in quorate("test").out
