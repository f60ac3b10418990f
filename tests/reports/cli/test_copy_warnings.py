"""No command compiles an action whose copy can miss a write, and both rewrites of such an action compile."""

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
NOTE = "this may change an object that has a second name from line 20"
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
        "simulate m.py --walks 5",
    ],
)
@pytest.mark.usefixtures("slow_python")
def test_every_report_of_a_search_has_the_note(write, quorate, command):
    write(SNAPSHOT)
    outcome = quorate(*command.split())
    report = Path("page.html").read_text() if "--report" in command else outcome.out + outcome.err
    assert NOTE in " ".join(report.split())


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "command",
    ["prove m.py", "prove m.py --engine bmc --max-depth 2", "check m.py --reduce", "check m.py --store states"],
)
def test_an_analysis_of_compiled_code_refuses_the_model(write, quorate, command):
    write(SNAPSHOT)
    outcome = quorate(*command.split())
    assert outcome.code == 150
    assert "Q509" in outcome.err


@pytest.mark.slow
def test_a_suite_reuses_no_proof_after_an_edit_that_drops_the_copy(write, quorate):
    write(SNAPSHOT.replace("= self.group", "= set(self.group)"))
    assert quorate("test", "--update").code == 0
    write(SNAPSHOT)
    assert quorate("test").code != 0


@pytest.mark.parametrize(
    ("body", "with_copy", "as_in_python"),
    [
        (
            SNAPSHOT,
            "old = set(self.group)\nself.group.add(n)\nself.grew = n not in old",
            "self.group.add(n)\nself.grew = n not in self.group",
        ),
        (
            "me = self.peer[n]\nself.peer[n].term = 1\nself.grew = me.term == 0",
            "me = self.peer[n]._replace()\nself.peer[n].term = 1\nself.grew = me.term == 0",
            "self.peer[n].term = 1\nself.grew = self.peer[n].term == 0",
        ),
        (
            "peers = self.peer\nself.peer[n].term = 1\nself.grew = peers[n].term == 0",
            "peers = deepcopy(self.peer)\nself.peer[n].term = 1\nself.grew = peers[n].term == 0",
            "self.peer[n].term = 1\nself.grew = self.peer[n].term == 0",
        ),
        (
            "old = self.peer\nself.peer[n] = self.Peer(0)\nself.peer[n].term = 1\nrequire(old[n].term)",
            "old = deepcopy(self.peer)\nself.peer[n] = self.Peer(0)\nself.peer[n].term = 1\nrequire(old[n].term)",
            "self.peer[n] = self.Peer(0)\nself.peer[n].term = 1\nrequire(self.peer[n].term)",
        ),
        (
            "for p in self.peer.values():\n    self.peer[n].term = 1\n    self.grew = p.term == 0",
            "for p in deepcopy(self.peer).values():\n    self.peer[n].term = 1\n    self.grew = p.term == 0",
            "for k in self.N:\n    self.peer[n].term = 1\n    self.grew = self.peer[k].term == 0",
        ),
        (
            "for k in self.sent:\n    self.sent.discard(k)",
            "for k in list(self.sent):\n    self.sent.discard(k)",
            "for k in self.N:\n    if k in self.sent:\n        self.sent.discard(k)",
        ),
    ],
)
def test_either_rewrite_compiles(write, body, with_copy, as_in_python):
    def findings(text):
        write(text)
        return [item for item in lint("m.py") if not item.code.startswith("Q90")]

    assert {item.code for item in findings(body)} == {"Q509"}
    assert findings(with_copy) == []
    assert findings(as_in_python) == []
