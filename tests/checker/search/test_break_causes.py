"""A lost symmetry is reported with its node type, its line, and a rewrite that compiles and restores it."""

import json
import textwrap

import pytest

from quorate import LoadError
from quorate.compiler.compile import compile_model
from quorate.data.reasons.symmetry import advise_on_asymmetry
from quorate.language.loading.finder import find_model
from quorate.search.symmetry import reduction
from quorate.search.symmetry.break_causes import find_breaks
from quorate.search.symmetry.static_check import find_asymmetries

MODEL = """\
from quorate import *
class M(Model):
    N = Node(3)
    wal = Map(N, Seq(Int(0, 1), 2), init=())
    term = Map(N, Int(0, 3), init=0)
    leader = Option(N, init=None)
    queue = Seq(N, 3, init=())
    group = Set(N, init=set())
    x = Int(0, 9, init=0)
    @action(a=N, b=N)
    def step(self, a, b):
"""


@pytest.fixture
def advice(tmp_path_factory):
    """A function that returns the advice for an action body, which starts at line 12."""

    def of(body):
        path = tmp_path_factory.mktemp("model") / "m.py"
        path.write_text(MODEL + textwrap.indent(body, " " * 8))
        system = compile_model(find_model(str(path))())
        return [
            advise_on_asymmetry(asymmetry)
            for node, parts in find_asymmetries(system).items()
            for part in parts
            for asymmetry in find_breaks(node, part, system)
        ]

    return of


OTHERS_LIST = "others = [k for k in self.N if k != b]\n"
OTHERS_SET = "others = {k for k in self.N if k != b}\n"
TRUNCATES = "for k in others:\n del self.wal[k][len(self.wal[a]) :]"
TRUNCATES_TO_LOCAL = "n = len(self.wal[a])\nfor k in others:\n del self.wal[k][n:]"

# Each case has a body that loses the symmetry, the end of its advice, and the body that follows the advice.
CASES = {
    "a shared read in a loop over a list": (
        OTHERS_LIST + TRUNCATES,
        (
            "reads len(self.wal[a]) while it writes self.wal[k] in a loop over N (m.py:14); "
            "assign len(self.wal[a]) to a local before the loop"
        ),
        OTHERS_LIST + TRUNCATES_TO_LOCAL,
    ),
    "two shared reads": (
        "for k in self.N:\n self.term[k] = max(self.term[a], self.term[b])",
        "(m.py:13); assign self.term[a] and self.term[b] to locals before the loop",
        "s = self.term[a]\nt = self.term[b]\nfor k in self.N:\n self.term[k] = max(s, t)",
    ),
    "a guard in a loop over a list": (
        OTHERS_LIST + "for k in others:\n require(self.term[k] < 2)\n self.term[k] += 1",
        "move the guard before the loop, as require(all(...))",
        OTHERS_LIST + "require(all(self.term[k] < 2 for k in others))\nfor k in others:\n self.term[k] += 1",
    ),
    "a tie": (
        "self.leader = max(self.N, key=lambda k: self.term[k])",
        "(m.py:12); take the element as an action argument, and require that it is one of the candidates",
        "require(self.term[b] == max(self.term.values()))\nself.leader = b",
    ),
    "a stored list": (
        "self.queue = [k for k in self.N if k != a]",
        "keep the elements in a Set or Bag, or handle one element per step as an action argument",
        "self.group = {k for k in self.N if k != a}",
    ),
    "a read that cannot move": (
        "for k in self.N:\n if self.term[a] < 2:\n  self.term[a] = self.term[k]",
        "handle one node per step, and take it as an action argument",
        "if self.term[a] < 2:\n self.term[a] = self.term[b]",
    ),
}


@pytest.mark.parametrize(("body", "ending", "rewritten"), CASES.values(), ids=CASES)
def test_the_suggested_rewrite_restores_the_symmetry(advice, body, ending, rewritten):
    """Regression: every list was told to become a set, which did not compile if anything else needed its order."""
    [text] = advice(body)
    assert text.endswith(ending)
    assert advice(rewritten) == []


