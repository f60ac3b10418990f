"""Compiled picks have the steps that CPython gives them, and no analysis lets the scheduler choose the candidate.

The oracle is the same action in CPython, which tries each order of each set.
"""

import textwrap

import pytest

from quorate import check, prove
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_actions
from quorate.data.errors import Exit, LoadError, NotCompiledError, UsageError
from quorate.language.loading.finder import find_model
from quorate.search.symmetry import reduction

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
from collections import Counter
from quorate import *

ODD = frozenset({1, 3})

class M(Model):
    nodes = Param(3, minimum=1)
    top = Param(1, minimum=1)
    N = Node(nodes)
    Vote = Record(ballot=Int(0, top), node=N)
    Ping = Message(src=N)
    net = Network(Ping)
    votes = Set(Vote, init=set())
    group = Set(N, init=set())
    low = Set(Int(0, 1), init={0, 1})
    high = Set(Int(0, 3), init={2, 3})
    out = Option(N, init=None)
    x = Int(0, 9, init=0)
    done = Bool(init=False)

    @action(v=Vote, fair="weak")
    def vote(self, v):
        require(not self.done and v.node not in self.group)
        self.votes.add(v)
        self.group.add(v.node)
        self.net.send(self.Ping(v.node))

    def is_done(self):
        return self.done

    finishes = eventually(is_done)
    can_finish = recoverable(is_done)

    @invariant
    def is_consistent(self):
        return self.done or self.out is None

    @action(a=N, fair="weak")
    def step(self, a):
        require(not self.done and len(self.votes) > 0 and len(self.group) > 0)
        self.done = True
"""


@pytest.fixture
def model(tmp_path):
    def load(body, members=""):
        source = MODEL + textwrap.indent(body, " " * 8) + "\n\n" + textwrap.indent(textwrap.dedent(members), " " * 4)
        (tmp_path / "m.py").write_text(source + "\n", encoding="utf-8")
        return find_model(f"{tmp_path / 'm.py'}:M")

    return load


HIGHEST = "self.out = max(self.votes, key=lambda v: v.ballot).node"
BLOCKS = "require(next(iter(self.low)) == 1)"
COMPILED = [
    HIGHEST,
    BLOCKS,
    "self.x = next(v.ballot for v in self.votes)",
    "self.x = next(iter(ODD))",
    "self.out = next((m.src for m in self.net.of(self.Ping) if m.src != a), None)",
    "self.group.pop()",
    "rest = set(self.group)\nself.out = a if a in rest else rest.pop()\nself.x = len(rest)",
    "a = next(iter(self.group - {a}), a)\nself.out = a",
    "some = [v for v in self.votes if v.node != a]\nif some:\n    self.out = min(some, key=lambda v: v.ballot).node",
    "score = {n: 0 for n in self.group}\nself.out = max(score, key=lambda n: score[n])",
    "require(next(iter(self.group)) == a)",
    "within(next(iter(self.group)) == a)",
    "self.done = next(iter(self.low)) == 1",
    "self.x = next(1 // k for k in self.low)",
    "self.x = next(k for k in self.low if k > 1)",
    # The candidates of each pick depend on the other one, in either order.
    """\
if a in self.group:
    n = next(iter(self.group))
    self.x = next(k for k in self.high if n == a or k > 2)
else:
    self.x = next(iter(self.high))
    n = next(iter(self.group if self.x == 3 else {a}))
