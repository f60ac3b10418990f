"""`check --reduce` and `reduce` in suites: reports, refusals, baselines and the suggestion after a stopped search."""

import json
import shlex
from pathlib import Path

import pytest

from quorate.analyses.reduce import group_search
from quorate.data.errors import Exit

MODELS = """\
from quorate import *


class Pair(Model):
    top = Param(3)
    x, y = Int(0, top + 1, init=0), Int(0, top, init=0)

    @action()
    def up_x(self):
        require(self.x < self.top)
        self.x += 1

    @action()
    def up_y(self):
        require(self.y < self.top)
        self.y += 1

    @invariant
    def small(self):
        return self.x < 4

    @invariant
    def both(self):
        return self.x + self.y < 9
"""
SMALL = ("check", "pair.py", "--no-z3", "--only", "small")
SUITE = '[[check]]\nmodel = "pair.py"\nproperties = ["small"]\nreduce = true\n'
NOT_CHECKED = "Not checked: assertions and runtime errors outside the cone"


@pytest.fixture(autouse=True)
def _model_file(_apart):
    Path("pair.py").write_text(MODELS)


def suggestion(output):
    """Return the arguments of the suggested `--reduce` command, or None."""
    lines = [line.partition("quorate ")[2] for line in output.splitlines() if "--reduce" in line]
    return shlex.split(lines[0]) if lines else None


def test_json_lists_the_searches(quorate):
    data = json.loads(quorate(*SMALL, "--reduce", "--format", "json").out)
    (search,) = data["reduction"]["searches"]
    assert (search["removed"]["variables"], search["distinct"], data["states"]["distinct"]) == (["y"], 4, 4)
    assert data["reduction"]["not_checked"] == ["assertions", "runtime errors", "deadlock"]
    assert "--reduce" in data["reproduce"]


@pytest.mark.slow
def test_every_report_says_what_was_not_checked(quorate):
    text = quorate(*SMALL, "--reduce", "--report", "page.html").out
    for report in (text, Path("page.html").read_text(encoding="utf-8")):
        assert "Removed: variable y" in report
        assert NOT_CHECKED in report
        assert "reachable states" not in report
    for options in (["-q"], ["-v"], ["-p", "top=2,3"], ["-p", "top=4"]):
        assert NOT_CHECKED in quorate(*SMALL, "--reduce", *options).out
    assert "assertions, runtime errors" in quorate(*SMALL, "--reduce", "--format", "junit").out
    assert json.loads(quorate(*SMALL, "--format", "json").out)["reduction"] is None


@pytest.mark.slow
def test_a_saved_counterexample_is_one_of_the_full_model(quorate):
    data = json.loads(quorate(*SMALL, "--reduce", "-p", "top=4", "--format", "json").out)
    saved = next(path for path in data["files"] if path.endswith(".trace.json"))
    assert '"y"' in Path(saved).read_text(encoding="utf-8")
    assert quorate("show", saved, "--model", "pair.py").code == Exit.SAFETY


@pytest.mark.parametrize("option", ["--deadlock", "--audit", "--coverage", "--store=levels", "--along=up_x"])
def test_an_option_that_needs_the_full_model_is_refused(quorate, option):
    outcome = quorate(*SMALL, "--reduce", option)
    assert outcome.code == Exit.USAGE
    assert f"--reduce cannot be used with {option.partition('=')[0]}" in outcome.err


@pytest.mark.slow
def test_temporal_properties_are_refused_with_options_that_work(quorate):
    outcome = quorate("check", "paxos", "--reduce", "--no-z3")
    assert outcome.code == Exit.USAGE
    only = outcome.err.partition("with --reduce, use")[2].split()
    assert only
    assert quorate("check", "paxos", "--reduce", "--no-z3", *only).code == Exit.HOLDS


@pytest.mark.slow
def test_a_stopped_search_suggests_a_reduced_one_only_if_that_removes_something(quorate):
    stopped = ("check", "pair.py", "--no-z3", "--max-states", "6")
    assert quorate(*suggestion(quorate(*stopped).out)).code == Exit.HOLDS
    assert suggestion(quorate(*stopped, "--only", "both").out) is None
    assert suggestion(quorate(*stopped, "--deadlock").out) is None
    assert suggestion(quorate(*SMALL).out) is None


@pytest.mark.slow
def test_a_large_stopped_search_suggests_dead_cell_reduction(quorate, monkeypatch):
    monkeypatch.setattr(group_search, "MIN_STATES_TO_SWEEP", 50)
    monkeypatch.setattr("quorate_reports.commands.check.next_commands.DEAD_CELL_SECONDS", None)
    output = quorate("check", "paxos", "--only", "agreement", "--max-states", "100", "--z3-time", "1ms").out
    assert "--reduce" in suggestion(output)


@pytest.mark.slow
def test_no_dead_cells_are_sought_after_the_time_limit(quorate, monkeypatch):
    monkeypatch.setattr(group_search, "MIN_STATES_TO_SWEEP", 0)
    deadlines = []
    monkeypatch.setattr(
        "quorate.analyses.reduce.opportunity.reducible_properties", lambda *args: deadlines.append(args[2]) or ()
    )
    quorate("check", "paxos", "-p", "acceptors=5", "--only", "agreement", "--max-time", "1ms", "--z3-time", "1ms")
    assert deadlines == [None]


@pytest.mark.slow
def test_the_baseline_of_a_reduced_check_has_its_verdict_but_no_counts(quorate, monkeypatch):
    # The model fails at larger sizes, whatever the edit.
    monkeypatch.setattr("quorate.analyses.suite.hunt.HUNT_SECONDS", 0)
    Path("quorate.toml").write_text(SUITE)
    assert quorate("test", "--update").code == Exit.HOLDS
    baseline = Path("quorate.lock").read_text()
    assert "--only small --reduce" in baseline
    assert "distinct = 0" in baseline
    Path("pair.py").write_text(MODELS.replace("self.x < self.top", "self.x < self.top - 1"))
    # Without counts, only the code shows that an action which the property depends on has changed.
    changed = quorate("test")
    assert (changed.code, "behavior changed" in changed.out) == (Exit.INCONCLUSIVE, False)
    assert "the code of up_x changed" in changed.out
    Path("pair.py").write_text(MODELS.replace("self.y < self.top", "self.y < self.top - 1"))
    assert "the code of up_y was edited" in quorate("test").out
    Path("pair.py").write_text(MODELS.replace("Param(3)", "Param(4)"))
    assert quorate("test").code == Exit.SAFETY


@pytest.mark.parametrize("line", ["deadlock = true", "distinct = 4", "cut = 0", 'engine = "prove"'])
def test_a_suite_refuses_keys_that_conflict_with_reduce(quorate, line):
    Path("quorate.toml").write_text(f"{SUITE}{line}\n")
    outcome = quorate("test")
    assert outcome.code == Exit.USAGE
    assert "reduce" in outcome.err