ROUND = """\
from quorate import *
class M(Model):
    N = Node(3)
    Hello = Message(src=N, dst=N)
    net = Network(Hello, order="fifo", capacity=1, when_full="prune")
    epoch = Map(N, Int(0, 3), init=0)
    @action(a=N)
    def elect(self, a):
        require(all((self.epoch[k], 0) <= (self.epoch[a], 1) or self.epoch[a] > 0 for k in self.N))
        for k in self.N:
            if k == a:
                self.epoch[k] += 1
            #
            if k != a:
                self.net.send(self.Hello(src=k, dst=a))
    @invariant
    def newest(self):
        return max([(self.epoch[k], self.epoch[k] % 2) for k in self.N])[0] < 4
"""


def causes_in(source, path):
    path.write_text(source)
    system = compile_model(find_model(str(path))())
    [(node, parts)] = find_asymmetries(system).items()
    return [advise_on_asymmetry(cause) for part in parts for cause in find_breaks(node, part, system)]


def test_a_send_and_a_failing_statement_in_one_loop_are_both_named(tmp_path):
    [text] = causes_in(ROUND, tmp_path / "m.py")
    assert "a send is pruned (m.py:15) before a statement fails (m.py:12); move one of the two" in text
    split = ROUND.replace("            #", "        for k in self.N:").replace("require(all(", "require(all([")
    assert causes_in(split.replace("self.N))", "self.N]))"), tmp_path / "split.py") == []


def test_a_loop_over_a_set_is_told_which_read_to_move(advice):
    with pytest.raises(LoadError) as refusal:
        advice(OTHERS_SET + TRUNCATES)
    [diagnostic] = refusal.value.diagnostics
    assert diagnostic.code == "Q111"
    assert diagnostic.hint.endswith("assign len(self.wal[a]) to a local before the loop")


PARTLY_SYMMETRIC = """\
from quorate import *
class M(Model):
    Acceptor = Node(3)
    Value = Node(2)
    votes = Map(Acceptor, Set(Value), init=set())
    last = Map(Acceptor, Option(Value), init=None)
    @action(a=Acceptor, v=Value)
    def accept(self, a, v):
        self.votes[a].add(v)
        self.last[a] = max([v for v in self.Value if v in self.votes[a]], key=lambda other: 0)
    @invariant
    def few(self):
        return sum(len(self.votes[a]) for a in self.Acceptor if self.last[a] is not None) <= {most}
"""


@pytest.fixture
def check_partly_symmetric(quorate, tmp_path, monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.chdir(tmp_path)

    def run(*options, most=6):
        (tmp_path / "m.py").write_text(PARTLY_SYMMETRIC.format(most=most))
        return quorate("check", "m.py", "--no-z3", *options).out

    return run


@pytest.mark.slow
@pytest.mark.parametrize(("options", "most"), [((), 6), (("-v",), 6), (("-v",), 5)])
def test_the_report_names_the_type_that_lost_its_symmetry(check_partly_symmetric, options, most):
    text = " ".join(check_partly_symmetric(*options, most=most).split())
    assert "up to permutations of Acceptor" in text
    assert text.count("No symmetry reduction for Value: accept") == 1
    assert "(m.py:10)" in text


@pytest.mark.slow
def test_a_break_that_is_found_after_the_early_advice_is_still_named_once(quorate, tmp_path, monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 20)
    monkeypatch.setattr("quorate_reports.commands.check.early_advice.ADVICE_SECONDS", 0)
    monkeypatch.setattr("quorate.search.engine.PROGRESS_SECONDS", 0)
    path = tmp_path / "m.py"
    path.write_text(PARTLY_SYMMETRIC.format(most=6))
    assert quorate("check", path, "--no-z3").err.count("No symmetry reduction for Value") == 1


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "runs",
    [[()], [("--reduce",)], [("--store", "search", "--max-depth", "2"), ("--store", "search", "--resume")]],
    ids=["in memory", "reduced", "resumed"],
)
def test_json_names_the_type_that_lost_its_symmetry(check_partly_symmetric, runs):
    for options in runs:
        symmetry = json.loads(check_partly_symmetric("--format", "json", *options))["symmetry"]
        assert (symmetry["nodes"], symmetry["reason"]) == (["Acceptor"], None)
        assert [(entry["node"], entry["place"]["line"]) for entry in symmetry["breaks"]] == [("Value", 10)]