self.out = n""",
]


def findings(build, **options):
    result = check(build, strategy="exact", with_digest=True, deadlock=True, keep_going=True, threads=1, **options)
    verdicts = {item.name: item.verdict.name for item in result.properties}
    return result.digest, result.states, verdicts, [(action.enabled, action.generated) for action in result.actions]


@pytest.mark.parametrize("body", COMPILED)
def test_a_compiled_pick_has_the_states_steps_and_verdicts_of_cpython(model, body):
    build = ModelBuild(model(body))
    assert build.system().actions[-1].picks
    assert findings(build) == findings(ModelBuild(model(body), interpreted=["step"]))


@pytest.mark.parametrize(
    "body",
    [
        "self.x = next(iter(self.low)) + next(iter(self.low))",
        "either = self.low if a in self.group else self.high\nself.x = next(iter(either)) + next(iter(self.low))",
        "for n in self.N:\n    self.x += next(iter(self.low))",
        "self.x = sum(next(iter(self.low)) for n in self.N)",
        "self.x = next(k + j for k in (0, 4) for j in self.low)",
        "items = list(self.high)\nitems.append(0)\nself.x = items[0]",
        "counts = Counter(v.ballot for v in self.votes)\nself.x = max(counts, key=lambda b: counts[b])",
        "checkpoint(next(iter(self.low)) >= 0)",
    ],
)
def test_a_pick_that_one_argument_cannot_replace_stays_in_cpython(model, body):
    assert "Q111" in {limit.code for limit in ModelBuild(model(body)).fallback().limits}


def test_a_pick_with_too_many_candidates_for_a_kernel_stays_in_cpython(model, monkeypatch):
    monkeypatch.setattr("quorate.compiler.lowering.picks.MAX_FAN_OUT", 5)
    assert ModelBuild(model(BLOCKS)).fallback() is not None


def test_an_action_cannot_test_whether_a_pick_enables_another(model):
    members = "@action(a=N)\ndef follow(self, a):\n    require(self.enabled(self.step, a))"
    with pytest.raises(LoadError) as refusal:
        ModelBuild(model(BLOCKS, members)).fallback()
    assert [diagnostic.code for diagnostic in refusal.value.diagnostics] == ["Q616"]


@pytest.mark.parametrize("options", [{"strategy": "cover"}, {"reduce": True}, {"audit": True}, {"store": "levels"}])
@pytest.mark.parametrize(("least", "code"), [(0, Exit.HOLDS), (2, Exit.MODEL_FAULT)])
def test_every_search_fails_only_at_an_empty_pick(model, least, code, options, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    picking = model(f"self.x = next(k for k in self.low if k >= {least})")
    assert check(picking, properties=["is_consistent"], **options).exit_code == code


@pytest.mark.parametrize("body", [HIGHEST, "self.done = next(iter(self.group)) == a and len(self.group) == 3"])
def test_symmetry_reduction_keeps_the_verdicts(model, body, monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr(reduction, "MIN_PERMUTATIONS", 2)
    options = {"strategy": "exact", "deadlock": False, "keep_going": True}
    reduced = check(model(body), **options)
    plain = check(ModelBuild(model(body), interpreted=["step"]), **options)
    assert [use.cause for use in reduced.symmetry.full_graph] == ["picks", "picks"]
    assert reduced.states == plain.states
    assert [item.verdict.name for item in reduced.properties] == [item.verdict.name for item in plain.properties]


# -- proofs

FOR_ANY_SIZE = {"for_any": ["nodes", "top"], "workers": 1, "lemma_time": 0}
CHOOSES_HIGHEST = """
    @invariant
    def is_highest(self):
        return self.out is None or any(
            v.node == self.out and all(v.ballot >= w.ballot for w in self.votes) for v in self.votes
        )
"""


@pytest.mark.parametrize(
    "body",
    [
        HIGHEST,
        "listed = [v for v in self.votes]\nself.out = max(listed, key=lambda v: v.ballot).node",
        f"if self.top > 1:\n    self.x = next(iter(self.low))\n{HIGHEST}",
    ],
)
def test_a_pick_is_proved_for_any_size(model, body):
    result = prove(model(body, CHOOSES_HIGHEST), properties=["is_consistent", "is_highest"], **FOR_ANY_SIZE)
    assert result.verdict.name == "proved"


def test_a_proof_does_not_depend_on_the_winner_of_a_tie(model):
    members = "@invariant\ndef stays_zero(self):\n    return self.x == 0"
    result = prove(model("self.x = max(self.low, key=lambda k: 0)", members), properties=["stays_zero"], **FOR_ANY_SIZE)
    assert result.verdict.name == "violated"


@pytest.mark.parametrize(("body", "is_proved"), [("pass", True), (BLOCKS, False)])
def test_a_liveness_proof_does_not_force_the_lucky_candidate(model, body, is_proved):
    members = "@init(v=Vote)\ndef start(self, v):\n    self.votes.add(v)\n    self.group.add(v.node)\n"
    members += "@invariant\ndef has_votes(self):\n    return len(self.votes) > 0 and len(self.group) > 0"
    result = prove(model(body, members), properties=["finishes", "has_votes"], generalize=False, workers=1)
    assert (result.properties["finishes"].verdict.name == "proved") == is_proved


# -- the analyses that cannot tell a lucky step from a certain one


def test_covering_refuses_liveness(model):
    with pytest.raises(UsageError, match="step picks from a set"):
        check(model(BLOCKS), properties=["finishes"], strategy="cover")


def test_a_search_on_disk_refuses_deadlocks(model, tmp_path):
    with pytest.raises(NotCompiledError):
        check(model(BLOCKS), properties=[], deadlock=True, store=tmp_path / "levels")


def test_the_comparison_of_edited_actions_refuses_a_pick(model):
    with pytest.raises(NotCompiledError):
        compile_actions(model(BLOCKS)())


SMALL = """\
from quorate import *

class Spec(Model):
    jobs = Set(Int(1, 2), init={1, 2})
    x = Int(0, 2, init=0)

    @action
    def run(self):
        self.x = next(iter(self.jobs))

    @invariant
    def is_small(self):
        return self.x < 2

    @chance
    def ends_high(self):
        return self.x == 2

class Implementation(Model):
    jobs = Set(Int(1, 2), init={1, 2})
    x = Int(0, 2, init=0)

    @action
    def run(self):
        self.x = 2

    implements = refines(Spec)
"""


@pytest.mark.parametrize("command", ["check m.py:Implementation", "chance m.py:Spec", "mend m.py:Spec"])
def test_a_command_refuses_a_pick_at_its_line(command, quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "m.py").write_text(SMALL, encoding="utf-8")
    result = quorate(*command.split())
    assert result.code == Exit.LOAD
    assert "m.py:9:18: error[Q111]" in result.err
