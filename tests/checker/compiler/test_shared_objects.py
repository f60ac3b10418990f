"""Error Q510 refuses a model that changes an object which is in two places of the state.

Version 1.6.0 checked such a model with two copies, and warned only about records. Whether Python shares the object was
decided by hand.
"""

import textwrap

import pytest
from lint_file import lint

from quorate import check, prove, simulate
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, LoadError
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """\
from copy import copy, deepcopy
from dataclasses import dataclass, field, replace
from typing import Annotated
from quorate import *

N = Node(2)

@dataclass
class Peer:
    is_up: bool = True
    seen: set[N] = field(default_factory=set)

    def learn(self, n):
        self.seen.add(n)

@dataclass(frozen=True)
class Report:
    seen: set[N]

class M(Model):
    peers = Map(N, Peer, init=Peer())
    backup = Option(Peer, init=None)
    history = Seq(Peer, 2, init=())
    report = Option(Report, init=None)
    network = Network(Report)

    def keep(self, peer):
        self.backup = peer

    @action(a=N, b=N)
    def gossip(self, a, b):
        self.peers[a].learn(b)

    @action(b=N)
    def amend(self, b):
        self.history[0].learn(b)

    @action(a=N, b=N)
    def step(self, a, b):
"""


@pytest.mark.parametrize(
    ("body", "is_shared"),
    [
        ("self.backup = self.peers[a]", True),
        ("me = self.peers[a]\nself.history.append(me)", True),
        ("self.keep(self.peers[a])", True),
        ("self.backup = replace(self.peers[a], is_up=False)", True),
        ("self.backup = copy(self.peers[a])", True),
        ("self.peers[a].seen = self.peers[b].seen", True),
        ("self.report = Report(self.peers[a].seen)", True),
        ("self.history = [self.peers[a]]", True),
        ("self.backup = min(self.peers.values(), key=lambda peer: len(peer.seen))", True),
        ("self.peers[a] = Peer()\nself.backup = self.peers[a]", True),
        ("new = Peer()\nself.peers[a] = new\nself.backup = new", True),
        ("seen = set()\nself.peers[a].seen = seen\nseen.add(b)", False),
        ("self.history = self.history + self.history[1:]", True),
        ("self.history = [peer for peer in self.history for _ in N]", True),
        ("self.history = [peer for k in N for peer in [Peer()] for _ in N]", True),
        ("self.backup = self.history[-1]\nself.history = self.history[1:]", True),
        ("k = len(self.peers[a].seen) - 1\nself.history = self.history[:k] + self.history[k + 1 :]", True),
        ("self.history = [peer for peer in self.history if peer.is_up]", False),
        ("self.history.insert(0, Peer())", False),
        ("self.history.sort(key=lambda peer: peer.is_up)\nself.history[0].is_up = False", False),
        ("self.history.reverse()", False),
        ("self.history = self.history[1:] + self.history[:1]", False),
        ("k = len(self.peers[a].seen)\nself.history = self.history[:k] + self.history[k + 1 :]", False),
        ("first, *rest = self.history\nself.history = rest\nself.backup = first", False),
        ("self.backup = self.history[-1]\nself.history = self.history[:-1]", False),
        ("self.backup = deepcopy(self.peers[a])", False),
        ("self.backup = replace(self.peers[a], seen=set())", False),
        ("self.peers[a] = replace(self.peers[a], is_up=False)", False),
        ("self.backup = self.peers[a]\nself.peers[a] = Peer()", False),
        ("self.keep(self.peers[a])\nself.peers[a] = Peer()", False),
        ("new = Peer()\nif a == b:\n    self.peers[a] = new\nelse:\n    self.backup = new", False),
        ("seen = set()\nif a == b:\n    self.peers[a].seen = seen\nelse:\n    seen.add(b)", False),
        ("self.peers[a].seen = set(self.peers[b].seen)", False),
        ("self.peers[a].is_up = self.peers[b].is_up", False),
        ("self.network.send(Report(self.peers[a].seen))", False),
        ("new = Peer()\nnew.is_up = False\nself.backup = new", False),
    ],
)
def test_a_store_is_refused_if_python_would_share_the_object(tmp_path, body, is_shared):
    (tmp_path / "m.py").write_text(MODEL + textwrap.indent(body, " " * 8) + "\n")
    found = lint(str(tmp_path / "m.py"))
    assert [item.code for item in found if item.severity == "error"] == ["Q510"] * is_shared


