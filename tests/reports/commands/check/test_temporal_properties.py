"""Temporal properties and fault injection on the command line: exit codes, JSON, and saved lassos."""

import json

import pytest

from quorate.data.errors import Exit

MODEL = '''
from quorate import *

class Turns(Model):
    """Two players; who plays is up to them."""
    Player = Node(2)
    points = Map(Player, Int(0, 2), init=0, durable=True)
    mood = Map(Player, Int(0, 1), init=0)

    @action(i=Player, fair="weak")
    def play(self, i):
        require(self.points[i] < 2)
        self.points[i] += 1

    @action(i=Player)
    def sigh(self, i):
        self.mood[i] = 1 - self.mood[i]

    @eventually
    def all_played(m):
        return all(m.points[i] == 2 for i in m.Player)

class Impatient(Turns):
    @action(i=Turns.Player)
    def play(self, i):
        require(self.points[i] < 2)
        self.points[i] += 1
'''


@pytest.fixture
def turns(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    path = tmp_path / "turns.py"
    path.write_text(MODEL)
    return "turns.py"


@pytest.fixture
def lasso_file(quorate, turns, tmp_path):
    assert quorate("check", f"{turns}:Impatient", "--no-z3", "--out", "out").code == Exit.LIVENESS
    return tmp_path / "out" / "all_played.trace.json"


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("name", "options", "code"),
    [
        ("Turns", [], Exit.HOLDS),
        ("Impatient", [], Exit.LIVENESS),
        # A player that crashes permanently never plays again.
        ("Turns", ["--faults", "crash=1"], Exit.LIVENESS),
        ("Turns", ["--faults", "crash=1", "-p", "crashes=0"], Exit.HOLDS),
        ("Turns", ["--faults", "crash", "-p", "crashes=0..1"], Exit.LIVENESS),
        ("Turns", ["--faults", "partition=1"], Exit.HOLDS),
        ("Turns", ["--faults", "crahs=1"], Exit.PARAMETER),
        ("Turns", ["--faults", "crash=99"], Exit.PARAMETER),
        ("Turns", ["--faults", "crash=many"], Exit.USAGE),
        ("Turns", ["--faults", "crash=1,crash=1"], Exit.USAGE),
        ("Turns", ["--faults", ""], Exit.USAGE),
        ("Turns", ["--faults", "loss=1"], Exit.USAGE),
    ],
)
def test_exit_codes_with_liveness_and_faults(quorate, turns, name, options, code):
    outcome = quorate("check", f"{turns}:{name}", "--no-z3", *options)
    assert outcome.code == code
    assert "Traceback" not in outcome.out + outcome.err


def test_lasso_json_has_loop_index(quorate, turns):
    data = json.loads(quorate("check", f"{turns}:Impatient", "--no-z3", "--format", "json").out)
    [prop] = data["properties"]
    assert prop["kind"] == "eventually"
    trace = prop["trace"]
    assert trace["steps"][-1]["state"] == trace["steps"][trace["loop"]]["state"]
    assert data["exit_code"] == Exit.LIVENESS


def test_json_lists_fairness_assumptions_of_holding_property(quorate, turns):
    [prop] = json.loads(quorate("check", f"{turns}:Turns", "--no-z3", "--format", "json").out)["properties"]
    assert prop["fairness"] == [{"action": "play", "strength": "weak", "per": []}]


def test_stuttering_lasso_is_replayed_and_marked_in_graph(quorate, lasso_file):
    """Without fairness, an execution may stutter forever in the initial state although actions are enabled."""
    trace = json.loads(lasso_file.read_text())
    assert (len(trace["steps"]), trace["loop"]) == (1, 0)
    assert quorate("show", lasso_file, "--model", "turns.py:Impatient").code == Exit.LIVENESS
    graph = json.loads(quorate("show", "turns.py:Impatient", "--around", str(lasso_file), "--format", "json").out)
    [node] = [node for node in graph["nodes"] if "stays" in node["flags"]]
    assert "terminal" not in node["flags"]


@pytest.mark.parametrize("form", ["text", "json", "dot", "svg"])
def test_saved_lasso_is_shown_in_each_format(quorate, lasso_file, form):
    # The state graph needs the model, which is loaded only if --model names it.
    named = ["--model", "turns.py:Impatient"] if form == "dot" else []
    outcome = quorate("show", lasso_file, "--format", form, *named)
    assert outcome.code == (Exit.LIVENESS if named else 0)
    assert outcome.out


def test_reproduce_command_keeps_faults_and_finds_same_lasso(quorate, turns):
    outcome = quorate("check", f"{turns}:Turns", "--faults", "crash=1", "--no-z3", "--format", "json")
    command = json.loads(outcome.out)["reproduce"].split()
    assert command[0] == "quorate"
    assert "--faults" in command
    repeated = quorate(*command[1:], "--format", "json")
    assert repeated.code == outcome.code
    steps = [json.loads(each.out)["properties"][0]["trace"]["steps"] for each in (outcome, repeated)]
    assert steps[0] == steps[1]


def test_why_option_uses_faults_of_trace(quorate, turns, tmp_path):
    assert quorate("check", f"{turns}:Turns", "--faults", "crash=1", "--no-z3", "--out", "out").code == Exit.LIVENESS
    trace = str(tmp_path / "out" / "all_played.trace.json")
    outcome = quorate("show", trace, "--model", f"{turns}:Turns", "--why", "play", "--format", "json")
    assert outcome.code == 0
    assert json.loads(outcome.out)


@pytest.mark.slow
@pytest.mark.never_sampled
def test_a_temporal_property_that_is_not_named_affects_prove_only_if_it_is_violated(quorate, turns):
    assert quorate("prove", f"{turns}:Turns", "--only", "all_played").code == Exit.HOLDS
    # The model has no other property to prove.
    assert quorate("prove", f"{turns}:Turns").code == Exit.VACUOUS
    assert quorate("prove", f"{turns}:Turns", "--faults", "crash=1").code == Exit.LIVENESS
