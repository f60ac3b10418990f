"""`quorate show --why`: the outcome of a step at a state of a saved trace, and exit codes."""

import json

import pytest

SPINNER = """
from quorate import Int, Model, action, invariant, require, within

class Spinner(Model):
    n = Int(0, 4, init=0)

    @action()
    def turn(self):
        within(self.n < 4)
        self.n += 1

    @action()
    def back(self):
        require(self.n > 5)
        self.n -= 1

    @action()
    def jump(self):
        self.n += 4

    @invariant
    def small(self):
        return self.n < 2
"""


@pytest.fixture
def saved(tmp_path, quorate):
    path = tmp_path / "spinner.py"
    path.write_text(SPINNER.replace("    @action()\n    def jump(self):\n        self.n += 4\n\n", ""))
    assert quorate("check", path, "--out", tmp_path / "out").code == 12
    path.write_text(SPINNER)
    return path, tmp_path / "out" / "small.trace.json"


@pytest.mark.parametrize(
    ("step", "at", "outcome"),
    [("turn", 0, "taken"), ("back", 2, "blocked"), ("jump()", 1, "fails"), ("jump()", 0, "taken")],
)
def test_why_reports_step_outcome(saved, quorate, step, at, outcome):
    path, trace = saved
    result = quorate("show", trace, "--model", path, "--why", step, "--at", at, "--format", "json")
    assert result.code == 0
    [explanation] = json.loads(result.out)
    assert explanation["outcome"] == outcome
    assert (explanation["reason"] is None) == (outcome == "taken")
    assert quorate("show", trace, "--model", path, "--why", step, "--at", at).code == 0


def test_unknown_step_bad_index_and_wrong_model_are_rejected(saved, quorate):
    path, trace = saved
    command = ("show", trace, "--model", path, "--why")
    assert quorate(*command, "turm").code == 151
    assert quorate(*command, "turn", "--at", 9).code == 2
    assert quorate("show", trace, "--model", "paxos", "--why", "prepare").code == 2


@pytest.mark.usefixtures("saved")
def test_model_argument_selects_its_last_counterexample(quorate):
    assert quorate("check", "spinner.py").code != 0
    assert quorate("show", "spinner.py", "--why", "turn").code == 0
    # Traces are untrusted, so the model file that a trace refers to runs only if the user names it.
    refused = quorate("show", "--why", "turn")
    assert refused.code == 2
    assert "spinner.py" in refused.err