@pytest.mark.parametrize(
    "body",
    [
        "old = replace(self.peers[a])\nself.peers[a].learn(b)\nrequire(b in old.seen)",
        "seen = self.peers[a].seen\nmore = {b}\nself.peers[a].seen |= more\nrequire(b in seen)",
        "for peer in self.history:\n    self.history.remove(peer)",
    ],
)
def test_a_local_that_python_would_keep_current_is_left_to_cpython(tmp_path, body):
    (tmp_path / "m.py").write_text(MODEL + textwrap.indent(body, " " * 8) + "\n")
    assert {item.code for item in lint(str(tmp_path / "m.py")) if item.is_limit} == {"Q509"}


@pytest.mark.parametrize(
    "body",
    [
        "me = self.peers[a]\nself.history.append(me)\nme.is_up = False\nself.peers[a] = Peer()",
        "old = self.history.pop()\nself.backup = old\nself.history.append(old)\nold.is_up = False\nself.backup = None",
        "new = Peer()\nself.backup = new\nself.backup.is_up = False\nrequire(new.is_up)",
        "before = self.peers\nself.peers[a].is_up = False\nrequire(before != self.peers)",
    ],
)
def test_a_dataclass_with_two_names_is_left_to_cpython(tmp_path, body):
    (tmp_path / "m.py").write_text(MODEL + textwrap.indent(body, " " * 8) + "\n")
    assert {item.code for item in lint(str(tmp_path / "m.py")) if item.is_limit} == {"Q509"}


@pytest.mark.parametrize(
    "test",
    [
        "a == b or seen <= self.peers[a].seen",
        "seen != self.peers[a].seen",
        "seen <= self.peers[b].seen",
        "not seen == self.peers[a].seen",
    ],
)
def test_an_assertion_that_compares_a_snapshot_with_its_source_is_left_to_cpython(tmp_path, test):
    body = f"seen = self.peers[a].seen\nself.tell(a, b)\nassert {test}"
    helper = "\n    def tell(self, a, b):\n        self.peers[a].seen.add(b)\n"
    (tmp_path / "m.py").write_text(MODEL + textwrap.indent(body, " " * 8) + "\n" + helper)
    assert {item.code for item in lint(str(tmp_path / "m.py")) if item.is_limit} == {"Q509"}


def test_the_argument_of_a_helper_that_has_returned_is_no_snapshot(tmp_path):
    path = tmp_path / "tally.py"
    path.write_text("""\
from quorate import *
class Tally(Model):
    N = Node(2)
    Info = Record(log=Seq(Bool(), 1))
    heard = Map(N, Map(N, Info | None), init=None)
    done = Bool(init=False)
    def is_full(self, table):
        return all(table[s] is not None for s in self.N)
    @action(i=N, j=N)
    def hear(self, i, j):
        was_full = self.is_full(self.heard[i])
        self.heard[i][j] = self.Info(log=[])
        if not was_full and self.is_full(self.heard[i]):
            best = max((a for a in self.heard[i].values() if a is not None), key=lambda a: len(a.log))
            self.done = len(best.log) == 0
""")
    assert ModelBuild(find_model(str(path))).fallback() is None


STEPS = """\
import heapq
from copy import deepcopy
from dataclasses import dataclass
from quorate import *

NOBODY = set()

@dataclass
class Job:
    done: bool = False

class M(Model):
    K = Int(0, 1)
    a = Seq(K, 2, init=[])
    b = Seq(K, 2, init=[])
    c = Seq(K, 2, init=[])
    cold = Set(K, init=frozenset())
    sets = Map(K, Set(K), init=set())
    others = Map(K, Set(K), init=set())
    counts = Map(K, K, init=0)
    totals = Map(K, K, init=0)
    jobs = Map(K, Job, init=Job())
    current = Option(Job, init=None)
    phase = Int(0, 3, init=0)

    @invariant
    def unfinished(self):
        return self.phase < 3 or len(self.a) < 2
"""
FORCE_CPYTHON = "while False:\n    pass\n"


@pytest.fixture
def steps(tmp_path):
    """A function that loads a model with one action for each body, which run in that order."""

    def load(bodies, interpreted=()):
        source = STEPS
        for phase, body in enumerate(bodies):
            prefix = FORCE_CPYTHON * (phase in interpreted)
            lines = f"require(self.phase == {phase})\n{prefix}{body}\nself.phase += 1"
            source += f"\n    @action\n    def step_{phase}(self):\n{textwrap.indent(lines, ' ' * 8)}\n"
        (tmp_path / "m.py").write_text(source)
        return find_model(str(tmp_path / "m.py"))()

    return load


ENGINES = pytest.mark.parametrize("interpreted", [(), (0,), (1,), (0, 1, 2)], ids=str)


