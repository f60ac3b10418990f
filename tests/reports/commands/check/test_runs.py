"""Properties of runs and faults on the command line: exit codes, files, JSON, and the commands that read a lasso."""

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
        # one who is down for good does not play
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
def test_exit_codes(quorate, turns, name, options, code):
    outcome = quorate("check", f"{turns}:{name}", "--no-z3", *options)
    assert outcome.code == code
    assert "Traceback" not in outcome.out + outcome.err


def test_the_json_of_a_lasso_has_its_loop(quorate, turns):
    data = json.loads(quorate("check", f"{turns}:Impatient", "--no-z3", "--format", "json").out)
    [found] = data["properties"]
    assert found["kind"] == "eventually"
    trace = found["trace"]
    assert trace["steps"][-1]["state"] == trace["steps"][trace["loop"]]["state"]
    assert data["exit_code"] == Exit.LIVENESS


def test_the_json_of_a_property_that_holds_names_the_fairness_that_it_rests_on(quorate, turns):
    [found] = json.loads(quorate("check", f"{turns}:Turns", "--no-z3", "--format", "json").out)["properties"]
    assert found["fairness"] == [{"action": "play", "strength": "weak", "per": []}]


def test_a_run_that_stops_is_replayed_and_marked_where_it_stops(quorate, lasso_file):
    """Nobody has to play, so a run may stop in the initial state, though steps are possible there."""
    trace = json.loads(lasso_file.read_text())
    assert (len(trace["steps"]), trace["loop"]) == (1, 0)
    assert quorate("show", lasso_file, "--model", "turns.py:Impatient").code == Exit.LIVENESS
    graph = json.loads(quorate("show", "turns.py:Impatient", "--around", str(lasso_file), "--format", "json").out)
    [node] = [node for node in graph["nodes"] if "stays" in node["flags"]]
    assert "terminal" not in node["flags"]


@pytest.mark.parametrize("form", ["text", "json", "dot", "svg"])
def test_a_saved_lasso_can_be_shown(quorate, lasso_file, form):
    # the states around it are those of the model, which is only run if it is named
    named = ["--model", "turns.py:Impatient"] if form == "dot" else []
    outcome = quorate("show", lasso_file, "--format", form, *named)
    assert outcome.code == (Exit.LIVENESS if named else 0)
    assert outcome.out


def test_the_command_that_is_shown_finds_the_lasso_with_faults_again(quorate, turns):
    outcome = quorate("check", f"{turns}:Turns", "--faults", "crash=1", "--no-z3", "--format", "json")
    again = json.loads(outcome.out)["reproduce"].split()
    assert again[0] == "quorate"
    assert "--faults" in again
    repeated = quorate(*again[1:], "--format", "json")
    assert repeated.code == outcome.code
    steps = [json.loads(each.out)["properties"][0]["trace"]["steps"] for each in (outcome, repeated)]
    assert steps[0] == steps[1]


def test_why_knows_the_faults_of_a_trace(quorate, turns, tmp_path):
    assert quorate("check", f"{turns}:Turns", "--faults", "crash=1", "--no-z3", "--out", "out").code == Exit.LIVENESS
    trace = str(tmp_path / "out" / "all_played.trace.json")
    outcome = quorate("show", trace, "--model", f"{turns}:Turns", "--why", "play", "--format", "json")
    assert outcome.code == 0
    assert json.loads(outcome.out)


def test_prove_takes_faults_and_refuses_a_property_of_runs(quorate, turns):
    assert quorate("prove", f"{turns}:Turns", "--only", "all_played").code == Exit.PARAMETER
    # there is nothing else to prove
    assert quorate("prove", f"{turns}:Turns", "--faults", "crash=1").code == Exit.VACUOUS
