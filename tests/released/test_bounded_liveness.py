"""A bound on an unfair action is an assumption. 1.4.0 recorded `bounded_liveness/project` as inconclusive."""

import json
import shutil
from pathlib import Path

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

BOUND = "within(self.primary < self.max_writes)"
IN_CPYTHON = {"self.primary += 1": "self.primary += int(repr(self.backup).isdigit())"}
CONSTRAINED = {
    "import Bound,": "import constraint, Bound,",
    "def is_behind": "@constraint\n    def is_small(self):\n        return self.primary < 2\n\n    def is_behind",
}


@pytest.fixture
def edit(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(Path(__file__).parent / "bounded_liveness/project", tmp_path / "project"))

    def apply(edits, name="mirror.py"):
        text = Path(name).read_text("utf-8")
        for old, new in edits.items():
            assert old in text
            text = text.replace(old, new)
        Path(name).write_text(text, "utf-8")

    return apply


@pytest.mark.usefixtures("edit")
def test_a_suite_that_expects_the_old_verdict_passes(quorate):
    assert quorate("test").code == 0


@pytest.mark.parametrize("edits", [{}, IN_CPYTHON])
def test_the_headline_and_json_name_the_action(quorate, edit, edits):
    edit(edits)
    outcome = quorate("check", "mirror.py")
    assert outcome.code == 0
    assert "if write stops at its bound" in outcome.out
    assert "endless repetition of write" in outcome.out
    assert json.loads(quorate("check", "mirror.py", "--format", "json").out)["properties"][0]["stopping"] == ["write"]


@pytest.mark.parametrize(
    ("edits", "options", "cause"),
    [
        ({"@action\n": '@action(fair="weak")\n'}, [], "prunes write(), which is fair"),
        (CONSTRAINED, [], "the constraint is_small prunes write()"),
        (CONSTRAINED | IN_CPYTHON, [], "the constraint is_small prunes write()"),
        ({}, ["--along", "write, copy, ..."], "--along"),
        (IN_CPYTHON, ["--along", "write, copy, ..."], "--along"),
    ],
)
def test_any_other_pruning_is_inconclusive(quorate, edit, edits, options, cause):
    edit(edits)
    outcome = quorate("check", "mirror.py", *options)
    assert outcome.code == 20
    assert "A run that reaches a bound while catches_up is pending" in outcome.out
    assert cause in " ".join(outcome.out.split())


def test_gaining_the_assumption_loses_a_claim_and_suggests_a_larger_bound(quorate, edit):
    edit({'verdict = "inconclusive"\n': ""}, "quorate.toml")
    edit({"import Bound,": "import require, Bound,", BOUND: f"require(self.primary < 2)\n        {BOUND}"})
    assert quorate("test", "--update").code == 0
    edit({"primary < 2": "primary < 3"})
    outcome = quorate("test", "--update-behavior")
    assert outcome.code == 10
    assert "now assumes write stops at its bound" in outcome.out
    assert "max_writes = 4" in outcome.out
    assert quorate("test", "--update").code == 0