@pytest.mark.slow_after_first
@ENGINES
@pytest.mark.parametrize(
    "bodies",
    [
        ("self.b = self.a", "self.a.append(1)"),
        ("self.b = self.a", "self.b += [1]"),
        ("self.b = self.a", "heapq.heappush(self.b, 1)"),
        ("self.a = self.b = []", "self.a.append(1)"),
        # The guard reads the other copy, and disables the step.
        ("self.b = self.a", "self.a.append(1)\nrequire(self.b)"),
        # A step undoes its change.
        ("self.b = self.a", "self.a.append(1)\nself.counts[0] = len(self.b)\nself.a.pop()"),
        ("self.b = self.a", "self.a.append(1)\nself.a.clear()"),
        ("self.b = self.a", "heapq.heappush(self.a, 1)\nheapq.heappop(self.a)"),
        ("self.sets[0] = self.sets[1]", "self.sets[1] |= {0}\nself.sets[1] -= {0}"),
        ("self.totals = self.counts", "self.counts[0] = 1\nself.counts[0] = 0"),
        ("self.current = self.jobs[0]", "job = self.current\njob.done = True\njob.done = False"),
        # A step moves the object before another changes it.
        ("self.b = self.a", "self.c, self.b = self.b, []", "self.c.append(1)"),
        ("self.b = self.a", "moved = self.b\nself.b = []\nself.c = moved", "self.c.append(1)"),
        ("self.sets[0] = self.sets[1]", "self.sets[1].add(0)"),
        ("self.others = dict(self.sets)", "self.sets[1].add(0)"),
        ("self.sets = dict.fromkeys(self.K, set())", "self.sets[1].add(0)"),
        ("self.totals = self.counts", "self.counts[0] = 1"),
        ("self.sets[0] = NOBODY", "self.sets[1] = NOBODY", "self.sets[1].add(0)"),
        ("self.current = self.jobs[0]", "self.current.done = True"),
        ("self.current = self.jobs[0]", "require(self.current is self.jobs[0])"),
    ],
)
def test_a_change_in_a_later_step_refuses_the_model(steps, bodies, interpreted):
    with pytest.raises(LoadError) as refusal:
        check(steps(bodies, interpreted), strategy="exact")
    assert {error.code for error in refusal.value.diagnostics} == {"Q510"}


@pytest.mark.slow_after_first
@ENGINES
@pytest.mark.parametrize(
    "bodies",
    [
        ("self.b = list(self.a)", "self.a.append(1)"),
        ("self.b = self.a", "self.a = [*self.a, 1]"),
        ("self.b = self.a", "self.c.append(len(self.b))"),
        ("self.a, self.b = self.b, self.a", "self.a.append(1)"),
        ("self.sets[0] = self.cold", "self.cold |= {1}"),
        ("self.others = dict(self.sets)", "self.sets[1] = {0}"),
        ("self.current = deepcopy(self.jobs[0])", "self.current.done = True"),
        ("self.current = self.jobs[0]", "self.jobs[0] = Job(done=True)"),
    ],
)
def test_a_shared_object_that_never_changes_is_accepted(steps, bodies, interpreted):
    assert check(steps(bodies, interpreted), strategy="exact").states.distinct == 3


@pytest.mark.slow_after_first
@pytest.mark.parametrize("interpreted", [(), (0, 1)], ids=str)
@pytest.mark.parametrize(
    ("store", "change", "edit"),
    [
        ("self.b = self.a", "self.a.append(1)", "self.b = list(self.a)"),
        ("self.others = self.sets", "self.sets[0].add(1)", "self.others = deepcopy(self.sets)"),
        ("self.current = self.jobs[0]", "self.current.done = True", "self.current = deepcopy(self.jobs[0])"),
    ],
)
def test_the_refusal_shows_an_edit_that_ends_it(steps, store, change, edit, interpreted):
    with pytest.raises(LoadError) as refusal:
        check(steps((store, change), interpreted), strategy="exact")
    assert edit in refusal.value.diagnostics[0].hint
    assert check(steps((edit, change), interpreted), strategy="exact").states.distinct == 3


@pytest.mark.slow
@pytest.mark.parametrize("interpreted", [(), (0, 1)], ids=str)
def test_every_analysis_refuses_the_model(steps, quorate, tmp_path, interpreted):
    bodies = ("self.b = self.a", "self.a.append(1)")
    for analysis in (prove, lambda model: simulate(model, seed=1, walks=5)):
        with pytest.raises(LoadError):
            analysis(steps(bodies, interpreted))
    for options in (["-q"], ["--format", "json"], ["--reduce"], ["--along", "step_0, step_1"]):
        assert quorate("check", tmp_path / "m.py", *options, "--out", tmp_path).code == Exit.LOAD
